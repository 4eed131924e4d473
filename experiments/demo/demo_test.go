package demo

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/labs/kit"
	"tornpage/faults"
	"tornpage/internal/screen"
	"tornpage/internal/testtier"
)

// TestDemos relies on Run, which fails unless the demo's phenomenon occurred.
// With -v it prints each screen.
func TestDemos(t *testing.T) {
	for _, d := range All() {
		t.Run(d.Name, func(t *testing.T) {
			lesson, err := d.Run(nil)
			require.NoError(t, err)
			require.NotEmpty(t, lesson.Steps)
			text := lesson.Text(screen.Options{})
			t.Log("\n" + text)
			require.NotEmpty(t, d.Terms)
			require.True(t, strings.HasSuffix(d.Question, "?"))
			checkSteps(t, lesson)
			for line := range strings.SplitSeq(text, "\n") {
				require.LessOrEqual(t, utf8.RuneCountInString(line), screen.Width, line)
			}
			for _, taught := range lesson.Runs {
				require.Empty(t, taught.Recording.Notes)
				plan, err := faults.Parse(d.Name, taught.Plan)
				require.NoError(t, err)
				sc, _, err := d.prepare(plan)
				require.NoError(t, err)
				replayed, err := sc.Run(plan, run.Options{})
				require.NoError(t, err)
				require.Equal(t, taught.Hash, fmt.Sprintf("%016x", replayed.Hash))
				require.Equal(t, taught.Passed, replayed.Green())
			}
		})
	}
}

// Without its cause, a demo must refuse to tell its story.
func TestDemoFailsWithoutItsEffect(t *testing.T) {
	for name, variants := range map[string][]variant{
		"group-commit":   {{}, {}},
		"delayed-ack":    {{settings: "timeout=1s"}},
		"replica-view":   {{settings: "writes=0"}},
		"image-pushdown": {{}, {settings: "fpw=off"}, {settings: "fpw=off"}},
		"lazy-restore":   {{settings: "lazy.warmup=fast-restore"}, {settings: "lazy.warmup=fast-restore"}},
		"quorum-loss":    {{settings: "quorum.scheme=3/3"}},
		"stale-cache":    {{}, {}},
		"gossip-gap":     {{settings: "writes=0"}},
		"undo":           {{settings: "keys=4"}},
	} {
		d, err := Find(name)
		require.NoError(t, err)
		d.variants = variants
		_, err = d.Run(nil)
		require.ErrorContains(t, err, "does not show its effect", name)
	}
}

// These demos cause their effect with plan steps and settings, so it must not depend on the schedule.
func TestDemosNeedNoLuckySeed(t *testing.T) {
	testtier.FullOnly(t)
	for _, d := range []Demo{groupCommit, quorumLoss, gossipGap, delayedAck, replicaView, imagePushdown, lazyRestore} {
		for seed := uint64(2); seed <= 4; seed++ {
			_, err := d.Run(&seed)
			require.NoError(t, err)
		}
	}
}

func checkSteps(t *testing.T, lesson *Lesson) {
	predictions := 0
	for i, step := range lesson.Steps {
		require.NotNil(t, step.View, step.Text)
		require.LessOrEqual(t, step.View.From, step.At, step.Text)
		if p := step.Prediction; p != nil {
			predictions++
			require.Less(t, p.Answer, len(p.Choices))
			require.Less(t, i+1, len(lesson.Steps), "a step must show the answer")
		}
		if chart := step.View.Chart; chart != nil && predictions == 0 {
			require.LessOrEqual(t, chart.To, step.At+settleTime, "the chart shows the future")
		}
	}
	require.Positive(t, predictions)
	if lesson.Name != Default {
		return
	}
	// Only the runs without a working protection may end with stale sectors.
	for i, row := range lesson.Figure.Rows {
		stale := slices.ContainsFunc(row.States, func(state int) bool { return lesson.Figure.Legend[state].Tone == Bad })
		require.Equal(t, !lesson.Runs[i].Passed, stale, row.Label)
	}
}

func TestChainsAreResetByImages(t *testing.T) {
	lesson, err := imagePushdown.Run(nil)
	require.NoError(t, err)
	withFPW, without := chainsOf(lesson.Runs[0].Recording, ""), chainsOf(lesson.Runs[1].Recording, "")
	pushedDown := chainsOf(lesson.Runs[2].Recording, "")
	require.Len(t, without, 1)
	require.Greater(t, longestChain(without), 2*longestChain(withFPW))
	require.Equal(t, 8, longestChain(pushedDown), "the plan's lake.image-threshold")
}

func TestUndoResumesAfterTheSecondCrash(t *testing.T) {
	lesson, err := undo.Run(nil)
	require.NoError(t, err)
	records := lesson.Steps[3].View.UndoLog.Records

	var clrsPerBoot [3]int
	boot, uncommitted := 0, 0
	for _, r := range records {
		switch {
		case r.Kind == kit.UpdateRecord && r.Tone == Bad:
			uncommitted++
		case r.Kind == kit.CompensationRecord:
			clrsPerBoot[boot]++
			var undone int
			_, err := fmt.Sscanf(r.Note, "undoes %d", &undone)
			require.NoError(t, err)
			require.Equal(t, records[undone-1].PrevLSN, r.UndoNext)
		}
		if r.CrashAfter != "" {
			boot++
		}
	}
	require.Equal(t, [3]int{0, 2, uncommitted - 2}, clrsPerBoot, "the plan crashes after 2 CLRs")
}

func TestBackLinksShowTheGap(t *testing.T) {
	lesson, err := gossipGap.Run(nil)
	require.NoError(t, err)
	var hasGap []bool
	for _, step := range lesson.Steps {
		if step.View.Links == nil {
			continue
		}
		records := step.View.Links.Records
		for i, record := range records[1:] {
			require.Equal(t, records[i].LSN, record.Previous)
		}
		require.True(t, records[0].Stored && records[len(records)-1].Stored)
		hasGap = append(hasGap, slices.ContainsFunc(records, func(r LinkedRecord) bool { return !r.Stored }))
	}
	require.Equal(t, []bool{true, false}, hasGap)

	r := lesson.Runs[0].Recording
	require.Equal(t, recording.Request, nextMessage(r, "db", "s1", r.Faults[0].From).Kind)
	require.Equal(t, recording.Reply, nextMessage(r, "s1", "db", r.Faults[0].From).Kind)
}
