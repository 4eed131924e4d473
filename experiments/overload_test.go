package experiments_test

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/ingest"
	"tornpage/experiments/workload/sqlscript"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

var overloadFlag = flag.Bool("overload", false, "run TestOverloadIsNoStall, which takes about a second for each case")

// overloadedPlan draws a plan without faults, whose servers may be too slow for its clients.
func overloadedPlan(t *rapid.T) faults.Plan {
	pick := func(label string, values ...string) string { return rapid.SampledFrom(values).Draw(t, label) }

	var names []string
	for _, sc := range experiments.Scenarios() {
		if sc.Name != "demo/torn-page" {
			names = append(names, sc.Name)
		}
	}

	text := fmt.Sprintf("tornpage plan 1\nscenario %s ops=16 clients=%s timeout=%s\nconfig cores=%s disk.profile=%s\nseed %d\n",
		pick("scenario", names...),
		pick("clients", "2", "8", "24"),
		pick("timeout", "150ms", "20ms", "3ms"),
		pick("cores", "2", "0.5", "0.1"),
		pick("disk", "fast", "gp3", "hdd"),
		rapid.Uint32Min(1).Draw(t, "seed"))
	plan, err := faults.Parse("generated", text)
	require.NoError(t, err)
	return plan
}

// A correct design without faults passes every check, however slow it is and however early its clients time out.
func TestOverloadIsNoStall(t *testing.T) {
	if !*overloadFlag {
		t.Skip("needs -overload, which .ci/soak passes")
	}

	rapid.Check(t, func(t *rapid.T) {
		plan := overloadedPlan(t)
		sc, err := experiments.Find(plan.Scenario)
		require.NoError(t, err)

		r, err := sc.Run(plan, experiments.Options{})
		require.NoError(t, err, "%v", plan)
		require.True(t, r.Green(), "%v\n%v", checkers.Worst(r.Verdicts), plan)
	})
}

// progressUnder returns the verdict of "progress" for an outage that is not in the plan, and so looks like a bug of the design.
// The plan's own faults end after one second.
func progressUnder(t *testing.T, workload scenario.Workload, params string, outage func(*sim.World)) checkers.Verdict {
	d := localdesign.Design()
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		return localdesign.Topology(env, func(m host.Machine) {
			if m.Boot() == 1 {
				outage(env.World)
			} else {
				env.World.SetStall("db-m", "wal", false) // so that the final audit passes
			}
			localdesign.Boot(env, m)
		}), nil
	}
	sc, err := experiments.Compose(d, workload)
	require.NoError(t, err)

	text := fmt.Sprintf("tornpage plan 1\nscenario %s %s\nseed 1\nat 999ms for 1ms pause db\n", sc.Name, params)
	plan, err := faults.Parse("test", text)
	require.NoError(t, err)

	r, err := sc.Run(plan, experiments.Options{})
	require.NoError(t, err)
	return r.Verdicts[slices.IndexFunc(r.Verdicts, func(v checkers.Verdict) bool { return v.Check == "progress" })]
}

func localWorkloads() (all []scenario.Workload) {
	for _, sc := range experiments.Scenarios() {
		if strings.HasPrefix(sc.Name, "local/") {
			all = append(all, sc.Workload())
		}
	}
	return all
}

// No workload passes if its clients cannot reach the server, although the final audit can.
func TestStallIsNoOverload(t *testing.T) {
	testtier.FullOnly(t)
	for _, workload := range localWorkloads() {
		for _, c := range []struct {
			name, params string
			from, until  time.Duration
		}{
			{"always", "after=1", time.Millisecond, time.Hour},
			{"beyond the limit", "after=1", time.Millisecond, 13 * time.Second},
			{"after some commits", "after=1000", 1200 * time.Millisecond, time.Hour},
		} {
			t.Run(workload.Name+"/"+c.name, func(t *testing.T) {
				v := progressUnder(t, workload, "clients=2 ops=2 "+c.params, func(w *sim.World) {
					w.At(c.from, func() { w.SetLink("c", "a", true, true, sim.LinkFaults{Cut: true}) })
					w.At(c.until, func() { w.SetLink("c", "a", true, true, sim.LinkFaults{}) })
				})
				require.Equal(t, checkers.Broken, v.Result, v.What)
			})
		}
	}
}

// Clients that retry their inserts keep changing pages, which must not excuse commits that hang.
func TestStuckCommitsAreNoOverload(t *testing.T) {
	for until, want := range map[time.Duration]checkers.Result{5 * time.Second: checkers.Holds, 14 * time.Second: checkers.Broken} {
		v := progressUnder(t, ingest.Workload(), "clients=4 ops=4\nconfig pool.pages=1000 wal.buffer=1MiB", func(w *sim.World) {
			w.At(time.Second, func() { w.SetStall("db-m", "wal", true) })
			w.At(until, func() { w.SetStall("db-m", "wal", false) })
		})
		require.Equal(t, want, v.Result, "until %v: %s", until, v.What)
	}
}

// Reads keep committing while the WAL's disk hangs, which must not hide that no write does.
func TestReadsAreNoProofOfWrites(t *testing.T) {
	testtier.FullOnly(t)
	for _, workload := range localWorkloads() {
		t.Run(workload.Name, func(t *testing.T) {
			v := progressUnder(t, workload, "clients=2 ops=2 after=10\nconfig pool.pages=1000", func(w *sim.World) {
				w.At(time.Second, func() { w.SetStall("db-m", "wal", true) })
			})
			require.Equal(t, checkers.Broken, v.Result, v.What)
		})
	}
}

// The runs of a script that only read must not hide that its other runs hang.
func TestScriptReadsAreNoProofOfWrites(t *testing.T) {
	const script = "\\set n random(1, 3)\n\\if :n = 1\nINSERT INTO t VALUES (1);\n\\else\nSELECT 1;\n\\endif\n"
	params := "clients=2 ops=2 after=20"
	for _, file := range [][2]string{{"init", "CREATE TABLE t (n int)"}, {"script", script}, {"check", "SELECT true"}} {
		path := filepath.Join(t.TempDir(), file[0]+".sql")
		require.NoError(t, os.WriteFile(path, []byte(file[1]), 0o600))

		pinned, err := experiments.Set(faults.Plan{Scenario: "local/sql"}, "sql."+file[0], path)
		require.NoError(t, err)
		params += fmt.Sprintf(" %s=%s", pinned.Params[0].Key, pinned.Params[0].Value)
	}

	for until, want := range map[time.Duration]checkers.Result{5 * time.Second: checkers.Holds, time.Hour: checkers.Broken} {
		v := progressUnder(t, sqlscript.Workload(), params+"\nconfig pool.pages=1000", func(w *sim.World) {
			w.At(time.Second, func() { w.SetStall("db-m", "wal", true) })
			w.At(until, func() { w.SetStall("db-m", "wal", false) })
		})
		require.Equal(t, want, v.Result, "until %v: %s", until, v.What)
	}
}
