package sqlmodel

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// writeKind is a kind of statement that changes or locks rows.
type writeKind struct {
	needs     feature
	weight    int
	essential bool // every seed has it
	generate  func(*generator, *table) *Statement
}

// always stands for no feature.
const always = featureCount

var writeKinds = []writeKind{
	{always, 3, true, (*generator).insert},
	{always, 2, true, (*generator).delete},
	{always, 2, false, (*generator).update},
	{always, 2, false, (*generator).increment},
	{keyChanges, 1, false, (*generator).changeKey},
	{foreignKeys, 2, false, (*generator).changeParent},
	{upserts, 3, false, (*generator).upsert},
	{rowLocks, 1, false, (*generator).selectForUpdate},
	{copyFrom, 1, false, (*generator).copy},
	{schemaChanges, 1, false, (*generator).updateExtra},
}

// write returns a statement that changes or locks rows. In a contended seed the tables
// usually have their initial rows, so it prefers a statement that succeeds on those.
func (g *generator) write() *Statement {
	st := g.anyWrite()
	for tries := 1; g.contended && tries < 5 && !g.changesInitialRows(st); tries++ {
		st = g.anyWrite()
	}
	return st
}

func (g *generator) changesInitialRows(st *Statement) bool {
	x := execution{schema: g.Schema, txn: &Transaction{}, states: []state{g.initial}, nextRowID: 1 << 20}
	want, code := x.execute(st)
	return code == "" && !strings.HasSuffix(want.tag, " 0")
}

// anyWrite often returns one of a few texts, so that sessions reuse prepared statements across DDL.
func (g *generator) anyWrite() *Statement {
	if favourite := g.favourite; g.oneIn(4) {
		g = g.newGenerator(g.cfg.Seed<<8+uint64(16+g.intn(6)), pick(g, 0, g.shape.Uint64(), g.shape.Uint64()))
		g.favourite = favourite
	}
	st := pick(g, g.weights...).generate(g, pick(g, g.tables...))
	st.writes = true
	return st
}

// insertInitialRows returns an INSERT of the rows that a table starts with, or nil if it has none.
func (g *generator) insertInitialRows(t *table) *Statement {
	rows := mapped(g.initial[t.number].rows, func(r *row) []value { return r.values })
	if len(rows) == 0 {
		return nil
	}
	return g.statement(fmt.Sprintf("INSERT INTO %s (%s) %s", t.name, t.names(ordinaryColumns), g.values(t, ordinaryColumns, rows)), func(x *execution) expectation {
		return counted("INSERT 0", len(x.insert(t, ordinaryColumns, rows, nil)))
	})
}

func (g *generator) values(t *table, columns []int, rows [][]value) string {
	return "VALUES " + commaList(rows, func(values []value) string {
		return "(" + commaList(columns, func(c int) string { return g.literal(t.columns[c].typ, values[slices.Index(columns, c)], true).sql }) + ")"
	})
}

// writeStatement adds RETURNING to half of the statements.
func (g *generator) writeStatement(t *table, sql, command string, run func(*execution) []event) *Statement {
	var returning []expr
	if g.oneIn(2) {
		returning = t.source("a", 0).allColumns()
		sql += " RETURNING " + commaList(returning, sqlOf)
	}
	write := func(x *execution) expectation {
		rows := returned(run(x))
		want := counted(command, len(rows))
		for i := 0; i < len(rows) && returning != nil; i++ {
			want.rows = append(want.rows, (&env{rows: [maxSources][]value{rows[i]}}).evalAll(returning))
		}
		return want
	}
	if returning != nil && !g.cfg.NoSnapshots && g.sometimes(subqueries, 3) {
		return g.insideWith(t, sql, write)
	}
	return g.statement(sql, write)
}

// assignment is an item of SET. An expr without eval is DEFAULT.
type assignment struct {
	column int
	expr
}

func (t *table) setClause(list []assignment) string {
	return "SET " + commaList(list, func(a assignment) string { return t.columns[a.column].name + " = " + a.sql })
}

// assign changes the values of a row. Its old values take slot 0 of the env.
func (x *execution) assign(t *table, list []assignment, e env, values []value) {
	e.rows[0] = slices.Clone(values)
	for _, a := range list {
		if values[a.column] = x.defaultValue(t, a.column); a.eval != nil {
			values[a.column] = fit(t.columns[a.column], a.eval(&e))
		}
	}
}

// modification returns an UPDATE, or a DELETE if there are no assignments.
func (g *generator) modification(t *table, list []assignment, where expr) *Statement {
	sql, command, from := "DELETE FROM "+t.name+" a", "DELETE", " USING "
	if list != nil {
		sql, command, from = "UPDATE "+t.name+" a "+t.setClause(list), "UPDATE", " FROM "
	}
	if where.sql != alwaysTrue.sql && g.sometimes(joins, 6) { // Reset must delete all rows
		item, on := g.joinTwice(t)
		sql, where = sql+from+item, and(where, on)
	}
	return g.writeStatement(t, sql+" WHERE "+where.sql, command, func(x *execution) []event {
		e := env{snapshot: x.newSnapshot()}
		var assign func([]value)
		if list != nil {
			assign = func(values []value) { x.assign(t, list, e, values) }
		}
		return x.modify(t, e.snapshot, func(values []value) bool {
			e.rows[0] = values
			return where.eval(&e).isTrue()
		}, assign)
	})
}

// targetRows selects one row by its primary key, or with a chance of one in n any rows.
func (g *generator) targetRows(t *table, n int) expr {
	s := t.source("a", 0)
	switch {
	case g.contended && g.oneIn(n):
		return pick(g, alwaysTrue, g.restriction(s.column(numberColumn), s.columns[numberColumn]), g.keyPredicate(s, []int{refColumn}), g.where(scope{s}, g.depth))
	case g.oneIn(g.unlessContended(n, 16)):
		return g.where(scope{s}, g.depth)
	case g.oneIn(6):
		return and(g.keyPredicate(s, t.key), g.restriction(s.column(numberColumn), s.columns[numberColumn]))
	}
	return g.keyPredicate(s, t.key)
}

func (g *generator) assignments(t *table, sc scope) (list []assignment) {
	for _, c := range subset(g, 2, refColumn, numberColumn, numberColumn, stringColumn, otherColumn) {
		a := assignment{c, g.assignable(sc, t.columns[c])}
		if g.oneIn(12) {
			a.expr = expr{sql: "DEFAULT"}
		} else if c == numberColumn && g.oneIn(8) {
			a.expr = arithmetic("/", g.smallInt(5, 9), sc[0].column(numberColumn))
		}
		if len(list) == 0 || list[0].column != c {
			list = append(list, a)
		}
	}
	return list
}

func (g *generator) update(t *table) *Statement {
	return g.modification(t, g.assignments(t, scope{t.source("a", 0)}), g.targetRows(t, 2))
}

func (g *generator) increment(t *table) *Statement {
	sum := arithmetic(pick(g, "+", "-"), t.source("a", 0).column(numberColumn), g.smallInt(1, 2))
	return g.modification(t, []assignment{{numberColumn, sum}}, g.targetRows(t, 3))
}

func (g *generator) delete(t *table) *Statement { return g.modification(t, nil, g.targetRows(t, 4)) }

func (g *generator) changeParent(t *table) *Statement {
	return g.modification(t, []assignment{{refColumn, g.constant(t.columns[refColumn])}}, g.targetRows(t, 4))
}

func (g *generator) changeKey(t *table) *Statement {
	c := pick(g, t.key...)
	if c == idColumn && t.columns[c].typ.kind == integerKind && g.oneIn(3) {
		shifted := arithmetic("%", arithmetic("+", t.source("a", 0).column(c), g.smallInt(1, 2)), g.smallInt(t.columns[c].distinct+1, t.columns[c].distinct+1))
		return g.modification(t, []assignment{{c, shifted}}, g.targetRows(t, 2))
	}
	return g.modification(t, []assignment{{c, g.constant(t.columns[c])}}, g.targetRows(t, 8))
}

// updateExtra changes a column that exists only at times.
func (g *generator) updateExtra(t *table) *Statement {
	if t.find(extraOption, allOptions) == nil {
		return g.update(t)
	}
	st := g.modification(t, []assignment{{extraColumn, g.constant(t.columns[extraColumn])}}, g.targetRows(t, 4))
	update := st.run
	st.run = func(x *execution) expectation {
		if x.option(t, extraOption) == nil {
			fail("42703")
		}
		return update(x)
	}
	return st
}

// newRows returns the columns and rows of an INSERT or COPY.
func (g *generator) newRows(t *table) (columns []int, rows [][]value) {
	columns = slices.DeleteFunc(slices.Clone(ordinaryColumns), func(c int) bool { return c > groupColumn && g.oneIn(8) })
	for range pick(g, 1, 1, 1, 1, 1, g.unlessContended(2, 1), 3) {
		rows = append(rows, mapped(columns, func(c int) value {
			if c == stringColumn && g.oneIn(16) {
				return text(pick(g, "abc   ", "abcde"))
			}
			return g.draw(t.columns[c])
		}))
	}
	return columns, rows
}

// insertion returns an INSERT of VALUES or of a query. conflict is its ON CONFLICT clause, if any.
func (g *generator) insertion(t *table, conflict string, clause *conflictClause) *Statement {
	columns, rows := g.newRows(t)
	input := func(*execution) [][]value { return rows }
	sql := g.values(t, columns, rows)
	if g.sometimes(subqueries, 6) {
		columns = ordinaryColumns[:stringColumn]
		q := g.wholeRelation(pick(g, g.tables...), columns)
		q.where = g.where(scope{q.from[0].source}, g.depth)
		q.tail += " WHERE " + q.where.sql
		if id := t.columns[idColumn]; id.typ.kind == integerKind {
			q.targets[idColumn] = arithmetic("%", arithmetic("+", q.targets[idColumn], g.smallInt(1, id.distinct)), g.smallInt(2*id.distinct, 2*id.distinct))
		}
		if clause != nil || g.oneIn(2) { // with ON CONFLICT, the order of the rows matters
			g.orderBy(q, len(columns))
			q.limitTo(1 + g.intn(3))
		}
		sql, input = q.finish().sql, func(x *execution) [][]value { return q.rows(&env{snapshot: x.newSnapshot()}) }
	}
	return g.writeStatement(t, fmt.Sprintf("INSERT INTO %s AS a (%s) %s%s", t.name, t.names(columns), sql, conflict), "INSERT 0", func(x *execution) []event {
		return x.insert(t, columns, input(x), clause)
	})
}

func (g *generator) insert(t *table) *Statement { return g.insertion(t, "", nil) }

func (g *generator) upsert(t *table) *Statement {
	if g.oneIn(5) {
		return g.insertion(t, " ON CONFLICT DO NOTHING", &conflictClause{})
	}
	clause := &conflictClause{target: pick(g, t.uniqueKeys(allOptions)...)}
	sql := " ON CONFLICT (" + t.names(clause.target) + ")"
	if g.oneIn(5) {
		return g.insertion(t, sql+" DO NOTHING", clause)
	}
	g.noSubqueries = true
	sc, where := scope{t.source("a", 0), t.source("excluded", 1)}, alwaysTrue
	list := pick(g, g.assignments(t, sc), []assignment{{numberColumn, arithmetic("+", sc[0].column(numberColumn), g.smallInt(-2, 2))}})
	if g.sometimes(keyChanges, 6) {
		list = []assignment{{idColumn, g.constant(t.columns[idColumn])}}
	}
	if sql += " DO UPDATE " + t.setClause(list); g.oneIn(3) {
		where = g.predicate(sc, 1)
		sql += " WHERE " + where.sql
	}
	g.noSubqueries = false
	clause.update = func(x *execution, existing, excluded []value) func([]value) {
		e := env{rows: [maxSources][]value{existing, excluded}}
		if !where.eval(&e).isTrue() {
			return nil
		}
		return func(values []value) { x.assign(t, list, e, values) }
	}
	return g.insertion(t, sql, clause)
}

// selectForUpdate locks rows, often only the first in the order of the primary key, as a job queue does.
func (g *generator) selectForUpdate(t *table) *Statement {
	q := g.wholeRelation(t, append(slices.Clip(t.key), numberColumn, refColumn))
	q.where = g.targetRows(t, 2)
	if q.tail += " WHERE " + q.where.sql; g.oneIn(2) {
		g.orderBy(q, len(t.key))
		q.limitTo(1 + g.intn(2))
	}
	return g.statement(q.finish().sql+pick(g, " FOR UPDATE", " FOR NO KEY UPDATE", " FOR SHARE"), func(x *execution) expectation {
		e := env{snapshot: x.newSnapshot()}
		at := func(r *row) *env {
			e.rows[0] = r.values
			return &e
		}
		found := slices.DeleteFunc(slices.Clone(e.snapshot.rows(t)), func(r *row) bool { return !q.where.eval(at(r)).isTrue() })
		slices.SortStableFunc(found, func(a, b *row) int { return q.compare(at(a).evalAll(q.targets), at(b).evalAll(q.targets)) })
		var rows [][]value
		for i := 0; i < len(found) && len(rows) != q.limit; i++ {
			if newest := e.snapshot.follow(t, found[i]); newest != nil && q.where.eval(at(newest)).isTrue() {
				x.lock(t, newest)
				rows = append(rows, at(newest).evalAll(q.targets))
			}
		}
		return expectation{tag: counted("SELECT", len(rows)).tag, rows: rows}
	})
}

func (g *generator) copy(t *table) *Statement {
	columns, rows := g.newRows(t)
	format := pick(g, copyFormats...)
	st := g.statement(fmt.Sprintf("COPY %s (%s) FROM STDIN%s", t.name, t.names(columns), format.options), func(x *execution) expectation {
		return counted("COPY", len(x.insert(t, columns, rows, nil)))
	})
	st.CopyData = []byte(format.header)
	for _, values := range rows {
		var fields [][]byte
		for i, c := range columns {
			fields = append(fields, t.columns[c].typ.encode(values[i], format.escape == nil))
		}
		st.CopyData = format.appendRow(st.CopyData, fields)
	}
	st.CopyData = append(st.CopyData, format.trailer...)
	return st
}

type copyFormat struct {
	options, header, trailer string
	delimiter, null, newline string
	escape                   func(string) string // nil in the binary format
}

var copyFormats = []copyFormat{
	{"", "", "", "\t", `\N`, "\n", strings.NewReplacer(`\`, `\\`, "\t", `\t`).Replace},
	{" (DELIMITER ',', NULL 'none')", "", "\\.\n", ",", "none", "\n", strings.NewReplacer(`\`, `\\`, ",", `\,`, "a", `\141`, "b", `\x62`).Replace},
	{" (FORMAT csv, HEADER)", "names\r\n", "", ",", "", "\r\n", func(s string) string { return `"` + strings.ReplaceAll(s, `"`, `""`) + `"` }},
	{` (FORMAT csv, DELIMITER ';', QUOTE '''', ESCAPE '\')`, "", "", ";", "", "\n", func(s string) string {
		return "'" + strings.NewReplacer(`\`, `\\`, "'", `\'`).Replace(s) + "'"
	}},
	{options: " (FORMAT binary)", header: "PGCOPY\n\xff\r\n\x00\x00\x00\x00\x00\x00\x00\x00\x00", trailer: "\xff\xff"},
}

func (f copyFormat) appendRow(data []byte, fields [][]byte) []byte {
	if f.escape != nil {
		return append(data, strings.Join(mapped(fields, func(field []byte) string {
			if field == nil {
				return f.null
			}
			return f.escape(string(field))
		}), f.delimiter)+f.newline...)
	}
	data = binary.BigEndian.AppendUint16(data, uint16(len(fields)))
	for _, field := range fields {
		length := uint32(len(field))
		if field == nil {
			length = 0xffffffff
		}
		data = append(binary.BigEndian.AppendUint32(data, length), field...)
	}
	return data
}
