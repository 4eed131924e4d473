package main

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/cmd/tornpage/internal/runs"
)

const localPlan = "tornpage plan 1\nscenario local/register ops=200\nseed 1\n"

func outputJSON[T any](t *testing.T, line string) (j T) {
	stdout, _ := expectExit(t, app.ExitClean, line+" --json")
	require.NoError(t, json.Unmarshal([]byte(stdout), &j))
	return j
}

func seedColumn(t *testing.T, name string) (cells []string) {
	rows, err := csv.NewReader(strings.NewReader(fileText(t, "seeds.csv"))).ReadAll()
	require.NoError(t, err)
	require.Contains(t, rows[0], name)
	for _, row := range rows[1:] {
		cells = append(cells, row[slices.Index(rows[0], name)])
	}
	return cells
}

func TestSeedsSummarizeTheirSingleRuns(t *testing.T) {
	withPlan(t, localPlan+"at 20ms for 300ms kill db\n")
	var stalls []int64
	var cells []string
	for seed := 1; seed <= 4; seed++ {
		stall, found := outputJSON[runs.RunJSON](t, fmt.Sprint("run mine.plan --seed ", seed)).Narrative.Find("stall")
		require.True(t, found)
		stalls, cells = append(stalls, stall.Numbers["longest_ns"]), append(cells, fmt.Sprint(stall.Numbers["longest_ns"]))
	}
	sorted := slices.Sorted(slices.Values(stalls))

	total := outputJSON[runs.HuntJSON](t, "run mine.plan --seeds 4 --csv seeds.csv").Narrative[0]
	require.Equal(t, "stall", total.Kind)
	require.Equal(t, 4, total.Seeds)
	require.Equal(t, float64(sorted[1]+sorted[2])/2, total.Median)
	require.Equal(t, sorted[3], total.Worst)
	require.EqualValues(t, slices.Index(stalls, total.Worst)+1, total.WorstSeed)
	require.Equal(t, cells, seedColumn(t, "statement_stall_ns"))
	require.Equal(t, []string{"", "", "", ""}, seedColumn(t, "statement_failover"))

	stdout, _ := expectExit(t, app.ExitClean, "run mine.plan --seeds 4")
	require.Regexp(t, fmt.Sprintf(`longest commit stall +4 of 4 +\S+ms +\S+ms +%d`, total.WorstSeed), stdout)
}

func TestSeedsReportEachDemand(t *testing.T) {
	withPlan(t, localPlan+"config demand=linearizable,durable-disk-loss\n")
	check := func(line string) {
		stdout, stderr := expectExit(t, app.ExitUnknown, line)
		require.Contains(t, stdout, "demanded linearizable: held in 4 of 4 seeds\n", line)
		require.Contains(t, stdout, "demanded durable-disk-loss: not tested in 4 of 4 seeds\n", line)
		require.Contains(t, stderr, "demand=durable-disk-loss was not tested", line)
	}
	check("run mine.plan --seeds 4")

	expectExit(t, app.ExitUnknown, "hunt mine.plan --seeds 2 --resume mine.hunt --csv seeds.csv")
	check("hunt mine.plan --seeds 4 --resume mine.hunt --csv seeds.csv")
	require.Equal(t, slices.Repeat([]string{"not tested"}, 4), seedColumn(t, "demand_durable-disk-loss"))

	expectExit(t, app.ExitClean, "hunt mine.plan --seeds 4 --shard 1/2 --resume 1.shard")
	expectExit(t, app.ExitClean, "hunt mine.plan --seeds 4 --shard 2/2 --resume 2.shard")
	check("merge 1.shard 2.shard")

	stdout, _ := expectExit(t, app.ExitViolation, "hunt mine.plan --seeds 4 --shrink 0 --set synchronous-commit=off")
	require.Regexp(t, "demanded linearizable: broken in [1-4]", stdout)
}

// Generated plans misdirect reads of local's data disk, but only with settings under which checksums detect that.
func TestGeneratedFaultsAreTolerated(t *testing.T) {
	t.Chdir(t.TempDir())
	plan := ""
	for seed := 1; !strings.Contains(plan, "misdirect-read"); seed++ {
		require.Less(t, seed, 200)
		plan, _ = expectExit(t, app.ExitClean, fmt.Sprint("plan print local/register --strategy correlated --seed ", seed))
	}

	require.NoError(t, os.WriteFile("drawn.plan", []byte(plan), 0o600))
	stdout, _ := expectExit(t, app.ExitClean, "plan check drawn.plan")
	require.Contains(t, stdout, "within the scenario's fault budget")

	require.NoError(t, os.WriteFile("edited.plan", []byte(strings.Replace(plan, "checksums=on", "checksums=off", 1)), 0o600))
	stdout, _ = expectExit(t, app.ExitClean, "plan check edited.plan")
	require.Contains(t, stdout, "local does not tolerate misdirect-read")
}
