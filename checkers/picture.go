package checkers

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// legible is the number of operations that a picture shows at most.
const legible = 64

// Picture writes porcupine's interactive page, HTML, for the key group that
// key belongs to. Of a long group it shows the operations that have no legal
// order, and what happened around them; if there are none, the last ones. The
// page is best effort: within the bound on steps it shows the longest legal
// orders found. The same history gives the same bytes.
//
// It draws what Check judges under the history's contract. A read on a replica that may lag is drawn
// while its snapshot was current, and its label says so if that is outside its call and return.
func (c *Checker) Picture(w io.Writer, h *History, key int64) error {
	if err := c.x.build(c.pictured(h, key)); err != nil {
		return fmt.Errorf("picture: malformed history: %w", err)
	}
	k, ok := c.x.keys[key]
	if !ok {
		return fmt.Errorf("picture: no operation of the history has key %d", key)
	}
	c.s.build(&c.x)
	c.narrowViews()
	root := c.s.groups.find(k)
	c.sweep.c, c.sweep.root = c, root
	_, all := c.s.members(root)
	ops, keys := []porcupine.Operation(nil), []int32(nil)
	if len(all) <= legible {
		ops, keys = c.group(root)
	} else {
		ops, keys, _ = c.sweep.operations(c.sweep.window(all))
	}
	limit := &budget{left: c.Options.steps()}
	m := c.porcupine(keys, limit)
	m.DescribeOperation = func(input, _ any) string { return c.label(input.(step).i) }
	m.DescribeOperationMetadata = func(text any) string { return text.(string) }
	for n := range ops {
		ops[n].Metadata = c.tooltip(ops[n].Input.(step).i)
	}
	_, info := porcupine.CheckOperationsVerbose(m, ops, 0)
	for _, orders := range info.PartialLinearizations() { // found in no fixed order
		slices.SortFunc(orders, func(a, b []int) int { return cmp.Or(len(b)-len(a), slices.Compare(a, b)) })
	}
	limit.left = len(ops) * (len(ops) + 1) // the page replays orders found
	return porcupine.Visualize(m, info, w)
}

// pictured returns the timeline of a history that a picture shows: one that is not linearizable, or else the final one.
func (c *Checker) pictured(h *History, key int64) *History {
	candidates := h.timelines(key)
	if len(candidates) > 1 {
		for _, timeline := range candidates {
			hasKey := slices.ContainsFunc(timeline.Ops, func(o Op) bool { return slices.Contains(o.Keys, key) })
			if hasKey && Linear(timeline, c.Options).Result == Broken {
				return timeline
			}
		}
	}
	return candidates[0]
}

// timelines returns each version of a history that must be linearizable at a key, the final one first.
func (h *History) timelines(key int64) (all []*History) {
	lost := h.Contract.Lost
	for n := len(lost); n >= 0; n-- {
		if !h.Contract.Epochs {
			all = append(all, h.timeline(n))
			continue
		}

		for _, p := range h.Contract.projections() {
			timeline := h.projection(lost.absentBefore(n), p.project)
			for _, ops := range splitIndependent(timeline.Ops) {
				if slices.ContainsFunc(ops, func(o Op) bool { return slices.Contains(o.Keys, key) }) {
					timeline.Ops = ops
				}
			}
			all = append(all, timeline)
		}
	}
	return all
}

// narrowViews keeps each read on a replica between its call and its return, if its snapshot was current at some time in between.
func (c *Checker) narrowViews() {
	for i := range c.s.of {
		o, p := &c.x.h.Ops[i], &c.s.of[i]
		if o.Kind == View && p.begin <= o.Return && o.Call <= p.end {
			p.begin, p.end = max(p.begin, o.Call), min(p.end, o.Return)
		}
	}
}

// label is the short text on an operation's bar. Porcupine widens each bar to fit it.
func (c *Checker) label(i int32) string {
	var text strings.Builder
	o := &c.x.h.Ops[i]
	displaced, _ := c.displacement(i)
	if displaced != "" {
		text.WriteString(displaced + " ")
	}

	printRequest(&text, o)
	if o.Outcome != Committed {
		text.WriteString(", " + o.Outcome.String())
	}
	if displaced != "" {
		fmt.Fprintf(&text, " (events %s in reality)", interval(o.Call, o.Return))
	}
	return text.String()
}

// tooltip has an operation's whole line, and says why it is not drawn at its own time.
func (c *Checker) tooltip(i int32) string {
	_, reason := c.displacement(i)
	return strings.TrimSpace(c.opText(i) + " " + reason)
}

// displacement describes a read on a replica that is drawn outside its call and return.
func (c *Checker) displacement(i int32) (word, reason string) {
	switch o, p := &c.x.h.Ops[i], &c.s.of[i]; {
	case o.Kind != View:
	case p.end < o.Call:
		return "STALE", "(drawn before its call, while its snapshot was current)"
	case p.begin > o.Return:
		return "EARLY", "(drawn after its return, when the writer showed its snapshot)"
	}
	return "", ""
}

// window chooses what a picture shows of a long group: its core and, as far as
// there is room, what happened to the same keys before.
func (s *sweep) window(all []int32) []int32 {
	at, _ := s.run(all, false, false, s.c.Options.steps()+stepsPerOp*len(all))
	if at == nobody {
		return all[len(all)-legible:]
	}
	shown := s.core(at)
	for reach := 1; reach <= farthest; reach++ {
		more := slices.Concat(shown, s.near(at, reach))
		slices.SortFunc(more, s.c.x.earlier)
		if more = slices.Compact(more); len(more) > legible {
			break
		}
		shown = more
	}
	return shown
}
