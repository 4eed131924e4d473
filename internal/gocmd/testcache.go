package gocmd

import (
	"flag"
	"fmt"
	"os"
	"strings"
)

// DisableTestCache keeps "go test" from caching the result of the running test binary.
// Go's cache sees neither files outside the test's module nor what a child process reads.
//
// Package testing has no function for this. But the go command caches a result only if the
// binary's log of its inputs begins with a header, so DisableTestCache erases that header.
func DisableTestCache() error {
	log := flag.Lookup("test.testlogfile")
	if log == nil || log.Value.String() == "" {
		return nil
	}

	// The header may still be in the log's buffer of 4 KiB. A long entry flushes it.
	_ = os.Getenv(strings.Repeat("_", 16<<10))
	if err := os.Truncate(log.Value.String(), 0); err != nil {
		return fmt.Errorf("cannot keep go test from caching the result, so run it with -count=1: %w", err)
	}
	return nil
}
