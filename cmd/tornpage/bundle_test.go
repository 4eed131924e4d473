package main

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/deploy"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/replay/inspect"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

// lostBundle keeps the text of lost.bundle for the following tests.
var lostBundle string

// handed writes lost.bundle, which a run that loses something left.
func handed(t *testing.T) *bundle.Bundle {
	t.Helper()
	t.Chdir(t.TempDir())
	plan := lost(t)
	if lostBundle == "" {
		lostBundle, _ = expectExit(t, app.ExitClean, "export "+plan+" --to bundle")
	}
	writeText(t, "lost.bundle", lostBundle)
	return reread(t, "lost.bundle")
}

func reread(t *testing.T, file string) *bundle.Bundle {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	b, err := bundle.Parse(file, text)
	require.NoError(t, err)
	return b
}

func put(t *testing.T, file string, b *bundle.Bundle) {
	t.Helper()
	require.NoError(t, os.WriteFile(file, b.Text(), 0o600))
}

// What an on-call engineer does with a file: read it, see it happen, look closer.
func TestBundleIsShown(t *testing.T) {
	b := handed(t)
	stdout, stderr, code := call("show", "lost.bundle")
	require.Equal(t, app.ExitClean, code, stderr)
	require.True(t, strings.HasPrefix(stdout, b.Title()[:60]), stdout)
	require.Contains(t, stdout, "\n  replay: tornpage replay lost.bundle\n")
	require.Contains(t, stdout, "lost-sync=100%")
	require.Contains(t, stderr, "tornpage show lost.bundle --html report.html")

	all, _, _ := call("show", "lost.bundle", "--all")
	require.Greater(t, len(all), len(stdout))
	require.Contains(t, strings.Join(strings.Fields(all), " "), strings.Join(strings.Fields(b.Log[len(b.Log)-1]), " "))
	text, _, _ := call("show", "lost.bundle", "--json")
	var j runs.ShownJSON
	require.NoError(t, json.Unmarshal([]byte(text), &j))
	require.Equal(t, b.Worst().Check, j.Verdicts[0].Check)

	_, stderr, code = call("show", "lost.plan")
	require.Equal(t, app.ExitUsage, code)
	require.Contains(t, stderr, "tornpage export lost.plan --to bundle")
	_, stderr, code = call("show", "lost.bundle", "--html", "report.html")
	require.Equal(t, app.ExitClean, code, stderr)
	page, err := os.ReadFile("report.html")
	require.NoError(t, err)
	require.Contains(t, string(page), "tornpage replay lost.bundle")
}

func TestBundleIsReplayed(t *testing.T) {
	b := handed(t)
	stdout, stderr, code := call("replay", "lost.bundle")
	require.Equal(t, app.ExitViolation, code)
	require.Regexp(t, `^REPRODUCED: lost.bundle: expected \w+ broken, found \w+ broken \(hash equal\)\n`, stdout)
	require.Regexp(t, `next: tornpage replay lost.bundle --until \d+ --shell`, stderr)

	// The same from other code, whose run was another one.
	sc, err := experiments.Find(b.Plan.Scenario)
	require.NoError(t, err)
	other, _, err := bundle.Record(sc.Harness(), b.Plan.WithSteps(b.Plan.Steps[:1]))
	require.NoError(t, err)
	b.Course = other.Course
	put(t, "other.bundle", b)
	stdout, _, code = call("replay", "other.bundle")
	require.Equal(t, app.ExitViolation, code)
	require.Regexp(t, `^REPRODUCED: .* \(hash differs: the code or plan changed since the recording\)\n  first difference from the recording: event \d+: was `, stdout)
	stdout, _, _ = call("replay", "other.bundle", "--json")
	var j runs.RunJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &j))
	require.Equal(t, "REPRODUCED", j.Answer)
	require.NotZero(t, j.Diverged.Event)
}

// A failure that is gone is fixed, or only hidden: then other seeds still show it.
func TestFixedOrHidden(t *testing.T) {
	testtier.FullOnly(t)
	b := handed(t)
	mended := *b
	mended.Plan = b.Plan.WithSteps(nil)
	put(t, "mended.bundle", &mended)
	stdout, _, code := call("replay", "mended.bundle")
	require.Equal(t, app.ExitClean, code)
	require.Regexp(t, `^FIXED: mended.bundle: expected \w+ broken, found holds \(hash differs`, stdout)
	require.Regexp(t, `first difference from the recording: event \d+: `, stdout)
	require.Contains(t, stdout, "likely cause: the code changed (recorded: no commit known, ")

	hidden := *b
	for hidden.Plan.Seed = 100; ; hidden.Plan.Seed++ { // a seed with which the lying disk does no harm
		m, err := experiments.Trace(hidden.Plan, run.Options{})
		require.NoError(t, err)
		if m.Worst().Green() {
			break
		}
		require.Less(t, hidden.Plan.Seed, uint64(200))
	}
	put(t, "hidden.bundle", &hidden)
	stdout, stderr, code := call("replay", "hidden.bundle")
	require.Equal(t, app.ExitViolation, code)
	require.Regexp(t, `^DIVERGED at event \d+: hidden.bundle: expected `, stdout)
	file := regexp.MustCompile(`not fixed: (\S+) fails check ` + b.Worst().Check).FindStringSubmatch(stdout)
	require.NotNil(t, file, stdout)
	require.Contains(t, stderr, "next: tornpage replay "+file[1])
	stdout, _, code = call("replay", file[1])
	require.Equal(t, app.ExitViolation, code)
	require.Regexp(t, `^REPRODUCED`, stdout)
}

// About one seed in ten fails this plan, and a million events are only eight of its runs.
func TestLongPlanGetsEnoughNearbySchedules(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	const plan = `tornpage plan 1
# expect: progress broken
# hash: 0000000000000001
scenario local/register clients=4 ops=8000
config fpw=off pool.pages=256 disk.sector=4096 checkpoint.records=400
seed 400
`
	require.NoError(t, os.WriteFile("long.plan", []byte(hiddenFailure(t, plan)), 0o600))
	stdout, _, code := call("replay", "long.plan")
	require.Equal(t, app.ExitViolation, code)
	require.Regexp(t, `^DIVERGED`, stdout)
}

// No seed fails this plan, because its one operation is over before the disk begins to lie. More operations do.
func TestOtherSeedsAloneDoNotShowAFix(t *testing.T) {
	t.Chdir(t.TempDir())
	const plan = `tornpage plan 1
# expect: durable broken
# hash: 0000000000000001
scenario local/register clients=1 ops=1 writes=100 after=0
seed 1
at 90ms for 1s disk db-m/wal lost-sync
at 500ms for 1ms power-off db-m
`
	require.NoError(t, os.WriteFile("short.plan", []byte(plan), 0o600))
	stdout, _, code := call("replay", "short.plan", "--json")
	require.Equal(t, app.ExitViolation, code)

	var j runs.RunJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &j))
	require.Equal(t, "DIVERGED", j.Answer)
	require.Positive(t, j.Nearby.Failed)
	require.FileExists(t, j.Nearby.PlanFile)
}

// Nothing repeats a run on real machines. That its twin passes says nothing.
func TestBundleOfRealMachines(t *testing.T) {
	b := handed(t)
	d := &deploy.Deployed{Plan: b.Plan.WithSteps(nil), History: b.History, Log: []string{"1ms db killed"},
		Verdicts: []checkers.Verdict{{Check: "pages", Result: checkers.Holds}, {Check: "durable", Result: checkers.Broken, What: "op 3 is gone"}},
		Tails:    map[string]string{"db": "panic: x\n\t/home/somebody/engine/x.go:12 +0x1\n"}}
	put(t, "real.bundle", runs.BundleOfDeployed(d))
	b = reread(t, "real.bundle")
	require.True(t, b.Real())
	require.Equal(t, []string{"db panic: x", "db  x.go:12 +0x1", "1ms db killed"}, b.Log)
	stdout, _, code := call("show", "real.bundle")
	require.Equal(t, app.ExitClean, code)
	require.Contains(t, stdout, "recorded on real processes")
	stdout, stderr, code := call("replay", "real.bundle")
	require.Equal(t, app.ExitUnknown, code)
	require.Contains(t, stdout, "real.bundle: expected durable broken on real processes, which cannot be replayed exactly; in simulation: holds\n")
	require.Contains(t, stderr, " --real")
	_, _, code = call("export", "real.bundle", "--to", "shiviz")
	require.Equal(t, app.ExitUsage, code)
	_, _, code = call("export", "real.bundle", "--to", "csv")
	require.Equal(t, app.ExitClean, code)
}

// A planted bug has to be compiled: without a checkout the answer is not known,
// and without the bug it is another run.
func TestBundleWithPlantedBug(t *testing.T) {
	b := handed(t)
	b.Edit = "bug mine\nedit engine/local/writer.go\n<<<<\nx\n====\n>>>>\n"
	put(t, "planted.bundle", b)
	_, stderr, code := call("replay", "planted.bundle", "--source", ".")
	require.Equal(t, app.ExitUnknown, code)
	require.Contains(t, stderr, "the bundle has the planted bug mine, which must be compiled: ")
	require.Contains(t, stderr, "run it without the bug, with --plain")
	stdout, _, code := call("replay", "planted.bundle", "--plain")
	require.Equal(t, app.ExitViolation, code, "this one needs no bug to fail")
	require.Contains(t, stdout, "REPRODUCED: ")
	stdout, _, _ = call("show", "planted.bundle")
	require.Contains(t, stdout, "\nplanted bug mine\n")
}

func TestUntil(t *testing.T) {
	b := handed(t)
	at := fmt.Sprint(runs.ShownAt(b.Worst(), b.History, b.Course.Events))
	stdout, stderr, code := call("replay", "lost.bundle", "--until", at, "--page", "16384/0", "--log-records", "0/8200", "--files")
	require.Equal(t, app.ExitClean, code, stderr)
	require.Contains(t, stdout, "active faults: disk db-m/wal lost-sync=100%\n")
	require.Contains(t, stdout, "rel 16384 block 0, as it was in memory after its last WAL-logged change")
	require.Regexp(t, "durable +Heap/", stdout)
	require.Contains(t, stdout, "\ndb-m/data/control ")
	require.Contains(t, stderr, "dlv debug ./cmd/tornpage -- replay lost.bundle --break "+at)
	stdout, _, _ = call("replay", "lost.bundle", "--until", at, "--json", "--files")
	var j inspect.MomentJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &j))
	require.Equal(t, at, fmt.Sprint(j.Event))
	require.Equal(t, "db", j.Processes[0].Name)
	require.NotEmpty(t, j.Files)

	for _, args := range [][]string{{"--until", "99999999"}, {"--files"}, {"--until", "3", "--page", "x"}, {"--until", "3", "--log-records", "7"}, {"--break", "99999999"}} {
		_, _, code = call(append([]string{"replay", "lost.bundle"}, args...)...)
		require.Equal(t, app.ExitUsage, code, "%v", args)
	}
}

func TestExport(t *testing.T) {
	handed(t)
	for form, want := range map[string]string{
		"md": "\n## The plan\n", "perfetto": `"traceEvents":[`, "shiviz": "(?<clock>{.*})\n\n", "porcupine": "<html", "csv": "op,client,", "bundle": "tornpage bundle 1",
	} {
		stdout, stderr, code := call("export", "lost.bundle", "--to", form)
		require.Equal(t, app.ExitClean, code, stderr)
		require.Contains(t, stdout, want, form)
		again, _, code := call("export", "lost.bundle", "--to", form, "--out", "x")
		require.Equal(t, app.ExitClean, code)
		require.Empty(t, again)
		text, err := os.ReadFile("x")
		require.NoError(t, err)
		require.Equal(t, stdout, string(text), "the same bytes each time")
	}
	_, stderr, code := call("export", "lost.bundle", "--to", "pdf")
	require.Equal(t, app.ExitUsage, code)
	require.Contains(t, stderr, "expected one of md, perfetto, shiviz, porcupine, csv, bundle")
}

func TestDiff(t *testing.T) {
	b := handed(t)
	stdout, _, code := call("diff", "lost.bundle", "lost.plan")
	require.Equal(t, app.ExitClean, code)
	require.Regexp(t, `^the runs are equal: [\d,]+ events, hash [0-9a-f]{16}\n$`, stdout)

	other := *b
	other.Plan = b.Plan.WithSteps(b.Plan.Steps[:2])
	var err error
	other.Plan, err = experiments.Set(other.Plan, "after", "2")
	require.NoError(t, err)
	sc, err := experiments.Find(b.Plan.Scenario)
	require.NoError(t, err)
	x, _, err := bundle.Record(sc.Harness(), other.Plan)
	require.NoError(t, err)
	put(t, "other.bundle", x)
	stdout, _, code = call("diff", "lost.bundle", "other.bundle")
	require.Equal(t, app.ExitClean, code)
	require.Regexp(t, `(?m)^after +- +2$`, stdout)
	require.Contains(t, stdout, "only in lost.bundle: at 401ms boot db-m\n")
	require.Regexp(t, `event [\d,]+ is the first that differs\n  both  \d+ `, stdout)

	// One plan with two runs: the recorded one is of other code.
	x.Plan = b.Plan
	put(t, "other.bundle", x)
	stdout, stderr, code := call("diff", "lost.bundle", "other.bundle", "--json")
	require.Equal(t, app.ExitDiverged, code)
	require.Contains(t, stderr, "the same plan gave different runs")
	var j runs.DiffJSON
	require.NoError(t, json.Unmarshal([]byte(stdout), &j))
	require.NotZero(t, j.Event)
	require.NotEqual(t, j.After[0], j.After[1])
}

func TestSweep(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	args := []string{"sweep", testScenario, "--strategy", "swarm", "--no-faults", "--set", "ops=30", "--set", "clients=2", "--from", "200", "--every", "10", "--to", "250"}
	stdout, _, code := call(args...)
	require.Equal(t, app.ExitClean, code)
	require.Contains(t, stdout, "power of db-m cut after each of 6 events, in 12 runs: all checks passed\n")

	// Without full-page images, and without checksums to see it, pages stay torn.
	args = append(args, "--set", "fpw=off", "--set", "checksums=off", "--set", "checkpoint.records=20")
	var stderr string
	seed := reseed.Seed(t, 1, func(seed uint64) bool {
		stdout, stderr, code = call(append(args, "--seed", fmt.Sprint(seed))...)
		require.LessOrEqual(t, code, app.ExitViolation, stdout+stderr)
		return code == app.ExitViolation
	})
	args = append(args, "--seed", fmt.Sprint(seed))
	require.Contains(t, stdout, "share of power cuts that fail a check, by position in the run\n")
	file := regexp.MustCompile(`next: tornpage replay (\S+)`).FindStringSubmatch(stderr)
	require.NotNil(t, file)
	stdout, _, code = call("replay", file[1])
	require.Equal(t, app.ExitViolation, code)
	require.Contains(t, stdout, "REPRODUCED: ")
	one, _, _ := call(append(args, "--json", "-j", "1")...)
	two, _, _ := call(append(args, "--json", "-j", "2")...)
	require.Equal(t, one, two)

	_, _, code = call("sweep", testScenario, "--machine", "nobody")
	require.Equal(t, app.ExitUsage, code)
	_, _, code = call("sweep", testScenario, "--from", "5", "--to", "4")
	require.Equal(t, app.ExitUsage, code)
}

func TestSweepOfUndecidedRuns(t *testing.T) {
	testtier.FullOnly(t)
	writeRegisterPlan(t, "seed 1\nafter 3 db.opened for 90s pause db\n") // only after a power cut, and in the final audit

	stdout, _ := expectExit(t, app.ExitUnknown, "sweep run.plan --from 200 --to 200")
	require.Contains(t, stdout, "checks were undecided after 1 event\n")
}
