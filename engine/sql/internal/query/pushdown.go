package query

import "slices"

// pushdown tests the conditions of an enclosing query inside a subquery in FROM, as PostgreSQL does.
// A row that fails them is then neither locked nor passed to a volatile function of the select list.
type pushdown struct {
	targets    []*expr // of the subquery; accept replaces the volatile ones with NULL
	slots      span    // of the targets
	conditions []*expr
}

func isVolatile(e *expr) bool { return e.volatile }

// accept takes the conditions that depend only on targets without side effects.
func (p *pushdown) accept(conditions []*expr) {
	p.conditions = slices.DeleteFunc(slices.Clone(conditions), func(c *expr) bool { return c.volatile || c.readsOutside(p.slots) })
	p.targets = slices.Clone(p.targets)
	for i, target := range p.targets {
		if target.volatile {
			slot := span{p.slots.from + i, p.slots.from + i + 1}
			p.conditions = slices.DeleteFunc(p.conditions, func(c *expr) bool { return c.reads(slot) })
			p.targets[i] = null()
		}
	}
}

func (p *pushdown) node(input *node) *node {
	return &node{"", []*node{input}, func(x *execution, emit func() bool) bool {
		return input.run(x, func() bool {
			if len(p.conditions) == 0 || x.project(p.targets, p.slots) && x.holds(p.conditions) {
				return emit()
			}
			return x.Err == nil
		})
	}}
}
