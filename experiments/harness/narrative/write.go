package narrative

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tornpage/internal/format"
)

// MaxRerunSteps is the most steps of a plan whose statements get causes from reruns.
const MaxRerunSteps = 8

// writer puts findings into words. It decides nothing about what happened, or why.
type writer struct {
	*Findings

	noun string // what a write is called

	statements Statements
	highlights []highlight
}

// Statements returns what happened, in words.
func (f *Findings) Statements() Statements { return f.write().statements }

func (f *Findings) write() *writer {
	w := &writer{Findings: f, noun: "write"}
	if f.Log != nil {
		w.noun = f.writeNoun()
	}

	w.writeUntestedSteps()
	w.writeCommitStalls()
	w.writeSlowdowns()
	w.writeRefusedWrites()
	w.writeReadOutages()
	w.writeFailovers()
	w.writeServerEvents()
	w.writeTears()
	w.writeLogGaps()
	w.writeLostCommits()
	w.writeAnomalies()
	w.writeUnknownWrites()
	w.writeStaleReads()
	w.writeSlowestCommit()
	return w
}

// complete gives a statement its text, which is a sentence and its details, and what follows from its times.
func (w *writer) complete(s Statement, clauses ...string) Statement {
	s.Text = strings.Join(clauses, nextLine)
	if w.Log != nil {
		s.Event, s.Faults = w.Log.eventAt(s.From), union(s.Faults, w.activeIn(span{s.From, s.To}))
	}
	return s
}

func (w *writer) add(s Statement, clauses ...string) {
	w.statements = append(w.statements, w.complete(s, clauses...))
}

// highlight is add for a statement that a reader should see without asking for all.
func (w *writer) highlight(s Statement, clauses ...string) {
	w.add(s, clauses...)
	w.highlights = append(w.highlights, highlight{w.statements[len(w.statements)-1], s.isEssential()})
}

// locate sets a statement's times and causes to those of a finding in some spans, and returns them in words.
func (w *writer) locate(s *Statement, f *Finding, spans []span) string {
	whole := hull(spans)
	s.From, s.To = whole.from, whole.to
	return describeSpan(whole) + w.explain(s, f, spans...)
}

// explain returns a clause such as `, because of "kill db"` for the occurrences of a finding in some spans,
// and adds the steps to s. It returns "" unless reruns were made for all those occurrences.
func (w *writer) explain(s *Statement, f *Finding, spans ...span) string {
	var causes, briefCauses []string
	var steps []int
	isPartial, isComplete := false, true
	for _, e := range f.episodesWith(spans...) {
		if e.Cause == nil {
			return ""
		}
		isPartial, isComplete = isPartial || e.Cause.IsPartial, isComplete && e.Cause.HasFactors()
		if parts := w.DescribeCause(*e.Cause); parts != nil {
			causes = union(causes, []string{"because of " + strings.Join(parts, ", with ")})
			briefCauses = union(briefCauses, []string{"because of " + parts[0]})
			steps = union(steps, e.Cause.Steps())
		}
	}
	s.Causes = union(s.Causes, actionsOf(w.stepsOf(steps)))

	if len(causes) > 1 { // the settings of each would make the sentence unreadable
		causes = briefCauses
	}

	text := ""
	if len(causes) == 1 && isComplete {
		text = ", " + causes[0]
	} else if causes != nil {
		text = ", partly " + strings.Join(causes, ", and partly ")
	}

	switch {
	case isPartial && text == "":
		text = " (reruns did not decide why)"
	case isPartial:
		text += " (reruns did not decide what else it takes)"
	}
	if f.isLength {
		text += w.describeLateRestart(hull(spans), steps)
	}
	return text
}

// describeLateRestart names the fault for whose end a server waited during most of a span. Reruns cannot
// show that, because they keep servers down for as long as the original run did.
func (w *writer) describeLateRestart(s span, named []int) string {
	for _, o := range w.outages {
		endsIt := func(step Step) bool { return step.EndEvent != 0 && step.To == o.to }
		isNamed := slices.ContainsFunc(w.stepsOf(named), endsIt)
		if i := slices.IndexFunc(w.faults, endsIt); i >= 0 && !isNamed && o.Reason != nil && o.overlap(s) > s.length()/2 {
			return fmt.Sprintf("; %s had exited, and the run restarted it only when %s ended", o.Process, w.quoteSteps(w.faults[i : i+1])[0])
		}
	}
	return ""
}

// DescribeCause returns a phrase for the steps of a cause, and one for its settings, as far as it has any.
func (r *Record) DescribeCause(c Cause) (phrases []string) {
	if c.Steps() != nil {
		phrases = append(phrases, describeFactors(Factors[string]{Needed: r.QuoteSteps(c.Needed), Spare: r.QuoteSteps(c.Spare), Enough: c.Enough}))
	}
	if n := len(c.Settings.All()); n == 1 {
		phrases = append(phrases, "the setting "+describeFactors(c.Settings))
	} else if n > 1 {
		phrases = append(phrases, "the settings "+describeFactors(c.Settings))
	}
	return phrases
}

// describeFactors has the one rule for all reports: a plain list is needed together, and any other says what suffices.
func describeFactors(f Factors[string]) string {
	needed, spare := format.List(f.Needed), format.List(f.Spare)
	switch {
	case f.Spare == nil:
		return needed
	case f.Needed != nil && f.Enough == 1:
		return needed + " together with any one of " + spare
	case f.Needed != nil:
		return needed + " together with some of " + spare
	case f.Enough > 1:
		return fmt.Sprintf("%s, of which %d suffice", spare, f.Enough)
	}
	return spare + ", each of which suffices"
}

// QuoteSteps quotes the actions of the steps with some numbers.
func (r *Record) QuoteSteps(numbers []int) []string { return r.quoteSteps(r.stepsOf(numbers)) }

func (r *Record) stepsOf(numbers []int) []Step {
	return slices.DeleteFunc(slices.Clone(r.Steps), func(s Step) bool { return !slices.Contains(numbers, s.Number) })
}

// quoteSteps quotes the actions of some steps. One that occurs twice in the plan gets its time.
func (r *Record) quoteSteps(steps []Step) (names []string) {
	for _, s := range steps {
		name := strconv.Quote(s.Action.String())
		isTwin := func(other Step) bool { return other.Number != s.Number && other.Action.String() == s.Action.String() }
		if slices.ContainsFunc(r.Steps, isTwin) {
			name += " at " + formatTime(s.From)
		}
		names = append(names, name)
	}
	return names
}

func actionsOf(steps []Step) (actions []string) {
	for _, s := range steps {
		actions = append(actions, s.Action.String())
	}
	return actions
}

func (w *writer) writeUntestedSteps() {
	u := w.untested
	if u == nil {
		return
	}

	all := u.steps()
	s := Statement{Kind: UntestedSteps, From: forever, Faults: actionsOf(all)}
	s.Numbers = Numbers{"during_setup": int64(len(u.early)), "without_clients": int64(len(u.late))}
	if failed := len(u.switchovers) + len(u.cancels) + len(u.shutdowns); failed > 0 {
		s.Numbers["without_effect"] = int64(failed)
	}
	for _, step := range all {
		s.From, s.To = min(s.From, step.From), max(s.To, step.From)
	}

	var clauses []string
	say := func(steps []Step, predicate string) {
		if steps != nil {
			clauses = append(clauses, shortList(w.quoteSteps(steps), "other step")+" "+predicate)
		}
	}
	say(u.switchovers, "led to no handover")
	say(u.cancels, "found no commit that was waiting for the standby")
	say(u.shutdowns, "found no writer there, or one that was already shutting down")
	say(u.late, "began when no client was working")
	if first := w.firstOperation(); first != forever {
		say(u.early, "began before the first operation of the workload, at "+formatTime(first))
	} else {
		say(u.early, "began during the workload's setup")
	}
	w.highlight(s, clauses...)
}
