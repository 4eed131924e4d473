package isolation

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

func newDriver(keys int64) *driver {
	return &driver{Integrity: session.Integrity{Env: &scenario.Env{Settings: &scenario.Settings{Keys: keys, Value: 60}, Recorder: &scenario.Recorder{}}}}
}

// Transactions exposes a driver's history to the tests that run a scenario.
func Transactions(d scenario.Driver) *isolation.History { return &d.(*driver).hist }

// TestAppendsKnowTheirRows: whatever of a row is not as its writer made it, is
// a finding.
func TestAppendsKnowTheirRows(t *testing.T) {
	l := newDriver(12)
	good := func(id int64, list ...uint64) []row.Value {
		head, body, pad := l.columns(list)
		return []row.Value{row.NewInt8(id), row.NewInt8(head), row.NewText(body), row.NewText(pad)}
	}
	for _, list := range [][]uint64{nil, {7}, {7, 9, 1 << 40}} {
		id, got := l.elements(good(4, list...))
		require.EqualValues(t, 4, id)
		require.Equal(t, list, got)
	}
	require.Empty(t, l.Findings)
	bad := [][]row.Value{nil, good(12, 7), good(4, 7)[:3]}
	for column, v := range map[int]row.Value{cellHead: row.NewInt8(8), cellBody: row.NewText("7 x"), cellPad: row.NewText("?")} {
		b := good(4, 7)
		b[column] = v
		bad = append(bad, b)
	}
	for i, b := range bad {
		l.elements(b)
		require.Len(t, l.Findings, i+1, "%v", b)
	}
}

func TestMergeTakesOutcomesFromOperations(t *testing.T) {
	const read = "T2 s1 repeatable-read r0=[1000,2000] pending 5.."
	logs := []scenario.ProcessLog{{
		History: &checkers.History{Ops: []checkers.Op{{ID: 1, Outcome: checkers.Committed, Return: 2}}},
		Notes:   map[string][]string{noteKind: {"T1 s1 read-committed a0=1000 pending 1..", read}},
	}, {
		History: &checkers.History{
			Ops:   []checkers.Op{{ID: 1, Outcome: checkers.Pending}, {ID: 2, Outcome: checkers.Committed, Return: 6}},
			Boots: []checkers.Boot{{Host: "db", Boot: 2, OpenedAt: 4}},
		},
		Notes: map[string][]string{noteKind: {"T1 s1 r0=[]! a0=2000 pending 3..", read}},
	}}
	h, boots, err := mergeTransactions(logs)
	require.NoError(t, err)
	v := check(h, boots)
	require.Equal(t, `tornpage transactions 1
T1 s1 read-committed a0=1000 committed 1..2
T2 s2 r0=[]! a0=2000 pending 3..4
T3 s2 repeatable-read r0=[1000,2000] committed 5..6
`, h.String())
	require.Equal(t, checkers.Broken, v.Result)
	require.Equal(t, []int64{2, 1}, v.Ops)
	logs[0].Notes[noteKind][0] = "T1 s1 r0=["
	_, _, err = mergeTransactions(logs)
	require.Error(t, err)
}

func TestCompareAsOf(t *testing.T) {
	h, err := isolation.Parse(`tornpage transactions 1
T1 s1 a0=1 w1=2 committed 1..2
T2 s2 a0=3 w1=4 unknown 3..
T3 s1 a0=5 w1=6 committed 5..6
`)
	require.NoError(t, err)
	l := newDriver(2)
	l.hist, l.Env.Recorder.History.Ops = *h, []checkers.Op{{ID: 1, Token: 10}, {ID: 2}, {ID: 3, Token: 30}}
	type rows = map[int64][]uint64
	require.NoError(t, l.compareAsOf(rows{0: {1}, 1: {2}}, 20))
	require.NoError(t, l.compareAsOf(rows{0: {1, 3}, 1: {4}}, 20))
	require.NoError(t, l.compareAsOf(rows{0: {1, 3, 5}, 1: {6}}, 30))
	require.EqualError(t, l.compareAsOf(rows{0: {1, 5}, 1: {2}}, 20), "row 0 holds [1 5], want [1]")
	require.EqualError(t, l.compareAsOf(rows{0: {1, 5}, 1: {2}}, 30), "row 1 holds [2], want [6]")
	require.EqualError(t, l.compareAsOf(rows{0: {1}}, 20), "row 1 is missing")
}
