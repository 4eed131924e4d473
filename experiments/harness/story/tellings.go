package story

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/internal/format"
	"tornpage/sim/simdisk"
	"tornpage/sim/trace"
)

// operations are those that the verdict names: what was asked and what came of
// it.
func (w *watch) operations() (all []telling) {
	few := 4
	if w.isCustom() {
		few = 12
	}
	for i, o := range w.guilty[:min(len(w.guilty), few)] {
		weight := ofVerdict - i
		who, lane := format.Capitalize(whoAsks(o)), clientOf(o)
		call := Event{Event: uint64(o.Call), At: o.Start, Lane: lane, Kind: Write, Text: who + " " + w.asks(o) + "."}
		end := Event{Event: uint64(o.Return), At: o.End, Lane: lane, Kind: Ack, Text: who + " " + w.got(o) + "."}
		end.More = w.answer(o)
		switch {
		case o.Return == checkers.Open:
			call.Text, call.More = who+" "+w.asks(o)+" and gets no response.", end.More
			all = append(all, telling{Event: call, weight: weight})
		case o.Reads() || o.Kind == checkers.Other && w.transferOf(o) == nil:
			end.Kind, end.Text = Read, who+" "+w.asks(o)+" and "+w.got(o)+"."
			if w.isCustom() {
				end.More = strings.TrimSpace(fmt.Sprintf("Called at event %d. %s", o.Call, end.More))
			}
			isLostWrite := i == 0 && w.verdict.Check == "durable" && len(w.guilty) > 1 && w.hasOwnWords(w.verdict)
			if isLostWrite {
				end.Kind = Ack
			} else if i == 0 || w.verdict.Check == "durable" && !w.guilty[0].Reads() {
				end.Kind = Wrong // it is what shows the failure
			}
			if o.Kind == checkers.Other && w.verdict.Evidence.Finding != "" {
				end.Kind, end.Text = Wrong, fmt.Sprintf("%s %s. The audit %s.", who, w.asks(o), w.verdict.Evidence.Finding)
			}
			all = append(all, telling{Event: end, weight: weight})
		default:
			if i == 0 && w.verdict.Check == "durable" {
				all = append(all, w.belief(o)...)
			} else if i == 0 && (w.verdict.Check == "linear" || w.verdict.Check == "errors") {
				end.Kind = Wrong
			}

			answer := telling{Event: end, weight: ofAnswer - i}
			if i == 0 { // the headline refers to it, so faults must not displace it
				answer.weight = weight
			}
			all = append(all, telling{Event: call, weight: weight}, answer)
		}
	}
	return all
}

// racing returns the operations that were in progress when a goroutine was delayed, and the first that overtook them.
// The verdict need not name them: a user's own check names none.
func (w *watch) racing(delayEvents []uint64) (all []telling) {
	for _, event := range delayEvents {
		delayedUntil, overtakers := int64(event), 2
		isElsewhere := func(o checkers.Op) bool { return o.Call > int64(event) || o.Return < int64(event) }
		ops := append(slices.DeleteFunc(slices.Clone(w.first.Evidence.Withdrawn()), isElsewhere), w.first.History.Ops...)
		for i := range ops {
			o := &ops[i]
			switch {
			case o.Return < int64(event):
				continue
			case o.Call <= int64(event):
				delayedUntil = max(delayedUntil, o.Return)
			case o.Return < delayedUntil && overtakers > 0:
				overtakers--
			default:
				continue
			}

			e := Event{Event: min(uint64(o.Return), w.first.Events), Lane: clientOf(o), Kind: Ack, More: fmt.Sprintf("Called at event %d.", o.Call)}
			e.At, e.Text = w.first.TimeOf(e.Event), fmt.Sprintf("%s %s and %s.", format.Capitalize(whoAsks(o)), w.asks(o), w.got(o))
			if !slices.ContainsFunc(w.guilty, func(named *checkers.Op) bool { return named.ID == o.ID }) {
				all = append(all, telling{Event: e})
			}
		}
	}
	return all
}

// answer names the server that ended an operation and the error that the client got.
// A design with a single writer needs neither.
func (w *watch) answer(o *checkers.Op) string {
	var parts []string
	switch server, answered := w.run.Evidence.ServerOf(o); {
	case server == "" || server == o.Host && len(w.run.History.Durable) > 0 && server == w.firstWriter():
	case answered:
		parts = append(parts, fmt.Sprintf("Operation %d, answered by %s.", o.ID, server))
	default:
		parts = append(parts, fmt.Sprintf("Operation %d, sent to %s.", o.ID, server))
	}
	if text := w.run.Evidence.ErrorOf(o); text != "" {
		parts = append(parts, "Error: "+text)
	}
	return strings.Join(parts, " ")
}

// diskErrorTexts describe a failed call of a disk.
var diskErrorTexts = map[simdisk.Fault]string{
	simdisk.EIORead:  "A read of %s fails with an I/O error.",
	simdisk.EIOWrite: "A write to %s fails with an I/O error.",
	simdisk.Full:     "A write to %s fails for lack of space.",
	simdisk.FailSync: "A sync of %s fails with an I/O error.",
}

// notes are the disk errors, marks and log lines of a user's engine that are nearest to the failure.
func (w *watch) notes() (all []telling) {
	const few = 3
	marks, logs := w.run.Evidence.Notes(w.run.Marks, int64(w.seen))
	for _, n := range slices.Concat(marks[:min(len(marks), few)], logs[:min(len(logs), few)]) {
		e := Event{Event: uint64(n.Event), At: n.At, Lane: n.Process, Kind: Note, Text: n.Process + " logs: " + truncate(n.Log)}
		if n.Mark != "" {
			e.Text = fmt.Sprintf("%s reaches mark %s.", n.Process, n.Mark)
		} else if n.Disk != "" {
			e.Kind, e.Lane, e.Text = Fault, n.Disk, fmt.Sprintf(diskErrorTexts[n.Fault], n.Disk)
		}
		if n.Count > 1 {
			e.More = fmt.Sprintf("It has reached this mark %s.", format.Plural(n.Count, "time"))
		}
		all = append(all, telling{Event: e})
	}
	return all
}

// belief is when the writer took an operation for durable.
func (w *watch) belief(o *checkers.Op) []telling {
	if o.Token == 0 {
		return nil
	}
	for _, p := range w.positions {
		if p.Name == "durable" && p.Event >= o.Call && p.Event <= o.Return && p.LSN >= o.Token {
			return []telling{{weight: ofFlush, Event: Event{
				Event: uint64(p.Event), At: w.first.TimeOf(uint64(p.Event)), Lane: p.Host, Kind: Ack,
				Text: fmt.Sprintf("%s reports its WAL flushed up to %v.", p.Host, p.LSN),
			}}}
		}
	}
	return nil
}

// pageHistory is how the page came to be that the verdict is about: its last changes.
func (w *watch) pageHistory() (all []telling) {
	id, at, ok := w.suspect()
	if !ok {
		return nil
	}
	const few = 2
	for i := len(w.records) - 1; i >= 0 && len(all) < few; i-- {
		r := &w.records[i]
		if r.end > at || r.event > w.seen || !slices.Contains(r.ids, id) {
			continue
		}
		e := Event{Event: r.event, At: w.first.TimeOf(r.event), Lane: r.host, Kind: Write,
			Text: fmt.Sprintf("%s changes %s (%s, LSN %v).", r.host, w.pages.name(id), r.name, r.end)}
		all = append(all, telling{Event: e, weight: ofAnswer - len(all)})
	}
	return all
}

// meanwhile are the last things that clients did before the failure, for stories
// in which little else happened.
func (w *watch) meanwhile() (all []telling) {
	ops := w.first.History.Ops
	under := 0
	for i := len(ops) - 1; i >= 0 && len(all) < fewest; i-- {
		o := &ops[i]
		if o.Return == checkers.Open && uint64(o.Call) <= w.seen && w.verdict.Check == "panic" && under < 2 {
			under++
			all = append(all, telling{weight: ofAnswer, Event: Event{
				Event: uint64(o.Call), At: o.Start, Lane: clientOf(o), Kind: Write, Text: fmt.Sprintf("%s %s.", format.Capitalize(whoAsks(o)), w.asks(o)),
			}})
		}
		if uint64(o.Return) > w.seen || o.Worker == 0 || slices.Contains(w.guilty, o) || o.Outcome == checkers.Aborted {
			continue
		}
		all = append(all, telling{weight: ofOthers, Event: Event{
			Event: uint64(o.Return), At: o.End, Lane: clientOf(o), Kind: Ack,
			Text: fmt.Sprintf("%s %s and %s.", format.Capitalize(whoAsks(o)), w.asks(o), w.got(o)),
		}})
	}
	return all
}

// brokenRule is the first rule of the design that broke, unless breach tells it.
func (w *watch) brokenRule() []telling {
	v, found := w.first.FirstBrokenRule()
	if !found || v.Check == w.verdict.Check {
		return nil
	}

	event := uint64(v.Evidence.Event)
	text := fmt.Sprintf("The check %s fails: %s.", v.Check, w.finding(v))
	return []telling{{Event: Event{Event: event, At: w.first.TimeOf(event), Kind: Note, Text: text}, weight: ofDecisive}}
}

// breach is where the failure shows, unless an operation or a boot does.
func (w *watch) breach() []telling {
	e := Event{Event: w.seen, At: w.first.TimeOf(w.seen), Kind: Wrong}
	switch w.verdict.Check {
	case "pages":
		if b := w.pages.bad; b != nil {
			e.Text = fmt.Sprintf("%s reads %s: it %s.", w.seenOn(), w.pages.name(b.id), w.pages.judge(b).what)
		}
	case "durable":
		if a := w.anomaly; a != nil && a.kind == lostWrite && a.read != nil {
			e.Event, e.At, e.Lane, e.More = uint64(a.read.Return), a.read.End, clientOf(a.read), w.answer(a.read)
			e.Text = fmt.Sprintf("%s reads key %d and sees %s, not %s.", format.Capitalize(whoAsks(a.read)), a.key, value(a.got), value(a.want))
		}
	case "panic":
		if f := w.first.Failure; f != nil {
			e.Lane = f.Process
			text, _, _ := strings.Cut(fmt.Sprint(f.Value), "\n")
			e.Text = fmt.Sprintf("%s panics: %s", f.Process, truncate(text))
			if message, ok := w.violationMessage(); ok {
				e.Text = message
			}
			e.More = format.Capitalize(strings.Join(w.verdict.Details, ", called "))
		}
	case "progress":
		if w.refusal() != nil {
			break
		}
		e.Text = format.Capitalize(w.verdict.What) + "."
		if at := w.first.Stall.At; at > 0 {
			e.At = at // the limit can pass between two events
		}
		if worker := w.verdict.Evidence.Worker; worker > 0 && w.verdict.Result == checkers.Broken {
			e.Text, e.More = fmt.Sprintf("Client %d makes no progress.", worker), "Its time limit has passed."
		}
	default:
		isExit := slices.ContainsFunc(w.lives, func(l narrative.Transition) bool { return l.Kind == trace.Exit && w.showsFailure(l.Boot, nil) })
		if len(w.guilty) == 0 && !isExit {
			e.Text = "The check fails: " + w.finding(w.verdict) + "."
		}
	}
	if e.Text == "" {
		return nil
	}
	return []telling{{Event: e, weight: ofBreach}}
}
