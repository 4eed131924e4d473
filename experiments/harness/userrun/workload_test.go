package userrun

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
)

// The first put is called before the second boot opens, but connects only after the second put has returned.
func TestUnknownWriteMayReachALaterBoot(t *testing.T) {
	check := func(returned int64) checkers.Verdict {
		key := []int64{0}
		h := &checkers.History{
			Boots: []checkers.Boot{{Host: "db", Boot: 1, OpenedAt: 1}, {Host: "db", Boot: 2, OpenedAt: 20}},
			Ops: []checkers.Op{
				{ID: 1, Client: 1, Kind: checkers.Put, Values: []uint64{1}, Outcome: checkers.Unknown, Call: 10, Return: returned},
				{ID: 2, Client: 2, Kind: checkers.Put, Values: []uint64{2}, Outcome: checkers.Committed, Call: 30, Return: 40},
				{ID: 3, Client: 2, Kind: checkers.Get, Results: []uint64{1}, Outcome: checkers.Committed, Call: 60, Return: 70},
			},
		}
		for i := range h.Ops {
			h.Ops[i].Host, h.Ops[i].Keys = "db", key
		}
		run.NameBoots(h)
		nameLatestBoots(h)
		return checkers.Worst(new(checkers.Checker).Check(h))
	}
	require.Equal(t, checkers.Holds, check(50).Result)
	require.Equal(t, checkers.Broken, check(15).Result)
}
