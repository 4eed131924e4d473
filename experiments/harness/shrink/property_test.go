package shrink

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/engine/invariant"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/userrun"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

func init() { testtier.Rapid(10) }

// toy makes runs without a world: bad says whether a plan fails, and in which
// check.
func toy(bad func(faults.Plan) checkers.Verdict) func(faults.Plan) (*run.Traced, error) {
	return func(p faults.Plan) (*run.Traced, error) {
		return &run.Traced{Result: &run.Result{Evidence: run.NoEvidence{}, Plan: p, Verdicts: []checkers.Verdict{bad(p)}}}, nil
	}
}

var green = checkers.Verdict{Check: "toy", Result: checkers.Holds}

func red(format string, args ...any) checkers.Verdict {
	return checkers.Verdict{Check: "toy", Result: checkers.Broken, What: fmt.Sprintf(format, args...)}
}

// needs is what a made-up failure needs.
type needs struct {
	ops      []op
	steps    []faults.Step
	settings []faults.KV
}

// met reports whether a plan has all of it.
func (n needs) met(p faults.Plan) bool {
	ops := loadOf(p).ops
	for _, o := range n.ops {
		if !slices.Contains(ops, o) {
			return false
		}
	}
	for _, s := range n.steps {
		if !slices.ContainsFunc(p.Steps, func(t faults.Step) bool { return t.Action == s.Action }) {
			return false
		}
	}
	for _, kv := range n.settings {
		if !slices.Contains(p.Config, kv) {
			return false
		}
	}
	return true
}

// toyScenario draws plans for a server named db. Its tests replace the runs.
func toyScenario(t require.TestingT) run.Scenario {
	sc, err := userrun.Spec{
		Name: "toy",
		World: sim.Config{
			Machines: []sim.Machine{{Name: "db-m", Disks: []sim.Disk{{Name: "wal"}, {Name: "data"}}}},
			Hosts:    []sim.Host{{Name: "db", Machine: "db-m"}},
		},
		Settings: []faults.Dim{faults.Vary("pool.pages", "4", "6"), faults.Vary("xid.batch", "4", "64")},
		Client:   func(host.Machine, time.Duration) func(*checkers.Op) error { return nil },
	}.Scenario()
	require.NoError(t, err)
	return sc
}

// some draws a few of all.
func some[T any](t *rapid.T, all []T, most int, name string) []T {
	if len(all) == 0 {
		return nil
	}
	i := rapid.SliceOfNDistinct(rapid.IntRange(0, len(all)-1), 0, min(most, len(all)), rapid.ID[int]).Draw(t, name)
	slices.Sort(i)
	out := make([]T, len(i))
	for j := range i {
		out[j] = all[i[j]]
	}
	return out
}

// A failure that needs some operations, steps and settings is cut down to them.
func TestWhatIsNeededIsFound(t *testing.T) {
	sc := toyScenario(t)
	rapid.Check(t, func(t *rapid.T) {
		p := sc.Plan(rapid.Uint64Range(1, 1000).Draw(t, "seed"))
		faulty := slices.DeleteFunc(slices.Clone(p.Steps), func(s faults.Step) bool { return s.Action == faults.Quiet{} })
		n := needs{some(t, loadOf(p).ops, 5, "ops"), some(t, faulty, 3, "steps"), some(t, p.Config, 3, "settings")}
		r, err := Shrink(sc, p, Options{Run: toy(func(p faults.Plan) checkers.Verdict {
			if n.met(p) {
				return red("as wanted")
			}
			return green
		})})
		require.NoError(t, err)
		require.True(t, n.met(r.Plan))
		require.ElementsMatch(t, n.ops, loadOf(r.Plan).ops)
		require.Zero(t, loadOf(r.Plan).after)
		require.ElementsMatch(t, n.settings, slices.DeleteFunc(r.Plan.Config, func(kv faults.KV) bool {
			return slices.Contains(run.Sizing, kv.Key)
		}))
		require.LessOrEqual(t, len(r.Plan.Steps), len(n.steps))
	})
}

// Whatever decides: the result fails, no part of it can be left out, and the
// same plan gives the same result.
func TestNothingCanBeLeftOut(t *testing.T) {
	sc := toyScenario(t)
	rapid.Check(t, func(t *rapid.T) {
		p := sc.Plan(rapid.Uint64Range(1, 1000).Draw(t, "seed"))
		salt := rapid.Uint64().Draw(t, "salt")
		trace := toy(func(q faults.Plan) checkers.Verdict {
			// Neither monotone nor smooth: half of all plans fail.
			if textOf(q) == textOf(p) || hash(textOf(q), salt)%2 == 0 {
				return red("by chance")
			}
			return green
		})
		r, err := Shrink(sc, p, Options{Run: trace})
		require.NoError(t, err)
		require.Equal(t, checkers.Broken, r.Traced.Breach().Result)
		again, err := Shrink(sc, p, Options{Run: trace})
		require.NoError(t, err)
		require.Equal(t, textOf(r.Plan), textOf(again.Plan))
		require.Equal(t, r.Tries, again.Tries)
	})
}

func hash(text string, salt uint64) uint64 {
	for _, b := range []byte(text) {
		salt = (salt ^ uint64(b)) * 0x100000001b3
	}
	return salt >> 20
}

// No more runs than allowed.
func TestTriesAreBounded(t *testing.T) {
	sc := toyScenario(t)
	rapid.Check(t, func(t *rapid.T) {
		most := rapid.IntRange(1, 300).Draw(t, "tries")
		runs := 0
		r, err := Shrink(sc, sc.Plan(7), Options{Tries: most, Run: toy(func(p faults.Plan) checkers.Verdict {
			runs++
			if runs == 1 || len(loadOf(p).ops)%7 < 5 {
				return red("often")
			}
			return green
		})})
		require.NoError(t, err)
		require.Equal(t, runs, r.Tries)
		require.LessOrEqual(t, runs, most+1, "the last run comes on top")
	})
}

// What fails otherwise is no smaller version of a failure: another check, one
// that cannot decide, another rule, or what is beyond the budget.
func TestOtherFailuresAreNone(t *testing.T) {
	sc := toyScenario(t)
	p := sc.Plan(1)
	p.Steps = []faults.Step{{Trigger: faults.At(time.Millisecond), For: time.Millisecond, Action: faults.Kill{Host: "db"}}}
	for _, other := range []checkers.Verdict{
		{Check: "else", Result: checkers.Broken}, {Check: "toy", Result: checkers.Undecided},
	} {
		r, err := Shrink(sc, p, Options{Run: toy(func(q faults.Plan) checkers.Verdict {
			if len(loadOf(q).ops) > 20 {
				return red("many")
			}
			return other
		})})
		require.NoError(t, err)
		require.Equal(t, 21, r.Last.Operations)
	}
}

// A panic goes on breaking the same rule, or coming from the same function.
func TestOtherPanicsAreNone(t *testing.T) {
	testtier.FullOnly(t)
	sc := toyScenario(t)
	rule := func(name string) *sim.Failure { return &sim.Failure{Value: &invariant.Violation{Rule: name}} }
	in := func(function string) *sim.Failure {
		return &sim.Failure{Value: "index out of range", Stack: "tornpage/engine/" + function + "(0x1)\n"}
	}
	for _, c := range [][2]*sim.Failure{{rule("L3"), rule("L4")}, {in("heap.a"), in("heap.b")}} {
		r, err := Shrink(sc, sc.Plan(1), Options{Run: func(p faults.Plan) (*run.Traced, error) {
			m, which := &run.Traced{Result: &run.Result{Evidence: run.NoEvidence{}, Plan: p}}, 1
			if len(loadOf(p).ops) > 20 {
				which = 0
			}
			m.Failure = c[which]
			return m, nil
		}})
		require.NoError(t, err)
		require.Equal(t, 21, r.Last.Operations)
		require.Same(t, c[0], r.Traced.Failure)
	}
}

// There is nothing to shrink where nothing fails.
func TestGreenPlan(t *testing.T) {
	sc := toyScenario(t)
	_, err := Shrink(sc, sc.Plan(1), Options{Run: toy(func(faults.Plan) checkers.Verdict { return green })})
	require.ErrorContains(t, err, "nothing to shrink")
}
