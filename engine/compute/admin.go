package compute

import (
	"fmt"
	"slices"

	"tornpage/engine/db"
	"tornpage/internal/embedded"
)

var _ interface {
	db.WALReporter
	db.OversizeReporter
	db.Checkpointer
} = (*Engine)(nil)

// WAL implements db.WALReporter for a writer that has opened.
func (e *Engine) WAL() db.WALState {
	// Storage appends checkpoint records itself, and they are durable at once.
	durable, counts := e.st.Durable(), &e.pg.Stats
	return db.WALState{
		Inserted: max(e.pg.Last(), durable), Durable: durable,
		Records: counts.Records, Images: counts.Images, Bytes: counts.LogBytes,
		SharedRowLocks: e.lockTable.Stats.SharedRows,
	}
}

// InUse describes the locks, transactions, snapshots and pins that tasks hold now. None outlasts its work, so an idle engine has none.
func (e *Engine) InUse() []string {
	if !e.Serving() {
		return nil
	}

	all := slices.Concat(e.lockTable.InUse(), e.locks.InUse())
	if !e.reader { // a replica only follows the writer's transactions
		for _, xid := range e.txns.RunningXIDs() {
			all = append(all, fmt.Sprintf("the open transaction %d", xid))
		}
	}
	if oldest := e.txns.Horizon(); oldest.Snapshots > 0 {
		all = append(all, fmt.Sprintf("a snapshot at %v", oldest.LSN))
	}
	return append(all, e.pool.InUse()...)
}

// Oversized implements db.OversizeReporter.
func (e *Engine) Oversized(name string) (rows, keys bool) {
	t, err := e.table(name)
	if err != nil {
		return false, false
	}
	return t.Oversized()
}

// Checkpoint implements db.Checkpointer. It has nothing to do on a storage without a redo point.
func (e *Engine) Checkpoint() error {
	if st, ok := embedded.As[interface{ MoveRedoPoint() }](e.st); ok {
		st.MoveRedoPoint()
	} else if st, ok := embedded.As[interface{ TryCheckpoint() error }](e.st); ok {
		if err := st.TryCheckpoint(); err != nil {
			return err
		}
	} else if st, ok := embedded.As[interface{ Checkpoint() }](e.st); ok {
		st.Checkpoint()
	}

	// Any other failure of a checkpoint stops the storage, which any wait for the log then reports.
	return e.st.WaitDurable(e.pg.Last())
}
