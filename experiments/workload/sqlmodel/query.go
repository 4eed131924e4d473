package sqlmodel

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// query is a generated SELECT with its meaning.
type query struct {
	sql   string
	from  []fromItem
	where expr

	// A grouped query has one row for each group, in the slot of its first source: groupBy, then aggregates.
	grouped    bool
	groupBy    []expr
	aggregates []aggregate
	having     expr

	targets       []expr
	distinct      bool
	order         []sortKey
	limit, offset int // limit is -1 if there is none

	tail string // the SQL from FROM on
}

type fromItem struct {
	source
	join string // empty for the first
	on   expr
	rows func(*env) [][]value
}

type sortKey struct {
	target                 int
	descending, nullsFirst bool
}

func (q *query) columns() (columns []column) {
	for i, e := range q.targets {
		columns = append(columns, column{name: fmt.Sprint("c", i+1), typ: e.typ, distinct: 6, nullable: true})
	}
	return columns
}

func (q *query) compare(a, b []value) int {
	for _, key := range q.order {
		x, y := a[key.target], b[key.target]
		reverse := key.descending
		if x.isNull() || y.isNull() {
			reverse = key.nullsFirst
		}
		if order := compare(x, y); order != 0 && reverse {
			return -order
		} else if order != 0 {
			return order
		}
	}
	return 0
}

// join returns the combinations of rows that satisfy the joins and WHERE.
func (q *query) join(outer *env) []env {
	joined := []env{*outer}
	for _, item := range q.from {
		joined[0].rows[item.slot] = nil
	}
	blank := joined[0]
	for _, item := range q.from {
		rows := item.rows(outer)
		matched, next := make([]bool, len(rows)), []env(nil)
		for _, e := range joined {
			before := len(next)
			for i, values := range rows {
				if e.rows[item.slot] = values; item.on.eval(&e).isTrue() {
					next, matched[i] = append(next, e), true
				}
			}
			if e.rows[item.slot] = nil; item.join == "LEFT JOIN" && len(next) == before {
				next = append(next, e)
			}
		}
		for i, values := range rows {
			if item.join == "RIGHT JOIN" && !matched[i] {
				next = append(next, blank)
				next[len(next)-1].rows[item.slot] = values
			}
		}
		joined = next
	}
	return slices.DeleteFunc(joined, func(e env) bool { return !q.where.eval(&e).isTrue() })
}

func (q *query) group(outer *env, joined []env) (results []env) {
	var keys [][]value
	var groups [][]env
	if len(q.groupBy) == 0 {
		keys, groups = [][]value{nil}, [][]env{nil}
	}
	for _, e := range joined {
		key := e.evalAll(q.groupBy)
		i := slices.IndexFunc(keys, func(other []value) bool { return slices.Equal(key, other) })
		if i < 0 {
			i, keys, groups = len(keys), append(keys, key), append(groups, nil)
		}
		groups[i] = append(groups[i], e)
	}
	for i, values := range keys {
		for _, a := range q.aggregates {
			values = append(values, a.over(groups[i]))
		}
		e := *outer
		if e.rows[q.from[0].slot] = values; q.having.eval(&e).isTrue() {
			results = append(results, e)
		}
	}
	return results
}

// sorted returns the rows before OFFSET and LIMIT.
func (q *query) sorted(outer *env) (rows [][]value) {
	joined := q.join(outer)
	if q.grouped {
		joined = q.group(outer, joined)
	}
	for i := range joined {
		values := joined[i].evalAll(q.targets)
		if !q.distinct || !slices.ContainsFunc(rows, func(other []value) bool { return slices.Equal(values, other) }) {
			rows = append(rows, values)
		}
	}
	slices.SortStableFunc(rows, q.compare)
	return rows
}

// bounds applies OFFSET and LIMIT to a number of rows.
func (q *query) bounds(rows int) (from, to int) {
	if from = min(q.offset, rows); q.limit < 0 {
		return from, rows
	}
	return from, min(from+q.limit, rows)
}

func (q *query) rows(outer *env) [][]value {
	rows := q.sorted(outer)
	from, to := q.bounds(len(rows))
	return rows[from:to]
}

func (g *generator) relationItem(t *table, alias string, slot int) (fromItem, string) {
	g.reads = append(g.reads, t)
	return fromItem{source: t.source(alias, slot), on: alwaysTrue, rows: func(e *env) [][]value {
		if !t.isView() {
			return mapped(e.snapshot.rows(t), func(r *row) []value { return r.values })
		} else if e.snapshot.x.option(t, viewOption) != nil {
			return t.queries[1].rows(&env{snapshot: e.snapshot})
		}
		return t.queries[0].rows(&env{snapshot: e.snapshot})
	}}, t.name + " " + alias
}

// fromItem returns a table, a view, a subquery, VALUES or a series, and its SQL.
func (g *generator) fromItem(slot, depth int) (item fromItem, sql string) {
	alias := string(rune('a' + slot))
	if depth <= 0 || g.noSubqueries || !g.sometimes(subqueries, 4) {
		return g.relationItem(pick(g, g.relations...), alias, slot)
	}
	item = fromItem{source: source{alias: alias, slot: slot, columns: []column{{name: "c1", typ: intType, distinct: 4}}}, on: alwaysTrue}
	switch a, b := g.smallInt(0, 2), g.smallInt(0, 4); g.intn(4) {
	case 0:
		sql, item.rows = "(VALUES ("+a.sql+"), ("+b.sql+"))", func(*env) [][]value { return [][]value{{a.eval(nil)}, {b.eval(nil)}} }
	case 1:
		sql, item.rows = "generate_series("+a.sql+", "+b.sql+")", func(*env) (rows [][]value) {
			for n := a.eval(nil).n; n <= b.eval(nil).n; n++ {
				rows = append(rows, []value{integer(n)})
			}
			return rows
		}
	default:
		q := g.query(nil, depth-1, false)
		sql, item.columns, item.rows = "("+q.sql+")", q.columns(), func(e *env) [][]value { return q.rows(&env{snapshot: e.snapshot}) }
		sql = pick(g, sql, "(WITH w AS "+pick(g, "", "MATERIALIZED ")+sql+" SELECT * FROM w)")
	}
	return item, sql + " " + alias + " (" + commaList(item.columns, func(c column) string { return c.name }) + ")"
}

// link returns a comparison between the last source and an earlier one.
func (g *generator) link(sc scope) expr {
	last := sc[len(sc)-1]
	i := g.intn(len(last.columns))
	if last.indexes != nil && g.oneIn(2) {
		i = pick(g, last.indexes...)[0]
	}
	if other, found := g.columnLike(sc[:len(sc)-1], last.columns[i].typ); found {
		return comparison(pick(g, "=", "=", "=", pick(g, comparisons...)), last.column(i), other)
	}
	return g.predicate(sc, 0)
}

// selectFrom returns a query that has only FROM and WHERE, and the scope of its other clauses.
func (g *generator) selectFrom(outer scope, depth int) (*query, scope) {
	q, sc := &query{where: alwaysTrue, having: alwaysTrue, limit: -1, tail: " FROM "}, slices.Clip(outer)
	for len(q.from) == 0 || len(sc) < 3 && g.sometimes(joins, 1+2*len(q.from)) {
		item, sql := g.fromItem(len(sc), depth)
		if sc = append(sc, item.source); len(q.from) > 0 {
			item.join = pick(g, "JOIN", "JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "CROSS JOIN")
			if sql = " " + item.join + " " + sql; item.join != "CROSS JOIN" {
				if item.on = g.link(sc[len(outer):]); g.oneIn(3) {
					item.on = and(item.on, g.predicate(sc[len(outer):], 0))
				}
				sql += " ON " + item.on.sql
			}
		}
		q.from, q.tail = append(q.from, item), q.tail+sql
	}
	switch filtered := len(outer) + 1 + g.intn(len(q.from)); {
	case len(outer) > 0 && !g.oneIn(3):
		q.where = g.link(sc)
	case g.oneIn(4):
		return q, sc
	case filtered < len(sc): // a subquery would take the slots of the later sources
		q.where = g.where(sc[:filtered], 0)
	default:
		q.where = g.where(sc, depth)
	}
	q.tail += " WHERE " + q.where.sql
	return q, sc
}

// groupRows adds GROUP BY and aggregates, and returns the source that stands for a group.
func (g *generator) groupRows(q *query, own scope, groupColumns int) source {
	defer func(saved bool) { g.noSubqueries = saved }(g.noSubqueries)
	g.noSubqueries, q.grouped = true, true
	group := source{slot: own[0].slot}
	for range groupColumns {
		e, c := g.anyColumn(own)
		c.name, c.stored = e.sql, false
		q.groupBy, group.columns = append(q.groupBy, e), append(group.columns, c)
	}
	for range 1 + g.intn(2) {
		a := g.aggregate(own)
		q.aggregates, group.columns = append(q.aggregates, a), append(group.columns, a.column)
	}
	if groupColumns > 0 {
		q.tail += " GROUP BY " + commaList(q.groupBy, sqlOf)
	}
	if g.oneIn(4) {
		q.having = g.predicate(scope{group}, 0)
		q.tail += " HAVING " + q.having.sql
	}
	return group
}

func (s source) allColumns() (list []expr) {
	for i := range s.columns {
		list = append(list, s.column(i))
	}
	return list
}

// orderBy sorts by the first targets, mostly in one direction so that an index can give the order.
func (g *generator) orderBy(q *query, targets int) {
	descending := g.oneIn(2)
	var keys []string
	for i := range targets {
		key, sql := sortKey{target: i, descending: descending != g.oneIn(4)}, strconv.Itoa(i+1)
		if key.nullsFirst = key.descending; key.descending {
			sql += " DESC"
		}
		if g.oneIn(6) {
			key.nullsFirst = !key.nullsFirst
			sql += map[bool]string{true: " NULLS FIRST", false: " NULLS LAST"}[key.nullsFirst]
		}
		q.order, keys = append(q.order, key), append(keys, sql)
	}
	q.tail += " ORDER BY " + strings.Join(keys, ", ")
}

func (q *query) limitTo(limit int) { q.limit, q.tail = limit, q.tail+" LIMIT "+strconv.Itoa(limit) }

func (q *query) finish() *query {
	if q.sql = "SELECT "; q.distinct {
		q.sql += "DISTINCT "
	}
	q.sql += commaList(q.targets, sqlOf) + q.tail
	return q
}

// query returns a whole SELECT. Unless it is a statement of its own, ties in its order do not affect its result.
func (g *generator) query(outer scope, depth int, statement bool) *query {
	q, sc := g.selectFrom(outer, depth)
	first, sorted := q.from[0], 0
	if g.sometimes(aggregates, 3) {
		q.targets = g.groupRows(q, sc[len(outer):], g.intn(3)).allColumns()
	} else {
		if first.indexes != nil && g.oneIn(2) {
			q.targets = mapped(pick(g, first.indexes...), first.column)
			sorted = 1 + g.intn(len(q.targets))
		}
		for range 1 + g.intn(3) {
			e, c := g.anyColumn(sc)
			q.targets = append(q.targets, pick(g, e, g.scalar(sc, c.typ, depth)))
		}
		q.distinct = g.oneIn(6)
	}
	if sorted == 0 && g.oneIn(2) {
		return q.finish()
	}
	if sorted == 0 || !statement {
		sorted = len(q.targets)
	}
	if g.orderBy(q, sorted); g.oneIn(2) {
		q.limitTo(pick(g, 0, 1, 2, 3, 10))
	}
	if g.oneIn(6) {
		q.offset = 1 + g.intn(2)
		q.tail += " OFFSET " + strconv.Itoa(q.offset)
	}
	return q.finish()
}

func (g *generator) scalarSubquery(outer scope, t *dataType, depth int) expr {
	q, sc := g.selectFrom(outer, depth)
	if t.kind == integerKind && g.sometimes(aggregates, 2) {
		group := g.groupRows(q, sc[len(outer):], 0)
		target := group.column(0)
		if !target.typ.comparableWith(t) {
			target = lenient(intType, "(? IS NULL)::int", func(v []value) value { return integer(boolean(v[0].isNull()).n) }, target)
		}
		q.targets = []expr{target}
	} else {
		q.targets = []expr{g.scalar(sc, t, 0)}
		g.orderBy(q, 1)
		q.limitTo(1)
	}
	return expr{"(" + q.finish().sql + ")", t, func(e *env) value {
		if rows := q.rows(e); len(rows) > 0 {
			return rows[0][0]
		}
		return value{}
	}}
}

// subqueryPredicate returns EXISTS, or IN with the given left side.
func (g *generator) subqueryPredicate(outer scope, left expr, depth int) expr {
	q, sc := g.selectFrom(outer, depth)
	q.targets = []expr{g.scalar(sc[len(outer):], left.typ, 0)}
	q.finish()
	e := pick(g, expr{"EXISTS (" + q.sql + ")", boolType, func(e *env) value { return boolean(len(q.rows(e)) > 0) }},
		expr{left.sql + " IN (" + q.sql + ")", boolType, func(e *env) value {
			return matchesAny("=", left.eval(e), slices.Concat(q.rows(e)...))
		}})
	e.sql = "(" + e.sql + ")"
	return pick(g, e, e, not(e))
}
