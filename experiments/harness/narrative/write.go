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
// and adds the steps to s. It returns "" unless reruns have shown the causes of all those occurrences.
func (w *writer) explain(s *Statement, f *Finding, spans ...span) string {
	cause := f.causeOf(spans...)
	if cause == nil {
		return ""
	}
	s.Causes = union(s.Causes, actionsOf(w.stepsOf(cause.Steps())))
	return ", because of " + w.DescribeCause(*cause)
}

// DescribeCause quotes the steps of a cause, which must have some.
func (r *Record) DescribeCause(c Cause) string {
	needed, spare := format.List(r.quoteSteps(r.stepsOf(c.Needed))), format.List(r.quoteSteps(r.stepsOf(c.Spare)))
	switch {
	case c.Spare == nil:
		return needed
	case c.Needed != nil && c.Enough == 1:
		return needed + " together with any one of " + spare
	case c.Needed != nil:
		return needed + " together with some of " + spare
	case c.Enough > 1:
		return fmt.Sprintf("%s, of which %d suffice", spare, c.Enough)
	}
	return spare + ", each of which suffices"
}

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
	if failed := len(u.switchovers) + len(u.cancels); failed > 0 {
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
	say(u.late, "began when no client was working")
	if first := w.firstOperation(); first != forever {
		say(u.early, "began before the first operation of the workload, at "+formatTime(first))
	} else {
		say(u.early, "began during the workload's setup")
	}
	w.highlight(s, clauses...)
}
