package integration_test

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
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/ingest"
	"tornpage/experiments/workload/sqlscript"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

var overloadFlag = flag.Bool("overload", false, "run the properties of stalls, which take up to a second for each case")

// slowSettings are values beyond those that hunts draw. An empty value leaves the setting to the hunt.
var slowSettings = []faults.Dim{
	faults.Vary("clients", "", "24", "64"),
	faults.Vary("timeout", "", "", "150ms", "20ms", "3ms"),
	faults.Vary("cores", "", "", "0.5", "0.1"),
	faults.Vary("sched.stall", "", "", "", "10ms", "100ms"),
	faults.Vary("vacuum.delay", "", "", "", "20ms"),
	faults.Vary("pool.pages", "", "", "4"),
	faults.Vary("disk.profile", "", "hdd", "gp3"),
	faults.Vary("disk.cache", "", "", "1"),
	faults.Vary("net.cross", "", "", "5ms", "40ms", "200ms"),
	faults.Vary("net.zone", "", "", "", "3ms", "30ms"),
	faults.Vary("net.mbit", "", "", "", "32"),
}

// overloadedPlan draws a plan as a hunt does if the user makes the servers too slow for their clients.
func overloadedPlan(t *rapid.T, sc experiments.Scenario) faults.Plan {
	var strategy search.Correlated
	for _, d := range slowSettings {
		applies := slices.ContainsFunc(sc.Settings(), func(s scenario.Setting) bool { return s.Key == d.Key })
		if value := rapid.SampledFrom(d.Values).Draw(t, d.Key); value != "" && applies {
			strategy.Fixed = append(strategy.Fixed, d.Key)
			strategy.Values = append(strategy.Values, faults.KV{Key: d.Key, Value: value})
		}
	}

	plan := strategy.Plan(sc.Harness(), rapid.Uint64Range(1, 1<<32).Draw(t, "seed"))
	if !rapid.Bool().Draw(t, "faults") {
		plan.Steps = nil
	}

	for _, kv := range strategy.Values {
		var err error
		plan, err = sc.Set(plan, kv.Key, kv.Value)
		require.NoError(t, err)
	}
	return plan
}

// checkCorrectScenarios checks a property of stalls on the scenarios that are not meant to fail.
func checkCorrectScenarios(t *testing.T, property func(*rapid.T, experiments.Scenario)) {
	if !*overloadFlag {
		t.Skip("needs -overload, which .ci/soak passes")
	}
	scenarios := slices.DeleteFunc(experiments.Scenarios(), func(sc experiments.Scenario) bool { return sc.Name == "demo/torn-page" })

	rapid.Check(t, func(t *rapid.T) {
		sc := scenarios[rapid.IntRange(0, len(scenarios)-1).Draw(t, "scenario")]
		property(t, sc)
	})
}

// A correct design breaks no check, however slow it is and however early its clients time out.
func TestOverloadIsNoStall(t *testing.T) {
	checkCorrectScenarios(t, func(t *rapid.T, sc experiments.Scenario) {
		plan := overloadedPlan(t, sc)

		r, err := sc.Run(plan, run.Options{})
		require.NoError(t, err, "%v", plan)

		worst := checkers.Worst(r.Verdicts)
		if r.Why == sim.TooMany && worst.Result == checkers.Undecided {
			// Only slow settings may explain this. Otherwise a process is looping.
			blamesSettings := func(v checkers.Verdict) bool { return strings.Contains(v.What, "used up its events") }
			require.True(t, slices.ContainsFunc(r.Verdicts, blamesSettings), "%v\n%v", worst, plan)
			return
		}
		require.True(t, r.Green(), "%v\n%v", worst, plan)
	})
}

// Each plan says in a comment how slow hardware could make it fail.
func TestSlowPlansPass(t *testing.T) {
	testtier.FullOnly(t)
	paths, err := filepath.Glob("testdata/slow/*.plan")
	require.NoError(t, err)
	require.NotEmpty(t, paths)

	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			text, err := os.ReadFile(path)
			require.NoError(t, err)

			m := measureWithOptions(t, string(text), run.Options{})
			require.True(t, m.Green(), "%v", checkers.Worst(m.Verdicts))
		})
	}
}

func TestLateHeartbeatsAreAStall(t *testing.T) {
	testtier.FullOnly(t)
	text, err := os.ReadFile("testdata/stalled/late-heartbeat.plan")
	require.NoError(t, err)

	m := measureWithOptions(t, string(text), run.Options{})
	require.Equal(t, checkers.Broken, resultOfCheck(m, "progress"))
	require.Regexp(t, `keeps? exiting|instances restarted \d+ times`, m.Stall.Unhealthy, "%v", checkers.Worst(m.Verdicts))
}

func TestRepeatedFailoverWarns(t *testing.T) {
	const plan = `tornpage plan 1
scenario mirrored/register clients=2 ops=60 think=600ms
config mirrored.failover=on cluster.beat=200ms cluster.lease=150ms
seed 1`
	m := measureWithOptions(t, plan, run.Options{})
	require.True(t, m.Green(), "%v", checkers.Worst(m.Verdicts))

	progress := slices.IndexFunc(m.Verdicts, func(v checkers.Verdict) bool { return v.Check == "progress" })
	require.Regexp(t, `instances restarted \d+ times after the faults had ended`, m.Verdicts[progress].What)
}

// Clients that the run stopped early were not idle for a whole time limit.
func TestStoppedLoopIsNamed(t *testing.T) {
	text, err := os.ReadFile("testdata/slow/short-lease.plan")
	require.NoError(t, err)

	m := measureWithOptions(t, strings.Replace(string(text), "config ", "config restart.stop-loop=on ", 1), run.Options{})
	require.Regexp(t, `operations did not run: \w+ exited on 12 consecutive starts`, m.Checks()[0].What)
}

func measureWithOptions(t *testing.T, text string, opt run.Options) *run.Traced {
	plan, err := faults.Parse(t.Name(), text)
	require.NoError(t, err)
	sc, err := experiments.Find(plan.Scenario)
	require.NoError(t, err)

	m, err := sc.Trace(plan, opt)
	require.NoError(t, err)
	return m
}

// A slow run that is cut short, during the workload or the audit, says so first.
func TestSlowRunOutOfEventsIsUndecided(t *testing.T) {
	const plan = "tornpage plan 1\nscenario local/bank ops=20\nconfig disk.profile=hdd\nseed 1\n"
	all := measureWithOptions(t, plan, run.Options{}).Events

	for _, limit := range []uint64{all * 3 / 4, all - 50} {
		first := measureWithOptions(t, plan, run.Options{MaxEvents: limit}).Checks()[0]
		require.Equal(t, checkers.Undecided, first.Result, first.What)
		require.Contains(t, first.What, "used up its events")
	}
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

	r, err := sc.Run(plan, run.Options{})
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
	params := "clients=2 ops=2 after=20" + scriptParams(t, "CREATE TABLE t (n int)", script)

	for until, want := range map[time.Duration]checkers.Result{5 * time.Second: checkers.Holds, time.Hour: checkers.Broken} {
		v := progressUnder(t, sqlscript.Workload(), params+"\nconfig pool.pages=1000", func(w *sim.World) {
			w.At(time.Second, func() { w.SetStall("db-m", "wal", true) })
			w.At(until, func() { w.SetStall("db-m", "wal", false) })
		})
		require.Equal(t, want, v.Result, "until %v: %s", until, v.What)
	}
}

// Scans keep a hard disk busy, which must not excuse the one client whose commit hangs meanwhile.
func TestPageReadsAreNoProofOfWrites(t *testing.T) {
	testtier.FullOnly(t)
	init := "CREATE TABLE t (n int); CREATE TABLE big (n int); INSERT INTO big VALUES (1)" + strings.Repeat(", (1)", 150)
	const script = "\\if :client_id = 0\n\\sleep 5 s\nINSERT INTO t VALUES (1);\n\\else\nSELECT count(*) FROM big;\n\\endif\n"
	params := "clients=8 ops=8 after=400" + scriptParams(t, init, script)
	config := "\nconfig disk.profile=hdd disk.cache=1 pool.pages=24 heap.lines=4 hints=off"

	v := progressUnder(t, sqlscript.Workload(), params+config, func(w *sim.World) {
		w.At(4*time.Second, func() { w.SetStall("db-m", "wal", true) })
		w.At(70*time.Second, func() { w.SetStall("db-m", "wal", false) })
	})
	require.Equal(t, checkers.Broken, v.Result, v.What)
	require.Contains(t, v.What, "worker 1 committed nothing")
}

func TestSleepingScriptIsNoStall(t *testing.T) {
	params := "clients=1 ops=2 timeout=60s" + scriptParams(t, "CREATE TABLE t (n int)", "SELECT pg_sleep(45);")

	v := progressUnder(t, sqlscript.Workload(), params, func(*sim.World) {})
	require.Equal(t, checkers.Holds, v.Result, v.What)
}

// Only the first run of the script sleeps. Its client loses power meanwhile, and finishes long before that statement does.
func TestAbandonedStatementIsNoLeak(t *testing.T) {
	const script = `INSERT INTO t VALUES (1);
SELECT count(*) AS n FROM t \gset
\if :n = 1
BEGIN;
INSERT INTO t VALUES (2);
SELECT pg_sleep(55);
COMMIT;
\endif
`
	params := "clients=1 ops=2 timeout=60s" + scriptParams(t, "CREATE TABLE t (n int)", script)

	m := measureWithOptions(t, "tornpage plan 1\nscenario local/sql "+params+"\nseed 1\nat 1s for 10ms power-off c1-m\n", run.Options{})
	require.True(t, m.Green(), "%v", checkers.Worst(m.Verdicts))
	require.Greater(t, m.TimeOf(m.FinalEvent), 55*time.Second)
}

func TestUntestedProgressWarns(t *testing.T) {
	v := progressUnder(t, ingest.Workload(), "clients=1 ops=2 after=0", func(*sim.World) {})
	require.True(t, v.Vacuous())
	require.Contains(t, v.String(), "no client committed")
}

// scriptParams returns the settings that make the workload sql run a script.
func scriptParams(t *testing.T, init, script string) (params string) {
	for _, file := range [][2]string{{"init", init}, {"script", script}, {"check", "SELECT true"}} {
		path := filepath.Join(t.TempDir(), file[0]+".sql")
		require.NoError(t, os.WriteFile(path, []byte(file[1]), 0o600))

		pinned, err := experiments.Set(faults.Plan{Scenario: "local/sql"}, "sql."+file[0], path)
		require.NoError(t, err)
		params += fmt.Sprintf(" %s=%s", pinned.Params[0].Key, pinned.Params[0].Value)
	}
	return params
}
