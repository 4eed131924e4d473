package story

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
	"tornpage/sim/trace"
)

// harm is what the plan did. It leaves out faults that affected nothing.
func (w *watch) harm() (all []telling) {
	idle := map[string]bool{} // by slot
	for _, a := range w.acts.all {
		t := telling{weight: weights[a.rank], rank: a.rank, plural: a.plural, target: a.target, Event: Event{
			Event: a.event, At: a.at, Lane: a.lane, Kind: Fault, Text: a.text,
		}}
		if a.over {
			t.weight, t.rank, t.Kind = ofContext, 0, Boot
		} else if a.step > 0 && a.step <= len(w.run.Effects) && w.run.Effects[a.step-1].At == a.at { // else an overlapping fault has ended
			t.step, idle[a.slot] = a.step, w.run.Effects[a.step-1].Hits == 0
		}
		if !idle[a.slot] {
			all = append(all, t)
		}
	}

	// Only the last of equal faults keeps its weight. The others would displace the crashes of a large plan.
	for i := range all {
		if slices.ContainsFunc(all[i+1:], func(later telling) bool { return later.Text == all[i].Text }) {
			all[i].weight = min(all[i].weight, ofFault)
		}
	}
	return all
}

// ends are how processes died, and how they came back.
func (w *watch) ends() (all []telling) {
	record := w.first.Record()
	refused, refusal := 0, w.refusal()
	for _, l := range w.lives {
		t := telling{Event: Event{Event: uint64(l.Event), At: l.At, Lane: l.Name, Kind: Crash}}
		t.Text, t.More = record.Describe(l, w.reason)
		t.lifecycle = run.IsServer(l.Name) && (l.Cut == nil || len(l.Cut.Disks) > 0)

		switch l.Kind {
		case trace.PowerOff:
			if l.Cut.Final {
				continue
			}
			t.weight, t.rank, t.step = ofIdle, rankIdle, l.Step
			t.plural, t.target = "TARGETS lose power.", l.Name
			if t.losses = record.LossesOf(*l.Cut); t.losses.String() != "" {
				t.weight, t.rank, t.tore = ofCrash, rankPower, t.losses.TornPages > 0
			}
		case trace.Kill:
			t.weight, t.rank, t.step = ofCrash, rankKill, l.Step
			if isClient(l.Name) {
				t.weight = ofIdle
			}
			if _, t.tore = record.TornByKill(l.Boot); t.More == "" {
				t.plural, t.target = "TARGETS are killed; their files and the OS page cache survive.", l.Name
			}
		case trace.Exit:
			t.weight, t.Kind = ofRecovery, Refuse
			if refused++; refused > 1 {
				t.weight = ofRepeat
			}
			if refusal != nil && w.verdict.Check == "progress" && l.Name == refusal.Host && l.Boot.Number == refusal.Boot {
				t.weight = ofBreach // the headline names it
			}
		case trace.Boot:
			// Other servers have restarted when they accept clients again.
			listens := slices.ContainsFunc(w.run.History.Boots, func(b checkers.Boot) bool { return b.Host == l.Name })
			if !w.isCustom() || !run.IsServer(l.Name) || l.Boot.Number == 1 || listens {
				continue
			}
			t.weight, t.Kind = ofRecovery, Boot
		default:
			continue
		}
		all = append(all, t)
	}

	for _, z := range w.zeroed {
		e := Event{Event: z.event, At: z.at, Lane: z.process, Kind: Refuse, Text: z.process + " replaces a damaged page with zeros; its rows are lost."}
		if z.repeats > 0 {
			e.More = fmt.Sprintf("This repeats %s.", format.Plural(z.repeats, "time"))
		}
		all = append(all, telling{Event: e, weight: ofCrash, lifecycle: true})
	}
	return slices.Concat(all, w.shutdowns(), w.finalCut(), w.boots())
}

// shutdowns are the signals that a user's servers got, and their exits after those.
func (w *watch) shutdowns() (all []telling) {
	for _, n := range w.run.Evidence.Shutdowns() {
		text := fmt.Sprintf("%s %s.", n.Process, strings.TrimSuffix(truncate(n.Log), "."))
		e := Event{Event: uint64(n.Event), At: n.At, Lane: n.Process, Kind: Crash, Text: text}
		all = append(all, telling{Event: e, weight: ofCrash, target: text, lifecycle: true})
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

func verb(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}
