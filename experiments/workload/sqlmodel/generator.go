package sqlmodel

import (
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/host"
)

// feature is a part of SQL that a seed uses or leaves out (swarm testing).
type feature uint8

const (
	joins feature = iota
	aggregates
	subqueries
	functions
	checks
	uniqueKeys
	foreignKeys
	deferredKeys
	compositeKeys
	otherKeyTypes
	indexes
	triggers
	views
	sequences
	upserts
	keyChanges
	rowLocks
	savepoints
	schemaChanges
	copyFrom
	repeatableRead
	extendedProtocol
	roles
	searchPaths
	scripts
	portals
	pipelines
	cancellations
	advisoryLocks
	featureCount
)

// generator draws one schema, transaction or query. Constants come from a stream of
// their own, so that a query can be repeated with other constants.
type generator struct {
	*Schema
	shape, constants host.Rand
	literals         []literal
	reads            []*table // the tables and views named since the statement began
	noSubqueries     bool
	favourite        int // if not 0, many keys are this one less 1
}

func (s *Schema) newGenerator(shape, constants uint64) *generator {
	return &generator{Schema: s, shape: host.NewRand(host.RandKey(shape, "sqlgen", 0, "shape", 0)),
		constants: host.NewRand(host.RandKey(constants, "sqlgen", 0, "constants", 0))}
}

func (g *generator) intn(n int) int          { return int(g.shape.N(uint64(n))) }
func (g *generator) oneIn(n int) bool        { return g.intn(n) == 0 }
func (s *Schema) has(f feature) bool         { return s.features[f] }
func pick[T any](g *generator, items ...T) T { return items[g.intn(len(items))] }

// sometimes is true once in n times if the seed has the feature.
func (g *generator) sometimes(f feature, n int) bool { return g.has(f) && g.oneIn(n) }

// subset returns from one to most distinct items in random order.
func subset[T any](g *generator, most int, items ...T) (chosen []T) {
	items = slices.Clone(items)
	for n := 1 + g.intn(min(most, len(items))); n > 0; n-- {
		i := g.intn(len(items))
		chosen, items = append(chosen, items[i]), slices.Delete(items, i, i+1)
	}
	return chosen
}

// literal is a constant that is sent in the text or as a parameter.
type literal struct {
	typ   *dataType
	value value
	bare  bool // the context gives it its type
}

// literalMark encloses the number of a literal in SQL that is not rendered yet.
const literalMark = "\x00"

func (g *generator) literal(t *dataType, v value, bare bool) expr {
	g.literals = append(g.literals, literal{t, v, bare})
	return expr{sql: literalMark + strconv.Itoa(len(g.literals)-1) + literalMark, typ: t, eval: func(*env) value { return v }}
}

func (g *generator) render(sql string, format func(number int, l literal) string) string {
	parts := strings.Split(sql, literalMark)
	for i := 1; i < len(parts); i += 2 {
		number, _ := strconv.Atoi(parts[i]) // literal wrote it
		parts[i] = format(number, g.literals[number])
	}
	return strings.Join(parts, "")
}

// inline renders SQL with its constants in the text.
func (g *generator) inline(sql string) string {
	return g.render(sql, func(_ int, l literal) string { return l.text() })
}

// inlineTyped is like inline, but the types of the results do not depend on the constants' values.
// Without a cast 1 is an int, whereas a NULL in its place can be a bigint or a smallint.
func (g *generator) inlineTyped(sql string) string {
	return g.render(sql, func(_ int, l literal) string {
		if l.typ.kind != integerKind || l.typ == intType {
			return l.text()
		}
		l.bare = true
		return l.text() + "::" + l.typ.cast
	})
}

func (l literal) text() string {
	s := l.value.String()
	switch {
	case l.value.kind == integerKind && l.value.n < 0:
		return "(" + s + ")"
	case l.value.kind == integerKind:
		return s
	case !l.value.isNull():
		s = quote(s)
	}
	return s + l.castSuffix()
}

func (l literal) castSuffix() string {
	if l.bare {
		return ""
	}
	return "::" + l.typ.cast
}

// parameterize renders SQL with $1, $2, ... and returns their values.
func (g *generator) parameterize(sql string, binaryFormat bool) (text string, params [][]byte) {
	var numbers []int
	text = g.render(sql, func(number int, l literal) string {
		if !slices.Contains(numbers, number) {
			numbers, params = append(numbers, number), append(params, l.typ.encode(l.value, binaryFormat))
		}
		return "$" + strconv.Itoa(1+slices.Index(numbers, number)) + l.castSuffix()
	})
	return text, params
}

// draw returns a value for a column, from so few that transactions collide.
func (g *generator) draw(c column) value {
	if c.nullable && g.constants.Chance(1, 8) {
		return value{}
	}
	if g.favourite > 0 && (c.name == "id" && g.constants.Chance(1, 2) || c.name == "ref" && g.constants.Chance(3, 4)) {
		return c.typ.at((g.favourite - 1) % c.distinct)
	}
	return c.typ.at(int(g.constants.N(uint64(max(c.distinct, 1)))))
}

// constant returns a literal to compare with a column or assign to it.
func (g *generator) constant(c column) expr { return g.literal(c.typ, g.draw(c), c.stored) }

// smallInt returns a literal from lowest to highest.
func (g *generator) smallInt(lowest, highest int) expr {
	return g.literal(intType, integer(int64(lowest)+int64(g.constants.N(uint64(highest-lowest+1)))), false)
}
