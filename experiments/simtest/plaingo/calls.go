//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"path"
	"regexp"
	"slices"
	"strings"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/plaingo/internal/instrument"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
)

// The comment of a savedCall. Plans of earlier releases lack the second part.
const (
	callFormat  = statementPrefix + "%d %s on %s is call %d of %q in %s"
	stackFormat = " (call %d with the stack %q)"
)

// savedCall is what a plan's comment says about a system call at which faults begin.
type savedCall struct {
	instrument.Statement // has no Text if the call is deep inside a library
	trigger              faults.Trigger
	rank                 int // among the calls of the statement, from 1

	// A helper's statement may get new callers, which the stack tells apart.
	stack     string
	stackRank int
}

var framePosition = regexp.MustCompile(` at [^,]*`)

// stack returns the functions of a visit's site, without their files and lines.
func (v *visit) stack() string { return framePosition.ReplaceAllString(v.Site, "") }

func withStack(stack string, visits []*visit) []*visit {
	return slices.DeleteFunc(slices.Clone(visits), func(v *visit) bool { return v.stack() != stack })
}

// caller returns the innermost statement of a kernel.Point's Site, without its place. If none of its frames
// has delay points, the result has only the innermost function.
func (all statements) caller(site string) (found instrument.Statement) {
	for frame := range strings.SplitSeq(site, ", from ") {
		function, place, _ := strings.Cut(frame, " at ")
		file, line := splitPlace(place)

		// A call may stand on a later line of its statement.
		nearest := 0
		for _, s := range all {
			ownFile, start := splitPlace(s.Place)
			if nearest < start && start <= line && path.Base(ownFile) == file && strings.Contains(function, path.Ext(s.Function)) {
				nearest, found = start, instrument.Statement{Function: s.Function, Text: s.Text}
			}
		}
		if nearest > 0 {
			return found
		}
	}
	found.Function, _, _ = strings.Cut(site, " at ")
	return found
}

// callsOf returns the visits of a statement that have reached a mark. An empty mark matches all.
func (all statements) callsOf(s instrument.Statement, mark string, visits []*visit) []*visit {
	function := all.within(s.Function, "")
	return slices.DeleteFunc(slices.Clone(visits), func(v *visit) bool { return mark != "" && !v.reached(mark) || function.caller(v.Site) != s })
}

// nameCalls returns a comment for each call at which steps of a plan begin, in the order in which the run reaches them.
func (x *simulation) nameCalls(sc run.Scenario, p faults.Plan) (comments []string) {
	order := map[string]int{}
	for _, t := range x.callTriggers(p) {
		visits, i := x.visitsOf(sc, p, t)
		if i < 0 || visits[i].Site == "" {
			continue
		}

		all, v := x.statementsOf(t.Host), visits[i]
		s := all.caller(v.Site)
		calls := all.callsOf(s, t.Mark, visits[:i+1])
		comment := fmt.Sprintf(callFormat+stackFormat, t.Count, t.Mark, t.Host,
			len(calls), s.Text, s.Function, len(withStack(v.stack(), calls)), v.stack())
		comments, order[comment] = append(comments, comment), v.anchors[t.Mark].order
	}
	slices.SortFunc(comments, func(a, b string) int { return order[a] - order[b] })
	return comments
}

// savedCalls parses the comments of nameCalls.
func savedCalls(p faults.Plan) (calls []savedCall) {
	for _, comment := range p.Comment {
		c := savedCall{trigger: faults.Trigger{Kind: faults.AfterMark}}
		const required = 6 // values
		n, _ := fmt.Sscanf(comment, callFormat+stackFormat,
			&c.trigger.Count, &c.trigger.Mark, &c.trigger.Host, &c.rank, &c.Text, &c.Function, &c.stackRank, &c.stack)
		if n >= required {
			calls = append(calls, c)
		}
	}
	return calls
}

// locateStatements is locateDelays, and also gives each step that begins at a call the count which that call has now.
// An edit can mislead it, so it also returns alternatives, each of which has the steps of one call at another call.
func (x *simulation) locateStatements(sc run.Scenario, p faults.Plan) (_ faults.Plan, alternatives []faults.Plan, lost []string) {
	saved, lost := x.locateDelays(p)
	p, calls := saved, savedCalls(saved)

	// An outdated count could fire before an earlier call is found. Only comments with a stack are known to be in order.
	for _, c := range calls {
		if c.stack != "" {
			p = moveSteps(p, saved, c.trigger, never(c.trigger))
		}
	}

	others := make([][]faults.Trigger, len(calls))
	for i, c := range calls {
		visits, _ := x.visitsOf(sc, moveSteps(p, saved, c.trigger, never(c.trigger)), never(c.trigger))
		all := x.statementsOf(c.trigger.Host)
		found, ok := all.findCall(c, visits)
		if ok {
			visits = all.callsOf(c.Statement, "", visits)
		} else {
			lost = append(lost, fmt.Sprintf("call %d of %q in %s, so its faults are also tried at other calls", c.rank, c.Text, c.Function))
		}
		p, others[i] = moveSteps(p, saved, c.trigger, found), likeliestCalls(c, visits)
	}

	const mostAlternatives = 100
	for turn := range mostAlternatives / max(1, len(calls)) {
		for i, c := range calls {
			if turn < len(others[i]) {
				alternatives = append(alternatives, moveSteps(p, saved, c.trigger, others[i][turn]))
			}
		}
	}
	return p, alternatives, lost
}

// findCall returns the trigger that a saved call has now. If the call is gone, it returns the saved trigger and false.
func (all statements) findCall(c savedCall, visits []*visit) (faults.Trigger, bool) {
	calls, rank := all.callsOf(c.Statement, c.trigger.Mark, visits), c.rank
	if same := withStack(c.stack, calls); 0 < c.stackRank && c.stackRank <= len(same) {
		calls, rank = same, c.stackRank
	}
	if rank < 1 || rank > len(calls) {
		return c.trigger, false
	}
	return calls[rank-1].anchors[c.trigger.Mark].trigger, true
}

// likeliestCalls returns the triggers of some visits, ordered by how much they resemble a saved call:
// in their rank among the calls of their site, in their function or package, and in their mark.
func likeliestCalls(c savedCall, visits []*visit) (triggers []faults.Trigger) {
	const mismatch = 3 // counts as much as this difference in rank
	pkg, _, _ := strings.Cut(cmp.Or(c.stack, c.Function), ".")
	ranks, distance := map[[2]string]int{}, map[faults.Trigger]int{}
	for _, v := range visits {
		for _, mark := range slices.Sorted(maps.Keys(v.anchors)) {
			t, site := v.anchors[mark].trigger, [2]string{v.Site, mark}
			ranks[site]++
			offset := ranks[site] - cmp.Or(c.stackRank, c.rank)
			triggers, distance[t] = append(triggers, t), max(offset, -offset)

			for _, matches := range []bool{mark == c.trigger.Mark, strings.Contains(v.Site, path.Ext(c.Function)), strings.Contains(v.Site, pkg+".")} {
				if !matches {
					distance[t] += mismatch
				}
			}
		}
	}
	slices.SortStableFunc(triggers, func(a, b faults.Trigger) int { return distance[a] - distance[b] })
	return triggers
}

// callsBeforeCrash returns triggers at the last change of a file before a crash, unless that begins at a call already.
// It implements shrink.Options.CallTriggers.
func (x *simulation) callsBeforeCrash(sc run.Scenario, failed *run.Traced, index int) []faults.Trigger {
	step := failed.Plan.Steps[index]
	crashes := func(server string) bool {
		return step.Action == faults.Kill{Host: server} || step.Action == faults.PowerOff{Machine: machineOf(server)}
	}
	if isAtCall(step.Trigger) || !slices.ContainsFunc(x.names, crashes) {
		return nil
	}

	crashedAt := failed.Effects[index].At
	for _, v := range slices.Backward(x.record(sc, failed.Plan).visits) {
		last, reached := v.anchors[v.Call.Ends]
		isFileCall := v.Call.Faults&kernel.Stall != 0
		if reached && isFileCall && crashes(v.server) && last.at <= crashedAt {
			return []faults.Trigger{last.trigger, last.trigger.After(crashedAt - last.at)}
		}
	}
	return nil
}

// isAtCall reports whether a trigger counts the system calls or locks of one server.
func isAtCall(t faults.Trigger) bool {
	hasMark := func(c *kernel.Call) bool { return slices.Contains([]string{c.Begins, c.Midway, c.Ends}, t.Mark) }
	return t.Host != "" && slices.ContainsFunc(kernel.Calls, hasMark)
}

// callTriggers returns the calls at which the steps of a plan begin. Finding the statement of each takes a run, so it returns none of more than 8.
func (x *simulation) callTriggers(p faults.Plan) (triggers []faults.Trigger) {
	for _, step := range p.Steps {
		t := faults.OnMark(step.Trigger.Count, step.Trigger.Mark, step.Trigger.Host)
		if isAtCall(t) && !slices.Contains(triggers, t) {
			triggers = append(triggers, t)
		}
	}
	if len(triggers) > 8 || x.monitor.SawLoop() {
		return nil
	}
	return triggers
}

// visitsOf returns the visits of a trigger's server, and the index of the one at which it fires, or -1.
func (x *simulation) visitsOf(sc run.Scenario, p faults.Plan, t faults.Trigger) ([]*visit, int) {
	visits := x.record(sc, moveSteps(p, p, t, never(t))).visits // it must not fire, because a killed process reports no stack
	visits = slices.DeleteFunc(visits, func(v *visit) bool { return v.server != t.Host })
	return visits, slices.IndexFunc(visits, func(v *visit) bool { return v.anchors[t.Mark].trigger == t })
}

// never returns a trigger at the same mark whose count no run reaches.
func never(t faults.Trigger) faults.Trigger { return faults.OnMark(math.MaxInt32, t.Mark, t.Host) }

// moveSteps gives a new trigger to the steps of p that begin at from in the original, of which p is a copy. They keep their delays.
func moveSteps(p, original faults.Plan, from, to faults.Trigger) faults.Plan {
	p.Steps = slices.Clone(p.Steps)
	for i, step := range original.Steps {
		if step.Trigger == from.After(step.Trigger.Delay) {
			p.Steps[i].Trigger = to.After(step.Trigger.Delay)
		}
	}
	return p
}
