package store

import (
	"cmp"
	"errors"
	"strconv"

	"tornpage/engine/db"
	"tornpage/engine/sql/internal/pgerr"
)

var sqlStates = map[db.Code]string{
	db.CodeSerialization: pgerr.SerializationFailure,
	db.CodeDeadlock:      pgerr.Deadlock,
	db.CodeUnique:        pgerr.UniqueViolation,
	db.CodeNotNull:       pgerr.NotNullViolation,
	db.CodeNoTable:       pgerr.UndefinedTable,
	db.CodeNoIndex:       pgerr.UndefinedObject,
	db.CodeExists:        pgerr.DuplicateTable,
	db.CodeLimit:         pgerr.LimitExceeded,
	db.CodeDiskFull:      pgerr.DiskFull,
	db.CodeFailedBlock:   pgerr.FailedTransaction,
	db.CodeNotSupported:  pgerr.FeatureNotSupported,
	db.CodeStorage:       pgerr.IOError,
	db.CodeReadOnly:      pgerr.ReadOnlyTransaction,
	db.CodeLocked:        pgerr.LockNotAvailable,
}

// Canceled returns the error of a statement that the client canceled.
func Canceled() *pgerr.Error {
	return pgerr.New(pgerr.QueryCanceled, "canceling statement due to user request")
}

func resultError(r *db.Result) error {
	switch {
	case r.Outcome.Status == db.Unknown:
		return &db.Lost{Outcome: r.Outcome, Cause: errors.New(r.Outcome.Text)}
	case r.Err != nil:
		return r.Err
	}
	return nil
}

func translate(err error) *pgerr.Error {
	if lost, ok := errors.AsType[*db.Lost](err); ok && lost.Outcome.Status == db.Unknown {
		return pgerr.New(pgerr.ResolutionUnknown, "the transaction may or may not have committed: %v", lost.Cause).WithSeverity("FATAL")
	}
	cause, ok := err.(*db.Error)
	if !ok {
		return pgerr.New(pgerr.ConnectionFailure, "%v", err).WithSeverity("FATAL")
	}
	e := pgerr.New(cmp.Or(sqlStates[cause.Code], pgerr.Internal), "%v: %s", cause.Code, cause.Text).WithHint(cause.Hint)
	switch cause.Code {
	case db.CodeCancelled:
		return Canceled()
	case db.CodeClosed:
		e.Code, e.Severity = pgerr.Shutdown, "FATAL"
	case db.CodeStorage:
		if cause.TooOld() { // as with a recovery conflict, the client should try again
			e = pgerr.New(pgerr.SerializationFailure, "this replica has fallen behind the storage, which happens when a new writer opens").
				WithHint("Try again, in a new session if this one ends.")
			e.Detail = cause.Text
		}
	case db.CodeRequest:
		if cause.OutOfRange() {
			e.Code, e.Message, e.Detail = pgerr.OutOfRange, "integer out of range", cause.Text
		}
	case db.CodeUnique:
		if e.Constraint = cause.Index; e.Constraint != "" {
			e.Message, e.Detail = "duplicate key value violates unique constraint "+strconv.Quote(e.Constraint), cause.Text
		}
	}
	return e
}
