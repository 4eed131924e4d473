package runner

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Settings holds the common settings of a plan.
type Settings = scenario.Settings

// Scenario is a storage design with a workload.
type Scenario struct {
	Name   string
	About  string // one line
	Budget faults.Budget
	// Space is what seeds draw plans from.
	Space faults.Space

	catalog  *Catalog
	design   scenario.Design
	workload scenario.Workload
	// steps, if any, stand in every plan in place of the swarm's.
	steps []faults.Step
	// aimed, if set, draws faults that stand in every plan beside the swarm's.
	aimed       func(seed uint64) []faults.Step
	alwaysAimed bool
	layouts     []faults.Dim
	extend      func(*scenario.Values, *scenario.Faults)
	// relational: the load has tables with indexes.
	relational bool
	// must are marks without which a set of runs has tested nothing.
	must     []string
	disabled map[faults.KV][]string // scenario.Faults.DisabledMarks
	// custom is set where the engine is not this project's.
	custom *customServers
	// clientName and serve come from a FixedScenario.
	clientName string
	serve      func(host.Machine, engine.Storage)
}

// Design returns the scenario's design.
func (s Scenario) Design() scenario.Design { return s.design }

// Workload returns the scenario's workload.
func (s Scenario) Workload() scenario.Workload { return s.workload }

func (s Scenario) ownEngine() bool { return s.design.Offers.Has(scenario.OwnEngine) }

// Plan draws the plan of a seed.
func (s Scenario) Plan(seed uint64) faults.Plan { return s.Harness().Plan(seed) }

// Compose returns the scenario of a design and a workload.
func (c *Catalog) Compose(name string, d scenario.Design, w scenario.Workload) (Scenario, error) {
	switch {
	case d.Name == "" || d.Build == nil || w.Name == "" || w.New == nil:
		return Scenario{}, fmt.Errorf("scenario %q: a design needs Name and Build, and a workload needs Name and New", name)
	case !d.Offers.Has(w.Requires):
		return Scenario{}, fmt.Errorf("workload %s requires %v, which design %s does not offer", w.Name, w.Requires&^d.Offers, d.Name)
	case d.Restores && !w.AuditsPast:
		return Scenario{}, fmt.Errorf("design %s requires an audit as of an LSN, which workload %s does not offer", d.Name, w.Name)
	}
	s := Scenario{Name: name, About: d.About + "; " + w.About, catalog: c, design: d, workload: w, relational: w.Requires.Has(scenario.Tables)}
	f, err := s.faults()
	if err != nil {
		return Scenario{}, err
	}

	budget := faults.LocalBudget()
	if f.Budget != nil {
		budget = *f.Budget
	}
	budget.Storage = d.Name // a design that was copied from another has that one's budget
	f.Budget = &budget

	s.Budget, s.Space, s.aimed, s.alwaysAimed = *f.Budget, f.Space, f.Aimed, f.AlwaysAimed && f.Aimed != nil
	s.layouts, s.extend = f.Layouts, f.Extend
	s.Space.Scenario, s.Space.Horizon, s.Space.Quiet = name, time.Second+run.QuietTail, run.QuietTail
	s.Space.Profile = f.Profile.With(w.Profile)
	s.Space.Params = slices.Clone(w.Params)
	s.Space.Config = append(computeDims(w.Requires), f.Config...)
	if s.ownEngine() {
		s.Space.Config, w.RequiredMarks = f.Config, nil
	}
	s.disabled = f.DisabledMarks
	s.must = slices.DeleteFunc(slices.Concat(f.RequiredMarks, w.RequiredMarks), func(m string) bool { return w.NoRequiredMarks || slices.Contains(w.UnreachedMarks, m) })

	if s.hasIndexedTable() {
		onBoth := s.indexed().must
		thinOnly := slices.DeleteFunc(slices.Clone(s.must), func(m string) bool { return slices.Contains(onBoth, m) })
		s.disabled = map[faults.KV][]string{indexedTable: thinOnly}
		maps.Copy(s.disabled, f.DisabledMarks)
	}
	return s, nil
}

// faults returns the design's faults, or targets every node of its default topology.
func (s Scenario) faults() (f scenario.Faults, err error) {
	if s.design.Faults != nil {
		return s.design.Faults(s.workload.Requires), nil
	}
	x, err := s.build(faults.Plan{Scenario: s.Name}, scenario.Checked)
	if err != nil {
		return f, err
	}
	for _, n := range x.Topology.Nodes {
		var disks []string
		for _, d := range n.Disks {
			disks = append(disks, d.Name)
		}
		f.Target(n.Name, disks...)
		if !slices.Contains(f.Zones, n.Zone) {
			f.Zones = append(f.Zones, n.Zone)
		}
	}
	f.Markers, f.Kinds = slices.Clone(f.Hosts), scenario.ConnectionFaults()
	f.TargetClients()
	f.Config = scenario.Dims(s.design.Settings, scenario.Common("disk.sector"))
	return f, nil
}

// computeDims returns the sizes of compute that seeds draw, smallest first. The
// buffer pool stays well below the size of the data.
func computeDims(uses scenario.Features) []faults.Dim {
	if !uses.Has(scenario.Tables) {
		return []faults.Dim{
			{Key: "pool.pages", Values: []string{"4", "6"}},
			{Key: "rows.per-page", Values: []string{"1", "2"}},
			{Key: "value.bytes", Values: []string{"24", "200", "900"}},
			{Key: "heap.lines", Values: []string{"8", "24", "60"}},
			{Key: "xid.batch", Values: []string{"4", "64"}},
			{Key: "status.cache", Values: []string{"4", "64"}},
			{Key: "cores", Values: []string{"1", "2", "4"}},
		}
	}
	return []faults.Dim{
		{Key: "pool.pages", Values: []string{"8", "12"}},
		{Key: "heap.lines", Values: []string{"4", "8", "16"}},
		{Key: "tree.items", Values: []string{"4", "3", "8"}},
		{Key: "fill", Values: []string{"0", "50"}},
		{Key: "hints", Values: []string{"on", "off"}},
		{Key: "value.bytes", Values: []string{"24", "200", "900"}},
		{Key: "vacuum.nap", Values: []string{"50ms", "10ms", "300ms"}},
		{Key: "vacuum.threshold", Values: []string{"10", "1", "100"}},
		{Key: "vacuum.dead", Values: []string{"8", "1", "1000"}},
		{Key: "vacuum.delay", Values: []string{"0s", "1ms"}},
		{Key: "writer.delay", Values: []string{"10ms", "1ms", "10s"}},
		{Key: "xid.batch", Values: []string{"4", "64"}},
		{Key: "status.cache", Values: []string{"4", "64"}},
		{Key: "cores", Values: []string{"1", "2", "4"}},
	}
}

// Must are the marks without which a set of runs has tested nothing.
func (s Scenario) Must() []string { return slices.Clone(s.must) }
