package playground

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments/demo/playground/internal/inspect"
	"tornpage/experiments/demo/playground/internal/simulate"
	"tornpage/experiments/demo/recording"
)

// menuPlan returns the plan with which the menu opens a design, with further settings and steps.
func menuPlan(design, config, steps string) string {
	return header + design + "/register clients=5 think=5ms\nconfig disk.sync=2ms value.bytes=900 " + config + "\nseed 3\n" + steps + "\n"
}

func TestFirstStatementSaysWhatHappenedToCommits(t *testing.T) {
	for plan, want := range map[string]string{
		menuPlan("mirrored", "", "at 126ms for 600ms zone b down"):  `^Commits paused for \S+ms\. A commit needs 4 copies, and had only 2\.\nAt \S+, db continued in one zone`,
		menuPlan("mirrored", "", "at 126ms for 60ms zone b down"):   `^Commits paused for \S+ms\. A commit needs 4 copies, and had only 2\.`,
		menuPlan("quorum", "", "at 126ms for 600ms power-off s2-m"): `^Commits continued.*\nAt \S+, db replaced a segment`,
		menuPlan("quorum", "", "at 126ms for 600ms power-off db-m"): `^Commits paused for \d+ms\.(\n|$)`,
		menuPlan("local", "", "at 126ms for 600ms pause db"):        `^Commits paused for 6\d\dms\.$`,

		menuPlan("lake", "", "at 126ms for 100ms zone b down\nat 126ms for 100ms zone c down"): `A commit needs 2 copies, and had only 1\.`,
	} {
		story := tell(t, plan).Story
		i := slices.IndexFunc(story, func(l recording.Line) bool { return l.Kind == "commits" })
		require.GreaterOrEqual(t, i, 0, plan)
		assert.Regexp(t, want, story[i].Text, plan)
	}
}

func TestHeadingFollowsTheSettings(t *testing.T) {
	for plan, want := range map[string]string{
		menuPlan("quorum", "", ""):                        "write quorum 4/6, read quorum 3/6; ",
		menuPlan("quorum", "quorum.scheme=3/6", ""):       "write quorum 3/6, read quorum 3/6, no storage monitor; ",
		menuPlan("failover", "quorum.scheme=5/6", ""):     "write quorum 5/6, read quorum 2/6",
		menuPlan("mirrored", "mirrored.degrade=50ms", ""): "mirrored.degrade (50ms)",
	} {
		about := tell(t, plan).About
		assert.Contains(t, about, want)
		assert.NotContains(t, about, "4/6 writes")
	}
}

func TestFollowedWriteCountsTheCopiesThatMatter(t *testing.T) {
	spare := follow(t, menuPlan("quorum", "", "at 126ms for 500ms power-off s2-m"), 450*time.Millisecond, "").Life
	require.Contains(t, sceneOf(t, spare, "copies").Text, "4 of the 6 storage nodes")

	degraded := follow(t, menuPlan("mirrored", "", "at 126ms for 600ms zone b down"), 500*time.Millisecond, "").Life
	require.Contains(t, sceneOf(t, degraded, "copies").Text, "Commits no longer wait for mir2 and vol2")
	require.NotContains(t, sceneOf(t, degraded, "copies").Text, "quorum")
}

func TestReadOfALaterWriteIsNotCalledThisOne(t *testing.T) {
	later := 0
	for at := 150 * time.Millisecond; at < 550*time.Millisecond; at += 10 * time.Millisecond {
		for _, scene := range follow(t, menuPlan("quorum", "", "at 126ms for 500ms power-off s2-m"), at, "").Life.Scenes {
			if table := scene.View.Table; scene.Kind == "replica" && table != nil {
				written, read := table[1].Cells, table[len(table)-1].Cells
				isSame := slices.Equal(written[1:len(written)-1], read[1:len(read)-1])
				require.Equal(t, isSame, read[len(read)-1] == "all of it", read)
				if !isSame {
					later++
				}
			}
		}
	}
	require.Positive(t, later)
}

// A record that spans two segment files is synced only with the second.
func TestSyncedRecordsSurviveAPowerCut(t *testing.T) {
	for _, cut := range kindsOf(follow(t, firstStopOn("local"), courseTime, "").Life) {
		r := follow(t, firstStopOn("local"), courseTime, cut).Recording
		for _, synced := range r.Node("db").Log {
			require.Equal(t, recording.Never, r.Records[synced.Record].Discarded, "record %d after a cut at %s", synced.Record, cut)
		}
	}
}

func TestGapLiesBesideTheRecordsThatAreThere(t *testing.T) {
	disks := stepOf(t, readCourse(t)[4], "gap").View.Write.Disk
	boxes := disks[slices.IndexFunc(disks, func(p inspect.Place) bool { return p.Server == "s6" })].Boxes
	require.Contains(t, boxes[0][1], "earlier")
	require.Contains(t, boxes[len(boxes)-1][1], "later")
}

func TestOnlyTheWorkloadsServersShowALog(t *testing.T) {
	for _, node := range tell(t, menuPlan("restore", "", "")).Nodes {
		require.False(t, node.Role == "restore node" && len(node.Log) > 0, node.Name)
	}
}

func TestUnknownScenarioNamesItsLine(t *testing.T) {
	response := simulate.Run(simulate.Request{Name: "plan", Input: []byte(header + "qourum/register\nseed 1\n")})
	require.Regexp(t, `^plan:2:.*quorum/register`, response.Error)
}

func TestDifferentRestartsAreNotToldAsOne(t *testing.T) {
	const steps = `at 100ms for 60ms cut db -> s3
at 100ms for 60ms cut db -> s5
at 100ms for 60ms cut db -> s6
at 90ms for 400ms cut s1 <-> zone c
at 90ms for 400ms cut s4 <-> zone c
at 90ms for 400ms cut s2 <-> zone c
at 90ms for 400ms cut s5 <-> s1
at 90ms for 400ms cut s5 <-> s2
at 90ms for 400ms cut s5 <-> s4
at 150ms for 20ms power-off db-m
at 150ms for 400ms power-off s1-m
at 150ms for 400ms power-off s2-m
at 150ms for 400ms power-off s4-m`

	story := tell(t, menuPlan("quorum", "quorum.scheme=3/6", steps)).Story
	i := slices.IndexFunc(story, func(l recording.Line) bool { return l.Kind == "server-events" })
	require.GreaterOrEqual(t, i, 0)
	require.Contains(t, story[i].Text, "db lost power at 150ms, and restarted at 170ms")
	require.Contains(t, story[i].Text, "s1, s2 and s4 lost power at 150ms, and restarted at 550ms")
}
