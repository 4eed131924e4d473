package runner

import (
	"context"
	"errors"
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/pagehistory"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Options of one run that change nothing in it.
type Options struct {
	Log       func(at time.Duration, process, line string)
	MaxEvents uint64                             // 0: 20,000 per operation and at least 20 million; no limit in long and measured runs
	Trace     func(w *sim.World, e *trace.Event) // called for every event
	Checker   *checkers.Checker                  // used again from run to run
	Witness   *oracle.Witness                    // hears more than the trace says
	// Load, if not 0, samples what the writer waits for so often, in virtual time.
	Load time.Duration
	// Reuse is used again from run to run, by one run at a time.
	Reuse *sim.Reuse
	// Tick is called from time to time in a long run, Row after each interval.
	Tick func(now time.Duration)
	Row  func(*bench.LongRow)
	// Context, if set, stops the run when it is cancelled; see Result.Interrupted.
	// A bulk load that is cancelled returns the context's error instead.
	Context context.Context
	// Datasets, if set, shares bulk loads between measured runs.
	Datasets *bench.DatasetCache
	// RecordProtocol fills Result.Protocol.
	RecordProtocol bool
	// RecordSyncs fills Result.Syncs.
	RecordSyncs bool
	// DiskMemory is how many bytes of a benchmark's simulated disks stay in memory; the
	// rest goes to a temporary file. 0: 512 MiB.
	DiskMemory int64
}

// core returns the options that every system has.
func (o Options) core() run.Options {
	opt := run.Options{
		Log: o.Log, MaxEvents: o.MaxEvents, Trace: o.Trace, Context: o.Context, Checker: o.Checker, Reuse: o.Reuse,
		RecordProtocol: o.RecordProtocol, RecordSyncs: o.RecordSyncs,
	}
	if o.Witness != nil {
		opt.Witness = &run.Witness{Faults: o.Witness.Faults, Step: o.Witness.Step}
	}
	return opt
}

// Core returns a scenario as the packages run, search and triage take it.
func Core(s Scenario) run.Scenario { return s.core(Options{}) }

// core is Core, with the database's part of opt for all its runs.
func (s Scenario) core(opt Options) run.Scenario {
	catalog := CatalogOf(s)
	sc := run.Scenario{Name: s.Name, Budget: s.Budget, Set: s.Set}
	sc.Start = func(p faults.Plan, core run.Options) (*run.Run, error) {
		x, err := s.start(p, core, opt)
		if err != nil {
			return nil, err
		}
		return x.Run, nil
	}
	sc.Plans = run.Plans{
		Space: s.Space, FixedSteps: s.steps, Aimed: s.aimed, AlwaysAimed: s.alwaysAimed,
		RequiredMarks: s.must, DisabledMarks: s.disabled, HasKeys: s.workload.Requires.Has(scenario.Keys),
	}
	sc.Wording = run.Wording{Checks: s.design.Checks, OtherChecks: catalog.Checks, SameSettings: catalog.sameSettings}

	if s.custom != nil {
		sc.Patience = s.custom.patience
		return sc
	}
	sc.Patience, sc.Tuner, sc.HasPages, sc.ExplainTear = s.spec().Patience(), tuner{s}, true, explainTear
	sc.Guarantees, sc.FixLoad, sc.StallingSettings = s.guaranteeNames, s.fixLoad, s.stallingSettings
	sc.Variants = s.singleVariants()
	if s.steps == nil {
		sc.TearingPlans = s.tearingPlans
	}
	if s.hasIndexedTable() {
		sc.DrawVariant = s.drawTable
	}
	if s.relational {
		sc.RunLength = 100_000
	}
	return sc
}

// explainTear is the database's run.Wording.ExplainTear.
func explainTear(config []faults.KV) (text string) {
	if by, off := protection.ImagesOff(config); off {
		text += ", and full-page writes were off (" + by.Key + "=" + by.Value + ")"
	}
	if value, _ := faults.Lookup(config, "standby.protection"); value == protection.None {
		text += "; the standby had no protection (standby.protection=none)"
	}
	return text
}

func (s Scenario) spec() *dbrun.Spec {
	return &dbrun.Spec{
		Name: s.Name, Design: s.design, Workload: s.workload, Settings: s.Settings, ReadSettings: s.readSettings,
		Relational: s.relational, ClientName: s.clientName, Serve: s.serve,
	}
}

// start builds the kind of simulated run that a plan asks for.
func (s Scenario) start(p faults.Plan, core run.Options, opt Options) (*dbrun.Run, error) {
	if p.Scenario != s.Name && p.Scenario != s.design.Name+"/"+s.workload.Name {
		return nil, fmt.Errorf("a plan of %q cannot run as %q", p.Scenario, s.Name)
	}
	x, err := dbrun.New(s.withTableOf(p).spec(), p, dbrun.Options{Options: core, Oracle: opt.Witness, Load: opt.Load}, scenario.Checked)
	if err != nil {
		return nil, err
	}

	benchOptions := bench.Options{Tick: opt.Tick, Row: opt.Row, Datasets: opt.Datasets, DiskMemory: opt.DiskMemory}
	switch x.Env.Mode {
	case scenario.Long:
		return x, bench.Soak(x, benchOptions)
	case scenario.Measured:
		if s.custom != nil || len(s.steps) > 0 {
			return nil, fmt.Errorf("scenario %s cannot be measured; use a DESIGN/WORKLOAD pair such as local/tpcb", s.Name)
		}
		return x, bench.Measure(x, benchOptions)
	}
	return x, s.buildChecked(x)
}

// build builds a run that keeps a history, and is not simulated.
func (s Scenario) build(p faults.Plan, mode scenario.Mode) (*dbrun.Run, error) {
	x, err := dbrun.New(s.withTableOf(p).spec(), p, dbrun.Options{}, mode)
	switch {
	case err != nil:
		return nil, err
	case x.Env.Mode == scenario.Measured:
		return nil, errors.New("a benchmark run is simulated only; leave measure out")
	case x.Env.Mode == scenario.Long:
		return nil, errors.New("a long run (soak) is simulated only: its balances are kept in one process; leave soak out")
	}
	return x, s.buildChecked(x)
}

func (s Scenario) buildChecked(x *dbrun.Run) error {
	if err := x.Build(); err != nil {
		return err
	}
	if s.custom != nil {
		return s.custom.install(x)
	}
	if err := x.Check(); err != nil {
		return scenario.InputError{Err: err}
	}
	return nil
}

// Run carries out a plan of this scenario, which need not be one of Scenarios.
func (s Scenario) Run(p faults.Plan, opt Options) (*Result, error) {
	r, err := s.core(opt).Run(p, opt.core())
	return resultOf(r), err
}

// Measure is Run, with a look at every event. A panic outside of every process,
// in the world itself or in a scenario, is a failure of the run like others.
func (s Scenario) Measure(p faults.Plan, opt Options) (*Measured, error) {
	return MeasurePages(s, p, opt, nil)
}

// MeasurePages is Measure, and also fills the history of all pages.
func MeasurePages(s Scenario, p faults.Plan, opt Options, pages *pagehistory.History) (*Measured, error) {
	core := opt.core()
	core.Pages = pages
	m, err := s.core(opt).Trace(p, core)
	return MeasuredOf(m), err
}

// BudgetFor returns the faults that the design tolerates under a plan's settings.
func (s Scenario) BudgetFor(p faults.Plan) faults.Budget { return Core(s).BudgetFor(p) }

// CheckPlan says what would keep a plan from running, without running it.
func (s Scenario) CheckPlan(p faults.Plan) error { return Core(s).CheckPlan(p) }

// Steps runs a plan and gives the running hash after every every-th event, and
// at the end of the run. every 0: at the end alone.
func (s Scenario) Steps(p faults.Plan, every uint64) ([]run.Step, error) {
	return Core(s).Steps(p, every)
}

// Events runs a plan and gives a line for each event from one number to
// another, both included, with the running hash in front.
func (s Scenario) Events(p faults.Plan, from, to uint64) ([]string, error) {
	return Core(s).Events(p, from, to)
}

// Probe carries out a plan with measure=on under a probe.
func Probe(probe bench.Probe, s Scenario, p faults.Plan, opt Options) (*bench.Usage, error) {
	x, err := s.start(p, opt.core(), opt)
	if err != nil {
		return nil, err
	}
	return probe.Run(x)
}

// EstimateMemory returns the memory of a plan's Footprint with default options.
func (s Scenario) EstimateMemory(p faults.Plan) (int64, error) {
	f, err := s.EstimateFootprint(p, Options{})
	return f.Memory, err
}

// EstimateFootprint returns what a run of a plan needs. Buffer pools live in memory, and
// so do simulated disks, except those of a benchmark beyond Options.DiskMemory.
func (s Scenario) EstimateFootprint(p faults.Plan, opt Options) (bench.Footprint, error) {
	// Other workloads build a model of every key, which may itself be too large.
	bulk := s.workload.Benchmark != nil && scenario.ReadWindow(scenario.NewValues(p, nil)).Measure
	if set, _, err := s.readSettings(p); err == nil && !bulk && set.Keys*bench.BytesPerKey > CatalogOf(s).Memory() {
		return bench.Footprint{Memory: set.Keys * bench.BytesPerKey}, nil
	}

	x, err := s.start(p, run.Options{}, Options{DiskMemory: opt.DiskMemory, Datasets: opt.Datasets})
	if err != nil {
		return bench.Footprint{}, err
	}
	return bench.EstimateFootprint(x), nil
}
