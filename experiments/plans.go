package experiments

import (
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Compose returns the scenario DESIGN/WORKLOAD. Neither needs to be built in:
// the result can be run, hunted and studied, and given to simtest.RunScenario.
func Compose(d scenario.Design, w scenario.Workload) (Scenario, error) {
	return Catalog().Compose(d.Name+"/"+w.Name, d, w)
}

// Run carries out a plan of one of Scenarios in a simulated world. The error is
// about the plan; what went wrong in the run is in the Result.
func Run(p faults.Plan, opt run.Options) (*run.Result, error) {
	sc, err := Find(p.Scenario)
	if err != nil {
		return nil, err
	}
	return sc.Run(p, opt)
}

// Trace is Run, with a look at every event. A panic outside of every process,
// in the world itself or in a scenario, is a failure of the run like others.
func Trace(p faults.Plan, opt run.Options) (*run.Traced, error) {
	sc, err := Find(p.Scenario)
	if err != nil {
		return nil, err
	}
	return sc.Trace(p, opt)
}

// CheckPlan says what would keep a plan from running, without running it.
func CheckPlan(p faults.Plan) error {
	sc, err := Find(p.Scenario)
	if err != nil {
		return err
	}
	return sc.CheckPlan(p)
}

// Set is Scenario.Set for a plan of one of Scenarios.
func Set(p faults.Plan, key, value string) (faults.Plan, error) {
	return registeredScenario(p.Scenario).Set(p, key, value)
}
