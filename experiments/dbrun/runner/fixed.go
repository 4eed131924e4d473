package runner

import (
	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// FixedScenario describes a scenario whose plans all have the same faults, such as a demo.
type FixedScenario struct {
	About         string
	Design        scenario.Design
	Workload      scenario.Workload
	Space         faults.Space // it names the scenario and holds its budget
	Steps         []faults.Step
	RequiredMarks []string
	ClientName    string // of the only client
	// Serve starts further services in a writer that has opened.
	Serve func(host.Machine, engine.Storage)
}

// Fixed returns the scenario that f describes.
func (c *Catalog) Fixed(f FixedScenario) Scenario {
	return Scenario{Name: f.Space.Scenario, About: f.About, Budget: *f.Space.Budget, Space: f.Space, catalog: c,
		design: f.Design, workload: f.Workload, steps: f.Steps, must: f.RequiredMarks, clientName: f.ClientName, serve: f.Serve}
}

// Inspect is Scenario.Run that calls attach once the world exists and the plan's faults are
// scheduled. stats returns the counters of the current writer's local storage.
func Inspect(s Scenario, p faults.Plan, opt run.Options, attach func(w *sim.World, stats func() local.Stats)) (*run.Result, error) {
	x, err := s.start(p, opt)
	if err == nil {
		err = x.CreateWorld()
	}
	if err != nil {
		return nil, err
	}
	attach(x.World, func() local.Stats { return x.Storage.Stats() })
	return x.Complete(), nil
}
