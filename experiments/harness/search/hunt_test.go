package search

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/internal/pass"
)

func TestMarksThatWereMissed(t *testing.T) {
	var row Row
	row.marks = map[string]uint64{"a": 2}
	var sum tally
	sum.Marks = map[string]uint64{}
	sum.add(&row)
	sum.add(&row)
	sum.finish([]string{"a", "b"})
	require.Equal(t, []string{"b"}, sum.Missed)
	require.Equal(t, uint64(4), sum.Marks["a"])
}

// A set of runs that misses a mark is green only while it is small.
func TestSetsThatTestNothing(t *testing.T) {
	var row Row
	row.Verdict.Result = checkers.Holds
	row.marks = map[string]uint64{"a": 1}
	set := func(seeds int, must ...string) *Totals {
		var sum tally
		sum.Marks = map[string]uint64{}
		for range seeds {
			sum.add(&row)
		}
		sum.finish(must)
		return &sum.Totals
	}
	few := set(EnoughSeeds-1, "a", "b")
	require.Equal(t, []string{"b"}, few.Missed)
	require.Empty(t, few.AllGaps())
	require.Equal(t, checkers.Holds, few.Worst())

	many := set(EnoughSeeds, "a", "b")
	require.NotEmpty(t, many.AllGaps())
	require.Equal(t, checkers.Undecided, many.Worst())
	require.Equal(t, checkers.Holds, set(EnoughSeeds, "a").Worst())

	row.Verdict.Result = checkers.Broken
	row.group = run.GroupOf(row.Verdict)
	require.Equal(t, checkers.Broken, set(EnoughSeeds, "b").Worst(), "what is broken counts for more")
}

func TestCheckpointsAreCounted(t *testing.T) {
	must := []string{"checkpoint.done", "btree.split"}
	require.Equal(t, must, missing(must, nil))
	require.Equal(t, must[:1], missing(must, map[string]uint64{"checkpoint.done": 2, "btree.split": 1}))
	require.Empty(t, missing(must, map[string]uint64{"checkpoint.done": 3, "btree.split": 1}))
}

func TestStoredGapsCountUntilASeedHasRun(t *testing.T) {
	stored := &Totals{Seeds: 3, Marks: map[string]uint64{}, Gaps: pass.Gaps{{Reason: "no read succeeded"}}}
	require.Equal(t, checkers.Undecided, Hunt{}.Merge(stored, stored, nil).Worst())

	var idle, reader Row
	idle.evidence.Require(pass.Fact{Kind: pass.Read}, false, "")
	reader.evidence.Require(pass.Fact{Kind: pass.Read}, true, "")

	resumed := tallyOf(stored)
	resumed.add(&idle)
	require.Equal(t, []string{"no read succeeded"}, resumed.AllGaps().Reasons())
	resumed.add(&reader)
	require.Empty(t, resumed.AllGaps())
}
