package rig

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
	"tornpage/internal/testtier"
)

func TestRecordedCases(t *testing.T) {
	all, err := readSetups(nil)
	require.NoError(t, err)
	require.GreaterOrEqual(t, len(all), 13)
	for _, s := range all {
		require.Len(t, s.throughput, 2, s.name())
		_, err := s.study()
		require.NoError(t, err, s.name())
	}
	small, err := all.choose(compare.Job{Only: []string{"max_wal_size=64MB"}})
	require.NoError(t, err)
	segments, err := small[0].checkpointSegments()
	require.NoError(t, err)
	require.EqualValues(t, 2, segments)
	_, err = all.choose(compare.Job{Only: []string{"tpcc"}})
	require.ErrorContains(t, err, "Available: full_page_writes=on; ")
}

func TestBadResultsAreRefused(t *testing.T) {
	const figures = `"txn_per_s": 10, "p99_ms": 5}`
	for text, want := range map[string]string{
		" \n":                                     "f has no results",
		"\nrig: loading":                          "f:2: expected one JSON object",
		`{` + figures:                             `f:1: a result needs "case"`,
		`{"case": "", "txn_per_s": 10}`:           `"p99_ms" above 0`,
		`{"case": "disks=two", ` + figures:        `disks is "two"; use shared or separate`,
		`{"case": "mbps=NaN", ` + figures:         `mbps is "NaN"`,
		`{"case": "rows=150000", ` + figures:      "multiple of 100000",
		`{"case": "iops=1 iops=2", ` + figures:    "iops is given twice",
		`{"case": "full_page_writes", ` + figures: "expected KEY=VALUE",
		`{"case": "server=mariadb", ` + figures:   "needs workload=sysbench",
	} {
		require.ErrorContains(t, new(setups).addResults("f", text), want)
	}
	_, err := Experiment().Configure([]string{"result=f"})
	require.ErrorContains(t, err, "use results=FILE")
}

func FuzzResults(f *testing.F) {
	f.Add(`{"case": "workload=sysbench max_wal_size=64 standby_rtt_ms=4", "txn_per_s": 10, "p99_ms": 5, "wal_bytes_per_txn": 7}`)
	f.Fuzz(func(t *testing.T, text string) {
		var all setups
		if all.addResults("f", text) == nil {
			require.NotEmpty(t, all)
			_, _ = all[0].study() // it may refuse, but not panic
		}
	})
}

// Runs that disagree, and cases without runs, are shown but count for no goal.
func TestReport(t *testing.T) {
	var all setups
	require.NoError(t, all.addResults("f", "\uFEFF"+strings.Join([]string{
		`{"case": "", "txn_per_s": 100, "p99_ms": 10}`,
		`{"case": "clients=8  full_page_writes=on", "txn_per_s": 100, "p99_ms": 20}`,
		`{"case": "full_page_writes=off", "txn_per_s": 200, "p99_ms": 10}`,
		`{"case": "clients=2", "txn_per_s": 50, "p99_ms": 10}`,
		`{"case": "clients=2", "txn_per_s": 60, "p99_ms": 10, "idle_cores": 0.1}`,
	}, "\r\n")))
	_, err := all.add("disks=separate")
	require.NoError(t, err)
	for i, simulated := range []float64{110, 180, 500, 150} {
		all[i].simulation = &study.Arm{Metrics: map[string]study.Summary{
			study.Throughput: {Estimate: stats.Estimate{Median: simulated}},
			study.TxnP99:     {Estimate: stats.Estimate{Median: 12}},
		}}
	}
	r := all.report(false, false)
	require.Equal(t, [][]string{
		{"1", "100.0 / 110.0 +10%", "(15 / 12)", "- / 0"},
		{"2", "200.0 / 180.0 -10%", "10 / 12 +20%", "- / 0"},
		{"3", "(55.0 / 500.0)", "(10 / 12)", "- / 0"},
		{"4", "- / 150.0", "- / 12", "- / 0"},
	}, r.Tables[1].Rows)
	require.Equal(t, [][]string{
		{"2 / 1", "full_page_writes: off / on", "2.00 / 1.64 -18%"},
		{"3 / 1", "clients: 2 / 8", "(0.55 / 4.55)"},
		{"4 / 1", "disks: separate / shared", "- / 1.36"},
	}, r.Tables[2].Rows)
	require.Len(t, r.Notes, 3)
	require.Contains(t, r.Notes[2], "Case 3 was measured with less than 0.5 idle cores")
	var met []bool
	for _, goal := range r.Goals {
		met = append(met, goal.Met)
	}
	require.Equal(t, []bool{true, false, true}, met, "throughput, ratio and p99")
}

func TestUsersCasesAreSimulated(t *testing.T) {
	testtier.FullOnly(t)
	const small = "workload=sysbench rows=2000 seconds=1 "
	file := filepath.Join(t.TempDir(), "results.jsonl")
	require.NoError(t, os.WriteFile(file, []byte(`{"case": "`+small+`", "txn_per_s": 1e6, "p99_ms": 5}`), 0o600))
	configured, err := Experiment().Configure([]string{"results=" + file, "predict=" + small + "wal_compression=zstd"})
	require.NoError(t, err)
	r, err := configured.Run(t.Context(), compare.Job{Seed: 1})
	require.NoError(t, err)
	require.False(t, r.Goals[0].Met)
	require.Regexp(t, `^- / [1-9]`, r.Tables[1].Rows[1][1])

	configured, err = Experiment().Configure([]string{"predict=" + small + "wal_writer_flush_after=0"})
	require.NoError(t, err)
	_, err = configured.Run(t.Context(), compare.Job{Seed: 1})
	require.ErrorContains(t, err, "wal_writer_flush_after", "a parameter that is not modelled must not be ignored")
}
