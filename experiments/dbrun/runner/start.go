package runner

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"

	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Harness returns the scenario as the packages of the harness take it.
func (s Scenario) Harness() run.Scenario {
	catalog := s.catalog
	sc := run.Scenario{Name: s.Name, Budget: s.Budget, Set: s.Set, Normalize: catalog.Normalize, Demands: demandsOf, CheckMarks: s.CheckMarks, Warnings: s.Warnings}
	sc.Start = func(p faults.Plan, opt run.Options) (*run.Run, error) {
		x, err := s.start(p, opt)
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
	sc.Patience, sc.Tuner, sc.HasPages = s.spec().Patience(), tuner{s}, true
	sc.Guarantees, sc.FixLoad = s.guaranteeNames, s.fixLoad
	sc.Variants, sc.IsRisky = s.singleVariants(), s.isRisky
	sc.BudgetWith = func(config []faults.KV) faults.Budget { return *cmp.Or(s.SpaceWith(config).Budget, &s.Budget) }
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

func (s Scenario) spec() *dbrun.Spec {
	return &dbrun.Spec{
		Name: s.Name, Design: s.design, Workload: s.workload, Settings: s.Settings, ReadSettings: s.readSettings,
		Relational: s.relational, ClientName: s.clientName, Serve: s.serve,
	}
}

// start builds the kind of simulated run that a plan asks for.
func (s Scenario) start(p faults.Plan, opt run.Options) (*dbrun.Run, error) {
	if p.Scenario != s.Name && p.Scenario != s.design.Name+"/"+s.workload.Name {
		return nil, fmt.Errorf("a plan of %q cannot run as %q", p.Scenario, s.Name)
	}

	instruments := bench.InstrumentsOf(opt)
	if w := instruments.Witness; w != nil {
		opt.Witness = &run.Witness{Faults: w.Faults}
	}
	x, err := dbrun.New(s.withTableOf(p).spec(), p, dbrun.Options{Options: opt, Oracle: instruments.Witness, Load: instruments.Load}, scenario.Checked)
	if err != nil {
		return nil, err
	}

	// The playground refuses benchmarks and long runs as it builds them. The constant keeps their code out of its download.
	if runtime.GOOS == "js" {
		return x, s.buildChecked(x)
	}

	switch x.Env.Mode {
	case scenario.Long:
		return x, bench.Soak(x, instruments)
	case scenario.Measured:
		if s.custom != nil || len(s.steps) > 0 {
			return nil, fmt.Errorf("scenario %s cannot be measured; use a DESIGN/WORKLOAD pair such as local/tpcb", s.Name)
		}
		return x, bench.Measure(x, instruments)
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
func (s Scenario) Run(p faults.Plan, opt run.Options) (*run.Result, error) {
	return s.Harness().Run(p, opt)
}

// Trace is Run, with a look at every event.
func (s Scenario) Trace(p faults.Plan, opt run.Options) (*run.Traced, error) {
	return s.Harness().Trace(p, opt)
}

// CheckPlan says what would keep a plan from running, without running it.
func (s Scenario) CheckPlan(p faults.Plan) error { return s.Harness().CheckPlan(p) }

// Probe carries out a plan with measure=on under a probe.
func Probe(probe bench.Probe, s Scenario, p faults.Plan, opt run.Options) (*bench.Usage, error) {
	x, err := s.start(p, opt)
	if err != nil {
		return nil, err
	}
	return probe.Run(x)
}

// EstimateMemory returns the memory of a plan's Footprint with default options.
func (s Scenario) EstimateMemory(p faults.Plan) (int64, error) {
	f, err := s.EstimateFootprint(p, bench.Instruments{})
	return f.Memory, err
}

// EstimateFootprint returns what a run of a plan needs. Buffer pools live in memory, and
// so do simulated disks, except those of a benchmark beyond Instruments.DiskMemory.
func (s Scenario) EstimateFootprint(p faults.Plan, instruments bench.Instruments) (bench.Footprint, error) {
	// Other workloads build a model of every key, which may itself be too large.
	bulk := s.workload.Benchmark != nil && scenario.ReadWindow(scenario.NewValues(p, nil)).Measure
	if set, _, err := s.readSettings(p); err == nil && !bulk && set.Keys*bench.BytesPerKey > s.catalog.Memory() {
		return bench.Footprint{Memory: set.Keys * bench.BytesPerKey}, nil
	}

	x, err := s.start(p, run.Options{System: instruments})
	if err != nil {
		return bench.Footprint{}, err
	}
	return bench.EstimateFootprint(x), nil
}
