package bench

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/scenario"
)

// trimBatch is how many journal rows the ledger workloads delete per transaction.
const trimBatch = 62

// even is a table of ten intervals in which nothing grows.
func even() *longTable {
	t := &longTable{names: []string{"journal", "journal_pkey"}, trimBatch: trimBatch}
	for i := range 10 {
		t.rows = append(t.rows, LongRow{From: time.Duration(i) * time.Minute, To: time.Duration(i+1) * time.Minute,
			Commits: 600, Deleted: 600, Waiting: 300, Journal: 100, Pages: []uint32{50, 20, 1}})
	}
	t.rows[0].Deleted = 0
	return t
}

func TestLongTable(t *testing.T) {
	var s scenario.Settings
	s.Rate, s.Journal, s.Compute.Auto.Naptime = 10, 100, 20*time.Second
	require.Equal(t, checkers.Holds, even().bounded().Result)
	require.Equal(t, checkers.Holds, even().kept(&s).Result)

	grown := even()
	grown.rows[0].Pages = []uint32{90, 90, 1} // of the time before the journal was full
	grown.rows[8].Pages = []uint32{50 + 5 + GrowthPages, 20, 9}
	require.Equal(t, checkers.Holds, grown.bounded().Result)
	grown.rows[9].Pages = []uint32{50, 22 + GrowthPages + 1, 9}
	require.Equal(t, checkers.Broken, grown.bounded().Result)
	require.Contains(t, grown.bounded().What, "journal_pkey has 27 pages after 10m0s, want at most 26: it had 20")

	short := even()
	short.rows = short.rows[:4]
	require.Equal(t, checkers.Undecided, short.bounded().Result)
	short.rows = short.rows[:1]
	require.Equal(t, checkers.Undecided, short.kept(&s).Result)

	for what, damage := range map[string]func(r *LongRow){
		"539 commits from 7m0s to 8m0s, want at least 540":        func(r *LongRow) { r.Commits = 539 },
		"the journal has 300 rows after 8m0s, want at most 244":   func(r *LongRow) { r.Journal = 300 },
		"501 rows deleted from the journal wait for vacuum after": func(r *LongRow) { r.Waiting = 501 },
	} {
		late := even()
		damage(&late.rows[7])
		require.Equal(t, checkers.Broken, late.kept(&s).Result, what)
		require.Contains(t, late.kept(&s).What, what)
	}
	still := even()
	still.rows[5].Commits = 0
	s.Rate = 0
	require.Contains(t, still.kept(&s).What, "0 commits from 5m0s to 6m0s, want at least 1")
}
