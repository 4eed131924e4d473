package query

import (
	"cmp"
	"math"
	"slices"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/pgerr"
)

// planSelect stacks the nodes of a SELECT in the order in which SQL applies its clauses.
func (b *binder) planSelect(s *selection) *relation {
	targets := b.allocate(len(s.targets))
	correlated := len(b.scope.outer) > 0
	var n *node
	var sc *scan
	if s.from.table != nil && !s.grouped && (s.locking || s.order != nil || s.limit != nil) {
		sc = b.planScan(s.from, s.where, scanOptions{order: s.order, locking: s.locking, limited: s.limit != nil,
			strength: lockStrengths[s.strength], waitPolicy: s.waitPolicy})
		n = sc.node()
	} else {
		n = b.planSource(s.from, s.where, correlated)
	}
	if s.grouped {
		n = filterNode(groupNode(n, s.from.slots, s.groupBy, b.scope.aggregates), s.having)
	}
	var pushed *pushdown
	if hasEffects := s.locking || slices.ContainsFunc(s.targets, isVolatile); hasEffects && s.limit == nil && s.offset == nil {
		pushed = &pushdown{targets: s.targets, slots: targets}
		n = pushed.node(n)
	}
	sorts := s.order != nil && (sc == nil || !sc.ordered)
	early, late := s.targets, []int(nil)
	if sorts && !s.distinct {
		early, late = s.postponeVolatile()
	}
	n = projectNode(n, early, targets)
	if s.distinct {
		n = distinctNode(n, targets)
	}
	if sorts {
		saved := targets
		if s.locking || late != nil {
			saved.from = s.from.slots.from
		}
		n = sortNode(n, s.order, saved, targets.from-saved.from)
	}
	if late != nil {
		n = lateProjectNode(n, s.targets, late, targets)
	}
	if s.locking {
		n = lockNode(n, sc, s.targets, targets)
	}
	if s.limit != nil || s.offset != nil {
		n = limitNode(n, cmp.Or(s.limit, null()), cmp.Or(s.offset, null()))
	}
	return &relation{node: n, columns: s.columns, result: span{targets.from, targets.from + len(s.columns)}, outer: b.scope.outer, pushdown: pushed}
}

// postponeVolatile replaces with NULL the volatile targets that are not sort keys, and returns
// their positions. As in PostgreSQL, they are evaluated after the sort, so that nextval numbers
// rows in their sorted order and is not called for rows beyond LIMIT.
func (s *selection) postponeVolatile() (early []*expr, late []int) {
	early = slices.Clone(s.targets)
	for i, target := range s.targets {
		isKey := slices.ContainsFunc(s.order, func(key sortKey) bool { return key.target == i })
		if target.volatile && !isKey {
			early[i] = null()
			late = append(late, i)
		}
	}
	return early, late
}

// lateProjectNode evaluates the targets at the given positions.
func lateProjectNode(input *node, list []*expr, positions []int, into span) *node {
	remaining := make([]*expr, len(list))
	for i, target := range list {
		remaining[i] = slotExpr(target.Column, into.from+i)
	}
	for _, i := range positions {
		remaining[i] = list[i]
	}
	return projectNode(input, remaining, into)
}

// project evaluates expressions into slots.
func (x *execution) project(list []*expr, into span) bool {
	size := 0
	for i := 0; i < len(list) && x.Err == nil; i++ {
		v := &x.slots[into.from+i]
		if e := list[i]; e.op == opSlot {
			*v = x.slots[e.slot]
		} else {
			*v = e.eval(x)
		}
		if size += len(v.B); size > maxValueBytes {
			x.Fail(pgerr.LimitExceeded, "a result row exceeds the limit of %d bytes", maxValueBytes)
		}
	}
	return x.Err == nil
}

func projectNode(input *node, list []*expr, into span) *node {
	return &node{"", []*node{input}, func(x *execution, emit func() bool) bool {
		return input.run(x, func() bool { return x.project(list, into) && emit() })
	}}
}

func distinctNode(input *node, slots span) *node {
	return &node{"Unique", []*node{input}, func(x *execution, emit func() bool) bool {
		var seen map[string]bool
		return input.run(x, func() bool {
			if x.firstTime(&seen, x.values(slots)...) {
				return emit()
			}
			return x.Err == nil
		})
	}}
}

// sortNode sorts the saved slots, among which the targets begin at firstTarget.
func sortNode(input *node, keys []sortKey, saved span, firstTarget int) *node {
	return &node{"Sort", []*node{input}, func(x *execution, emit func() bool) bool {
		rows := x.materialize(input, saved)
		slices.SortFunc(rows, func(a, b []row.Value) int {
			for i := 0; i < len(keys) && x.poll(); i++ {
				at := firstTarget + keys[i].target
				if order := keys[i].compare(a[at], b[at]); order != 0 {
					return order
				}
			}
			return 0
		})
		return x.replay(rows, saved, emit)
	}}
}

func (k *sortKey) compare(a, b row.Value) int {
	reverse := k.descending
	if a.IsNull() || b.IsNull() {
		reverse = k.nullsFirst
	}
	if reverse {
		return row.Compare(b, a)
	}
	return row.Compare(a, b)
}

// lockNode locks each row. If a concurrent transaction has changed the row, it
// checks the conditions and computes the targets again, as PostgreSQL does.
func lockNode(input *node, s *scan, targets []*expr, into span) *node {
	return &node{"LockRows", []*node{input}, func(x *execution, emit func() bool) bool {
		defer x.NoteWrite(s.table)
		return input.run(x, func() bool {
			if found, changed := s.lock(x); found && (!changed || x.project(targets, into)) {
				return emit()
			}
			return x.Err == nil
		})
	}}
}

func limitNode(input *node, limit, offset *expr) *node {
	return &node{"Limit", []*node{input}, func(x *execution, emit func() bool) bool {
		skip, remaining := offset.eval(x).N, int64(math.MaxInt64)
		if v := limit.eval(x); !v.IsNull() {
			remaining = v.N
		}
		more := true
		switch {
		case skip < 0:
			x.Fail(pgerr.InvalidOffset, "OFFSET must not be negative")
		case remaining < 0:
			x.Fail(pgerr.InvalidLimit, "LIMIT must not be negative")
		case remaining > 0:
			input.run(x, func() bool {
				if skip--; skip < 0 {
					more = emit()
					remaining--
				}
				return more && remaining > 0
			})
		}
		return more && x.Err == nil
	}}
}
