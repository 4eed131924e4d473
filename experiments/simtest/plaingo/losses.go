//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/internal/run"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/sim"
	"tornpage/sim/simdisk"
	"tornpage/sim/trace"
)

const (
	mostLossReruns  = 12 // to find the losses on which a failure depends
	mostShownLosses = 3
)

// loss is a change that a server has lost in a power failure.
type loss struct {
	vfs.Loss
	server  string
	event   uint64        // of the power failure
	at      time.Duration // of the power failure
	repeats int           // further changes with this stack in that power failure
}

// lossSearch finds the calls whose lost changes a failure needs. It reruns the plan, and
// syncs the changes of some calls just before each power failure. A stack identifies a call.
type lossSearch struct {
	*simulation
	scenario run.Scenario
	failed   *run.Traced

	harmless []string // stacks whose changes can all be lost without the failure
	tries    int

	histories map[string][]*vfs.History // of all reruns, by server
}

// explainLosses returns the lines of a report that name the lost changes, their stacks and the missing syncs.
// It returns none if the failure also happens when nothing is lost.
func (x *simulation) explainLosses(sc run.Scenario, failed *run.Traced) (lines []string) {
	if !slices.ContainsFunc(failed.Crashes, lostAnything) || x.monitor.SawLoop() {
		return nil
	}

	s := &lossSearch{simulation: x, scenario: sc, failed: failed, histories: map[string][]*vfs.History{}}
	again, losses := s.run(failed.Plan, func(*vfs.History, *simdisk.Disk) {})
	if again == nil || again.Hash != failed.Hash || len(losses) == 0 || s.failsWhenLosing(nil) {
		return nil
	}

	losses = onePerStack(losses, run.ShownAt(failed))
	complete := s.narrow(losses)
	if s.blameSharedBlocks(losses) {
		complete = false
	}
	losses = slices.DeleteFunc(losses, func(l loss) bool { return slices.Contains(s.harmless, l.Stack) })
	if len(losses) == 0 {
		return nil
	}

	for _, l := range losses[:min(len(losses), mostShownLosses)] {
		lines = append(lines, l.describe()...)
		lines = append(lines, "  "+s.advice(l))
	}
	if more := len(losses) - mostShownLosses; more > 0 {
		lines = append(lines, "lost: the changes of "+format.Plural(more, "more call"))
	}
	summary := "rerun: the plan passes if that is synced just before the power fails"
	if !complete {
		summary += "; some of these calls may be harmless"
	}
	lines = append(lines, summary, s.tryExt4(losses))

	if x.Durability != DurabilityFull {
		lines = append(lines, "note: this Durability allows lost writes, so a sync may only hide the bug; check how the server recovers")
	}
	return lines
}

func lostAnything(c sim.Crash) bool {
	return len(c.Undone) > 0 || slices.ContainsFunc(c.Files, vfs.LostData)
}

// onePerStack keeps, for each stack, the first change in the last power failure that lost one.
// It prefers those before the violation, because later ones cannot have caused it.
func onePerStack(losses []loss, violation uint64) (kept []loss) {
	for _, l := range losses {
		i := slices.IndexFunc(kept, func(other loss) bool { return other.Stack == l.Stack })
		switch {
		case i < 0:
			kept = append(kept, l)
		case l.event == kept[i].event:
			kept[i].repeats++
		case l.event <= violation:
			kept[i] = l
		}
	}
	return kept
}

// narrow bisects losses that together cause the failure, and notes the harmless ones.
// It returns false if it has run out of reruns.
func (s *lossSearch) narrow(losses []loss) (complete bool) {
	if len(losses) == 1 {
		return true
	}

	for _, half := range [][]loss{losses[:len(losses)/2], losses[len(losses)/2:]} {
		if s.tries >= mostLossReruns {
			return false
		}

		stacks := slices.Clone(s.harmless)
		for _, l := range half {
			stacks = append(stacks, l.Stack)
		}
		if !s.failsWhenLosing(stacks) {
			s.harmless = stacks
		} else if !s.narrow(half) {
			return false
		}
	}
	return true
}

// blameSharedBlocks also blames a write from another line that shares a block with a blamed one, because
// the reruns could not lose it alone. It reports whether there was any.
func (s *lossSearch) blameSharedBlocks(losses []loss) bool {
	blamed := slices.DeleteFunc(slices.Clone(losses), func(l loss) bool { return slices.Contains(s.harmless, l.Stack) })
	before := len(s.harmless)

	for _, l := range losses {
		shares := func(b loss) bool { return b.event == l.event && b.SharesBlock(&l.Change) }
		sameLine := func(b loss) bool { return b.line() == l.line() }
		if slices.ContainsFunc(blamed, shares) && !slices.ContainsFunc(blamed, sameLine) {
			s.harmless = slices.DeleteFunc(s.harmless, func(stack string) bool { return stack == l.Stack })
		}
	}
	return len(s.harmless) < before
}

// failsWhenLosing reports whether the plan still fails if only the changes of these stacks can be lost.
func (s *lossSearch) failsWhenLosing(stacks []string) bool {
	s.tries++
	m, _ := s.run(s.failed.Plan, func(h *vfs.History, d *simdisk.Disk) {
		h.Persist(d, func(stack string) bool { return !slices.Contains(stacks, stack) })
	})
	return m == nil || !m.Worst().Green()
}

// run returns the result of a plan, or nil after an error, and all that the servers lost.
func (s *lossSearch) run(p faults.Plan, beforePowerFailure func(*vfs.History, *simdisk.Disk)) (m *run.Traced, losses []loss) {
	var w *world
	servers := map[string]*server{} // by machine
	adopt := func(started *world) {
		w = started
		for _, each := range w.servers {
			each.history = &vfs.History{}
			s.histories[each.name] = append(s.histories[each.name], each.history)
			servers[machineOf(each.name)] = each
		}
	}

	var seen int
	var powerFailure uint64
	observe := func(simulated *sim.World, e *trace.Event) {
		// A disk's report appears after its event, so the next event is the first to see it.
		for _, crash := range simulated.Crashes()[seen:] {
			seen++
			if victim := servers[crash.Machine]; victim != nil {
				for _, l := range victim.history.TakeLosses(w.diskOf(victim), crash.Report) {
					losses = append(losses, loss{Loss: l, server: victim.name, event: powerFailure, at: crash.At})
				}
			}
		}

		if e.Kind == trace.PowerOff {
			powerFailure = e.N
			if victim := servers[simulated.Machines()[e.A]]; victim != nil {
				beforePowerFailure(victim.history, w.diskOf(victim))
			}
		}
	}

	m, err := s.rerun(s.scenario, p, run.Options{Trace: observe}, adopt)
	if err != nil {
		return nil, nil
	}
	return m, losses
}

// line returns the innermost call of the program's own code.
func (l loss) line() string {
	if calls := kernel.OwnCalls(l.Stack); len(calls) > 0 {
		return calls[0]
	}
	return l.Stack
}

func (l loss) describe() []string {
	lines := []string{fmt.Sprintf("lost: the %s on %s, in the power failure at event %d", l.What, l.server, l.event)}
	if l.repeats > 0 {
		lines[0] += fmt.Sprintf(" (the first of %d unsynced changes from this call)", l.repeats+1)
	}
	for _, call := range kernel.OwnCalls(l.Stack) {
		lines = append(lines, "    in "+call)
	}
	return lines
}

// isEverSynced reports whether the server syncs the changes of a lost call in any rerun. If it has not so far, the power
// may have failed just before its first such sync, so the plan runs once more without that failure and the later faults.
func (s *lossSearch) isEverSynced(l loss) bool {
	synced := func(h *vfs.History) bool { return h.WasSynced(&l.Change) }
	if slices.ContainsFunc(s.histories[l.server], synced) {
		return true
	}

	p := s.failed.Plan
	for i, effect := range slices.Backward(s.failed.Effects[:len(p.Steps)]) {
		if effect.At >= l.at && len(p.Steps[i].Action.Kinds()) > 0 {
			p = p.Removed(i)
		}
	}
	if len(p.Steps) < len(s.failed.Plan.Steps) {
		s.run(p, func(*vfs.History, *simdisk.Disk) {})
	}
	return slices.ContainsFunc(s.histories[l.server], synced)
}

// advice names the missing sync, or says why adding one would not help.
func (s *lossSearch) advice(l loss) string {
	const tooEarly = "Either the server relies on the change before then, or its recovery cannot handle the loss."
	switch {
	case l.State == vfs.SyncFailed:
		return fmt.Sprintf("failed sync: the %s returned an error. The change stayed visible, but was not on disk.", l.Sync)
	case l.State == vfs.SyncBegun:
		return fmt.Sprintf("unfinished sync: the %s had not returned. %s", l.Sync, tooEarly)
	case s.isEverSynced(l):
		return fmt.Sprintf("late sync: the %s had not begun, although the server syncs such changes at other times. %s", l.Sync, tooEarly)
	case l.OvertakenBy != "":
		return fmt.Sprintf("missing sync: %s, after this call and before the %s, which persisted", l.Sync, l.OvertakenBy)
	case l.Answered:
		return fmt.Sprintf("missing sync: %s, after this call and before the server relies on the change", l.Sync)
	}
	return fmt.Sprintf("no sync yet: the power failed before an %s, and before the server's next message. %s", l.Sync, tooEarly)
}
