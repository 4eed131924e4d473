package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
	"tornpage/sim"
)

// words is a check's answer for somebody who does not know the check.
func (w *watch) words(v checkers.Verdict) Verdict {
	said := Verdict{Check: v.Check, Result: v.Result.String(), Said: v.What, Details: v.Details, What: v.What, Evidence: v.Evidence}
	if c, ok := describe(w.sc, v.Check); ok {
		said.Rule, said.What = c.Rule, c.Violation
	}
	if w.hasOwnWords(v) {
		said.What = v.What
	}
	if w.isCustom() && v.Check == "recovery" {
		said.Rule = "every kind of operation works again after the faults"
	}
	if v.Result == checkers.Undecided {
		said.What = "The check could not decide: " + v.What
	}
	return said
}

// hasOwnWords reports whether a verdict comes from a probe or a contract of a user's engine. Those name
// their entries, messages or transactions better than a sentence about keys could.
func (w *watch) hasOwnWords(v checkers.Verdict) bool {
	if !w.isCustom() || v.Check == "progress" {
		return false
	}
	return v.Check == "recovery" || slices.ContainsFunc(w.first.OpsOf(v), func(o *checkers.Op) bool { return o.Kind == checkers.Other })
}

// violationMessage returns the first line of a check's message, if that check's panic has ended the run.
// The run's Failure, which must be set, then names the check's process and not the one at fault.
func (w *watch) violationMessage() (message string, ok bool) {
	violation, ok := w.first.Failure.Value.(run.Violation)
	message, _, _ = strings.Cut(violation.What, "\n")
	return message, ok
}

// explain fills in what the verdict says of its object.
func (w *watch) explain(v *Verdict) {
	if w.verdict.Result == checkers.Undecided || w.hasOwnWords(w.verdict) {
		return
	}
	if endless := w.first.Stall.Endless; endless != "" && slices.Contains(w.verdict.Details, endless) {
		w.explainEndlessFault(v, endless)
		return
	}
	if fork := w.longFork(); fork != nil {
		fork.explain(v)
		return
	}
	if w.anomaly != nil {
		w.explainAnomaly(w.anomaly, v)
		return
	}
	switch w.verdict.Check {
	case "linear", "atomic", "dirty", "views", "read-your-writes", "monotonic-replicas", "isolation":
		w.explainRead(v)
	case "durable":
		if w.first.Failure != nil && len(w.verdict.Ops) == 0 { // a design's check has ended the run at the loss
			w.explainFinding(v)
			break
		}
		w.explainReappearance(v)
	case "pages":
		w.explainPage(v)
	case "ledger":
		if what := w.verdict.Evidence.Finding; what != "" {
			v.What = "The ledger is inconsistent: an audit " + what + "."
		}
	case "results", "constraints":
		v.Got = w.verdict.What
	case "progress":
		w.explainStop(v)
	case "exits":
		w.explainExit(v)
	case "panic":
		if f := w.first.Failure; f != nil {
			if message, ok := w.violationMessage(); ok {
				v.What = message
				break
			}

			v.Got, _, _ = strings.Cut(fmt.Sprint(f.Value), "\n")
			message := truncate(strings.TrimPrefix(v.Got, "panic: "))
			v.What = fmt.Sprintf("Process %s panicked: %s.", f.Process, strings.TrimSuffix(message, "."))
			if frames := w.verdict.Details; len(frames) > 0 {
				v.Got += " (" + frames[0] + ")"
			}
		}
	default:
		if v.Rule != "" { // otherwise What has the check's own words
			w.explainFinding(v)
		}
	}
}

// finding is the checker's sentence, without the event number that the timeline shows anyway.
func (w *watch) finding(v checkers.Verdict) string {
	return strings.TrimPrefix(w.reason(v.What), fmt.Sprintf("at event %d, ", v.Evidence.Event))
}

// explainFinding adds what the checker found to the headline, unless that is too long for one.
func (w *watch) explainFinding(v *Verdict) {
	const maxLength = 140
	finding := w.finding(w.verdict)
	if len(finding) > maxLength {
		v.Got = finding
		return
	}
	v.What = strings.TrimSuffix(v.What, ".") + ": " + finding + "."
}

// boot is the last boot that had opened at an event.
func (w *watch) boot(event uint64) (last *checkers.Boot) {
	boots := w.first.History.Boots
	for i := range boots {
		if b := &boots[i]; !b.Follower && b.OpenedAt <= int64(event) && (last == nil || b.OpenedAt > last.OpenedAt) {
			last = b
		}
	}
	return last
}

// explainRead: somebody saw what it should not have.
func (w *watch) explainRead(v *Verdict) {
	if len(w.guilty) == 0 || !w.guilty[0].Reads() {
		w.explainFinding(v)
		return
	}
	r := w.guilty[0]
	v.Got = fmt.Sprintf("%s %s and %s", whoAsks(r), w.asks(r), w.got(r))
	if n := slices.Index(r.Results, corruptValue); n >= 0 && w.verdict.Check == "dirty" {
		v.What = fmt.Sprintf("Damaged value of key %d: %s reads a value that no client wrote.", r.Keys[n], whoAsks(r))
	}
	if durable := w.verdict.Evidence.LSN; durable != nil && w.verdict.Check == "views" {
		v.What = fmt.Sprintf("%s read data that was not yet durable.", format.Capitalize(whoAsks(r)))
		v.Want = fmt.Sprintf("a snapshot at or below the durable LSN, %v at event %s", *durable, format.Count(r.Return))
		v.Got = fmt.Sprintf("a snapshot at %v", r.Token)
	}
}

// explainPage: storage returned something else than was written.
func (w *watch) explainPage(v *Verdict) {
	b := w.pages.bad
	if b == nil {
		return
	}
	d := w.pages.judge(b)
	v.What = fmt.Sprintf("%s %s.", format.Capitalize(w.pages.name(b.id)), d.what)
	v.Want, v.Got = d.want, d.got
	if b := w.verdict.Evidence.Difference; b != nil && v.Want == "" {
		v.Want, v.Got = fmt.Sprintf("byte %d is %s (%s)", b.Offset, b.Want, b.Field), fmt.Sprintf("byte %d is %s", b.Offset, b.Got)
	}
}

// audit returns the operation of the audit that found a violation, or nil.
func (w *watch) audit() *checkers.Op {
	ops, e := w.first.History.Ops, w.verdict.Evidence
	for i := range ops {
		if e.Finding != "" && ops[i].Return == e.Event && w.transferOf(&ops[i]) == nil {
			return &ops[i]
		}
	}
	return nil
}

// reason is the error of an exit as a report shows it.
func (w *watch) reason(text string) string { return w.first.Record().Reason(text) }

// isCustom reports whether the run is of a user's engine, and not of a storage design.
func (w *watch) isCustom() bool { return !w.sc.HasPages }

// truncate limits the text of a user's server.
func truncate(text string) string { return narrative.System{}.Reason(text) }

// showedAt is the event at which the failure showed.
func (w *watch) showedAt() uint64 {
	v, r := w.verdict, w.first
	switch {
	case v.Check == "panic":
		return uint64(v.Evidence.Event)
	case v.Check == "exits":
		return min(uint64(v.Evidence.Event)+1, r.Events) // the server says so, and ends
	case v.Check == "progress" || r.Why == sim.TooMany:
		if e := w.refusal(); e != nil {
			return uint64(e.Event) + 1 // it says so, and ends
		}
		if at := r.Stall.At; at > 0 {
			return min(r.LastEventAt(at), cmp.Or(r.FinalEvent, r.Events))
		}
		return r.Events
	}
	last := min(uint64(v.Evidence.Event), r.Events)
	for _, o := range w.guilty {
		if o.Return != checkers.Open {
			last = max(last, uint64(o.Return))
		}
	}
	if last == 0 {
		return r.Events
	}
	return last
}

// explainReappearance explains a write that came back after a recovery. The check then names the read first.
func (w *watch) explainReappearance(v *Verdict) {
	if key := w.verdict.Evidence.Key; key != nil && len(w.guilty) > 1 && w.guilty[0].Reads() {
		read := w.guilty[0]
		got, _ := observed(read, *key)
		v.What = fmt.Sprintf("A write to key %d reappeared: %s sees it, although it was missing after a recovery.", *key, whoAsks(read))
		v.Got = fmt.Sprintf("%s, read by %s at event %s", value(got), whoAsks(read), format.Count(read.Return))
	}
}
