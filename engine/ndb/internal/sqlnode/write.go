package sqlnode

import (
	"bytes"
	"fmt"
	"slices"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/ndb/internal/proto"
	"tornpage/engine/row"
)

// rowChange replaces a row. before is nil for an insert, and after for a delete.
type rowChange struct {
	key           []byte // of the row before
	before, after []row.Value
}

// appendOps appends the operations on the row and on its unique index entries.
func (s *session) appendOps(ops []proto.Op, t *proto.Schema, c rowChange) (_ []proto.Op, err error) {
	s.node.m.Charge(host.WorkTuple, 1)
	var key, value []byte
	if c.after != nil {
		if value, err = t.Encode(c.after); err != nil {
			return ops, err
		}
		if key = c.key; !t.HiddenKey {
			primary, _ := findIndex(t, "")
			key = t.HashKeyOfRow(primary, c.after)
		} else if key == nil {
			key = numericKey(s.node.newID())
		}
	}
	move := func(from, to, value []byte) {
		if from != nil && bytes.Equal(from, to) {
			ops = append(ops, rowOp(proto.Write, t, to, value))
			return
		}
		if from != nil {
			ops = append(ops, rowOp(proto.Write, t, from, nil))
		}
		if to != nil {
			ops = append(ops, rowOp(proto.Insert, t, to, value))
		}
	}
	move(c.key, key, value)
	for i := range t.Def.Indexes {
		if t.IsRowKey(i) {
			continue
		}
		if from, to := t.HashKeyOfRow(i, c.before), t.HashKeyOfRow(i, c.after); !bytes.Equal(from, to) || !bytes.Equal(c.key, key) {
			move(from, to, key)
		}
	}
	return ops, nil
}

// writeError returns the first error of the operations that write a row.
func writeError(t *proto.Schema, values []row.Value, ops []proto.Op, results []proto.Result) error {
	failed := slices.IndexFunc(results, func(r proto.Result) bool { return r.Err != 0 })
	if failed < 0 {
		return nil
	}
	for i, index := range t.Def.Indexes {
		if results[failed].Err == proto.ErrDuplicate && bytes.Equal(ops[failed].Key, t.HashKeyOfRow(i, values)) {
			return db.UniqueViolation(t.Def.Name, index.Name, fmt.Sprintf("has the key %v already", t.Keys[i].Pick(nil, values)))
		}
	}
	return results[failed].Err
}

// insert sends a block's consecutive inserts into one table together. If one fails,
// the block fails, and its rollback also removes those that followed.
func (s *session) insert(t *proto.Schema, stmts []db.Stmt, out *db.Results) (err error) {
	var ops []proto.Op
	bounds := []int{0} // of each statement's operations
	for i := 0; i == 0 || s.state == db.Open && i < len(stmts) && stmts[i].Kind == db.Insert && stmts[i].Table == t.Def.Name; i++ {
		if ops, err = s.appendOps(ops, t, rowChange{after: stmts[i].Row}); err != nil {
			break
		}
		bounds = append(bounds, len(ops))
	}
	if len(ops) == 0 {
		return err
	}
	results, err := s.txn.run(ops...)
	for i := 0; err == nil && i+1 < len(bounds); i++ {
		if i > 0 {
			out.Add()
		}
		out.Last().Count = 1
		err = writeError(t, stmts[i].Row, ops[bounds[i]:], results[bounds[i]:bounds[i+1]])
	}
	return err
}

// modify executes an update or a delete. Unless it changes a unique key, the primary
// replica does all the work in one round trip.
func (s *session) modify(t *proto.Schema, st *db.Stmt, r *db.Result) error {
	key, err := hashKey(t, st)
	if err != nil {
		return err
	}
	if key == nil {
		if def := t.Def.Index(st.Index); def.Unique && len(st.Key) == len(def.Columns) {
			return nil // a null equals nothing
		}
		return db.Errorf(db.CodeRequest, "give all columns of a unique index", "the key does not name one row of table %q", st.Table)
	}
	if key, err = s.rowKey(t, proto.Lock, key); key == nil {
		return err
	}
	op := rowOp(proto.Write, t, key, nil)
	if changesUniqueKey(t, st) {
		op.Action = proto.Lock
	} else if st.Kind == db.Update {
		op.Action, op.Sets = proto.Update, st.Sets
	}
	result, err := s.txn.runOne(op)
	if err == proto.ErrBadRow {
		op.Action = proto.Lock
		result, err = s.txn.runOne(op)
	}
	if !result.Found {
		return err
	}
	if r.Count = 1; op.Action != proto.Lock {
		return nil
	}
	return s.rewrite(t, st, rowChange{key: key, before: t.Decode(nil, result.Before)})
}

func changesUniqueKey(t *proto.Schema, st *db.Stmt) bool {
	for i, index := range t.Def.Indexes {
		assigned := slices.ContainsFunc(st.Sets, func(set db.Set) bool { return t.Keys[i].Has(set.Column) })
		if index.Unique && (assigned || st.Kind == db.Delete && !t.IsRowKey(i)) {
			return true
		}
	}
	return false
}

// rewrite updates or deletes a locked row together with its unique index entries.
func (s *session) rewrite(t *proto.Schema, st *db.Stmt, c rowChange) error {
	if st.Kind == db.Update {
		c.after = slices.Clone(c.before)
		if err := proto.Assign(c.after, st.Sets); err != nil {
			return err
		}
	}
	ops, err := s.appendOps(nil, t, c)
	if err != nil {
		return err
	}
	results, err := s.txn.run(ops...)
	if err != nil {
		return err
	}
	return writeError(t, c.after, ops, results)
}
