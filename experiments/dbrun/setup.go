package dbrun

import (
	"errors"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
)

var errSetupLost = scenario.InputError{Err: errors.New("a failover lost part of the workload's setup, as the design allows, " +
	"so the workload cannot be checked; move the plan's steps to a later time")}

// refuseLostSetup refuses a plan in which an allowed loss has removed tables or rows that no client creates again.
// The workload's own checks and "progress" then mean nothing. Any other failure is reported instead.
func (x *checkedRun) refuseLostSetup(r *run.Result) {
	ops := x.Recorder.History.Ops
	isSetup := func(c checkers.Commit) bool { return len(ops) == 0 || c.Visible < ops[0].Call }
	losesSetup := func(loss checkers.Rollback) bool { return loss.List != nil && slices.ContainsFunc(*loss.List, isSetup) }
	if x.Env.ExcuseLoss == nil || x.Spec.hasKeyedHistory() || !slices.ContainsFunc(x.allowedRollbacks(), losesSetup) {
		return
	}

	ofWorkload := x.Driver.Verdicts()
	isFailure := func(v checkers.Verdict) bool {
		return v.Result == checkers.Broken && !slices.ContainsFunc(ofWorkload, func(w checkers.Verdict) bool { return w.Check == v.Check })
	}
	if r.Failure == nil && !x.check.HasUnexplainedExit() && !slices.ContainsFunc(r.Verdicts, isFailure) {
		x.Env.Refusal = errSetupLost
	}
}
