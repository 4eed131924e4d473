//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/simtest/plaingo/internal/assertion"
	"tornpage/faults"
)

func validScenario() Scenario {
	return Scenario{
		Servers: []Server{{Name: "db", Package: "."}},
		Put:     func(context.Context, string, string) error { return nil },
		Get:     func(context.Context, string) (string, error) { return "", nil },
	}
}

func custom[In any]() Contract {
	return Custom[In, int]{
		Name: "test", Final: make([]In, 1),
		Generate: func(*rand.Rand) (input In) { return input },
		Do:       func(context.Context, In) (int, error) { return 0, nil },
		Check:    func([]Operation[In, int]) error { return nil },
	}
}

func TestInvalidScenarios(t *testing.T) {
	for want, change := range map[string]func(*Scenario){
		"needs Servers, Put and Get":   func(s *Scenario) { s.Get = nil },
		"choose between 2s and 30s":    func(s *Scenario) { s.RecoveryTime = time.Minute },
		`"db:1" is not a host name`:    func(s *Scenario) { s.Servers[0].Name = "db:1" },
		`"c1" is taken`:                func(s *Scenario) { s.Servers[0].Name = "c1" },
		`"db" is taken`:                func(s *Scenario) { s.Servers = append(s.Servers, s.Servers[0]) },
		"needs either Package or Main": func(s *Scenario) { s.Servers[0].Main = func() {} },
		"apply only to Package":        func(s *Scenario) { s.Servers[0] = Server{Name: "db", Main: func() {}, Args: []string{"-v"}} },
		`no system call "exec"`:        func(s *Scenario) { s.Servers[0].DisabledSyscalls = []string{"execve", "exec"} },
		"KnownFailures: error parsing": func(s *Scenario) { s.KnownFailures = []string{"(*WAL).Close"} },
		"ErrorFailures: error parsing": func(s *Scenario) { s.ErrorFailures = []string{"("} },
		"Survives is 4":                func(s *Scenario) { s.Survives = Kills + 1 },
		"cannot weaken a Feed": func(s *Scenario) {
			s.Put, s.Get, s.ShowsUnsyncedWrites, s.Contracts = nil, nil, true, []Contract{custom[int]()}
		},
		"applies only to Put and Get": func(s *Scenario) { s.Put, s.Get, s.Evicts, s.Contracts = nil, nil, true, []Contract{custom[int]()} },
		"at least 8 bytes":            func(s *Scenario) { s.MaxValueSize = 4 },
		"fail-sync":                   func(s *Scenario) { s.SkipFaults = []string{"failsync"} },

		"a Queue needs Publish":       func(s *Scenario) { s.Contracts = []Contract{Queue{}} },
		"already has a contract":      func(s *Scenario) { s.Contracts = []Contract{custom[int](), custom[string]()} },
		"field key is not exported":   func(s *Scenario) { s.Contracts = []Contract{custom[[]struct{ key string }]()} },
		"not a concrete data type":    func(s *Scenario) { s.Contracts = []Contract{custom[struct{ Err error }]()} },
		"needs a single server":       func(s *Scenario) { s.Servers, s.Durability = make([]Server, 2), DurabilityPrefix },
		"a majority stays intact":     func(s *Scenario) { s.Corruptions = 1 },
		"so that one disk remains":    func(s *Scenario) { s.DiskLosses = 1 },
		`"upgrade" is taken`:          func(s *Scenario) { s.Actions = []Action{{Name: "upgrade"}} },
		"has no Actions":              func(s *Scenario) { s.Servers[0].Start = StartByAction },
		"db upgraded needs either":    func(s *Scenario) { s.Servers[0].Upgrade = &Server{} },
		"KnownFailuresAfter: unknown": func(s *Scenario) { s.KnownFailuresAfter = map[string]string{"rot": "durable"} },
		"KnownFailuresAfter: error":   func(s *Scenario) { s.KnownFailuresAfter = map[string]string{"kill": "("} },
		"LogMarks: mark name":         func(s *Scenario) { s.LogMarks = map[string]string{"new leader": "elected"} },
	} {
		s := validScenario()
		change(&s)
		_, err := newSimulation(s)
		require.ErrorContains(t, err, want)
	}
}

func TestPlansAreStretched(t *testing.T) {
	x, err := newSimulation(validScenario())
	require.NoError(t, err)
	parse := func(params, steps string) faults.Plan {
		p, err := faults.Parse("plan", "tornpage plan 1\nscenario Test "+params+"\nseed 1\n"+steps)
		require.NoError(t, err)
		return p
	}
	require.Equal(t,
		faults.Print(parse("clients=6 think=10ms timeout=2s", "at 500ms for 100ms kill db\nat 5s quiet\n")),
		faults.Print(x.adaptPlan(parse("clients=32 think=2ms timeout=1s", "at 100ms for 20ms kill db\nat 1s quiet\n"))))
}

func TestUnreachedAssertionsWarnOrFail(t *testing.T) {
	s := validScenario()
	s.LogMarks = map[string]string{"elected": "became leader"}
	x, err := newSimulation(s)
	require.NoError(t, err)
	x.contracts = nil
	x.assertions = assertion.Catalog{Marks: []string{"snapshot"}, Always: []string{"checksum matches", "log is sorted"}}
	expect := func(wantFailures, wantWarnings []string) {
		t.Helper()
		failures, warnings := x.untested(1)
		require.Equal(t, wantFailures, failures)
		require.Equal(t, wantWarnings, warnings)
	}

	x.coverage.addEvaluated("log is sorted")
	unreached := []string{"no plan reached 2 of 2 marks: elected, snapshot", `no plan ran 1 of 2 Always assertions: "checksum matches"`}
	expect(nil, unreached)
	x.FailUnreachedAssertions = true
	expect(unreached, nil)

	x.coverage.addEvaluated("checksum matches")
	expect(unreached[:1], nil)

	// A mark of the log is no assertion.
	x.coverage.addMark("snapshot", true)
	expect(nil, []string{"no plan reached 1 of 2 marks: elected"})
}

func TestSeedsScheduleOperatorActions(t *testing.T) {
	s := validScenario()
	s.Servers = append(s.Servers, Server{Name: "late", Package: ".", Start: StartLate, Upgrade: &Server{Package: "./new"}})
	compact := func(context.Context, *Operator, string) error { return nil }
	s.Actions = []Action{{Name: "compact", Servers: []string{"db"}, Run: compact}}
	s.DiskLosses = 1
	x, err := newSimulation(s)
	require.NoError(t, err)
	seen := map[string]bool{}
	for seed := range uint64(50) {
		quiet := faults.Step{Trigger: faults.At(time.Second), Action: faults.Quiet{}}
		p := x.adaptPlan(faults.Plan{Scenario: "Test", Seed: seed, Steps: []faults.Step{quiet}})
		text := faults.Print(p)
		parsed, err := faults.Parse("plan", text)
		require.NoError(t, err)
		require.Equal(t, text, faults.Print(parsed))
		require.LessOrEqual(t, strings.Count(text, "replace-disk"), s.DiskLosses)
		for _, step := range p.Steps {
			if _, ok := step.Action.(faults.Operator); ok {
				seen[step.Action.String()] = true
			}
		}
	}
	require.Equal(t, []string{
		"operator compact db", "operator replace-disk db", "operator replace-disk late",
		"operator start late", "operator upgrade late",
	}, slices.Sorted(maps.Keys(seen)))
}

func TestProgress(t *testing.T) {
	var p progress
	require.Equal(t, "building the programs", p.String())
	p.startRun()
	p.startRun()
	r, w := io.Pipe()
	stop := p.report(w, "TestStore", time.Millisecond)
	line, err := bufio.NewReader(r).ReadString('\n')
	require.NoError(t, err)
	require.NoError(t, r.Close())
	stop()
	require.Regexp(t, `^TestStore after \w+: 2 runs started\n$`, line)
}

// ending records how a test ends.
type ending struct {
	testing.TB
	how string
}

func (e *ending) Skip(args ...any) { e.how = fmt.Sprint(args...); runtime.Goexit() }
func (e *ending) Fatalf(format string, a ...any) {
	e.how = "failed: " + fmt.Sprintf(format, a...)
	runtime.Goexit()
}

func TestUnsupportedGoFailsUnlessAskedToSkip(t *testing.T) {
	built.Lock()
	toolchain, executables := built.toolchain, built.executables
	built.toolchain = nil
	built.Unlock()
	t.Cleanup(func() { built.toolchain, built.executables = toolchain, executables })
	t.Setenv("GOEXPERIMENT", "arenas")
	for required, want := range map[string]string{
		"0": "^plaingo: skipped .*GOEXPERIMENT=arenas",
		"":  "^failed: .*GOEXPERIMENT=arenas.*\nSet TORNPAGE_REQUIRE=0 to skip",
		"1": "^failed: .*GOEXPERIMENT=arenas",
	} {
		t.Setenv(requireVariable, required)
		e := &ending{TB: t}
		var wg sync.WaitGroup
		wg.Go(func() { Run(e, validScenario()) })
		wg.Wait()
		require.Regexp(t, want, e.how)
	}
}

func TestSeedsCorruptOnlyAMinority(t *testing.T) {
	s := validScenario()
	s.Corruptions = 2
	_, generate := generator(t, s, 5, observation{timeout: time.Second})
	most := 0
	for seed := range uint64(50) {
		damaged := map[string]bool{}
		for _, step := range generate(seed).Steps {
			if operator, ok := step.Action.(faults.Operator); ok {
				damaged[operator.Host] = true
			}
		}
		most = max(most, len(damaged))
	}
	require.Equal(t, s.Corruptions, most)
}

func TestPassNamesOnlyTestedFaults(t *testing.T) {
	x, err := newSimulation(validScenario())
	require.NoError(t, err)

	const finalCrash = "power failures as POSIX allows them"
	for struck, want := range map[string]string{
		"":          finalCrash,
		"kill":      "kills and " + finalCrash,
		"fail-sync": finalCrash + " and disk errors (only fail-sync)",
	} {
		require.Equal(t, "survives "+want, x.describePromise(func(fault string) bool { return fault == struck }))
	}
	require.Equal(t, "survives kills, "+finalCrash+" and disk errors", x.describePromise(x.injects))
}
