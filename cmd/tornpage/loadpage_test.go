package main

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
	"tornpage/engine/host"
	"tornpage/experiments/dbrun"
	"tornpage/internal/testtier"
)

// TestWaitLabels checks that reports use a design's label for a wait event, and JSON its name.
func TestWaitLabels(t *testing.T) {
	args := []string{"run", "ndb/register", "--set", "ops=20", "--no-faults", "--load"}
	text, _, _ := call(args...)
	require.Contains(t, text, "Net:DataNode")
	require.NotContains(t, text, "Net:PageServer")
	data, _, _ := call(append(args, "--json")...)
	require.Contains(t, data, `"Net:PageServer"`)
}

// TestLoadPage: the page of a run has its waits, its cores and the command that
// makes the same bytes again.
func TestLoadPage(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	page := func() string {
		stdout, stderr, code := call("run", "local/tpcb", "--seed", "7", "--set", "cores=2", "--no-faults", "--load", "--html", "load.html")
		require.Equal(t, app.ExitClean, code, stderr)
		require.Contains(t, stdout, "load of db: average active sessions by wait event", "the terminal has it as before")
		require.Contains(t, stderr, "next: open load.html")
		text, err := os.ReadFile("load.html")
		require.NoError(t, err)
		return string(text)
	}
	first := page()
	for _, want := range []string{"Database load of local/tpcb, seed 7", "IO:WALSync", "2 cores", "Top waits",
		"Active sessions by statement", "Top statements", "Index Scan using", "Who blocks whom",
		"tornpage run local/tpcb --seed 7 --set cores=2 --no-faults --load --html load.html"} {
		require.True(t, strings.Contains(first, want), "the page lacks %q", want)
	}
	require.True(t, first == page(), "the same run gives the same page")
}

// Two intervals: one session that reads, then three that sync and one that works.
func TestLoadPageNumbers(t *testing.T) {
	l := &dbrun.Load{Process: "db", Cores: 2, Samples: []dbrun.LoadSample{{To: time.Second, Boots: 1}, {From: time.Second, To: 2 * time.Second}}}
	l.Samples[0].Waited[host.WaitDataRead] = time.Second
	l.Samples[0].Waited[host.WaitSleep] = time.Hour
	l.Samples[1].Waited[host.WaitWALSync] = 3 * time.Second
	l.Samples[1].Waited[host.WaitCPU] = time.Second
	p := runs.LoadPage(l, &runs.LoadFlags{})
	require.Equal(t, "2.50 average active sessions on 2 cores, with a peak of 4.00 at 1s. Top wait event: IO:WALSync.", p.Verdict)
	require.False(t, p.Good)
	r := p.Parts[0].Report
	require.Equal(t, [][]string{
		{"IO:WALSync", "1.50", "60.0 %", "3.00", "1s"}, {"CPU", "0.50", "20.0 %", "1.00", "1s"}, {"IO:DataRead", "0.50", "20.0 %", "1.00", "0s"},
	}, r.Tables[0].Rows)
	require.Equal(t, [][]string{{"0s", "1s", "1"}}, r.Tables[1].Rows)
	require.Len(t, r.Charts[0].Series, 4)
	require.Equal(t, [][2]float64{{0, 0}, {1, 0}, {1, 3}, {2, 3}}, r.Charts[0].Series[0].Points)

	l.Cores = 4
	require.True(t, runs.LoadPage(l, &runs.LoadFlags{}).Good)
	empty := runs.LoadPage(&dbrun.Load{Process: "db", Cores: 1}, &runs.LoadFlags{})
	require.Contains(t, empty.Verdict, "0.00 average active sessions")
}

func TestLoadChartMarksFaults(t *testing.T) {
	t.Chdir(t.TempDir())
	const plan = "tornpage plan 1\nscenario local/register ops=80\nseed 1\nat 50ms for 10ms kill db\n" +
		"at 100ms for 100ms disk db-m/wal stall\nat 150ms for 100ms pause c1\n"
	require.NoError(t, os.WriteFile("faults.plan", []byte(plan), 0o600))
	stdout, _ := expectExit(t, app.ExitClean, "replay faults.plan --load --html load.html")
	require.Contains(t, stdout, "kill db")
	for _, label := range []string{"50ms to 60ms: kill db", "100ms to 250ms: pause, stall"} {
		require.True(t, strings.Contains(fileText(t, "load.html"), label), label)
	}
}
