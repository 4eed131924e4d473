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

	noun string   // what a write is called
	said []string // the details that earlier statements have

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
	w.writeStalls()
	w.writeSlowdown()
	w.writeRefusedWrites()
	w.writeReadOutage()
	w.writeFailovers()
	w.writeServerEvents()
	w.writeTears()
	w.writeLogGaps()
	w.writeLostCommits()
	w.writeAnomalies()
	w.writeUnknownWrites()
	w.writeStaleReads()
	w.writeSlowestCommit()
	w.writeNeedlessSteps()
	return w
}

// add completes a statement with a sentence and its details.
func (w *writer) add(s Statement, clauses ...string) Statement {
	s.Text = strings.Join(clauses, nextLine)
	w.statements = append(w.statements, s)
	return s
}

// highlight is add for a statement that a reader must see.
func (w *writer) highlight(s Statement, clauses ...string) {
	s = w.add(s, clauses...)
	w.highlights = append(w.highlights, highlight{s, s.isEssential()})
}

// unsaid removes the clauses that an earlier statement has.
func (w *writer) unsaid(clauses []string) []string {
	before := len(w.said)
	w.said = union(w.said, clauses)
	return slices.Clone(w.said[before:])
}

// locate sets a statement's times and steps to those of a finding in some spans, and returns them in words.
func (w *writer) locate(s *Statement, f *Finding, spans []span) string {
	whole := hull(spans)
	s.From, s.To = whole.from, whole.to
	return describeSpan(whole) + w.explain(s, f, spans...)
}

// explain returns a clause such as `, because of "kill db"` for the occurrences of a finding in some spans,
// and adds the steps to s. If their cause is not known, it names the steps that were active then.
func (w *writer) explain(s *Statement, f *Finding, spans ...span) string {
	var all Cause
	var total, known, explained int64
	for _, e := range f.episodesWith(spans...) {
		if total += e.size; e.Cause == nil {
			continue
		}

		cause := *e.Cause
		if known > 0 { // what suffices for one episode need not for all
			all, cause = Cause{Needed: all.Steps()}, Cause{Needed: cause.Steps()}
		}
		all = Cause{union(all.Needed, cause.Needed), cause.Spare, cause.Enough}
		if known += e.size; len(cause.Steps()) > 0 {
			explained += e.size
		}
	}

	// The cause of a few occurrences must not stand for more whose cause is unknown.
	if explained < total-known || total == 0 {
		return w.during(s, spans...)
	}

	active, _ := w.activeIn(spans, aftermath)
	s.Faults, s.Causes = union(s.Faults, actionsOf(active)), union(s.Causes, actionsOf(w.stepsOf(all.Steps())))

	// Steps cannot have caused what happened well before them.
	whole := hull(spans)
	isEarly := func(step Step) bool { return step.From <= whole.from+max(longestPause, whole.length()/4) }
	switch {
	case explained == 0 && w.isAbsent(w.FirstWriter, whole): // a slow workload has long pauses in every rerun
		return w.during(s, spans...)
	case explained == 0:
		return ""
	case explained < total, !slices.ContainsFunc(w.stepsOf(all.Steps()), isEarly):
		return ", partly because of " + w.describeCause(all)
	}
	return ", because of " + w.describeCause(all)
}

// during returns a clause that names the faults that were active in some spans, or had just ended, and adds them to s.
func (w *writer) during(s *Statement, spans ...span) string {
	preposition := "during "
	steps, affected := w.activeIn(spans, 0)
	if steps == nil {
		preposition = "after "
		steps, affected = w.activeIn(spans, aftermath)
	}
	s.Faults = union(s.Faults, actionsOf(steps))

	switch affected {
	case 0:
		return ""
	case len(spans):
		return ", " + preposition + w.listFaults(steps)
	}
	return ", partly " + preposition + w.listFaults(steps)
}

func (w *writer) describeCause(c Cause) string {
	needed, spare := w.listSteps(w.stepsOf(c.Needed)), w.listSteps(w.stepsOf(c.Spare))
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

func (w *writer) stepsOf(numbers []int) []Step {
	return slices.DeleteFunc(slices.Clone(w.Steps), func(s Step) bool { return !slices.Contains(numbers, s.Number) })
}

// listSteps quotes some steps. One whose action occurs twice in a written plan gets its time.
func (w *writer) listSteps(steps []Step) string { return format.List(w.quoteSteps(steps)) }

// listFaults is listSteps for steps that were merely active. A generated plan can have dozens.
func (w *writer) listFaults(steps []Step) string {
	if len(w.Steps) <= MaxRerunSteps {
		return w.listSteps(steps)
	}
	return shortList(w.quoteSteps(steps), "other fault")
}

func (w *writer) quoteSteps(steps []Step) (names []string) {
	for _, s := range steps {
		name := strconv.Quote(s.Action.String())
		isTwin := func(other Step) bool { return other.Number != s.Number && other.Action.String() == s.Action.String() }
		if len(w.Steps) <= MaxRerunSteps && slices.ContainsFunc(w.Steps, isTwin) {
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
	if u.switchovers != nil {
		clauses = append(clauses, w.listFaults(u.switchovers)+" led to no handover; the target must be a replica that runs and reaches the writer")
	}
	if u.cancels != nil {
		clauses = append(clauses, w.listFaults(u.cancels)+" had no effect, because no commit there was waiting for the standby")
	}
	if u.late != nil {
		clauses = append(clauses, fmt.Sprintf("%s met no client, because none was working at %s; remove the setting ops to keep the clients working",
			w.listFaults(u.late), formatTime(u.late[0].From)))
	}
	if u.early != nil {
		text := w.listFaults(u.early) + " struck the workload's setup"
		if first := w.firstOperation(); first != forever {
			text += ": the first operation began only at " + formatTime(first)
		}
		clauses = append(clauses, text)
	}
	w.highlight(s, clauses...)
}

// writeNeedlessSteps leaves out the steps that a statement is about, such as a kill.
func (w *writer) writeNeedlessSteps() {
	steps := slices.DeleteFunc(w.stepsOf(w.Needless), func(s Step) bool {
		isUntested := w.untested != nil && slices.ContainsFunc(w.untested.steps(), func(other Step) bool { return other.Number == s.Number })
		return isUntested || slices.ContainsFunc(w.events, func(e *serverEvent) bool { return e.step == s.Number })
	})
	if len(steps) == 0 {
		return
	}

	s := Statement{Kind: needlessSteps, From: steps[0].From, To: steps[0].From, Faults: actionsOf(steps), Numbers: Numbers{"steps": int64(len(steps))}}
	w.add(s, "No statement depends on "+w.listSteps(steps))
}
