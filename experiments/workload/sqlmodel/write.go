package sqlmodel

import (
	"math"
	"slices"
	"strings"
)

// event is a written row that waits for foreign keys and AFTER triggers. Old is nil
// for an insert, and next for a delete.
type event struct {
	id        int64
	old, next []value
	rewritten bool // the same transaction wrote old
}

// returned gives the rows of RETURNING.
func returned(events []event) [][]value {
	return mapped(events, func(e event) []value {
		if e.next == nil {
			return e.old
		}
		return e.next
	})
}

// fit converts a value for assignment to a column.
func fit(c column, v value) value {
	switch size := c.typ.size; {
	case v.kind == integerKind && size == 2 && (v.n < math.MinInt16 || v.n > math.MaxInt16):
		fail("22003")
	case v.kind == textKind && size > 0 && len([]rune(v.s)) > size:
		if len([]rune(strings.TrimRight(v.s, " "))) > size {
			fail("22001")
		}
		return text(string([]rune(v.s)[:size]))
	}
	return v
}

func (x *execution) defaultValue(t *table, c int) value {
	if o := x.option(t, defaultOption); o != nil && o.columns[0] == c {
		return o.constant
	}
	if c == extraColumn && x.option(t, extraOption) != nil {
		return extraDefault
	}
	return value{}
}

// admit runs the BEFORE trigger and the row's constraints, and reports whether to write the row.
func (x *execution) admit(t *table, old, next []value) bool {
	if o := x.option(t, beforeTriggerOption); o != nil && !o.fire(x, old, next) {
		return false
	}
	if next != nil {
		if code, _ := t.checkRow(x.options(t), next); code != "" {
			fail(code)
		}
	}
	return true
}

// holder returns another row that has the same unique key, whether or not the snapshot shows it.
func (x *execution) holder(t *table, columns []int, values []value, id int64) *row {
	key := project(values, columns)
	return latest(x, t, func(rows []*row) *row { return findKey(rows, columns, key, id) })
}

// rewrite updates a locked row with assign, or deletes it if assign is nil.
func (x *execution) rewrite(t *table, r *row, assign func([]value)) event {
	var next []value
	if assign != nil {
		next = slices.Clone(r.values)
		assign(next)
	}
	x.admit(t, r.values, next) // triggers skip only inserts
	for _, columns := range t.uniqueKeys(x.options(t)) {
		if changedKey(next, r.values, columns) != nil && x.holder(t, columns, next, r.id) != nil {
			fail("23505")
		}
	}
	x.store(t, r, next)
	return event{id: r.id, old: r.values, next: next, rewritten: r.writer == x.txn.ID}
}

// modify runs an UPDATE, or a DELETE if assign is nil. A row that another transaction
// has changed since the snapshot must match again in its new version.
func (x *execution) modify(t *table, snap *snapshot, match func([]value) bool, assign func([]value)) (events []event) {
	found := slices.DeleteFunc(slices.Clone(snap.rows(t)), func(r *row) bool { return !match(r.values) })
	for r := range inOrder(x, found) {
		if newest := snap.follow(t, r); newest == r || newest != nil && match(newest.values) {
			events = append(events, x.rewrite(t, newest, assign))
		}
	}
	x.finish(t, events)
	return events
}

// conflictClause is ON CONFLICT.
type conflictClause struct {
	target []int // nil: any unique key
	// update is nil for DO NOTHING. It returns nil if the WHERE clause rejects the row.
	update func(x *execution, existing, excluded []value) (assign func([]value))
}

func (x *execution) arbiters(t *table, clause *conflictClause) [][]int {
	keys := t.uniqueKeys(x.options(t))
	switch {
	case clause == nil:
		return nil
	case clause.target == nil:
		return keys
	case !containsKey(keys, clause.target):
		fail("42P10")
	}
	return [][]int{clause.target}
}

func containsKey(keys [][]int, key []int) bool {
	return slices.ContainsFunc(keys, func(k []int) bool { return slices.Equal(k, key) })
}

// insert runs an INSERT or COPY of rows that have the given columns.
func (x *execution) insert(t *table, columns []int, rows [][]value, clause *conflictClause) (events []event) {
	arbiters, order := x.arbiters(t, clause), slices.Values(rows)
	if x.mustFail { // which of several errors comes first is unspecified
		order = inOrder(x, rows)
	}
	for given := range order {
		values := make([]value, columnCount)
		for c := range values {
			if values[c] = x.defaultValue(t, c); slices.Contains(columns, c) {
				values[c] = fit(t.columns[c], given[slices.Index(columns, c)])
			}
		}
		if !x.admit(t, nil, values) {
			continue
		}
		var existing *row
		for i := 0; i < len(arbiters) && existing == nil; i++ {
			existing = x.holder(t, arbiters[i], values, noRow)
		}
		if existing == nil {
			events = append(events, x.add(t, values, arbiters))
		} else if clause.update != nil {
			events = x.resolve(t, existing, clause.update(x, existing.values, values), events)
		}
	}
	x.finish(t, events)
	return events
}

func (x *execution) add(t *table, values []value, checked [][]int) event {
	for _, columns := range t.uniqueKeys(x.options(t)) {
		if !containsKey(checked, columns) && x.holder(t, columns, values, noRow) != nil {
			fail("23505")
		}
	}
	x.nextRowID++
	x.changes = append(x.changes, change{t, x.nextRowID, nil, &row{x.nextRowID, x.txn.ID, values}})
	return event{id: x.nextRowID, next: values}
}

// resolve runs DO UPDATE on a conflicting row.
func (x *execution) resolve(t *table, existing *row, assign func([]value), events []event) []event {
	if slices.ContainsFunc(events, func(e event) bool { return e.id == existing.id }) {
		fail("21000")
	}
	if x.txn.repeatable && !slices.Contains(x.newSnapshot().rows(t), existing) {
		fail(serializationFailure)
	}
	if x.lock(t, existing); assign == nil {
		return events
	}
	return append(events, x.rewrite(t, existing, assign))
}

// changedKey returns the key of a row, or nil if it has a NULL or the other version has the same.
func changedKey(values, other []value, columns []int) []value {
	if values == nil {
		return nil
	}
	key := project(values, columns)
	if slices.ContainsFunc(key, value.isNull) || other != nil && hasKey(other, columns, key) {
		return nil
	}
	return key
}

// finish runs the foreign keys and AFTER triggers at the end of a statement.
func (x *execution) finish(t *table, events []event) {
	for _, e := range events {
		var referring []*option
		removed := changedKey(e.old, e.next, t.key)
		for _, child := range x.schema.tables {
			if o := child.find(foreignKeyOption, allOptions); removed != nil && o != nil && o.parent == t && x.option(child, foreignKeyOption) != nil {
				referring = append(referring, o)
			}
		}
		for o := range inOrder(x, referring) {
			x.removeParent(o, removed, e.next)
		}
		if o := x.option(t, foreignKeyOption); o != nil {
			if key := x.keyToCheck(o, e); key != nil {
				x.checkOrDefer(keyCheck{o, key, e.id})
			}
		}
		if o := x.option(t, afterTriggerOption); o != nil {
			o.fire(x, e.old, e.next)
		}
	}
}

// keyToCheck returns the foreign key of a written row, or nil if it needs no check.
func (x *execution) keyToCheck(o *option, e event) []value {
	// The model does not know whether a recheck precedes the cascade, so it tries both to explain an error.
	if x.schema.cfg.RechecksKeys && e.rewritten && x.mustFail && x.choose(2) == 1 {
		return changedKey(e.next, nil, o.columns)
	}
	return changedKey(e.next, e.old, o.columns)
}

// removeParent runs the action of a foreign key whose parent row was deleted, or updated to next.
func (x *execution) removeParent(o *option, key, next []value) {
	action, newKey := o.onDelete, make([]value, len(key))
	if next != nil {
		action = o.onUpdate
	}
	assign := func(values []value) {
		for i, c := range o.columns {
			values[c] = newKey[i]
		}
	}
	switch {
	case action == noAction:
		x.checkOrDefer(keyCheck{o, key, parentRemoved})
		return
	case action == restrict:
		if x.exists(o.table, o.columns, key) {
			fail("23503")
		}
		return
	case action == cascade && next == nil:
		assign = nil
	case action == cascade:
		newKey = project(next, o.parent.key)
	}
	x.modify(o.table, x.newSnapshot(), func(values []value) bool { return hasKey(values, o.columns, key) }, assign)
}

func (x *execution) exists(t *table, columns []int, key []value) bool {
	return latest(x, t, func(rows []*row) bool { return findKey(rows, columns, key, noRow) != nil })
}

func (x *execution) checkOrDefer(c keyCheck) {
	if c.constraint.deferred {
		x.deferred = append(x.deferred, c)
	} else {
		x.checkKey(c)
	}
}

// checkKey checks a foreign key. It need not model the lock on the parent row:
// a transaction that commits an orphan is rejected by Schema.commit.
func (x *execution) checkKey(c keyCheck) {
	o := c.constraint
	if c.child == parentRemoved {
		if x.exists(o.table, o.columns, c.key) && !x.exists(o.parent, o.parent.key, c.key) {
			fail("23503")
		}
		return
	}
	if child := x.change(o.table, c.child).row; child == nil || !hasKey(child.values, o.columns, c.key) {
		return
	}
	snap := x.newSnapshot()
	parent := findKey(snap.rows(o.parent), o.parent.key, c.key, noRow)
	if parent != nil && !x.txn.repeatable {
		parent = snap.follow(o.parent, parent)
	}
	if parent == nil || !hasKey(parent.values, o.parent.key, c.key) {
		fail("23503")
	}
}
