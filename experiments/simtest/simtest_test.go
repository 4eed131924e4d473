package simtest_test

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/design/local"
	"tornpage/experiments/simtest"
	"tornpage/experiments/workload/register"
	"tornpage/internal/testtier"
)

func init() { testtier.FewSeeds() }

// recorder keeps what a test says and whether it fails, instead of failing the real test.
type recorder struct {
	testing.TB
	log    string
	failed bool
}

func (r *recorder) Name() string                    { return "TestTornPage" }
func (r *recorder) Logf(format string, args ...any) { r.log += fmt.Sprintf(format, args...) + "\n" }
func (r *recorder) Error(args ...any)               { r.Errorf("%s", fmt.Sprint(args...)) }

func (r *recorder) Errorf(format string, args ...any) {
	r.Logf(format, args...)
	r.failed = true
}

func (r *recorder) Fatalf(format string, args ...any) {
	r.Errorf(format, args...)
	runtime.Goexit()
}

// record runs a test under some -tornpage flags, such as "seeds=3".
func record(t *testing.T, flags string, test func(testing.TB)) *recorder {
	for _, name := range []string{"seed", "seeds", "for", "plan", "shrink", "nearby", "strategy", "shard", "report"} {
		f := flag.Lookup("tornpage." + name).Value
		defer func(old string) { require.NoError(t, f.Set(old)) }(f.String())
		require.NoError(t, f.Set(""))
	}
	for setting := range strings.FieldsSeq(flags) {
		name, value, _ := strings.Cut(setting, "=")
		require.NoError(t, flag.Set("tornpage."+name, value))
	}

	r := &recorder{TB: t}
	var running sync.WaitGroup
	running.Go(func() { test(r) }) // Fatalf ends its goroutine
	running.Wait()
	return r
}

func builtin(t *testing.T, flags, name string, options ...simtest.Option) *recorder {
	return record(t, flags, func(t testing.TB) { simtest.Builtin(t, name, options...) })
}

func (r *recorder) requirePass(t *testing.T, text string) {
	t.Helper()
	require.False(t, r.failed, r.log)
	require.Contains(t, r.log, text)
}

func (r *recorder) requireFailure(t *testing.T, text string) {
	t.Helper()
	require.True(t, r.failed, r.log)
	require.Contains(t, r.log, text)
}

func savedPlan(t *testing.T) (file, text string) {
	files, err := filepath.Glob("testdata/tornpage/TestTornPage/*.plan")
	require.NoError(t, err)
	require.Len(t, files, 1)
	contents, err := os.ReadFile(files[0])
	require.NoError(t, err)
	return files[0], string(contents)
}

var (
	noImages = simtest.Set("full_page_writes", "off")
	powerCut = simtest.Faults("at 100ms for 10ms power-off db-m")
)

func TestBuiltin(t *testing.T) {
	t.Chdir(t.TempDir())
	builtin(t, "seeds=3", "local/register").requirePass(t, "seeds 1 to 3: ")
	builtin(t, "", "local/nothing").requireFailure(t, "local/register")
}

func TestDefaultSeeds(t *testing.T) {
	t.Chdir(t.TempDir())

	// Fifty of these seeds have more events than end a test of cheaper ones.
	const steps = "at 100ms for 10ms power-off db-m"
	builtin(t, "", "local/register", simtest.Faults(steps)).requirePass(t, "seeds 1 to 50: ")
}

func TestMisspelledNames(t *testing.T) {
	for want, option := range map[string]simtest.Option{
		`did you mean "full_page_writes"`: simtest.Set("full_page_write", "off"),
		`did you mean "db-m"`:             simtest.Faults("at 1ms power-off dbm"),
		`did you mean "power-off"`:        simtest.Faults("at 1ms poweroff db-m"),
		`did you mean "checkpoint.begun"`: simtest.Faults("after 1 checkpoint.begn kill db"),
		`did you mean "pages"`:            simtest.Expect("page"),
		`give settings with Set`:          simtest.Faults("config fpw=off"),
	} {
		builtin(t, "", "local/register", option).requireFailure(t, want)
	}
}

// TestManual follows docs/testing.md from the failure to its fix.
func TestManual(t *testing.T) {
	text, err := os.ReadFile("../../docs/testing.md")
	require.NoError(t, err)
	page := strings.ReplaceAll(string(text), "\r", "")
	var source []byte
	for _, file := range []string{"faults_test.go", "app_bugs_test.go"} {
		code, err := os.ReadFile(file)
		require.NoError(t, err)
		source = append(source, code...)
	}
	blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(page, -1)
	for _, block := range blocks[1:] {
		assert.Contains(t, strings.Join(strings.Fields(string(source)), " "), strings.Join(strings.Fields(block[1]), " "))
	}

	testtier.FullOnly(t)
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	t.Chdir(t.TempDir())
	failure := builtin(t, "", "local/register", noImages, powerCut)
	failure.requireFailure(t, "-tornpage.shell")
	compareExcerpt(t, filepath.Join(root, "docs/testing.md"), failure.log)
	compareExcerpt(t, filepath.Join(root, "README.md"), failure.log)

	// The saved plan fails until the test's setting changes or goes.
	builtin(t, "seeds=1 shrink=0", "local/register", noImages, powerCut).requireFailure(t, "this is a saved failure")
	builtin(t, "seeds=1 shrink=0", "local/register", noImages, simtest.Set("disk.sector", "8192"), powerCut).requireFailure(t, "broken")
	builtin(t, "seeds=1", "local/register", simtest.Set("fpw", "on"), powerCut).requirePass(t, "0 of 20 now")
	builtin(t, "seeds=1 nearby=0", "local/register", powerCut).requirePass(t, "seeds 1 to 1")
}

var rewrite = flag.Bool("rewrite", false, "store the present numbers in the manual's excerpts of a failure")

// compareExcerpt checks that a page quotes the log of TestTornPage. Three dots stand for text that it leaves out.
func compareExcerpt(t *testing.T, file, log string) {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	page := strings.ReplaceAll(string(text), "\r", "")
	_, excerpt, _ := strings.Cut(page, "--- FAIL: TestTornPage\n")
	excerpt, _, _ = strings.Cut(excerpt, "```")

	number := regexp.MustCompile(`\d+`)
	parts := strings.Split(excerpt, "...")
	for i, part := range parts {
		pattern := number.ReplaceAllString(regexp.QuoteMeta(strings.Join(strings.Fields(part), " ")), `(\d+)`)
		found := regexp.MustCompile(pattern).FindStringSubmatch(strings.Join(strings.Fields(log), " "))
		require.NotNil(t, found, "%s quotes %q, but the log is:\n%s", file, part, log)

		parts[i] = number.ReplaceAllStringFunc(part, func(string) string {
			found = found[1:]
			return found[0]
		})
	}

	fresh := strings.Join(parts, "...")
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(strings.Replace(page, excerpt, fresh, 1)), 0o644))
		return
	}
	assert.Equal(t, fresh, excerpt, "%s is stale; run .ci/refresh", file)
}

func TestSetInGeneratedPlans(t *testing.T) {
	t.Chdir(t.TempDir())
	builtin(t, "seeds=20 shrink=0", "local/register", noImages, simtest.Set("clients", "1")).requireFailure(t, "broken")
	_, plan := savedPlan(t)
	assert.Contains(t, plan, "fpw=off")
	assert.Contains(t, plan, " clients=1 ")
}

func TestExpect(t *testing.T) {
	t.Chdir(t.TempDir())
	builtin(t, "seeds=4", "local/register", powerCut, simtest.Expect("pages")).requireFailure(t, "no seed broke the check pages")
	builtin(t, "seeds=8", "local/register", noImages, powerCut, simtest.Expect("dirty")).requireFailure(t, "no seed broke the check dirty")

	refuse := simtest.Check(func(simtest.Result) error { return errors.New("too slow") })
	builtin(t, "", "local/register", noImages, powerCut, simtest.Expect("pages"), refuse).requireFailure(t, "too slow")
	builtin(t, "", "local/register", powerCut, simtest.Expect("condition"), refuse).requirePass(t, "failed as expected")
	assert.NoDirExists(t, "testdata")
}

func TestStepWithoutEffect(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, step := range []string{"after 100000 wal.flushed on db kill db", "at 50ms for 10ms cut c1 -> c2"} {
		r := builtin(t, "seeds=2", "local/register", powerCut, simtest.Faults(step))
		r.requireFailure(t, "step 2 ("+step+") took no effect")
	}
}

func TestPlanUnderManySeeds(t *testing.T) {
	t.Chdir(t.TempDir())
	const plan = "tornpage plan 1\nscenario local/register\nconfig fpw=off\nseed 2\nat 100ms for 10ms power-off db-m\n"
	require.NoError(t, os.WriteFile("cut.plan", []byte(plan), 0o644))

	builtin(t, "plan=cut.plan", "local/register").requirePass(t, "cut.plan")
	for _, flags := range []string{"seeds=20", "for=1h", "seed=6", "shard=1/2 seeds=40"} {
		builtin(t, "plan=cut.plan shrink=0 "+flags, "local/register").requireFailure(t, "seed 6: ")
	}
	builtin(t, "plan=cut.plan seeds=5", "local/register", simtest.Set("fpw", "on")).requirePass(t, "seeds 2 to 6")
}

func TestConditionIsShrunkAndReplayed(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	faults := simtest.Faults("at 20ms for 5ms pause c1\nat 100ms for 300ms pause db")
	stallsUnder := func(limit time.Duration) simtest.Option {
		return simtest.Check(func(r simtest.Result) error {
			if r.LongestStall > limit {
				return fmt.Errorf("commits stalled for %v", r.LongestStall)
			}
			return nil
		})
	}

	builtin(t, "", "local/register", faults, stallsUnder(200*time.Millisecond)).requireFailure(t, "commits stalled for")
	file, plan := savedPlan(t)
	assert.Contains(t, plan, "pause db")
	assert.NotContains(t, plan, "pause c1")

	builtin(t, "plan="+file, "local/register", faults, stallsUnder(200*time.Millisecond)).requireFailure(t, "commits stalled for")
	builtin(t, "seeds=1", "local/register", faults, stallsUnder(2*time.Second)).requirePass(t, "seeds 1 to 1")
}

// A plan with one write would break this condition under any setting, so a fix could never pass it.
func TestShrinkingKeepsTheWorkloadOfARatio(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	smallWAL := simtest.Check(func(r simtest.Result) error {
		if r.WALBytesPerCommit > 300 {
			return fmt.Errorf("%.0f bytes of WAL per transaction", r.WALBytesPerCommit)
		}
		return nil
	})
	builtin(t, "seeds=2", "local/register", powerCut, smallWAL).requireFailure(t, "bytes of WAL per transaction")

	noTears := []simtest.Option{noImages, simtest.Set("disk.sector", "8192"), simtest.Set("kill.torn-writes", "off")}
	builtin(t, "seeds=2", "local/register", append(noTears, powerCut, smallWAL)...).requirePass(t, "seeds 1 to 2")
}

func TestResult(t *testing.T) {
	t.Chdir(t.TempDir())
	var r simtest.Result
	keep := simtest.Check(func(result simtest.Result) error {
		r = result
		return nil
	})

	builtin(t, "seed=3", "local/register", simtest.Set("ops", "200"), simtest.Faults("at 100ms for 300ms pause db"), keep).requirePass(t, "")
	assert.EqualValues(t, 3, r.Seed)
	assert.GreaterOrEqual(t, r.Commits+r.Reads+r.Aborted+r.Unknown, 200)
	assert.InDelta(t, 300*time.Millisecond, r.LongestStall, float64(50*time.Millisecond))
	assert.Less(t, r.MedianCommit, 5*time.Millisecond)
	assert.Positive(t, r.FullPageImages)

	// Loading a thousand accounts writes more WAL than these few transfers.
	builtin(t, "seed=3", "local/bank", simtest.Set("keys", "1000"), simtest.Set("ops", "4"), simtest.Faults(), keep).requirePass(t, "")
	assert.InDelta(t, float64(r.WALBytes)/float64(r.Commits), r.WALBytesPerCommit, r.WALBytesPerCommit/4)
	assert.Zero(t, r.LongestStall)
}

func TestOptionsOfOwnDesign(t *testing.T) {
	t.Chdir(t.TempDir())
	design := local.Design()
	design.Name = "mine"
	sc, err := experiments.Compose(design, register.Workload())
	require.NoError(t, err)

	r := record(t, "", func(t testing.TB) { simtest.RunScenario(t, sc, noImages, powerCut, simtest.Expect("pages")) })
	r.requirePass(t, "mine/register seed")
}
