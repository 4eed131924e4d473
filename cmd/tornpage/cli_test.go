package main

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/commands"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/cmd/tornpage/internal/selftest"
	"tornpage/experiments"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

// asCommand makes the test binary the command itself, for what starts it again.
const asCommand = "TORNPAGE_TEST_AS_COMMAND"

func TestMain(m *testing.M) {
	if os.Getenv(asCommand) != "" {
		main()
	}
	os.Exit(m.Run())
}

// call runs a command line in this process, in which each command takes two
// seconds of wall time.
func call(args ...string) (stdout, stderr string, code int) {
	var out, err bytes.Buffer
	var calls time.Duration
	a := &app.App{Out: &out, Err: &err, Env: func(string) string { return "" }, Now: func() time.Time {
		calls++
		return time.Unix(0, 0).Add(calls * 2 * time.Second)
	}}
	code = commands.Execute(context.Background(), a, args)
	return out.String(), err.String(), code
}

// scenarios is the list of all of them, which grows.
var scenarios = regexp.MustCompile(`(designs|workloads): .*`)

// Conversations with the command line. "file NAME" writes a file, "tornpage
// ARGS" runs a command; "first-line" leaves out the numbers that are the
// engine's business. Lines of standard error begin with "!".
func TestCommandLine(t *testing.T) {
	root, err := filepath.Abs("testdata/cli")
	require.NoError(t, err)
	datadriven.Walk(t, root, func(t *testing.T, path string) {
		t.Chdir(t.TempDir())
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "file":
				name := d.CmdArgs[0].Key
				require.NoError(t, os.WriteFile(name, []byte(d.Input+"\n"), 0o600))
				return ""
			case "tornpage":
				return conversation(d)
			}
			d.Fatalf(t, "unknown command %q", d.Cmd)
			return ""
		})
	})
}

func conversation(d *datadriven.TestData) string {
	var b strings.Builder
	stdout, stderr, code := call(strings.Fields(d.Input)...)
	if d.HasArg("first-line") {
		stdout, _, _ = strings.Cut(stdout, "\n")
		stdout += "\n"
	}
	b.WriteString(stdout)
	for _, l := range strings.SplitAfter(stderr, "\n") {
		if l != "" {
			b.WriteString("! " + l)
		}
	}
	dir, _ := os.Getwd()
	return scenarios.ReplaceAllString(strings.ReplaceAll(b.String(), dir+string(filepath.Separator), "$PWD/"), "$1: ...") + fmt.Sprintf("exit %d\n", code)
}

const testScenario = "local/register"

func TestRunOneSeed(t *testing.T) {
	t.Chdir(t.TempDir())
	args := []string{"run", testScenario, "--seed", "0x7", "--set", "ops=40", "--no-faults", "-v"}
	stdout, stderr, code := call(args...)
	require.Equal(t, app.ExitClean, code, stderr)
	require.Contains(t, stdout, "local/register, seed 7")
	require.Contains(t, stdout, "simulated in 2s")
	require.Regexp(t, `^PASSED: all \d+ checks hold\n`, stdout)
	require.NotContains(t, stdout, "wal.flushed")
	withMarks, _, _ := call(append(args, "--marks")...)
	require.Regexp(t, `wal.flushed \d+`, withMarks)
	require.Contains(t, stderr, "next: tornpage run local/register --seeds 1000 --set ops=40 --no-faults\n")
	again, _, _ := call(args...)
	require.Equal(t, stdout, again)
	_, err := os.Stat("failures")
	require.ErrorIs(t, err, os.ErrNotExist, "a clean run writes nothing")
}

func TestLogAndTrace(t *testing.T) {
	t.Chdir(t.TempDir())
	stdout, stderr, code := call("run", testScenario, "--set", "ops=20", "--log", "--trace", "events", "--json")
	require.Equal(t, app.ExitClean, code)
	require.Contains(t, stderr, " db ")
	var run runs.RunJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &run))
	text, err := os.ReadFile("events")
	require.NoError(t, err)
	require.Equal(t, run.Events, uint64(bytes.Count(text, []byte("\n"))))
	require.Contains(t, string(text), " db-m loses power\n")

	_, stderr, code = call("run", testScenario, "--trace", "no/such/directory/x")
	require.Equal(t, app.ExitUnknown, code)
	require.Contains(t, stderr, "choose another file with --trace")
}

// lying is beyond every budget: the disk of the log acknowledges syncs that it
// does not do.
const lying = "tornpage plan 1\nscenario local/register clients=2 keys=6 ops=60\nseed 0\n" +
	"at 20ms for 800ms disk db-m/wal lost-sync\nat 400ms power-off db-m\nat 401ms boot db-m\n"

// lost writes the plan of a run that loses what it acknowledged.
func lost(t *testing.T) string {
	t.Helper()
	writeText(t, "lost.plan", reseed.Plan(t, lying, func(plan string) bool { return breaks(t, plan, "durable") }))
	return "lost.plan"
}

func TestReplay(t *testing.T) {
	t.Chdir(t.TempDir())
	file := lost(t)
	stdout, _, code := call("replay", file)
	require.Equal(t, app.ExitViolation, code)
	require.Contains(t, stdout, "lost.plan: ")
	require.Contains(t, stdout, "replay: tornpage replay lost.plan")

	m := traceOf(t, fileText(t, file))
	write := func(name string, p faults.Plan) {
		require.NoError(t, os.WriteFile(name, []byte(faults.Print(p)), 0o600))
	}

	write("saved.plan", m.Expecting())
	stdout, stderr, code := call("replay", "saved.plan")
	require.Equal(t, app.ExitViolation, code)
	require.Regexp(t, `^REPRODUCED: saved.plan: expected (\w+) broken, found (\w+) broken \(hash equal\)\n`, stdout)
	require.Contains(t, stderr, "next: tornpage replay saved.plan --log --trace trace.txt")

	other := m.Expecting()
	other.Comment = []string{"expect: views undecided"}
	write("other.plan", other)
	stdout, _, code = call("replay", "other.plan", "--json")
	require.Equal(t, app.ExitViolation, code)
	var run runs.RunJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &run))
	require.Equal(t, "DIFFERENT", run.Answer)
	require.Equal(t, "views undecided", run.Expected)
}

func TestReplayOfAFixedPlan(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	failed := traceOf(t, fileText(t, lost(t)))
	writeText(t, "fixed.plan", faults.Print(failed.Expecting().WithSteps(nil)))

	stdout, _ := expectExit(t, app.ExitClean, "replay fixed.plan")
	require.Regexp(t, `^FIXED: fixed.plan: expected \w+ broken, found holds \(hash differs: the code or plan changed`, stdout)
}

// A hunt that finds something explains it, saves the plan, and the plan
// replays it.
func TestHunt(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	args := []string{"run", testScenario, "--seeds", "20", "--set", "fpw=off", "--set", "checksums=off", "--out", "bad", "--csv", "rows.csv"}
	stdout, stderr, code := call(args...)
	require.Equal(t, app.ExitViolation, code, stdout+stderr)
	lines := strings.Split(stdout, "\n")
	require.Regexp(t, `^local/register: 20 seeds from 1, .*broken in \d+ seeds?.*: .* simulated in 2s .* crash points?, .* fault kinds took effect, .* hash [0-9a-f]{16}$`, lines[0])
	match := regexp.MustCompile(`replay: tornpage replay (bad/local-register-\d+\.plan)`).FindStringSubmatch(stdout)
	require.NotNil(t, match, stdout)
	replayed, _, code := call("replay", match[1])
	require.Equal(t, app.ExitViolation, code)
	require.True(t, strings.HasPrefix(replayed, "REPRODUCED: "), replayed)
	require.Contains(t, replayed, "(hash equal)")

	rows, err := os.ReadFile("rows.csv")
	require.NoError(t, err)
	table, err := csv.NewReader(bytes.NewReader(rows)).ReadAll()
	require.NoError(t, err)
	require.Len(t, table, 21)
	require.Equal(t, search.Columns(), table[0])

	again, _, _ := call(append(args, "-j", "3")...)
	require.Equal(t, stdout, again, "how many worlds run at a time changes nothing")
	rows2, err := os.ReadFile("rows.csv")
	require.NoError(t, err)
	require.Equal(t, string(rows), string(rows2))
}

func TestHuntThatIsClean(t *testing.T) {
	t.Chdir(t.TempDir())
	stdout, stderr, code := call("run", testScenario, "--seeds", "3", "--set", "ops=30", "--json")
	require.Equal(t, app.ExitClean, code, stdout+stderr)
	var hunt runs.HuntJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &hunt))
	require.Equal(t, uint64(3), hunt.Seeds)
	require.Equal(t, "holds", hunt.Result)
	require.Empty(t, hunt.Failures)
	stdout, stderr, code = call("run", testScenario, "--seeds", "3", "--set", "ops=30", "--no-faults")
	require.Equal(t, app.ExitClean, code)
	require.Contains(t, stdout, "3 seeds from 1, clean: ")
	require.Contains(t, stderr, "next: tornpage hunt local/register --seed 4 --seeds 3 --set ops=30 --no-faults")
}

// list names every setting, with the default that holds when a plan is silent.
func TestListIsComplete(t *testing.T) {
	testtier.FullOnly(t)
	checked := map[string]bool{}
	for _, sc := range experiments.Scenarios() {
		silent, err := experiments.Catalog().SettingsOf(faults.Plan{Scenario: sc.Name})
		require.NoError(t, err)
		params, config := experiments.Catalog().Keys()
		require.NotEmpty(t, params)
		require.NotEmpty(t, config)
		stdout, _, code := call("list", sc.Name, "--all")
		require.Equal(t, app.ExitClean, code)
		require.Contains(t, stdout, sc.About)
		for _, set := range sc.Settings() {
			require.NotEmpty(t, set.Help, set.Key)
			require.Contains(t, stdout, set.Key)
			if !checked[set.Key] {
				checked[set.Key] = true
				p, err := experiments.Set(faults.Plan{Scenario: sc.Name}, set.Key, set.Default)
				require.NoError(t, err)
				s, err := experiments.Catalog().SettingsOf(p)
				require.NoError(t, err)
				require.Equal(t, silent, s, "the default of %s", set.Key)
			}
		}
		require.Equal(t, strings.HasPrefix(sc.Name, "remote/"), strings.Contains(stdout, "remote.window"), sc.Name)
	}
	stdout, _, _ := call("list")
	for _, sc := range experiments.Scenarios() {
		require.Contains(t, stdout, sc.Design().Name)
		require.Contains(t, stdout, sc.Workload().Name)
	}
	require.Less(t, strings.Count(stdout, "\n"), 100, "an overview fits two screens")
	stdout, _, _ = call("list", "--json")
	var all struct{ Scenarios []runs.ScenarioJSON }
	require.NoError(t, json.Unmarshal([]byte(stdout), &all))
	require.Len(t, all.Scenarios, len(experiments.Scenarios()))
}

func TestDeterminismOfThisBinary(t *testing.T) {
	t.Setenv(asCommand, "1")
	stdout, stderr, code := call("determinism", testScenario, "--same-binary", "--seeds", "2")
	require.Equal(t, app.ExitClean, code, stdout+stderr)
	require.Equal(t, 1, strings.Count(stdout, " reference"))
	require.Equal(t, 3, strings.Count(stdout, " equal"), stdout)
}

func TestDeterminismWithoutSource(t *testing.T) {
	for _, flag := range []string{"--src", "--source"} {
		dir := t.TempDir()
		_, stderr, code := call("determinism", testScenario, flag, dir)
		require.Equal(t, app.ExitUnknown, code)
		require.Contains(t, stderr, "is not in a checkout of tornpage")
	}
}

// Two programs that give other hashes: the answer names seed and event of the
// first difference, and both sides. One that fails, or does not begin, is told
// apart from one that differs.
func TestDivergence(t *testing.T) {
	t.Chdir(t.TempDir())
	script := func(name, hash, line string) string {
		text := "#!/bin/sh\ncase $1 in hashes) echo 7 1 " + hash + ";; events) echo '" + line + "';; esac\n"
		require.NoError(t, os.WriteFile(name, []byte(text), 0o700))
		return name
	}
	trialOf := func(name, path string) *selftest.Trial {
		x := &selftest.Trial{Variant: name}
		x.Run(t.Context(), path, nil, testScenario, 7, 1)
		return x
	}
	one := trialOf("one", "./"+script("one", "00000000000000aa", "aa 1 0s db boot"))
	two := trialOf("two", "./"+script("two", "00000000000000bb", "bb 1 0s db kill"))
	none := trialOf("none", "./missing")
	require.NoError(t, os.WriteFile("bad", []byte("#!/bin/sh\necho data race >&2\nexit 66\n"), 0o700))
	bad := trialOf("bad", "./bad")

	require.Equal(t, app.ExitClean, selftest.CompareTrials(testScenario, []*selftest.Trial{one, trialOf("same", "./one")}))
	require.Equal(t, app.ExitUnknown, selftest.CompareTrials(testScenario, []*selftest.Trial{one, none}))
	require.Equal(t, "not run", none.Result)
	require.Equal(t, app.ExitUnknown, selftest.CompareTrials(testScenario, []*selftest.Trial{one, bad}))
	require.Equal(t, "failed", bad.Result)
	require.Contains(t, bad.Detail, "data race")
	require.Equal(t, app.ExitDiverged, selftest.CompareTrials(testScenario, []*selftest.Trial{one, two, none}))
	require.Equal(t, "seed 7, event 1 is the first that differs\n  before        (no event)\n"+
		"  one           aa 1 0s db boot\n  two           bb 1 0s db kill", two.Detail)
}

func TestColour(t *testing.T) {
	env := map[string]string{}
	a := &app.App{OutTTY: true, Env: func(k string) string { return env[k] }}
	require.Equal(t, "\x1b[31mx\x1b[0m", a.Paint(app.Red, "x"))
	a.NoColor = true
	require.Equal(t, "x", a.Paint(app.Red, "x"))
	a.NoColor, env["NO_COLOR"] = false, "1"
	require.Equal(t, "x", a.Paint(app.Red, "x"))
	env["NO_COLOR"], a.OutTTY = "", false
	require.Equal(t, "x", a.Paint(app.Red, "x"))
}

func TestWords(t *testing.T) {
	require.Equal(t, "1,234,567", format.Count(1234567))
	require.Equal(t, "999", format.Count(999))
	require.Equal(t, "1 seed", format.Plural(1, "seed"))
	require.Equal(t, "1,000 seeds", format.Plural(1000, "seed"))
	require.Equal(t, "3m36s", format.Duration(216*time.Second+123*time.Millisecond))
	require.Equal(t, "1.05s", format.Duration(1049*time.Millisecond))
	require.Equal(t, "2,000x", app.SpeedUp(4000*time.Second, 2*time.Second))
	require.Equal(t, "1.5x", app.SpeedUp(3*time.Second, 2*time.Second))
	require.Equal(t, "?x", app.SpeedUp(time.Second, 0))
	require.Equal(t, "none", format.WrapList(nil))
}

// Progress is for terminals, and waits.
func TestProgressWaits(t *testing.T) {
	var err bytes.Buffer
	a := &app.App{Err: &err, ErrTTY: true}
	step, done := a.Progress(3, testScenario)
	step()
	step()
	done()
	require.Empty(t, err.String())
}

// The load by wait event: a table for people, numbers for machines.
func TestLoadByWaitEvent(t *testing.T) {
	args := []string{"run", "local/register", "--strategy", "swarm", "--seed", "7", "--load", "--load-every", "500ms"}
	out, _, code := call(args...)
	require.Zero(t, code)
	require.Contains(t, out, "load of db: average active sessions by wait event")
	require.Regexp(t, `(?m)^ +from +active +`, out)
	require.Regexp(t, `(?m)^50\dms +\d+\.\d\d`, out)

	out, _, code = call(append(args, "--json")...)
	require.Zero(t, code)
	var j runs.RunJSON
	require.NoError(t, json.Unmarshal([]byte(out), &j))
	require.Greater(t, len(j.Load), 2)
	require.Zero(t, j.Load[0].FromNS)
	require.Equal(t, j.VirtualNS, j.Load[len(j.Load)-1].ToNS)
	require.Greater(t, j.Load[0].Active["IO:WALSync"], 0.0)
	require.NotContains(t, j.Load[0].Active, "Timeout:Sleep", "idle tasks are not counted")
}
