package sqlmodel

import (
	"fmt"
	"slices"
	"strings"
)

// Statement is one SQL statement and the way to send it.
type Statement struct {
	Text     string // with its constants, for the simple protocol and for reports
	CopyData []byte // of COPY FROM STDIN
	Protocol
	Parameterized string // Text with $1, $2, ... if Extended is set
	Params        [][]byte

	run      func(*execution) expectation
	reads    []*table   // the relations that a SELECT names
	writes   bool       // it changes or locks something
	recovers bool       // it may run in a failed transaction
	star     bool       // its columns change with DDL
	nextval  bool       // it returns a value of the sequence ids
	lookup   *Statement // of a catalog query: the earlier statement that returns its table's OID
}

// Protocol says which messages carry a statement. The zero value is a simple query.
type Protocol struct {
	Extended bool
	Named    bool // prepare the statement once in a session
	Binary   bool // parameters and results
	Describe bool // ask for the types of the statement's parameters
	Chunked  bool // fetch the first two rows on their own
	// BindOnly leaves the statement in a portal, from which a later statement with Fetch gets the rows.
	BindOnly, Fetch bool
}

// expectation is the successful result of a statement in the model.
type expectation struct {
	tag  string
	rows [][]value
	// query, if set, has the order of rows. They are sorted, but not limited.
	query *query
	// summarize, if set, turns a row of a catalog query into the text that rows has for it.
	summarize func(row []string) string
}

func counted(command string, n int) expectation { return expectation{tag: fmt.Sprint(command, " ", n)} }

// matches compares with a response. Rows that are equal in the query's order may come in any order.
func (want expectation) matches(step *Step) bool {
	if want.summarize != nil {
		return want.matchesSummaries(step)
	}
	from, to := 0, len(want.rows)
	if want.query != nil {
		from, to = want.query.bounds(to)
	}
	if len(step.Rows) != to-from || step.Tag != want.tag && !(step.Chunked && len(step.Rows) >= 2) { // the tag counts the last chunk
		return false
	}
	unused := slices.Clone(want.rows)
	for i, got := range step.Rows {
		j := slices.IndexFunc(unused, func(row []value) bool {
			return (want.query == nil || want.query.compare(row, want.rows[from+i]) == 0) &&
				slices.EqualFunc(row, got, func(v value, s string) bool { return v.String() == s })
		})
		if j < 0 {
			return false
		}
		unused = slices.Delete(unused, j, j+1)
	}
	return true
}

func (want expectation) String() string {
	rows := want.rows
	if want.query != nil {
		from, to := want.query.bounds(len(rows))
		rows = rows[from:to]
	}
	return describeResult(want.tag, mapped(rows, formatValues))
}

func describeResult(tag string, rows []string) string {
	if len(rows) == 0 {
		return tag
	}
	return strings.Join(rows, " ")
}

// statement renders SQL that has literals, and draws its protocol.
func (g *generator) statement(sql string, run func(*execution) expectation) *Statement {
	st := &Statement{Text: g.inline(sql), run: run, reads: g.reads}
	if g.reads = nil; g.sometimes(extendedProtocol, 2) {
		st.Protocol = Protocol{Extended: true, Named: g.oneIn(2), Binary: g.oneIn(3), Describe: g.oneIn(8), Chunked: g.oneIn(6)}
		st.Chunked = st.Chunked && strings.HasPrefix(sql, "SELECT")
	}
	st.Parameterized, st.Params = g.parameterize(sql, st.Binary)
	return st
}

// command returns a statement that has only a command tag as its result. effect may be nil.
func (g *generator) command(sql, tag string, effect func(*execution)) *Statement {
	return g.statement(sql, func(x *execution) expectation {
		if effect != nil {
			effect(x)
		}
		return expectation{tag: tag}
	})
}

func (g *generator) selectStatement(q *query) *Statement {
	return g.statement(q.sql, func(x *execution) expectation {
		rows := q.sorted(&env{snapshot: x.newSnapshot()})
		from, to := q.bounds(len(rows))
		return expectation{tag: counted("SELECT", to-from).tag, rows: rows, query: q}
	})
}

// wholeRelation returns a query of the given columns of all rows.
func (g *generator) wholeRelation(t *table, columns []int) *query {
	item, sql := g.relationItem(t, "a", 0)
	all := source{alias: item.alias, columns: t.columns} // with the extra column
	return &query{from: []fromItem{item}, where: alwaysTrue, targets: mapped(columns, all.column), limit: -1, tail: " FROM " + sql}
}

// read returns a SELECT.
func (g *generator) read() *Statement {
	if g.oneIn(3) || g.cfg.Cached && g.oneIn(2) {
		return g.repeatedRead()
	}
	return g.newRead()
}

// repeatedRead returns one of a few queries that all clients use. The result of most
// changes with any write, so a stale one is noticed.
func (g *generator) repeatedRead() *Statement { return g.commonQuery(g.intn(4)) }

// commonQuery returns one of the four repeated queries. Numbers 1 and 2 read every relation that they name.
func (g *generator) commonQuery(number int) *Statement {
	constants := pick[uint64](g, 0, 0, 8)
	shape := g.cfg.Seed<<8 + uint64(1+number)
	g = g.newGenerator(shape, shape+constants)
	switch last := g.relations[len(g.relations)-1]; {
	case number == 0:
		return g.selectAll(pick(g, g.tables...))
	case number == 1:
		return g.pairs(pick(g, g.tables...), pick(g, g.tables...))
	case number == 2 && last.isView():
		q := g.wholeRelation(last, nil)
		q.targets = q.from[0].allColumns()
		return g.selectStatement(q.finish())
	case number == 2:
		q := g.wholeRelation(last, ordinaryColumns)
		q.where = comparison("<>", q.from[0].column(idColumn), g.constant(last.columns[idColumn]))
		q.tail += " WHERE " + q.where.sql
		return g.selectStatement(q.finish())
	}
	return g.newRead()
}

func (g *generator) newRead() *Statement {
	switch t := pick(g, g.tables...); {
	case g.sometimes(sequences, 8):
		st := g.statement("SELECT nextval('ids')", func(x *execution) expectation {
			if x.txn.readOnly {
				fail(readOnlyTransaction)
			}
			return expectation{}
		})
		st.nextval = true
		return st
	case g.sometimes(searchPaths, 8):
		return g.origin()
	case g.oneIn(10):
		return g.selectAll(t)
	case g.sometimes(joins, 8):
		return g.pairs(t, pick(g, t, t, pick(g, g.tables...)))
	}
	return g.selectStatement(g.query(nil, g.depth, true))
}

// origin reads one of two views that have the same name.
func (g *generator) origin() *Statement {
	return (&generator{Schema: g.Schema}).statement("SELECT * FROM origin", func(x *execution) expectation {
		if x.otherPath {
			return expectation{tag: "SELECT 1", rows: [][]value{{text("other")}}}
		}
		return expectation{tag: "SELECT 1", rows: [][]value{{text("public")}}}
	})
}

// selectAll returns a SELECT whose columns depend on DDL.
func (g *generator) selectAll(t *table) *Statement {
	narrow, wide := g.wholeRelation(t, ordinaryColumns), g.wholeRelation(t, append(slices.Clip(ordinaryColumns), extraColumn))
	sql := "SELECT *" + wide.tail
	if t.extraInside {
		sql = wide.finish().sql
	}
	st := g.statement(sql, func(x *execution) expectation {
		q := wide
		if x.option(t, extraOption) == nil && t.extraInside {
			fail("42703")
		} else if x.option(t, extraOption) == nil {
			q = narrow
		}
		rows := q.sorted(&env{snapshot: x.newSnapshot()})
		return expectation{tag: counted("SELECT", len(rows)).tag, rows: rows}
	})
	st.star = t.find(extraOption, allOptions) != nil
	return st
}

// pairs joins two tables, or a table with itself, by their primary keys. It shows any
// commit that becomes visible in the middle of the statement.
func (g *generator) pairs(left, right *table) *Statement {
	q := g.wholeRelation(left, ordinaryColumns)
	item, sql := g.relationItem(right, "b", 1)
	for _, c := range left.key {
		item.on = and(comparison("=", q.from[0].column(c), item.column(c)), item.on)
	}
	item.join = "LEFT JOIN"
	q.from, q.targets, q.tail = append(q.from, item), append(q.targets, item.allColumns()...), q.tail+" LEFT JOIN "+sql+" ON "+item.on.sql
	return g.selectStatement(q.finish())
}
