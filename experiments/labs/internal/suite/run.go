package suite

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/design/local"
	"tornpage/experiments/labs/kit"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/register"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

const (
	pageSize    = 8192
	sectorSize  = 512
	keysPerPage = 4
	syncTime    = 200 * time.Microsecond
	writerZone  = "w" // of the process "db" and the clients
)

var walDisk = disk("wal", sectorSize, syncTime)

// disk returns a disk with constant latencies, so that budgets vary little between seeds.
func disk(name string, sector int, sync time.Duration) sim.Disk {
	profile, err := simdisk.ProfileByName("fast")
	if err != nil {
		panic(err)
	}
	for i := range profile.Barrier {
		profile.Barrier[i] = int64(sync)
	}
	return sim.Disk{Name: name, Config: simdisk.Config{Sector: sector, Profile: profile}}
}

// labRun is the tests' state during one simulated run. It survives crashes, so a
// solution must never get a reference into it.
type labRun struct {
	env       *scenario.Env
	solution  kit.Solution
	cost      *cost // where to count now: total, or a value that is discarded
	total     *cost
	violation []checkers.Verdict // the first, if any

	workloadEnded bool // only the final power cut and the audit remain

	// afterWorkload optionally runs in the last client to finish, before the final power cut.
	afterWorkload func(host.Machine)
	// deliver optionally sees each datagram, and reports whether the network gets it.
	deliver func(from *machine, to string, datagram []byte) bool
}

// scenarios is the catalog of the labs. It has only the design that the first lab
// runs, because every student's module holds and compiles what this package imports.
var scenarios = sync.OnceValue(func() *runner.Catalog {
	design, workload := local.Design(), register.Workload()
	c := &runner.Catalog{
		Settings:     scenario.Universal(),
		Marks:        []string{sim.MarkOperation, sim.MarkIORename, sim.MarkIOSync, sim.MarkIOWrite, markSteal, markUndo, markCheckpoint},
		Memory:       func() int64 { return math.MaxInt64 },
		HasDesign:    func(name string) bool { return name == design.Name },
		IsRegistered: func(runner.Scenario) bool { return false },
	}
	c.Find = func(name string) (runner.Scenario, error) {
		if name != "local/register" {
			return runner.Scenario{}, fmt.Errorf("the labs have no scenario %q", name)
		}
		return c.Compose(name, design, workload)
	}
	c.Accept(workload.Settings)
	c.AddDesign(design)
	return c
})

// ScenarioName returns the name on the scenario line of the lab's plans.
func (l Lab) ScenarioName() string { return "lab/" + l.Name }

// Scenario returns the scenario in which the lab's plans run.
func (l Lab) Scenario(solution kit.Solution) (runner.Scenario, error) {
	if l.topology == nil {
		return runner.Scenario{}, fmt.Errorf("lab %s runs the real engine: use tornpage replay", l.Name)
	}
	return l.scenario(solution, new(cost))
}

func (l Lab) scenario(solution kit.Solution, total *cost) (runner.Scenario, error) {
	design := scenario.Design{
		Name:   "lab",
		Offers: scenario.OwnEngine,
		Settings: slices.Concat(
			scenario.Declare(readBitFlips), scenario.Declare(readUnreachable), scenario.Declare(readOutage), scenario.Declare(readCheckpoints)),
		Checks: undoChecks,
		Build: func(env *scenario.Env) (scenario.Topology, error) {
			r := &labRun{env: env, solution: solution, cost: new(cost), total: total}
			t := l.topology(r)
			t.Endpoints.ClientZone = writerZone
			t.ExpectedExits = []error{errStopped}
			t.WorkloadEnded = func() {
				r.cost = new(cost)
				r.workloadEnded = true
			}
			t.Verdicts = func() []checkers.Verdict { return r.violation }
			return t, nil
		},
	}
	return scenarios().Compose(l.ScenarioName(), design, scenario.Workload{Name: l.Name, Settings: scenario.Common("keys", "writes"), New: newDriver})
}

// fail records a violation and ends the process and the run. It does not return.
func (r *labRun) fail(m host.Machine, check, format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	if r.violation == nil {
		r.violation = []checkers.Verdict{{Check: check, Result: checkers.Broken, What: what}}
	}
	r.env.Driver.(*driver).stopped = true
	r.env.World.Stop()
	m.Exit(fmt.Errorf("%w: %s", errStopped, what))
}

// node returns a server whose boot function gets a restricted machine.
func (r *labRun) node(name, zone string, boot func(*machine), disks ...sim.Disk) scenario.Node {
	disks = slices.Clone(disks)
	for i := range disks { // a report reruns its plan with larger sectors to see whether tearing matters
		disks[i].Config.Sector = max(disks[i].Config.Sector, r.env.Settings.Disk.Sector)
	}
	return scenario.Node{Name: name, Zone: zone, Cores: 2, Disks: disks, Boot: func(m host.Machine) {
		r.env.Driver.(*driver).afterWorkload = r.afterWorkload
		if r.violation == nil {
			m.Logf("boot %d", m.Boot())
			boot(newMachine(r, r.env.Server(m)))
		}
		m.NewCond(host.WaitWork).Wait() // keeps the process's tasks and handlers alive
	}}
}
