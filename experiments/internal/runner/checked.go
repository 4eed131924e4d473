package runner

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// checkedRun is the ordinary mode: a small run with faults, whose whole history is checked.
type checkedRun struct {
	baseMode
	plannedEnd  bool  // the plan fixes when its faults end
	poweredOff  bool  // the final power cut has happened
	unexplained error // the first exit that no fault explains
	lagging     error // a replica that did not catch up
	failedStart bool  // a server keeps exiting after the final power cut
	abandoned   error // the crash loop for which the clients were stopped early
	restless    error // storage that keeps repairing itself after the faults

	finalCrashAt time.Duration
	auditLimit   time.Duration // for each step of the final audit
	working      workStreak
	reads        readSample    // the latest
	lastBusy     time.Duration // when wasBusy last held
	overload     string        // describes a client that was slow, but not stuck
	unfinished   string        // why the clients had not finished before the final power cut
	flapping     string        // describes repeated failovers before the final power cut
	clientStall  *Stall        // taken before the final power cut, if the clients did not finish

	ioErrorsAtExit map[string]uint64 // by process: injected I/O errors when it last exited
}

func (x *checkedRun) prepare() error {
	x.opt.MaxEvents = cmp.Or(x.opt.MaxEvents, max(20_000_000, uint64(x.s.Ops)*20_000))
	x.rec.History.Ops = make([]checkers.Op, 0, x.s.Ops+min(x.s.Ops, int(x.s.Keys))+16) // with what the audit reads
	if at, ok := x.sc.quietAt(x.plan); ok {
		x.quietAt, x.plannedEnd = at, true
	}
	return nil
}

func (x *checkedRun) attach() ([]faults.Step, error) {
	x.rec.OnExit, x.ioErrorsAtExit = x.checkExit, map[string]uint64{}
	x.obs.ObserveDisks(x.w, x.topology.WAL)
	x.scheduleFork()
	return x.plan.Steps, nil
}

// limit adapts a time limit to the speed of the design's storage and of the plan's hardware.
func (x *checkedRun) limit(d time.Duration) time.Duration {
	return d * time.Duration(max(1, x.topology.Slowdown)*x.slowdown())
}

// drive runs clients and faults, until every client is done.
func (x *checkedRun) drive() sim.Why {
	endRecording := func() {}
	if x.opt.RecordProtocol {
		endRecording = x.recordProtocol(func() {})
	}
	x.revive()
	why := x.runFaults()
	endRecording()
	if why != sim.TimeUp {
		return why
	}
	x.revive()
	x.quietAt, x.exitsBeforeQuiet = x.calmAt(), len(x.rec.History.Exits)
	x.resetBackoff(x.quietAt + x.progressBound())
	commits, remaining := len(x.rec.History.Commits), x.remainingWork()
	x.working = workStreak{commits: commits, lastCommit: x.quietAt}
	lastProgress := x.quietAt
	for end := x.quietAt + x.limit(LoadBound); x.left > 0 && why == sim.TimeUp && x.w.Now() < end && !x.givesUp(); {
		why = x.w.Run(min(x.w.Now()+50*time.Millisecond, end))
		x.revive()
		x.extendStreak()
		x.raiseTimeouts()
		if load := x.slowLoadTime(); load > x.env.InitTime {
			x.env.InitTime, end = load, x.working.lastCommit+x.limit(LoadBound)
		}
		if x.w.Now() < end || x.stuckInCrashLoop() {
			continue
		}

		if left := x.remainingWork(); left < remaining {
			remaining, lastProgress = left, end
			end += x.limit(LoadBound) + x.s.Think
		} else if x.stillBusy(lastProgress) {
			end += x.limit(LoadBound)
		}
	}
	x.backoff = nil
	finished := x.left == 0
	if !finished && (x.givesUp() || x.stuckInCrashLoop()) {
		x.abandoned = x.crashLoop()
	}
	x.left = 0 // whoever goes on after the bound stops nothing any more
	if finished && !x.interrupted && (why == sim.TimeUp || why == sim.Stopped) {
		if why = x.awaitReplicas(commits); why == sim.TimeUp && x.topology.Repairing != nil {
			why = x.awaitRepairs()
		}
	}
	return why
}

// runFaults runs until the faults end: at the planned time, or earlier if a mark
// or an event triggers a quiet step.
func (x *checkedRun) runFaults() sim.Why {
	x.inj.OnQuiet = func() {
		if now := x.w.Now(); now < x.quietAt {
			x.quietAt = now
			x.w.Stop()
		}
	}
	why := x.runToHorizon()
	x.inj.OnQuiet = nil
	if why == sim.Stopped && x.inj.Quiet() && !x.interrupted {
		return sim.TimeUp
	}
	return why
}

func (x *checkedRun) final() sim.Why {
	// The power cut can free a stuck client, which then finishes during the audit.
	x.unfinished = x.describeUnfinished()
	x.flapping = x.describeFlapping()
	if x.remainingOps() > 0 || x.unfinished != "" {
		stall := x.diagnoseStall()
		stall.At = x.w.Now()
		x.clientStall = &stall
	}
	if e := x.extension(); e != nil {
		return x.finalWithExtension(e)
	}
	return x.crashAndAudit()
}

func (x *checkedRun) crashAndAudit() sim.Why {
	x.poweredOff, x.finalCrashAt = true, x.w.Now()
	x.auditLimit = x.limit(scenario.AuditTimeout) * time.Duration(x.auditScale())
	x.resetBackoff(x.finalCrashAt + x.auditLimit)

	// With a small buffer pool, one request reads the same pages many times. On slow hardware that can exceed the limit.
	var busyTime time.Duration
	if x.slowdown() > 1 || x.topology.Slowdown >= scenario.S3Slowdown {
		busyTime = maxBusyLimits * x.auditLimit
	}
	x.env.AuditExtension = x.auditLimit + busyTime - scenario.AuditTimeout

	why, storageDown := x.powerCycle(x.auditLimit, func() bool {
		if x.w.Now() < x.finalCrashAt+busyTime && x.wasBusy() {
			x.env.AuditSteps++
		}
		return x.givesUp()
	})
	x.backoff = nil
	if x.audited && storageDown {
		x.awaitStorageStarts()
	}
	return why
}

func (x *checkedRun) report(r *Result, why sim.Why) {
	if r.Verdicts = x.pageVerdicts(); x.interrupted {
		return
	}
	all := slices.Concat(x.checkKeys(), x.work.Verdicts(), r.Verdicts, x.obs.FeedbackVerdicts())
	if x.topology.InheritedVerdicts != nil {
		all = append(all, x.topology.InheritedVerdicts()...)
	}
	if x.topology.Verdicts != nil {
		all = append(all, x.topology.Verdicts()...)
	}
	if x.obs.ChecksSyncs() {
		all = append(all, verdictOf("synced", x.obs.SyncError()))
	}
	if x.replicas != nil {
		all = append(all, verdictOf("catch-up", x.lagging))
	}
	if x.topology.Repairing != nil {
		all = append(all, verdictOf("quiet", x.restless))
	}
	progress := x.progress(why)
	if !progress.Green() && why == sim.TooMany && x.neededMoreEvents() {
		r.tooSlow = true
		progress = checkers.Verdict{Check: progress.Check, Result: checkers.Undecided,
			What: "the run used up its events before its time limit, so it may be slow or stuck; try fewer clients or faster hardware"}
	}
	if progress.Result == checkers.Broken {
		r.stall = x.stallOf(progress)
	} else if progress.Green() {
		progress.What = cmp.Or(x.overload, x.describeUntested(), x.flapping, x.describeFlapping())
		r.overloaded = x.overload != ""
	}
	r.Verdicts = append(all, verdictOf("exits", x.unexplained), progress)
	x.blameLateFaults(r)
}

// progress holds the run to what the scenario owes inside its budget.
func (x *checkedRun) progress(why sim.Why) checkers.Verdict {
	v := checkers.Progress(&x.rec.History, checkers.Expectation{})
	for _, c := range x.clients {
		if (!c.Finished || c.AfterQuiet > 0) && v.Result != checkers.Broken {
			v = checkers.Worst([]checkers.Verdict{v, x.clientProgress(c)})
		}
	}
	if v.Result == checkers.Undecided && !x.audited && x.crashLoop() != nil { // the run was ended before the clients' time limit
		v = checkers.Verdict{Check: v.Check, Result: checkers.Broken, What: "a server does not start after the faults"}
	}
	if !v.Green() {
		v.Details = append(v.Details, x.exits()...)
	}
	if v.Green() && !x.audited {
		v.Result = checkers.Broken
		limit := cmp.Or(x.auditLimit, scenario.AuditTimeout)
		v.What = fmt.Sprintf("the final audit did not finish, and made no progress for %v: %v", limit, why)
		v.Details = x.exits()
		if x.unfinished != "" && x.crashLoop() == nil { // the clients had stalled first
			v.What, v.Details = x.unfinished, append(v.Details, v.What)
		}
	}
	if v.Green() && x.failedStart {
		v.Result, v.What = checkers.Broken, "a server does not start after the final power cut"
	}
	if n := x.remainingOps(); v.Green() && n > 0 {
		v.Result, v.What = checkers.Broken, fmt.Sprintf("%d of %d operations did not run: the clients completed none for %v", n, x.s.Ops, x.limit(LoadBound))
		if x.abandoned != nil {
			v.What = fmt.Sprintf("%d of %d operations did not run: %v", n, x.s.Ops, x.abandoned)
		}
	}
	if v.Green() && x.unfinished != "" {
		v.Result, v.What = checkers.Broken, x.unfinished
	}
	if err := x.crashLoop(); err != nil && !v.Green() {
		if x.poweredOff { // the count began anew there, so it can differ from that of the timeline
			err = fmt.Errorf("after the final crash, %w", err)
		}
		v.Details = append([]string{err.Error()}, v.Details...)
	}
	return v
}

// clientProgress checks that a client commits within the bound. Lock queues grow with the
// number of clients, so the bound does too, but only for a client that commits in the end,
// and only if some other client commits within the base bound.
func (x *checkedRun) clientProgress(c *scenario.Client) checkers.Verdict {
	e := checkers.Expectation{From: x.quietAt, Bound: x.progressBound(), End: x.w.Now(), Workers: []int{c.Worker}}
	v := checkers.Progress(&x.rec.History, e)
	if v.Result != checkers.Broken || c.AfterQuiet == 0 {
		return v
	}
	othersCommitted := x.anyClientCommitted(e.From, e.From+e.Bound)
	e.Bound = max(e.Bound, e.Bound*time.Duration(len(x.clients))/scenario.ClientsPerBound)
	if longer := checkers.Progress(&x.rec.History, e); othersCommitted && longer.Green() {
		return longer
	}

	text, excused := x.describeOverload(c, e)
	if excused {
		x.overload = text
		return checkers.Verdict{Check: v.Check, Result: checkers.Holds}
	}
	if text != "" {
		v.Details = append(v.Details, text)
	}
	return v
}

// describeUnfinished says what the clients are still waiting for, or returns "".
func (x *checkedRun) describeUnfinished() string {
	switch {
	case x.sc.custom != nil:
		return ""
	case slices.ContainsFunc(x.clients, (*scenario.Client).OwesWrite):
		return fmt.Sprintf("all writes still fail %v after the faults", (x.w.Now() - x.quietAt).Round(time.Second))
	case x.remainingWork() > 0 && x.abandoned != nil:
		return "the clients did not finish: " + x.abandoned.Error()
	case x.remainingWork() > 0:
		return fmt.Sprintf("the clients did not finish: they committed nothing for %v", x.limit(LoadBound))
	}
	return ""
}

// describeUntested warns if the clients finished without showing that the server works, or returns "".
func (x *checkedRun) describeUntested() string {
	if x.sc.custom != nil || x.s.After > 0 || x.anyClientCommitted(x.quietAt, x.w.Now()) {
		return ""
	}
	return "no client committed after the faults, and after=0 requires none; raise after to test progress"
}

// progressBound is how long after the faults a client may take to commit.
func (x *checkedRun) progressBound() time.Duration { return x.limit(x.sc.patience()) + x.env.InitTime }

func (x *checkedRun) anyClientCommitted(from, to time.Duration) bool {
	return slices.ContainsFunc(x.rec.History.Ops, func(o checkers.Op) bool {
		return o.Worker > 0 && o.Outcome == checkers.Committed && from <= o.End && o.End <= to
	})
}
