package dbrun

import (
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// checkedRun has the database's part of a run.Checked. It implements run.Subject and run.Inspector.
type checkedRun struct {
	*Run
	check *run.Checked

	lagging         error             // a replica that did not catch up
	restless        error             // storage that keeps repairing itself after the faults
	commitsCaughtUp int               // that every replica and storage node had to get
	idlePeriods     int               // in which storage had to stop repairing itself
	ioErrorsAtExit  map[string]uint64 // by process: injected I/O errors when it last exited

	work     workSample // the latest
	flapping string     // describes repeated failovers before the final power cut
}

// Check makes a run that has been built a checked one.
func (x *Run) Check() error {
	c := &checkedRun{Run: x, ioErrorsAtExit: map[string]uint64{}}
	c.check = run.NewChecked(x.Run, c)
	c.check.Inspector, c.check.Budget, c.check.Timers = c, x.Spec.Patience(), c.timers()
	c.check.IsDamaged, c.check.Availability = x.Observer.HasReadWrongPage, x.Availability()
	c.check.MayRefuseTears = x.Spec.Design.OnlyDetectsTears && !x.Demanded.Has(scenario.DurableAfterCrash|scenario.DurableAfterFailover)
	return c.check.AdaptLoad(x.load())
}

// Availability returns the design's lasting faults, and the slow disks that no design may stall on.
func (x *Run) Availability() faults.Availability {
	if x.Settings.Disk.Size > 0 { // what is kept for a server that stays away can fill a disk
		return nil
	}

	slowDisks := faults.Tolerance{Of: faults.SlowDisk, AtOnce: len(x.Topology.Nodes)}
	for _, n := range x.Topology.Nodes {
		slowDisks.Servers = append(slowDisks.Servers, n.Name)
	}
	return append(slices.Clip(x.Topology.Availability), slowDisks)
}

// load keeps the clients working for as long as the plan lasts, unless the plan says which operations they run.
func (x *Run) load() run.Load {
	v := x.Env.Values
	load := run.Load{
		Reroute: setting.ReadClients(v).Reroute, Writer: scenario.WriterName, Replica: x.Topology.Endpoints.Replica,
		Relaxed: x.Settings.Relaxed, Refuse: func(err error) { x.Env.Refusal = scenario.InputError{Err: err} },
	}

	switch {
	case v.GivenParam("ops"), v.GivenParam("only"), x.Env.Mode != scenario.Checked:
	case x.Settings.Relaxed:
		load.MaxOps = 100_000
	case x.Spec.Relational: // audits read whole tables, so the cost grows faster than the operations
		load.MaxOps = 20_000
	default:
		load.MaxOps = 250_000
	}
	return load
}

func (x *checkedRun) InitTime() time.Duration { return x.Env.InitTime }

// BeforeCrash lets the servers catch up and release their locks, since the power cut would revive one that is stuck.
func (x *checkedRun) BeforeCrash() sim.Why {
	why := x.awaitReplicas()
	if why == sim.TimeUp && x.Topology.Repairing != nil {
		why = x.awaitRepairs()
	}
	if why == sim.TimeUp {
		why = x.awaitReleases()
	}
	return why
}

func (*checkedRun) AfterAudit(why sim.Why) sim.Why { return why }

func (x *checkedRun) Verdicts() []checkers.Verdict {
	pages := x.PageVerdicts()
	if x.Interrupted {
		return pages
	}

	all := slices.Concat(x.CheckHistory(&x.Recorder.History), x.Driver.Verdicts(), pages, x.Observer.FeedbackVerdicts())
	if x.Topology.InheritedVerdicts != nil {
		all = append(all, x.Topology.InheritedVerdicts()...)
	}
	if x.Topology.Verdicts != nil {
		all = append(all, x.Topology.Verdicts()...)
	}
	if x.Observer.ChecksSyncs() {
		all = append(all, VerdictOf("synced", x.Observer.SyncError()).WithCount(x.Observer.SyncedCommits(), "commit"))
	}
	if x.replay.isOn {
		all = append(all, VerdictOf("replay", x.replay.err).WithCount(x.replay.records, "WAL record"))
	}
	if x.rereadPause() > 0 {
		all = append(all, VerdictOf("reread", x.reread.err).WithCount(x.reread.scans, "scan"))
	}
	if x.Replicas != nil {
		all = append(all, VerdictOf("catch-up", x.lagging).WithCount(x.commitsCaughtUp, "commit"))
	}
	if x.Topology.Repairing != nil {
		all = append(all, VerdictOf("quiet", x.restless).WithCount(x.idlePeriods, "idle period"))
	}
	if x.leaks.err != nil {
		all = append(all, VerdictOf("leaks", x.leaks.err))
	}

	x.noteExceptions(all)
	x.noteOrigins(all)
	return all
}

// PageVerdicts returns the oracle's checks. Other engines have neither these pages nor LSNs.
func (x *Run) PageVerdicts() []checkers.Verdict {
	if x.Spec.OwnEngine() {
		return nil
	}
	return x.Observer.Verdicts()
}

// VerdictOf returns a verdict that is broken if err is not nil.
func VerdictOf(check string, err error) checkers.Verdict {
	if err != nil {
		violation, _ := err.(oracle.Violation)
		return checkers.Verdict{Check: check, Result: checkers.Broken, What: err.Error(), Evidence: violation.Evidence}
	}
	return checkers.Verdict{Check: check, Result: checkers.Holds}
}
