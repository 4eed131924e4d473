package sqlnode

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/internal/codec"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/row"
)

// errResultFull ends a scan that has more rows than the result takes.
var errResultFull = errors.New("the result is full")

// hashKey returns the key of the row or unique index entry that a statement names, or
// nil if it may match several rows. A row ID is the row's key.
func hashKey(t *proto.Schema, st *db.Stmt) ([]byte, error) {
	if st.ByRowID {
		if id := st.Key[0].B; len(id) > 0 && id[0] == proto.RowPrefix {
			return slices.Clone(id), nil
		}
		return nil, db.Errorf(db.CodeRequest, "", "%.60s is not a row ID", st.Key[0])
	}
	index, err := findIndex(t, st.Index)
	if err != nil {
		return nil, err
	}
	if err := t.Keys[index].CheckKey(st.Key); err != nil {
		return nil, err
	}
	return t.HashKey(index, st.Key), nil
}

// rowKey follows a unique index entry. It returns nil if there is none.
func (s *session) rowKey(t *proto.Schema, action proto.Action, key []byte) ([]byte, error) {
	if key[0] == proto.RowPrefix {
		return key, nil
	}
	r, err := s.txn.runOne(rowOp(action, t, key, nil))
	return r.Before, err
}

func (s *session) read(t *proto.Schema, st *db.Stmt, out *db.Results) (err error) {
	var key []byte
	if err = st.CheckColumns(t.Def); err == nil && st.Kind == db.Get && len(st.After) == 0 {
		key, err = hashKey(t, st)
	}
	switch {
	case err != nil:
	case st.NoWait || st.SkipLocked:
		err = db.Errorf(db.CodeNotSupported, "use a plain FOR UPDATE, or another design", "NOWAIT or SKIP LOCKED on ndb")
	case key == nil:
		err = s.readRange(t, st, out)
	case st.ForUpdate || st.Snapshot == db.SettledSnapshot:
		err = s.readRow(t, proto.Lock, key, st, out)
	default:
		err = s.readRow(t, proto.Read, key, st, out)
	}
	r := out.Last()
	if r.More = err == errResultFull; r.More {
		return nil
	}
	r.Next = r.Next[:0]
	return err
}

func (s *session) readRow(t *proto.Schema, action proto.Action, key []byte, st *db.Stmt, out *db.Results) error {
	rowKey, err := s.rowKey(t, action, key)
	if rowKey == nil {
		return err
	}
	r, err := s.txn.runOne(rowOp(action, t, rowKey, nil))
	if err != nil {
		return err
	}
	if r.Found {
		s.values = t.Decode(s.values, r.Before)
	}
	if action == proto.Read && key[0] != proto.RowPrefix && !(r.Found && bytes.Equal(key, t.HashKeyOfRow(int(key[0]-1), s.values))) {
		return s.readRow(t, proto.Lock, key, st, out) // a commit came between the entry and the row
	}
	if !r.Found || !st.Matches(s.values) {
		return nil
	}
	s.selected = st.Project(s.selected[:0], s.values)
	return s.emit(st, out, &proto.ScanRow{Position: rowKey, KeyLen: uint32(len(rowKey))})
}

// emit adds the columns in s.selected to the result.
func (s *session) emit(st *db.Stmt, out *db.Results, at *proto.ScanRow) error {
	s.node.m.Charge(host.WorkTuple, 1)
	if st.WithRowID {
		s.selected = append(s.selected, row.NewBytea(at.Key()))
	}
	r := out.Last()
	if st.Limit > 0 && r.Count == st.Limit || !out.AddRow(s.selected) {
		return errResultFull
	}
	r.Count++
	r.Next = append(r.Next[:0], at.Position...)
	return nil
}

// decodeColumns decodes a scanned row into s.selected.
func (s *session) decodeColumns(r *proto.ScanRow) []row.Value {
	s.selected = s.selected[:0]
	for c := codec.Decoder(r.Columns, 0); c.More(); {
		s.selected = append(s.selected, row.Value{})
		proto.ValueField(&c, &s.selected[len(s.selected)-1])
	}
	return s.selected
}

func (s *session) fullScan(t *proto.Schema, index int) *proto.Scan {
	scan := &proto.Scan{Table: t.ID, Version: t.Version, Index: uint8(index), To: []byte{proto.KeyEnd}, Limit: uint32(s.node.cfg.BatchRows)}
	if index == proto.RowOrder || t.IsRowKey(index) {
		scan.Index, scan.From, scan.To = proto.RowOrder, []byte{proto.RowPrefix}, []byte{proto.RowPrefix + 1}
	}
	return scan
}

// rangeScan translates a statement's bounds into index positions.
func (s *session) rangeScan(t *proto.Schema, st *db.Stmt) (*proto.Scan, error) {
	if st.Heap {
		return s.fullScan(t, proto.RowOrder), nil
	}
	index, err := findIndex(t, st.Index)
	if err != nil {
		return nil, err
	}
	from, to := st.From, st.To
	if st.Kind == db.Get {
		from = db.Bound{Key: st.Key, Inclusive: true}
		to = from
	}
	if err := cmp.Or(t.Keys[index].CheckKey(from.Key), t.Keys[index].CheckKey(to.Key)); err != nil {
		return nil, err
	}
	scan := s.fullScan(t, index)
	prefix := slices.Clip(scan.From)
	if len(from.Key) > 0 {
		if scan.From = t.AppendKey(prefix, index, from.Key); !from.Inclusive {
			scan.From = append(scan.From, proto.KeyEnd)
		}
	}
	if len(to.Key) > 0 {
		if scan.To = t.AppendKey(prefix, index, to.Key); to.Inclusive {
			scan.To = append(scan.To, proto.KeyEnd)
		}
	}
	return scan, nil
}

func (s *session) readRange(t *proto.Schema, st *db.Stmt, out *db.Results) error {
	scan, err := s.rangeScan(t, st)
	if err != nil {
		return err
	}
	scan.Desc, scan.Columns, scan.Where, scan.Candidates = st.Desc, st.Columns, st.Where, st.ForUpdate
	if st.Limit > 0 {
		scan.Limit = min(scan.Limit, uint32(st.Limit)+1)
	}
	if len(st.After) > 0 {
		if bytes.Compare(st.After, scan.From) < 0 || bytes.Compare(st.After, scan.To) >= 0 {
			return db.Errorf(db.CodeRequest, "begin the scan anew", "the position is outside the scan's range")
		}
		scan.Skip(st.After)
	}
	return s.scanBatches(scan, func(rows []proto.ScanRow) (err error) {
		if st.ForUpdate {
			return s.lockRows(t, int(scan.Index), rows, st, out)
		}
		for i := 0; i < len(rows) && err == nil; i++ {
			s.decodeColumns(&rows[i])
			err = s.emit(st, out, &rows[i])
		}
		return err
	})
}

// scanBatches passes a scan's rows to each in order. Every step merges one batch from
// each data thread, up to the first position at which one of them stopped.
func (s *session) scanBatches(scan *proto.Scan, each func([]proto.ScanRow) error) error {
	compare := bytes.Compare
	if scan.Desc {
		compare = func(a, b []byte) int { return bytes.Compare(b, a) }
	}
	for {
		batches, err := s.txn.scan(scan)
		if err != nil {
			return err
		}
		rows := s.merged[:0]
		var horizon []byte
		for _, b := range batches {
			if rows = append(rows, b.Rows...); b.More && (horizon == nil || compare(b.Position, horizon) < 0) {
				horizon = b.Position
			}
		}
		rows = slices.DeleteFunc(rows, func(r proto.ScanRow) bool { return horizon != nil && compare(r.Position, horizon) > 0 })
		slices.SortFunc(rows, func(a, b proto.ScanRow) int { return compare(a.Position, b.Position) })
		s.merged = rows
		if err := each(rows); err != nil || horizon == nil {
			return err
		}
		scan.Skip(horizon)
	}
}

// lockRows locks candidates and returns those that still match at their position.
func (s *session) lockRows(t *proto.Schema, index int, rows []proto.ScanRow, st *db.Stmt, out *db.Results) error {
	for len(rows) > 0 {
		count := len(rows)
		if st.Limit > 0 {
			if count = min(count, st.Limit-out.Last().Count); count == 0 {
				return errResultFull
			}
		}
		ops := make([]proto.Op, count)
		for i := range ops {
			ops[i] = rowOp(proto.Lock, t, rows[i].Key(), nil)
		}
		results, err := s.txn.runAll(ops...)
		for i := 0; i < count && err == nil; i++ {
			if !results[i].Found {
				continue
			}
			s.values = t.Decode(s.values, results[i].Before)
			moved := index != proto.RowOrder && !bytes.HasPrefix(rows[i].Position, t.AppendRowKey(nil, index, s.values))
			if !moved && st.Matches(s.values) {
				s.selected = st.Project(s.selected[:0], s.values)
				err = s.emit(st, out, &rows[i])
			}
		}
		if err != nil {
			return err
		}
		rows = rows[count:]
	}
	return nil
}
