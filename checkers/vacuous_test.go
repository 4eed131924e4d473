package checkers_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
)

func TestVacuousVerdicts(t *testing.T) {
	vacuous := func(verdicts []checkers.Verdict) (checks []string) {
		for _, v := range verdicts {
			require.True(t, v.Green(), v)
			if v.Vacuous() {
				checks = append(checks, v.Check)
			}
		}
		return checks
	}

	var checker checkers.Checker
	h := new(checkers.History)
	require.Equal(t, []string{"dirty", "linear", "views", "durable"}, vacuous(checker.Check(h)))
	require.Equal(t, []string{"linear", "atomic"}, vacuous(checker.CheckRows(h, nil)))

	h.Ops = []checkers.Op{
		{ID: 1, Client: 1, Kind: checkers.Put, Outcome: checkers.Committed, Keys: []int64{4}, Values: []uint64{1}, Call: 10, Return: 11},
		{ID: 2, Client: 1, Kind: checkers.Get, Outcome: checkers.Committed, Keys: []int64{4}, Results: []uint64{1}, Call: 20, Return: 21},
	}
	require.Equal(t, []string{"views", "durable"}, vacuous(checker.Check(h)), "no read has an LSN, and nothing recovered")
	require.Equal(t, []string{"atomic"}, vacuous(checker.CheckRows(h, nil)), "no transaction has several keys")

	h.Boots = []checkers.Boot{{Host: "db", Boot: 2, OpenedAt: 15}}
	h.Ops[0].Token, h.Ops[1].Token = 100, 100
	require.Empty(t, vacuous(checker.Check(h)))

	h.Ops[1].Outcome, h.Ops[1].Results = checkers.Aborted, nil
	require.Equal(t, []string{"dirty", "linear", "views"}, vacuous(checker.Check(h)[:3]), "an aborted read is no evidence")
	require.Zero(t, checkers.Durable(h).Evidence.Judged.Count)

	h.Boots[0].End = 100
	require.EqualValues(t, 1, checkers.Durable(h).Evidence.Judged.Count, "the recovered WAL includes the commit")
}

func TestWithCount(t *testing.T) {
	passed := checkers.Verdict{Check: "mine", Result: checkers.Holds}
	require.False(t, passed.Vacuous(), "a check need not count")
	require.True(t, passed.WithCount(0, "read").Vacuous())

	recounted := passed.WithCount(0, "read").WithCount(1204, "read")
	require.False(t, recounted.Vacuous())
	require.Equal(t, "1,204 reads", recounted.Evidence.Judged.String())

	failed := checkers.Verdict{Check: "mine", Result: checkers.Broken, What: "a row is missing"}
	require.Equal(t, failed.What, failed.WithCount(0, "read").What)
}
