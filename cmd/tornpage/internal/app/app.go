package app

import (
	"fmt"
	"io"
	"time"

	"github.com/gofrs/flock"

	"tornpage/checkers"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
)

// The exit codes; see K2 in the documentation of cmd/tornpage.
const (
	ExitClean     = 0
	ExitViolation = 1
	ExitUnknown   = 2
	ExitDiverged  = 3
	ExitUsage     = 64 // EX_USAGE of sysexits.h
)

// App is one call of the command.
type App struct {
	Out, Err    io.Writer
	OutTTY      bool
	ErrTTY      bool
	Width       int // of the terminal, in columns; 0: there is none
	Env         func(string) string
	Now         func() time.Time
	JSON        bool
	NoColor     bool
	CacheDir    string               // the user's cache directory; "": none, as in tests
	Experiments []compare.Experiment // nil: all that there are
	Merged      *resume.Journal      // set by merge: the results of all shards
	Terminated  <-chan struct{}      // closed by SIGTERM, but not by Ctrl-C

	// Rename puts the name of a user's own command line in place of "tornpage" in
	// the commands that a text suggests. It is nil in tornpage itself.
	Rename func(text string) string

	resumeLock *flock.Flock
}

// ExitError is an error that carries the code. Err is nil if all was said already.
type ExitError struct {
	Code int
	Err  error
}

func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit %d", e.Code)
	}
	return e.Err.Error()
}

func (e *ExitError) Unwrap() error { return e.Err }

// Unknown is an error about something that could not be done, with what to do.
func Unknown(err error, next string) *ExitError {
	return &ExitError{ExitUnknown, fmt.Errorf("%w\n%s", err, next)}
}

// Usage is an error about what the user gave, with what to do.
func Usage(err error, next string) *ExitError {
	return &ExitError{ExitUsage, fmt.Errorf("%w\n%s", err, next)}
}

// Ended is nil for a clean end.
func Ended(code int) error {
	if code == ExitClean {
		return nil
	}
	return &ExitError{Code: code}
}

// CodeOf is the exit code for a result.
func CodeOf(r checkers.Result) int {
	switch r {
	case checkers.Holds:
		return ExitClean
	case checkers.Broken:
		return ExitViolation
	}
	return ExitUnknown
}

// CodeAfter is the exit code of an interrupted search: what was found counts, and
// finding nothing means nothing.
func CodeAfter(code int) int {
	if code == ExitClean {
		return ExitUnknown
	}
	return code
}
