package query

import (
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/types"
)

// modification is an UPDATE or DELETE. It first locks all its rows and computes
// their new values, and then writes, so that it never reads its own changes.
type modification struct {
	*writer
	kind     db.Kind
	scan     *scan
	columns  []int // assigned by SET
	values   []*expr
	assigned span // the slots of values
}

func (b *binder) update(n *ast.UpdateStmt) {
	b.Use(n, "Relation", "TargetList", "FromClause", "WhereClause", "ReturningClause", "WithClause")
	b.scope = &scope{parent: b.scope}
	b.with(n.WithClause)
	m := &modification{writer: b.target(n.Relation, "UPDATE", catalog.Update), kind: db.Update}
	b.modify(m, "Update", n.Relation, n.FromClause, n.WhereClause, n.TargetList, n.ReturningClause)
}

func (b *binder) delete(n *ast.DeleteStmt) {
	b.Use(n, "Relation", "UsingClause", "WhereClause", "ReturningClause", "WithClause")
	b.scope = &scope{parent: b.scope}
	b.with(n.WithClause)
	m := &modification{writer: b.target(n.Relation, "DELETE", catalog.Delete), kind: db.Delete}
	b.modify(m, "Delete", n.Relation, n.UsingClause, n.WhereClause, nil, n.ReturningClause)
}

func (b *binder) modify(m *modification, label string, name *ast.RangeVar, from []*ast.Node, where *ast.Node, sets []*ast.Node,
	returning *ast.ReturningClause) {
	if b.Err != nil {
		return
	}
	target := b.tableSource(m.table, name, columnsOf(m.table))
	target.isTarget = true
	var others *source
	if len(from) > 0 {
		others = b.from(from)
	}
	m.assigned = b.allocate(len(sets))
	conditions := b.conditions(where, "WHERE")
	if m.kind == db.Update {
		b.assignments(m, sets)
	}
	if b.returning(m.writer, target, returning); b.Err != nil {
		return
	}
	// PostgreSQL does log a lock on each row that a BEFORE trigger gets.
	options := scanOptions{changing: len(m.before) == 0}
	if m.kind == db.Update {
		options.strength, options.changesKey = db.LockNoKeyUpdate, m.changesKey
	}
	m.scan = b.planScan(target, conditions, options)
	rows := m.scan.node()
	locked := lockNode(rows, m.scan, nil, span{})
	if others != nil {
		rows, locked = b.planJoinedTarget(m.scan, others)
	}
	locked = projectNode(locked, m.values, m.assigned)
	saved := span{target.slots.from, m.assigned.to}
	var direct *directWrite
	if len(b.subplans) == 0 && others == nil {
		direct = m.planDirect()
	}
	b.plan.root = m.node(label, rows, func(x *execution, emit func() bool) bool {
		if direct != nil && direct.evaluate(x) {
			result, err := x.Conn.Exec(&direct.statement)
			if !x.Check(err) || result.Count == 0 {
				return x.Err == nil
			}
			x.noteModified(m.table)
			return emit()
		}
		return x.replay(x.materialize(locked, saved), saved, func() bool { return m.write(x, emit) })
	})
}

// planJoinedTarget plans UPDATE ... FROM and DELETE ... USING. It returns the join, and a node that
// locks its rows of the target and keeps the first match of each.
func (b *binder) planJoinedTarget(target *scan, others *source) (joined, locked *node) {
	all := span{target.slots.from, others.slots.to}
	joined = b.planJoin(&source{slots: all, left: others, right: target.source}, target.conditions, false)

	// A lock may load a newer version of a row, which the rest of the join must not see.
	rowID := span{target.slots.to - 1, target.slots.to}
	return joined, distinctNode(lockNode(bufferNode(joined, all), target, nil, span{}), rowID)
}

// assignments binds the list after SET.
func (b *binder) assignments(m *modification, sets []*ast.Node) {
	m.columns = b.targetColumns(m.table, b.targetNames(sets), pgerr.SyntaxError)
	for i, column := range m.columns {
		c, value := &m.table.Columns[column], sets[i].GetResTarget().Val
		m.values = append(m.values, b.assigned(value, c))
		b.rejectExplicitIdentity(c, value)
	}
	if b.plan.Volatile && b.Err == nil { // PostgreSQL evaluates assignments in the order of the table's columns
		order := inTableOrder(m.columns)
		m.columns, m.values = pick(m.columns, order), pick(m.values, order)
	}
	m.skipUnaffectedKeys()
}

// skipUnaffectedKeys forgets the foreign keys whose columns the UPDATE cannot change.
func (m *modification) skipUnaffectedKeys() {
	assigned := func(column int) bool { return len(m.before) > 0 || slices.Contains(m.columns, column) }
	m.parents = slices.DeleteFunc(m.parents, func(k *foreignKey) bool { return !slices.ContainsFunc(k.childColumns, assigned) })
	m.children = slices.DeleteFunc(m.children, func(k *foreignKey) bool { return !slices.ContainsFunc(k.parentColumns, assigned) })
}

// changesKey reports whether the UPDATE gives the row in the slots another key. Like PostgreSQL, it
// assumes so for any assignment to a key if it cannot tell the new value before the row is locked.
func (m *modification) changesKey(x *execution) bool {
	for i, column := range m.columns {
		if !m.table.IsKeyColumn(column) {
			continue
		}
		value := m.values[i]
		if len(m.before) > 0 || value.volatile || !identical(value.eval(x), x.slots[m.scan.slots.from+column]) {
			return true
		}
	}
	return false
}

func (m *modification) write(x *execution, emit func() bool) bool {
	c := change{old: x.values(m.scan.slots)[:len(m.table.Columns)]}
	if m.kind == db.Update {
		c.next = x.values(m.next)
		copy(c.next, c.old)
		for i, column := range m.columns {
			c.next[column] = x.slots[m.assigned.from+i]
		}
	}
	st := db.Stmt{Kind: m.kind}
	writes := x.plans().writes[m.table.ID] // after DDL, plans starts the counts again
	if !m.admit(x, c) || !m.scan.address(x, &st) {
		return x.Err == nil
	}
	if x.nested.writes[m.table.ID] != writes { // it may have changed rows that are waiting to be written
		x.Unsupported("a BEFORE %s trigger that updates or deletes rows of its own table", m.event)
		return false
	}
	for i, v := range c.next {
		if i == m.columns[0] || !identical(v, c.old[i]) {
			st.Sets = append(st.Sets, db.Set{Column: i, Value: m.table.Columns[i].Store(v)})
		}
	}
	if m.kind == db.Update {
		for i, v := range m.markers(x) {
			st.Sets = append(st.Sets, db.Set{Column: len(c.next) + i, Value: v})
		}
	}
	result, err := x.Conn.Exec(&st)
	if !x.Check(err) || result.Count == 0 {
		return x.Err == nil
	}
	x.noteModified(m.table)
	return m.written(x, c) && emit()
}

// directWrite is an UPDATE or DELETE by unique key that needs no read: each value
// is independent of the row, or is added to an integer column. The backend applies
// it to the row's latest version.
type directWrite struct {
	scan      *scan
	values    []*expr
	statement db.Stmt
}

func (m *modification) planDirect() *directWrite {
	s := m.scan
	if s.score < scoreUnique || s.mayRepeat() || len(s.conditions) > len(s.index.Columns) ||
		len(m.before)+len(m.checks)+len(m.predicates)+len(m.returning) > 0 || m.hasAfterEvents() {
		return nil
	}
	d := &directWrite{scan: s}
	d.statement = db.Stmt{Kind: m.kind, Table: m.table.Storage, Index: s.index.Name, Key: make([]row.Value, len(s.index.Columns)),
		LogLockIfChanged: true}
	for i, value := range m.values {
		t := value.Type
		add := (value.op == "+" || value.op == "-") && (t == types.Int4 || t == types.Int8) && s.columnOf(value.args[0]) == m.columns[i]
		if op := value.op; add {
			value = unary(op, t, value.args[1], func(v row.Value) (row.Value, error) { return types.Arithmetic(t, op[0], row.NewInt4(0), v) })
		}
		if value.reads(s.slots) || value.volatile {
			return nil
		}
		d.values = append(d.values, value)
		d.statement.Sets = append(d.statement.Sets, db.Set{Column: m.columns[i], Add: add})
	}
	return d
}

// evaluate fills in the statement. It leaves NULLs, long values and errors to the
// general path, which reports them only if the row exists.
func (d *directWrite) evaluate(x *execution) bool {
	usable := true
	for i := range d.statement.Key {
		v, ok := d.scan.searchValue(x, &d.scan.ranges[0].equal[i])
		d.statement.Key[i], usable = v, usable && ok && !v.IsNull()
	}
	for i, value := range d.values {
		set := &d.statement.Sets[i]
		set.Value = d.scan.table.Columns[set.Column].Store(value.eval(x))
		usable = usable && !set.Value.IsNull() && len(set.Value.B) <= db.MaxValue
	}
	usable, x.Err = usable && x.Err == nil, nil
	return usable
}
