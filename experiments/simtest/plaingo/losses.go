//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/harness/run"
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

	world         *world         // of the latest rerun
	histories     []*vfs.History // of all reruns
	needsLoss     bool           // the plan passes if no power failure loses anything
	isSavedOnExt4 bool           // the syncs that the servers make would save all blamed changes there
	hasFix        bool           // a rerun has confirmed an advised change to the code
}

// libraryWords rewords advice for a library, whose only messages are the results of its calls.
var libraryWords = strings.NewReplacer(
	"the server has sent a message", "a call has returned", "the server's next message", "the next call returned", "the server ", "the library ")

// explainFailure returns the lines of a report that name the calls which have lost the data, a fix if
// reruns confirm one, the strongest promise that holds, and the ways to search on without a fix.
func (x *simulation) explainFailure(sc run.Scenario, failed *run.Traced, maySearch bool) (lines []string) {
	s := &lossSearch{simulation: x, scenario: sc, failed: failed}
	if again, losses := s.run(failed.Plan, vfs.History{}, nil); again != nil && again.Hash == failed.Hash {
		destroyed := s.explainDestruction()
		if lines = s.explainOverwrite(); lines == nil {
			lines = s.explainLosses(losses)
		}
		lines = append(destroyed, lines...)
	}
	if x.Open != nil {
		for i, line := range lines {
			lines[i] = libraryWords.Replace(line)
		}
	}
	return append(lines, s.explainOptions(maySearch && !x.scripted)...)
}

// explainOverwrite names a call that overwrites files in place, if the plan passes when it replaces them atomically.
func (s *lossSearch) explainOverwrite() []string {
	// A shrunk plan may write each file only once, so a workload on few keys shows which calls overwrite.
	p := s.failed.Plan.WithSteps(nil)
	p.Config = slices.DeleteFunc(slices.Clone(p.Config), func(kv faults.KV) bool { return slices.Contains(ownSettings(), kv.Key) })
	p.Params = []faults.KV{{Key: "clients", Value: "1"}, {Key: "ops", Value: "30"}, {Key: "keys", Value: "2"}}
	s.run(p, vfs.History{}, nil)

	tried := map[string]bool{}
	for _, h := range s.histories {
		for _, c := range h.Overwrites {
			line := lineOf(c.Stack)
			atomic := vfs.History{IsAtomic: func(stack string) bool { return lineOf(stack) == line }}
			if !tried[line] && s.passes(s.failed.Plan, atomic, (*vfs.History).SettleOverwrites) {
				s.hasFix = true
				return []string{
					fmt.Sprintf("overwrite: %s truncates a file and writes it again. A crash in between loses both versions.", line),
					"  fix: write a temporary file, fsync it, rename it, and fsync the directory. The plan passes with the effect of that.",
				}
			}
			tried[line] = true
		}
	}
	return nil
}

// explainLosses names the lost changes, their stacks and the missing syncs.
// It returns no lines if the failure also happens when nothing is lost.
func (s *lossSearch) explainLosses(all []loss) (lines []string) {
	if len(all) == 0 || s.failsWhenLosing(nil) {
		return nil
	}

	s.needsLoss = true
	losses := onePerStack(all, run.ShownAt(s.failed))

	// This order tries creations before renames. Syncing a temporary file's creation also saves its earlier renames, which would look harmless.
	slices.SortStableFunc(losses, func(a, b loss) int { return strings.Compare(a.What, b.What) })
	complete := s.narrow(losses)
	if s.blameSharedBlocks(losses) {
		complete = false
	}
	isHarmless := func(l loss) bool { return slices.Contains(s.harmless, l.Stack) }
	if losses = slices.DeleteFunc(losses, isHarmless); len(losses) == 0 {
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
	lines = append(lines, summary, s.judgeExt4(slices.DeleteFunc(all, isHarmless)))

	if s.Durability != DurabilityFull {
		lines = append(lines, "note: this Durability allows lost writes, so a sync may only hide the bug; check how the server recovers")
	}
	return lines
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
		sameLine := func(b loss) bool { return lineOf(b.Stack) == lineOf(l.Stack) }
		if slices.ContainsFunc(blamed, shares) && !slices.ContainsFunc(blamed, sameLine) {
			s.harmless = slices.DeleteFunc(s.harmless, func(stack string) bool { return stack == l.Stack })
		}
	}
	return len(s.harmless) < before
}

// failsWhenLosing reports whether the plan still fails if only the changes of these stacks can be lost.
func (s *lossSearch) failsWhenLosing(stacks []string) bool {
	s.tries++
	return !s.passes(s.failed.Plan, vfs.History{}, func(h *vfs.History, d *simdisk.Disk) {
		h.Persist(d, func(stack string) bool { return !slices.Contains(stacks, stack) })
	})
}

func (s *lossSearch) passes(p faults.Plan, history vfs.History, beforePowerFailure func(*vfs.History, *simdisk.Disk)) bool {
	m, _ := s.run(p, history, beforePowerFailure)
	return m != nil && m.Worst().Green()
}

// run returns the result of a plan, or nil after an error, and all that the servers lost. Each server gets a copy of the history.
func (s *lossSearch) run(p faults.Plan, history vfs.History, beforePowerFailure func(*vfs.History, *simdisk.Disk)) (m *run.Traced, losses []loss) {
	servers := map[string]*server{} // by machine
	adopt := func(started *world) {
		s.world = started
		for _, each := range started.servers {
			each.history = new(history)
			s.histories = append(s.histories, each.history)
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
				for _, l := range victim.history.TakeLosses(s.world.diskOf(victim), crash.Report) {
					losses = append(losses, loss{Loss: l, server: victim.name, event: powerFailure, at: crash.At})
				}
			}
		}

		if e.Kind == trace.PowerOff {
			powerFailure = e.N
			if victim := servers[simulated.Machines()[e.A]]; victim != nil && beforePowerFailure != nil {
				beforePowerFailure(victim.history, s.world.diskOf(victim))
			}
		}
	}

	m, err := s.rerun(s.scenario, p, run.Options{Trace: observe}, adopt)
	if err != nil {
		return nil, nil
	}
	return m, losses
}

// lineOf returns the innermost call of the program's own code.
func lineOf(stack string) string {
	if calls := kernel.OwnCalls(stack); len(calls) > 0 {
		return calls[0]
	}
	return stack
}

func (l loss) describe() []string {
	lines := []string{fmt.Sprintf("lost: the %s on %s, in the power failure at event %d", l.What, l.server, l.event)}
	if l.repeats > 0 {
		lines[0] += fmt.Sprintf(" (the first of %d unsynced changes from this call)", l.repeats+1)
	}
	return append(lines, describeStack(l.Stack)...)
}

func describeStack(stack string) (lines []string) {
	for _, call := range kernel.OwnCalls(stack) {
		lines = append(lines, "    in "+call)
	}
	return lines
}

// isEverSynced reports whether the server syncs the changes of a lost call in any rerun. If it has not so far, the power
// may have failed just before its first such sync, so the plan runs once more without that failure and the later faults.
func (s *lossSearch) isEverSynced(l loss) bool {
	synced := func(h *vfs.History) bool { return h.WasSynced(&l.Change) }
	if slices.ContainsFunc(s.histories, synced) {
		return true
	}

	p := s.failed.Plan
	for i, effect := range slices.Backward(s.failed.Effects[:len(p.Steps)]) {
		if effect.At >= l.at && len(p.Steps[i].Action.Kinds()) > 0 {
			p = p.Removed(i)
		}
	}
	if len(p.Steps) < len(s.failed.Plan.Steps) {
		s.run(p, vfs.History{}, nil)
	}
	return slices.ContainsFunc(s.histories, synced)
}

// advice names the missing sync, or says why adding one would not help.
func (s *lossSearch) advice(l loss) string {
	const tooEarly = "Either the server relies on the change before then, or its recovery cannot handle the loss."
	switch {
	case l.State == vfs.SyncFailed:
		return fmt.Sprintf("failed sync: the %s returned an error. The change stayed visible, but was not on disk.", l.Sync)
	case l.IsRenamed: // a sync that follows the rename is too late, whenever it comes
	case l.State == vfs.SyncBegun:
		return fmt.Sprintf("unfinished sync: the %s had not returned. %s", l.Sync, tooEarly)
	case !(l.IsName && l.Answered) && s.isEverSynced(l): // other calls sync a directory too, which says nothing about this one
		return fmt.Sprintf("late sync: the %s had not begun, although the server syncs such changes at other times. %s", l.Sync, tooEarly)
	case l.OvertakenBy == "" && !l.Answered:
		return fmt.Sprintf("no sync yet: the power failed before an %s, and before the server's next message. %s", l.Sync, tooEarly)
	}

	// The other blamed changes get advice of their own, so this rerun does not lose them.
	syncOthers := func(h *vfs.History, d *simdisk.Disk) {
		h.Persist(d, func(stack string) bool { return stack != l.Stack && !slices.Contains(s.harmless, stack) })
	}

	// A sync that the user adds after this line runs for all of the line's callers.
	lines := map[string]string{l.Stack: lineOf(l.Stack)} // the rerun asks about every change at each step, and lineOf is slow
	hasSameLine := func(stack string) bool {
		if lines[stack] == "" {
			lines[stack] = lineOf(stack)
		}
		return lines[stack] == lines[l.Stack]
	}
	if !s.passes(s.failed.Plan, vfs.History{IsSynced: hasSameLine}, syncOthers) {
		return fmt.Sprintf("no fix found: a rerun with an %s after this call did not pass. The power can fail before that sync.", l.Sync)
	}

	s.hasFix = true
	if l.OvertakenBy != "" {
		return fmt.Sprintf("missing sync: %s, right after this call and before the %s, which persisted", l.Sync, l.OvertakenBy)
	}
	return fmt.Sprintf("missing sync: %s, right after this call and before the server relies on the change", l.Sync)
}
