package run

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/internal/format"
	"tornpage/internal/program"
	"tornpage/internal/shell"
	"tornpage/sim"
)

// Checks are the run's verdicts, a panic and a run without an end among them,
// the worst first and of equally bad ones the one nearest to the cause.
func (m *Traced) Checks() []checkers.Verdict {
	vs := slices.Clone(m.Verdicts)
	if v, ok := m.violation(); ok {
		vs = []checkers.Verdict{v} // the run ended there, so the other checks saw only a part of it
	} else if m.Failure != nil {
		vs = append(vs, checkers.Verdict{Check: "panic", Result: checkers.Broken, What: m.Failure.Error(),
			Details: panicFrames(m.Failure.Stack), Evidence: checkers.Evidence{Event: int64(m.Failure.Event)}})
	}
	if m.Why == sim.TooMany {
		vs = append(vs, m.overrunVerdict())
	}
	for i, v := range vs {
		vs[i] = m.withContext(v)
	}

	// After a broken rule, a panic or a wrong page is one more consequence, and what the clients saw matters most.
	_, hasBrokenRule := m.FirstBrokenRule()
	rank := func(v checkers.Verdict) int {
		if hasBrokenRule && v.Result == checkers.Broken && LookUpCheck(v.Check).Class == Data {
			return rankOf(v.Check) - len(rankedChecks) - 2
		}
		if m.TooSlow && v.Check == "progress" { // it says why the other checks are undecided
			return -1
		}
		if IsUnaudited(v) { // it follows from another failure
			return len(rankedChecks) + 1
		}
		return rankOf(v.Check)
	}
	badness := map[checkers.Result]int{checkers.Broken: 0, checkers.Undecided: 1, checkers.Holds: 2}
	slices.SortStableFunc(vs, func(a, b checkers.Verdict) int {
		return cmp.Or(cmp.Compare(badness[a.Result], badness[b.Result]), cmp.Compare(rank(a), rank(b)))
	})
	return m.withTornPage(m.Evidence.Interpret(vs, m.Failure == nil))
}

// FirstBrokenRule returns the verdict on the rule of the design that broke at the earliest event, if any did.
// Damage that only a later read or the audit finds is not among them, nor is a repair that took too long.
func (m *Traced) FirstBrokenRule() (first checkers.Verdict, found bool) {
	for _, v := range m.Verdicts {
		check := LookUpCheck(v.Check)
		isUsersRule := check.Class == 0 && m.scenario.HasPages
		isRule := check.Class == DesignRule && !check.Is(needsAudit) || isUsersRule
		hasEvent := v.Result == checkers.Broken && v.Evidence.Event > 0 && !v.Evidence.TimedOut
		if isRule && hasEvent && (!found || v.Evidence.Event < first.Evidence.Event) {
			first, found = v, true
		}
	}
	return first, found
}

// Worst is the first of Checks.
func (m *Traced) Worst() checkers.Verdict { return m.Checks()[0] }

// Limits of an explanation. It is for somebody who has a minute.
const (
	MaxLines   = 15
	LineWidth  = 200 // bytes; longer lines are cut, the plan replays the rest
	maxDetails = 3
	// WideLine is for panics, SQL and the errors of a user's servers.
	WideLine     = 1000
	maxSQLLines  = 50
	headAndTails = 5 // the verdict, the other checks, the story's title, replay, plan
)

// HasSQLDetails reports whether the details of a check are a schema and the statements that led to the failure.
func HasSQLDetails(check string) bool { return LookUpCheck(check).Is(hasSQL) }

// Explain says in at most MaxLines lines, or more for SQL statements, what broke:
// the check and operation in words, the last faults before it, and how to see it again. file is where the
// plan is. It is empty for a run that is green.
//
// It needs no rerun, and so serves long, measured and interrupted runs. Package story explains all others.
func (m *Traced) Explain(file string) []string {
	vs := m.Checks()
	v := vs[0]
	if v.Green() {
		return nil
	}
	if id := v.Evidence.Page; id != nil && v.Check == "progress" { // that came before the time ran out
		v.What, v.Details = fmt.Sprintf("a server stopped at a damaged page, %v", *id), v.Details[:min(1, len(v.Details))]
	}
	lines := []string{fmt.Sprintf("%s seed %d: %s %v: %s", m.Plan.Scenario, OriginalSeed(m.Plan), v.Check, v.Result, v.What)}
	width := m.Evidence.LineWidth()
	if m.Failure != nil {
		width = WideLine
	}
	shown := v.Details[:min(maxDetails, len(v.Details))]
	if HasSQLDetails(v.Check) {
		if width, shown = WideLine, v.Details; len(shown) > maxSQLLines { // the plan has not been shrunk
			shown = shown[len(shown)-MaxLines:]
		}
	}
	for _, d := range shown {
		lines = append(lines, "  "+d)
	}
	var also []string
	for _, o := range vs[1:] {
		if !o.Green() {
			also = append(also, o.Check+" "+o.Result.String())
		}
	}
	if len(also) > 0 {
		lines = append(lines, "  also: "+strings.Join(also, ", "))
	}
	if m.Beyond != "" {
		lines = append(lines, "  the plan exceeds what the design tolerates: "+m.Beyond)
	}
	story := m.timeline(v, max(0, MaxLines-headAndTails-len(lines)+2))
	if len(story) > 0 {
		lines = append(lines, "  timeline (event, time):")
		lines = append(lines, story...)
	}
	replay := len(lines) // a truncated command would not work
	lines = append(lines,
		"  replay: "+program.Command()+" replay "+shell.QuoteFile(cmp.Or(file, "FILE")),
		fmt.Sprintf("  plan:   %s (%s), hash %016x", file, format.Plural(len(m.Plan.Steps), "step"), m.Hash))
	for i, l := range lines {
		l = strings.Join(strings.FieldsFunc(l, func(r rune) bool { return r == '\n' || r == '\r' }), "; ")
		if len(l) > width && i != replay {
			l = strings.ToValidUTF8(l[:width-3], "") + "..."
		}
		lines[i] = l
	}
	return lines
}
