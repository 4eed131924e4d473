package calibration

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/host"
	"tornpage/experiments/harness/costs"
)

// near requires a constant to be what a fit gives, to within rounding.
func requireFit(t *testing.T, constant, fitted, rounding float64, name string) {
	t.Helper()
	t.Logf("%-24s %10.1f, fitted %10.1f", name, constant, fitted)
	require.InDelta(t, fitted, constant, rounding, name)
}

// TestConstants: every constant is what its rows give.
func TestConstants(t *testing.T) {
	r, err := fitRedo()
	require.NoError(t, err)
	requireFit(t, costs.CachedCall, r.CachedCall(), 50, "cached call")
	requireFit(t, costs.RedoPage, r.RedoPage(), 1, "redo of a page")
	requireFit(t, costs.Image, r.RestoredImage(), 30, "image")
	require.Less(t, r.Fit.Worst, 0.15)
	require.Less(t, r.Fit.RMS, 0.06)

	on, device := fitRead()
	requireFit(t, costs.Fetch, 1000*on, 50, "fetch")
	requireFit(t, mean0(costs.Profile().Read), 1000*device, 500, "read")

	c := fitCommit()
	requireFit(t, costs.Wake, 1000*c.Wake(), 50, "wake")
	requireFit(t, costs.RecordBytes, c.RecordBytes(), 1, "record bytes")
	requireFit(t, costs.WriteBytes, c.Bandwidth, 5e6, "bandwidth")
	b := costs.Profile().Barrier
	for i, latency := range map[int]float64{1: c.P50, 2: c.P90(), 3: c.P99, 4: c.P999, 6: c.Max} {
		requireFit(t, float64(b[i]), 1000*c.Barrier(latency), 5000, "barrier")
	}
	requireFit(t, mean0(b)+costs.Near, 1000*c.Sync, 5000, "sync")

	base, process, fit, err := FitStatement()
	require.NoError(t, err)
	requireFit(t, costs.StatementProcess, 1000*process, 1, "a process more")
	require.Greater(t, 1000*base, float64(costs.Statement+4*costs.Message), "an update is charged for beside")
	require.Less(t, fit.Worst, 0.07)

	requireFit(t, costs.Plan, 1000*fitPlan(), 500, "parsing and planning")

	requireFit(t, costs.ScannedRow, fitScannedRow(), 0.5, "a scanned row")

	percent, wait, recheck := fitContention()
	requireFit(t, costs.ContentionPercent, percent, 0.5, "contention, percent")
	requireFit(t, costs.ContentionWait, wait, 500, "contention, a wait")
	requireFit(t, costs.Recheck, recheck, 500, "the recheck of a row")

	require.Equal(t, int64(costs.Statement+3*costs.StatementProcess), costs.Costs(3)[host.WorkStatement])
	require.NoError(t, Disk().Check())
}

// mean0 is the mean of what is drawn from quantiles.
func mean0(q [7]int64) (m float64) {
	at := [...]float64{0, 0.5, 0.9, 0.99, 0.999, 0.9999, 1}
	for i := 1; i < len(at); i++ {
		m += (at[i] - at[i-1]) * float64(q[i]+q[i-1]) / 2
	}
	return m
}

// TestRelative: what was made from terms gives these terms, and errors count by
// their proportion.
func TestRelative(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := []float64{rapid.Float64Range(0.5, 20).Draw(t, "a"), rapid.Float64Range(0.5, 20).Draw(t, "b")}
		var x [][]float64
		var y []float64
		for i := range rapid.IntRange(2, 9).Draw(t, "rows") {
			x = append(x, []float64{float64(1 + i*i), float64(5 + i)})
			y = append(y, want[0]*x[i][0]+want[1]*x[i][1])
		}
		f, err := Relative(x, y)
		require.NoError(t, err)
		require.InDeltaSlice(t, want, f.Terms, 1e-5)
		require.InDelta(t, 0, f.Worst, 1e-6)
	})
	f, err := Relative([][]float64{{1}, {1000}}, []float64{2, 1000})
	require.NoError(t, err)
	require.InDelta(t, 1.2, f.Terms[0], 1e-9, "the small one counts as much: at 1.2 the squared errors 0.4 and 0.2 are smallest")
	require.InDelta(t, 0.4, f.Worst, 1e-9)
	_, err = Relative([][]float64{{1, 2}, {2, 4}}, []float64{1, 2})
	require.ErrorIs(t, err, errSingular)
	_, err = Relative(nil, nil)
	require.ErrorIs(t, err, errSingular)
}
