package audit

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
)

// emptyRollback draws a failover that loses nothing.
func emptyRollback(t *rapid.T, lastEvent int64) checkers.Rollbacks {
	const logEnd = 1 << 40
	return checkers.Rollbacks{{From: logEnd, Until: logEnd, Event: rapid.Int64Range(1, lastEvent).Draw(t, "event"), Failover: true}}
}

// Neither a rollback that lost nothing nor an unrelated excusable loss changes the verdict on a history.
func TestExcusesKeepTheVerdictOfAHistory(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		g := draw(r, func(s *Shape) { s.Ops, s.Crash, s.Tokens = 60, 2000, true })
		if rapid.Bool().Draw(t, "broken") {
			ways := linearWays()
			ways[r.IntN(len(ways))].Break(g, r)
		}
		check := func() checkers.Verdict { return checkers.Worst(new(checkers.Checker).Check(g.h)) }
		want := check()

		g.h.Contract.Lost = emptyRollback(t, g.h.Ops[len(g.h.Ops)-1].Return)
		require.Equal(t, want.Result, check().Result, "with an empty rollback: %v, without: %v", check(), want)

		g.likePostgres()
		require.Equal(t, want.Result, check().Result, "with excusable losses: %v, without: %v", check(), want)
	})
}

// The same holds for a ledger, one of whose audits may lack a transfer.
func TestExcusesKeepTheVerdictOfALedger(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 1))
		b := books(r)
		outcome := rapid.SampledFrom([]checkers.Outcome{checkers.Committed, checkers.Unknown, checkers.Aborted}).Draw(t, "outcome")
		b.spoil(r, outcome, func(a *checkers.Audit, lost *checkers.Transfer, n int) {
			unpost(a, lost.Postings)
			a.Journal = slices.Delete(a.Journal, n, n+1)
		})
		want := b.l.Check()

		got := b.l.CheckAcross(emptyRollback(t, b.event))
		require.Equal(t, want.Result, got.Result, "with an empty rollback: %v, without: %v", got, want)

		b.likePostgres()
		got = b.l.CheckAcross(b.lost)
		require.Equal(t, want.Result, got.Result, "with excusable losses: %v, without: %v", got, want)
	})
}
