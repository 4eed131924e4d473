package runner

import (
	"context"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/local"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
)

// Result is what a run gave.
type Result struct {
	Plan     faults.Plan
	Why      sim.Why
	Failure  *sim.Failure
	Verdicts []checkers.Verdict
	History  *checkers.History
	Hash     uint64
	Events   uint64
	Virtual  time.Duration
	Marks    map[string]uint64
	Struck   map[string]uint64 // faults that really happened
	Unfired  []int             // steps of the plan that never acted
	Effects  []run.StepEffect  // what each step of the plan did; nil in a run on real processes
	Crashes  []sim.Crash
	Refusals []checkers.Exit // boots that did not open, or ended by themselves
	Compute  compute.Stats   // of the writer, over all its boots
	Local    local.Stats
	Load     *dbrun.Load      // with Options.Load
	Long     *bench.Long      // of a long run, which has no History
	Ledger   *checkers.Ledger // of loads that move amounts

	Measurement *bench.Measurement // of a plan with measure=on
	Rollbacks   checkers.Rollbacks // what restarts lost, in a design with scenario.EpochCommits
	Interrupted bool               // Options.Context ended the run early
	// Protocol lists the servers' messages and syncs until the faults ended, with Options.RecordProtocol.
	Protocol []sim.ProtocolEvent
	// Syncs counts the servers' syncs before the final power cut, with Options.RecordSyncs.
	Syncs []sim.ProtocolEvent

	// PorcupineOps is how many operations porcupine found linearizable.
	PorcupineOps uint64

	core run.Result // has the fields that are not exported here
}

// resultOf adds the database's figures to a result, which may be nil.
func resultOf(r *run.Result) *Result {
	if r == nil {
		return nil
	}
	out := &Result{
		Plan: r.Plan, Why: r.Why, Failure: r.Failure, Verdicts: r.Verdicts, History: r.History, Hash: r.Hash, Events: r.Events,
		Virtual: r.Virtual, Marks: r.Marks, Struck: r.Struck, Unfired: r.Unfired, Effects: r.Effects, Crashes: r.Crashes,
		Refusals: r.Refusals, Interrupted: r.Interrupted, Protocol: r.Protocol, Syncs: r.Syncs, Ledger: r.Ledger, core: *r,
		PorcupineOps: r.PorcupineOps,
	}

	stats, _ := r.Stats.(*dbrun.Stats)
	if b, ok := r.Stats.(bench.Stats); ok {
		stats, out.Long, out.Measurement = b.Stats, b.Long, b.Measurement
	}
	if stats != nil {
		out.Compute, out.Local, out.Load, out.Rollbacks = stats.Compute, stats.Local, stats.Load, stats.Rollbacks
	}
	return out
}

// toCore is the inverse of resultOf. It reads the exported fields, since a caller may have set them.
func (r *Result) toCore() *run.Result {
	c := r.core
	c.Plan, c.Why, c.Failure, c.Verdicts, c.History, c.Hash, c.Events = r.Plan, r.Why, r.Failure, r.Verdicts, r.History, r.Hash, r.Events
	c.Virtual, c.Marks, c.Struck, c.Unfired, c.Effects, c.Crashes = r.Virtual, r.Marks, r.Struck, r.Unfired, r.Effects, r.Crashes
	c.Refusals, c.Interrupted, c.Ledger = r.Refusals, r.Interrupted, r.Ledger
	if c.Evidence == nil {
		c.Evidence = dbrun.Evidence{}
	}
	return &c
}

// Green reports whether every verdict holds.
func (r *Result) Green() bool { return r.toCore().Green() }

// Describe returns the call and the result of an operation that only a scenario of package plaingo understands.
func (r *Result) Describe(o *checkers.Op) (call, result string, ok bool) {
	return r.toCore().Evidence.Describe(o)
}

// Measured is a Result with what only the trace tells.
type Measured struct {
	*Result
	Kills     uint64
	PowerOffs uint64
	Torn      uint64                 // pages of data files that power-offs and kills left as a mixture
	Kinds     map[faults.Kind]uint64 // of the plan: how often each really struck

	traced run.Traced
	reruns *rerun.Reruns
}

// MeasuredOf converts a traced run, which may be nil.
func MeasuredOf(t *run.Traced) *Measured {
	if t == nil {
		return nil
	}
	return &Measured{Result: resultOf(t.Result), Kills: t.Kills, PowerOffs: t.PowerOffs, Torn: t.Torn, Kinds: t.Kinds, traced: *t}
}

// TracedOf is the inverse of MeasuredOf.
func TracedOf(m *Measured) *run.Traced {
	if m == nil {
		return nil
	}
	t := m.traced
	t.Result, t.Kills, t.PowerOffs, t.Torn, t.Kinds = m.toCore(), m.Kills, m.PowerOffs, m.Torn, m.Kinds
	return &t
}

// Checks are the run's verdicts, a panic and a run without an end among them,
// the worst first and of equally bad ones the one nearest to the cause.
func (m *Measured) Checks() []checkers.Verdict { return TracedOf(m).Checks() }

// Worst is the first of Checks.
func (m *Measured) Worst() checkers.Verdict { return TracedOf(m).Worst() }

// Breach is that of the run's worst verdict.
func (m *Measured) Breach() run.Breach { return TracedOf(m).Breach() }

// Explain says in a few lines what broke, without a rerun. file has the plan, and more are further lines.
func (m *Measured) Explain(file string, more ...string) []string {
	return TracedOf(m).Explain(file, more...)
}

// FinalCrash returns the part of the crashes that belongs to the end of every run.
func (m *Measured) FinalCrash() run.FinalCrash { return m.traced.Final }

// Statements says what happened in the run.
func (m *Measured) Statements() narrative.Statements { return TracedOf(m).Statements() }

// FindCauses reruns a plan of up to eight steps without each of them, on so many cores, and calls ran after each rerun.
// Statements then says "because of" the steps that an effect needed, instead of "during" those that were active.
func (m *Measured) FindCauses(ctx context.Context, sc Scenario, jobs int, ran func()) (err error) {
	m.reruns, err = rerun.Attribute(ctx, Core(sc), &m.traced, jobs, ran)
	return err
}

// Reruns returns those of FindCauses, or nil. The story of a failure can share them; see story.More.
func (m *Measured) Reruns() *rerun.Reruns { return m.reruns }

// Highlights returns the lines that "tornpage run" prints below its chart. If they exceed room, it leaves out minor ones.
// isGenerated says that the plan was drawn from a seed.
func (m *Measured) Highlights(room int, isGenerated bool) []string {
	return TracedOf(m).Findings().Highlights(room, isGenerated)
}

// Chart returns the clients' work over time, with the plan's steps. It is nil for a run without a history.
func (m *Measured) Chart() *narrative.Chart { return TracedOf(m).Findings().Chart() }

// ImpliedSettings returns the settings that the plan does not give, but that follow from its steps.
func (m *Measured) ImpliedSettings() []faults.KV {
	isSize := func(kv faults.KV) bool { return kv.Key == "ops" || kv.Key == "horizon" }
	return slices.DeleteFunc(slices.Clone(m.core.ExplicitLoad), isSize)
}

// Expecting is the run's plan, with comments that say what it gave.
func (m *Measured) Expecting() faults.Plan { return TracedOf(m).Expecting() }

// OpsOf returns the operations that a verdict names, in its order.
func (m *Measured) OpsOf(v checkers.Verdict) []*checkers.Op { return TracedOf(m).OpsOf(v) }

// ServerOf returns the server whose message ended an operation, or else the last one that the client sent to.
func (m *Measured) ServerOf(o *checkers.Op) (server string, answered bool) {
	return m.toCore().Evidence.ServerOf(o)
}

// ErrorOf returns the error that a custom scenario's client returned for an operation, or "".
func (m *Measured) ErrorOf(o *checkers.Op) string { return m.toCore().Evidence.ErrorOf(o) }

// LastError returns the latest error of a custom scenario's client, and how often it occurred. Worker 0 is the final check.
func (m *Measured) LastError(worker int) (text string, count int) {
	last := m.toCore().Evidence.LastError(worker)
	return last.Text, last.Count
}

// Notes returns what the servers of a custom scenario marked and logged up to an event, the most telling first.
func (m *Measured) Notes(until int64) (marks, logs []run.Note) {
	return m.toCore().Evidence.Notes(m.Marks, until)
}

// UndoneFiles names the files and the directory changes that a power failure undid on a machine of a custom scenario.
func (m *Measured) UndoneFiles(machine string, at time.Duration) (files, directoryChanges string) {
	return TracedOf(m).UndoneFiles(machine, at)
}

// Picture returns a view of the worst verdict as HTML, or "".
func (m *Measured) Picture() string { return m.toCore().Evidence.Picture(m.Worst().Check) }

// Expected is what a plan's comment says of its run.
type Expected run.Expected

// String is the expectation in words: "durable broken", or "holds".
func (e Expected) String() string { return run.Expected(e).String() }

// Judge compares a run with what its plan says.
func (e Expected) Judge(m *Measured) run.Answer { return run.Expected(e).Judge(TracedOf(m)) }
