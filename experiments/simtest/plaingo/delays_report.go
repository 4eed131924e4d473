//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments/internal/run"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
	"tornpage/internal/format"
)

const (
	mostDelayReruns    = 8 // to find the delays on which a failure depends
	mostUnprovenDelays = 3 // that are shown if more than that are left
	mostShownFunctions = 6 // that ran during one delay
)

// explainDelays returns the lines of a report that name each delay without which the plan passes, and what ran meanwhile.
func (x *simulation) explainDelays(sc run.Scenario, failed *run.Traced) (lines []string) {
	if !slices.ContainsFunc(failed.Plan.Steps, isDelay) || x.monitor.SawLoop() {
		return nil
	}

	// Watching moves a run a little, so the events come from a run without it.
	var exact, watched *world
	_, err := x.rerun(sc, failed.Plan, run.Options{}, func(w *world) { exact = w })
	if err == nil {
		_, err = x.rerun(sc, failed.Plan, run.Options{}, func(w *world) { watched, w.watchesDelays = w, true })
	}
	if err != nil {
		return nil
	}

	isCandidate := func(h *heldStatement) bool { return h.step >= 0 && h.event <= run.ShownAt(failed) }
	candidates := slices.DeleteFunc(exact.heldStatements, func(h *heldStatement) bool { return !isCandidate(h) })
	left := len(candidates)
	if left > mostDelayReruns { // a rerun without one of them would pass merely because it has another schedule
		candidates = candidates[left-mostUnprovenDelays:]
		lines = append(lines, fmt.Sprintf("delay: %d delays are too many to tell which matter; these are the last", left))
	}

	for _, h := range candidates {
		text := fmt.Sprintf("delay: a goroutine of %s waits for %v before %s, from event %d", h.server, h.length, h.Place, h.event)
		if left <= mostDelayReruns {
			if without, err := sc.Trace(failed.Plan.Removed(h.step), run.Options{}); err != nil || !without.Worst().Green() {
				continue
			}
			text += "; the plan passes without that"
		}

		lines = append(lines, text)
		if i := slices.IndexFunc(watched.heldStatements, func(w *heldStatement) bool { return w.step == h.step }); i >= 0 {
			lines = append(lines, describeHeld(watched.heldStatements[i])...)
		}
	}
	return lines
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
	case h.endEvent == 0:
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
