package integration_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// hashFile names the file to which a child process of the test writes.
const hashFile = "TORNPAGE_TEST_HASHES"

// hashesOf returns the intermediate trace hashes of one seed of each scenario.
func hashesOf(t *testing.T, scenarios []experiments.Scenario, seed uint64) string {
	t.Helper()
	var b strings.Builder
	for _, sc := range scenarios {
		steps, err := sc.Harness().Steps(sc.Plan(seed), 4096)
		require.NoError(t, err)
		fmt.Fprintf(&b, "%s %d %v\n", sc.Name, seed, steps)
	}
	return b.String()
}

// A run is a function of its plan, in one process.
func TestRunsAreRepeatable(t *testing.T) {
	scenarios := testtier.Pick(sampleScenarios()[:2], experiments.Scenarios())
	require.Equal(t, hashesOf(t, scenarios, 0), hashesOf(t, scenarios, 0))
}

// And in others, whatever the runtime does. The command determinism compares
// builds too.
func TestHashesDoNotDependOnTheRuntime(t *testing.T) {
	want := hashesOf(t, testtier.Pick(experiments.Scenarios()[:1], sampleScenarios()), 1)
	if name := os.Getenv(hashFile); name != "" { // this is the child process
		require.NoError(t, os.WriteFile(name, []byte(want), 0o600))
		return
	}
	for _, env := range [][]string{{"GOMAXPROCS=1", "GOGC=1"}, {"GOMAXPROCS=2", "GOGC=off"}} {
		file := filepath.Join(t.TempDir(), "hashes")
		c := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		c.Env = append(append(os.Environ(), env...), hashFile+"="+file)
		out, err := c.CombinedOutput()
		require.NoError(t, err, "%s: %s", env, out)
		got, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Equal(t, want, string(got), "%v", env)
	}
}

func sideOf(name string, p faults.Plan) run.Side {
	return run.Side{
		Name:   name,
		Steps:  func(every uint64) ([]run.Step, error) { return harnessOf(p).Steps(p, every) },
		Events: func(from, to uint64) ([]string, error) { return harnessOf(p).Events(p, from, to) },
	}
}

// Two plans that differ from event n on stand for a program that is not
// deterministic: the search must find the event that a look at all finds.
func TestFirstDifference(t *testing.T) {
	testtier.FullOnly(t)
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	p, err := experiments.Set(sc.Plan(3), "ops", "300")
	require.NoError(t, err)
	skewed := func(n uint64) faults.Plan {
		return p.WithSteps([]faults.Step{
			{Trigger: faults.OnEvent(n), Action: faults.Clock{Name: "db", Skew: 1}},
			{Trigger: faults.At(time.Second), Action: faults.Quiet{}},
		})
	}
	straight := skewed(1 << 40)
	all, err := harnessOf(straight).Events(straight, 1, 1<<40)
	require.NoError(t, err)
	require.Greater(t, len(all), 6*run.Stride, "the run is long enough")
	for _, n := range []uint64{1, 700, run.Stride - 1, run.Stride, run.Stride + 1, 2 * run.Stride, 5 * run.Stride} {
		d, err := run.FirstDifference(sideOf("a", straight), sideOf("b", skewed(n)))
		require.NoError(t, err)
		require.NotNil(t, d, "event %d", n)
		require.Contains(t, d.Lines[1], " fault ", "what differs is the clock that one side changes")
		require.GreaterOrEqual(t, d.Event, n)
		require.Equal(t, all[d.Event-1], d.Lines[0])
		require.Equal(t, all[d.Event-2], d.Before)
	}
	d, err := run.FirstDifference(sideOf("a", straight), sideOf("b", straight))
	require.NoError(t, err)
	require.Nil(t, d)
}

// One side may just end earlier.
func TestFirstDifferenceAtTheEnd(t *testing.T) {
	lines := func(n int) run.Side {
		return run.Side{
			Steps: func(every uint64) ([]run.Step, error) {
				return []run.Step{{Event: uint64(n), Hash: uint64(n)}}, nil
			},
			Events: func(from, to uint64) (all []string, err error) {
				for i := range n {
					all = append(all, fmt.Sprint("event ", i+1))
				}
				return all, nil
			},
		}
	}
	d, err := run.FirstDifference(lines(2), lines(3))
	require.NoError(t, err)
	require.Equal(t, &run.Difference{Event: 3, Lines: [2]string{"", "event 3"}, Before: "event 2"}, d)
}

func TestEventLines(t *testing.T) {
	sc, err := experiments.Find("local/register")
	require.NoError(t, err)
	p, err := small(sc.Plan(3).WithSteps(nil))
	require.NoError(t, err)
	lines, err := harnessOf(p).Events(p, 1, 1<<40)
	require.NoError(t, err)
	steps, err := harnessOf(p).Steps(p, 1)
	require.NoError(t, err)
	require.Len(t, lines, len(steps)-1, "one line an event; the run's end is a step of its own")
	for i, l := range lines {
		require.True(t, strings.HasPrefix(l, fmt.Sprintf("%016x %d ", steps[i].Hash, steps[i].Event)), l)
	}
	text := strings.Join(lines, "\n")
	require.Contains(t, text, " db mark db.opened 1")
	require.Contains(t, text, " world power-off db-m")
	require.Regexp(t, `c1 send db b=\d+ data=[0-9a-f]{16}`, text)
}

// harnessOf returns the built-in scenario that a plan names.
func harnessOf(p faults.Plan) run.Scenario {
	sc, err := experiments.Find(p.Scenario)
	if err != nil {
		panic(err)
	}
	return sc.Harness()
}
