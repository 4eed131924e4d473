package sqlmodel

import (
	"fmt"
	"slices"
)

// row is an immutable version of a row.
type row struct {
	id     int64 // the same in all versions, even if the primary key changes
	writer int64 // the transaction
	values []value
}

func sameRow(a, b *row) bool {
	return a == b || a != nil && b != nil && a.id == b.id && a.writer == b.writer && slices.Equal(a.values, b.values)
}

// tableState is an immutable version of a relation. Its rows are sorted by ID.
type tableState struct {
	options optionSet
	rows    []*row
}

func sameTable(a, b *tableState) bool {
	return a == b || a.options == b.options && slices.EqualFunc(a.rows, b.rows, sameRow)
}

func (ts *tableState) row(id int64) *row {
	if i := slices.IndexFunc(ts.rows, func(r *row) bool { return r.id == id }); i >= 0 {
		return ts.rows[i]
	}
	return nil
}

// state is the database after a commit, by table number.
type state []*tableState

func sameState(a, b state) bool { return slices.EqualFunc(a, b, sameTable) }

// change is a row that a transaction has locked, and perhaps written.
type change struct {
	table *table
	id    int64
	base  *row // the committed version that it locked; nil if it inserted the row
	row   *row // nil if it deleted the row
}

// alteration is a relation on which a transaction has run DDL. Nobody else can change it.
type alteration struct {
	table   *table
	base    *tableState
	options optionSet
}

// toggle is DDL that does not wait for those who write the table, such as GRANT.
type toggle struct {
	option *option
	on     bool
}

// toggled applies the transaction's toggles to the options of a table.
func (p *pending) toggled(t *table, options optionSet) optionSet {
	for _, c := range p.toggles {
		if c.option.table == t {
			options = options.with(c.option, c.on)
		}
	}
	return options
}

// keyCheck is a pending check of a foreign key.
type keyCheck struct {
	constraint *option
	key        []value
	child      int64 // the row that got the key, or parentRemoved
}

const parentRemoved = -1

// pending is the uncommitted work of a transaction, which ROLLBACK TO restores.
type pending struct {
	changes     []change
	alterations []alteration
	toggles     []toggle
	deferred    []keyCheck
	asReader    bool // after SET LOCAL ROLE reader
	otherPath   bool // after SET LOCAL search_path
}

func (p pending) clone() pending {
	p.changes, p.alterations = slices.Clone(p.changes), slices.Clone(p.alterations)
	p.toggles, p.deferred = slices.Clip(p.toggles), slices.Clip(p.deferred)
	return p
}

func (p *pending) equal(q *pending) bool {
	return slices.Equal(p.alterations, q.alterations) &&
		slices.EqualFunc(p.changes, q.changes, func(a, b change) bool {
			return a.table == b.table && a.id == b.id && a.base == b.base && sameRow(a.row, b.row)
		}) &&
		slices.EqualFunc(p.deferred, q.deferred, func(a, b keyCheck) bool {
			return a.constraint == b.constraint && a.child == b.child && slices.Equal(a.key, b.key)
		})
}

func (p *pending) change(t *table, id int64) *change {
	for i := range p.changes {
		if c := &p.changes[i]; c.table == t && c.id == id {
			return c
		}
	}
	return nil
}

func (p *pending) alteration(t *table) *alteration {
	for i := range p.alterations {
		if p.alterations[i].table == t {
			return &p.alterations[i]
		}
	}
	return nil
}

// base returns the committed version of a table that the transaction sees in a state.
func (p *pending) base(t *table, s state) *tableState {
	if a := p.alteration(t); a != nil {
		return a.base
	}
	return s[t.number]
}

// overlay returns the transaction's own rows, followed by the other rows of base.
func (p *pending) overlay(t *table, base *tableState) (rows []*row) {
	if len(p.changes) == 0 {
		return base.rows
	}
	for _, c := range p.changes {
		if c.table == t && c.row != nil {
			rows = append(rows, c.row)
		}
	}
	for _, r := range base.rows {
		if p.change(t, r.id) == nil {
			rows = append(rows, r)
		}
	}
	return rows
}

// commit returns the state after the transaction, or why it cannot commit after last.
func (s *Schema) commit(p *pending, last state) (next state, problem string) {
	next = slices.Clone(last)
	for _, c := range p.changes {
		if c.base != last[c.table.number].row(c.id) {
			return nil, fmt.Sprintf("another transaction changed the row %s of %s after this one had read it for update",
				formatValues(c.base.values[:extraColumn]), c.table.name)
		}
		if c.row != c.base && next[c.table.number] == last[c.table.number] {
			next[c.table.number] = p.apply(c.table, last[c.table.number])
		}
	}
	for _, a := range p.alterations {
		if !sameTable(a.base, last[a.table.number]) {
			return nil, "another transaction changed " + a.table.name + " after this one had run DDL on it"
		}
		next[a.table.number] = &tableState{a.options, next[a.table.number].rows}
	}
	for _, c := range p.toggles {
		ts := next[c.option.table.number]
		next[c.option.table.number] = &tableState{ts.options.with(c.option, c.on), ts.rows}
	}
	return next, s.violation(next)
}

func (p *pending) apply(t *table, base *tableState) *tableState {
	rows := p.overlay(t, base)
	slices.SortFunc(rows, func(a, b *row) int { return compare(integer(a.id), integer(b.id)) })
	return &tableState{base.options, rows}
}

// findKey returns the first row, other than the one with the ID except, that has a key. A key with a NULL matches none.
func findKey(rows []*row, columns []int, key []value, except int64) *row {
	for _, r := range rows {
		if r.id != except && hasKey(r.values, columns, key) {
			return r
		}
	}
	return nil
}

const noRow = -1

func hasKey(values []value, columns []int, key []value) bool {
	for i, c := range columns {
		if key[i].isNull() || values[c] != key[i] {
			return false
		}
	}
	return true
}

// uniqueKeys returns the columns of each unique constraint.
func (t *table) uniqueKeys(options optionSet) [][]int {
	if o := t.find(uniqueOption, options); o != nil {
		return [][]int{t.key, o.columns}
	}
	return [][]int{t.key}
}

// checkRow returns the SQLSTATE and the name of a NOT NULL or CHECK constraint that a row violates.
func (t *table) checkRow(options optionSet, values []value) (code, constraint string) {
	required := t.key
	if o := t.find(notNullOption, options); o != nil {
		required = slices.Concat(required, o.columns)
	}
	for _, c := range required {
		if values[c].isNull() {
			return "23502", t.columns[c].name + " NOT NULL"
		}
	}
	if o := t.find(checkOption, options); o != nil && o.check.eval(&env{rows: [maxSources][]value{values}}).isFalse() {
		return "23514", o.clause
	}
	return "", ""
}

// tableViolation is checkRow for all rows and constraints of a table.
func (t *table) tableViolation(options optionSet, rows []*row, parents func(*table) []*row) (code, description string) {
	for _, r := range rows {
		code, constraint := t.checkRow(options, r.values)
		for _, columns := range t.uniqueKeys(options) {
			if findKey(rows, columns, project(r.values, columns), r.id) != nil {
				code, constraint = "23505", "UNIQUE ("+t.names(columns)+")"
			}
		}
		if o := t.find(foreignKeyOption, options); o != nil {
			if key := project(r.values, o.columns); !slices.ContainsFunc(key, value.isNull) && findKey(parents(o.parent), o.parent.key, key, noRow) == nil {
				code, constraint = "23503", o.clause
			}
		}
		if code != "" {
			return code, fmt.Sprintf("the row %s of %s violates %s", formatValues(r.values[:extraColumn]), t.name, constraint)
		}
	}
	return "", ""
}

// violation describes a row that violates a constraint, or returns "".
func (s *Schema) violation(st state) string {
	for _, t := range s.relations {
		ts := st[t.number]
		if _, description := t.tableViolation(ts.options, ts.rows, func(parent *table) []*row { return st[parent.number].rows }); description != "" {
			return description
		}
	}
	return ""
}
