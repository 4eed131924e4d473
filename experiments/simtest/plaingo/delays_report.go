//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
	"tornpage/internal/format"
)

const (
	mostDelayReruns    = 8 // to find the delays on which a failure depends
	mostUnprovenDelays = 3 // that are shown if no single one is known to matter
	mostShownFunctions = 6 // that ran during one delay
)

// explainSteps returns the lines of a report that say where in the source the faults and delays of a plan struck.
// It also returns the events at which those delays began.
func (x *simulation) explainSteps(sc run.Scenario, failed *run.Traced) (lines []string, delayEvents []uint64) {
	for _, t := range x.callTriggers(failed.Plan) {
		if visits, i := x.visitsOf(sc, failed.Plan, t); i >= 0 && visits[i].Site != "" {
			when := "after the call in"
			if slices.ContainsFunc(failed.Plan.Steps, func(s faults.Step) bool { return s.Trigger == t }) {
				when = "in"
			}
			lines = append(lines, fmt.Sprintf("call: the fault %q strikes %s %s", t, when, visits[i].Site))
		}
	}

	delays, delayEvents := x.explainDelays(sc, failed)
	for i, step := range failed.Plan.Steps {
		if c, ok := step.Action.(faults.Call); ok && len(lines) > 0 && (c.Faults.Pause || c.Faults.Stall) {
			delayEvents = append(delayEvents, failed.Effects[i].Event)
		}
	}
	return append(lines, delays...), delayEvents
}

// explainDelays returns the lines of a report that name each delay without which the plan passes, and what ran meanwhile.
func (x *simulation) explainDelays(sc run.Scenario, failed *run.Traced) (lines []string, events []uint64) {
	if hasRandomDelays(failed.Plan) {
		return []string{"delay: goroutines are delayed at random in this plan; if shrinking does not name the decisive one, try another failing seed"}, nil
	}
	if !slices.ContainsFunc(failed.Plan.Steps, isDelay) {
		return nil, nil
	}

	// Watching moves a run a little, so the events come from a run without it.
	var exact, watched *world
	_, err := x.rerun(sc, failed.Plan, run.Options{}, func(w *world) { exact = w })
	if err == nil {
		_, err = x.rerun(sc, failed.Plan, run.Options{}, func(w *world) { watched, w.watchesDelays = w, true })
	}
	if err != nil {
		return nil, nil
	}

	isCandidate := func(h *heldStatement) bool { return h.step >= 0 && h.event <= run.ShownAt(failed) }
	candidates := slices.DeleteFunc(exact.heldStatements, func(h *heldStatement) bool { return !isCandidate(h) })
	reruns := rerun.Of(context.Background(), sc, failed)
	passes := func(p faults.Plan) bool {
		outcome := reruns.Outcome(p) // a delay is aimed at one seed's schedule, and means nothing in another
		return outcome != nil && !rerun.Fails(outcome)
	}

	// Among many delays, a rerun without one would pass merely because it has another schedule.
	shown, proof := []*heldStatement(nil), "; the plan passes without that"
	if len(candidates) <= mostDelayReruns {
		shown = slices.DeleteFunc(slices.Clone(candidates), func(h *heldStatement) bool { return !passes(failed.Plan.Removed(h.step)) })
	}
	if len(shown) == 0 && passes(failed.Plan.WithSteps(slices.DeleteFunc(slices.Clone(failed.Plan.Steps), isDelay))) {
		shown, proof = candidates[max(0, len(candidates)-mostUnprovenDelays):], ""
		lines = append(lines, fmt.Sprintf("delay: the plan passes without its %s; the last ones follow, and more shrinking may show which matter",
			format.Plural(len(candidates), "delay")))
	}

	for _, h := range shown {
		events = append(events, h.event)
		lines = append(lines, fmt.Sprintf("delay: a goroutine of %s waits for %v before %s, from event %d%s", h.server, h.length, h.Place, h.event, proof))
		if i := slices.IndexFunc(watched.heldStatements, func(w *heldStatement) bool { return w.step == h.step }); i >= 0 {
			lines = append(lines, describeHeld(watched.heldStatements[i])...)
		}
	}
	return lines, events
}

func isDelay(s faults.Step) bool {
	_, ok := s.Action.(faults.StatementDelay)
	return ok
}

// describeHeld returns the stack of a held goroutine, and the functions that the other goroutines ran meanwhile.
func describeHeld(h *heldStatement) (lines []string) {
	for _, call := range h.Calls {
		lines = append(lines, "    in "+call)
	}
	switch {
	case !h.resumed:
		return append(lines, "  meanwhile: the process ended")
	case len(h.Meanwhile) == 0:
		return append(lines, "  meanwhile: "+h.server+" ran no other statement that can be delayed")
	}

	// A large program runs hundreds of functions. Those near the held statement most likely share its data.
	ran := byFunction(h.Meanwhile)
	file, _ := splitPlace(h.Place)
	distance := func(f functionPasses) int {
		return slices.Index([]bool{f.file == file, path.Dir(f.file) == path.Dir(file), true}, true)
	}
	slices.SortStableFunc(ran, func(a, b functionPasses) int { return distance(a) - distance(b) })

	for _, f := range ran[:min(len(ran), mostShownFunctions)] {
		lines = append(lines, "  meanwhile: "+f.String())
	}
	if more := len(ran) - mostShownFunctions; more > 0 {
		lines = append(lines, "  meanwhile: "+format.Plural(more, "more function"))
	}
	return lines
}

// functionPasses are the statements of one function that ran during a delay.
type functionPasses struct {
	function, file string
	lines          []int
}

func (f functionPasses) String() string {
	text := fmt.Sprintf("%s at %s:%d", path.Base(f.function), path.Base(f.file), slices.Min(f.lines))
	if last := slices.Max(f.lines); last > slices.Min(f.lines) {
		text += fmt.Sprint("-", last)
	}
	return text
}

// byFunction groups passes, in the order in which their functions ran.
func byFunction(passes []kernel.Pass) (all []functionPasses) {
	slices.SortStableFunc(passes, func(a, b kernel.Pass) int { return cmp.Compare(a.At, b.At) })
	for _, pass := range passes {
		file, line := splitPlace(pass.Place)
		i := slices.IndexFunc(all, func(f functionPasses) bool { return f.function == pass.Function })
		if i < 0 {
			i, all = len(all), append(all, functionPasses{function: pass.Function, file: file})
		}
		all[i].lines = append(all[i].lines, line)
	}
	return all
}

// splitPlace takes "raft/node.go:42" apart. A column may follow.
func splitPlace(place string) (file string, line int) {
	file, position, _ := strings.Cut(place, ":")
	number, _, _ := strings.Cut(position, ":")
	line, _ = strconv.Atoi(number)
	return file, line
}
