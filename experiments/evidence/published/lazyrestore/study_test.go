package lazyrestore

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/compare"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func TestPublishedRestore(t *testing.T) {
	r, err := Experiment().Run(t.Context(), compare.Job{Seed: 1, Short: !testtier.Full()})
	require.NoError(t, err)
	for _, g := range r.Goals {
		require.True(t, g.Met, "%+v", g)
	}
	require.InDelta(t, 83, r.Claims["rds-plateau"].Median, 3)
	require.InEpsilon(t, 3000, r.Claims["rds-warm-iops"].Median, 0.01)
}

func TestModelAgreesUnderEachBottleneck(t *testing.T) {
	for _, kv := range []faults.KV{
		{Key: "instance-iops", Value: "500"}, {Key: "instance-throughput", Value: "5MiB"}, {Key: "parallelism", Value: "1"},
		{Key: "read-size", Value: "256KiB"}, {Key: "fetchers", Value: "100"}, {Key: "fetch-latency", Value: "10ms"},
	} {
		p, _, err := readParams([]faults.KV{kv})
		require.NoError(t, err)
		o, err := simulate(t.Context(), p, tables, 200, 1)
		require.NoError(t, err)
		require.InEpsilon(t, p.model(tables).ColdRate(), o.Cold.MBPerSecond*1e6, 0.15, kv)
		require.InEpsilon(t, p.model(tables).WarmRate(), o.Warm.MBPerSecond*1e6, 0.05, kv)
	}
}

func TestInvalidSettings(t *testing.T) {
	for setting, want := range map[string]string{
		"live-data=1TiB": "more than the snapshot", "iops=0": "iops", "snapshot": "KEY=VALUE", "snapshots=1": "snapshot",
		"working-set=1TiB": "larger than live-data",
	} {
		_, err := configure([]string{setting})
		require.ErrorContains(t, err, want)
	}
}

// BenchmarkRestore shows that the time per byte does not depend on the snapshot's size.
func BenchmarkRestore(b *testing.B) {
	p, _, err := readParams(nil)
	require.NoError(b, err)
	for _, scale := range []int64{10, 1} {
		b.Run(fmt.Sprintf("%dGB", p.snapshot/scale/1e9), func(b *testing.B) {
			b.SetBytes(p.snapshot / scale)
			for b.Loop() {
				_, err := simulate(b.Context(), p, tables, scale, 1)
				require.NoError(b, err)
			}
		})
	}
}
