//go:build linux && amd64 && !tornpage_guest

package plaingo

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"tornpage/experiments/simtest/internal/adapter"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
	"tornpage/internal/suggest"
	"tornpage/sim"
)

var stopFlag = flag.Uint64("tornpage.stop", 0, "with -tornpage.plan: stop at this `event` and wait for a debugger")

// simulation is one call of Run.
type simulation struct {
	Scenario
	monitor  kernel.Monitor
	names    []string           // of the servers
	programs map[string]program // by server name; "" is the client

	knownFailures []*regexp.Regexp
}

// RecoveryTime is a multiple of baseRecoveryTime, for which kvtest generates its plans.
const (
	baseRecoveryTime    = 2 * time.Second
	defaultRecoveryTime = 10 * time.Second
	longestRecoveryTime = 30 * time.Second // the runner's limit for the final reads
)

func run(t testing.TB, s Scenario, expected *string) {
	t.Helper()
	x, err := newSimulation(s)
	if err == nil {
		err = x.build(t)
	}
	if err != nil {
		t.Fatalf("plaingo: %v", err)
	}
	if expected == nil {
		kvtest.Run(x.adapt(t), x.scenario())
	} else {
		kvtest.ExpectFailure(x.adapt(t), x.scenario(), *expected)
	}
}

var (
	hostName     = regexp.MustCompile(`^[a-z][a-z0-9-]{0,40}$`)
	reservedName = regexp.MustCompile(`^(c\d+|audit|localhost|zone)$`)
)

func newSimulation(s Scenario) (*simulation, error) {
	s.RecoveryTime = cmp.Or(s.RecoveryTime, defaultRecoveryTime)
	x := &simulation{Scenario: s, programs: map[string]program{}}
	x.monitor.Debug = *stopFlag != 0
	switch {
	case len(s.Servers) == 0 || s.Put == nil || s.Get == nil:
		return nil, errors.New("a Scenario needs Servers, Put and Get")
	case s.RecoveryTime < baseRecoveryTime || s.RecoveryTime > longestRecoveryTime:
		return nil, fmt.Errorf("RecoveryTime is %v; choose between %v and %v", s.RecoveryTime, baseRecoveryTime, longestRecoveryTime)
	case x.monitor.Debug && flag.Lookup("tornpage.plan").Value.String() == "":
		return nil, errors.New("-tornpage.stop needs -tornpage.plan")
	}
	for _, server := range s.Servers {
		switch {
		case !hostName.MatchString(server.Name):
			return nil, fmt.Errorf("server name %q is not a host name: start with a letter, and use up to 41 lowercase letters, digits and hyphens", server.Name)
		case reservedName.MatchString(server.Name) || slices.Contains(x.names, server.Name):
			return nil, fmt.Errorf("server name %q is taken: names must differ from each other and from localhost, zone, audit, c1, c2 and so on", server.Name)
		case (server.Package == "") == (server.Main == nil):
			return nil, fmt.Errorf("server %s needs either Package or Main", server.Name)
		case server.Main != nil && (server.Dir != "" || len(server.Args) > 0):
			return nil, fmt.Errorf("server %s has Main, but Dir and Args apply only to Package", server.Name)
		}
		x.names = append(x.names, server.Name)
	}
	known := []string{sigtermSetting}
	for _, kind := range faults.LocalBudget().Claims[0].Kinds {
		known = append(known, kind.String())
	}
	for _, name := range s.SkipFaults {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("SkipFaults: %w", suggest.Unknown("fault", name, known))
		}
	}
	for _, pattern := range s.KnownFailures {
		failure, err := regexp.Compile(pattern)
		if err != nil {
			return nil, fmt.Errorf("KnownFailures: %w", err)
		}
		x.knownFailures = append(x.knownFailures, failure)
	}
	return x, nil
}

// scale stretches a time of kvtest's plans to fit RecoveryTime.
func (x *simulation) scale(d time.Duration) time.Duration {
	return d * (x.RecoveryTime / time.Millisecond) / (baseRecoveryTime / time.Millisecond)
}

func (x *simulation) scenario() kvtest.Scenario {
	s := kvtest.Scenario{Do: x.do, Budget: faults.LocalBudget(), Settings: x.settings()}
	s.Budget.Claims[0].Kinds = slices.DeleteFunc(s.Budget.Claims[0].Kinds, func(k faults.Kind) bool { return slices.Contains(x.SkipFaults, k.String()) })
	s.World.Net.BreakAfter = x.scale(400 * time.Millisecond)
	if len(x.names) > 1 {
		s.Profile.Roles = []faults.Role{{Hosts: x.names, Leader: true, WriteQuorum: len(x.names)/2 + 1}}
		s.Profile.Timeouts = []faults.Timeout{{Default: baseRecoveryTime / 10}} // an election timeout, before scaling
	}
	for i, server := range x.Servers {
		machine := server.Name + "-m"
		s.World.Machines = append(s.World.Machines, sim.Machine{Name: machine, Disks: []sim.Disk{{Name: diskName}}})
		s.World.Hosts = append(s.World.Hosts, sim.Host{Name: server.Name, Machine: machine, Boot: x.boot(i)})
	}
	return s
}

func (x *simulation) adapt(t testing.TB) *adapter.T {
	return &adapter.T{TB: t, Hooks: adapter.Hooks{
		RealProcesses: true, RecoveryTime: x.RecoveryTime, Adapt: x.adaptPlan, Err: x.monitor.Err,
		KnownFailures: x.knownFailures, TooSlowToShrink: x.monitor.SawLoop,
		ExplainHang: func(rerun func()) string { return x.monitor.Goroutines(rerun, x.names) },
		ExplainDifference: func(rerun func()) string {
			return x.monitor.Difference(rerun) + "\nLook for code that uses addresses, memory statistics or the CPU's clock or random numbers."
		},
		UnreachableAdvice: "Clients must dial a Server.Name. Servers must listen on all addresses (such as \":8080\"), not on localhost, " +
			"and be ready within RecoveryTime. Get must return \"\" and no error for a missing key.",
		StopEvent: *stopFlag,
		Stop: func() {
			fmt.Fprintf(os.Stderr, "Stopped at event %d. Attach to a process, set breakpoints and continue:\n", *stopFlag)
			x.monitor.AwaitDebugger(os.Stderr)
		},
	}}
}

// mostClients bounds the clients of a plan, because each is a real process.
const mostClients = 6

// adaptPlan stretches the times of a generated plan. Real servers have timeouts of seconds.
func (x *simulation) adaptPlan(p faults.Plan) faults.Plan {
	p.Steps = slices.Clone(p.Steps)
	for i := range p.Steps {
		s := &p.Steps[i]
		s.Trigger.Time, s.Trigger.Delay, s.For = x.scale(s.Trigger.Time), x.scale(s.Trigger.Delay), x.scale(s.For)
	}
	v := faults.NewValues("", p.Params)
	p.Params = faults.WithValues(p.Params,
		faults.KV{Key: "clients", Value: strconv.FormatInt(min(v.Int("clients", 4, 1, 1<<20), mostClients), 10)},
		faults.KV{Key: "think", Value: faults.FormatDuration(x.scale(v.Duration("think", 40*time.Millisecond, 0, time.Hour)))},
		faults.KV{Key: "timeout", Value: faults.FormatDuration(min(x.scale(v.Duration("timeout", 150*time.Millisecond, 0, time.Hour)), x.RecoveryTime/5))})
	if delay := faults.NewValues("", p.Config).Duration("restart.delay", 0, 0, time.Hour); delay > 0 {
		p.Config = faults.WithValues(p.Config, faults.KV{Key: "restart.delay", Value: faults.FormatDuration(x.scale(delay))})
	}
	return p
}
