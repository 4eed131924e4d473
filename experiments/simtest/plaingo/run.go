//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"errors"
	"os"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/internal/driver"
	"tornpage/experiments/simtest/plaingo/internal/assertion"
	"tornpage/experiments/simtest/plaingo/internal/contract"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/overlay"
	"tornpage/faults"
	"tornpage/sim"
)

// simulation is one call of Run. Its runs share it, several at a time.
type simulation struct {
	Scenario
	t        testing.TB
	scripted bool // the faults come from RunScript
	monitor  kernel.Monitor
	names    []string           // of the servers
	programs map[string]program // by the names of Scenario.serverPrograms, and clientProgram
	space    faults.Space       // of the scenario, once newScenario has made it

	delayable        func() (executables, error) // builds the servers with delay points
	delaysStatements bool                        // generated plans have delaySetting
	codeCoverage

	keyValue       contract.KeyValue
	contracts      []contract.Contract
	ignoredOptions []string // a warning for each contract that an option does not apply to

	knownFailures, logFailures []*regexp.Regexp
	errorFailures              []*regexp.Regexp
	errorTally                 errorTally
	knownCauses                []driver.KnownCause
	logMarks                   []logMark
	assertions                 assertion.Catalog
	coverage                   coverage
	progress                   *progress
	reruns                     sync.Map // func(*world) by the planKey of a plan; it sees the world before the run starts
}

// RecoveryTime is a multiple of baseRecoveryTime, for which the strategies generate plans.
const (
	baseRecoveryTime    = 2 * time.Second
	defaultRecoveryTime = 10 * time.Second
	longestRecoveryTime = 30 * time.Second // the runner's limit for the final reads
)

func runTest(t testing.TB, s Scenario, expected *string) {
	t.Helper()
	began := time.Now()
	x, done := prepare(t, s, false)
	defer done()
	building := time.Since(began)
	if expected == nil {
		x.newDriver(t).Run()
	} else {
		x.newDriver(t).ExpectFailure(*expected)
	}
	t.Logf("the test took %.0fs: %.0fs to build the programs, and %.0fs for all runs, including any sweep and shrinking (%v)",
		time.Since(began).Seconds(), building.Seconds(), (time.Since(began) - building).Seconds(), x.progress)
}

func runScript(t testing.TB, s Scenario, script driver.Script) {
	t.Helper()
	x, done := prepare(t, s, true)
	defer done()
	x.newDriver(t).RunScript(script)
}

// prepare checks a scenario and builds its programs. The caller must call done after the last plan.
func prepare(t testing.TB, s Scenario, scripted bool) (x *simulation, done func()) {
	t.Helper()
	x, err := newSimulation(s)
	if err != nil {
		t.Fatalf("plaingo: %v", err)
	}
	for _, warning := range x.ignoredOptions {
		driver.Notify(t, warning)
	}

	x.t, x.scripted = t, scripted
	stopProgress := sync.OnceFunc(x.progress.report(os.Stderr, t.Name(), progressInterval))
	t.Cleanup(stopProgress)
	if err = x.build(t); err == nil {
		err = x.findAssertions(t.Context())
	}
	if unsupported, ok := errors.AsType[overlay.UnsupportedError](err); ok {
		skipUnsupported(t, err, unsupported.Kernel)
	} else if err != nil {
		t.Fatalf("plaingo: %v", err)
	}
	return x, func() {
		t.Helper()
		x.countStatements(t)
		stopProgress()
	}
}

func newSimulation(s Scenario) (*simulation, error) {
	s.RecoveryTime = cmp.Or(s.RecoveryTime, defaultRecoveryTime)
	x := &simulation{Scenario: s, programs: map[string]program{}, progress: &progress{}}
	if s.Open != nil {
		x.Servers = append([]Server{{Name: libraryName, Main: func() {}}}, s.Servers...) // the guest runs serveLibrary instead
	}
	x.monitor.Debug = *stopFlag != 0
	for _, step := range []func() error{
		x.checkOptions, x.checkSizes, x.checkServers, x.checkSettings, x.checkCorruptions, x.checkActions,
		x.compilePatterns, x.compileKnownCauses, x.addKeyValue, x.addContracts, checkExportFlags,
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return x, nil
}

var networkFaults = []string{"cut", "drop", "delay", "dup", "reorder", "corrupt", "slow-nic"}

func (x *simulation) skips(fault string) bool {
	isDisclaimed := slices.Contains(x.SkipFaults, fault) || slices.Contains(promises[x.Survives].skipped, fault)
	return isDisclaimed || x.Open != nil && slices.Contains(networkFaults, fault)
}

// newScenario returns the scenario that runs the simulation's plans.
func (x *simulation) newScenario(name string) (run.Scenario, error) {
	custom := x.custom()
	custom.Name = name
	sc, err := custom.Scenario()
	sc.Evicts = x.Evicts
	x.space = sc.Space
	return sc, err
}

// custom describes the scenario to the runner.
func (x *simulation) custom() *userrun.Spec {
	c := &userrun.Spec{
		Budget: faults.LocalBudget(), Settings: x.settings(), RecoveryTime: x.RecoveryTime,
		UnvariedSettings: ownSettings(),
		Next:             x.keyValue.Vary, Extend: x.newWorld, OptionalMarks: x.markNames(), FinalCrash: x.finalCrash(),
		LastsUntilQuiet: hasLastingSettings, Profile: faults.Profile{StaleViews: true},
	}
	c.Budget.Claims[0].Kinds = slices.DeleteFunc(c.Budget.Claims[0].Kinds, func(k faults.Kind) bool { return x.skips(k.String()) })
	c.World.Net.BreakAfter = x.scale(400 * time.Millisecond)
	role := faults.Role{Leader: true}
	for _, server := range x.Servers {
		machine := machineOf(server.Name)
		c.World.Machines = append(c.World.Machines, sim.Machine{Name: machine, Disks: []sim.Disk{{Name: diskName}}})
		c.World.Hosts = append(c.World.Hosts, sim.Host{Name: server.Name, Machine: machine, Boot: bootServer})
		if server.Start == StartByAction {
			role.Spares = append(role.Spares, server.Name)
		} else {
			role.Hosts = append(role.Hosts, server.Name)
		}
	}
	if len(role.Hosts) > 1 {
		role.WriteQuorum = len(role.Hosts)/2 + 1
		c.Profile.Roles = []faults.Role{role}
		c.Profile.Timeouts = []faults.Timeout{{Default: baseRecoveryTime / 10}} // an election timeout, before scaling
	}
	return c
}

// members returns the servers that run from the start.
func (x *simulation) members() (names []string) {
	for _, s := range x.Servers {
		if s.Start != StartByAction {
			names = append(names, s.Name)
		}
	}
	return names
}

// serversOf returns the servers to which an action applies.
func (x *simulation) serversOf(a Action) []string {
	if len(a.Servers) == 0 {
		return x.names
	}
	return a.Servers
}

func machineOf(server string) string { return server + "-m" }

// finalCrash returns the worst crash that the servers claim to survive.
func (x *simulation) finalCrash() userrun.FinalCrash {
	switch {
	case !x.skips(faults.KindPowerOff.String()) || !x.skips(faults.KindZoneDown.String()):
		return userrun.FinalPowerFailure
	case !x.skips(faults.KindKill.String()):
		return userrun.FinalKill
	}
	return userrun.NoFinalCrash
}
