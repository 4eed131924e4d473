package narrative

import (
	"fmt"
	"strings"

	"tornpage/checkers"
	"tornpage/internal/format"
)

// lostCommits states the commits that recoveries discarded, as the design's settings allow.
func (t *teller) lostCommits() (Statement, bool) {
	var planned, final checkers.Rollbacks
	for _, r := range t.Rollbacks {
		switch {
		case r.Commits == 0:
		case t.afterFinalCut(r.Event):
			final = append(final, r)
		default:
			planned = append(planned, r)
		}
	}
	if planned == nil && final == nil {
		return Statement{}, false
	}
	s := Statement{Kind: LostCommits, From: t.cutAt, To: t.cutAt, Numbers: Numbers{
		"before_final_power_cut": int64(planned.Commits()), "by_final_power_cut": int64(final.Commits()),
	}}
	for _, r := range planned {
		s.Numbers["epochs"] += int64(r.Epochs)
		s.Numbers["span_ns"] += int64(r.Span)
	}

	var clauses []string
	if planned != nil {
		clauses = append(clauses, describeLoss(planned)+" in "+t.describeRecoveries(planned, &s))
	}
	if final != nil {
		clauses = append(clauses, describeLoss(final)+" in the final power cut")
	}
	if t.Passed {
		clauses = append(clauses, "the design allows this with these settings")
	}
	s.Text = strings.Join(clauses, "; ")
	return s, true
}

// describeLoss returns "3 acknowledged commits (2 epochs, spanning 20ms) were lost".
func describeLoss(rs checkers.Rollbacks) string {
	epochs := 0
	for _, r := range rs {
		epochs += r.Epochs
	}

	noun, details := "asynchronous commit", []string(nil)
	if epochs > 0 {
		noun, details = "acknowledged commit", []string{format.Plural(epochs, "epoch")}
	}
	if len(rs) == 1 && rs[0].Span > 0 {
		details = append(details, "spanning "+format.Duration(rs[0].Span))
	}

	text := format.Plural(rs.Commits(), noun)
	if details != nil {
		text += " (" + strings.Join(details, ", ") + ")"
	}
	return text + " " + wasOrWere(rs.Commits()) + " lost"
}

// describeRecoveries returns "the recovery at 1s" with the faults, and adds those and the times to s.
func (t *teller) describeRecoveries(rs checkers.Rollbacks, s *Statement) string {
	events, failovers := map[int64]bool{}, true
	for _, r := range rs {
		events[r.Event], failovers = true, failovers && r.Failover
	}

	text := "a recovery"
	switch {
	case len(events) > 1 && failovers:
		text = fmt.Sprintf("%d failovers", len(events))
	case len(events) > 1:
		text = fmt.Sprintf("%d recoveries", len(events))
	case failovers:
		text = "a failover"
	}
	if timeUnknown := t.Log == nil || events[0]; timeUnknown {
		s.From, s.To = 0, t.End
		return text
	}

	var found, outages []span
	for _, r := range rs {
		at := t.Log.timeOf(r.Event)
		found = append(found, span{at, at})
		outages = append(outages, span{t.Log.timeOf(t.lastCommitBefore(r.Event)), at})
	}
	whole := hull(found)
	s.From, s.To = whole.from, whole.to
	text += " " + describeSpan(whole)
	if s.Faults, _ = t.activeIn(outages, 0); s.Faults != nil {
		text += ", after " + listFaults(s.Faults)
	}
	return text
}
