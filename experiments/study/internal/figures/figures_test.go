package figures

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study/internal/describe"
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

	raw := Point{Metrics: map[string]float64{Throughput: 1000, WALBytes: 1450, ImageBytes: 1000}}
	require.InDelta(t, 450+80, ForServer(r, raw, l).Metrics[WALBytes], 1)
	require.Equal(t, 1450.0, raw.Metrics[WALBytes])
}

func TestUpperBoundOfImagesWithholdsWhatCarriesThem(t *testing.T) {
	p := Point{Metrics: map[string]float64{NetworkBytes: 1000, DiskBytes: 9000}, Images: Correction{Bytes: 100, More: 400}}
	withheld := Withheld([]Arm{{Points: []Point{p}}})
	require.Contains(t, withheld, NetworkBytes)
	require.NotContains(t, withheld, DiskBytes)
}

// Ten hot pages cost 800 bytes per transaction in a cycle of 100, but only 100 bytes in the real one of 800.
func TestSmallTablesDoNotCountForEachShortCycle(t *testing.T) {
	l := describe.Load{WriteShare: 1, Unscaled: []estimate.PageGroup{{Pages: 10, Touches: 2, ImageBytes: 8000}}}
	r := runOf(t, "", l)
	r.Scale = 8

	// A writer and its standby each store the WAL, and one link carries it.
	copies := Copies(&bench.Measurement{WALBytes: 9000, ImageBytes: 8500, DiskWrites: map[string]uint64{"db": 15_000, "standby": 15_000},
		Traffic: []sim.Traffic{{From: "db", To: "standby", Bytes: 9100}, {From: "standby", To: "db", Bytes: 200}}})
	raw := Point{WALCopies: copies, Metrics: map[string]float64{Throughput: 80, CheckpointInterval: 1.25, CheckpointDistance: 0.9,
		WALBytes: 9000, ImageBytes: 8500, DiskBytes: 30_000, DeviceBytes: 31_000, NetworkBytes: 9300, WriterBytes: 9100}}

	require.InDeltaMapValues(t, map[string]float64{Throughput: 80, CheckpointInterval: 10, CheckpointDistance: 6.64,
		WALBytes: 8300, ImageBytes: 7800, DiskBytes: 28_600, DeviceBytes: 29_600, NetworkBytes: 8600, WriterBytes: 8400},
		ForServer(r, raw, l).Metrics, 0.01)
}
