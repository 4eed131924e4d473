package userrun

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
	"tornpage/sim"
)

// Env is one run of a Spec. It implements run.Subject.
type Env struct {
	*run.Checked
	Plan faults.Plan // with the world's seed

	// Grace is added to the clients' time limit, for an operator action that has outlasted the faults.
	Grace time.Duration
	// AuditSteps is incremented for each step of the audit, whose time limit then begins anew.
	AuditSteps int
	// PowerFailures are the events at which a server started again after its machine had lost power, in order.
	PowerFailures []int64

	spec      *Spec
	extension Extension // nil unless Spec.Extend is set
	workload  *Workload
	evidence  *evidence
	boots     map[string]*serverBoot // the latest of each server
}

// start is the scenario's Start.
func (c *Spec) start(p faults.Plan, opt run.Options) (*run.Run, error) {
	if p.Scenario != c.Name {
		return nil, fmt.Errorf("a plan of %q cannot run as %q", p.Scenario, c.Name)
	}
	basics, v, err := c.readSettings(p)
	if err != nil {
		return nil, err
	}
	if basics.Soak || setting.ReadWindow(v).Measure {
		return nil, fmt.Errorf("scenario %s has no long or measured run; leave soak and measure out", c.Name)
	}

	x := run.New(p, v, opt)
	x.Settings, x.Hardware = basics, setting.ReadHardware(v)
	_, err = c.Install(x)
	return x, err
}

// Install makes x a checked run of the servers. x must have its settings.
func (c *Spec) Install(x *run.Run) (_ *Workload, err error) {
	e := &Env{Plan: x.Plan, spec: c, boots: map[string]*serverBoot{}}
	e.Plan.Seed = x.Seed
	e.Checked = run.NewChecked(x, e)
	e.Budget = c.patience()
	e.workload = &Workload{env: e, c: c}
	e.evidence = newEvidence(x)
	x.System.Processes, x.System.Crash, x.System.Evidence = e.processes, e.crash, e.evidence
	x.System.Narrative = narrative.System{LossesAreKnown: !c.MayLoseSuffix && c.Extend == nil}
	x.System.AuditSteps = func() int { return e.AuditSteps }

	if c.LastsUntilQuiet != nil && c.LastsUntilQuiet(x.Plan) {
		endless := faults.Step{Action: faults.Pause{Host: run.AuditName}} // stands for the settings
		p := x.Plan.WithSteps(append(slices.Clip(x.Plan.Steps), endless))
		if _, ends := p.QuietAt(); ends {
			e.EndFaultsWith(p)
		}
	}

	if c.Extend != nil {
		if e.extension, err = c.Extend(e); err != nil {
			return nil, err
		}
		e.evidence.extension, x.System.Operate = e.extension, e.extension.Operate
		x.System.SetCallFaults, x.System.UnmetDelays = e.extension.SetCallFaults, e.extension.UnmetDelays
		e.NoBackoff = true
	}
	return e.workload, nil
}

// crash applies the final crash to the machines that have disks.
func (e *Env) crash(machine string) {
	if len(e.World.Disks(machine)) == 0 {
		return
	}

	switch e.spec.FinalCrash {
	case FinalPowerFailure:
		e.World.PowerOff(machine)
	case FinalKill:
		for _, h := range e.spec.World.Hosts {
			if h.Machine == machine {
				e.World.Kill(h.Name)
			}
		}
	}
}

// InitTime implements run.Subject.
func (e *Env) InitTime() time.Duration { return e.Grace }

// Hopeless implements run.Subject. It reports whether the servers of an Extension have answered nothing for well
// over their RecoveryTime since the faults or the final crash. The run has then failed, and real processes are slow.
func (e *Env) Hopeless() bool {
	since := e.World.Now() - e.ProgressBound()*3/2
	if e.extension == nil || since < max(e.QuietAt, e.FinalCrashAt) {
		return false
	}
	if e.CrashLoop() == nil {
		if e.PoweredOff && e.ClientStall == nil { // one call of the audit may take long
			return false
		}
		since = e.QuietAt
	}

	answered := func(o checkers.Op) bool { return o.Outcome == checkers.Committed && o.End >= since }
	return !slices.ContainsFunc(e.Recorder.History.Ops, answered)
}

// BeforeCrash implements run.Subject.
func (e *Env) BeforeCrash() sim.Why {
	if e.extension == nil {
		return sim.TimeUp
	}
	return e.await(e.extension.Settled)
}

// AfterAudit implements run.Subject.
func (e *Env) AfterAudit(why sim.Why) sim.Why {
	if e.extension == nil {
		return why
	}
	return e.await(e.extension.Finished)
}

// await runs the world and restarts the servers that exit, until done returns true.
func (e *Env) await(done func() bool) sim.Why {
	for !e.Interrupted && !done() {
		if why := e.World.Run(e.World.Now() + 50*time.Millisecond); !run.CanContinue(why) {
			return why
		}
		for _, h := range e.spec.World.Hosts {
			e.World.Boot(h.Name)
		}
	}
	return sim.TimeUp
}

// Verdicts implements run.Subject.
func (e *Env) Verdicts() []checkers.Verdict {
	h := &e.Recorder.History
	nameLatestBoots(h)

	switch {
	case e.Interrupted:
		return nil
	case e.extension != nil:
		return slices.Clone(e.extension.Verdicts())
	case e.spec.MayLoseSuffix:
		return slices.Concat([]checkers.Verdict{e.checkPrefix(h.Keyed())}, e.workload.Verdicts())
	}
	return slices.Concat(e.Options.Checker.Check(h.Keyed()), e.workload.Verdicts())
}

// checkPrefix checks the history of a server that may lose its most recent writes.
func (e *Env) checkPrefix(h *checkers.History) checkers.Verdict {
	losesDisk := func(s faults.Step) bool { return slices.Contains(s.Action.Kinds(), faults.KindLose) }
	if slices.ContainsFunc(e.Plan.Steps, losesDisk) { // a write may have survived a power failure on that disk alone
		return checkers.Prefix(h)
	}
	return checkers.PrefixWithPowerFailures(h, e.PowerFailures)
}
