package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"
)

// interruptGrace is how long interrupted work gets to return its partial result.
var interruptGrace = 500 * time.Millisecond

var errInterrupted error = &exit{exitUnknown, errors.New("interrupted")}

// abandonable commands have no partial results and nothing to clean up. Every
// other command must watch its context.
var abandonable = []string{"check", "demo", "diff", "events", "export", "hashes", "print", "show"}

// executeInterruptibly runs the command that args select.
func executeInterruptibly(ctx context.Context, root *cobra.Command, args []string) error {
	if c, _, err := root.Find(args); err == nil && slices.Contains(abandonable, c.Name()) {
		return abandonOnInterrupt(ctx, func() error { return root.ExecuteContext(ctx) })
	}
	return root.ExecuteContext(ctx)
}

// interruptible runs work that may be slow to notice cancellation, such as a
// blocking read. If work has not returned shortly after ctx is cancelled, the
// error is errInterrupted and work is left running until the process exits.
func interruptible[T any](ctx context.Context, work func() (T, error)) (T, error) {
	var result, none T
	if ctx.Err() != nil {
		return none, errInterrupted
	}
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = work()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return result, err
	case <-time.After(interruptGrace):
		return none, errInterrupted
	}
}

// abandonOnInterrupt is interruptible for work that returns only an error.
func abandonOnInterrupt(ctx context.Context, work func() error) error {
	_, err := interruptible(ctx, func() (struct{}, error) { return struct{}{}, work() })
	return err
}
