package query

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
)

// upsert is the ON CONFLICT clause of an INSERT.
//
// It looks for a conflicting row first. If there is none, it inserts under a savepoint,
// because a concurrent transaction may be inserting the same key. The insert then waits
// for that transaction, and if it fails, upsert rolls back to the savepoint and looks again.
type upsert struct {
	inserter *writer
	existing *scan            // holds the conflicting row
	arbiters []*catalog.Index // the unique indexes whose conflicts the clause handles
	update   *modification    // nil for DO NOTHING
	where    []*expr
}

const (
	upsertSavepoint = "upsert" // the session's savepoints are numbers
	upsertAttempts  = 1000
)

// onConflict binds the clause. Target must be the only table in scope.
func (b *binder) onConflict(w *writer, target *source, name *ast.RangeVar, n *ast.OnConflictClause) *upsert {
	b.Use(n, "Action", "Infer", "TargetList", "WhereClause")
	u := &upsert{inserter: w, existing: &scan{source: target}, arbiters: b.arbiters(target, n.Infer)}
	for i := range w.table.Columns {
		u.existing.columns = append(u.existing.columns, i)
	}
	if n.Action != ast.OnConflictAction_ONCONFLICT_UPDATE {
		return u
	}
	if n.Infer == nil {
		b.Fail(pgerr.SyntaxError, "ON CONFLICT DO UPDATE requires inference specification or constraint name")
	}
	outer := b.scope
	defer func() { b.scope = outer }()
	m := &modification{writer: b.target(name, "UPDATE", catalog.Update), kind: db.Update, scan: u.existing}
	if b.Err != nil {
		return u
	}
	b.scope.columns, b.scope.tables = slices.Clone(outer.columns), slices.Clone(outer.tables)
	b.declare("", "excluded", columnsOf(w.table), w.next.from)
	m.assigned = b.allocate(len(n.TargetList))
	b.assignments(m, n.TargetList)
	w.upserts, m.upserts = true, true
	u.update, u.where = m, b.conditions(n.WhereClause, "WHERE")
	if !slices.ContainsFunc(m.columns, w.table.IsKeyColumn) {
		u.existing.strength = db.LockNoKeyUpdate
	}
	return u
}

// arbiters returns the unique indexes that match the conflict target, or all without one.
func (b *binder) arbiters(s *source, target *ast.InferClause) (indexes []*catalog.Index) {
	table, conditions := s.table, b.conditions(target.GetWhereClause(), "index predicates")
	var columns []string
	if target != nil {
		b.Use(target, "IndexElems", "Conname", "WhereClause")
		b.Check(b.names.Require(table, catalog.Select))
	}
	for _, item := range target.GetIndexElems() {
		element := item.GetIndexElem()
		if b.Use(element, "Name") && table.Column(element.Name) < 0 {
			b.Fail(pgerr.UndefinedColumn, "column %q does not exist", element.Name)
		}
		columns = append(columns, element.Name)
	}
	slices.Sort(columns)
	columns = slices.Compact(columns)
	for i := range table.Indexes {
		index := &table.Indexes[i]
		matches := target == nil || index.Constraint && index.Name == target.Conname ||
			slices.Equal(columns, slices.Sorted(slices.Values(table.KeyColumns(index)))) && b.covers(index, s, conditions)
		if matches && index.Unique && index.Builder == "" {
			indexes = append(indexes, index)
		}
	}
	switch {
	case target == nil || indexes != nil:
	case target.Conname != "":
		b.Fail(pgerr.UndefinedObject, "unique constraint %q for table %q does not exist", target.Conname, table.Name)
	default:
		b.Fail(pgerr.InvalidColumnReference, "there is no unique or exclusion constraint matching the ON CONFLICT specification")
	}
	return indexes
}

// write inserts a row or resolves its conflict, and reports whether the statement continues.
func (u *upsert) write(x *execution, c change, emit func() bool) bool {
	for attempt := 0; attempt < upsertAttempts && x.Check(x.Interrupted()); attempt++ {
		if index := u.findConflict(x, u.update != nil); index != nil {
			return u.resolve(x, index, emit)
		}
		if x.Err == nil && u.tryInsert(x, c.next) {
			return u.inserter.written(x, c) && emit()
		}
	}
	x.Fail(pgerr.SerializationFailure, "could not serialize access: the conflicting row changed %d times", upsertAttempts)
	return false
}

// storedKey returns the key of the row being written, or nil if it has a NULL and so cannot conflict.
func (w *writer) storedKey(x *execution, index *catalog.Index) (key []row.Value) {
	for _, c := range index.Columns {
		key = append(key, w.table.Columns[c.Column].Store(x.values(w.next)[c.Column]))
	}
	if index.Partial {
		key = append(key, w.marker(x, index))
	}
	if slices.ContainsFunc(key, row.Value.IsNull) {
		return nil
	}
	return key
}

// findConflict returns the arbiter in which a row conflicts, or nil, and loads the conflicting
// row. At repeatable read, that row must be in the snapshot. With lock, it misses a row that
// replaces the one it waited for.
func (u *upsert) findConflict(x *execution, lock bool) *catalog.Index {
	for _, index := range u.arbiters {
		key := u.inserter.storedKey(x, index)
		if key == nil {
			continue
		}
		get := func(snapshot db.SnapshotMode, lock bool) (found []row.Value) {
			st := db.Stmt{Kind: db.Get, Table: u.inserter.table.Storage, Index: index.Name, Key: key, Snapshot: snapshot, WithRowID: true}
			if lock {
				st.ForUpdate, st.Strength = true, u.existing.strength
			}
			x.Check(x.Conn.Scan(st, func(values []row.Value) bool {
				found = values
				return false
			}))
			return found
		}
		repeatable := x.Level != db.ReadCommitted
		snapshot := db.LatestSnapshot
		if u.update == nil || repeatable { // without a lock, nothing else waits for a transaction that is deleting the row
			snapshot = db.SettledSnapshot
		}
		latest := get(snapshot, lock && !repeatable)
		if latest == nil {
			continue
		}
		if repeatable && !slices.EqualFunc(latest, get(db.DefaultSnapshot, lock), identical) {
			x.Fail(pgerr.SerializationFailure, "could not serialize access due to concurrent update")
		}
		u.existing.load(x, latest)
		return index
	}
	return nil
}

// tryInsert reports whether it inserted the row. It fails the statement unless the row conflicts in an arbiter.
func (u *upsert) tryInsert(x *execution, values []row.Value) bool {
	control := func(kind db.Kind) { x.Conn.Add(kind, "").Name = upsertSavepoint }
	if !x.Check(x.Conn.Drain()) {
		return false
	}
	control(db.Savepoint)
	u.inserter.queueInsert(x, values)
	control(db.Release)
	_, err := x.Conn.Flush()
	if !pgerr.Is(err, pgerr.UniqueViolation) {
		return x.Check(err)
	}
	control(db.RollbackTo)
	control(db.Release)
	// Another index may be the first to refuse a row that by now conflicts in an arbiter too.
	name := pgerr.From(err).Constraint
	byArbiter := name == "" || slices.ContainsFunc(u.arbiters, func(i *catalog.Index) bool { return i.Name == name })
	if x.Check(x.Conn.Drain()) && !byArbiter && u.findConflict(x, false) == nil {
		x.Check(err)
	}
	return false
}

// remember records the unique keys of the row being written, which DO UPDATE must not change again in this statement.
func (w *writer) remember(x *execution) {
	for i := range w.table.Indexes {
		if index := &w.table.Indexes[i]; index.Unique {
			x.firstTime(&x.writtenKeys, w.qualifiedKey(x, index)...)
		}
	}
}

// qualifiedKey is storedKey with the table and the index.
func (w *writer) qualifiedKey(x *execution, index *catalog.Index) []row.Value {
	return append(w.storedKey(x, index), row.NewInt8(w.table.ID), row.NewText(index.Name))
}

func (u *upsert) resolve(x *execution, index *catalog.Index, emit func() bool) bool {
	m := u.update
	if m == nil {
		return x.Err == nil
	}
	var key []byte
	for _, v := range u.inserter.qualifiedKey(x, index) {
		key = appendKey(key, v)
	}
	if x.writtenKeys[string(key)] {
		x.Fail(pgerr.CardinalityViolation, "ON CONFLICT DO UPDATE command cannot affect row a second time")
	}
	if !x.holds(u.where) || !x.project(m.values, m.assigned) {
		return x.Err == nil
	}
	m.returning, m.returned, m.result = u.inserter.returning, u.inserter.returned, u.inserter.result
	return m.write(x, emit)
}
