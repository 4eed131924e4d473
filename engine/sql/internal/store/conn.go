package store

import (
	"cmp"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/internal/embedded"
)

// Conn batches statements for a Backend. Add queues a statement and Flush sends
// the queue, so that BEGIN and inserts travel with whatever follows them.
type Conn struct {
	backend Backend
	batch   db.Batch
	inBlock bool // Begin has been queued or sent
	holding bool // the backend keeps a snapshot for the current SQL statement
	fatal   error

	partBytes int

	commitWarning string
}

// NewConn returns a Conn that owns backend.
func NewConn(backend Backend) *Conn { return &Conn{backend: backend} }

// Close closes the backend, which rolls back.
func (c *Conn) Close() { c.backend.Close() }

// Interrupt ends a lock wait, if the session is in this process.
func (c *Conn) Interrupt() {
	if l, ok := c.backend.(*local); ok {
		l.Interrupt()
	}
}

// CancelCommitWait ends a commit's wait for a standby, and reports whether there was one.
func (c *Conn) CancelCommitWait() bool {
	session, ok := embedded.As[interface{ CancelCommitWait() bool }](c.backend)
	return ok && session.CancelCommitWait()
}

// Track reports the running SQL statement to a session that is a db.QueryTracker.
func (c *Conn) Track(q db.Query) {
	if l, ok := c.backend.(*local); ok {
		if tracker, ok := l.Session.(db.QueryTracker); ok {
			tracker.Track(q)
		}
	}
}

// Add queues a statement for the caller to fill in. The next call must be Flush
// or FlushIfFull.
func (c *Conn) Add(kind db.Kind, table string) *db.Stmt {
	st := c.batch.Add(kind)
	st.Table = table
	return st
}

// FlushIfFull sends the queue if it has no room for another statement.
func (c *Conn) FlushIfFull() error {
	if len(c.batch.Stmts) < db.MaxStmts {
		return nil
	}
	_, err := c.Flush()
	return err
}

// Drain sends queued statements other than a lone BEGIN.
func (c *Conn) Drain() error {
	if len(c.batch.Stmts) == 0 || c.onlyBeginQueued() {
		return nil
	}
	_, err := c.Flush()
	return err
}

func (c *Conn) onlyBeginQueued() bool {
	return len(c.batch.Stmts) == 1 && c.batch.Stmts[0].Kind == db.Begin
}

// Flush sends the queue and returns the last result, which is valid until the next Flush.
func (c *Conn) Flush() (*db.Result, error) {
	defer c.batch.Reset()
	if c.fatal != nil {
		return nil, c.fatal
	}
	return c.lastResult(c.backend.Do(&c.batch))
}

func (c *Conn) lastResult(results *db.Results, err error) (*db.Result, error) {
	if err == nil {
		c.inBlock = results.State != db.Idle
		if err = resultError(results.Last()); err == nil {
			if o := results.Last().Outcome; o.Status == db.Committed && o.Text != "" {
				c.commitWarning = o.Text
			}
			return results.Last(), nil
		}
	}
	e := translate(err)
	if e.Severity == "FATAL" {
		c.fatal = e
	}
	return nil, e
}

// Exec runs one statement after those in the queue.
func (c *Conn) Exec(st *db.Stmt) (*db.Result, error) {
	// The batch reuses the slices of its statements, so it must not keep the caller's.
	slot := c.batch.Add(st.Kind)
	own := *slot
	*slot = *st
	result, err := c.Flush()
	*slot = own
	return result, err
}

// Run is Exec without the result.
func (c *Conn) Run(st db.Stmt) error {
	_, err := c.Exec(&st)
	return err
}

// CanFreeze reports whether the backend supports InsertFrozen.
func (c *Conn) CanFreeze() bool {
	l, ok := c.backend.(*local)
	if ok {
		_, ok = l.Session.(db.Freezer)
	}
	return ok
}

// InsertFrozen calls db.Freezer in the open block, after the statements in the queue.
func (c *Conn) InsertFrozen(table string, rows func(add func([]row.Value) error) error) (err error) {
	if len(c.batch.Stmts) > 0 {
		_, err = c.Flush()
	}
	if err = cmp.Or(err, c.fatal); err == nil {
		l := c.backend.(*local)
		l.results.Reset(0)
		l.Session.(db.Freezer).InsertFrozen(table, rows, &l.results)
		_, err = c.lastResult(&l.results, nil)
	}
	return err
}

// InBlock reports whether a transaction block is open.
func (c *Conn) InBlock() bool { return c.inBlock }

// Begin opens a transaction block with the next statement.
func (c *Conn) Begin(level db.Level) {
	c.batch.Add(db.Begin).Level = level
	c.inBlock = true
}

// Commit commits the block, if one is open.
func (c *Conn) Commit() error { return c.commit(false) }

// CommitAsync is Commit without waiting for the commit to be durable.
func (c *Conn) CommitAsync() error { return c.commit(true) }

// TakeCommitWarning returns the warning that came with a commit since the last call, or "".
func (c *Conn) TakeCommitWarning() (warning string) {
	warning, c.commitWarning = c.commitWarning, ""
	return warning
}

func (c *Conn) commit(async bool) error {
	if !c.inBlock || c.onlyBeginQueued() {
		c.Rollback()
		return nil
	}
	c.batch.Add(db.Commit).Async = async
	result, err := c.Flush()
	if err == nil && result.Outcome.Status != db.Committed {
		err = pgerr.New(pgerr.SerializationFailure, "transaction was %v", result.Outcome)
	}
	c.Rollback() // of a block that failed before it reached the commit
	return err
}

// Rollback discards the queue and rolls back the block, if one is open.
func (c *Conn) Rollback() {
	unsent := len(c.batch.Stmts) > 0 && c.batch.Stmts[0].Kind == db.Begin
	c.batch.Reset()
	if c.inBlock && !unsent {
		_ = c.Run(db.Stmt{Kind: db.Rollback}) // a lost connection rolls back too
	}
	c.inBlock = false
}

// NewSnapshot starts an SQL statement. Its reads share the snapshot of the first.
func (c *Conn) NewSnapshot() { c.holding = false }

// ExecInSnapshot is Exec under the SQL statement's snapshot, unless st asks for another.
func (c *Conn) ExecInSnapshot(st *db.Stmt) (*db.Result, error) {
	switch {
	case st.Snapshot >= db.LatestSnapshot:
	case c.holding:
		st.Snapshot = db.ReuseSnapshot
	default:
		st.Snapshot, c.holding = db.HoldSnapshot, true
	}
	return c.Exec(st)
}

// A scan is read in parts that grow, so that it can stop early at little cost.
const (
	firstPartRows = 128
	maxPartRows   = 2048
)

// Scan runs a Get or Scan, whose Limit is the size of the first part, until visit
// returns false. Visit may keep the rows and may use c.
func (c *Conn) Scan(st db.Stmt, visit func(values []row.Value) bool) error {
	for st.Limit = cmp.Or(st.Limit, firstPartRows); ; st.Limit = min(4*st.Limit, maxPartRows) {
		result, err := c.ExecInSnapshot(&st)
		if err != nil {
			return err
		}
		more, width := result.More, result.Columns()
		st.After = append(st.After[:0], result.Next...)
		var values []row.Value
		for values, c.partBytes = copyRows(result); len(values) > 0; values = values[width:] {
			if !visit(values[:width:width]) {
				return nil
			}
		}
		if !more {
			return nil
		}
	}
}

// PartBytes returns the memory of the rows that the latest Scan has read at once.
func (c *Conn) PartBytes() int { return c.partBytes }

func copyRows(result *db.Result) (values []row.Value, bytes int) {
	const valueBytes = 40
	values = make([]row.Value, 0, result.Rows()*result.Columns())
	for i := range result.Rows() {
		values = append(values, result.Row(i)...)
	}
	size := 0
	for i := range values {
		size += len(values[i].B)
	}
	arena := make([]byte, size)
	for i := range values {
		n := copy(arena, values[i].B)
		values[i].B, arena = arena[:n:n], arena[n:]
	}
	return values, size + valueBytes*len(values)
}
