package playground

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments/playground/internal/inspect"
	"tornpage/experiments/playground/internal/simulate"
	"tornpage/faults"
)

var followedDesigns = []string{"local", "doublewrite", "streaming", "quorum", "lake"}

// firstStopOn returns the plan of the course's first stop, for any design.
func firstStopOn(design string) string {
	return strings.Replace(course[0].Plan, "local/", design+"/", 1)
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

// answerOf returns the scene to which a stop's click leads.
func answerOf(t *testing.T, s stop) inspect.Scene {
	life := follow(t, s.Plan, s.At, "").Life
	require.Contains(t, kindsOf(life), s.Scene)
	if s.Answer == "cut" {
		return follow(t, s.Plan, s.At, s.Scene).Life.Scenes[0]
	}
	require.Greater(t, slices.Index(kindsOf(life), s.Answer), slices.Index(kindsOf(life), s.Scene))
	return life.Scenes[slices.Index(kindsOf(life), s.Answer)]
}

var courseAnswers = []string{
	"finds the commit record, which db had synced", "that is group commit", "db2 has synced it too", "4 of the 6 storage nodes", "that is gossip",
	"as a delta", "restored it from its full-page image", "none of the transaction before",
}

func TestEveryStopShowsItsEffect(t *testing.T) {
	require.Len(t, course, len(courseAnswers))
	for i, s := range course {
		require.Contains(t, answerOf(t, s).Text, courseAnswers[i], s.Title)
	}

	first := follow(t, course[0].Plan, course[0].At, "").Life
	answered := first.Scenes[slices.Index(kindsOf(first), course[0].Scene)].View.Page
	require.NotEqual(t, answered.Pool.Rows[0], answered.File.Rows[0], "the question says that the data file lacks the row")
}

// Whether a power cut can tear pages at all is drawn from the seed, but the moment must not matter much.
func TestTornPageStopNeedsNoLuckyMoment(t *testing.T) {
	s, torn := course[6], 0
	for i := range 10 {
		at := s.At + time.Duration(i)*20*time.Millisecond
		if strings.Contains(follow(t, s.Plan, at, s.Scene).Life.Scenes[0].Text, "The cut tore") {
			torn++
		}
	}
	require.GreaterOrEqual(t, torn, 7)

	unprotected := follow(t, s.Plan, s.At, s.Scene, faults.KV{Key: "fpw", Value: "off"})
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
				require.Contains(t, verdict.Text, "All checks hold")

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
	verdict := follow(t, course[0].Plan, courseTime, "answer", faults.KV{Key: "synchronous-commit", Value: "off"}).Life.Scenes[0]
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
			"at 100ms disk db-m/data lost-sync\nat 600ms quiet", "doubtful", "another of its rows.*“durable”", 250},
		{"streaming/register clients=2 keys=6 think=10ms\nconfig standby.sync=off standby.promote=on\nseed 3\nat 200ms for 300ms cut db <-> db2",
			"lost", "db2 takes over.*only because the plan's settings allow", 250},
		{strings.TrimPrefix(course[7].Plan, header), "survived", "which db had synced. db2 got it only after the cut", 250},
	} {
		verdict := follow(t, header+c.plan+"\n", c.at*time.Millisecond, "answer").Life.Scenes[0]
		require.Equal(t, c.fate, verdict.Kind, verdict.Text)
		require.Regexp(t, c.text, verdict.Text)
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
	require.Contains(t, response.Error, "choose another design")
}
