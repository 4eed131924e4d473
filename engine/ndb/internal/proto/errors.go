package proto

import (
	"errors"
	"fmt"

	"tornpage/engine/db"
	"tornpage/engine/row"
)

// Error is an error code of the NDB API. 0 means success.
type Error uint32

// The errors that data nodes and SQL nodes return.
const (
	ErrOperations     Error = 233
	ErrSchemaVersion  Error = 241
	ErrLockTimeout    Error = 266
	ErrRedoFull       Error = 410
	ErrScans          Error = 488
	ErrIndexMemory    Error = 625
	ErrDuplicate      Error = 630
	ErrUniqueIndexes  Error = 640
	ErrTables         Error = 826
	ErrDataMemory     Error = 827
	ErrBadRow         Error = 896 // the SQL node repeats the update to find out why
	ErrOrderedIndexes Error = 903
	ErrRedoBuffer     Error = 1221
	ErrTransactions   Error = 4006
	ErrNoCluster      Error = 4009
	ErrNodeFailure    Error = 4010
)

const retry = "try the transaction again"

// Temporary errors have a code whose Retry method returns true.
var errorTexts = map[Error]db.Error{
	ErrOperations:     {Code: db.CodeSerialization, Text: "out of operation records", Hint: "commit more often, or raise MaxNoOfConcurrentOperations"},
	ErrSchemaVersion:  {Code: db.CodeSerialization, Text: "the table's definition has changed", Hint: retry},
	ErrLockTimeout:    {Code: db.CodeDeadlock, Text: "lock wait timeout, probably a deadlock", Hint: retry},
	ErrRedoFull:       {Code: db.CodeSerialization, Text: "the redo log is full", Hint: "try again after a local checkpoint, or enlarge the redo log"},
	ErrScans:          {Code: db.CodeSerialization, Text: "too many active scans", Hint: "try again, raise MaxNoOfConcurrentScans, or add data nodes"},
	ErrIndexMemory:    {Code: db.CodeDiskFull, Text: "the table is full", Hint: "delete rows, or raise IndexMemory"},
	ErrDuplicate:      {Code: db.CodeUnique, Text: "the key exists"},
	ErrUniqueIndexes:  {Code: db.CodeLimit, Text: "too many unique indexes", Hint: "raise MaxNoOfUniqueHashIndexes"},
	ErrTables:         {Code: db.CodeLimit, Text: "too many tables", Hint: "raise MaxNoOfTables"},
	ErrDataMemory:     {Code: db.CodeDiskFull, Text: "the table is full", Hint: "delete rows, or raise DataMemory"},
	ErrBadRow:         {Code: db.CodeRequest, Text: "the updated row is invalid"},
	ErrOrderedIndexes: {Code: db.CodeLimit, Text: "too many ordered indexes", Hint: "raise MaxNoOfOrderedIndexes"},
	ErrRedoBuffer:     {Code: db.CodeSerialization, Text: "the redo buffer is full", Hint: "try again, or raise RedoBuffer"},
	ErrTransactions:   {Code: db.CodeSerialization, Text: "too many open transactions", Hint: "try again, or raise MaxNoOfConcurrentTransactions"},
	ErrNoCluster:      {Code: db.CodeClosed, Text: "cluster failure: no data node serves", Hint: "start at least one data node of every node group"},
	ErrNodeFailure:    {Code: db.CodeSerialization, Text: "a membership change aborted the transaction", Hint: retry},
}

func (e Error) Error() string { return fmt.Sprintf("NDB error %d: %s", uint32(e), errorTexts[e].Text) }

// ClientError converts an error for a client.
func ClientError(err error) *db.Error {
	if e, ok := errors.AsType[*db.Error](err); ok {
		return e
	}
	out := *db.RequestError(err, "")
	switch e, ok := errors.AsType[Error](err); {
	case ok:
		out = errorTexts[e]
	case errors.Is(err, row.ErrNull):
		out = db.Error{Code: db.CodeNotNull}
	case errors.Is(err, row.ErrLimit):
		out = db.Error{Code: db.CodeLimit}
	}
	out.Text = err.Error()
	return &out
}
