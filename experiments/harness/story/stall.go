package story

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments/harness/narrative"
	"tornpage/internal/format"
	"tornpage/sim/trace"
)

// explainStop: the database does not work any more.
func (w *watch) explainStop(v *Verdict) {
	stall := w.first.Stall
	if e := w.refusal(); e != nil {
		problem := "fails to start"
		if slices.ContainsFunc(w.first.History.Boots, func(b checkers.Boot) bool { return b.Host == e.Host && b.Boot == e.Boot }) {
			problem = "exits after every start"
		}
		v.What = fmt.Sprintf("%s %s: %s.", e.Host, problem, strings.TrimSuffix(w.startError(e), "."))
		return
	}
	if id := w.verdict.Evidence.Page; id != nil {
		v.What = fmt.Sprintf("A server cannot read %s, which is damaged.", w.pages.name(*id))
		return
	}
	if last := w.first.Evidence.LastError(w.verdict.Evidence.Worker); last.Count > 0 {
		v.What = "Operations still fail after the faults have stopped."
		if stall.Endless != "" {
			v.What = "Operations still fail at the time limit."
		}
		v.Want, v.Got = "operations succeed again", fmt.Sprintf("the client got this error %s: %s", format.Plural(last.Count, "time"), truncate(last.Text))
		return
	}
	if text := stall.String(); text != "" {
		v.What = "The database stalls: " + text + "."
	}
	v.Want, v.Got = "clients commit again once the faults have stopped", w.verdict.What
	if stall.At == 0 {
		v.Want = "the database recovers from the final power cut"
	}
	if len(w.guilty) > 0 {
		o := w.guilty[0]
		v.Got = fmt.Sprintf("%s %s and %s", whoAsks(o), w.asks(o), w.got(o))
	}
}

// explainExit names the server that exited with an unexpected error.
func (w *watch) explainExit(v *Verdict) {
	for _, e := range w.first.History.Exits {
		if e.Event == w.verdict.Evidence.Event {
			v.What = fmt.Sprintf("%s exits unexpectedly: %s.", e.Host, strings.TrimSuffix(w.startError(&e), "."))
		}
	}
}

// explainEndlessFault names a fault that was still active when a check ran out of time.
// The fault may be harmless, so any other known cause comes first.
func (w *watch) explainEndlessFault(v *Verdict, fault string) {
	stall := w.first.Stall
	failedCalls := w.first.Evidence.LastError(w.verdict.Evidence.Worker).Count
	hasOtherCause := w.refusal() != nil || failedCalls > 0 || stall.Unmet != ""
	if w.verdict.Check == "progress" && hasOtherCause {
		w.explainStop(v)
		v.What += " Also, " + fault + "."
		return
	}
	v.What = "The check ran out of time, and " + fault + "."
	v.Details = slices.DeleteFunc(slices.Clone(v.Details), func(line string) bool { return line == fault })
}

// refusal returns the exit with which a server began to refuse to start, or nil. One that
// begins only after the final power cut does not explain clients that stalled earlier.
func (w *watch) refusal() *checkers.Exit {
	exits, end := w.first.History.Exits, w.first.Events
	if cut := w.first.FinalEvent; cut > 0 && w.first.Stall.At > 0 {
		end = cut
	}

	e := refuses(exits)
	if e != nil && uint64(e.Event) > end {
		exits = slices.DeleteFunc(slices.Clone(exits), func(e checkers.Exit) bool { return uint64(e.Event) > end })
		e = refuses(exits)
	}
	if e == nil || w.recovered(*e, exits[len(exits)-1], end) {
		return nil
	}
	return e
}

// recovered reports whether a server left a crash loop before the event end. A server may listen
// and then exit, so it must also have stayed up for longer than two rounds of the loop.
func (w *watch) recovered(first, last checkers.Exit, end uint64) bool {
	loop := w.first.TimeOf(uint64(last.Event)) - w.first.TimeOf(uint64(first.Event))
	round := loop / time.Duration(max(1, last.Boot-first.Boot))

	// A storage node accepts no clients, so only its start is known.
	if !slices.ContainsFunc(w.first.History.Boots, func(b checkers.Boot) bool { return b.Host == last.Host }) {
		return slices.ContainsFunc(w.lives, func(l narrative.Transition) bool {
			restarted := l.Kind == trace.Boot && l.Name == last.Host && l.Boot.Number > last.Boot
			return restarted && w.first.TimeOf(end)-l.At > max(2*round, time.Second)
		})
	}

	return slices.ContainsFunc(w.first.History.Boots, func(b checkers.Boot) bool {
		return b.Host == last.Host && b.OpenedAt > last.Event && w.first.TimeOf(end)-w.first.TimeOf(uint64(b.OpenedAt)) > 2*round
	})
}

// startError says briefly why a server has exited.
func (w *watch) startError(e *checkers.Exit) string {
	for _, b := range w.first.Record().Boots {
		corrupt, ok := errors.AsType[*page.Corrupt](b.Reason)
		switch {
		case !ok || b.Process != e.Host || b.ExitReason() != e.Reason:
		case corrupt.Want != corrupt.Got:
			return "checksum mismatch in " + w.pages.name(corrupt.ID)
		default:
			return w.pages.name(corrupt.ID) + " is corrupt"
		}
	}
	return w.reason(e.Reason)
}

// again is how many boots in a row must end for one reason until that counts as
// a refusal.
const again = 3

// refuses is the first of the boots in a row that ended for one reason, if that
// was the end of it.
func refuses(exits []checkers.Exit) *checkers.Exit {
	if len(exits) == 0 {
		return nil
	}
	last, n := len(exits)-1, 0
	first := &exits[last]
	for i := last; i >= 0; i-- {
		if exits[i].Host != exits[last].Host {
			continue
		}
		if exits[i].Reason != exits[last].Reason {
			break
		}
		first = &exits[i]
		n++
	}
	if n < again {
		return nil
	}
	return first
}
