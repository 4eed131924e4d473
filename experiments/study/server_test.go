package study_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// A small server whose WAL device limits it: each checkpoint cycle has about 200 transactions.
const (
	serverSettings = "fpw=on wal.compression=off checksums=off checkpoint.time=2s checkpoint.bytes=64MiB clients=4 rate=0 " +
		"pool.pages=1024 redo.pages=1024 wal.segment=1MiB disk.sector=4KiB " +
		"disk.profile=fast disk.sync=10ms disk.mbps=2 disk.data.mbps=100 cpu.statement=20us " +
		"observed.record-bytes=600 observed.image-bytes=7000 observed.cold.pages=400 observed.cold.changes=1"
	serverFigures = "version=15 throughput=95 wal-bytes=6200 commit-ms=40 flush-ms=20 flush-bytes=20000 disk-busy=1 disk-fitted=1 lz4=0.25"
)

// studyServer runs a study of that server. file and figures replace its values, and set is given on the command line.
func studyServer(t *testing.T, file, figures, set string, factors ...study.Factor) (*study.Result, string) {
	settings := faults.WithValues(study.Settings(serverSettings), study.Settings(file)...)
	observed := faults.WithValues(study.Settings(serverFigures), study.Settings(figures)...)
	for i := range observed {
		observed[i].Key = study.BaselinePrefix + observed[i].Key
	}
	server, err := study.NewServer(settings, observed)
	require.NoError(t, err)
	s := study.Study{Server: server, Settings: study.Settings("design=local workload=observed " + set), Factors: factors,
		Seeds: 1, Crashes: study.NoCrashes}
	_, err = s.AddDefaults(settings)
	require.NoError(t, err)
	runs := 0
	r, err := s.Run(t.Context(), study.Options{Done: func(string) { runs++ }})
	require.NoError(t, err)
	require.Equal(t, s.Runs(), runs)
	require.False(t, r.Failed(), r.Warnings)
	return r, strings.Join(r.Summary, "\n")
}

func TestBriefNamesAMissingCheckOfTheFit(t *testing.T) {
	const missing = "no figure was held back"
	r, _ := studyServer(t, "", "commit-ms=0", "")
	require.Contains(t, fmt.Sprint(r.Brief(71, 80)), missing)

	r, _ = studyServer(t, "", "", "")
	require.NotContains(t, fmt.Sprint(r.Brief(71, 80)), missing)
}

func TestServerAdviceKeepsPageImages(t *testing.T) {
	testtier.FullOnly(t)
	protections := study.Vary("protection", "none", "compressed-fpw")
	r, summary := studyServer(t, "", "", "", protections)
	require.True(t, r.Baseline.Matches, r.Baseline)
	require.Contains(t, r.Tables()[0].Title, "Baseline")
	require.InEpsilon(t, 600, r.Arms[0].Metrics[study.WALBytes].Median, 0.05)
	require.Equal(t, []string{"wal_compression = lz4"}, r.Baseline.PostgresConf)
	require.Contains(t, summary, "Do not run with full_page_writes = off")
	require.Contains(t, summary, "the speed of the data disk is assumed (disk.iops)")

	r, _ = studyServer(t, "", "version=14", "", protections)
	require.Empty(t, r.Baseline.PostgresConf, "PostgreSQL 14 has no lz4")
	r, _ = studyServer(t, "", "", "disk.sector=8KiB", protections)
	require.Equal(t, []string{"wal_compression = lz4"}, r.Baseline.PostgresConf, "a kill tears pages on any disk")
	r, _ = studyServer(t, "", "", "disk.sector=8KiB kill.torn-writes=off", protections)
	require.Equal(t, []string{"full_page_writes = off"}, r.Baseline.PostgresConf)
	r, _ = studyServer(t, "fpw=off", "", "")
	require.Equal(t, []string{"full_page_writes = on"}, r.Baseline.PostgresConf)
}

func TestServerIsJudgedFigureByFigure(t *testing.T) {
	compression := study.Vary("wal.compression", "off", "lz4")
	r, summary := studyServer(t, "", "wal-bytes=3000", "", compression)
	require.Contains(t, r.Summary[0], "does not resemble your server: it misses WAL")
	require.NotContains(t, summary, "Compared with")
	require.Empty(t, r.Baseline.PostgresConf)

	r, summary = studyServer(t, "", "commit-ms=20", "", compression)
	require.Regexp(t, `^Compared with wal.compression=off, wal.compression=lz4 lowers WAL by`, summary)
	require.Contains(t, summary, "are withheld, because the baseline misses your server's mean commit latency")
	require.Contains(t, r.Baseline.Withheld, study.CommitP99)
	require.NotContains(t, fmt.Sprint(r.Tables()[1:], r.Charts()), "txn/s")
	require.Empty(t, r.Baseline.PostgresConf)
}

func TestServerRangeAndHeadroom(t *testing.T) {
	testtier.FullOnly(t)
	fpw := study.Vary("fpw", "on", "off")
	r, summary := studyServer(t, "", "disk-busy=0.5", "", fpw)
	require.Regexp(t, `fpw=off changes throughput by [+-]\d% to \+\d\d+%`, summary)
	require.Less(t, r.Arms[1].Capacity.Low, r.Arms[1].Capacity.High)

	r, _ = studyServer(t, "", "disk-busy=0 flush-bytes=0", "", fpw)
	require.Greater(t, r.Arms[0].Capacity.Low, 50.0, "the slowest disk still writes the observed WAL")

	r, summary = studyServer(t, "rate=50", "throughput=50 commit-ms=0 wal-bytes=6800", "", fpw)
	require.Contains(t, summary, "Your clients offer a fixed 50 txn/s")
	require.InEpsilon(t, 95.0/50, r.Arms[0].Capacity.Headroom, 0.15)
	require.Greater(t, r.Arms[1].Capacity.Headroom, r.Arms[0].Capacity.Headroom)
}

// Of P pages, n transactions change P * (1 - exp(-n/P)): 63.2% of n if n is P.
func TestServerIsScaledDown(t *testing.T) {
	testtier.FullOnly(t)
	r, summary := studyServer(t, "rate=1000 checkpoint.time=1000s checkpoint.bytes=1000GiB observed.cold.pages=1000000 "+
		"disk.sync=100us disk.mbps=1000", "", "", study.Vary("rate", "1000"))
	require.Contains(t, summary, "divided by 128")
	require.InEpsilon(t, 600+0.632*7000, r.Arms[0].Metrics[study.WALBytes].Median, 0.03)
	require.InEpsilon(t, 1000, r.Arms[0].Metrics[study.CheckpointInterval].Median, 0.03)
}

func TestServerFiguresAreChecked(t *testing.T) {
	_, err := study.NewServer(nil, study.Settings("baseline.thruput=5"))
	require.ErrorContains(t, err, "baseline.throughput")
	_, err = study.NewServer(nil, study.Settings("baseline.throughput=NaN"))
	require.ErrorContains(t, err, "expected a number")
	_, err = study.NewServer(nil, study.Settings("baseline.throughput=5"))
	require.ErrorContains(t, err, "is missing")
}
