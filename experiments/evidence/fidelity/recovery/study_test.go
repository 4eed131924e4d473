package recovery

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/server"
	"tornpage/experiments/study/compare"
	"tornpage/internal/testtier"
)

// small is the series of a small data set, which was not measured there.
func small(images, pglz bool, kases ...kase) series {
	s := series{scale: 1, images: images, pglz: pglz}
	for _, k := range kases {
		k.scale, k.series = 1, s.group()
		s.cases = append(s.cases, k)
	}
	return s
}

// TestShape: images make the log long, and recovery no longer; reading ahead
// helps from a cold cache without images, and costs with them.
func TestShape(t *testing.T) {
	testtier.FullOnly(t)
	kases := []kase{{txns: 500}, {txns: 2000}, {txns: 2000, ahead: true}, {txns: 2000, cold: true}, {txns: 2000, cold: true, ahead: true}}
	both := func() []result {
		var out []result
		r := runner{job: compare.Job{Seed: 1}, sets: map[int64]*server.Image{}}
		for _, s := range []series{small(true, false, kases...), small(false, false, kases...), small(true, true, kases[1])} {
			got, err := r.series(context.Background(), &s)
			require.NoError(t, err)
			out = append(out, got...)
		}
		return out
	}
	got := both()
	require.Equal(t, got, both(), "the same seed, the same figures")
	for _, r := range got {
		t.Logf("%-26s %-50s %.6f s, %v", r.series, r.name(), r.here.Seconds, r.here)
		require.Positive(t, r.here.Seconds)
		require.Positive(t, r.here.Records)
	}
	on, off, pglz := got[:5], got[5:10], got[10]
	require.Greater(t, on[1].here.Bytes, 5*off[1].here.Bytes)
	require.Greater(t, on[1].here.Bytes, 2*pglz.here.Bytes)
	require.Equal(t, on[1].here.Images, pglz.here.Images)
	require.InEpsilon(t, off[1].here.Seconds, on[1].here.Seconds, 0.25)
	require.Greater(t, off[3].here.Seconds, 1.5*off[1].here.Seconds, "a cold cache is slow")
	require.Less(t, off[4].here.Seconds, 0.9*off[3].here.Seconds, "reading ahead helps")
	require.InEpsilon(t, off[1].here.Seconds, off[2].here.Seconds, 0.05, "and costs little from a warm one")
	require.Greater(t, on[4].here.Seconds, 1.2*on[3].here.Seconds, "but reads for nothing what images make")

	rep := report(true, got)
	require.Empty(t, rep.Points, "nothing of this was measured there")
	require.False(t, rep.Goals[0].Met)
	require.Len(t, rep.Charts, 3)
	require.Len(t, rep.Tables, 2)
}

// TestCases: the file's rows, repetitions taken together.
func TestCases(t *testing.T) {
	of := all()
	require.Len(t, of, 5)
	n, runs := 0, 0
	for _, s := range of {
		for _, k := range s.cases {
			n++
			runs += k.runs
		}
	}
	require.Equal(t, 36, runs)
	require.Equal(t, 28, n)
	require.Equal(t, "scale 50, 2000 transactions, warm", of[0].cases[0].name())
	require.Len(t, quick(100), 2)
}

// TestAgain: repeated runs belong to cases, and tell what reading ahead costs.
func TestAgain(t *testing.T) {
	names := map[string]bool{}
	for _, s := range all() {
		for _, k := range s.cases {
			names[k.series+" "+k.name()] = true
		}
	}
	require.Len(t, again(), 7)
	for name, a := range again() {
		require.True(t, names[name], name)
		require.GreaterOrEqual(t, min(len(a.cold), len(a.warm)), 3, name)
		least, most := a.price()
		require.True(t, 15 < least && least < most && most < 60, "%s: %g to %g µs", name, least, most)
	}
	a := asks{pages: 1000, cold: []float64{0.5, 0.7}, warm: []float64{0.3, 0.5}}
	least, most := a.price()
	require.InDeltaSlice(t, []float64{100, 300}, []float64{least, most}, 1e-9)
}

func TestCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := Experiment().Run(ctx, compare.Job{Short: true})
	require.ErrorIs(t, err, context.Canceled)
	rep, err := Experiment().Run(context.Background(), compare.Job{Short: true, Only: []string{"no such case"}})
	require.NoError(t, err)
	require.Empty(t, rep.Points)
	require.False(t, rep.Goals[1].Met)
}
