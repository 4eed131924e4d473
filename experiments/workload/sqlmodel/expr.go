package sqlmodel

import (
	"slices"
	"strings"
)

// expr is a generated expression with its meaning. Evaluation never fails, because SQL
// does not say which rows and operands are evaluated.
type expr struct {
	sql  string
	typ  *dataType
	eval func(*env) value
}

func sqlOf(e expr) string { return e.sql }

// maxSources bounds the tables in scope, those of enclosing queries included.
const maxSources = 8

// env has the current row of each table in scope. A nil row is all NULLs.
type env struct {
	snapshot *snapshot
	rows     [maxSources][]value
}

func (e *env) evalAll(list []expr) []value {
	return mapped(list, func(item expr) value { return item.eval(e) })
}

// source is a table, view or subquery in scope.
type source struct {
	alias   string
	slot    int // in env.rows
	columns []column
	indexes [][]int
}

type scope []source

func (t *table) source(alias string, slot int) source {
	if t.isView() {
		return source{alias, slot, t.columns, nil}
	}
	return source{alias, slot, t.columns[:extraColumn], t.indexes}
}

func (s source) column(i int) expr {
	sql := s.columns[i].name
	if s.alias != "" {
		sql = s.alias + "." + sql
	}
	return expr{sql, s.columns[i].typ, func(e *env) value {
		if e.rows[s.slot] == nil {
			return value{}
		}
		return e.rows[s.slot][i]
	}}
}

// strict returns an expression that is NULL if any argument is. Each ? in format stands for an argument.
func strict(t *dataType, format string, f func(args []value) value, args ...expr) expr {
	return lenient(t, format, func(values []value) value {
		if slices.ContainsFunc(values, value.isNull) {
			return value{}
		}
		return f(values)
	}, args...)
}

// lenient is strict for a function that accepts NULL.
func lenient(t *dataType, format string, f func(args []value) value, args ...expr) expr {
	var sql strings.Builder
	for i, part := range strings.Split(format, "?") {
		if sql.WriteString(part); i < len(args) {
			sql.WriteString(args[i].sql)
		}
	}
	return expr{sql.String(), t, func(e *env) value { return f(e.evalAll(args)) }}
}

var comparisons = []string{"=", "=", "<", "<=", ">", ">=", "<>"}

func compareWith(op string, a, b value) value {
	if a.isNull() || b.isNull() {
		return value{}
	}
	return boolean(strings.Contains(op, [...]string{"<", "=", ">"}[compare(a, b)+1]))
}

func comparison(op string, a, b expr) expr {
	return lenient(boolType, "(? "+op+" ?)", func(v []value) value { return compareWith(op, v[0], v[1]) }, a, b)
}

func distinct(a, b expr) expr {
	return lenient(boolType, "(? IS DISTINCT FROM ?)", func(v []value) value { return boolean(v[0] != v[1]) }, a, b)
}

func anyTrue(values []value) value {
	if slices.ContainsFunc(values, value.isTrue) {
		return boolean(true)
	} else if slices.ContainsFunc(values, value.isNull) {
		return value{}
	}
	return boolean(false)
}

func negate(v value) value {
	if v.isNull() {
		return v
	}
	return boolean(!v.isTrue())
}

func allTrue(values []value) value { return negate(anyTrue(mapped(values, negate))) }

// matchesAny is "a op ANY (list)".
func matchesAny(op string, a value, list []value) value {
	return anyTrue(mapped(list, func(b value) value { return compareWith(op, a, b) }))
}

func or(a, b expr) expr  { return lenient(boolType, "(? OR ?)", anyTrue, a, b) }
func and(a, b expr) expr { return lenient(boolType, "(? AND ?)", allTrue, a, b) }
func not(a expr) expr {
	return lenient(boolType, "(NOT ?)", func(v []value) value { return negate(v[0]) }, a)
}

func coalesce(a, b expr) expr {
	return lenient(a.typ, "coalesce(?, ?)", func(v []value) value {
		return v[max(0, slices.IndexFunc(v, func(v value) bool { return !v.isNull() }))]
	}, a, b)
}

func arithmetic(op string, a, b expr) expr {
	return strict(intType, "(? "+op+" ?)", func(v []value) value {
		switch a, b := v[0].n, v[1].n; {
		case op == "+":
			return integer(a + b)
		case op == "-":
			return integer(a - b)
		case op == "*":
			return integer(a * b)
		case b == 0:
			fail("22012") // only where the statement must evaluate it
		case op == "/":
			return integer(a / b)
		}
		return integer(v[0].n % v[1].n)
	}, a, b)
}

// columnLike returns a column in scope that can be compared with the type.
func (g *generator) columnLike(sc scope, t *dataType) (e expr, found bool) {
	var candidates []expr
	for _, s := range sc {
		for i, c := range s.columns {
			if c.typ.comparableWith(t) {
				candidates = append(candidates, s.column(i))
			}
		}
	}
	if len(candidates) == 0 {
		return e, false
	}
	return pick(g, candidates...), true
}

// anyColumn prefers the innermost source.
func (g *generator) anyColumn(sc scope) (expr, column) {
	s := pick(g, sc[len(sc)-1], pick(g, sc...))
	i := g.intn(len(s.columns))
	return s.column(i), s.columns[i]
}

// scalar returns an expression of a type.
func (g *generator) scalar(sc scope, t *dataType, depth int) expr {
	if depth <= 0 || g.oneIn(3) {
		if e, found := g.columnLike(sc, t); found && !g.oneIn(4) {
			return e
		}
		return g.constant(column{typ: t, distinct: len(strs), nullable: true})
	}
	operand := func() expr { return g.scalar(sc, t, depth-1) }
	switch {
	case !g.noSubqueries && g.sometimes(subqueries, 5):
		return g.scalarSubquery(sc, t, depth-1)
	case g.sometimes(functions, 3):
		return g.conditional(sc, t, depth-1)
	case t == boolType:
		return g.predicate(sc, depth-1)
	case t.kind == textKind && g.has(functions):
		return g.stringFunction(sc, depth-1)
	case t.kind != integerKind:
		return operand()
	case g.sometimes(functions, 3):
		return g.integerFunction(sc, depth-1)
	case g.oneIn(2):
		return arithmetic(pick(g, "+", "-"), operand(), operand())
	}
	return arithmetic(pick(g, "*", "/", "%"), operand(), g.smallInt(1, 3))
}

// assignable returns a value for a column that stays small however often it is assigned.
func (g *generator) assignable(sc scope, c column) expr {
	if g.oneIn(2) {
		return g.constant(c)
	}
	switch e := g.scalar(sc, c.typ, g.depth); c.typ.kind {
	case integerKind:
		return arithmetic("%", e, g.smallInt(c.distinct, c.distinct))
	case textKind:
		return left(e, g.smallInt(1, 4))
	default:
		return e
	}
}

// predicate returns a condition.
func (g *generator) predicate(sc scope, depth int) expr {
	if depth <= 0 || g.oneIn(3) {
		return g.restriction(g.anyColumn(sc))
	}
	e, c := g.anyColumn(sc)
	switch choice := g.intn(8); {
	case !g.noSubqueries && g.sometimes(subqueries, 3):
		return g.subqueryPredicate(sc, e, depth-1)
	case choice < 2:
		return and(g.predicate(sc, depth-1), g.predicate(sc, depth-1))
	case choice < 4:
		return or(g.predicate(sc, depth-1), g.predicate(sc, depth-1))
	case choice == 4:
		return not(g.predicate(sc, depth-1))
	case choice == 5 && g.has(functions):
		return g.test(sc, depth-1)
	case choice == 6:
		e = g.scalar(sc, c.typ, depth)
	}
	return comparison(pick(g, comparisons...), e, g.scalar(sc, c.typ, depth-1))
}

// restriction compares a column with constants, in the forms that an index can serve.
func (g *generator) restriction(e expr, c column) expr {
	switch g.intn(10) {
	case 0:
		return lenient(boolType, "(? IS NULL)", func(v []value) value { return boolean(v[0].isNull()) }, e)
	case 1:
		return lenient(boolType, "(? BETWEEN ? AND ?)", func(v []value) value {
			return allTrue([]value{compareWith(">=", v[0], v[1]), compareWith("<=", v[0], v[2])})
		}, e, g.constant(c), g.constant(c))
	case 2:
		return lenient(boolType, "(? IN (?, ?, ?))", func(v []value) value { return matchesAny("=", v[0], v[1:]) }, e, g.constant(c), g.constant(c), g.constant(c))
	case 3:
		return g.arrayComparison(e, c)
	case 4:
		return comparison(pick(g, comparisons...), g.constant(c), e)
	case 5:
		return or(comparison(pick(g, comparisons...), e, g.constant(c)), comparison(pick(g, comparisons...), e, g.constant(c)))
	}
	return comparison(pick(g, comparisons...), e, g.constant(c))
}

func (g *generator) arrayComparison(e expr, c column) expr {
	c.stored = false
	op, elements := pick(g, comparisons...), []expr{g.constant(c), g.constant(c), g.constant(c)}
	array := "ARRAY[" + commaList(elements, sqlOf) + "]"
	if g.oneIn(2) {
		array = quote("{"+commaList(elements, func(element expr) string {
			if v := element.eval(nil); !v.isNull() {
				return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(v.String()) + `"`
			}
			return Null
		})+"}") + "::" + c.typ.cast + "[]"
	}
	quantifier, combine := "ANY", anyTrue
	if g.oneIn(4) {
		quantifier, combine = "ALL", allTrue
	}
	return expr{"(" + e.sql + " " + op + " " + quantifier + " (" + array + "))", boolType, func(en *env) value {
		return combine(mapped(elements, func(element expr) value { return compareWith(op, e.eval(en), element.eval(en)) }))
	}}
}

// indexPredicate returns equalities on the first columns of an index, and a restriction of the next.
func (g *generator) indexPredicate(s source, index []int) expr {
	equal := g.intn(len(index))
	e := g.restriction(s.column(index[equal]), s.columns[index[equal]])
	for _, c := range index[:equal] {
		e = and(comparison("=", s.column(c), g.constant(s.columns[c])), e)
	}
	return e
}

// keyPredicate selects one row by a unique key.
func (g *generator) keyPredicate(s source, key []int) expr {
	e := comparison("=", s.column(key[0]), g.constant(s.columns[key[0]]))
	if len(key) > 1 {
		return and(e, g.keyPredicate(s, key[1:]))
	}
	return e
}

// where returns a condition on the last source in scope, which is often one that an index serves.
func (g *generator) where(sc scope, depth int) expr {
	s := sc[len(sc)-1]
	switch choice := g.intn(6); {
	case s.indexes == nil || choice < 2:
		return g.predicate(sc, depth)
	case g.sometimes(indexes, 6):
		return pick(g, and, and, or)(isEven(s), pick(g, alwaysTrue, g.predicate(sc, 0)))
	case g.sometimes(functions, 8):
		return g.rowComparison(s, pick(g, s.indexes...))
	case choice == 2:
		return g.keyPredicate(s, pick(g, s.indexes...))
	case choice == 3:
		return and(g.indexPredicate(s, pick(g, s.indexes...)), g.predicate(sc, depth-1))
	}
	return g.indexPredicate(s, pick(g, s.indexes...))
}
