package sqlmodel

// rowComparison compares the columns of an index with constants, as keyset pagination does.
func (g *generator) rowComparison(s source, index []int) expr {
	op, columns := pick(g, "<", "<=", ">", ">="), mapped(index, s.column)
	bounds := mapped(index, func(c int) expr { return g.constant(s.columns[c]) })
	sql := "((" + commaList(columns, sqlOf) + ") " + op + " (" + commaList(bounds, sqlOf) + "))"

	return expr{sql, boolType, func(e *env) value {
		a, b := e.evalAll(columns), e.evalAll(bounds)
		for len(a) > 1 && compareWith("=", a[0], b[0]).isTrue() {
			a, b = a[1:], b[1:]
		}
		return compareWith(op, a[0], b[0])
	}}
}

// joinTwice returns a FROM or USING item with two equal rows, and a condition that joins it to a table.
func (g *generator) joinTwice(t *table) (item string, on expr) {
	bound := g.smallInt(0, 5)
	item, bound.sql = "(VALUES ("+bound.sql+"), ("+bound.sql+")) twice (bound)", "twice.bound"
	return item, comparison(pick(g, "<>", "<>", "<=", "="), t.source("a", 0).column(numberColumn), bound)
}

// insideWith moves a write with RETURNING into WITH. The query counts the table, and must not see the write.
func (g *generator) insideWith(t *table, sql string, write func(*execution) expectation) *Statement {
	return g.statement("WITH w AS ("+sql+") SELECT *, (SELECT count(*) FROM "+t.name+") FROM w", func(x *execution) expectation {
		before := x.newSnapshot()
		rows := mapped(write(x).rows, func(values []value) []value { return append(values, integer(int64(len(before.rows(t))))) })
		return expectation{tag: counted("SELECT", len(rows)).tag, rows: rows}
	})
}

// isEven is a predicate that partial indexes and queries share, and that many updates change.
func isEven(s source) expr {
	return strict(boolType, "(? % 2 = 0)", func(v []value) value { return boolean(v[0].n%2 == 0) }, s.column(numberColumn))
}

// indexFilter returns the WHERE of a partial index.
func (g *generator) indexFilter(t *table, columns []int) string {
	s, c := t.source("", 0), pick(g, columns[0], numberColumn)
	return " WHERE " + pick(g, isEven(s).sql, isEven(s).sql, s.column(c).sql+" IS NOT NULL", g.inline(g.restriction(s.column(c), s.columns[c]).sql))
}
