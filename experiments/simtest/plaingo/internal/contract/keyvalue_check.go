package contract

import (
	"fmt"
	"slices"

	"tornpage/checkers"
)

// Check implements Contract.
func (kv KeyValue) Check(run *Run) []checkers.Verdict {
	return kv.check(run, *run.Env.Recorder.History.Keyed())
}

func (kv KeyValue) check(run *Run, h checkers.History) (verdicts []checkers.Verdict) {
	if run.Evicts {
		h.Ops = withoutMisses(h.Ops)
		verdicts = slices.DeleteFunc(run.checkKeyValue(h), lacksFinalRead)
	} else {
		verdicts = run.checkKeyValue(h)
	}

	// A weaker Durability allows the loss of unacknowledged writes already.
	if run.ShowsUnsyncedWrites && run.Durability == Full && !checkers.Worst(verdicts).Green() {
		return run.checkWithUnsyncedWrites(h)
	}
	return verdicts
}

// checkKeyValue checks a history, allowing the losses that Run.Durability allows.
func (run *Run) checkKeyValue(h checkers.History) []checkers.Verdict {
	if run.Durability == Full {
		return checkPatiently(&h)
	}

	// This comes first under Prefix too, so that a wrong answer between two restarts is not blamed on recovery.
	worst := holds("linear")
	for epoch := range len(run.Restarts) + 1 {
		if v := checkers.Worst(checkPatiently(run.keyValueHistoryOf(h.Ops, epoch))); isWorse(v, worst) {
			worst = run.explainEpoch(v, h.Ops, epoch)
		}
		if worst.Result == checkers.Broken {
			return []checkers.Verdict{worst}
		}
	}
	if run.Durability == None {
		committed := slices.DeleteFunc(slices.Clone(h.Ops), func(o checkers.Op) bool { return o.Outcome != checkers.Committed })
		return []checkers.Verdict{worst.WithCount(len(committed), "operation")}
	}

	h.Boots = nil // it lacks the processes that never listened, and the ends of all
	for i, event := range slices.Compact(slices.Clone(run.Restarts)) {
		h.Boots = append(h.Boots, checkers.Boot{Host: "server", Boot: uint64(i + 1), OpenedAt: event})
	}
	prefix := checkers.PrefixWithPowerFailures(&h, run.Env.PowerFailures)
	if isWorse(worst, prefix) {
		return []checkers.Verdict{worst}
	}
	return []checkers.Verdict{prefix}
}

// explainEpoch adds what a reader must know about the blamed operations that did not run within the epoch.
func (run *Run) explainEpoch(v checkers.Verdict, ops []checkers.Op, epoch int) checkers.Verdict {
	var recorded []int64
	for _, id := range v.Ops {
		i := slices.IndexFunc(ops, func(o checkers.Op) bool { return o.ID == id })
		if i < 0 {
			v.Details = append(v.Details, fmt.Sprintf(
				"op %d stands for the restart at event %d, which may lose writes", id, run.Restarts[epoch-1]))
			continue
		}

		recorded = append(recorded, id)
		if run.appliedBefore(ops[i], epoch) {
			v.Details = append(v.Details, fmt.Sprintf(
				"op %d precedes the restart at event %d, which must keep all of it or lose all of it", id, run.Restarts[epoch-1]))
		}
	}

	v.Ops = recorded
	return v
}

// patientSteps bounds a second attempt at a history. It takes seconds, but an undecided check fails a correct server.
const patientSteps = 10_000_000

func checkPatiently(h *checkers.History) []checkers.Verdict {
	var checker checkers.Checker
	verdicts := checker.Check(h)
	if checkers.Worst(verdicts).Result != checkers.Undecided {
		return verdicts
	}
	checker.Options.Steps = patientSteps
	return checker.Check(h)
}
