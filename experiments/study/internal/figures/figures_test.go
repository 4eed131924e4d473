package figures

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/plan"
	"tornpage/model/estimate"
)

func runOf(t *testing.T, settings string, l describe.Load) plan.Run {
	in, err := describe.NewInput("", experiments.Scenario{}, describe.Settings("design=local workload=tpcb "+settings), nil)
	require.NoError(t, err)
	servers, _, err := describe.Servers([]describe.Input{in}, nil, false)
	require.NoError(t, err)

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
	require.Equal(t, map[string]string{NetworkBytes: PartialCycle}, Withheld([]Arm{{Points: []Point{p}, Extrapolated: true}}))
}

// Ten hot pages cost 800 bytes per transaction in a cycle of 100, but only 100 bytes in the real one of 800.
func TestSmallTablesDoNotCountForEachShortCycle(t *testing.T) {
	l := describe.Load{WriteShare: 1, Unscaled: []estimate.PageGroup{{Pages: 10, Touches: 2, ImageBytes: 8000}}}
	r := runOf(t, "", l)
	r.Scale = 8

	raw := Point{Metrics: map[string]float64{Throughput: 80, CheckpointInterval: 1.25, WALBytes: 9000, ImageBytes: 8500}}
	require.InDelta(t, 9000-700, ForServer(r, raw, l).Metrics[WALBytes], 1)
}
