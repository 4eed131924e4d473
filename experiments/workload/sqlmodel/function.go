package sqlmodel

import (
	"crypto/md5"
	"encoding/hex"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

func withoutNulls(values []value) []value {
	return slices.DeleteFunc(slices.Clone(values), value.isNull)
}

// extreme returns the least or greatest value that is not NULL.
func extreme(values []value, greatest bool) value {
	if values = withoutNulls(values); len(values) == 0 {
		return value{}
	} else if greatest {
		return slices.MaxFunc(values, compare)
	}
	return slices.MinFunc(values, compare)
}

// conditional returns one of the expressions that exist for every type.
func (g *generator) conditional(sc scope, t *dataType, depth int) expr {
	a, b := g.scalar(sc, t, depth), g.scalar(sc, t, depth)
	choose := func(condition value, a, b value) value {
		if condition.isTrue() {
			return a
		}
		return b
	}
	switch g.intn(5) {
	case 0:
		return coalesce(a, b)
	case 1:
		return lenient(t, "nullif(?, ?)", func(v []value) value { return choose(compareWith("=", v[0], v[1]), value{}, v[0]) }, a, b)
	case 2:
		name := pick(g, "least", "greatest")
		return lenient(t, name+"(?, ?)", func(v []value) value { return extreme(v, name == "greatest") }, a, b)
	case 3:
		return lenient(t, "(CASE ? WHEN ? THEN ? END)", func(v []value) value { return choose(compareWith("=", v[0], v[1]), v[2], value{}) },
			g.scalar(sc, intType, depth), g.smallInt(0, 2), a)
	}
	return lenient(t, "(CASE WHEN ? THEN ? ELSE ? END)", func(v []value) value { return choose(v[0], v[1], v[2]) }, g.predicate(sc, depth), a, b)
}

func (g *generator) integerFunction(sc scope, depth int) expr {
	number, str := g.scalar(sc, intType, depth), g.scalar(sc, textType, depth)
	count := func(s string) value { return integer(int64(utf8.RuneCountInString(s))) }
	switch g.intn(9) {
	case 0:
		return strict(intType, "abs(?)", func(v []value) value { return integer(max(v[0].n, -v[0].n)) }, number)
	case 1:
		return strict(intType, "(- ?)", func(v []value) value { return integer(-v[0].n) }, number)
	case 2:
		return strict(intType, "length(?)", func(v []value) value { return count(v[0].s) }, str)
	case 3:
		return strict(intType, "octet_length(?)", func(v []value) value { return integer(int64(len(v[0].s))) }, str)
	case 4:
		return strict(intType, "position(? IN ?)", func(v []value) value {
			if before, _, found := strings.Cut(v[1].s, v[0].s); found {
				return count(before + ".")
			}
			return integer(0)
		}, g.scalar(sc, textType, 0), str)
	case 5:
		return strict(intType, "(?)::int", func(v []value) value { return integer(v[0].n) }, g.predicate(sc, depth))
	case 6:
		return strict(intType, "(?)::"+pick(g, "text", "numeric", "float8", "real", "bigint")+"::int", func(v []value) value { return v[0] }, number)
	case 7:
		const shifted = "(extract(epoch FROM timestamp '2024-01-31' + interval '1 month' + (? % 100) * interval '7 hours' - timestamp '2024-03-01') / 3600)::int"
		return strict(intType, shifted, func(v []value) value { return integer(v[0].n%100*7 - 24) }, number)
	}
	name := pick(g, "floor", "ceil", "trunc", "round")
	return strict(intType, name+"(? / 2.0)::int", func(v []value) value {
		half, rest := v[0].n/2, v[0].n%2
		return integer(half + map[string]int64{"floor": min(rest, 0), "ceil": max(rest, 0), "round": rest}[name])
	}, number)
}

// substring returns the characters from one position to another, counted from 0.
func substring(s string, from, to int64) value {
	runes := []rune(s)
	to = max(0, min(to, int64(len(runes))))
	return text(string(runes[max(0, min(from, to)):to]))
}

func left(s, n expr) expr {
	return strict(textType, "left(?, ?)", func(v []value) value {
		if v[1].n < 0 {
			v[1].n += int64(utf8.RuneCountInString(v[0].s))
		}
		return substring(v[0].s, 0, v[1].n)
	}, s, n)
}

// changeCase changes only ASCII letters, as the C collation does.
func changeCase(s string, to int) string {
	return strings.Map(func(r rune) rune {
		if r > unicode.MaxASCII {
			return r
		}
		return unicode.To(to, r)
	}, s)
}

func (g *generator) stringFunction(sc scope, depth int) expr {
	a, b := g.scalar(sc, textType, depth), g.scalar(sc, textType, depth)
	unary := func(format string, f func(string) string) expr {
		return strict(textType, format, func(v []value) value { return text(f(v[0].s)) }, a)
	}
	switch g.intn(12) {
	case 0:
		return unary("lower(?)", func(s string) string { return changeCase(s, unicode.LowerCase) })
	case 1:
		return unary("upper(?)", func(s string) string { return changeCase(s, unicode.UpperCase) })
	case 2:
		return pick(g, unary("trim(?)", func(s string) string { return strings.Trim(s, " ") }),
			unary("trim(LEADING 'ab' FROM ?)", func(s string) string { return strings.TrimLeft(s, "ab") }),
			unary("rtrim(?, 'a ')", func(s string) string { return strings.TrimRight(s, "a ") }))
	case 3:
		return unary("md5(?)", func(s string) string { return hex.EncodeToString(new(md5.Sum([]byte(s)))[:]) })
	case 4:
		return left(a, g.smallInt(-2, 2))
	case 5:
		return strict(textType, "right(?, ?)", func(v []value) value {
			length := int64(utf8.RuneCountInString(v[0].s))
			if v[1].n < 0 {
				return substring(v[0].s, -v[1].n, length)
			}
			return substring(v[0].s, length-v[1].n, length)
		}, a, g.smallInt(-2, 2))
	case 6:
		return strict(textType, "substring(? FROM ? FOR ?)", func(v []value) value { return substring(v[0].s, v[1].n-1, v[1].n-1+v[2].n) }, a, g.smallInt(-1, 3), g.smallInt(0, 3))
	case 7:
		return strict(textType, "repeat(?, ?)", func(v []value) value { return text(strings.Repeat(v[0].s, int(max(0, v[1].n)))) }, a, g.smallInt(-1, 2))
	case 8:
		return strict(textType, "replace(?, 'a', ?)", func(v []value) value { return text(strings.ReplaceAll(v[0].s, "a", v[1].s)) }, a, b)
	case 9:
		other, _ := g.anyColumn(sc)
		return lenient(textType, "concat(?, ?)", func(v []value) value { return text(strings.Join(mapped(withoutNulls(v), value.String), "")) }, a, other)
	case 10:
		b = g.scalar(sc, intType, depth)
	}
	return strict(textType, "(? || ?)", func(v []value) value { return text(v[0].s + v[1].String()) }, a, b)
}

func like(s, pattern []rune) bool {
	switch {
	case len(pattern) == 0:
		return len(s) == 0
	case pattern[0] == '%':
		return like(s, pattern[1:]) || len(s) > 0 && like(s[1:], pattern)
	}
	return len(s) > 0 && (pattern[0] == '_' || pattern[0] == s[0]) && like(s[1:], pattern[1:])
}

// test returns LIKE or one of the forms of IS.
func (g *generator) test(sc scope, depth int) expr {
	switch e, c := g.anyColumn(sc); g.intn(4) {
	case 0:
		return distinct(e, g.scalar(sc, c.typ, depth))
	case 1:
		name := pick(g, "TRUE", "FALSE", "UNKNOWN")
		tested := map[string]value{"TRUE": boolean(true), "FALSE": boolean(false)}[name]
		return lenient(boolType, "(? IS NOT "+name+")", func(v []value) value { return boolean(v[0] != tested) }, g.predicate(sc, depth))
	}
	op, pattern := pick(g, "LIKE", "ILIKE"), pick(g, "a%", "%a", "_", "%a_%", "", "%", "a")
	return strict(boolType, "(? "+op+" "+quote(pattern)+")", func(v []value) value {
		if op == "ILIKE" {
			v[0].s = changeCase(v[0].s, unicode.LowerCase)
		}
		return boolean(like([]rune(v[0].s), []rune(pattern)))
	}, g.scalar(sc, textType, depth))
}

// aggregate is a call of an aggregate function.
type aggregate struct {
	column           // its name is the SQL of the call
	argument, filter expr
	distinct         bool
	fold             func([]value) value // of the arguments that are not NULL
}

func sum(values []value) (total int64) {
	for _, v := range values {
		total += v.n
	}
	return total
}

// aggregate returns an aggregate over the sources. It must not name those of an
// enclosing query, or it would belong to that query.
func (g *generator) aggregate(own scope) aggregate {
	a := aggregate{column: column{typ: intType, distinct: 4}, filter: alwaysTrue, distinct: g.oneIn(5)}
	a.argument, _ = g.anyColumn(own)
	name, suffix := pick(g, "count", "count", "sum", "sum", "avg", "min", "max", "bool_and", "bool_or"), ""
	if a.argument.typ.noMinMax && name[0] == 'm' {
		name = "count"
	}
	switch name {
	case "count":
		a.fold = func(v []value) value { return integer(int64(len(v))) }
		if !a.distinct && g.oneIn(2) {
			a.argument = expr{"*", boolType, alwaysTrue.eval}
		}
	case "sum":
		a.argument, suffix, a.fold = g.scalar(own, intType, 1), "::bigint", unlessEmpty(func(v []value) value { return integer(sum(v)) })
	case "avg":
		a.argument, suffix = g.scalar(own, intType, 1), "::bigint"
		a.fold = unlessEmpty(func(v []value) value { // rounds half away from zero
			total, n := sum(v), int64(len(v))
			return integer(total/n + 2*(total%n)/n)
		})
	case "min", "max":
		a.typ, a.fold = a.argument.typ, func(v []value) value { return extreme(v, name == "max") }
	default:
		a.argument, a.typ = g.predicate(own, 0), boolType
		a.fold = func(v []value) value { return extreme(v, name == "bool_or") }
	}
	if a.name = name + "(" + a.argument.sql + ")"; a.distinct {
		a.name = name + "(DISTINCT " + a.argument.sql + ")"
	}
	if g.oneIn(5) {
		a.filter = g.predicate(own, 0)
		a.name += " FILTER (WHERE " + a.filter.sql + ")"
	}
	a.name += suffix
	return a
}

var alwaysTrue = expr{"true", boolType, func(*env) value { return boolean(true) }}

func unlessEmpty(fold func([]value) value) func([]value) value {
	return func(values []value) value {
		if len(values) == 0 {
			return value{}
		}
		return fold(values)
	}
}

// over computes the aggregate of a group.
func (a *aggregate) over(group []env) value {
	var values []value
	for i := range group {
		if v := a.argument.eval(&group[i]); !v.isNull() && a.filter.eval(&group[i]).isTrue() && !(a.distinct && slices.Contains(values, v)) {
			values = append(values, v)
		}
	}
	return a.fold(values)
}
