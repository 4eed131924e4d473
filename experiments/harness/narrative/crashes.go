package narrative

import (
	"cmp"
	"errors"
	"slices"

	"tornpage/checkers"
	"tornpage/faults"
	"tornpage/sim/trace"
)

// Transition is one entry of a timeline: a process starts or ends, or a machine loses power.
type Transition struct {
	Instant
	Kind    trace.Kind // Boot, Kill, Exit, Panic or PowerOff
	Name    string     // of the process or the machine
	Step    int        // that caused it, from 1; 0: none
	Boot    *Boot      // nil for a power cut
	Cut     *PowerCut  // nil for a process
	Repeats int        // further starts that ended with the same exit, and have no transitions
}

// Transitions returns the run's timeline in order, with each crash loop as a single exit.
// Only servers' exits are listed, because the other processes exit when their work is done.
func (r *Record) Transitions(isServer func(process string) bool) (all []Transition) {
	lastExit := map[string]int{} // by process: the index in all, if its latest boot has exited
	for i := range r.Boots {
		b := &r.Boots[i]
		if exit, exited := lastExit[b.Process]; exited && r.repeatsExit(all[exit].Boot, b) {
			all[exit].Repeats++
			continue
		}
		delete(lastExit, b.Process)

		all = append(all, Transition{Instant: b.Start, Kind: trace.Boot, Name: b.Process, Boot: b})
		if b.EndedBy == trace.Exit && isServer(b.Process) {
			lastExit[b.Process] = len(all)
		} else if b.EndedBy != trace.Kill && b.EndedBy != trace.Panic {
			continue
		}
		all = append(all, Transition{Instant: b.End, Kind: b.EndedBy, Name: b.Process, Step: b.Step, Boot: b})
	}

	for i := range r.PowerCuts {
		cut := &r.PowerCuts[i]
		all = append(all, Transition{Instant: cut.Instant, Kind: trace.PowerOff, Name: cut.Machine, Step: cut.Step, Cut: cut})
	}
	slices.SortFunc(all, func(a, b Transition) int { return cmp.Compare(a.Event, b.Event) })
	return all
}

// repeatsExit reports whether a later boot exited as the first one did, with no power cut and no commit of the server in between.
func (r *Record) repeatsExit(first, later *Boot) bool {
	from, to := first.End.Event, later.End.Event
	lostPower := func(cut PowerCut) bool { return cut.Machine == first.Machine && from < cut.Event && cut.Event < to }
	served := func(op checkers.Op) bool {
		if op.Outcome != checkers.Committed || op.Call < from || op.Return > to {
			return false
		}
		server, _ := r.Evidence.ServerOf(&op)
		return server == first.Process
	}

	return later.EndedBy == trace.Exit && !errors.Is(later.Reason, faults.ErrShutDown) && later.ExitReason() == first.ExitReason() &&
		!slices.ContainsFunc(r.PowerCuts, lostPower) && !slices.ContainsFunc(r.History.Ops, served)
}

// ExitReason returns the text of Reason, or "".
func (b *Boot) ExitReason() string {
	if b.Reason == nil {
		return ""
	}
	return b.Reason.Error()
}
