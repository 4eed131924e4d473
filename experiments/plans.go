package experiments

import (
	"context"

	"tornpage/experiments/dbrun/deploy"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// Compose returns the scenario DESIGN/WORKLOAD. Neither needs to be built in:
// the result can be run, hunted and studied, and given to kvtest.RunScenario.
func Compose(d scenario.Design, w scenario.Workload) (Scenario, error) {
	return registry().Compose(d.Name+"/"+w.Name, d, w)
}

// Run carries out a plan of one of Scenarios in a simulated world. The error is
// about the plan; what went wrong in the run is in the Result.
func Run(p faults.Plan, opt Options) (*Result, error) {
	sc, err := Find(p.Scenario)
	if err != nil {
		return nil, err
	}
	return sc.Run(p, opt)
}

// Measure is Run, with a look at every event. A panic outside of every process,
// in the world itself or in a scenario, is a failure of the run like others.
func Measure(p faults.Plan, opt Options) (*Measured, error) {
	sc, err := Find(p.Scenario)
	if err != nil {
		return nil, err
	}
	return sc.Measure(p, opt)
}

// CheckPlan says what would keep a plan from running, without running it.
func CheckPlan(p faults.Plan) error {
	sc, err := Find(p.Scenario)
	if err != nil {
		return err
	}
	return sc.CheckPlan(p)
}

// Steps runs a plan and gives the running hash after every every-th event, and
// at the end of the run. every 0: at the end alone.
func Steps(p faults.Plan, every uint64) ([]Step, error) {
	sc, err := Find(p.Scenario)
	if err != nil {
		return nil, err
	}
	return sc.Steps(p, every)
}

// Events runs a plan and gives a line for each event from one number to
// another, both included, with the running hash in front.
func Events(p faults.Plan, from, to uint64) ([]string, error) {
	sc, err := Find(p.Scenario)
	if err != nil {
		return nil, err
	}
	return sc.Events(p, from, to)
}

// EveryEvent crashes a machine directly after each event of a run, from first
// to last, and again at a drawn event of the recovery that follows. visit gets
// each result, until it returns false. The plan's own steps stay.
func EveryEvent(p faults.Plan, machine string, first, last uint64, visit func(*Result) bool) error {
	return registry().EveryEvent(p, machine, first, last, visit)
}

// SettingsOf reads and checks the scenario and config lines of a plan.
func SettingsOf(p faults.Plan) (Settings, error) { return registry().SettingsOf(p) }

// Keys returns the sorted keys that plans of built-in scenarios may have on their
// scenario line and on their config line. Scenario.Settings has those that apply.
func Keys(string) (params, config []string) { return registry().Keys() }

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
func Deploy(ctx context.Context, p faults.Plan, opt DeployOptions) (*Deployed, error) {
	return deploy.Run(ctx, registry().BuildReal, p, opt)
}

// DeployChild is what a program that calls Deploy does first of all: if it was
// started as a process of a deployment it is one until its end, and exits with
// the code. Otherwise handled is false, and the program is what it always is.
func DeployChild() (handled bool, exitCode int) { return deploy.RunChild(registry().BuildReal) }

// BuildServers builds a design in the mode scenario.Served, with the settings of a
// plan's config line. The result lists its machines and boot functions, which
// package serve runs as operating system processes.
func BuildServers(d scenario.Design, config []faults.KV) (*scenario.Env, sim.Config, error) {
	return registry().BuildServers(d, config)
}
