package run

import (
	"cmp"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/clock"
	"tornpage/faults"
	"tornpage/sim"
)

// Checked is the ordinary Procedure: a small run with faults, whose whole history is checked.
// A system calls NewChecked, and may then change the exported fields of the first group.
type Checked struct {
	*Run
	Subject   Subject
	Inspector Inspector     // optional
	Budget    time.Duration // how long after the faults a client may take to commit
	Timers    time.Duration // is added to every budget
	NoBackoff bool          // the system slows its own crash loops down
	IsDamaged func() bool   // optional: a check has failed on damaged data, which waiting will not repair
	// MayRefuseTears says that a server which refuses a torn page has kept its promise.
	MayRefuseTears bool
	// Availability optionally declares the lasting faults that the system serves through. It needs AdaptLoad.
	Availability faults.Availability

	Clock              *clock.Clock // against which budgets count; without an Inspector it excuses nothing
	CommitsBeforeQuiet int          // of the server
	PoweredOff         bool         // the final crash has happened
	FinalCrashAt       time.Duration
	Abandoned          error  // the crash loop for which the clients were stopped early
	Unfinished         string // why the clients had not finished before the final crash
	ClientStall        *Stall // taken before the final crash, if the clients did not finish

	plannedEnd    bool       // the plan fixes when its faults end
	isPostponed   bool       // a late step has moved QuietAt during the wait for the clients
	load          *loadState // nil unless AdaptLoad was called
	exitVerdict   checkers.Verdict
	exitedAtPage  bool          // a server has exited at a damaged page after the faults
	failedStart   bool          // a server keeps exiting after the final crash
	isOutOfMemory bool          // the run was stopped at maxBufferedBytes
	auditLimit    time.Duration // for the last step of the final audit
	clientLimit   time.Duration // for the last wait for the clients
	slowness      *clock.Clock  // excuses only the work of unusually slow hardware
	queue         commitStreak
}

// Subject has the checks of the system in a Checked run.
type Subject interface {
	// ExplainsExit reports whether a correct server may exit with this error now.
	ExplainsExit(process string, reason error) bool
	// InitTime is time for which the clients could not commit, which does not count against them.
	InitTime() time.Duration
	// Hopeless reports that the run has failed, and that waiting for its time limit would cost too much.
	Hopeless() bool
	// BeforeCrash may run the world between the end of the workload and the final crash.
	BeforeCrash() sim.Why
	// AfterAudit may run the world once the audit has finished, and has stopped it for the given reason.
	AfterAudit(sim.Why) sim.Why
	// Verdicts returns all checks but "exits" and "progress". It is also called if the run was interrupted.
	Verdicts() []checkers.Verdict
}

// NewChecked makes x a checked run of a subject.
func NewChecked(x *Run, s Subject) *Checked {
	c := &Checked{Run: x, Subject: s, Budget: QuietTail}
	now := func() time.Duration { return x.World.Now() }
	c.Clock, c.slowness = clock.New(now), clock.New(now)
	c.exitVerdict = checkers.Verdict{Check: "exits", Result: checkers.Holds}
	x.service = &serviceChecker{x: c}
	c.EndFaultsWith(x.Plan)

	ops := x.Settings.Ops
	x.Options.MaxEvents = cmp.Or(x.Options.MaxEvents, defaultMaxEvents(ops))
	x.Recorder.History.Ops = make([]checkers.Op, 0, ops+min(ops, int(x.Settings.Keys))+16) // with what the audit reads
	x.Procedure = c
	return c
}

// EndFaultsWith lets the faults end when those of a plan do, or at the horizon if it fixes no such time.
func (x *Checked) EndFaultsWith(p faults.Plan) {
	x.QuietAt, x.plannedEnd = p.QuietAt()
	if !x.plannedEnd {
		x.QuietAt = x.Settings.Horizon
	}
}

// Attach implements Procedure.
func (x *Checked) Attach() ([]faults.Step, error) {
	x.Recorder.OnExit = x.checkExit
	x.scheduleFork()
	x.World.OnEvent(overrunPoll, (&overrunWatch{x: x}).poll)
	if x.Inspector != nil {
		x.World.OnWork(x.noteWork)
	}
	if x.load != nil {
		x.onStep = x.postponeQuiet
		x.clientState = x.describeClients
		for _, c := range x.Clients {
			c.all.run = x
		}
	}
	return x.Plan.Steps, nil
}

// Drive implements Procedure. It runs clients and faults, until every client is done.
func (x *Checked) Drive() sim.Why {
	endRecording := func() {}
	if x.Options.RecordProtocol {
		endRecording = x.recordProtocol(func() {})
	}
	x.Revive()
	why := x.runFaults()
	endRecording()
	if why != sim.TimeUp {
		return why
	}

	if !x.plannedEnd && !x.inj.Quiet() {
		x.record.ReachesHorizon()
	}
	for why = x.awaitClients(); why == sim.TimeUp && x.isPostponed; {
		if why = x.runToHorizon(); why == sim.TimeUp {
			why = x.awaitClients()
		}
	}

	finished := x.running == 0
	if !finished && (x.givesUp() || x.stuckInCrashLoop()) {
		x.Abandoned = x.CrashLoop()
	}
	x.running = 0 // a client that finishes later must not stop the audit
	if finished && !x.Interrupted && CanContinue(why) {
		return x.Subject.BeforeCrash()
	}
	return why
}

// runFaults runs until the faults end: at the planned time, or earlier if a mark
// or an event triggers a quiet step.
func (x *Checked) runFaults() sim.Why {
	x.inj.OnQuiet = func() {
		if now := x.World.Now(); now < x.QuietAt {
			x.QuietAt = now
			x.World.Stop()
		}
	}
	why := x.runToHorizon()
	x.inj.OnQuiet = nil
	if why == sim.Stopped && x.inj.Quiet() && !x.Interrupted {
		return sim.TimeUp
	}
	return why
}

// Final implements Procedure.
func (x *Checked) Final() sim.Why {
	// The crash can free a stuck client, which then finishes during the audit.
	x.Unfinished = x.describeUnfinished()
	if x.remainingOps() > 0 || x.Unfinished != "" {
		stall := x.diagnoseStall()
		stall.At = x.World.Now()
		x.ClientStall = &stall
	}

	x.PoweredOff, x.FinalCrashAt = true, x.World.Now()
	budget := AuditTimeout
	if x.Inspector != nil {
		budget = x.Inspector.BeginAudit()
	}

	x.resetBackoff(x.FinalCrashAt + budget + x.Timers)
	limit := func(lastStep time.Duration) time.Duration {
		x.auditLimit = x.StallLimit(lastStep, budget)
		return x.auditLimit
	}
	why, storageDown := x.PowerCycle(limit, func() bool {
		if x.Inspector != nil {
			x.Inspector.Poll()
		}
		return x.givesUp()
	})
	x.backoff = nil

	if x.Audited && storageDown {
		x.awaitStorageStarts()
	}
	if x.Audited && CanContinue(why) {
		return x.Subject.AfterAudit(why)
	}
	return why
}

// Report implements Procedure.
func (x *Checked) Report(r *Result, why sim.Why) {
	earlierOps := x.Options.Checker.PorcupineOps() // a hunt uses one checker for many runs
	r.Verdicts, r.ExplicitLoad = x.Subject.Verdicts(), x.explicitLoad()
	r.PorcupineOps = x.Options.Checker.PorcupineOps() - earlierOps
	r.OutOfMemory = x.isOutOfMemory
	if x.Interrupted {
		return
	}

	progress := x.progress(why)
	if x.Inspector != nil {
		progress = x.noteSlowness(r, x.Inspector.Qualify(r, progress))
	}
	progress = progress.WithCount(x.committedAfterFaults(), "operation")
	if progress.Result == checkers.Broken {
		r.Stall = x.stallOf(progress)
	}
	r.Verdicts = append(r.Verdicts, x.exitVerdict.WithCount(x.serverStarts(), "server start"), progress)
	x.service.addVerdict(r)
	x.blameLateFaults(r)
	refusals := x.namePages(r)
	if x.PoweredOff && !x.Audited {
		x.withholdUnaudited(r)
	} else if x.refusesPage() && progress.Result == checkers.Broken {
		withholdPages(r)
	}
	if x.MayRefuseTears {
		x.excuseRefusals(r, refusals)
	}
}
