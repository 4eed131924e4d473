// Package pgerr defines errors and notices that carry a SQLSTATE.
package pgerr

import (
	"errors"
	"fmt"
)

// Error holds the fields of an ErrorResponse or NoticeResponse.
type Error struct {
	Severity   string // ERROR, WARNING, NOTICE, or FATAL if the session cannot continue
	Code       string // SQLSTATE
	Message    string
	Detail     string
	Hint       string
	Where      string // context, such as a line of COPY data
	Constraint string // name of the violated constraint
	Position   int    // character in the query, from 1; 0 if unknown
}

func (e *Error) Error() string { return e.Message + " (SQLSTATE " + e.Code + ")" }

// New returns an error of severity ERROR.
func New(code, format string, args ...any) *Error {
	return &Error{Severity: "ERROR", Code: code, Message: fmt.Sprintf(format, args...)}
}

// Unsupported returns the error for a feature outside the subset.
func Unsupported(format string, args ...any) *Error {
	return New(FeatureNotSupported, "%s is not supported", fmt.Sprintf(format, args...)).WithHint("docs/tools/sql.md lists the supported SQL.")
}

// WithHint sets the hint and returns e.
func (e *Error) WithHint(hint string) *Error {
	e.Hint = hint
	return e
}

// WithSeverity sets the severity and returns e.
func (e *Error) WithSeverity(severity string) *Error {
	e.Severity = severity
	return e
}

// From returns the Error in err's chain, or else an internal error.
func From(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	return New(Internal, "%v", err)
}

// Is reports whether err has the SQLSTATE.
func Is(err error, code string) bool { return err != nil && From(err).Code == code }

// First keeps the first error of a computation that checks for failure only
// before it has an effect.
type First struct{ Err error }

// Check records err unless an error came before it, and reports whether all is still well.
func (f *First) Check(err error) bool {
	if f.Err == nil {
		f.Err = err
	}
	return f.Err == nil
}

// Fail records a new error.
func (f *First) Fail(code, format string, args ...any) { f.Check(New(code, format, args...)) }

// Unsupported records the use of a feature outside the subset.
func (f *First) Unsupported(format string, args ...any) { f.Check(Unsupported(format, args...)) }
