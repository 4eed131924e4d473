package isolation_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/experiments/dbrun/runner"
	localdesign "tornpage/experiments/design/local"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	workload "tornpage/experiments/workload/isolation"
	"tornpage/faults"
)

const appendCalm = `tornpage plan 1
scenario local/isolation clients=8 keys=12 ops=500 think=5ms
config value.bytes=200 heap.lines=8
seed 3
at 899ms for 100us pause db
at 900ms quiet
`

// appended runs a plan and returns what its clients saw.
func appended(t *testing.T, text string) (h *isolation.History) {
	p, err := faults.Parse("plan", text)
	require.NoError(t, err)
	w := workload.Workload()
	w.New = func(env *scenario.Env) (scenario.Driver, error) {
		d, err := workload.Workload().New(env)
		h = workload.Transactions(d)
		return d, err
	}
	sc := onLocal(t, w)
	r, err := sc.Run(p, run.Options{})
	require.NoError(t, err)
	require.True(t, r.Green(), "%v", r.Verdicts)
	return h
}

// TestAppendsMeet: a run has transactions of both levels that see each other's
// work, refuse each other and are taken back, and all that the check knows.
func TestAppendsMeet(t *testing.T) {
	h := appended(t, appendCalm)
	type seen struct {
		level   isolation.Level
		outcome checkers.Outcome
	}
	txns, ops := map[seen]int{}, map[isolation.Kind]int{}
	locked, same := 0, 0
	for _, x := range h.Txns {
		txns[seen{x.Level, x.Outcome}]++
		for _, o := range x.Ops {
			ops[o.Kind]++
			if o.Locked {
				locked++
			}
			if o.Same {
				same++
			}
		}
	}
	for _, level := range []isolation.Level{isolation.ReadCommitted, isolation.RepeatableRead} {
		require.Greater(t, txns[seen{level, checkers.Committed}], 100, "%v", txns)
		require.Positive(t, txns[seen{level, checkers.Aborted}], "%v", txns)
	}
	for k := isolation.Read; k <= isolation.Append; k++ {
		require.Greater(t, ops[k], 50, "%v", ops)
	}
	require.Greater(t, locked, 50)
	require.Greater(t, same, 50)

	// The transactions were not serializable, which nobody promised them.
	asked := isolation.History{Txns: slices.Clone(h.Txns)}
	for i := range asked.Txns {
		asked.Txns[i].Level = isolation.Serializable
	}
	require.Equal(t, checkers.Broken, isolation.Check(&asked, isolation.Options{Order: isolation.RealTime}).Result)

	// Somebody's append is gone from the last read.
	last := h.Txns[len(h.Txns)-1]
	i := slices.IndexFunc(last.Ops, func(o isolation.Op) bool { return len(o.List) > 2 })
	last.Ops[i].List = slices.Delete(slices.Clone(last.Ops[i].List), 1, 2)
	v := isolation.Check(h, isolation.Options{Order: isolation.RealTime})
	require.Equal(t, checkers.Broken, v.Result)
	require.Contains(t, v.Ops, last.ID)
}

// onLocal composes a workload with the local design. Package experiments would link every other design too.
func onLocal(t testing.TB, w scenario.Workload) runner.Scenario {
	catalog, design := runner.NewCatalog(), localdesign.Design()
	catalog.Accept(w.Settings)
	catalog.AddDesign(design)

	sc, err := catalog.Compose(design.Name+"/"+w.Name, design, w)
	require.NoError(t, err)
	catalog.Find = func(string) (runner.Scenario, error) { return sc, nil }
	return sc
}
