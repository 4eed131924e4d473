package run

import (
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/faults"
)

// Scenario is a system with everything that hunts, the shrinker and reports need to know about it.
// Package userrun makes one of a user's servers, and package runner of a storage design.
type Scenario struct {
	Name   string
	Budget faults.Budget
	// BudgetWith, if set, returns the budget under some settings.
	BudgetWith func(config []faults.KV) faults.Budget
	// Start checks a plan and returns its run, which has no world yet.
	Start func(faults.Plan, Options) (*Run, error)
	// Set changes one setting of a plan, on the line that it belongs to, and checks the value.
	Set func(p faults.Plan, key, value string) (faults.Plan, error)
	// Normalize, if set, corrects the spelling of a plan that a user wrote.
	Normalize func(faults.Plan) (faults.Plan, error)
	// Demands, if set, returns the guarantees that a plan demands. The rows and totals of a hunt then have their results.
	Demands func(faults.Plan) []Demand
	// CheckMarks, if set, returns an error if a step waits for a mark that the system does not declare.
	CheckMarks func(faults.Plan) error
	// Warnings, if set, describes the settings of a plan that have no effect on it.
	Warnings func(faults.Plan) []string
	// Condition, if set, judges each traced run once more. Its error breaks ConditionCheck.
	Condition func(*Traced) error

	Plans
	Wording
}

// The checks that a Go test can add.
const (
	ConditionCheck = "condition" // through Scenario.Condition
	InvariantCheck = "invariant" // of an application; it counts the operations that succeeded
)

// Demand is a guarantee that a plan asks for. Judge returns a vacuous verdict for a run that has not tested it.
type Demand struct {
	Name  string
	Needs string // what a run must have to test it
	Judge func(*Traced) checkers.Verdict
}

// Plans describes the plans that seeds draw for a scenario.
type Plans struct {
	Space     faults.Space
	Patience  time.Duration // as Checked.Budget
	RunLength uint64        // about how many events a run has; 0: 10,000
	HasKeys   bool          // its workload still works with keys=1

	// FixedSteps, if any, stand in every plan in place of drawn ones.
	FixedSteps []faults.Step
	// Aimed, if set, draws faults that stand in a plan beside the swarm's.
	// With AlwaysAimed, they also stand beside those of a strategy that aims its own.
	Aimed       func(seed uint64) []faults.Step
	AlwaysAimed bool
	// TearingPlans, if set, returns variants of a plan that crash within its unprotected page writes.
	// There are none if the plan's settings rule such writes out.
	TearingPlans func(faults.Plan) []faults.Plan
	// FixLoad, if set, adds to a drawn plan the settings that keep its clients from adapting to its faults.
	FixLoad func(faults.Plan) faults.Plan
	// DrawVariant, if set, may return another form of the scenario, from which the correlated plan of a seed is drawn.
	DrawVariant func(seed uint64, o Overrides) (Scenario, bool)
	// Tuner, if set, draws further settings for correlated plans.
	Tuner Tuner

	// RequiredMarks are those without which a set of runs has tested nothing.
	// DisabledMarks lists those of them that no run with a setting can reach.
	RequiredMarks []string
	DisabledMarks map[faults.KV][]string
}

// Tuner draws the settings of a correlated plan that depend on each other or on the system's nodes.
type Tuner interface {
	// Space returns the scenario's space with its whole profile.
	Space() faults.Space
	// DrawLayout draws the settings that come before the faults, and returns Space with the nodes that they add.
	DrawLayout(seed uint64, o Overrides) ([]faults.KV, faults.Space)
	// Vary adds settings, and faults that depend on them, to a plan that was drawn from the space.
	Vary(faults.Plan, faults.Space, Overrides) faults.Plan
	// Fit only adapts a plan to the overrides.
	Fit(faults.Plan, Overrides) faults.Plan
}

// Overrides are the settings that the caller of a strategy will give every plan.
type Overrides struct {
	// Fixed names them. Groups of settings that are only safe together are not drawn if they include one.
	Fixed []string
	// Values optionally gives the values of Fixed, so that faults reach the nodes they add.
	Values []faults.KV
}

// Apply gives a plan the overriding values, through a scenario's Set. An invalid one is the caller's to report.
func (o Overrides) Apply(p faults.Plan, set func(p faults.Plan, key, value string) (faults.Plan, error)) faults.Plan {
	for _, kv := range o.Values {
		p, _ = set(p, kv.Key, kv.Value)
	}
	return p
}

// WithoutSetting returns a plan in which a setting has its default.
func WithoutSetting(p faults.Plan, key string) faults.Plan {
	hasKey := func(kv faults.KV) bool { return kv.Key == key }
	p.Params = slices.DeleteFunc(slices.Clone(p.Params), hasKey)
	p.Config = slices.DeleteFunc(slices.Clone(p.Config), hasKey)
	return p
}

// Wording has the optional parts of a scenario's failure reports.
type Wording struct {
	// HasPages says that the servers have the engine's pages, WAL and roles, so that reports may speak of them.
	HasPages bool
	// Evicts says that the servers may forget any key, so that reports must not blame a miss.
	Evicts bool
	// Checks describes the system's own checks. OtherChecks are looked up after the common ones.
	Checks, OtherChecks []Check
	// Guarantees names what the design promises under a plan's settings, and what the plan demands.
	Guarantees func(faults.Plan) (promised, demanded []string)
	// Variants lists the single settings under which the guarantees differ from the default ones.
	Variants []Variant
	// IsRisky reports whether the guarantees may depend on a setting. Reruns test those even if a plan has too many to test all.
	IsRisky func(faults.KV) bool
	// SameSettings reports whether two plans configure the system alike.
	SameSettings func(a, b faults.Plan) bool
}

// Variant is the default of a setting, and another value.
type Variant struct{ Default, Other faults.KV }

// Check describes a check to somebody who reads a failure report.
type Check struct {
	Name      string // as in checkers.Verdict.Check
	Rule      string // what must hold: "one lease holder at a time"
	Violation string // a sentence that says what happened if it does not
}

// Plan draws the plan of a seed, as the strategy swarm does.
func (s Plans) Plan(seed uint64) faults.Plan {
	p := faults.Swarm(seed, s.Space)
	if s.FixedSteps != nil {
		p.Steps = slices.Clone(s.FixedSteps)
	}
	if s.Aimed != nil {
		p.Steps = slices.Insert(p.Steps, 0, s.Aimed(seed)...)
	}
	if s.FixLoad != nil {
		return s.FixLoad(p)
	}
	return p
}

// BudgetFor returns the faults that the system tolerates under a plan's settings. Those can be more than seeds draw.
func (s Scenario) BudgetFor(p faults.Plan) faults.Budget {
	budget := s.Budget
	if s.BudgetWith != nil {
		budget = s.BudgetWith(p.Config)
	}
	budget = budget.ForPlan(p, s.Space.Profile)
	if s.Guarantees == nil || slices.ContainsFunc(budget.Claims, func(c faults.Claim) bool { return slices.Contains(c.Kinds, faults.KindLose) }) {
		return budget
	}

	if promised, _ := s.Guarantees(p); slices.Contains(promised, "durable-disk-loss") {
		budget.Claims = append(slices.Clip(budget.Claims), faults.Claim{Kinds: []faults.Kind{faults.KindLose}, AtOnce: 1})
	}
	return budget
}

// Run carries out a plan. The error is about the plan; what went wrong in the run is in the Result.
func (s Scenario) Run(p faults.Plan, opt Options) (*Result, error) {
	x, err := s.Start(p, opt)
	if err != nil {
		return nil, err
	}
	return x.Execute()
}

// Open returns a run whose world exists, with empty disks. The caller completes the run or closes its world.
func (s Scenario) Open(p faults.Plan, opt Options) (*Run, error) {
	x, err := s.Start(p, opt)
	if err != nil {
		return nil, err
	}
	return x, x.CreateWorld()
}

// CheckPlan says what would keep a plan from running, without running it.
func (s Scenario) CheckPlan(p faults.Plan) error {
	x, err := s.Open(p, Options{})
	if err == nil {
		x.World.Close()
	}
	return err
}
