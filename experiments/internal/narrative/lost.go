package narrative

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/internal/format"
)

// lostCommits states the commits that recoveries discarded: first as the design reports them, then those that it does not report.
func (t *teller) lostCommits() (Statement, bool) {
	planned, final := t.splitAtFinalCut(t.Rollbacks)
	unreported := t.unreportedLosses()
	if planned == nil && final == nil && unreported == nil {
		return Statement{}, false
	}

	s := Statement{Kind: LostCommits, From: t.cutAt, To: t.cutAt, Numbers: Numbers{
		"before_final_power_cut": int64(planned.Commits()), "by_final_power_cut": int64(final.Commits()),
	}}
	for _, r := range planned {
		s.Numbers["epochs"] += int64(r.Epochs)
		s.Numbers["span_ns"] += int64(r.Span)
	}

	noun := "asynchronous commit"
	if slices.ContainsFunc(t.Rollbacks, func(r checkers.Rollback) bool { return r.Epochs > 0 || r.Standby != checkers.StandbyLoss{} }) {
		noun = "acknowledged commit"
	}
	clauses := t.describeLosses(t.Rollbacks, noun, &s)
	if t.Passed && unreported == nil {
		clauses = append(clauses, "the design allows this with these settings")
	}

	if unreported != nil {
		s.Numbers["beyond_recovered_wal"] = int64(unreported.Commits())
		clauses = append(clauses, t.describeLosses(unreported, "acknowledged commit", &s)...)
	}

	s.Text = strings.Join(clauses, nextLine)
	return s, true
}

// unreportedLosses returns, by recovery, the acknowledged writes that are in none of the run's
// rollbacks, although their commit LSN lies beyond the end of the WAL that a later writer recovered.
func (t *teller) unreportedLosses() (all checkers.Rollbacks) {
	surviving := slices.DeleteFunc(slices.Clone(t.commits), func(op *checkers.Op) bool { return RolledBack(t.Rollbacks, op) })
	if len(surviving) == 0 {
		return nil
	}

	writers := t.writerBoots()
	for i, boot := range writers[1:] {
		// Later commits reuse the LSNs of lost ones, so each write counts only at the first recovery that lacks it.
		before := len(surviving)
		surviving = slices.DeleteFunc(surviving, func(op *checkers.Op) bool {
			return boot.End != 0 && op.Return < boot.OpenedAt && op.Token > boot.End
		})

		if lost := before - len(surviving); lost > 0 {
			previous := writers[i]
			all = append(all, checkers.Rollback{Event: boot.OpenedAt, Failover: boot.Host != previous.Host, Commits: lost})
		}
	}
	return all
}

// RolledBack reports whether a commit is, or may be, among those that rollbacks have lost.
func RolledBack(rs checkers.Rollbacks, commit *checkers.Op) bool {
	return rs.Fate(checkers.Access{Token: commit.Token, Call: commit.Call, Return: commit.Return, Writes: true}) != checkers.Survived
}

// splitAtFinalCut returns the rollbacks that lost commits before the final power cut, and those that did so in it.
func (t *teller) splitAtFinalCut(rs checkers.Rollbacks) (planned, final checkers.Rollbacks) {
	for _, r := range rs {
		switch {
		case r.Commits == 0:
		case t.AfterFinalCrash(r.Event):
			final = append(final, r)
		default:
			planned = append(planned, r)
		}
	}
	return planned, final
}

// describeLosses returns a clause for the losses before the final power cut, and one for those in it.
func (t *teller) describeLosses(rs checkers.Rollbacks, noun string, s *Statement) (clauses []string) {
	planned, final := t.splitAtFinalCut(rs)
	if planned != nil {
		clauses = append(clauses, describeLoss(planned, noun)+" in "+t.describeRecoveries(planned, s))
	}
	if final != nil {
		clauses = append(clauses, describeLoss(final, noun)+" in the final power cut")
	}
	return clauses
}

// describeLoss returns "3 acknowledged commits (2 epochs, spanning 20ms) were lost".
func describeLoss(rs checkers.Rollbacks, noun string) string {
	epochs := 0
	for _, r := range rs {
		epochs += r.Epochs
	}

	var details []string
	if epochs > 0 {
		details = append(details, format.Plural(epochs, "epoch"))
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
		s.From, s.To = 0, t.End.At
		return text
	}

	var found, outages []span
	for _, r := range rs {
		at := t.Log.TimeOf(r.Event)
		found = append(found, span{at, at})
		outages = append(outages, span{t.Log.TimeOf(t.lastCommitBefore(r.Event)), at})
	}
	whole := hull(found)
	s.From, s.To = whole.from, whole.to
	text += " " + describeSpan(whole)
	if losses := t.observe("lost", decisive, outages); t.Rerun != nil {
		return text + t.explain(s, losses, outages...)
	}
	if steps, _ := t.activeIn(outages, 0); steps != nil {
		s.Faults = actionsOf(steps)
		text += ", after " + t.listSteps(steps)
	}
	return text
}
