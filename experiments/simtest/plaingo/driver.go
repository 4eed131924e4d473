//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"testing"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/simtest/internal/driver"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
	"tornpage/sim"
)

var stopFlag = flag.Uint64("tornpage.stop", 0, "with -tornpage.plan: stop at this `event` and wait for a debugger")

// defaultStrategies has the sweep in place of "windows", which needs the types of message that TCP does not show.
// It leaves out "swarm", whose faults are mostly too short for servers with real timeouts.
const defaultStrategies = driver.SweepName + "," + denseName

const unreachableAdvice = `Clients must dial a Server.Name. Servers must listen on all addresses (such as ":8080"), not on localhost, ` +
	`and be ready within RecoveryTime.`

// newDriver returns the driver that runs the simulation's plans.
func (x *simulation) newDriver(t testing.TB) *driver.Driver {
	t.Helper()
	sc, err := x.newScenario(driver.PlainName(t.Name()))
	if err != nil {
		t.Fatalf("simtest: %v", err)
	}

	// A single server's sweep can be complete, which is worth most of the work. A cluster has too many points.
	sweepEvents, seedEvents := uint64(4_000_000), uint64(250_000)
	if len(x.members()) > 1 {
		sweepEvents, seedEvents = 2_000_000, 1_000_000
	}

	advice := unreachableAdvice
	if x.Open != nil {
		advice = "Open and the scenario's functions must return promptly. Start background work in a goroutine."
	}

	return driver.New(t, driver.Config{
		Scenario:      sc,
		Custom:        true,
		RealProcesses: true,
		Planning: driver.Planning{
			DefaultStrategies: defaultStrategies,
			Strategies:        []search.Strategy{&dense{simulation: x}},
			NewSweep:          x.newSweep,
			SweepEvents:       sweepEvents,
			SeedEvents:        seedEvents,
			Adapt:             x.adaptPlan,
			Vary:              x.varyPlan,
		},
		Observers: driver.Observers{
			Ran: func(sc run.Scenario, plan func() faults.Plan, origin string) {
				t.Helper()
				x.errorTally.accept(plan, origin)
				x.notePlan(sc, plan)
				x.exportIfAsked(t, sc, plan)
			},
			Passed: func(s driver.Summary) {
				t.Helper()
				x.reportCoverage(t, s)
			},
			Breakpoints: []driver.Breakpoint{
				{Flag: "-tornpage.stop", Event: *stopFlag, Do: x.awaitDebugger},
			},
		},
		Diagnosis: driver.Diagnosis{
			Itemize:           x.withDelaysAsSteps,
			Generalize:        x.varyDelays,
			CallTriggers:      x.callsBeforeCrash,
			NameStatements:    x.nameStatements,
			LocateStatements:  x.locateStatements,
			Err:               x.monitor.Err,
			KnownFailures:     x.knownFailures,
			KnownCauses:       x.knownCauses,
			ReportedLines:     append([]*regexp.Regexp{kernel.RecoveredPanic}, x.logFailures...),
			TooSlowToShrink:   x.monitor.SawLoop,
			UnreachableAdvice: advice,
			IsLibrary:         x.Open != nil,
			ExplainDelays:     x.explainSteps,
			ExplainLosses:     x.explainFailure,
			ExplainStall:      x.explainStall,
			ExplainDifference: x.explainDifference,
		},
	})
}

// explainStall runs a plan again, and says what each server was doing.
func (x *simulation) explainStall(p faults.Plan, rerun func()) (shown, startupLogs string) {
	var inspection kernel.Inspection
	x.reruns.Store(planKey(p), func(w *world) { w.inspection = &inspection })
	defer x.reruns.Delete(planKey(p))
	rerun()
	return inspection.Describe(x.names), inspection.StartupLogs(x.names)
}

func (x *simulation) explainDifference(rerun func()) string {
	return x.monitor.Difference(rerun) + "\nLook for code that uses addresses, memory statistics or the CPU's clock or random numbers."
}

func (x *simulation) awaitDebugger(*sim.World) error {
	fmt.Fprintf(os.Stderr, "Stopped at event %d. Attach to a process, set breakpoints and continue:\n", *stopFlag)
	x.monitor.AwaitDebugger(os.Stderr)
	return nil
}
