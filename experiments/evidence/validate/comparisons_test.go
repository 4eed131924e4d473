package validate_test

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/fidelity/paced"
	"tornpage/experiments/evidence/fidelity/realdisk"
	"tornpage/experiments/evidence/fidelity/rig"
	"tornpage/experiments/evidence/fidelity/rig/rigcase"
	"tornpage/experiments/evidence/fidelity/waldevice"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/validated"
	"tornpage/internal/testtier"
)

var (
	rewrite = flag.Bool("rewrite", false, "generate the comparisons of package validated")
	slow    = flag.Bool("slow", false, "check the known misses, and all comparisons of package validated instead of a sample")
)

// TestComparisons checks that the errors which studies quote are those of today's simulator.
// The full tier checks a sample, and .ci/soak checks all of them exactly.
func TestComparisons(t *testing.T) {
	require.NotNil(t, validated.Simulated())
	sources := []func(context.Context, compare.Job) ([]validated.Comparison, error){
		rig.Comparisons, waldevice.Comparisons, realdisk.Comparisons, calibratedComparisons, paced.Comparisons, scaledComparisons,
	}
	job, all := compare.Job{Seed: 1}, *rewrite || *slow
	if !all {
		testtier.FullOnly(t)
		sources, job.Only = sources[:1], []string{"standby_rtt_ms=40 clients=16", "checkpoint_timeout=300s full_page_writes=on"}
	}
	defer debug.SetGCPercent(debug.SetGCPercent(40)) // the tables take gigabytes
	var fresh []validated.Comparison
	for _, source := range sources {
		list, err := source(t.Context(), job)
		require.NoError(t, err)
		require.NotEmpty(t, list)
		fresh = append(fresh, list...)
	}
	const advice = "the comparisons are stale; run go test ./experiments/evidence/validate -run TestComparisons -timeout 0 -rewrite"
	switch {
	case *rewrite:
		text, err := json.MarshalIndent(fresh, "", "\t")
		require.NoError(t, err)
		require.NoError(t, os.WriteFile("../../study/validated/comparisons.json", append(text, '\n'), 0o644))
	case all:
		require.Equal(t, fresh, validated.Simulated(), advice)
	default:
		requireClose(t, fresh, advice)
	}
}

// requireClose allows for the few percent by which any change of the schedule moves a single run.
func requireClose(t *testing.T, fresh []validated.Comparison, advice string) {
	stored := validated.Simulated()
	for _, c := range fresh {
		i := slices.IndexFunc(stored, func(s validated.Comparison) bool { return s.Case == c.Case })
		require.GreaterOrEqual(t, i, 0, "%s: %s", c.Case, advice)
		require.InDelta(t, c.ThroughputError, stored[i].ThroughputError, 0.04, "%s: %s", c.Case, advice)
	}
}

// calibratedComparisons returns the blind test of "tornpage calibrate". Its predictions are the recorded ones.
func calibratedComparisons(context.Context, compare.Job) (list []validated.Comparison, err error) {
	const dir = "../measured/data/observed/"
	results, resultsErr := os.ReadFile(dir + "measured.jsonl")
	table, tableErr := os.ReadFile(dir + "predictions.csv")
	predictions, err := csv.NewReader(bytes.NewReader(table)).ReadAll()
	if err := errors.Join(resultsErr, tableErr, err); err != nil {
		return nil, err
	}

	for line := range bytes.Lines(results) {
		var r rigcase.Result
		err := json.Unmarshal(line, &r)
		c, caseErr := rigcase.Parse(r.Case)
		if err := errors.Join(err, caseErr); err != nil {
			return nil, err
		}
		if c.SQLDir == "shop" {
			r.Throughput *= 2 // its script is two transactions
		}

		for _, row := range predictions {
			application, setting := row[0], row[1]
			predicted, _ := strconv.ParseFloat(row[2], 64)
			if application == c.SQLDir && slices.Contains(strings.Fields(r.Case), setting) {
				list = append(list, validated.Comparison{
					Experiment: "calibrate", Case: application + " " + setting, Server: "PostgreSQL", Blind: true,
					Design: "local", Workload: "observed", Layout: c.Disks, Clients: c.Clients, EmulatedDisk: true,
					FullPageWrites: c.Value("full_page_writes") == "on", Compression: c.Value("wal_compression"),
					Bottleneck: "WAL flushes", Throughput: r.Throughput, ThroughputError: validated.Error(r.Throughput, predicted),
				})
			}
		}
	}
	return list, nil
}

// scaledComparisons compares a scaled-down study at full load with the rig's runs with full-page writes on and off.
func scaledComparisons(ctx context.Context, job compare.Job) (list []validated.Comparison, err error) {
	// The rig's shared_buffers is not the default of a study, and disk.sync includes the rig's own delay of 0.8 ms.
	const server = "design=local workload=tpcb keys=3000000 clients=12 cores=2 client.machine=writer sql.protocol=simple " +
		"shared_buffers=512MB checksums=off checkpoint_timeout=2min disk.profile=fast disk.queue=128 disk.writeback=10m " +
		"disk.layout=shared disk.sync=3300us disk.mbps=12 disk.iops=1200"
	results, err := os.ReadFile("../measured/data/rig-scaled.jsonl")
	if err != nil {
		return nil, err
	}

	s := study.Study{Settings: study.Settings(server), Factors: []study.Factor{study.Vary("fpw", "on", "off")}, Seeds: 1}
	simulated, err := s.RunJob(ctx, job)
	if err != nil {
		return nil, err
	}

	for i, line := range slices.Collect(bytes.Lines(results)) {
		var measured struct {
			Throughput float64 `json:"txn_per_s"`
			P99        float64 `json:"p99_ms"`
			WALBytes   float64 `json:"wal_bytes_per_txn"`
		}
		if err := json.Unmarshal(line, &measured); err != nil {
			return nil, err
		}

		arm := simulated.Arms[i]
		list = append(list, validated.Comparison{
			Experiment: "rig", Case: "scaled down, full_page_writes=" + arm.Settings["fpw"], Server: "PostgreSQL",
			Design: "local", Workload: "tpcb", Layout: "shared", FullPageWrites: i == 0, Compression: "off", Clients: 12,
			EmulatedDisk: true, Bottleneck: arm.Bottleneck, Scale: arm.Scale, Throughput: measured.Throughput,
			ThroughputError: validated.Error(measured.Throughput, arm.Metrics[study.Throughput].Median),
			P99Error:        validated.Error(measured.P99, arm.Metrics[study.TxnP99].Median),
			WALError:        validated.Error(measured.WALBytes, arm.Metrics[study.WALBytes].Median),
		})
	}
	return list, nil
}
