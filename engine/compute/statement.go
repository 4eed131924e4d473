package compute

import (
	"errors"
	"fmt"

	"tornpage/engine/db"
	"tornpage/engine/heap"
	"tornpage/engine/row"
	"tornpage/engine/table"
	"tornpage/engine/txn"
)

// statement executes a statement on rows.
func (s *Session) statement(st *db.Stmt, out *db.Results) error {
	if st.Kind.Advisory() {
		done, err := s.advisory(st)
		if done {
			out.Last().Count = 1
		}
		return err
	}

	t, err := s.e.table(st.Table)
	if st.Kind == db.LockTable && err != nil {
		return nil
	}
	if err == nil && s.e.reader {
		err = s.keepTable(t)
	}
	if err != nil {
		return err
	}
	if s.x.Level() == txn.Serializable && searchesSnapshot(st) {
		t.NoteRead(s.x, scanOf(st))
	}

	switch st.Kind {
	case db.Insert:
		if s.frozen != nil {
			return s.insertFrozen(t)
		}
		insert := t.Insert
		if st.Confirm {
			insert = t.InsertAndConfirm
		}
		if err := insert(s.x, st.Row); err != nil {
			return err
		}
		s.touch(t, 1, 0, 0)
		out.Last().Count = 1
	case db.LockTable:
		return s.lockTable(t, st.ForUpdate, out.Last())
	case db.Update:
		n, err := s.modify(t, st)
		return s.changed(t, out, n, err, 1, 0)
	case db.Delete:
		n, err := s.modify(t, st)
		return s.changed(t, out, n, err, 0, 1)
	case db.Get, db.Scan:
		return s.readInSnapshot(t, st, out)
	case db.Check:
		return t.Check(s.x, func(finding string) {
			s.e.m.Mark("table.damage-found")
			if out.AddText(finding) {
				out.Last().Count++
			}
		})
	default:
		return db.Errorf(db.CodeRequest, "", "statement %v is not known", st.Kind)
	}
	return nil
}

// searchesSnapshot reports whether a statement looks for rows in its transaction's snapshot.
func searchesSnapshot(st *db.Stmt) bool {
	searches := st.Kind == db.Get || st.Kind == db.Scan || st.Kind == db.Update || st.Kind == db.Delete
	return searches && !st.ByRowID && st.Snapshot != db.LatestSnapshot && st.Snapshot != db.SettledSnapshot
}

func (s *Session) lockTable(t *table.Table, exclusive bool, r *db.Result) error {
	mode := txn.AccessShare
	if exclusive {
		mode = txn.AccessExclusive
	}
	err := t.Lock(s.x, mode)
	if errors.Is(err, table.ErrGone) {
		return nil
	}
	r.Count = 1
	return err
}

// modify executes Update and Delete, and reports whether the row existed.
func (s *Session) modify(t *table.Table, st *db.Stmt) (bool, error) {
	switch deletes := st.Kind == db.Delete; {
	case st.ByRowID && deletes:
		return t.DeleteByID(s.x, table.RowID(st.Key[0].N))
	case st.ByRowID:
		return t.UpdateByID(s.x, table.RowID(st.Key[0].N), s.assignments(st))
	case st.LogLockIfChanged:
		return t.Modify(s.x, st.Index, st.Key, s.assignments(st))
	case deletes:
		return t.Delete(s.x, st.Index, st.Key)
	}
	return t.Update(s.x, st.Index, st.Key, s.assignments(st))
}

func (s *Session) assignments(st *db.Stmt) []table.Set {
	s.sets = s.sets[:0]
	for _, a := range st.Sets {
		s.sets = append(s.sets, table.Set{Column: a.Column, Add: a.Add, Value: a.Value})
	}
	return s.sets
}

// changed counts a row that was changed.
func (s *Session) changed(t *table.Table, out *db.Results, was bool, err error, updated, deleted uint64) error {
	if err != nil || !was {
		return err
	}
	s.touch(t, 0, updated, deleted)
	out.Last().Count = 1
	return nil
}

// readInSnapshot executes Get and Scan under the snapshot that they ask for.
func (s *Session) readInSnapshot(t *table.Table, st *db.Stmt, out *db.Results) (err error) {
	read := func() { err = s.read(t, st, out) }
	switch st.Snapshot {
	case db.LatestSnapshot:
		s.x.WithLatestSnapshot(read)
	case db.SettledSnapshot:
		if err = t.AwaitWriters(s.x, st.Index, st.Key); err == nil {
			s.x.WithLatestSnapshot(read)
		}
	case db.PinnedSnapshot:
		if !s.x.WithPinnedSnapshot(read) {
			return db.Errorf(db.CodeRequest, "", "no savepoint has pinned a snapshot")
		}
	default:
		read()
	}
	return err
}

var strengths = [...]heap.Strength{
	db.LockUpdate: heap.ForUpdate, db.LockNoKeyUpdate: heap.ForNoKeyUpdate, db.LockShare: heap.ForShare, db.LockKeyShare: heap.ForKeyShare,
}

// read executes Get and Scan.
func (s *Session) read(t *table.Table, st *db.Stmt, out *db.Results) error {
	if err := st.CheckColumns(t.Def()); err != nil {
		return err
	}
	wanted := func(values []row.Value) (bool, error) {
		switch r := out.Last(); {
		case s.conflicted():
			return false, errConflict
		case !st.Matches(values):
			return false, nil
		case st.Limit > 0 && r.Count >= st.Limit:
			r.More = true
			return false, table.ErrStop
		}
		return true, nil
	}
	var id table.RowID
	emit := func(values []row.Value, position []byte) error {
		if ok, err := wanted(values); !ok {
			return err
		}
		r := out.Last()
		s.projected = st.Project(s.projected[:0], values)
		if st.WithRowID {
			s.projected = append(s.projected, row.NewInt8(int64(id)))
		}
		if !out.AddRow(s.projected) {
			r.More = true
			return table.ErrStop
		}
		r.Count++
		r.Next = append(r.Next[:0], position...)
		return nil
	}
	var err error
	strength := strengths[st.Strength]
	s.x.Owner().NoRowWait = st.NoWait || st.SkipLocked
	switch {
	case st.ByRowID && st.LogLockIfChanged:
		id = table.RowID(st.Key[0].N)
		err = t.LockToChange(s.x, &id, strength, emit)
	case st.ByRowID:
		id = table.RowID(st.Key[0].N)
		err = t.LockByID(s.x, &id, strength, emit)
	case st.WithRowID && st.ForUpdate:
		err = t.ScanLockedWithIDs(s.x, scanOf(st), strength, &id, wanted, emit)
	case st.WithRowID:
		err = t.ScanWithIDs(s.x, scanOf(st), &id, emit)
	case st.ForUpdate && strength == heap.ForUpdate && st.Kind == db.Get && len(st.After)+len(st.Where) == 0 && t.IsUniqueKey(s.x, st.Index, st.Key):
		err = t.GetLocked(s.x, st.Index, st.Key, emit)
	case st.ForUpdate:
		err = t.ScanLocked(s.x, scanOf(st), strength, wanted, emit)
	case st.Kind == db.Get:
		err = t.Get(s.x, st.Index, st.Key, st.After, emit)
	default:
		err = t.Scan(s.x, scanOf(st), emit)
	}
	s.x.Owner().NoRowWait = false

	if r := out.Last(); !r.More {
		r.Next = r.Next[:0]
	}
	if st.SkipLocked && errors.Is(err, txn.ErrRowLocked) {
		return nil
	}
	return err
}

// scanOf is the range that a statement searches.
func scanOf(st *db.Stmt) table.Scan {
	s := table.Scan{Index: st.Index, Heap: st.Heap, From: table.Bound(st.From), To: table.Bound(st.To), Desc: st.Desc}
	if st.Kind != db.Scan {
		s = table.KeyScan(st.Index, st.Key)
	}
	s.After = st.After
	return s
}

// alone executes what runs in no transaction block.
func (s *Session) alone(st *db.Stmt, r *db.Result) error {
	if s.block {
		s.failed = true
		return db.Errorf(db.CodeNotSupported, "commit first", "%v cannot run within a transaction", st.Kind)
	}
	s.inDDL = true
	defer func() { s.inDDL = false }()

	var err error
	switch st.Kind {
	case db.CreateTable:
		r.Outcome, err = s.e.createTable(st.Def)
	case db.CreateIndex:
		r.Outcome, err = s.e.createIndex(st.Table, st.NewIndex)
	case db.DropTable:
		r.Outcome, err = s.e.dropTable(st.Table)
	default:
		t, e := s.e.table(st.Table)
		if e != nil {
			return e
		}
		stats, e := t.Vacuum()
		if e != nil {
			return e
		}
		r.Count = int(min(stats.Reclaimed, 1<<31-1))
		return nil
	}
	if err != nil {
		return err
	}
	return failure(r.Outcome)
}

// failure is the error of a transaction that is not known to have committed.
func failure(o db.Outcome) error {
	if o.Status == db.Committed {
		return nil
	}
	code := db.CodeStorage
	if o.Why == db.WhyFull {
		code = db.CodeDiskFull
	}
	return db.Errorf(code, "", "%s", fmt.Sprint(o))
}
