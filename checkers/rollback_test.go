package checkers

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/page"
)

func TestCheckRows(t *testing.T) {
	write := func(token page.LSN, values ...uint64) Op {
		return Op{Kind: MultiPut, Keys: []int64{1, 2}, Values: values, Token: token, Outcome: Committed}
	}
	read := func(token page.LSN, values ...uint64) Op {
		return Op{Kind: MultiGet, Keys: []int64{1, 2}, Results: values, Token: token, Outcome: Committed}
	}
	saved, lost, unknown := write(1, 1, 2), write(11, 3, 4), write(0, 5, 6)
	unknown.Outcome = Unknown
	for name, c := range map[string]struct {
		ops            []Op
		linear, atomic Result
	}{
		"a suffix is lost":             {[]Op{saved, lost, read(12, 3, 4), read(21, 1, 2)}, Holds, Holds},
		"a lost write returns":         {[]Op{saved, lost, read(21, 3, 4)}, Broken, Broken},
		"a saved write is lost":        {[]Op{saved, read(21, 0, 0)}, Broken, Broken},
		"a stale read in a lost epoch": {[]Op{saved, lost, read(12, 1, 2)}, Broken, Broken},
		"half a transaction":           {[]Op{saved, unknown, read(21, 5, 2)}, Holds, Broken},
	} {
		for i := range c.ops {
			op, n := &c.ops[i], int64(i+1)
			op.ID, op.Client, op.Call, op.Return = n, i+1, 2*n, 2*n+1
		}
		var checker Checker
		got := checker.CheckRows(&History{Ops: c.ops}, Rollbacks{{From: 10, Until: 20}})
		require.Equal(t, []Result{c.linear, c.atomic}, []Result{got[0].Result, got[1].Result}, "%s: %v", name, got)
		if Worst(got).Green() {
			require.EqualValues(t, len(c.ops), checker.PorcupineOps(), name)
		}
	}
}

func TestLedgerAcrossRollbacks(t *testing.T) {
	check := func(journal ...int64) Result {
		l := Ledger{
			Transfers: []Transfer{{ID: 1, Outcome: Committed, Token: 1}, {ID: 2, Outcome: Committed, Token: 11}},
			Audits:    []Audit{{LSN: 21, Whole: true, Journal: journal, Call: 5, Return: 6}},
		}
		return l.CheckAcross(Rollbacks{{From: 10, Until: 20}}).Result
	}
	require.Equal(t, []Result{Broken, Holds, Broken}, []Result{check(), check(1), check(1, 2)})
}
