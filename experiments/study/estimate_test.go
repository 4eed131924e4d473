package study_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study"
	"tornpage/internal/testtier"
)

func TestEstimateOfATerabyte(t *testing.T) {
	testtier.FullOnly(t)
	s := study.Study{Estimate: true, FirstSeed: 1, Factors: []study.Factor{study.Vary("fpw", "on", "off")},
		Settings: study.Settings("design=local workload=tpcb keys=7000000000 shared_buffers=64GB disk.cache=0 disk.wal.mbps=20")}
	runs := 0
	r := runStudy(t, s, study.Options{Done: func(string) { runs++ }})
	require.Equal(t, s.Runs(), runs)
	on, off := r.Arm("on"), r.Arm("off")
	require.InEpsilon(t, 1.1e12, on.DataBytes, 0.1)
	// Each transaction moves a row out of a full page, and so logs that page and an index leaf.
	require.InEpsilon(t, 2*8192, on.Metrics[study.ImageBytes].Median, 0.2)
	require.InEpsilon(t, 20e6, on.Metrics[study.Throughput].Median*on.Metrics[study.WALBytes].Median, 0.15)
	require.Equal(t, []string{"WAL writes", "CPU"}, []string{on.Bottleneck, off.Bottleneck})
	require.NotContains(t, on.Metrics, study.CommitP99)
	require.Zero(t, on.Inputs.System.Data.Batch, "local has the settings of a double-write buffer, but no buffer")

	require.Len(t, r.Estimate.Checks, 3)
	for _, c := range r.Estimate.Checks {
		require.InDelta(t, 0, c.Throughput.Error, 15, c.Size)
		require.InDelta(t, 0, c.WALBytes.Error, 8, c.Size)
	}
	var decoded study.Result
	require.NoError(t, json.Unmarshal([]byte(asJSON(t, r)), &decoded))
	require.Equal(t, r.Estimate, decoded.Estimate)
	var out strings.Builder
	require.NoError(t, r.WriteHTML(&out, ""))
	require.NoError(t, r.WriteCSV(&out))
	require.Contains(t, out.String(), "Error of the model")
}

func TestEstimateRefusals(t *testing.T) {
	for settings, want := range map[string]string{
		"design=lake workload=tpcc tpcc.warehouses=100000 cores=128 clients=20000": "",
		"design=local workload=ingest ingest.index=on ingest.key=uuid":             "",
		"design=cache workload=tpcb":                                               "but not cache",
		"design=remote workload=tpcb":                                              "but not remote",
		"design=local workload=register":                                           "but not register",
		"design=local workload=tpcb keys=0":                                        "keys",
		"design=local workload=tpcb keys=99999999999999":                           "keys",
		"design=local workload=tpcb fpw=maybe":                                     "maybe",
	} {
		err := study.Study{Estimate: true, Settings: study.Settings(settings)}.Check(study.Options{})
		if want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want)
		}
	}
	s := small(t)
	s.Estimate = true
	s.Faults, _ = study.ParseFaults("at 1ms kill db")
	require.ErrorContains(t, s.Check(study.Options{}), "effect of faults")
}
