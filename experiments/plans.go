package experiments

import (
	"context"

	"tornpage/experiments/dbrun/deploy"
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

// Deploy runs a plan on real machines: each process of the scenario is an
// operating system process (this program, started again: see DeployChild) on
// oshost, with the real clock, TCP on loopback and files in a directory.
//
// The faults of a real run are SIGKILL and reboot. A kill keeps the operating
// system's cache, so all that was written survives: what loses or tears data
// that was not synced shows up in the simulator alone, as do faults of
// networks, disks and clocks. A plan that has them is refused. What a real run
// adds is that the same boot functions work on real clocks, sockets and files,
// and that memory lost at any instant of a real schedule is recovered from.
//
// The plan's time begins with the first operation that a client is told to be
// committed. After the last fault the clients go on until each has committed
// some more; then every server is killed, booted, and all keys are read. The
// checks are those of the simulated run, on the merged journals of all
// processes (see board on why their stamps can be compared). Time decides no
// verdict but that of progress, by Bound.
//
// The error is about the plan or the machine; what went wrong in the run is in
// the result. No process and, without Dir, no file is left behind.
func Deploy(ctx context.Context, p faults.Plan, opt deploy.DeployOptions) (*deploy.Deployed, error) {
	return deploy.Run(ctx, Catalog().BuildReal, p, opt)
}

// DeployChild is what a program that calls Deploy does first of all: if it was
// started as a process of a deployment it is one until its end, and exits with
// the code. Otherwise handled is false, and the program is what it always is.
func DeployChild() (handled bool, exitCode int) { return deploy.RunChild(Catalog().BuildReal) }
