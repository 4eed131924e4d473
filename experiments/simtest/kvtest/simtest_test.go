package kvtest_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/simtest/kvtest"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

// maxLines is the length of the longest report.
const maxLines = 28

// fromShrinking matches the lines that the replay of a saved plan does not repeat.
var fromShrinking = regexp.MustCompile(`(?m)^ +(shrunk|passes|chance|nearby): .*\n?`)

// Flags for tests that need no particular number of seeds, and no minimal plan. The full tier uses the defaults.
var (
	fewSeeds = testtier.Pick("seeds=2", "seeds=")
	fewTries = testtier.Pick("shrink=100", "shrink=")
)

func TestFiles(t *testing.T) {
	testtier.FullOnly(t)
	kvtest.Run(t, scenario(files))
}

// unsynced is a disk whose directory nobody syncs.
type unsynced struct{ host.Disk }

func (unsynced) SyncDir() error { return nil }

// careless is the machine of an engine that forgets to sync the directory.
type careless struct{ host.Machine }

func (m careless) Disk(name string) host.Disk { return unsynced{m.Machine.Disk(name)} }

func run(s kvtest.Scenario) func(testing.TB) {
	return func(t testing.TB) { kvtest.Run(t, s) }
}

// A pass is one line with all that was done.
func TestPass(t *testing.T) {
	t.Chdir(t.TempDir())
	w := watch(t, "TestStore", run(scenario(files)), "seeds=12")
	require.Empty(t, w.errors)
	require.Len(t, w.logs, 1)
	require.Regexp(t, `^seeds 1 to 12: \d+s simulated in \d+\.\d\ds \(\d+x\), \d+ crash points, faults that took effect: kill, power-off, .*; hash [0-9a-f]{16}$`, w.logs[0])
	require.Equal(t, "12", w.attrs["tornpage.seeds"])
	require.True(t, strings.HasSuffix(w.logs[0], w.attrs["tornpage.hash"]))
	require.NoDirExists(t, "testdata")
	again := watch(t, "TestStore", run(scenario(files)), "seeds=12")
	require.Equal(t, w.attrs, again.attrs, "the same seeds, the same hash")
}

// A failure is told in a few lines, kept, and runs first until it is mended; then it
// stays as a test.
func TestFailureIsKept(t *testing.T) {
	t.Chdir(t.TempDir())
	broken := run(scenario(func(m host.Machine) { files(careless{m}) }))
	w := watch(t, "TestStore", broken, fewTries)
	require.Len(t, w.errors, 1)
	lines := strings.Split(w.errors[0], "\n")
	require.LessOrEqual(t, len(lines), maxLines)
	require.Regexp(t, `^TestStore seed \d+: durable broken: Key \d+ lost a write that was acknowledged to client`, lines[0])
	require.Regexp(t, `\n  check: +durable broken: put of client .* was lost`, w.errors[0])
	kept, err := filepath.Glob("testdata/tornpage/TestStore/*.plan")
	require.NoError(t, err)
	require.Len(t, kept, 1)
	require.Contains(t, w.errors[0], "replay: go test -run '^TestStore$' -tornpage.plan="+kept[0])

	// Only shrinking finds out what the failure depends on.
	lines = slices.DeleteFunc(lines, fromShrinking.MatchString)
	w.errors[0] = strings.Join(lines, "\n")
	require.Equal(t, w.errors, watch(t, "TestStore", broken).errors, "the kept plan runs first and says the same")
	require.Equal(t, w.errors, watch(t, "TestStore", broken, "plan="+kept[0]).errors)
	after, err := filepath.Glob("testdata/tornpage/TestStore/*.plan")
	require.NoError(t, err)
	require.Equal(t, kept, after)

	other := watch(t, "TestOther", broken, "plan="+kept[0])
	require.True(t, other.skipped)
	require.Empty(t, other.errors)

	fixed := watch(t, "TestStore", run(scenario(files)), fewSeeds)
	require.Empty(t, fixed.errors)
	require.Regexp(t, `failed [1-9]\d* of \d+ when saved; 0 of \d+ now$`, fixed.logs[0])
	require.Equal(t, "saved failures that pass now: 1", fixed.logs[1])
	require.Len(t, fixed.logs, 3)

	require.NoError(t, os.WriteFile(kept[0], []byte("tornpage plan 1\nscenario x\nat noon kill store\n"), 0o600))
	spoilt := watch(t, "TestStore", run(scenario(files)))
	require.Contains(t, spoilt.errors[0], "fix the plan or delete it")
}

// deaf is the machine of an engine that does not hear when a sync fails.
type deaf struct{ host.Machine }

type deafDisk struct{ host.Disk }

type deafFile struct{ host.File }

func (m deaf) Disk(name string) host.Disk { return deafDisk{m.Machine.Disk(name)} }

func (d deafDisk) Open(name string, class host.FileClass, create bool) (host.File, error) {
	f, err := d.Disk.Open(name, class, create)
	return deafFile{f}, err
}

func (f deafFile) Sync() error {
	f.File.Sync()
	return nil
}

// What is kept is small, and what the failure needs was tried.
func TestSmallPlans(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	w := watch(t, "TestStore", run(scenario(func(m host.Machine) { files(deaf{m}) })), "seed=15")
	require.Len(t, w.errors, 1)
	require.Regexp(t, `\n  cause: +"disk server/disk fail-sync`, w.errors[0])
	require.LessOrEqual(t, strings.Count(w.errors[0], "\n"), maxLines-1)
	text, err := os.ReadFile("testdata/tornpage/TestStore/15.plan")
	require.NoError(t, err)
	p, err := faults.Parse("15.plan", string(text))
	require.NoError(t, err)
	require.LessOrEqual(t, len(p.Steps), 3)
	require.Regexp(t, `^made of a plan with \d+ faults and \d+ operations$`, p.Comment[1])
}

// A failure is handed on as a page and a bundle, which runs as the plan does.
func TestReport(t *testing.T) {
	t.Chdir(t.TempDir())
	broken := run(scenario(func(m host.Machine) { files(careless{m}) }))
	w := watch(t, "TestStore", broken, "report=out", "seed=1", fewTries)
	require.Regexp(t, `\n  plan: .*, report out/TestStore-1.html$`, w.errors[0])
	page, err := os.ReadFile("out/TestStore-1.html")
	require.NoError(t, err)
	require.Contains(t, string(page), "go test -run &#39;^TestStore$&#39; -tornpage.plan=testdata/tornpage/TestStore/1.plan")
	text, err := os.ReadFile("out/TestStore-1.bundle")
	require.NoError(t, err)
	b, err := bundle.Parse("out/TestStore-1.bundle", text)
	require.NoError(t, err)
	require.Equal(t, "go test -run '^TestStore$' -tornpage.plan=x", b.Replay("x"))

	first := func(w *watched) string { line, _, _ := strings.Cut(w.errors[0], "\n"); return line }
	require.Equal(t, first(w), first(watch(t, "TestStore", broken, "plan=out/TestStore-1.bundle")))
}

// An engine that asks for more than its machine gives is told so: the failure that
// cannot be replayed is the one that costs a week.
func TestEnginesThatAreNotDeterministic(t *testing.T) {
	t.Chdir(t.TempDir())
	boots := 0
	w := watch(t, "TestStore", run(scenario(func(m host.Machine) {
		boots++ // a variable that outlives the world
		m.Mark(fmt.Sprint("boot ", boots))
		files(m)
	})), "seeds=1")
	require.Len(t, w.errors, 1)
	require.Contains(t, w.errors[0], "two runs of seed 1 differ")
	require.Regexp(t, `one run: +[0-9a-f]{16} \d+ .* store mark boot \d+`, w.errors[0])
}

// A panic is told with the engine's own functions.
func TestPanics(t *testing.T) {
	t.Chdir(t.TempDir())
	w := watch(t, "TestStore", run(scenario(func(m host.Machine) {
		if m.Boot() == 2 {
			var none []byte
			m.Logf("%d", none[3])
		}
		files(m)
	})))
	require.Len(t, w.errors, 1)
	require.Contains(t, w.errors[0], "panic broken: store (boot 2)")
	require.Contains(t, w.errors[0], "index out of range [3]")
}

// bank moves amounts between two keys and judges the sum that it reads at the end.
func bank(total uint64) kvtest.Scenario {
	s := scenario(files)
	do := s.Do
	read := func(c *kvtest.Client, k int64) (uint64, error) {
		get := checkers.Op{Kind: checkers.Get, Keys: []int64{k}}
		err := do(c, &get)
		return append(get.Results, 0)[0], err
	}
	s.Next = func(r *host.Rand, op *checkers.Op) {
		*op = checkers.Op{Kind: checkers.Other, Keys: []int64{int64(r.N(2))}, Values: []uint64{1 + r.N(9)}}
	}
	s.Last = []checkers.Op{{Kind: checkers.Other}}
	s.Do = func(c *kvtest.Client, op *checkers.Op) error {
		if len(op.Keys) > 0 {
			return do(c, &checkers.Op{Kind: checkers.Put, Keys: op.Keys, Values: op.Values})
		}
		a, err := read(c, 0)
		b, err2 := read(c, 1)
		op.Results = []uint64{a + b}
		return errors.Join(err, err2)
	}
	s.Checks = []func(*checkers.History) checkers.Verdict{func(h *checkers.History) checkers.Verdict {
		for _, op := range h.Ops {
			if op.Worker != 0 || op.Outcome != checkers.Committed {
				continue // not the last one, or asked again
			}
			if sum := op.Results[0]; sum > total {
				return checkers.Verdict{Check: "sum", Result: checkers.Broken, What: fmt.Sprintf("both hold %d, above %d", sum, total)}
			}
			return checkers.Verdict{Check: "sum", Result: checkers.Holds}
		}
		return checkers.Verdict{Check: "sum", What: "nobody read it"}
	}}
	return s
}

// Operations and checks may be the engine's own.
func TestOwnChecks(t *testing.T) {
	t.Chdir(t.TempDir())
	require.Empty(t, watch(t, "TestBank", run(bank(18)), fewSeeds).errors)
	w := watch(t, "TestBank", run(bank(2)), fewTries)
	require.Len(t, w.errors, 1)
	require.Regexp(t, `^TestBank seed \d+: sum broken: both hold \d+, above 2`, w.errors[0])
}

// Seeds vary the engine's sizes, and faults strike at its marks.
func TestSettingsAndMarks(t *testing.T) {
	testtier.FullOnly(t) // a missed mark counts only after 50 seeds
	t.Chdir(t.TempDir())
	s := scenario(func(m host.Machine) {
		m.Mark("size." + kvtest.Setting(m, "size"))
		files(m)
	})
	s.Settings = []faults.Dim{{Key: "size", Values: []string{"tiny", "large"}}}
	s.Marks = []string{"size.tiny", "size.large"}
	require.Empty(t, watch(t, "TestStore", run(s), "seeds=50").errors)
	s.Marks = []string{"size.tiny", "size.huge"}
	missed := watch(t, "TestStore", run(s), "seeds=50").errors
	require.Len(t, missed, 1)
	require.Contains(t, missed[0], "inconclusive: the required mark size.huge was reached 0 times")
	require.Empty(t, watch(t, "TestStore", run(s), "seeds=5").errors, "few seeds may miss a mark by chance")
}

func TestWrongUse(t *testing.T) {
	t.Chdir(t.TempDir())
	good := scenario(files)
	for want, f := range map[string]func(s *kvtest.Scenario){
		"a Scenario needs Do": func(s *kvtest.Scenario) { s.Do = nil },
		"needs processes":     func(s *kvtest.Scenario) { s.World.Hosts = nil },
		"give it another name": func(s *kvtest.Scenario) {
			s.World.Hosts = []sim.Host{{Name: "c1", Machine: "server", Boot: files}}
		},
		`machine "nowhere", which does not exist`: func(s *kvtest.Scenario) {
			s.World.Hosts = []sim.Host{{Name: "store", Machine: "nowhere", Boot: files}}
		},
	} {
		s := good
		f(&s)
		w := watch(t, "TestStore", run(s))
		require.Len(t, w.errors, 1)
		require.Contains(t, w.errors[0], want)
	}
	for flag, want := range map[string]string{
		"seed=x": "or a commit hash", "seeds=0": "write 200", "for=5": "write 30s or 5m", "plan=none": "no such file",
	} {
		w := watch(t, "TestStore", run(good), flag)
		require.Len(t, w.errors, 1)
		require.Contains(t, w.errors[0], want)
	}
}

func TestFlags(t *testing.T) {
	t.Chdir(t.TempDir())
	one := watch(t, "TestStore", run(scenario(files)), "seed=0x7")
	require.Regexp(t, "^seeds 7 to 7: ", one.logs[0])
	two := watch(t, "TestStore", run(scenario(files)), "seed=7", "seeds=2")
	require.Regexp(t, "^seeds 7 to 8: ", two.logs[0])
	timed := watch(t, "TestStore", run(scenario(files)), "for=300ms")
	require.Empty(t, timed.errors)
	require.Regexp(t, `^seeds 1 to \d+: `, timed.logs[0])
}

func TestClientHasOneNumber(t *testing.T) {
	t.Chdir(t.TempDir())
	w := watch(t, "TestStore", run(scenario(func(m host.Machine) { files(careless{m}) })), "shrink=0")
	require.Len(t, w.errors, 1)
	clients := regexp.MustCompile(`(?s)acknowledged to client (\d+).*broken: \w+ of client (\d+)`).FindStringSubmatch(w.errors[0])
	require.NotNil(t, clients, w.errors[0])
	require.Equal(t, clients[1], clients[2])
}

func init() { testtier.FewSeeds() }
