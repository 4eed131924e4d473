package kvtest_test

import (
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/internal/testtier"
)

// storageFlaws are the flaws of flawedStore that break a check.
var storageFlaws = []string{
	"torn-first-boot", "rename-not-synced", "remove-before-rename", "torn-tail-refused", "answer-before-sync", "failed-sync-aborts",
}

// edited is an unrelated change to an engine: it starts later, and writes a file of its own first.
func edited(s kvtest.Scenario) kvtest.Scenario {
	boot := s.World.Hosts[0].Boot
	s.World.Hosts = slices.Clone(s.World.Hosts)
	s.World.Hosts[0].Boot = func(m host.Machine) {
		m.Sleep(300 * time.Microsecond)
		version := store{m: m, d: m.Disk("disk")}
		version.write("version", []byte("2"))
		boot(m)
	}
	return s
}

// saveFailure runs a broken engine in a new folder, and returns the file and the text of the saved plan.
func saveFailure(t *testing.T, s kvtest.Scenario, flags ...string) (file, text string) {
	t.Helper()
	t.Chdir(t.TempDir())
	w := watch(t, "TestStore", run(s), flags...)
	require.Len(t, w.errors, 1)

	file = w.attrs["tornpage.plan"]
	content, err := os.ReadFile(file)
	require.NoError(t, err)
	return file, string(content)
}

// logWarnings sets -v for a test. Without it, warnings go to standard error.
func logWarnings(t *testing.T) {
	before := flag.Lookup("test.v").Value.String()
	t.Cleanup(func() { flag.Set("test.v", before) })
	flag.Set("test.v", "true")
}

func TestSavedFailureOutlastsAnUnrelatedEdit(t *testing.T) {
	testtier.FullOnly(t)
	logWarnings(t)
	hidden := 0 // failures that the saved schedule alone would have missed
	for _, flaw := range storageFlaws {
		t.Run(flaw, func(t *testing.T) {
			file, text := saveFailure(t, flawedStore(flaw), "strategy=")
			broken, fixed := run(edited(flawedStore(flaw))), run(edited(flawedStore("none")))

			w := watch(t, "TestStore", broken, "plan="+file, "shrink=0")
			require.Len(t, w.errors, 1, "%s%s", text, w.logs)
			hash := regexp.MustCompile(`hash (\w+)`).FindStringSubmatch(w.errors[0])[1]
			require.NotContains(t, text, hash, "the schedule must have moved")
			if alone := watch(t, "TestStore", broken, "plan="+file, "shrink=0", "nearby=0"); len(alone.errors) == 0 {
				hidden++
				require.Regexp(t, `failed \d+ of \d+ when saved; [1-9]\d* of \d+ now`, w.errors[0])
				t.Log(regexp.MustCompile(`failed .* now.*`).FindString(w.errors[0]))

				again := watch(t, "TestStore", broken, "plan="+w.attrs["tornpage.plan"], "shrink=0", "nearby=0")
				require.Equal(t, w.attrs, again.attrs, "the nearby schedule replays")
			}

			w = watch(t, "TestStore", fixed, "plan="+file)
			require.Empty(t, w.errors)
			require.Regexp(t, `failed [1-9]\d* of \d+ when saved; 0 of \d+ now`, strings.Join(w.logs, "\n"))

			after, err := os.ReadFile(file)
			require.NoError(t, err)
			require.Equal(t, text, string(after))
		})
	}
	t.Logf("the edit hides %d failures from their saved schedules", hidden)
	require.Positive(t, hidden)
}

func TestCommentsSelectNearbySchedules(t *testing.T) {
	logWarnings(t)
	const failed = "# expect: durable broken\n# hash: 0123456789abcdef\n"
	correct, broken := scenario(files), scenario(func(m host.Machine) { files(careless{m}) })
	for name, c := range map[string]struct {
		scenario               kvtest.Scenario
		comments, nearby, want string
		fails                  bool
	}{
		"written by hand":    {broken, "", "", `^x.plan passes$`, false},
		"asked for":          {broken, "", "30", `failed [1-9]\d* of 30 now`, true},
		"turned off":         {broken, failed, "0", `^x.plan passes$`, false},
		"old plan":           {broken, failed, "", `failed [1-9]\d* of 20 now \(the plan records no earlier rate\)`, true},
		"old plan, fixed":    {correct, failed, "", `failed 0 of 500 now`, false},
		"frequent failure":   {correct, failed + "# nearby: failed 9 of 20\n", "", `failed 9 of 20 when saved; 0 of 20 now\n`, false},
		"rare failure":       {correct, failed + "# nearby: failed 5 of 50\n", "", `; 0 of 90 now\n`, false},
		"too few runs":       {correct, failed + "# nearby: failed 5 of 50\n", "3", `0 of 3 now; WARNING`, false},
		"never failed":       {correct, failed + "# nearby: failed 0 of 50\n", "", `0 of 50 when saved, so they cannot confirm a fix and did not run`, false},
		"never failed, run":  {correct, failed + "# nearby: failed 0 of 50\n", "3", `0 of 3 now$`, false},
		"another check":      {broken, "# expect: panic broken\n", "", `failed 0 of 20 now .*, and \d+ failed another check`, true},
		"impossible rate":    {correct, failed + "# nearby: failed 9 of 2\n", "", `x.plan: comment .* fix the plan`, true},
		"impossible request": {correct, failed, "-1", `is no number of runs`, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			plan := "tornpage plan 1\n" + c.comments + "scenario TestStore clients=1 ops=1 after=0 writes=40\nseed 1\n"
			require.NoError(t, os.WriteFile("x.plan", []byte(plan), 0o600))

			w := watch(t, "TestStore", run(c.scenario), "plan=x.plan", "nearby="+c.nearby)
			require.Equal(t, c.fails, len(w.errors) > 0, "%s", w.errors)
			require.Regexp(t, "(?m)"+c.want, strings.Join(append(w.logs, w.errors...), "\n"))
		})
	}
}

// If only a check has changed, the saved schedule itself shows the fix.
func TestSameHashNeedsNoNearbySchedules(t *testing.T) {
	file, _ := saveFailure(t, bank(2), "shrink=10")
	w := watch(t, "TestStore", run(bank(18)), "plan="+file)
	require.Empty(t, w.errors)
	require.NotContains(t, strings.Join(w.logs, "\n"), "nearby")
}
