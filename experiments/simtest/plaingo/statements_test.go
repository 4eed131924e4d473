//go:build linux && (amd64 || arm64)

package plaingo_test

import (
	"os"
	"regexp"
	"testing"

	"tornpage/experiments/simtest/plaingo"
	"tornpage/internal/testtier"
)

// Each plan was saved when the race of testdata/racy was at line 16, where a delay is now harmless.
func TestDelayFollowsItsStatement(t *testing.T) {
	const lost = `has lost its statement: cannot find .*`
	for statement, want := range map[string]string{
		`1 of 1 for "last.Store(n)" in main.main`:  `waits for 100ms before main.go:15.*custom broken`,
		`2 of 3 for "last.Store(n)" in main.main`:  `waits for 100ms before main.go:15.*custom broken`,
		`1 of 1 for "last.Store(n)" in main.serve`: lost + `delays move to main.go:15 and main\n.*custom broken`,
		`1 of 1 for "last.Store(m)" in main.main`:  lost + `delays move to main.main.*custom broken.*nearby schedules failed [1-9]`,
		`1 of 1 for "last.Store(m)" in main.T.f`:   lost + `delays move to main\n.*custom broken.*nearby schedules failed [1-9]`,
	} {
		removeSavedPlans(t)
		comments := "# expect: custom broken\n# statement: store main.go:16 is match " + statement
		replay(t, racyCounter(), "ops=40 think=4ms timeout=1s\n"+comments+"\nconfig disk.profile=fast\nat 10ms delay store main.go:16 100ms", "(?s)"+want)
	}
}

// A server and its upgrade may both have the statement.
func TestStatementThatIsNamedTwiceIsDelayedOnce(t *testing.T) {
	const comment = "\n# statement: store main.go:16 is match 1 of 1 for \"last.Store(n)\" in main.main"
	replay(t, racyCounter(), "ops=40 think=4ms timeout=1s"+comment+comment+"\nconfig disk.profile=fast\nat 10ms delay store main.go:16 100ms", `\(2 steps\)`)
}

func TestPlanWithoutItsStatementIsNotGreen(t *testing.T) {
	setFlag(t, "tornpage.nearby", "2")
	for comment, want := range map[string]string{
		`# statement: store main.go:1 is match 1 of 1 for "mu.RLock()" in main.get`: `"mu.RLock\(\)" in main.get \(it was at main.go:1\)`,
		"# saved by an earlier release":                                             `one at main.go:1,`,
	} {
		plan := "ops=4\n# expect: linear broken\n" + comment + "\nconfig disk.profile=fast\nat 1ms delay store main.go:1 1ms"
		replay(t, scenario(plaingo.Server{Package: "./testdata/store"}), plan,
			`(?s)cannot find `+want+`.*warning: \S+ passes, and nearby schedules failed 0 of 2 now[^\n]*\n(what happened[^\n]*\n(  [^\n]*\n)*)?the test took`)
	}
}

// The count of the step is outdated, and the comment says which call is meant.
func TestFaultFollowsItsCall(t *testing.T) {
	const comment = `# statement: 1 rename.ends on store is call 3 of "must(os.Rename(\"new\", r.PathValue(\"key\")))" in main.put`
	s := scenario(plaingo.Server{Package: "./testdata/store", Args: []string{"-syncdir=false"}})
	replay(t, s, "ops=20 writes=100\n"+comment+"\nconfig fs.unsynced=lost\nafter 1 rename.ends on store for 1ms power-off store-m",
		`call: the fault "after 3 rename.ends on store" strikes in main.put at main.go:41`)
}

func TestSavedPlanNamesItsStatements(t *testing.T) {
	onlySeed1(t)
	setFlag(t, "tornpage.shrink", "150")
	setFlag(t, "test.v", "true")
	removeSavedPlans(t)
	requireOutput(t, racyCounter(), `(?s)^seed 1 has failed: custom broken: [^\n]*two clients got.*nearby: +failed [1-9]\d* of [1-9]\d .*the test took`)

	plan, _ := os.ReadFile("testdata/tornpage/" + t.Name() + "/1.plan")
	if want := `# statement: store main.go:1\S+ is match 1 of 1 for "last.(Store|Load)\(n?\)" in main.main before ".*"\n`; !regexp.MustCompile(want).Match(plan) {
		t.Errorf("want a match of %s in\n%s", want, plan)
	}
}

// shrinkPlan shrinks a plan for a moment, and requires that the plan which this saves matches a regular expression.
func shrinkPlan(t *testing.T, s plaingo.Scenario, plan, want string) {
	testtier.FullOnly(t)
	if !simulated() {
		file := t.TempDir() + "/test.plan"
		if err := os.WriteFile(file, []byte("tornpage plan 1\nseed 1\nscenario "+t.Name()+" clients=2 "+plan+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		setFlag(t, "tornpage.plan", file)
		setFlag(t, "tornpage.shrink", "1ms")
		setFlag(t, "tornpage.nearby", "0")
		removeSavedPlans(t)
	}
	requireOutput(t, s, "broken")

	if saved, _ := os.ReadFile("testdata/tornpage/" + t.Name() + "/1.plan"); !regexp.MustCompile(want).Match(saved) {
		t.Errorf("want a match of %s in\n%.2000s", want, saved)
	}
}

func TestSavedPlanNamesItsCall(t *testing.T) {
	s := scenario(plaingo.Server{Package: "./testdata/store", Args: []string{"-syncdir=false"}})
	shrinkPlan(t, s, "ops=20 writes=100\nconfig fs.unsynced=lost\nafter 3 rename.ends on store for 1ms power-off store-m\nat 1s quiet",
		`# statement: 3 rename.ends on store is call 3 of "must\(os.Rename.*" in main.put \(call 3 with the stack "main.put"\)\n`)
}

// removesFirst loses a key if it is killed between its unlink and its rename.
func removesFirst() plaingo.Scenario {
	return scenario(plaingo.Server{Package: "./testdata/unsynced", Args: []string{"-flaw=removes-first"}})
}

func TestCrashIsTriedAtOtherCalls(t *testing.T) {
	removeSavedPlans(t)
	for statement, want := range map[string]string{
		`"must(os.RemoveAll(r.PathValue(\"key\")))" in main.put`: ``, // its first call is harmless
		`"os.Remove(name)" in main.put`:                          `has lost its statement.*`,
		`"os.Remove(name)" in main.save`:                         `has lost its statement.*`,
	} {
		comments := "# expect: durable broken\n# statement: 999 unlink.ends on store is call 1 of " + statement
		replay(t, removesFirst(), "ops=16 keys=1 only=1:0-7 writes=100 after=0\n"+comments+"\nconfig load.verify=on\nafter 999 unlink.ends on store for 1ms kill store",
			`(?s)`+want+`durable broken.*fails with a fault at another call`)
	}
}

// The helper syncFile also runs at the start, which the saved rank of 2 does not count.
func TestFaultFollowsItsStack(t *testing.T) {
	const comment = `# statement: 2 sync.ends on store is call 2 of "must(f.Sync())" in main.syncFile (call 2 with the stack "main.syncFile, from main.put")`
	s := scenario(plaingo.Server{Package: "./testdata/store", Args: []string{"-syncdir=false"}})
	replay(t, s, "ops=20 writes=100\n"+comment+"\nconfig fs.unsynced=lost\nafter 2 sync.ends on store for 1ms power-off store-m",
		`call: the fault "after 3 sync.ends on store"`)
}

// Without a quiet step the time limits begin at the horizon, but a fault still strikes at a later call.
func TestSavedPlanNamesALateCall(t *testing.T) {
	shrinkPlan(t, removesFirst(), "ops=16 keys=1 only=1:0-7 writes=100 after=0 horizon=1ms\nconfig load.verify=on\nafter 7 unlink.ends on store for 1ms kill store",
		`# statement: \d unlink.ends on store is call \d of "must\(os.RemoveAll`)
}

func TestShrinkingTiesACrashToItsCall(t *testing.T) {
	shrinkPlan(t, removesFirst(), "ops=16 keys=1 only=1:0-7 writes=100 after=0\nconfig load.verify=on\nafter 3 unlink.ends for 1ms kill store\nat 1s quiet",
		`# statement: \d unlink.ends on store is call \d of "must\(os.RemoveAll`)
}
