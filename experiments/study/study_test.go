package study_test

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/design/local"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/workload/tpcb"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

func small(t *testing.T, factors ...study.Factor) study.Study {
	sc, err := experiments.Find("local/tpcb")
	require.NoError(t, err)
	return study.Study{Scenario: sc, Factors: factors, Seeds: 2, FirstSeed: 1,
		Settings: study.Settings("keys=2000 clients=2 pool.pages=128 redo.pages=128 wal.segment=1MiB warmup=1ms duration=20ms")}
}

func runStudy(t *testing.T, s study.Study, opt study.Options) *study.Result {
	r, err := s.Run(t.Context(), opt)
	require.NoError(t, err)
	return r
}

func asJSON(t *testing.T, r *study.Result) string {
	text, err := json.Marshal(r)
	require.NoError(t, err)
	return string(text)
}

func TestPointsArePairedAndReplay(t *testing.T) {
	r := runStudy(t, small(t, study.Vary("full_page_writes", "on", "off")), study.Options{})
	require.Empty(t, r.Warnings)
	require.False(t, r.Failed())
	require.Nil(t, r.Arm("on").Metrics[study.WALBytes].Difference)
	require.Less(t, r.Arm("off").Metrics[study.WALBytes].Change.Median, -50.0)
	require.Zero(t, r.Arm("off").Metrics[study.ImageBytes].High)

	point := r.Arm("off").Points[1]
	plan, err := faults.Parse("point", point.Plan)
	require.NoError(t, err)
	result, err := experiments.Run(plan, run.Options{})
	require.NoError(t, err)
	replayed, err := study.NewPoint(result)
	require.NoError(t, err)
	require.Equal(t, *point, replayed)
}

func TestInterruptAndResume(t *testing.T) {
	s := small(t, study.Vary("checksums", "on", "off"))
	s.Crashes = 1
	path := filepath.Join(t.TempDir(), "journal")
	open := func() *resume.Journal {
		j, err := resume.Open(path, "test")
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, j.Close()) })
		return j
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	partial, err := s.Run(ctx, study.Options{Workers: 1, Journal: open(), Done: func(string) { cancel() }})
	require.ErrorIs(t, err, context.Canceled)
	require.Equal(t, []string{"the study is incomplete: 1 of 7 runs finished"}, partial.Warnings)
	require.NoError(t, partial.WriteHTML(&bytes.Buffer{}, ""))
	require.NoError(t, partial.WriteCSV(&bytes.Buffer{}))
	require.Equal(t, asJSON(t, runStudy(t, s, study.Options{Workers: 3})), asJSON(t, runStudy(t, s, study.Options{Workers: 1, Journal: open()})))
}

func TestCrashOutcomes(t *testing.T) {
	s := small(t, study.Vary("fpw", "on", "off"), study.Vary("checksums", "on", "off"))
	s.Seeds, s.Crashes, s.Settings = 1, 3, study.Settings("keys=200 pool.pages=12 redo.pages=16 wal.segment=64KiB checkpoint.time=1h warmup=0s duration=5ms")
	r := runStudy(t, s, study.Options{})
	require.Empty(t, r.Arm("on", "off").Risk.Failures)
	require.Positive(t, r.Arm("on", "on").Risk.Outcomes[study.Repaired].Count)
	require.Positive(t, r.Arm("off", "on").Risk.Outcomes[study.Refused].Count)
	require.Equal(t, "0 (at most 70.8%)", r.Arm("off", "on").Risk.Outcomes[study.Corrupt].String())
	require.Positive(t, r.Arm("off", "off").Risk.Outcomes[study.Corrupt].Count)
	require.False(t, r.Failed(), "torn pages explain the damage")
}

func TestUnregisteredDesign(t *testing.T) {
	design := local.Design()
	design.Name = "mine"
	design.Settings = append(design.Settings, scenario.Declare(func(v *scenario.Values) bool { return v.Config("unused", "").Bool(false) })...)
	s := small(t, study.Vary("unused", "on", "off"))
	var err error
	s.Scenario, err = experiments.Compose(design, tpcb.Workload())
	require.NoError(t, err)
	require.Equal(t, 2*(2+study.DefaultCrashes+1), s.Runs(), "an outside design gets crash trials and a hunt")
	s.Seeds, s.Crashes = 1, 1
	s.Metrics = []study.Metric{{Key: "commits", Value: func(m *bench.Measurement) float64 { return float64(m.Commits) }}}
	r := runStudy(t, s, study.Options{})
	require.Positive(t, r.Arms[1].Metrics["commits"].Median)
	require.Len(t, r.Warnings, 1)
	require.Contains(t, r.Warnings[0], "varying unused changed nothing")
}

func TestDataTooLargeForCrashTrials(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"init.sql":   "CREATE TABLE t (n int); INSERT INTO t SELECT * FROM generate_series(1, 10000);",
		"script.sql": "INSERT INTO t VALUES (1);",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	t.Chdir(dir)
	sc, err := experiments.Find("local/sql")
	require.NoError(t, err)
	r := runStudy(t, study.Study{Scenario: sc, Factors: []study.Factor{study.Vary("fpw", "on", "off")}, Seeds: 1, Crashes: 2,
		Settings: study.Settings("sql.init=init.sql sql.script=script.sql warmup=0s duration=20ms")}, study.Options{})
	require.True(t, r.Complete)
	require.Contains(t, strings.Join(r.Warnings, "\n"), "no crash trials, because the data is too large")
	require.Contains(t, strings.Join(r.Summary, "\n"), "With fpw=on, no crash trials ran; a warning says why")
}

func TestSummary(t *testing.T) {
	s := small(t, study.Vary("fpw", "on", "off"))
	require.Equal(t, 4, s.Runs(), "Go callers get no crash trials that they did not ask for")
	r := runStudy(t, s, study.Options{})
	summary := strings.Join(r.Summary, "\n")
	require.Regexp(t, `^Compared with fpw=on, fpw=off .*lowers WAL by [\d.]+% \(from [\d,]+ to \d+ bytes/txn\)`, summary)
	require.Contains(t, summary, "\nBottleneck: ")
	require.Contains(t, summary, "\nWith fpw=off, nothing repairs a page that a power cut or a kill tears.")
	require.Contains(t, summary, "does not cover whole checkpoint cycles, so")
	var html strings.Builder
	require.NoError(t, r.WriteHTML(&html, ""))
	require.Regexp(t, `(?s)Compared with fpw=on.*Unsafe.*gains and pays.*<details>.*<table>.*<figcaption>WAL<`, html.String())
	require.NotContains(t, html.String(), "<figcaption>Network")

	s.Crashes = study.AutoCrashes
	require.Equal(t, 2*(2+study.DefaultCrashes), s.Runs())
	s.Factors = []study.Factor{study.Vary("fill", "80", "90")}
	require.Equal(t, 4, s.Runs(), "no safeguard is weakened")
}

func TestOutputsKeepLabelsAsText(t *testing.T) {
	steps, err := study.ParseFaults("at 5ms for 5ms pause db")
	require.NoError(t, err)
	s := small(t, study.Factor{Name: "case", Levels: []study.Level{{Label: "=1+1"}, {Label: "<b>a/b c", Faults: steps}}})
	r := runStudy(t, s, study.Options{})
	var html, table, bench strings.Builder
	require.NoError(t, r.WriteHTML(&html, ""))
	require.NotContains(t, html.String(), "<b>a")
	require.Equal(t, []compare.Event{{Label: "at 5ms for 5ms pause db", From: 0.005, To: 0.01}}, r.Charts()[0].Events)
	require.NoError(t, r.WriteCSV(&table))
	rows, err := csv.NewReader(strings.NewReader(table.String())).ReadAll()
	require.NoError(t, err)
	require.Equal(t, []string{"'=1+1", "2"}, rows[1][:2])
	require.NoError(t, r.WriteBenchstat(&bench))
	require.Equal(t, 2, strings.Count(bench.String(), "\nBenchmarkStudy/case=<b>a_b_c 1 "))
}

func TestRefusals(t *testing.T) {
	for want, f := range map[string]study.Factor{
		`did you mean "checkpoint.time"`: study.Vary("checkpoint.tiem", "1s"),
		"quorum.scheme does not apply":   study.Vary("quorum.scheme", "4/6"),
		"ops does not apply":             study.Vary("ops", "5"),
		"measure does not apply":         study.Vary("measure", "off"),
		"maybe":                          study.Vary("fpw", "on", "maybe"),
		"the value on twice":             study.Vary("fpw", "on", "on"),
		"value 2 of fpw is empty":        study.Vary("fpw", "on", ""),
		"clients is given twice":         study.Vary("clients", "1"),
		"qourum":                         study.Vary("design", "qourum"),
		"more than 256 arms":             study.Vary("fill", make([]string, 257)...),
	} {
		require.ErrorContains(t, small(t, f).Check(study.Options{}), want)
	}
	for fault, want := range map[string]string{"at 1s kill db": "after the measurement window", "at 1ms kill nobody": "nobody", "at soon": "column 4",
		"zone b down": "starts with its time", "": "expected a step"} {
		s := small(t)
		var err error
		if s.Faults, err = study.ParseFaults(fault); err == nil {
			err = s.Check(study.Options{})
		}
		require.ErrorContains(t, err, want)
	}
	twin := study.Factor{Name: "code", Levels: []study.Level{{Label: "old"}, {Label: "new", Scenario: new(small(t).Scenario)}}}
	require.ErrorContains(t, small(t, twin).Check(study.Options{}), "its own Name")
	var tooLarge *study.MemoryError
	require.ErrorAs(t, small(t).Check(study.Options{Memory: 1 << 20}), &tooLarge)
}

// A new writer once asked for the WAL again faster than a slow link could deliver it, without end.
func TestQuorumOpensOnASlowLink(t *testing.T) {
	testtier.FullOnly(t)
	s := study.Study{Seeds: 1, Settings: study.Settings("design=quorum workload=sysbench keys=20000 clients=1 " +
		"net.mbit=200 net.cross=4ms warmup=0s duration=100ms")}
	r := runStudy(t, s, study.Options{})
	require.False(t, r.Failed(), r.Warnings)
	require.Less(t, r.Arms[0].Metrics[study.Recovery].Median, 1000.0)
}

// The window holds about ten commits, so one more in every seed is no effect of the cores.
func TestAFewCommitsShowNoDifference(t *testing.T) {
	testtier.FullOnly(t)
	s := study.Study{Seeds: 2, Crashes: study.NoCrashes, Factors: []study.Factor{study.Vary("cores", "0.5", "4")},
		Settings: study.Settings("design=mirrored workload=tpcb keys=20000 clients=4 warmup=100ms duration=400ms pool.pages=1024 " +
			"wal.segment=1MiB checkpoint.time=250ms disk.sync=8ms disk.mbps=20 disk.iops=3000 net.cross=4ms net.mbit=200")}
	r := runStudy(t, s, study.Options{})
	require.NotRegexp(t, "(lowers|raises) throughput", r.Summary[0])
	require.Contains(t, strings.Join(r.Warnings, "\n"), "give a longer --duration")
}
