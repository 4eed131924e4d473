package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/internal/run"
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
	refused, refusal := 0, w.refusal()
	for i := range w.lives {
		l := &w.lives[i]
		t := telling{Event: Event{Event: l.event, At: l.at, Lane: l.who, Kind: Crash}}
		switch l.kind {
		case trace.PowerOff:
			w.powerOff(l, &t)
		case trace.Kill:
			t.weight, t.rank, t.step = ofCrash, rankKill, l.step
			if isClient(l.who) {
				t.weight = ofIdle
			}
			t.Text = fmt.Sprintf("%s is killed; its files and the OS page cache survive.", l.who)
			t.plural, t.target = "TARGETS are killed; their files and the OS page cache survive.", l.who
		case trace.Exit:
			t.weight, t.Kind = ofRecovery, Refuse
			if refused++; refused > 1 {
				t.weight = ofRepeat
			}
			if refusal != nil && w.verdict.Check == "progress" && l.who == refusal.Host && l.boot == refusal.Boot {
				t.weight = ofBreach // the headline names it
			}
			t.Text = fmt.Sprintf("%s exits: %s.", l.who, strings.TrimSuffix(cmp.Or(w.reason(l.reason), "its boot function returned"), "."))
			if l.more == 1 {
				t.More = "The next start fails the same way."
			} else if l.more > 1 {
				t.More = fmt.Sprintf("The next %s starts fail the same way.", format.Count(l.more))
			}
		case trace.Boot:
			// Other servers have restarted when they accept clients again.
			listens := slices.ContainsFunc(w.run.History.Boots, func(b checkers.Boot) bool { return b.Host == l.who })
			if w.isCustom() && run.IsServer(l.who) && l.boot > 1 && !listens {
				t.weight, t.Kind, t.Text = ofRecovery, Boot, fmt.Sprintf("%s starts again.", l.who)
			}
		case trace.Mark:
			t.weight, t.Kind = ofCrash, Refuse
			t.Text = fmt.Sprintf("%s replaces a damaged page with zeros; its rows are lost.", l.who)
			if l.more > 0 {
				t.More = fmt.Sprintf("This repeats %s.", format.Plural(l.more, "time"))
			}
		}
		if t.Text != "" {
			t.lifecycle = run.IsServer(l.who) && (l.kind != trace.PowerOff || w.hasDisks(l.who))
			all = append(all, t)
		}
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

// powerOff describes a loss of power other than the final power cut.
func (w *watch) powerOff(l *life, t *telling) {
	if w.isFinalCut(l) {
		return
	}
	t.weight, t.rank, t.step = ofIdle, rankIdle, l.step
	t.Text = fmt.Sprintf("%s loses power.", l.who)
	t.plural, t.target = "TARGETS lose power.", l.who
	t.losses = w.lossesOf(l.who, l.at)
	if t.losses.String() != "" {
		t.weight, t.rank, t.tore = ofCrash, rankPower, t.losses.tornPages > 0
	} else if w.hasDisks(l.who) {
		t.More = "No writes were lost."
	}
}

// isFinalCut reports whether a loss of power is part of the final power cut. A step of the plan
// can still cut the power later, at a mark that only the recovery reaches.
func (w *watch) isFinalCut(l *life) bool {
	return w.inFinalCut(l.event) && (l.step == 0 || !w.inFinalCut(w.first.Effects[l.step-1].Event))
}

// inFinalCut reports whether an event follows the start of the final power cut.
func (w *watch) inFinalCut(event uint64) bool {
	cut := w.first.FinalEvent
	return cut != 0 && event > cut
}

// boots are recoveries that came to an end.
func (w *watch) boots() (all []telling) {
	lost := false // a boot before has lost the operation that the verdict names
	for i, b := range w.run.History.Boots {
		e := Event{Event: uint64(b.OpenedAt), At: w.timeOf(uint64(b.OpenedAt)), Lane: b.Host, Kind: Boot}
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

// losses is what a power failure did to some disks.
type losses struct {
	sectors, tornPages, directoryChanges int
	disks                                []string // that lost sectors
	files, changes                       []string // the names, of a user's engine only
}

func (a losses) plus(b losses) losses {
	return losses{
		a.sectors + b.sectors, a.tornPages + b.tornPages, a.directoryChanges + b.directoryChanges,
		slices.Concat(a.disks, b.disks), slices.Concat(a.files, b.files), slices.Concat(a.changes, b.changes),
	}
}

// lossesOf returns what a machine lost in the power failure at a time.
func (w *watch) lossesOf(machine string, at time.Duration) (l losses) {
	for i := range w.run.Crashes {
		c := &w.run.Crashes[i]
		if c.Machine != machine || c.At != at {
			continue
		}
		l.directoryChanges += c.NamesAtRisk - c.NamesKept
		before := l.sectors
		for _, f := range c.Files {
			l.sectors += f.Old + f.Between
			if isRelation.MatchString(f.Name) {
				l.tornPages += len(f.Torn)
			}
		}
		if l.sectors > before {
			l.disks = append(l.disks, machine+"/"+c.Disk)
		}
	}
	files, changes := w.run.UndoneFiles(machine, at)
	if files != "" {
		l.files = []string{files}
	}
	if changes != "" {
		l.changes = []string{changes}
	}
	return l
}

// String describes the losses in sentences, or returns "" if there are none.
func (l losses) String() (text string) {
	if l.sectors > 0 {
		text = fmt.Sprintf("%s on %s %s lost",
			format.Plural(l.sectors, "unsynced sector"), format.List(l.disks), verb(l.sectors, "was", "were"))
		if l.tornPages > 0 {
			text += fmt.Sprintf(", and %s %s torn", format.Plural(l.tornPages, "data page"), verb(l.tornPages, "is", "are"))
		}
		text += "."
	}
	if len(l.files) > 0 {
		text += " Files that lost writes: " + strings.Join(l.files, "; ") + "."
	}
	if l.directoryChanges > 0 {
		text += fmt.Sprintf(" %s (create, rename or remove) %s undone, because the directory was not synced.",
			format.Plural(l.directoryChanges, "directory change"), verb(l.directoryChanges, "was", "were"))
	}
	if len(l.changes) > 0 {
		text += " Undone: " + strings.Join(l.changes, "; ") + "."
	}
	return strings.TrimSpace(text)
}

func verb(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}
