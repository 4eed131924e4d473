package compute

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine"
	"tornpage/engine/db"
	"tornpage/engine/page"
	"tornpage/engine/table"
	"tornpage/engine/txn"
	"tornpage/engine/wal"
)

// This file is the engine of a replica: the reading half of a writer's, over
// pages that a log changes (rule C11). Package replica applies the log to cached
// pages; here is what else follows from a record.

// errConflict ends what was read in a snapshot that the writer does not know
// of. PostgreSQL's code for it is that of a serialization failure, too.
var errConflict = errors.New("canceled by a conflict with the log: the writer has removed row versions or index pages that this snapshot may need")

// Follow opens the engine for reading: storage admits no change, and its pages
// are as of an LSN that moves with the log, from at on, when running ran.
func (e *Engine) Follow(st engine.Storage, at wal.LSN, running engine.Running) {
	e.reader, e.st = true, st
	e.state = engine.State{Survived: at, End: at, NextXID: running.Next}
	e.pool.Attach(st, at)
	e.pg.Attach(st)
	e.status = txn.NewStatus(e.m, e.pool, e.cfg.StatusCache)
	e.txns = txn.Follow(e.m, e.status, running.XIDs, running.Next, at)
	e.queue = txn.NewQueue(e.m, e.txns, st, nil)
	e.lockTable = txn.NewLockTable(e.m, e.txns, e.cfg.Locks)
	e.beginCatalog()
	e.catalog.changed = at
	e.definers = slices.Clone(running.XIDs) // any of them may have changed the catalog before
	e.open = true
}

// Stop ends the boot: of a replica whose log has ended, or of a writer that is to
// be none any more.
func (e *Engine) Stop(err error) { e.fail(err) }

// Txns are the engine's transactions.
func (e *Engine) Txns() *txn.Manager { return e.txns }

// Resized tells a replica that a record has changed the size of a relation.
func (e *Engine) Resized(rel page.Rel, blocks uint32) { e.pg.Truncated(rel, blocks) }

// Takes tells what a record takes from readers: snapshots below the LSN cannot
// go on once it is applied; 0: all can. Only what a record says of itself
// counts: the pages need not be here.
func (e *Engine) Takes(rec *wal.Record) (wal.LSN, error) {
	newest := uint32(0) // XID on whose end the record rests
	switch rec.Rmgr {
	case wal.RmgrHeap2:
		switch rec.Info & wal.HeapOpMask {
		case wal.InfoHeap2Prune:
			p, err := rec.HeapPrune()
			if err != nil {
				return 0, err
			}
			newest = p.LatestRemoved
		case wal.InfoHeap2Visible: // scans trust the page's flag
			v, err := rec.HeapVisible()
			if err != nil {
				return 0, err
			}
			newest = v.Cutoff
		}
	case wal.RmgrBtree:
		switch rec.Op() {
		case wal.InfoBtreeDelete:
			d, err := rec.BtreeDeleted()
			if err != nil {
				return 0, err
			}
			newest = d.LatestRemoved
		case wal.InfoBtreeReuse: // who began before the page was unlinked may be on the way to it
			id, _, err := rec.BtreeReuse()
			return e.unlinkedAt(id), err
		}
	}
	if newest == 0 {
		return 0, nil
	}
	return e.txns.LastCommit(newest), nil
}

// Applied follows a record that cached pages have: who runs, what new snapshots
// see, and which tables there are. It never switches.
func (e *Engine) Applied(rec *wal.Record) error {
	if rec.IsXactEnd() {
		return e.appliedEnd(rec)
	}
	if rec.XID != 0 {
		e.txns.Logged(rec.XID)
		if len(rec.Blocks) > 0 && rec.Blocks[0].ID.Rel == catalogRel && !slices.Contains(e.definers, rec.XID) {
			e.definers = append(e.definers, rec.XID)
		}
	}
	switch {
	case rec.Rmgr == wal.RmgrXLOG && rec.Op() == wal.InfoCheckpointShutdown:
		c, err := rec.Checkpoint()
		if err != nil {
			return err
		}
		e.txns.Restarted(c.NextXID)
		e.definers = e.definers[:0]
	case rec.Rmgr == wal.RmgrBtree && rec.Op() == wal.InfoBtreeNewRoot:
		e.reopen(rec.Blocks[0].ID.Rel)
	case rec.Rmgr == wal.RmgrBtree && (rec.Op() == wal.InfoBtreeUnlink || rec.Op() == wal.InfoBtreeUnlinkMeta):
		// A page can be unlinked, reused and unlinked again while an old snapshot is open. The last time counts.
		id, oldest := rec.Blocks[0].ID, e.txns.Oldest()
		e.unlinked = slices.DeleteFunc(e.unlinked, func(u unlinked) bool { return u.at <= oldest || u.id == id })
		e.unlinked = append(e.unlinked, unlinked{id, rec.End})
		e.txns.Show(rec.End) // snapshots from now on are told from those before
	}
	return nil
}

// unlinked is an index page that a replica's readers may be on the way to.
type unlinked struct {
	id page.ID
	at wal.LSN // snapshots from here on are not led there
}

// unlinkedAt is when an index page was unlinked; 0: every snapshot in use is newer.
func (e *Engine) unlinkedAt(id page.ID) wal.LSN {
	for _, u := range e.unlinked {
		if u.id == id {
			return u.at
		}
	}
	return 0
}

func (e *Engine) appliedEnd(rec *wal.Record) error {
	x, err := rec.Xact()
	if err != nil {
		return err
	}
	if x.Status == page.Committed {
		if err := e.txns.Committed(rec.End, rec.XID, x.Subs); err != nil {
			return err
		}
		if slices.Contains(e.definers, rec.XID) {
			e.catalog.changed = rec.End
		}
		e.txns.Show(rec.End)
	} else if err := e.txns.RolledBack(rec.XID, x.Subs); err != nil {
		return err
	}
	e.definers = slices.DeleteFunc(e.definers, func(xid uint32) bool { return xid == rec.XID })
	return nil
}

// reopen forgets where the root of an index is.
func (e *Engine) reopen(rel page.Rel) {
	for _, t := range e.allTables() {
		if rels := t.Rels(); slices.Contains(rels.Indexes, rel) {
			e.catalog.tables[t.Def().Name] = table.Open(e.env(), t.Def(), rels, e.cfg.Tables)
			return
		}
	}
}

// refresh reads the definitions again if the log has changed them.
func (e *Engine) refresh() error {
	c := &e.catalog
	if c.read == c.changed {
		return nil
	}
	e.ddl.Lock()
	defer e.ddl.Unlock()
	for c.read != c.changed {
		if err := e.reread(); err != nil {
			return err
		}
	}
	return nil
}

func (e *Engine) reread() error {
	c := &e.catalog
	x, err := e.txns.Start(txn.ReadCommitted)
	if err != nil {
		return err
	}
	defer x.End()
	x.Statement()
	defer x.EndStatement()
	changed := c.changed
	var found []entry
	err = e.readCatalog(x, func(n entry) { found = append(found, n) })
	if x.Snapshot().Cancelled() {
		return errConflict
	}
	if err != nil {
		return err
	}
	old := c.tables
	c.tables = make(map[string]*table.Table, len(found))
	for _, n := range found {
		c.tables[n.def.Name] = e.handle(old[n.def.Name], n, changed)
	}
	c.read = changed
	e.m.Mark("replica.catalog-read")
	return nil
}

// handle gives the handle of a table: the old one, unless something has changed.
// An index that was added serves snapshots from changed on.
func (e *Engine) handle(old *table.Table, n entry, changed wal.LSN) *table.Table {
	if old != nil && old.Rel() == n.rels.Heap {
		was := old.Rels()
		if slices.Equal(was.Indexes, n.rels.Indexes) {
			return old
		}
		for i, rel := range n.rels.Indexes {
			n.rels.From[i] = changed
			if at := slices.Index(was.Indexes, rel); at >= 0 {
				n.rels.From[i] = was.From[at]
			}
		}
	}
	return table.Open(e.env(), n.def, n.rels, e.cfg.Tables)
}

// keepTable notes that the session's transaction uses a table. It fails if the transaction has used
// another one of that name: no lock on a replica keeps the writer from dropping a table and making it anew.
func (s *Session) keepTable(t *table.Table) error {
	for _, earlier := range s.touched {
		if name := t.Def().Name; earlier.t.Rel() != t.Rel() && earlier.t.Def().Name == name {
			return fmt.Errorf("%w: %q was dropped during this transaction", table.ErrGone, name)
		}
	}
	s.touch(t, 0, 0, 0)
	return nil
}

// readOnly refuses what a replica cannot do.
func readOnly(st *db.Stmt) *db.Error {
	if st.Kind == db.Begin && st.Level == db.Serializable { // the writer would not know what it reads
		return db.Errorf(db.CodeNotSupported, "use repeatable read, or ask the writer", "isolation level serializable on a replica")
	}
	if !st.Kind.Writes() && st.Kind != db.Vacuum && st.Kind != db.Check && !st.ForUpdate || st.Kind.Advisory() {
		return nil
	}
	what := st.Kind.String()
	if st.ForUpdate {
		what += " for update"
	}
	return db.Errorf(db.CodeReadOnly, "ask the writer", "%s on a replica", what)
}
