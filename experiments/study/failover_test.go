package study_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study"
	"tornpage/internal/testtier"
)

func studyFailover(t *testing.T, settings string, faults ...string) (*study.Arm, string) {
	const small = "design=streaming keys=2000 rate=500 clients=4 pool.pages=512 wal.segment=1MiB net.cross=10ms " +
		"timeout=100ms warmup=100ms duration=1s "
	steps, err := study.ParseFaults(faults...)
	require.NoError(t, err)

	r := runStudy(t, study.Study{Settings: study.Settings(small + settings), Faults: steps, Seeds: 1, Crashes: study.NoCrashes}, study.Options{})
	require.False(t, r.Failed(), r.Warnings)
	return r.Arms[0], strings.Join(r.Summary, "\n")
}

func TestSynchronousStandbyTakesOver(t *testing.T) {
	for _, fault := range []string{"at 300ms for 50ms power-off db-m", "at 300ms disk db-m/data lose"} {
		arm, summary := studyFailover(t, "workload=tpcb", fault)
		require.Equal(t, 1.0, arm.Metrics[study.Promotions].Median, fault)
		require.Contains(t, summary, "The standby was promoted, and had every acknowledged commit.")
	}
}

// The workloads' own checks pass only if exactly the counted commits are missing.
func TestAsynchronousStandbyLosesCommits(t *testing.T) {
	testtier.FullOnly(t)
	for _, workload := range []string{"workload=tpcb", "workload=sysbench sysbench.mode=update-non-index"} {
		arm, summary := studyFailover(t, workload+" standby.sync=off", "at 200ms for 200ms cut db -> db2", "at 300ms power-off db-m")
		require.InDelta(t, 55, arm.Metrics[study.LostCommits].Median, 25, "the commits of 110 ms")
		require.Equal(t, study.RolledBack, arm.Points[0].Outcome)
		require.Greater(t, arm.Metrics[study.Throughput].Median, 200.0, "the first writer committed only 150")
		require.Contains(t, summary, "The standby was promoted, and lacked ")
	}

	arm, summary := studyFailover(t, "workload=tpcb standby.sync=off")
	require.InDelta(t, 5, arm.Metrics[study.FailoverLoss].Median, 3, "the commits of the 10 ms on the link")
	require.Contains(t, summary, "A failover loses the acknowledged commits that the standby has not received")
	require.Equal(t, study.LosesData, arm.Verdict.Result)
}

func TestStallIsNotAveragedAway(t *testing.T) {
	arm, summary := studyFailover(t, "workload=tpcb", "at 400ms zone b down")
	require.Contains(t, summary, "Commits stopped after ")
	require.Contains(t, arm.Bottleneck, "a stall in ")
	require.NotContains(t, summary, "keeps up")

	_, summary = studyFailover(t, "workload=tpcb", "at 500ms kill db")
	require.Contains(t, summary, "A promoted synchronous standby waits")

	_, summary = studyFailover(t, "workload=tpcb standby.sync=off disk.wal.sync=20ms")
	require.Contains(t, summary, "The server cannot keep up with the offered load")
}

func TestOutageOfAScaledDownServerIsWithheld(t *testing.T) {
	testtier.FullOnly(t)
	steps, err := study.ParseFaults("at 100ms for 10ms power-off db-m")
	require.NoError(t, err)

	settings := study.Settings("design=local workload=tpcb keys=8000 rate=300 clients=2 warmup=100ms wal.segment=1MiB")
	r := runStudy(t, study.Study{Settings: settings, Faults: steps, Seeds: 1, Crashes: study.NoCrashes}, study.Options{})
	require.Contains(t, r.Withheld[study.TxnP99], "less WAL to replay")
}

func TestChartOfReplication(t *testing.T) {
	steps, err := study.ParseFaults("at 100ms for 100ms pause db2")
	require.NoError(t, err)
	const settings = "design=streaming workload=tpcb keys=200 rate=500 clients=4 pool.pages=512 wal.segment=1MiB warmup=50ms duration=400ms"

	for _, axes := range [][]string{{"cross-zone", "longest stall"}, {"catch-up", "commit p99"}} {
		r := runStudy(t, study.Study{Settings: study.Settings(settings), Factors: []study.Factor{study.Vary("standby.sync", "on", "off")},
			Faults: steps, Axes: axes, Seeds: 1, Crashes: study.NoCrashes}, study.Options{})
		synchronous, asynchronous := r.Arms[0].Metrics, r.Arms[1].Metrics
		require.InDelta(t, 100, synchronous[study.LongestStall].Median, 10)
		require.Less(t, asynchronous[study.LongestStall].Median, 50.0)
		require.Equal(t, synchronous[study.NetworkBytes].Median, synchronous[study.CrossZoneBytes].Median, "each server has a zone of its own")

		chart, err := r.TradeOffChart()
		require.NoError(t, err)
		for i, point := range chart.Points {
			require.Equal(t, r.Arms[i].Verdict.Text, point.Note)
			require.Equal(t, []int{1, 1}, []int{point.At[0].N, point.At[1].N}, axes)
		}
	}
}
