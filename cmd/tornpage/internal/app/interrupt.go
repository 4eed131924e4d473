package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
)

// InterruptGrace is how long interrupted work gets to return its partial result.
var InterruptGrace = 500 * time.Millisecond

var ErrInterrupted error = &ExitError{ExitUnknown, errors.New("interrupted")}

// ExecuteInterruptibly runs the command that args select. Once ctx is cancelled, the command has a few
// seconds to print its partial results and clean up. It is then abandoned, even if it is stuck in a loop.
func (a *App) ExecuteInterruptibly(ctx context.Context, root *cobra.Command, args []string) error {
	interrupted, grace := ctx.Done(), 8*InterruptGrace
	switch c, _, _ := root.Find(args); c.Name() {
	case "check", "demo", "diff", "events", "export", "hashes", "print", "show": // no partial results, and nothing to clean up
		return AbandonOnInterrupt(ctx, func() error { return root.ExecuteContext(ctx) })
	case "serve": // its last checkpoint may take longer, and it kills the servers that do not stop
		interrupted = nil
	case "calibrate": // Ctrl-C ends only its watch
		interrupted = a.Terminated
	}

	done := make(chan error, 1)
	go func() { done <- root.ExecuteContext(ctx) }()
	select {
	case err := <-done:
		return err
	case <-interrupted:
	}

	select {
	case err := <-done:
		return err
	case <-time.After(grace):
		return &ExitError{ExitUnknown, fmt.Errorf("interrupted; the work did not stop within %v, so its results are missing", grace)}
	}
}

// Interruptible runs work that may be slow to notice cancellation, such as a
// blocking read. If work has not returned shortly after ctx is cancelled, the
// error is errInterrupted and work is left running until the process exits.
func Interruptible[T any](ctx context.Context, work func() (T, error)) (T, error) {
	var result, none T
	if ctx.Err() != nil {
		return none, ErrInterrupted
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
	case <-time.After(InterruptGrace):
		return none, ErrInterrupted
	}
}

// AbandonOnInterrupt is interruptible for work that returns only an error.
func AbandonOnInterrupt(ctx context.Context, work func() error) error {
	_, err := Interruptible(ctx, func() (struct{}, error) { return struct{}{}, work() })
	return err
}
