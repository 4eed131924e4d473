package dbrun

import (
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
)

// Judge says what a checked run shows about one guarantee, which the design must declare or the plan demand.
//
// A broken verdict is that of the check that found the violation. Otherwise the verdict counts the
// operations that tested the guarantee. That count is 0 if the run lacks the guarantee's subject, such as a failover.
// It is also 0 if a step of the plan met no client, because the guarantee may not hold under that step.
func Judge(m *run.Traced, g scenario.Guarantees) checkers.Verdict {
	v := judge{Traced: m, checks: m.Checks()}.guarantee(g)
	hasCommit := m.Writes.Effective > 0 // otherwise every read is right, in any order
	if v.Green() && (m.HasUntestedStep() || !v.Vacuous() && !hasCommit) {
		return nothingJudged("operation")
	}
	return v
}

func (j judge) guarantee(g scenario.Guarantees) checkers.Verdict {
	switch g {
	case scenario.DurableAfterCrash:
		return j.durability(checkers.Open) // every run ends with a power failure
	case scenario.DurableAfterFailover:
		return j.durability(j.lastFailover())
	case scenario.DurableAfterDiskLoss:
		return j.durability(j.lastDiskLoss())
	case scenario.Linearizable:
		return j.worstOf("linear", "dirty")
	case scenario.ReadYourWrites, scenario.MonotonicReplicas: // each has a check of its name
		return j.worstOf(g.String())
	}
	return j.replicaReads(g)
}

// judge has the verdicts of one run.
type judge struct {
	*run.Traced
	checks []checkers.Verdict
}

func nothingJudged(unit string) checkers.Verdict {
	return checkers.Verdict{Result: checkers.Holds}.WithCount(0, unit)
}

// worstOf returns the first of the named checks that is broken, or else the first one named.
func (j judge) worstOf(names ...string) checkers.Verdict {
	result := nothingJudged("operation")
	for _, v := range j.checks {
		switch {
		case v.Result == checkers.Broken && slices.Contains(names, v.Check):
			return v
		case v.Check == names[0]:
			result = v
		}
	}
	return result
}

// durability judges whether the commits that were acknowledged before a fault survived. faultEvent is 0 if there was no such fault.
func (j judge) durability(faultEvent int64) checkers.Verdict {
	if faultEvent == 0 {
		return nothingJudged("write")
	}

	v := j.worstOf("durable")
	if failed := slices.IndexFunc(j.checks, showsLoss); failed >= 0 {
		v = j.checks[failed] // the broken checks precede the undecided ones
	}
	isUnread := v.Result == checkers.Undecided
	if progress := j.worstOf("progress"); isUnread && progress.Result == checkers.Broken {
		if j.Stall.DataKept {
			progress.Evidence.Anomaly = scenario.Stalls
		}
		return progress // otherwise commits that nobody can read again are as good as lost
	}

	keyed := len(j.History.Keyed().Ops) > 0 // other workloads check durability with a check of their own
	if v.Result != checkers.Holds || keyed && v.Vacuous() {
		return v
	}

	atRisk, unit := 0, "write"
	for _, op := range j.History.Surviving().Ops {
		if j.Record().IsCommit(&op) && op.Return < faultEvent {
			atRisk++
		}
	}
	if keyed {
		atRisk, unit = min(atRisk, int(v.Evidence.Judged.Count)), v.Evidence.Judged.Unit
	}
	return v.WithCount(atRisk, unit)
}

func showsLoss(v checkers.Verdict) bool {
	return !v.Green() && run.LookUpCheck(v.Check).Is(run.ShowsLoss)
}

// replicaReads judges the guarantees that the checks "views" and "linear" cover beside others.
func (j judge) replicaReads(g scenario.Guarantees) checkers.Verdict {
	all, repeated := countViews(j.History)
	if all == 0 {
		return nothingJudged("read")
	}

	v := j.worstOf("views")
	wentBack := v.Evidence.Anomaly == checkers.NonMonotonicRead
	switch {
	case g == scenario.LinearizableReplicas:
		return j.worstOf("linear").WithCount(all, "read")
	case v.Result == checkers.Broken && wentBack != (g == scenario.MonotonicReads):
		return nothingJudged("read") // the check stopped at the other kind of violation
	case g == scenario.MonotonicReads:
		return v.WithCount(repeated, "read")
	}
	return v.WithCount(all, "read")
}

// countViews counts the answered reads on replicas, and those that follow another of their session on the same running replica.
func countViews(h *checkers.History) (all, repeated int) {
	type session struct {
		client int
		host   string
		boot   uint64
	}

	seen := map[session]bool{}
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Kind == checkers.View && op.Outcome == checkers.Committed {
			seen[session{op.Client, op.Host, op.Boot}] = true
			all++
		}
	}
	return all, all - len(seen)
}

// lastFailover returns the last event at which one server took over from another, or 0.
func (j judge) lastFailover() (event int64) {
	for _, failover := range j.Record().Failovers() {
		event = max(event, failover.Event)
	}
	return event
}

// lastDiskLoss returns the last event at which a disk was replaced by an empty one, or 0.
func (j judge) lastDiskLoss() (event int64) {
	for _, s := range j.Record().Steps {
		if s.Hits > 0 && losesDisk(j.Plan.Steps[s.Number-1]) {
			event = max(event, s.Event)
		}
	}
	return event
}
