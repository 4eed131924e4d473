package walvolume

import (
	"context"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
)

// TestConfigurations: all but lz4 and zstd are there, 76 of them without
// compression, with intervals in order.
func TestConfigurations(t *testing.T) {
	all := configurations(measured.WALVolume)
	plain := 0
	for _, c := range all {
		if !c.pglz {
			plain++
		}
		for i, p := range c.parts {
			require.Equal(t, c.parts[0].interval+int64(i), p.interval, c.id)
		}
	}
	require.Equal(t, 76, plain)
	require.Len(t, all, 76+24)
	require.Len(t, configurations(measured.WALCurve), 6)
	require.NotEmpty(t, choose(compare.Job{Short: true}))
	require.Empty(t, choose(compare.Job{Only: []string{"no such"}}))
}

// TestToTheByte: of one configuration each distribution writes what the real
// server wrote, to the byte and by kinds of records, but for this engine's
// reservation of XIDs and, in the first interval, one page of PostgreSQL's
// catalog that was pruned. That the same rows are touched follows: so random
// numbers, data set, placement, pruning and images are PostgreSQL's.
func TestToTheByte(t *testing.T) {
	const horizon = "XLOG/NEXTXID"
	h := holder{seed: 3}
	for _, id := range []string{"tpcb_s1_ff100_ck0_fpwon_off_hoff_avoff_N500", "tpcb_s1_ff100_ck0_fpwoff_off_hoff_avoff_N500"} {
		cs := choose(compare.Job{Only: []string{id}})
		c := cs[slices.IndexFunc(cs, func(c *configuration) bool { return c.id == id })]
		got, err := h.run(context.Background(), c, 7)
		require.NoError(t, err)
		for i, v := range got {
			delete(v.Ops, horizon)
			r := c.parts[i].row
			extra := int64(0) // the catalog's prune
			switch {
			case i == 0 && c.fullPages:
				extra = 59 + 6540 // with its image
			case i == 0:
				extra = 68
			}
			require.Equal(t, r.Int("stat_wal_bytes")-extra, v.total().Bytes(), "%s, interval %d", id, i)
		}
		rows := rmgrRows()
		last := got[len(got)-1]
		require.Equal(t, rows[intervalKey(id, last.Number)], last.Ops)
	}
}

// TestStudy: two short runs from different seeds give the same report, a run
// that was stopped goes on from its journal, and the goals are met.
func TestStudy(t *testing.T) {
	only := []string{"zipf-1.1_s1_ff100_ck0_fpwon_off_hoff_avoff_N500"} // that of 50,000 is not short
	planned, done := 0, 0
	job := compare.Job{Short: true, Seed: 1, Only: only, Planned: func(n int) { planned = n }, Done: func(string) { done++ }}
	path := t.TempDir() + "/journal"
	j, err := resume.Open(path, "x")
	require.NoError(t, err)
	job.Journal = j
	a, err := Experiment().Run(context.Background(), job)
	require.NoError(t, err)
	require.NoError(t, j.Close())
	require.Equal(t, 2, planned)
	require.Equal(t, planned, done)
	require.Len(t, a.Points, 8*4)
	for _, g := range a.Goals {
		require.True(t, g.Met, "%s: %s", g.Text, g.Reached)
	}
	require.Len(t, a.Charts, 1, "no curve was run")
	require.Len(t, a.Goals, 3, "nothing was compressed")
	require.NotEmpty(t, a.Tables[0].Rows)

	b, err := Experiment().Run(context.Background(), compare.Job{Short: true, Seed: 2, Only: only})
	require.NoError(t, err)
	require.Equal(t, a, b)

	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err = Experiment().Run(ctx, compare.Job{Only: only})
	require.ErrorIs(t, err, context.Canceled)
	if job.Journal, err = resume.Open(path, "x"); err != nil {
		require.NoError(t, err)
	}
	again, err := Experiment().Run(ctx, job)
	require.NoError(t, err, "all of it is in the journal")
	require.Equal(t, a, again)
	require.NoError(t, job.Journal.Close())
	_, err = Experiment().Run(context.Background(), compare.Job{Only: []string{"no such"}})
	require.ErrorContains(t, err, "no configuration matches")
}
