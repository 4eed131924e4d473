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

// findTimeout returns the first of the design's network timeouts that the plan sets to a matching value, as KEY=VALUE, or "".
// The defaults follow the network, and 0 means no limit.
func (x *checkedRun) findTimeout(matches func(time.Duration) bool) string {
	for _, s := range x.Spec.Design.Settings {
		if !s.NetworkTimeout {
			continue
		}

		text, _ := faults.Lookup(x.Plan.Config, s.Key)
		if value, _ := time.ParseDuration(text); value > 0 && matches(value) {
			return fmt.Sprintf("%s=%v", s.Key, value)
		}
	}
	return ""
}

// isTooShort reports whether replies can miss a timeout again and again. On a slow network, the jitter alone takes several round trips.
func (x *checkedRun) isTooShort(timeout time.Duration) bool {
	const jitterRoundTrips = 5
	hardware := x.Env.Hardware
	return timeout <= hardware.RoundTrip() || hardware.TimeoutFactor() > 1 && timeout <= jitterRoundTrips*hardware.RoundTrip()
}

func (x *checkedRun) isTooLong(timeout time.Duration) bool {
	return timeout > x.check.Limit(0, x.Spec.Patience())
}

// describeUnfitTimeout names a setting with which the servers may be unable to work together, or returns "".
func (x *checkedRun) describeUnfitTimeout() string {
	if short := x.findTimeout(x.isTooShort); short != "" {
		return fmt.Sprintf("%s is too short for a network whose round trip takes about %v", short, x.Env.Hardware.RoundTrip())
	}
	if long := x.findTimeout(x.isTooLong); long != "" {
		return long + " is longer than the checks wait for a server"
	}
	return ""
}

// Hopeless reports whether a run has long been stuck under an unfit timeout, with no fault in effect.
func (x *checkedRun) Hopeless() bool {
	since := x.check.FinalCrashAt
	if ops := x.Recorder.History.Ops; len(ops) > 0 {
		since = max(since, ops[len(ops)-1].Start)
	}

	patience := run.LoadBound + 200*x.Env.Hardware.RoundTrip()
	if len(x.Plan.Steps) == 0 {
		return x.World.Now() > since+patience && x.describeUnfitTimeout() != ""
	}

	// After a fault, the servers may be waiting out a long timeout, and the setup or the audit may just be slow.
	since = max(since, x.QuietAt, x.FaultsChangedAt, x.check.LastCommitAt())
	isAuditing := x.check.PoweredOff && x.check.Unfinished == ""
	return x.World.Now() > since+patience && !isAuditing && x.findTimeout(x.isTooShort) != ""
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
