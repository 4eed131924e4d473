package playground

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/demo/playground/internal/tradeoff"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/study"
	"tornpage/faults"
	"tornpage/internal/testtier"
	"tornpage/model/estimate"
)

var rewrite = flag.Bool("rewrite", false, "measure internal/tradeoff/measurements.json again")

// runStudy runs s on the ingest workload, with an arm for each combination of options.
func runStudy(t *testing.T, s study.Study, settings string, factors ...[]tradeoff.Option) []*study.Arm {
	t.Helper()
	var err error
	s.Scenario, err = experiments.Find("local/ingest")
	require.NoError(t, err)
	s.Settings, s.Seeds, s.FirstSeed, s.SkipChecks = study.Settings(settings), 1, 1, true
	for i, options := range factors {
		factor := study.Factor{Name: fmt.Sprint("factor", i)}
		for _, o := range options {
			factor.Levels = append(factor.Levels, study.Level{Label: o.Label, Settings: study.Settings(o.Settings)})
		}
		s.Factors = append(s.Factors, factor)
	}
	result, err := s.Run(t.Context(), study.Options{Workers: 1})
	require.NoError(t, err)
	return result.Arms
}

// TestTradeoffMeasurements checks that the stored inputs still give the estimate that new
// pilot runs give, at a size other than the stored one. With -rewrite it measures them again.
func TestTradeoffMeasurements(t *testing.T) {
	if *rewrite {
		rewriteMeasurements(t)
		return
	}
	testtier.FullOnly(t)
	sliders := tradeoff.Sliders{DataMiB: 8 << 10, CheckpointMiB: 1 << 10, Device: 1, KeyOrder: 1}
	rows, err := tradeoff.Predict(sliders)
	require.NoError(t, err)
	fresh := runStudy(t, study.Study{Estimate: true}, sliders.Settings()+" "+tradeoff.Protections[0].Settings)[0]
	assert.InEpsilon(t, fresh.Metrics[study.WALBytes].Median, rows[0].WALBytes, 0.1, "run with -rewrite")
	assert.InEpsilon(t, fresh.Metrics[study.Throughput].Median, rows[0].Throughput, 0.1, "run with -rewrite")
	for _, row := range rows {
		plan, err := faults.Parse(row.Label, row.Risk.Plan)
		require.NoError(t, err)
		result, err := experiments.Run(plan, run.Options{})
		require.NoError(t, err)
		if row.Risk.Refused+row.Risk.Corrupt == 0 {
			assert.True(t, result.Green(), row.Label)
		} else if row == rows[len(rows)-1] {
			assert.False(t, result.Green(), "the linked power cut no longer damages unprotected pages; run with -rewrite")
		}
	}
}

func rewriteMeasurements(t *testing.T) {
	m := tradeoff.Stored()
	t.Run("inputs", func(t *testing.T) {
		m.Rows, m.Inputs = 1e9, nil
		settings := fmt.Sprintf("%s %s ingest.preload=%.0f", tradeoff.Workload, tradeoff.Layouts[0].Settings, m.Rows)
		arms := runStudy(t, study.Study{Estimate: true}, settings, tradeoff.KeyOrders, tradeoff.Devices, tradeoff.Protections)
		var inputs []estimate.Inputs
		for _, a := range arms {
			inputs, m.DataBytes = append(inputs, a.Inputs), a.DataBytes
		}
		byDevice := slices.Collect(slices.Chunk(inputs, len(tradeoff.Protections)))
		m.Inputs = slices.Collect(slices.Chunk(byDevice, len(tradeoff.Devices)))
	})
	t.Run("risks", func(t *testing.T) {
		m.Risks = nil
		for _, order := range tradeoff.KeyOrders {
			m.Risks = append(m.Risks, measureRisks(t, order))
		}
	})
	t.Run("simulations", func(t *testing.T) {
		m.Simulations = nil
		for _, point := range []struct {
			sliders     tradeoff.Sliders
			window      estimate.Window
			protections int // the first so many
		}{
			{tradeoff.Sliders{DataMiB: 128, CheckpointMiB: 16, Device: 1, KeyOrder: 1}, estimate.Window{Warmup: 1, Duration: 3}, 6},
			{tradeoff.Sliders{DataMiB: 128, CheckpointMiB: 16, Layout: 1}, estimate.Window{Warmup: 0.5, Duration: 2.5}, 3},
			{tradeoff.Sliders{DataMiB: 256, CheckpointMiB: 32, Device: 2, KeyOrder: 1}, estimate.Window{Warmup: 0.2, Duration: 0.5}, 1},
		} {
			s, w := point.sliders, point.window
			settings := fmt.Sprintf("%s warmup=%.0fms duration=%.0fms", s.Settings(), 1000*w.Warmup, 1000*w.Duration)
			for i, a := range runStudy(t, study.Study{}, settings, tradeoff.Protections[:point.protections]) {
				m.Simulations = append(m.Simulations, tradeoff.Simulation{Sliders: s, Protection: i, Window: w,
					Throughput: a.Metrics[study.Throughput].Median, WALBytes: a.Metrics[study.WALBytes].Median})
			}
		}
	})
	text, err := json.Marshal(m)
	require.NoError(t, err)
	text = regexp.MustCompile(`\d+\.\d{5,}(e-?\d+)?`).ReplaceAllFunc(text, func(number []byte) []byte {
		value, _ := strconv.ParseFloat(string(number), 64)
		return strconv.AppendFloat(nil, value, 'g', 4, 64)
	})
	text = regexp.MustCompile(`\{"(Workload|powerCuts|sliders)"`).ReplaceAll(text, []byte("\n$0"))
	require.False(t, t.Failed())
	require.NoError(t, os.WriteFile("internal/tradeoff/measurements.json", append(text, '\n'), 0o644))
}

// measureRisks runs crash trials. Each protection's plan is the first trial that corrupted data without any.
func measureRisks(t *testing.T, order tradeoff.Option) (risks []tradeoff.Risk) {
	arms := runStudy(t, study.Study{Crashes: 40}, order.Settings+" warmup=0s duration=5ms", tradeoff.Protections)
	failures := arms[len(arms)-1].Risk.Failures
	corrupt := slices.IndexFunc(failures, func(trial study.Trial) bool { return trial.Outcome == study.Corrupt })
	require.GreaterOrEqual(t, corrupt, 0)
	trial, err := faults.Parse("trial", failures[corrupt].Plan)
	require.NoError(t, err)
	for i, a := range arms {
		settings := study.Settings(tradeoff.Protections[i].Settings) // the first is the design
		plan := faults.Plan{Scenario: settings[0].Value + "/ingest", Seed: trial.Seed, Params: trial.Params, Config: settings[1:]}
		r := a.Risk
		risks = append(risks, tradeoff.Risk{PowerCuts: r.PowerCuts, Repaired: r.Outcomes[study.Repaired].Count, Damaged: r.Outcomes[study.RuleBroken].Count,
			Refused: r.Outcomes[study.Refused].Count, Corrupt: r.Outcomes[study.Corrupt].Count, Plan: faults.Print(plan)})
	}
	return risks
}

func TestTradeoffFollowsTheSliders(t *testing.T) {
	fullPageWrites := func(s tradeoff.Sliders) tradeoff.Row {
		rows, err := tradeoff.Predict(s)
		require.NoError(t, err)
		for _, row := range rows {
			require.Positive(t, row.Throughput)
			require.Greater(t, row.WALBytes, row.ImageBytes)
			if row.DataWriteBytes > 0 { // log-only storage has more disks
				require.Less(t, row.Throughput, 1.01*rows[len(rows)-1].Throughput, "%s is faster than no protection", row.Label)
			}
		}
		return rows[0]
	}
	base := fullPageWrites(tradeoff.Sliders{DataMiB: 8192, CheckpointMiB: 1024, Device: 1, KeyOrder: 1})
	assert.Less(t, fullPageWrites(tradeoff.Sliders{DataMiB: 128, CheckpointMiB: 1024, Device: 1, KeyOrder: 1}).WALBytes, base.WALBytes/2)
	assert.Less(t, fullPageWrites(tradeoff.Sliders{DataMiB: 8192, CheckpointMiB: 65536, Device: 1, KeyOrder: 1}).WALBytes, base.WALBytes/2)
	assert.Less(t, fullPageWrites(tradeoff.Sliders{DataMiB: 8192, CheckpointMiB: 1024, Device: 1, KeyOrder: 0}).WALBytes, base.WALBytes/2)
	assert.Less(t, fullPageWrites(tradeoff.Sliders{DataMiB: 8192, CheckpointMiB: 1024, Device: 0, KeyOrder: 1}).Throughput, base.Throughput/2)
	rows, err := tradeoff.Predict(tradeoff.Sliders{DataMiB: 8192, CheckpointMiB: 1024, Device: 1, KeyOrder: 1})
	require.NoError(t, err)
	doubled, unprotected := rows[2], rows[len(rows)-1]
	assert.Greater(t, doubled.DataWriteBytes, 1.8*unprotected.DataWriteBytes, "a double-write buffer is not free")
	assert.Less(t, doubled.Throughput, unprotected.Throughput)
	_, err = tradeoff.Predict(tradeoff.Sliders{DataMiB: 8192, CheckpointMiB: 1024, Device: 3})
	require.ErrorContains(t, err, "out of range")
}
