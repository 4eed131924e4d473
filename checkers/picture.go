package checkers

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

// A picture shows at most legible operations. That of a linearizable group is not cut below fewestShown.
const legible, fewestShown = 64, 8

// ErrNoPicture is the error of Picture if porcupine's drawing would not agree with the check "linear".
var ErrNoPicture = errors.New("porcupine's search did not confirm a verdict on these keys within its limit of steps")

// Picture writes porcupine's interactive page, HTML, for the key group that
// key belongs to. Of a long group it shows the operations that have no legal
// order, and what happened around them; if there are none, the last ones. The
// same history gives the same bytes.
//
// The page orders all its operations if and only if the group is linearizable. Where
// porcupine needs too many steps for that, it gets fewer operations, and at last none: see ErrNoPicture.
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
	root := c.s.groups.find(k)
	verdict := c.decideGroup(root)
	if verdict == Undecided {
		return ErrNoPicture
	}

	c.narrowViews()
	c.w.arrange() // the commit order breaks ties by the intervals, which have just changed
	c.sweep.c, c.sweep.root = c, root
	_, all := c.s.members(root)

	for _, shown := range c.sweep.windows(all, verdict) {
		ops, keys, _ := c.sweep.operations(shown)
		if len(shown) == len(all) {
			ops, keys = c.group(root)
		}
		labels := c.annotate(ops)
		if info, agrees := c.findOrders(keys, ops, verdict); agrees {
			return visualize(c.labelledModel(keys), info, labels, w)
		}
	}
	return ErrNoPicture
}

// decideGroup returns whether one key group is linearizable.
func (c *Checker) decideGroup(root int32) Result {
	c.accepted = make([]bool, len(c.x.name))
	for _, g := range c.w.suspects(&c.s, false) {
		if g.root == root {
			return c.decide(g).Result
		}
	}
	return Holds
}

// annotate gives operations their tooltips and rows, and returns the number of each row's client, as reports have it.
// A client continues in another row after an unknown outcome, because that operation stays open.
func (c *Checker) annotate(ops []porcupine.Operation) (labels []string) {
	workers, hasWorkers := map[int]int{}, c.x.h.hasWorkers()
	for _, o := range ops {
		if workers[o.ClientId] = o.ClientId; hasWorkers {
			workers[o.ClientId] = c.x.h.Ops[o.Input.(step).i].Worker
		}
	}

	rows := slices.SortedFunc(maps.Keys(workers), func(a, b int) int { return cmp.Or(workers[a]-workers[b], a-b) })
	for n, o := range ops {
		ops[n].ClientId, ops[n].Metadata = slices.Index(rows, o.ClientId), c.tooltip(o.Input.(step).i)
	}
	for _, client := range rows {
		labels = append(labels, fmt.Sprintf("'client %d'", workers[client]))
	}
	return labels
}

// visualize is porcupine.Visualize with labels for the rows, for which porcupine has no option. Each is a JavaScript literal.
func visualize(m porcupine.Model, info porcupine.LinearizationInfo, labels []string, w io.Writer) error {
	var page strings.Builder
	if err := porcupine.Visualize(m, info, &page); err != nil {
		return err
	}
	label := "i < realClients ? [" + strings.Join(labels, ", ") + "][i] :"
	_, err := strings.NewReplacer("i < realClients ? i.toString() :", label, "i < realClients ? i :", label).WriteString(w, page.String())
	return err
}

// findOrders returns the longest legal orders of ops, and whether they show the verdict. A search
// that ran out of steps shows nothing, because porcupine would draw the remaining operations as illegal.
func (c *Checker) findOrders(keys []int32, ops []porcupine.Operation, verdict Result) (info porcupine.LinearizationInfo, agrees bool) {
	limit := &budget{left: c.Options.steps()}
	plain := c.porcupine(keys, limit)
	answer, info := porcupine.CheckOperationsVerbose(plain, ops, 0)
	if limit.spent() && verdict == Holds {
		limit.left = c.Options.steps()
		answer, info = porcupine.CheckOperationsVerbose(c.inCommitOrder(plain, ops), ops, 0)
	}

	for _, orders := range info.PartialLinearizations() { // found in no fixed order
		slices.SortFunc(orders, func(a, b []int) int { return cmp.Or(len(b)-len(a), slices.Compare(a, b)) })
	}
	return info, limit.result(answer == porcupine.Ok) == verdict
}

// labelledModel is the model with which the page replays the orders that were found.
func (c *Checker) labelledModel(keys []int32) porcupine.Model {
	m := c.porcupine(keys, &budget{left: math.MaxInt})
	m.DescribeOperation = func(input, _ any) string { return c.label(input.(step).i) }
	m.DescribeOperationMetadata = func(text any) string { return text.(string) }
	return m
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
			timeline := h.projection(lost, n, p.project)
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

// windows lists what a picture may show of a group, the largest choice first. If the group is linearizable,
// those are its last operations. Otherwise they are its core and, as far as there is room, what happened to the same keys before.
func (s *sweep) windows(all []int32, verdict Result) (choices [][]int32) {
	if len(all) <= legible {
		choices = append(choices, all)
	}
	if verdict == Holds {
		for n := legible; n >= fewestShown; n /= 2 {
			if n < len(all) {
				choices = append(choices, all[len(all)-n:])
			}
		}
		return choices
	}

	at, _ := s.run(all, false, false, s.c.Options.steps()+stepsPerOp*len(all))
	if at == nobody { // only porcupine's search of the whole group has refuted it
		return choices
	}

	growing := [][]int32{s.core(at)}
	for reach := 1; reach <= farthest; reach++ {
		more := slices.Concat(growing[reach-1], s.near(at, reach))
		slices.SortFunc(more, s.c.x.earlier)
		if more = slices.Compact(more); len(more) > legible {
			break
		}
		growing = append(growing, more)
	}
	slices.Reverse(growing)
	return append(choices, slices.CompactFunc(growing, slices.Equal)...)
}
