package groupcommit

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/calibration"
	"tornpage/experiments/study/compare"
)

// TestStudy: the short study reaches the goals, twice in the same way.
func TestStudy(t *testing.T) {
	job := compare.Job{Short: true, Seed: 1, Only: []string{"=on"}}
	var told []string
	job.Planned = func(n int) { require.Equal(t, 4, n) }
	job.Done = func(name string) { told = append(told, name) }
	rep, err := Experiment().Run(context.Background(), job)
	require.NoError(t, err)
	require.Len(t, told, 4)
	require.Len(t, rep.Points, 4*(2+len(latencyNames)))
	for _, p := range rep.Points {
		t.Logf("%-12s %-20s %10.3f %10.3f %.3f", p.Case, p.What, p.There, p.Here, p.Ratio())
		require.Positive(t, p.There)
		require.Positive(t, p.Here)
	}
	for _, g := range rep.Goals {
		require.True(t, g.Met, "%s: %s", g.Text, g.Reached)
	}
	require.Equal(t, "1 clients", rep.Points[0].Case)
	require.Equal(t, 1.0, rep.Points[0].Here, "one client, one commit a flush")

	job = compare.Job{Short: true, Seed: 1, Only: []string{"=on 4 clients"}}
	again, err := Experiment().Run(context.Background(), job)
	require.NoError(t, err)
	require.Equal(t, rep.Points[2+len(latencyNames):2*(2+len(latencyNames))], again.Points)
}

func TestCancelled(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := Experiment().Run(ctx, compare.Job{Short: true})
	require.ErrorIs(t, err, context.Canceled)
}

// TestStatementIsCalibrated: without a flush one client takes as long as the
// line that was fitted to the server's says.
func TestStatementIsCalibrated(t *testing.T) {
	z := size{1, 600 * time.Millisecond}
	img, err := load(1, z)
	require.NoError(t, err)
	base, process, _, err := calibration.FitStatement()
	require.NoError(t, err)
	for _, n := range []int{1, 4} {
		o, err := measure(img, 1, z, kase{clients: n})
		require.NoError(t, err)
		us := 1e6 * o.Seconds / float64(o.Commits)
		t.Logf("%d clients: %.2f µs, the line has %.2f", n, us, base+process*float64(n))
		require.InEpsilon(t, base+process*float64(n), us, 0.03)
	}
}

func TestCases(t *testing.T) {
	all := cases()
	require.Len(t, all, 16)
	require.Equal(t, 2, all[0].runs)
	require.Equal(t, 1.0, all[0].there[perFlush])
	require.InDelta(t, (15.539+15.03)/2, all[9].there[perFlush], 1e-9)
	require.Equal(t, 1000, all[11].delay)
	require.False(t, all[12].sync)
}
