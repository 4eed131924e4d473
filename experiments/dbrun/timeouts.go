package dbrun

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/errkind"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// describeUnfitTimeout names a setting with which the servers may be unable to work together, or returns "".
func (x *checkedRun) describeUnfitTimeout() string {
	roundTrip := x.Env.Hardware.RoundTrip()
	for _, s := range x.Spec.Design.Settings {
		if !s.NetworkTimeout {
			continue
		}

		text, _ := faults.Lookup(x.Plan.Config, s.Key)
		switch value, _ := time.ParseDuration(text); {
		case value == 0: // no limit, or the default, which follows the network
		case value <= roundTrip:
			return fmt.Sprintf("%s=%v is too short for a network whose round trip takes about %v", s.Key, value, roundTrip)
		case value > x.check.Limit(0, x.Spec.Patience()):
			return fmt.Sprintf("%s=%v is longer than the checks wait for a server", s.Key, value)
		}
	}
	return ""
}

// Hopeless reports whether a run without faults has long been stuck under an unfit timeout.
func (x *checkedRun) Hopeless() bool {
	since := x.check.FinalCrashAt
	if ops := x.Recorder.History.Ops; len(ops) > 0 {
		since = max(since, ops[len(ops)-1].Start)
	}
	return len(x.Plan.Steps) == 0 && x.World.Now() > since+run.LoadBound+200*x.Env.Hardware.RoundTrip() && x.describeUnfitTimeout() != ""
}

// isOnlyUnavailable reports whether a run has failed in a way that an unfit setting can cause, which a wrong answer is not.
func (x *checkedRun) isOnlyUnavailable(r *run.Result, progress checkers.Verdict) bool {
	isBroken := func(v checkers.Verdict) bool { return v.Result == checkers.Broken }
	isWrong := func(v checkers.Verdict) bool {
		return isBroken(v) && run.LookUpCheck(v.Check).Class != run.Availability && !v.Evidence.TimedOut
	}

	failed := !progress.Green() || x.check.HasUnexplainedExit() || slices.ContainsFunc(r.Verdicts, isBroken)
	isDamaged := errkind.Is(x.Recorder.LastExit(), errkind.ErrDamaged)
	return failed && !isDamaged && r.Failure == nil && !slices.ContainsFunc(r.Verdicts, isWrong)
}
