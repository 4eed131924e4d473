package query

import (
	"slices"

	"tornpage/engine/row"
)

// planSource returns the rows of s that satisfy the conditions. Repeated says that
// the node will run once for each row of another.
func (b *binder) planSource(s *source, conditions []*expr, repeated bool) *node {
	if s.left != nil {
		return b.planJoin(s, conditions, repeated)
	}
	if s.table == nil {
		if p := s.derived.pushdown; p != nil {
			p.accept(conditions)
		}
		if repeated && len(s.derived.outer) == 0 {
			own, others := equalities(s, conditions)
			return filterNode(hashNode(s.derived.node, s.slots, own, others), conditions)
		}
		return filterNode(s.derived.node, conditions)
	}
	scan := b.planScan(s, conditions, scanOptions{})
	if own, others := equalities(s, conditions); repeated && len(own) > 0 && !scan.dependsOnOuterRow() {
		joining, local := partition(conditions, func(c *expr) bool { return c.readsOutside(s.slots) || c.volatile })
		return filterNode(hashNode(b.planScan(s, local, scanOptions{}).node(), s.slots, own, others), joining)
	}
	return scan.node()
}

func partition(list []*expr, test func(*expr) bool) (accepted, rest []*expr) {
	for _, e := range list {
		if test(e) {
			accepted = append(accepted, e)
		} else {
			rest = append(rest, e)
		}
	}
	return accepted, rest
}

// equalities returns both sides of the conditions that equate s with other relations.
func equalities(s *source, conditions []*expr) (own, others []*expr) {
	for _, c := range conditions {
		for side := 0; side < 2 && c.op == "=" && !c.volatile; side++ {
			a, b := c.args[side], c.args[1-side]
			if a.reads(s.slots) && !a.readsOutside(s.slots) && b.readsOutside(s.slots) && !b.reads(s.slots) {
				own, others = append(own, a), append(others, b)
			}
		}
	}
	return own, others
}

// planJoin joins in the written order, except that an inner join starts with its
// right side if only that side is restricted by an equality of its own.
func (b *binder) planJoin(s *source, conditions []*expr, repeated bool) *node {
	left, right := s.left, s.right
	if !s.outer {
		conditions = slices.Concat(s.on, conditions)
		restricted := func(side, other *source) bool {
			return slices.ContainsFunc(conditions, func(c *expr) bool {
				return c.op == "=" && !c.reads(other.slots) && c.args[0].reads(side.slots) != c.args[1].reads(side.slots)
			})
		}
		if restricted(right, left) && !restricted(left, right) {
			left, right = right, left
		}
	}
	late, early := partition(conditions, func(c *expr) bool { return c.reads(right.slots) || c.volatile })
	outer := b.planSource(left, early, repeated)
	if !s.outer {
		inner := b.planSource(right, late, true)
		return &node{"Nested Loop", []*node{outer, inner}, func(x *execution, emit func() bool) bool {
			return outer.run(x, func() bool { return inner.run(x, emit) })
		}}
	}
	inner := b.planSource(right, s.on, true)
	return filterNode(&node{"Nested Loop Left Join", []*node{outer, inner}, func(x *execution, emit func() bool) bool {
		return outer.run(x, func() bool {
			matched := false
			more := inner.run(x, func() bool {
				matched = true
				return emit()
			})
			if matched || !more {
				return more
			}
			clear(x.values(right.slots))
			return emit()
		})
	}}, late)
}

func filterNode(input *node, conditions []*expr) *node {
	if len(conditions) == 0 {
		return input
	}
	return &node{"", []*node{input}, func(x *execution, emit func() bool) bool {
		return input.run(x, func() bool {
			if x.holds(conditions) {
				return emit()
			}
			return x.Err == nil
		})
	}}
}

// hashNode reads its input once, and then emits the rows whose keys equal the probes.
func hashNode(input *node, slots span, keys, probes []*expr) *node {
	build := func(x *execution) *rowSet {
		set := &rowSet{buckets: map[string][][]row.Value{}}
		input.run(x, func() bool {
			key := string(x.appendKeys(nil, keys))
			set.buckets[key] = append(set.buckets[key], x.keep(x.values(slots)))
			return x.reserve(entryOverhead + len(key))
		})
		return set
	}
	label := "Hash Lookup"
	if len(keys) == 0 {
		label = "Materialize"
	}
	return &node{label, []*node{input}, func(x *execution, emit func() bool) bool {
		return x.replay(x.cache(input, build).buckets[string(x.appendKeys(nil, probes))], slots, emit)
	}}
}

// bufferNode reads all its input before it emits a row.
func bufferNode(input *node, slots span) *node {
	return &node{"", []*node{input}, func(x *execution, emit func() bool) bool {
		return x.replay(x.materialize(input, slots), slots, emit)
	}}
}

// materialize returns the slots of all rows of a node.
func (x *execution) materialize(input *node, slots span) (rows [][]row.Value) {
	input.run(x, func() bool {
		rows = append(rows, x.keep(x.values(slots)))
		return x.Err == nil
	})
	return rows
}

// replay emits saved rows.
func (x *execution) replay(rows [][]row.Value, slots span, emit func() bool) bool {
	for _, values := range rows {
		if copy(x.values(slots), values); !x.step() || !emit() {
			return false
		}
	}
	return x.Err == nil
}
