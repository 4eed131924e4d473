package dbrun

import (
	"cmp"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// This file, with stall.go, implements run.Inspector.

// DesignTimers is what the design's leases and timeouts add to every budget. Two recoveries in a row may wait for them.
func (x *Run) DesignTimers() time.Duration { return 2 * x.Topology.Timers.Truncate(time.Second) }

// timers adds the waits that the plan's settings ask for. It leaves out those that hunts draw, for which the budgets have room.
func (x *checkedRun) timers() time.Duration {
	s := &x.Settings
	total := x.DesignTimers()

	// A client may run a throttled VACUUM, or wait for one.
	const vacuumCost = 2500
	vacuum := &s.Compute.Tables.Vacuum
	total += vacuumCost * (vacuum.CostDelay / time.Duration(max(1, vacuum.CostLimit))).Truncate(4*time.Millisecond)

	// A client waits out its timeout for a request that the network has lost.
	losesRequests := func(step faults.Step) bool { return faults.Describe(step.Action).BreaksConnections }
	if s.Timeout > x.Spec.Patience()*3/4 && slices.ContainsFunc(x.Plan.Steps, losesRequests) {
		total += s.Timeout
	}
	return total
}

// Concerns implements run.Inspector. Other clients' scans go on while a commit hangs, and do not excuse that.
func (x *checkedRun) Concerns(w sim.Work) bool {
	isScan := w.Event == host.WaitDataRead && w.Machine == scenario.WriterName+"-m"
	return !isScan || !x.Quiet() || !x.isCommitPending()
}

// isCommitPending reports whether the writer has appended a commit that readers do not see yet.
// After a crash it has none, because recovery has yet to decide them.
func (x *checkedRun) isCommitPending() bool {
	if len(x.Observer.Commits) == 0 {
		return false
	}
	b, ok := x.latestWriterBoot()
	return ok && (!slices.Contains(x.World.Processes(), b.Host) || x.World.Boots(b.Host) == b.Boot)
}

// workSample counts the long work of which the simulator sees only small parts, or none.
type workSample struct {
	at     time.Duration
	pages  uint64        // that the writer has requested from storage
	waited time.Duration // by its tasks, for those pages
}

// Poll implements run.Inspector.
func (x *checkedRun) Poll() {
	if !x.check.PoweredOff {
		x.leaks.poll(x.World)
	}

	before, now := x.work, x.sampleWork()
	x.work = now

	// Vacuum reads a little on an idle server too, which does not count.
	const interval = 50 * time.Millisecond
	isReading := now.pages > before.pages && now.waited-before.waited > (now.at-before.at)*3/4
	switch {
	case x.isCommitPending():
	case x.Env.WorkUntil > before.at:
		x.check.Clock.Work(interval, time.Millisecond, "a sleeping transaction or a restore")
	case isReading:
		x.check.Clock.Work(interval, interval/10, "page reads")
	}
}

func (x *checkedRun) sampleWork() workSample {
	sample := workSample{at: x.World.Now()}
	writer, labelled := x.latestWriter()
	if !labelled || x.Engine == nil {
		return sample
	}

	sample.pages = x.Engine.Stats().Pool.Reads
	for _, event := range []host.WaitEvent{host.WaitDataRead, host.WaitPageServer, host.WaitFetch} {
		sample.waited += x.World.Waited(writer, event)
	}
	return sample
}

// BeginAudit implements run.Inspector. One request checks a whole table, so the budget grows with the database.
func (x *checkedRun) BeginAudit() time.Duration {
	x.flapping = x.describeFlapping() // the final power cut begins a new count of exits
	x.Env.AuditExtension = 24 * time.Hour

	const pagesPerBudget = 500
	if x.Env.Oracle == nil {
		return scenario.AuditTimeout
	}
	return scenario.AuditTimeout * time.Duration(1+len(x.Env.Oracle.Pages())/pagesPerBudget)
}

// Qualify implements run.Inspector.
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

	if progress.Green() {
		progress.What = cmp.Or(x.describeUntested(), x.flapping, x.describeFlapping())
	}
	return progress
}

// describeUntested warns if the clients finished without showing that the server works, or returns "".
func (x *checkedRun) describeUntested() string {
	if x.Settings.After > 0 || x.check.AnyClientCommitted(x.QuietAt, x.World.Now()) {
		return ""
	}
	return "no client committed after the faults, and after=0 requires none; raise after to test progress"
}
