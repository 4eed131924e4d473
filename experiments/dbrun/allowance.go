package dbrun

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/sim"
)

// This file, with overload.go, busy.go and stall.go, implements run.Allowance.

func (x *checkedRun) FaultsEnded() {
	x.commitsBeforeQuiet = len(x.Recorder.History.Commits)
	x.working = workStreak{commits: x.commitsBeforeQuiet, lastCommit: x.QuietAt}
	x.leaks.poll(x.World)
}

func (x *checkedRun) PollClients() {
	x.leaks.poll(x.World)
	x.extendStreak()
	x.raiseTimeouts()
	if load := x.slowLoadTime(); load > x.Env.InitTime {
		x.Env.InitTime, x.check.Deadline = load, x.working.lastCommit+x.check.Limit(run.LoadBound)
	}
}

func (x *checkedRun) OwedCommits() (commits int) {
	for _, c := range x.Clients {
		if !c.Finished {
			commits += max(0, x.Settings.After-c.AfterQuiet)
		}
	}
	return commits
}

func (x *checkedRun) BeginAudit() time.Duration {
	x.flapping = x.describeFlapping() // the final power cut begins a new count of exits
	limit := x.check.Limit(scenario.AuditTimeout) * time.Duration(x.auditScale())

	// With a small buffer pool, one request reads the same pages many times. On slow hardware that can exceed the limit.
	var busyTime time.Duration
	if x.slowdown() > 1 || x.Topology.Slowdown >= scenario.S3Slowdown {
		busyTime = maxBusyLimits * limit
	}
	x.busyAuditUntil = x.World.Now() + busyTime
	x.Env.AuditExtension = limit + busyTime - scenario.AuditTimeout
	return limit
}

func (x *checkedRun) PollAudit() {
	if x.World.Now() < x.busyAuditUntil && x.wasBusy() {
		x.Env.AuditSteps++
	}
}

func (x *checkedRun) Qualify(r *run.Result, progress checkers.Verdict) checkers.Verdict {
	r.LacksImages = !x.Settings.Local.FullPageWrites || x.Settings.Local.NewImagePolicy != nil
	if storage := &x.Settings.Local; storage.NewImagePolicy != nil && storage.FullPageWrites && x.Settings.Toggle == 0 {
		r.FollowsPolicy = setting.Index(x.Spec.Settings(), setting.SkipDamagedKey) >= 0
	}
	r.OnlyUnavailable = x.isOnlyUnavailable(r, progress)
	if why := x.describeUnfitTimeout(); why != "" && r.OnlyUnavailable && !progress.Green() {
		progress.What += "; " + why
	}
	x.refuseLostSetup(r)

	switch {
	case progress.Green():
		progress.What = cmp.Or(x.overload, x.describeUntested(), x.flapping, x.describeFlapping())
		r.Overloaded = x.overload != ""
	case r.Why == sim.TooMany && x.neededMoreEvents():
		r.TooSlow = true
		return checkers.Verdict{Check: progress.Check, Result: checkers.Undecided,
			What: "the run used up its events before its time limit, so it may be slow or stuck; try fewer clients or faster hardware"}
	}
	return progress
}

// DescribeUnfinished says what the clients are still waiting for, or returns "".
func (x *checkedRun) DescribeUnfinished() string {
	switch {
	case slices.ContainsFunc(x.Clients, (*scenario.Client).OwesWrite):
		return fmt.Sprintf("all writes still fail at the time limit of %v", (x.World.Now() - x.QuietAt).Round(time.Second))
	case x.check.RemainingWork() > 0 && x.check.Abandoned != nil:
		return "the clients did not finish: " + x.check.Abandoned.Error()
	case x.check.RemainingWork() > 0:
		return fmt.Sprintf("the clients did not finish: they committed nothing for %v", x.check.StallLimit(x.check.Limit(run.LoadBound)))
	}
	return ""
}

// describeUntested warns if the clients finished without showing that the server works, or returns "".
func (x *checkedRun) describeUntested() string {
	if x.Settings.After > 0 || x.check.AnyClientCommitted(x.QuietAt, x.World.Now()) {
		return ""
	}
	return "no client committed after the faults, and after=0 requires none; raise after to test progress"
}
