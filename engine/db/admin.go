package db

// The interfaces in this file are optional methods of a server. A SQL server offers the matching
// statements and functions if it finds them.

// WALReporter is a Backend with a write-ahead log.
type WALReporter interface {
	// WAL returns the state of the log. It does not block.
	WAL() WALState
}

// WALState is the log as one server sees it.
type WALState struct {
	Replica bool
	// Inserted is the end of the last record that a writer has appended, or that a replica has applied.
	Inserted Token
	Durable  Token // on a replica, as far as it has received the log
	// The records of transactions and vacuums that a writer has appended since it opened, with their full-page images.
	Records, Images, Bytes uint64
	// SharedRowLocks counts the row locks that were granted beside another transaction's. PostgreSQL logs
	// a multixact for each, which this log lacks.
	SharedRowLocks uint64
}

// OversizeReporter is a Backend that stores values as they are, where PostgreSQL has TOAST.
type OversizeReporter interface {
	// Oversized reports whether a table is known to have rows, or values in an index, that
	// PostgreSQL would compress or store out of line. It does not block.
	Oversized(table string) (rows, keys bool)
}

// Checkpointer is a Backend that can take a checkpoint on request.
type Checkpointer interface {
	// Checkpoint blocks until one that began after the call has ended.
	Checkpoint() error
}

// Branch is a database that shares its history with a parent, up to a point.
type Branch struct {
	Name   string
	Parent string // empty for the original database
	Start  Token  // the point
	Oldest Token  // the oldest point from which this database can still be branched
}

// Branches manages the branches of a database. Its methods block.
type Branches interface {
	// List returns the original database, and then its branches.
	List() ([]Branch, error)
	// Create adds a branch that has the parent's commits up to a point.
	Create(name, parent string, at Token) error
	// Drop deletes a branch.
	Drop(name string) error
	// Open starts a writer on a branch. The backend is a WALReporter until stop is called.
	Open(name string) (backend Backend, stop func(), err error)
}
