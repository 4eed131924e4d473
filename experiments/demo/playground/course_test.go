package playground

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/demo/playground/internal/inspect"
	"tornpage/experiments/demo/playground/internal/simulate"
	"tornpage/faults"
	"tornpage/internal/reseed"
)

var followedDesigns = []string{"local", "doublewrite", "streaming", "quorum", "lake"}

// firstStopOn returns the plan of the course's first stop, for any design.
func firstStopOn(design string) string {
	const longRows = "value.bytes=1900 value.fixed=on checkpoint.records=16 checkpoint.target=0"
	return fmt.Sprintf(coursePlan, design+"/register group=1 clients=2 think=20ms keys=12", longRows, "")
}

var runCourseOnce = sync.OnceValues(runCourse)

func readCourse(t testing.TB) []*stop {
	course, err := runCourseOnce()
	require.NoError(t, err)
	return course
}

func withSeed(plan string, seed int) string {
	return strings.Replace(plan, "seed 3", fmt.Sprint("seed ", seed), 1)
}

func follow(t testing.TB, plan string, at time.Duration, cut string, set ...faults.KV) simulate.Response {
	response := simulate.Run(simulate.Request{Input: []byte(plan), Follow: &simulate.Follow{At: at, Cut: cut}, Set: set})
	require.Empty(t, response.Error)
	return response
}

func kindsOf(life *simulate.Life) (kinds []string) {
	for _, scene := range life.Scenes {
		kinds = append(kinds, scene.Kind)
	}
	return kinds
}

// courseAnswers has, for each prediction of each stop, the right choice and what the simulation says in the next step.
var courseAnswers = [][][2]string{
	{{"No", "WAL ends before the commit record. c\\d had no answer"}, {"Yes", "finds the commit record, which db had synced"}},
	{{"Fewer than that", "waiting in memory for the next flush"}},
	{{"No", "The asynchronous standby db2 takes over.*an acknowledged write is lost"}, {"Yes", "The synchronous standby db2 takes over, and finds the commit record"}},
	{{"Yes", "4 of the 6 storage nodes"}, {"It waits", "only 3 of the 4 copies"}},
	{{"No", `has committed, \d\.\d ms after`}, {"From a peer", "that is gossip"}},
	{{"In a WAL record", "as a delta"}, {"The speed of reads", "as a delta"}},
	{{"No", "copies the page image"}, {"No", "no intact copy replaced it"}},
	{{"No", "still get the old values"}, {"No", "none of the transaction before, and now see all"}},
}

func TestEveryStopShowsItsEffect(t *testing.T) {
	course := readCourse(t)
	require.Len(t, course, len(courseAnswers))
	for i, s := range course {
		answers := courseAnswers[i]
		for j, step := range s.Steps {
			if p := step.Prediction; p != nil {
				require.Equal(t, answers[0][0], p.Choices[p.Answer], p.Question)
				require.Regexp(t, answers[0][1], s.Steps[j+1].Text, p.Question)
				answers = answers[1:]
			}
		}
		require.Empty(t, answers, s.Title)

		require.GreaterOrEqual(t, len(s.Comparison), 3, "%s contrasts two outcomes", s.Title)
		for _, term := range s.Terms {
			require.NotEmpty(t, term.Definition, term.Name)
		}
	}

	answered := stepOf(t, course[0], "answer").View.Write
	require.Equal(t, strings.Repeat("n", 16), placeOf(answered, "buffer pool").Sectors)
	require.Equal(t, strings.Repeat("o", 16), placeOf(answered, "data file").Sectors, "the question says that the data file lacks the row")
	require.Equal(t, answered, stepOf(t, course[6], "answer").View.Write, "stop 7 says that it has the write of stop 1")

	torn := stepOf(t, course[6], "torn").View.Write
	require.Regexp(t, "on|no", placeOf(torn, "data file").Sectors)
	require.Contains(t, placeOf(torn, "WAL").Boxes, inspect.Box{"image", "page image"})

	neon := course[5].Steps
	require.Greater(t, neon[2].View.Chain.Deltas, 2*neon[3].View.Chain.Deltas, "new images shorten the chain")
}

func stepOf(t *testing.T, s *stop, kind string) step {
	i := slices.IndexFunc(s.Steps, func(s step) bool { return s.Kind == kind })
	require.GreaterOrEqual(t, i, 0, kind)
	return s.Steps[i]
}

// placeOf returns the first place with a label, or an empty one.
func placeOf(v *inspect.WriteView, label string) inspect.Place {
	for _, place := range slices.Concat(v.Memory, v.Disk) {
		if place.Label == label {
			return place
		}
	}
	return inspect.Place{}
}

// A small buffer pool evicts pages before their transaction commits.
func TestNoPictureBreaksTheWriteAheadRule(t *testing.T) {
	var beforeCommit int
	for _, design := range []string{"local", "doublewrite", "streaming"} {
		plan := header + design + "/register clients=5 think=5ms\nconfig disk.sync=2ms value.bytes=900\nseed 3\n"
		for at := 20 * time.Millisecond; at < 200*time.Millisecond; at += 40 * time.Millisecond {
			for _, scene := range follow(t, plan, at, "").Life.Scenes {
				v := scene.View.Write
				if v == nil || !strings.Contains(placeOf(v, "data file").Sectors, "n") {
					continue
				}
				wal := placeOf(v, "WAL").Boxes
				require.Contains(t, wal, inspect.Box{"new", "change"}, "%s from %v, at %s", design, at, scene.Kind)
				if !slices.Contains(wal, inspect.Box{"commit", "commit"}) {
					beforeCommit++
				}
			}
		}
	}
	require.Positive(t, beforeCommit)
}

// gapPlan makes s6 miss the WAL from 240 to 280 ms, and keeps its peers from filling that gap until 440 ms. Every write changes the same row.
func gapPlan(config string) string {
	steps := "at 240ms for 40ms cut db -> s6"
	for peer := 1; peer <= 5; peer++ {
		steps += fmt.Sprintf("\nat 240ms for 200ms cut s%d <-> s6", peer)
	}
	return fmt.Sprintf(coursePlan, "quorum/register group=1 clients=2 think=20ms keys=1 writes=100", config, steps)
}

// sceneOf returns a scene of a write.
func sceneOf(t testing.TB, life *simulate.Life, kind string) inspect.Scene {
	require.Contains(t, kindsOf(life), kind)
	return life.Scenes[slices.Index(kindsOf(life), kind)]
}

// nodesWithGaps returns the nodes whose WAL is drawn with a gap, in any scene of the first write from a time on.
func nodesWithGaps(t *testing.T, plan string, at time.Duration) (nodes []string) {
	for _, scene := range follow(t, plan, at, "").Life.Scenes {
		if scene.View.Write == nil {
			continue
		}
		for _, place := range scene.View.Write.Disk {
			if strings.Contains(fmt.Sprint(place.Boxes), "gap") && !slices.Contains(nodes, place.Server) {
				nodes = append(nodes, place.Server)
			}
		}
	}
	return nodes
}

func TestGapIsDrawnUntilItIsFilled(t *testing.T) {
	for mark, config := range map[string]string{"quorum.gossip-filled": "quorum.past=256KiB", "quorum.filled": "value.bytes=1900 value.fixed=on"} {
		plan := gapPlan(config)
		filled := follow(t, plan, 0, "").Recording.Marks("s6", mark).Next(440 * time.Millisecond)
		require.Less(t, filled, time.Second, mark)
		require.Equal(t, []string{"s6"}, nodesWithGaps(t, plan, 320*time.Millisecond), mark)
		require.Empty(t, nodesWithGaps(t, plan, filled+100*time.Millisecond), mark)
	}

	for _, design := range followedDesigns {
		require.Empty(t, nodesWithGaps(t, firstStopOn(design), courseTime), design)
	}
}

func TestPictureKeepsTheValueOfItsWrite(t *testing.T) {
	life := follow(t, gapPlan("quorum.past=256KiB"), courseTime, "").Life
	_, written, _ := strings.Cut(life.Title, " writes ")
	require.Equal(t, written+", not committed", placeOf(sceneOf(t, life, "change").View.Write, "buffer pool").Note)
	require.Equal(t, written+" (overwritten)", placeOf(sceneOf(t, life, "late").View.Write, "buffer pool").Note)
}

func TestLostWriteDoesNotReappear(t *testing.T) {
	waiting := stepOf(t, readCourse(t)[2], "waiting")
	life := follow(t, waiting.Plan, waiting.Follow, waiting.Kind).Life
	require.Equal(t, []string{"lost"}, kindsOf(life), "the deposed writer's redo is not shown")
}

func TestVerdictNamesTheRightCutAndChecks(t *testing.T) {
	off := faults.KV{Key: "fpw", Value: "off"}
	early := follow(t, firstStopOn("local"), courseTime, "answer", off).Life.Scenes[0]
	require.Equal(t, "survived", early.Kind)
	require.Contains(t, early.Note, "A second cut, which ends every run")

	tearing := follow(t, firstStopOn("local"), courseTime, "written", off).Life.Scenes[0]
	require.Equal(t, "Failed checks: “progress” and “pages”. Undecided checks: “durable”. ", tearing.Note)
}

// The only write after 100 ms commits after the late power cut with which a plan without faults is followed.
func TestLateMomentFollowsTheLastWrite(t *testing.T) {
	life := follow(t, header+"local/register ops=10 clients=2 think=20ms keys=12\nconfig disk.sync=2ms\nseed 3\n", 100*time.Millisecond, "").Life
	require.Subset(t, kindsOf(life), []string{"change", "answer"})
}

// Whether a power cut can tear pages at all is drawn from the seed, but the moment must not matter much.
func TestTornPageStopNeedsNoLuckyMoment(t *testing.T) {
	plan, torn := firstStopOn("local"), 0
	for i := range 10 {
		at := courseTime + time.Duration(i)*20*time.Millisecond
		if strings.Contains(follow(t, plan, at, "written").Life.Scenes[0].Text, "The cut tore the row's page") {
			torn++
		}
	}
	require.GreaterOrEqual(t, torn, 7)

	unprotected := follow(t, plan, courseTime, "written", faults.KV{Key: "fpw", Value: "off"})
	require.Equal(t, "damaged", unprotected.Life.Scenes[0].Kind)
	require.Equal(t, map[string]bool{"fpw": false, "checksums": true}, unprotected.Recording.Switches)
}

func TestLifeHasTheStepsOfEachDesign(t *testing.T) {
	own := map[string][]string{
		"local": {"written", "checkpoint"}, "doublewrite": {"buffered", "written", "checkpoint"},
		"streaming": {"copies", "replica", "written"}, "quorum": {"copies", "replica", "image"}, "lake": {"copies", "replica", "image"},
	}
	for _, design := range followedDesigns {
		kinds := kindsOf(follow(t, firstStopOn(design), courseTime, "").Life)
		require.Subset(t, kinds, append(own[design], "change", "append", "flush", "answer"), design)
	}
}

// The verdict comes from the WAL. Here it is compared with what clients read after the power cut.
func TestVerdictsAgreeWithLaterReads(t *testing.T) {
	seen := map[string]int{}
	for _, design := range followedDesigns {
		for seed := 1; seed <= 2; seed++ {
			plan := withSeed(firstStopOn(design), seed)
			life := follow(t, plan, courseTime, "").Life
			var key int64
			var value uint64
			_, err := fmt.Sscanf(life.Title, "%s writes key %d = %d", new(string), &key, &value)
			require.NoError(t, err)

			for _, scene := range life.Scenes {
				cut := follow(t, plan, courseTime, scene.Kind)
				verdict := cut.Life.Scenes[0]
				require.Contains(t, verdict.Note, "All checks hold")

				// Values rise with time, so a higher one belongs to a later write and says nothing.
				for _, op := range cut.Recording.Result.History.Ops {
					i := slices.Index(op.Keys, key)
					if i >= 0 && op.Reads() && op.Kind != checkers.View && op.Outcome == checkers.Committed && op.Start > scene.At && op.Results[i] <= value {
						require.Equal(t, verdict.Kind == "survived", op.Results[i] == value, "%s, seed %d, at %s: %s", design, seed, scene.Kind, verdict.Text)
						seen[verdict.Kind]++
					}
				}
			}
		}
	}
	require.Positive(t, seen["survived"])
	require.Positive(t, seen["lost"])
}

func TestAsynchronousCommitLosesAnAcknowledgedWrite(t *testing.T) {
	verdict := follow(t, firstStopOn("local"), courseTime, "answer", faults.KV{Key: "synchronous-commit", Value: "off"}).Life.Scenes[0]
	require.Equal(t, "lost", verdict.Kind)
	require.Contains(t, verdict.Text, "an acknowledged write is lost")
}

func TestVerdictIsAboutTheCutAndHidesNoFailure(t *testing.T) {
	for _, c := range []struct {
		plan, fate, text string
		at               time.Duration
	}{
		{"local/register clients=2 keys=12\nseed 1\nat 100ms snapshot db-m\nat 800ms restore db-m", "doubtful", "But a later recovery", 200},
		{"local/register clients=2 keys=48 writes=100 think=20ms\nconfig checkpoint.records=16 checkpoint.target=0\nseed 2\n" +
			"at 100ms disk db-m/data lost-sync\nat 600ms quiet", "damaged", "tore another page, and no intact copy.*“durable”", 250},
		{"streaming/register clients=2 keys=6 think=10ms\nconfig standby.sync=off standby.promote=on\nseed 3\nat 200ms for 300ms cut db <-> db2",
			"lost", "db2 takes over.*only because the plan's settings allow", 250},
		{strings.TrimPrefix(readCourse(t)[7].Steps[0].Plan, header), "survived", "which db had synced. db2 got it only after the cut", 250},
	} {
		verdict := follow(t, header+c.plan+"\n", c.at*time.Millisecond, "answer").Life.Scenes[0]
		require.Equal(t, c.fate, verdict.Kind, verdict.Text)
		require.Regexp(t, c.text, verdict.Text+" "+verdict.Note)
	}
}

func TestTimeBeyondTheRunFollowsALateWrite(t *testing.T) {
	require.Less(t, follow(t, header+"local/register\nseed 1\n", time.Hour, "").Recording.End, time.Minute)
}

func TestEveryDesignIsFollowedOrRefused(t *testing.T) {
	for _, scenario := range []string{"remote/register", "mirrored/register", "lazy/register", "cache/register", "local/tpcb ops=30", "local/register table=indexed"} {
		plan := header + scenario + "\nseed 1\n"
		require.Contains(t, kindsOf(follow(t, plan, 0, "").Life), "answer", scenario)
		require.Equal(t, "survived", follow(t, plan, 0, "answer").Life.Scenes[0].Kind, scenario)
	}
	response := simulate.Run(simulate.Request{Input: []byte(header + "ndb/register\nseed 1\n"), Follow: &simulate.Follow{}})
	require.Contains(t, response.Error, "choose another design or workload")
}

// cutAt returns the scenes after a power cut at one step of a busy workload's write.
func cutAt(t *testing.T, design, config, step string) []inspect.Scene {
	return cutWithNote(t, design, config, step, "")
}

// cutWithNote is cutAt for the first seed in which the verdict's note contains a text.
func cutWithNote(t *testing.T, design, config, step, note string) (scenes []inspect.Scene) {
	plan := fmt.Sprintf("%s%s/register clients=2 keys=8 writes=100 think=10ms\nconfig disk.sync=2ms %s\nseed 2\n", header, design, config)
	reseed.Plan(t, plan, func(plan string) bool {
		scenes = follow(t, plan, 120*time.Millisecond, step).Life.Scenes
		return strings.Contains(scenes[0].Note, note)
	})
	return scenes
}

func TestVerdictCountsOtherLostCommits(t *testing.T) {
	verdict := cutWithNote(t, "local", "synchronous-commit=off", "checkpoint", "lost 2 ")[0]
	require.Equal(t, "survived", verdict.Kind)
	require.Equal(t, "This cut lost 2 acknowledged commits. The checks hold only because the plan's settings allow such a loss.", verdict.Note)
}

// Later writes replace every row of the zeroed page, so no check fails, and the run's last recovery rebuilds the page.
func TestVerdictReportsAZeroedPage(t *testing.T) {
	scenes := cutWithNote(t, "local", "value.bytes=900 fpw=off zero-damaged=on checkpoint.records=30", "written", "No check noticed")
	require.Equal(t, "damaged", scenes[0].Kind)
	require.Contains(t, scenes[0].Text, "page of zeros, so its rows are lost")
	require.Equal(t, "No check noticed the damage.", scenes[0].Note)
	require.Contains(t, scenes[3].Text, "uses a page of zeros instead")
	require.NotContains(t, kindsOf(&simulate.Life{Scenes: scenes}), "recovered")
}

// The design lazy reads the torn page for a snapshot, before redo replaces it.
func TestSnapshotOfATornPageIsNoDamage(t *testing.T) {
	verdict := cutAt(t, "lazy", "", "written")[0]
	require.Equal(t, "survived", verdict.Kind)
	require.NotContains(t, verdict.Text, "no intact copy")
	require.Contains(t, verdict.Text, "The cut tore another page, but redo rebuilt it")
}

func TestAnswerInFlightIsShown(t *testing.T) {
	flush := stepOf(t, readCourse(t)[2], "flush")
	verdict := follow(t, flush.Plan, flush.Follow, flush.Kind).Life.Scenes[0]
	require.Equal(t, "“committed” is on its way to c1", flush.View.Write.Client)
	require.Equal(t, flush.View.Write.Client, verdict.View.Write.Client)
	require.Contains(t, verdict.Text, "answer was already on its way")
	require.Equal(t, "db2", verdict.View.Write.Recovers)
}

func TestLossOfASyncedCommitNamesItsCopies(t *testing.T) {
	const fsyncPlan = header + "local/register clients=1 keys=4 writes=100 think=20ms\nseed 2\n" +
		"at 50ms disk db-m/wal lost-sync\nat 200ms for 10ms power-off db-m\nat 300ms quiet\n"
	const lostVolumePlan = header + "mirrored/register clients=2 keys=8 writes=100 think=10ms\nconfig disk.sync=2ms\nseed 2\n" +
		"after 1 volume.chains-differ for 5ms zone a down\n" +
		"after 1 volume.chains-differ disk vol-m/volume lose\nafter 1 volume.chains-differ disk mir-m/volume lose\n"
	for reason, verdict := range map[string]inspect.Scene{
		"confirmed only on vol.": follow(t, lostVolumePlan, 120*time.Millisecond, "flush").Life.Scenes[0],
		"confirmed only on db.":  follow(t, fsyncPlan, 120*time.Millisecond, "answer").Life.Scenes[0],
	} {
		require.Equal(t, "lost", verdict.Kind)
		require.Contains(t, verdict.Text, reason)
		for _, place := range verdict.View.Write.Disk {
			require.NotEqual(t, "synced", place.Tone, reason)
		}
	}
}

func TestPageImageStaysInTheWAL(t *testing.T) {
	for _, step := range readCourse(t)[6].Steps[:5] {
		require.Contains(t, placeOf(step.View.Write, "WAL").Boxes, inspect.Box{"image", "page image"}, step.Kind)
	}
}
