package integration_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/replay/moment"
	"tornpage/faults"
)

// cutOff loses power while the log's disk lies, so that records and pages are
// lost, and meets most faults besides.
const cutOff = `
scenario local/register clients=2 keys=6 ops=40
config disk.cache=32
seed 3
at 20ms for 800ms disk db-m/wal lost-sync
at 30ms for 60ms disk db-m/data eio-read=1%
at 40ms for 20ms link c1 <-> db delay=1ms
at 50ms for 30ms pause c2
at 200ms power-off db-m
at 202ms boot db-m
`

func measurePlan(t *testing.T, text string) (experiments.Scenario, faults.Plan, *run.Traced) {
	t.Helper()
	sc, p := parsePlan(t, text)
	m, err := sc.Trace(p, run.Options{})
	require.NoError(t, err)
	return sc, p, m
}

func recordPlan(t *testing.T, text string) *moment.Replay {
	t.Helper()
	sc, p := parsePlan(t, text)
	r, err := moment.Record(t.Context(), sc.Harness(), p)
	require.NoError(t, err)
	return r
}

func TestRecordingChangesNothing(t *testing.T) {
	_, _, m := measurePlan(t, cutOff)
	require.Equal(t, m.Hash, recordPlan(t, cutOff).Run.Hash)
}

// What a loss of power takes away is seen before and after.
func TestWhatIsLost(t *testing.T) {
	r := recordPlan(t, cutOff)
	off := r.At(uint64(r.Run.Record().PowerCuts[0].Event))
	require.Contains(t, r.Run.Record().FaultsAt(off.Through), "disk db-m/wal lost-sync=100%")
	require.Equal(t, "its machine is off", off.Processes()[0].State)
	end := off.PositionOf("append")
	tail := off.Records(end, 2)
	require.Equal(t, end, tail[len(tail)-1].End)
	require.Zero(t, tail[len(tail)-1].Lost)

	boot := r.Run.History.Boots[1]
	require.Greater(t, end, boot.End, "the disk lied, and nothing was lost")
	opened := r.At(uint64(boot.OpenedAt))
	tail = opened.Records(end, 1)
	require.Equal(t, end, tail[0].End)
	require.NotZero(t, tail[0].Lost, "%v", tail)
	require.False(t, opened.Durable(tail[0]))
	require.NoError(t, opened.Disks(func(disks moment.Disks) {
		records, why := disks.Log()
		require.NotEmpty(t, records)
		require.Contains(t, why, "log ends at ")
	}))
}

// A page has one content in the writer's memory and another on disk until it is
// written; a read from outside meets no fault.
func TestPageOfAMoment(t *testing.T) {
	r := recordPlan(t, strings.Replace(cutOff, "eio-read=1%", "eio-read", 1))
	differ := 0
	for at := uint64(100); at <= 900; at += 100 {
		now := r.At(at)
		require.NoError(t, now.Disks(func(disks moment.Disks) {
			for block := range uint32(4) {
				id := page.ID{Rel: 16384, Block: block}
				mine, event := now.Written(id)
				disk, place := disks.Page(id)
				if mine == nil || disk == nil {
					continue
				}
				require.LessOrEqual(t, event, at)
				require.Equal(t, "db-m/data/rel-16384", place)
				if disk.LSN() != mine.LSN() {
					differ++
				}
			}
		}))
	}
	require.NotZero(t, differ)
}

// The lists of message types repeat those of the protocols, so each design must show its main message by name.
func TestTranscript(t *testing.T) {
	for design, want := range map[string]string{
		"local":     `db writes page 16384/\d+ in db-m/data/rel-16384`,
		"streaming": `db2 sends to db: report, flushed \w+/\w+`,
		"mirrored":  `db sends to \w+: append`,
		"remote":    `log receives from db: append at \w+/\w+`,
		"failover":  `monitor receives from db: report`,
		"lake":      `sk1 sends to db: ack, flushed \w+/\w+`,
		"ndb":       `d1 sends to \w+: .*prepare`,
		"cache":     `sends to db: acquire lease`,
	} {
		transcript := recordPlan(t, "scenario "+design+"/register ops=40\nconfig pool.pages=4 rows.per-page=1\nseed 1\nat 30ms for 5ms pause db\n")
		require.Len(t, transcript.Events, int(transcript.Run.Events), design)
		text := fmt.Sprint(transcript.Events)
		require.True(t, regexp.MustCompile(want).MatchString(text), "%s lacks %s", design, want)
		require.True(t, strings.Contains(text, "step 1 ends (pause db)"), design)
		require.False(t, strings.Contains(text, "message of type") || strings.Contains(text, "%!"), design)
	}
}

func TestRunningOperationsHaveNoOutcomeYet(t *testing.T) {
	r := recordPlan(t, cutOff)
	ops := r.Run.History.Ops
	read := ops[slices.IndexFunc(ops, func(o checkers.Op) bool { return o.Reads() && o.Outcome == checkers.Committed })]

	running, _ := r.At(uint64(read.Return - 1)).Operations(0)
	require.NotEmpty(t, running)
	for _, o := range running {
		require.Equal(t, checkers.Unknown, o.Outcome)
		require.Empty(t, o.Results)
	}
}
