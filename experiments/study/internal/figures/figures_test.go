package figures_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/figures"
	"tornpage/experiments/study/internal/plan"
	"tornpage/model/estimate"
	"tornpage/sim"
)

func runOf(t *testing.T, settings string, l describe.Load) plan.Run {
	in, err := describe.NewInput("", experiments.Scenario{}, describe.Settings("design=local workload=tpcb "+settings), nil)
	require.NoError(t, err)
	setup, err := describe.NewSetup([]describe.Input{in}, nil, false)
	require.NoError(t, err)

	servers := setup.Servers
	servers[0].Load = l
	return plan.Run{Config: servers[0].Config, Server: servers[0], Scale: 1}
}

// A cycle of 300 s has 300,000 transactions, which change each of 3,000 pages: 80 bytes of images per transaction.
func TestImagesAreExtrapolatedToTheWholeCycle(t *testing.T) {
	l := describe.Load{WriteShare: 1, Changed: []estimate.PageGroup{{Pages: 3000, Touches: 1, ImageBytes: 8000}}}
	r := runOf(t, "", l)
	r.Partial = true

	raw := figures.Point{Metrics: map[string]float64{figures.Throughput: 1000, figures.WALBytes: 1450, figures.ImageBytes: 1000}}
	require.InDelta(t, 450+80, figures.ForServer(r, raw, l).Metrics[figures.WALBytes], 1)
	require.Equal(t, 1450.0, raw.Metrics[figures.WALBytes])
}

func TestUpperBoundOfImagesWithholdsWhatCarriesThem(t *testing.T) {
	p := figures.Point{Metrics: map[string]float64{figures.NetworkBytes: 1000, figures.DiskBytes: 9000}, Images: figures.Correction{Bytes: 100, More: 400}}
	withheld := figures.Withheld([]figures.Arm{{Points: []figures.Point{p}}})
	require.Contains(t, withheld, figures.NetworkBytes)
	require.NotContains(t, withheld, figures.DiskBytes)
}

// Ten hot pages cost 800 bytes per transaction in a cycle of 100, but only 100 bytes in the real one of 800.
func TestSmallTablesDoNotCountForEachShortCycle(t *testing.T) {
	l := describe.Load{WriteShare: 1, Unscaled: []estimate.PageGroup{{Pages: 10, Touches: 2, ImageBytes: 8000}}}
	r := runOf(t, "", l)
	r.Scale = 8

	// A writer and its standby each store the WAL, and one link carries it.
	copies := figures.Copies(&bench.Measurement{WALBytes: 9000, ImageBytes: 8500, DiskWrites: map[string]uint64{"db": 15_000, "standby": 15_000},
		Traffic: []sim.Traffic{{From: "db", To: "standby", Bytes: 9100}, {From: "standby", To: "db", Bytes: 200}}})
	raw := figures.Point{WALCopies: copies, Metrics: map[string]float64{figures.Throughput: 80, figures.CheckpointInterval: 1.25, figures.CheckpointDistance: 0.9,
		figures.WALBytes: 9000, figures.ImageBytes: 8500, figures.DiskBytes: 30_000, figures.DeviceBytes: 31_000, figures.NetworkBytes: 9300, figures.WriterBytes: 9100}}

	require.InDeltaMapValues(t, map[string]float64{figures.Throughput: 80, figures.CheckpointInterval: 10, figures.CheckpointDistance: 6.64,
		figures.WALBytes: 8300, figures.ImageBytes: 7800, figures.DiskBytes: 28_600, figures.DeviceBytes: 29_600, figures.NetworkBytes: 8600, figures.WriterBytes: 8400},
		figures.ForServer(r, raw, l).Metrics, 0.01)
}
