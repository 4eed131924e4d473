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
		sc = b.planScan(s.from, s.where, scanOptions{order: s.order, locking: s.locking, limited: s.limit != nil})
		n = sc.node()
	} else {
		n = b.planSource(s.from, s.where, correlated)
	}
	if s.grouped {
		n = filterNode(groupNode(n, s.from.slots, s.groupBy, b.scope.aggregates), s.having)
	}
	n = projectNode(n, s.targets, targets)
	if s.distinct {
		n = distinctNode(n, targets)
	}
	if s.order != nil && (sc == nil || !sc.ordered) {
		saved := targets
		if s.locking {
			saved.from = s.from.slots.from
		}
		n = sortNode(n, s.order, saved, targets.from-saved.from)
	}
	if s.locking {
		n = lockNode(n, sc, s.targets, targets)
	}
	if s.limit != nil || s.offset != nil {
		n = limitNode(n, cmp.Or(s.limit, null()), cmp.Or(s.offset, null()))
	}
	return &relation{node: n, columns: s.columns, result: span{targets.from, targets.from + len(s.columns)}, outer: b.scope.outer}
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
