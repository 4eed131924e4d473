package query

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/types"
)

// aggregate is one aggregate call of a query level.
type aggregate struct {
	name     string
	arg      *expr
	filter   []*expr
	distinct bool
	sumType  types.Type // of sum and avg
	result   *expr
}

// accumulator is the state of an aggregate in one group.
type accumulator struct {
	value row.Value
	count int64
	bytes int // reserved for value
	seen  map[string]bool
}

type group struct {
	slots        []row.Value // as they were for the group's first row
	accumulators []accumulator
}

func isAggregate(name string) bool {
	return slices.Contains([]string{"count", "sum", "avg", "min", "max", "bool_and", "bool_or"}, name)
}

func (b *binder) aggregate(name string, n *ast.FuncCall) *expr {
	b.Use(n, "Funcname", "Args", "AggStar", "AggDistinct", "AggFilter")
	a := &aggregate{name: name, distinct: n.AggDistinct, arg: constant(types.Bool, row.NewBool(true))}
	outerBefore := len(b.scope.outer)
	if len(n.Args) == 1 {
		a.arg = b.known(b.scalar(n.Args[0], "an aggregate"))
	} else if !n.AggStar || name != "count" {
		b.undefinedFunction(name, b.exprs(n.Args))
	}
	a.filter = b.conditions(n.AggFilter, "FILTER")
	local := func(c scopeColumn) bool { return a.arg.has(c.value.equal) }
	if len(b.scope.outer) > outerBefore && !slices.ContainsFunc(b.scope.columns, local) {
		b.Unsupported("an aggregate over columns of an outer query")
	}
	if a.distinct {
		b.requireOrder(a.arg.Type)
	}
	t := b.aggregateType(a)
	if b.scope.noAggregates != "" {
		b.Fail(pgerr.GroupingError, "aggregate functions are not allowed in %s", b.scope.noAggregates)
	}
	for _, other := range b.scope.aggregates {
		if other.name == name && other.distinct == a.distinct && other.arg.equal(a.arg) && slices.EqualFunc(other.filter, a.filter, (*expr).equal) {
			return other.result
		}
	}
	a.result = slotExpr(types.Column{Type: t}, b.allocate(1).from)
	a.result.op = opAggregate
	b.scope.aggregates = append(b.scope.aggregates, a)
	return a.result
}

// aggregateType returns the result type, and converts the argument as needed.
func (b *binder) aggregateType(a *aggregate) types.Type {
	t := a.arg.Type
	valid := t == types.Bool
	switch a.name {
	case "count":
		return types.Int8
	case "min", "max":
		if valid = types.CategoryOf(t) != types.Other || types.IsEnum(t) || t == types.LSN || t == types.Interval; t == types.Varchar {
			t = types.Text
		}
	case "sum", "avg":
		valid = types.CategoryOf(t) == types.Number || t == types.Interval
		if t == types.Int8 {
			t = types.Numeric
		} else if types.IsInteger(t) {
			t = types.Int8
		} else if t == types.Float4 && a.name == "avg" {
			t = types.Float8
		}
		a.arg, a.sumType = b.coerce(a.arg, t), t
		if a.name == "avg" && t == types.Int8 {
			t = types.Numeric
		}
	}
	if !valid {
		b.undefinedFunction(a.name, []*expr{a.arg})
	}
	return t
}

func (a *aggregate) add(x *execution, state *accumulator) {
	if !x.holds(a.filter) {
		return
	}
	v := a.arg.eval(x)
	if v.IsNull() || a.distinct && !x.firstTime(&state.seen, v) {
		return
	}
	switch state.count++; {
	case state.count == 1:
		state.value = v
		state.value.B = bytes.Clone(v.B) // as in keep
	case a.sumType != 0:
		state.value = x.checked(types.Arithmetic(a.sumType, '+', state.value, v))
	case (a.name == "min" || a.name == "bool_and") && compare(v, state.value) <= 0,
		(a.name == "max" || a.name == "bool_or") && compare(v, state.value) >= 0:
		state.value = v
		state.value.B = bytes.Clone(v.B)
	}
	if size := len(state.value.B); size > state.bytes {
		x.reserve(size - state.bytes)
		state.bytes = size
	}
}

func (a *aggregate) finish(x *execution, state *accumulator) row.Value {
	count := row.NewInt8(state.count)
	switch t := a.result.Type; {
	case a.name == "count":
		return count
	case a.name == "avg" && state.count > 0 && t == types.Interval:
		return x.checked(types.Arithmetic(t, '/', state.value, types.NewFloat(float64(state.count))))
	case a.name == "avg" && state.count > 0:
		sum := x.checked(types.Cast(state.value, a.sumType, t))
		return x.checked(types.Arithmetic(t, '/', sum, x.checked(types.Cast(count, types.Int8, t))))
	}
	return state.value
}

// appendKey encodes a value so that values which compare equal get equal bytes.
func appendKey(key []byte, v row.Value) []byte {
	switch {
	case v.IsNull():
		return append(key, 0)
	case !v.Kind.Bytes():
		return binary.AppendVarint(append(key, 1), v.N)
	case v.Kind == row.Char:
		v.B = bytes.TrimRight(v.B, " ")
	}
	return append(binary.AppendUvarint(key, uint64(len(v.B))+1), v.B...)
}

// firstTime adds values to a set and reports whether they are new.
func (x *execution) firstTime(set *map[string]bool, values ...row.Value) bool {
	key := make([]byte, 0, 128)
	for _, v := range values {
		key = appendKey(key, v)
	}
	if (*set)[string(key)] {
		return false
	}
	if *set == nil {
		*set = map[string]bool{}
		x.reserve(3 * entryOverhead)
	}
	(*set)[string(key)] = true
	return x.reserve(entryOverhead + len(key))
}

// groupNode emits one row for each group, in the order of first appearance.
func groupNode(input *node, slots span, keys []*expr, aggregates []*aggregate) *node {
	label := "Aggregate"
	if len(keys) > 0 {
		label = "HashAggregate"
	}
	return &node{label, []*node{input}, func(x *execution, emit func() bool) bool {
		var groups []group
		var key []byte
		positions := map[string]int{}
		if len(keys) == 0 {
			groups = []group{{accumulators: make([]accumulator, len(aggregates))}}
		}
		input.run(x, func() bool {
			key = x.appendKeys(key[:0], keys)
			at, ok := positions[string(key)]
			if !ok && len(keys) > 0 {
				at, positions[string(key)] = len(groups), len(groups)
				groups = append(groups, group{x.keep(x.values(slots)), make([]accumulator, len(aggregates))})
				x.reserve(entryOverhead + len(key) + 2*valueOverhead*len(aggregates))
			}
			for i, a := range aggregates {
				a.add(x, &groups[at].accumulators[i])
			}
			return x.Err == nil
		})
		for _, g := range groups {
			copy(x.values(slots), g.slots)
			for i, a := range aggregates {
				x.slots[a.result.slot] = a.finish(x, &g.accumulators[i])
			}
			if !x.step() || !emit() {
				return false
			}
		}
		return x.Err == nil
	}}
}

// checkGrouped rejects columns of the FROM clause that have no single value in a group.
func (b *binder) checkGrouped(e *expr, from span, keys []*expr) {
	if slices.ContainsFunc(keys, e.equal) {
		return
	}
	if e.op == opSlot && from.contains(e.slot) && !b.groupedByPrimaryKey(e.slot, keys) {
		b.Fail(pgerr.GroupingError, "column %q must appear in the GROUP BY clause or be used in an aggregate function", e.Name)
	}
	for _, arg := range e.args {
		b.checkGrouped(arg, from, keys)
	}
}

func (b *binder) groupedByPrimaryKey(slot int, keys []*expr) bool {
	for _, s := range b.scope.sources {
		ungrouped := func(c row.IndexColumn) bool {
			return !slices.ContainsFunc(keys, func(k *expr) bool { return s.columnOf(k) == c.Column })
		}
		for _, index := range s.table.Indexes {
			if index.Primary && s.slots.contains(slot) && !slices.ContainsFunc(index.Columns, ungrouped) {
				return true
			}
		}
	}
	return false
}
