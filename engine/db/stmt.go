package db

import (
	"strconv"

	"tornpage/engine/row"
)

// Kind is what a statement asks for.
type Kind uint8

// The statements, with the fields that each uses beside Table.
const (
	Begin       Kind = iota + 1 // Level; no Table
	Commit                      // no Table; of a failed transaction: rolls back
	Rollback                    // no Table
	Savepoint                   // Name; no Table
	RollbackTo                  // Name; no Table; ends the failed state
	Release                     // Name; no Table
	CreateTable                 // Def
	CreateIndex                 // NewIndex
	DropTable                   //
	Insert                      // Row: a value for each column
	Get                         // Index, Key: all columns; ForUpdate, Limit, After, Columns, Where
	Update                      // Index, Key: all columns of a unique index; Sets
	Delete                      // Index, Key: all columns of a unique index
	Scan                        // Index, From, To, Desc, or Heap; ForUpdate, Limit, After, Columns, Where
	Vacuum                      //
	Check                       // answers with findings, rows of one text
	LockTable                   // shared, or exclusive with ForUpdate, until the transaction ends; Count is 0 if there is no such table
	// AdvisoryLock takes the lock of Key, which is one int8 or two int4s; no Table. It is shared, or exclusive with
	// ForUpdate. It lasts for the transaction, or with ForSession until it is unlocked or the session ends.
	// With NoWait it gives up at once. Count is 1 if it has got the lock.
	AdvisoryLock
	// AdvisoryUnlock undoes one AdvisoryLock with ForSession, Key and ForUpdate, or all without a Key. Count is 1 if there was one.
	AdvisoryUnlock
	kinds
)

var kindNames = [kinds]string{"?", "begin", "commit", "rollback", "savepoint", "rollback to", "release", "create table",
	"create index", "drop table", "insert", "get", "update", "delete", "scan", "vacuum", "check", "lock table",
	"advisory lock", "advisory unlock"}

// String names the statement.
func (k Kind) String() string {
	if k < kinds {
		return kindNames[k]
	}
	return "statement " + strconv.Itoa(int(k))
}

// Writes reports a statement that changes rows or the catalog. Outside a
// transaction block it commits on its own.
func (k Kind) Writes() bool {
	switch k {
	case CreateTable, CreateIndex, DropTable, Insert, Update, Delete:
		return true
	}
	return false
}

// Advisory reports a statement about advisory locks.
func (k Kind) Advisory() bool { return k == AdvisoryLock || k == AdvisoryUnlock }

// Control reports a statement about transactions.
func (k Kind) Control() bool { return k >= Begin && k <= Release }

// Level is an isolation level.
type Level uint8

// The isolation levels, with PostgreSQL's meanings.
const (
	ReadCommitted  Level = iota // a snapshot for each statement
	RepeatableRead              // one for the transaction; a lost race is CodeSerialization
	Serializable                // also without write skew; replicas and ndb refuse it
	levels
)

// String names the level.
func (l Level) String() string {
	if l < levels {
		return [...]string{"read committed", "repeatable read", "serializable"}[l]
	}
	return "level " + strconv.Itoa(int(l))
}

// Bound is an end of a range: values of the first columns of a key. All
// entries that begin with them are equal to the bound, and belong to the range
// if it is inclusive. Without values the range has no such end.
type Bound struct {
	Key       []row.Value
	Inclusive bool
}

// Set is an assignment of an update: column = Value, or column = column +
// Value.
type Set struct {
	Column int // number, from 0
	Add    bool
	Value  row.Value
}

// SnapshotMode lets several statements act as one SQL statement.
type SnapshotMode uint8

// The snapshot modes.
const (
	DefaultSnapshot SnapshotMode = iota // as the isolation level says
	HoldSnapshot                        // the same, and kept for the next statement
	ReuseSnapshot                       // the one that was kept, if any, and kept again
	LatestSnapshot                      // a new one for this statement alone, even at repeatable read
	// SettledSnapshot is LatestSnapshot for a Get of a whole unique key. It first waits for the transactions
	// that are changing that row, as an insert of the key would. A backend without snapshots locks the row instead.
	SettledSnapshot
	// PinnedSnapshot makes a Savepoint keep a snapshot. A read with it then sees the state before that
	// savepoint, without the later writes of its own transaction. A backend may refuse to read a table that has such writes.
	PinnedSnapshot
	snapshotModes
)

// LockStrength is the kind of lock that a read with ForUpdate takes on a row.
type LockStrength uint8

// The strengths, with PostgreSQL's conflicts. A backend may take a stronger lock.
const (
	LockUpdate      LockStrength = iota // FOR UPDATE, and what Delete or a change of a unique key takes
	LockNoKeyUpdate                     // FOR NO KEY UPDATE, and what any other Update takes
	LockShare                           // FOR SHARE
	LockKeyShare                        // FOR KEY SHARE
	lockStrengths
)

// Stmt is one statement. Fields that its kind does not use are empty.
type Stmt struct {
	Kind      Kind
	Level     Level
	Name      string // of a savepoint
	Table     string
	Index     string // "": the primary key
	Def       *row.Table
	NewIndex  *row.Index
	Row       []row.Value
	Key       []row.Value
	From, To  Bound // in the order of the index, descending or not
	Desc      bool  // from To down to From
	Heap      bool  // the whole table, in the heap's order and without an index
	Limit     int   // rows; 0: all
	Sets      []Set
	ForUpdate bool   // lock the rows until the transaction ends
	After     []byte // go on after this position: Result.Next

	Columns []int       // the columns to return, by number and in this order; empty: all
	Where   []Predicate // return only rows that satisfy all of these; Limit counts those rows

	// Snapshot selects what a Get or Scan in a transaction block sees. A backend
	// without snapshots ignores it.
	Snapshot SnapshotMode
	// WithRowID makes Get and Scan append an opaque ID to each row. The ID is valid
	// while the snapshot is held or the row is locked, and until the transaction
	// changes the row. A backend without row IDs appends nothing.
	WithRowID bool
	// ByRowID says that Key is one row ID, for Update, Delete, and Get with ForUpdate.
	ByRowID bool
	// Async lets a Commit, or a write outside a transaction block, return before it is
	// durable, as synchronous_commit = off does. A backend may ignore it.
	Async bool
	// LogLockIfChanged logs a row lock only if another transaction has changed the row since the statement
	// began, as PostgreSQL's UPDATE and DELETE do. Otherwise Update and Delete never log one, and a Get
	// always does. It applies to Update and Delete by key, and to Get by row ID. A backend may ignore it.
	LogLockIfChanged bool
	// Confirm makes an Insert also log the record that ends PostgreSQL's INSERT ... ON CONFLICT.
	// A backend may ignore it.
	Confirm bool
	// A Get by row ID normally waits for a row that another transaction has locked. With
	// NoWait it fails with CodeLocked instead, and with SkipLocked it returns no row.
	NoWait, SkipLocked bool
	// Strength weakens the locks of a Get or Scan with ForUpdate.
	Strength LockStrength
	// ForSession makes an AdvisoryLock outlast its transaction.
	ForSession bool
}

// Reset makes s an empty statement of a kind, and keeps its memory.
func (s *Stmt) Reset(k Kind) {
	*s = Stmt{Kind: k, Row: s.Row[:0], Key: s.Key[:0], From: Bound{Key: s.From.Key[:0]}, To: Bound{Key: s.To.Key[:0]},
		Sets: s.Sets[:0], After: s.After[:0], Columns: s.Columns[:0], Where: s.Where[:0]}
}

// Batch is a message of statements, in memory that is used again after Reset.
// They are executed one after the other, up to the first that fails.
type Batch struct {
	ID     uint64 // set by Conn.Do; the answer has it too
	Stmts  []Stmt
	values []row.Value // of decoded statements
}

// Reset empties the batch.
func (b *Batch) Reset() { b.Stmts, b.values = b.Stmts[:0], b.values[:0] }

// Add appends an empty statement, to be filled in before the next call.
func (b *Batch) Add(k Kind) *Stmt {
	s := b.slot()
	s.Reset(k)
	return s
}

// slot appends a statement that holds what was there before.
func (b *Batch) slot() *Stmt {
	if n := len(b.Stmts); n < cap(b.Stmts) {
		b.Stmts = b.Stmts[:n+1]
	} else {
		b.Stmts = append(b.Stmts, Stmt{})
	}
	return &b.Stmts[len(b.Stmts)-1]
}
