package story

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/sim/trace"
)

// entries are those of the record's timeline. It marks the decisive steps of a cause, and the
// final power cut if that tore a page, unless a decisive step did so too.
func (w *watch) entries(c cause) (all []telling) {
	refusal, steps := w.refusal(), c.decisive
	hasExited, needsTear := false, c.isTear
	for _, e := range w.first.Record().Timeline(run.IsServer, steps) {
		t := telling{entry: e, weight: [...]int{1: ofContext, ofFault, ofCrash}[e.Weight()]}
		t.Event = Event{Event: uint64(e.Event), At: e.At, Kind: Crash, Text: e.Text, More: e.More, Lane: e.Names[0], OtherLanes: strings.Join(e.Names[1:], " ")}
		t.lifecycle = e.Kind != trace.Fault && e.Kind != trace.Mark && slices.ContainsFunc(e.Names, w.holdsServer)

		switch e.Kind {
		case trace.Fault:
			if t.Kind = Fault; e.IsEnd {
				t.Kind = Boot
			}
		case trace.Mark:
			t.Kind = Note
		case trace.Exit:
			if t.Kind, t.weight = Refuse, ofRecovery; hasExited {
				t.weight = ofRepeat
			}
			if hasExited = true; w.showsFailure(e.Boot, refusal) {
				t.weight = ofBreach
			}
		case trace.Boot:
			// Other servers have restarted when they accept clients again.
			listens := slices.ContainsFunc(w.run.History.Boots, func(b checkers.Boot) bool { return b.Host == t.Lane })
			if !w.isCustom() || !t.lifecycle || e.Boot.Number == 1 || listens {
				continue
			}
			t.Kind, t.weight = Boot, ofRecovery
		case trace.Panic: // breach tells it
			continue
		}

		if e.Steps != nil && slices.Contains(steps, e.Steps[0]) || e.IsFinal && e.TorePage && needsTear {
			t.Decisive, t.weight, needsTear = true, ofDecisive, needsTear && !e.TorePage
		} else if slices.ContainsFunc(e.Steps, func(step int) bool { return slices.Contains(c.Steps(), step) }) {
			t.weight = ofDecisive
		}
		all = append(all, t)
	}
	return all
}

// holdsServer reports whether a name is that of a server, or of a machine with disks.
func (w *watch) holdsServer(name string) bool {
	if disks, isMachine := w.world.Disks[name]; isMachine {
		return len(disks) > 0
	}
	return run.IsServer(name)
}

// showsFailure reports whether the exit of a boot is what the headline names.
func (w *watch) showsFailure(b *narrative.Boot, refusal *checkers.Exit) bool {
	if w.verdict.Check == "exits" {
		return uint64(b.End.Event) == w.seen
	}
	return w.verdict.Check == "progress" && refusal != nil && b.Process == refusal.Host && b.Number == refusal.Boot
}

// shutdowns are the signals that a user's servers got, and their exits after those.
func (w *watch) shutdowns() (all []telling) {
	for _, n := range w.run.Evidence.Shutdowns() {
		text := fmt.Sprintf("%s %s.", n.Process, strings.TrimSuffix(truncate(n.Log), "."))
		e := Event{Event: uint64(n.Event), At: n.At, Lane: n.Process, Kind: Crash, Text: text}
		all = append(all, telling{Event: e, weight: ofCrash, lifecycle: true})
	}
	return all
}

// boots are recoveries that came to an end.
func (w *watch) boots() (all []telling) {
	lost := false // a boot before has lost the operation that the verdict names
	for i, b := range w.run.History.Boots {
		e := Event{Event: uint64(b.OpenedAt), At: w.first.TimeOf(uint64(b.OpenedAt)), Lane: b.Host, Kind: Boot}
		listenedBefore := slices.ContainsFunc(w.run.History.Boots[:i], func(earlier checkers.Boot) bool { return earlier.Host == b.Host })
		isRestart := listenedBefore || i > 0 && b.Boot > 1
		weight := ofRecovery
		switch {
		case b.Follower && !w.isCustom(): // the servers of a user's cluster all count as followers
			continue
		case !isRestart:
			weight = ofContext
			e.Text = fmt.Sprintf("%s starts accepting clients.", b.Host)
		case b.End == 0:
			e.Text = fmt.Sprintf("%s has restarted.", b.Host)
		default:
			e.Text = fmt.Sprintf("%s finishes recovery; its WAL ends at %v.", b.Host, b.End)
			if lost {
				weight = ofRepeat
			} else if o := w.lostBy(b); o != nil {
				e.More = fmt.Sprintf("The acknowledged commit was at %v.", o.Token)
				weight, lost = ofBreach, true
			}
			if weight != ofBreach && w.isRestartedOften(b) {
				continue
			}
		}
		all = append(all, telling{Event: e, weight: weight, lifecycle: b.Boot > 1 || listenedBefore})
	}
	return all
}

// lostBy is the operation that the verdict names, if it had been acknowledged
// before a boot and lies beyond the log that this found.
func (w *watch) lostBy(b checkers.Boot) *checkers.Op {
	if len(w.guilty) == 0 {
		return nil
	}
	o := w.guilty[0]
	if !o.Writes() || o.Token <= b.End || o.Return >= b.OpenedAt {
		return nil
	}
	return o
}

// isRestartedOften reports whether a server opens three more times between a boot and the failure, as in a crash loop.
func (w *watch) isRestartedOften(b checkers.Boot) bool {
	later := 0
	for _, other := range w.run.History.Boots {
		if other.Host == b.Host && b.OpenedAt < other.OpenedAt && uint64(other.OpenedAt) <= w.seen {
			later++
		}
	}
	return later >= 3
}
