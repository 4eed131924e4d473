package checkers_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/checkers"
)

// The writer shows transfer 1, and a later audit on the same writer lacks it. PostgreSQL never does that.
func TestLedgerWriterMayNotGoBack(t *testing.T) {
	check := func(visibleOnWake bool) checkers.Verdict {
		l := checkers.Ledger{
			VisibleOnWake: visibleOnWake,
			Transfers: []checkers.Transfer{
				{ID: 1, Outcome: checkers.Unknown, Call: 10, Return: checkers.Open},
				{ID: 2, Outcome: checkers.Committed, Token: 80, Call: 500, Return: 501},
			},
			Audits: []checkers.Audit{
				{ID: 1, LSN: 16, Journal: []int64{1}, Whole: true, Call: 20, Return: 21},
				{ID: 2, LSN: 79, Journal: []int64{2}, Whole: true, Call: 900, Return: 901}, // 80, less one overtaken commit
			},
		}
		if !visibleOnWake {
			l.Audits[1].LSN = 80
		}
		return l.Check()
	}
	require.Equal(t, checkers.Broken, check(false).Result, "control")
	assert.Equal(t, checkers.Broken, check(true).Result, "%+v", check(true))
}

// The audit shows a transfer that nobody began, which is wrong on either side of the rollback.
func TestLedgerJudgesAnAuditThatSpansARollback(t *testing.T) {
	check := func(returned int64) checkers.Verdict {
		l := checkers.Ledger{
			Transfers: []checkers.Transfer{{ID: 1, Outcome: checkers.Committed, Token: 16, Call: 10, Return: 11}},
			Audits:    []checkers.Audit{{ID: 1, LSN: 16, Journal: []int64{1, 999}, Whole: true, Call: 90, Return: returned}},
		}
		return l.CheckAcross(checkers.Rollbacks{{From: 9, Until: 17, Event: 100, Failover: true}})
	}
	require.Equal(t, checkers.Broken, check(99).Result, "control")
	assert.Equal(t, checkers.Broken, check(101).Result, "%+v", check(101))
}

// Only the second write's wait is cancelled, but the replica misses the first one too.
func TestCancelExcusesNoEarlierWrite(t *testing.T) {
	check := func(second string) checkers.Verdict {
		h, err := checkers.Parse(`tornpage history 1
contract read-your-writes
cancel 15
boot db/1 1 end 0/0
boot r/1 1 end 0/0 follower
durable 3 0/10
commit 0/10 visible 3
op 1 c1 db/1 put k0=1 committed @0/10 2..4
` + second + "op 3 c1 r/1 view k0=0 committed @0/8 30..31\n")
		require.NoError(t, err)
		return checkers.Worst(new(checkers.Checker).Check(h))
	}
	require.Equal(t, checkers.Broken, check("").Result, "control")
	v := check("commit 0/20 visible 16\nop 2 c1 db/1 put k0=2 committed @0/20 10..20\n")
	assert.Equal(t, checkers.Broken, v.Result, "%+v", v)
}

// A deposed writer loses a commit after its successor has made another.
func TestLedgerKeepsASuccessorsCommit(t *testing.T) {
	l := checkers.Ledger{
		Transfers: []checkers.Transfer{{ID: 1, Outcome: checkers.Committed, Token: 1 << 32, Call: 30, Return: 31}},
		Audits:    []checkers.Audit{{ID: 1, LSN: 1 << 32, Journal: []int64{1}, Whole: true, Call: 60, Return: 61}},
	}
	v := l.CheckAcross(checkers.Rollbacks{{From: 17, Until: 33, Event: 50, Failover: true}})
	assert.Equal(t, checkers.Holds, v.Result, v.What)
}
