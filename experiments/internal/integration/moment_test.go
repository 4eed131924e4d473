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
	"tornpage/sim"
	"tornpage/sim/trace"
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

// ask asks a moment for all that it has.
func ask(m *moment.Moment) {
	m.Processes()
	m.Files()
	m.Operations(3)
	m.Records(m.Positions()[0].LSN, 3)
	m.OnDisk(page.ID{Rel: 16384, Block: 1})
	m.LogOnDisk()
}

// Promise M1: at every event the run is where it is when nobody looks.
func TestLookingChangesNothing(t *testing.T) {
	sc, p, m := measurePlan(t, cutOff)
	hashes := []uint64{0}
	_, err := sc.Run(p, run.Options{Trace: func(w *sim.World, _ *trace.Event) { hashes = append(hashes, w.Hash()) }})
	require.NoError(t, err)
	at := uint64(1)
	err = moment.Walk(sc, p, m.History, at, func(now *moment.Moment) uint64 {
		require.Equal(t, at, now.Event.N)
		require.Equal(t, hashes[at], now.World.Hash(), "event %d", at)
		if at%7 == 0 && len(now.Positions()) > 0 {
			ask(now)
		}
		at++
		return at
	})
	require.ErrorContains(t, err, "the run ends at event ")
	require.Equal(t, m.Events+1, at)
}

// What a loss of power takes away is seen before and after.
func TestWhatIsLost(t *testing.T) {
	sc, p, m := measurePlan(t, cutOff)
	require.NotEmpty(t, m.Crashes)
	var off, opened uint64
	_, err := sc.Run(p, run.Options{Trace: func(_ *sim.World, e *trace.Event) {
		if e.Kind == trace.PowerOff && off == 0 {
			off = e.N
		}
	}})
	require.NoError(t, err)
	lost := checkers.Boot{}
	for _, b := range m.History.Boots {
		if uint64(b.OpenedAt) > off && opened == 0 {
			opened, lost = uint64(b.OpenedAt), b
		}
	}
	var end page.LSN
	err = moment.Walk(sc, p, m.History, off, func(now *moment.Moment) uint64 {
		faults := strings.Join(now.Faults(), "\n")
		require.Contains(t, faults, "disk db-m/wal lost-sync=100%")
		for _, pos := range now.Positions() {
			if pos.Name == "append" {
				end = pos.LSN
			}
		}
		tail := now.Records(end, 2)
		require.Equal(t, end, tail[len(tail)-1].End)
		require.Zero(t, tail[len(tail)-1].Lost)
		require.Equal(t, "its machine is losing power", now.Processes()[0].State)
		return 0
	})
	require.NoError(t, err)
	require.Greater(t, end, lost.End, "the disk lied, and nothing was lost")
	err = moment.Walk(sc, p, m.History, opened+1, func(now *moment.Moment) uint64 {
		tail := now.Records(end, 1)
		require.Equal(t, end, tail[0].End)
		require.NotZero(t, tail[0].Lost, "%v", tail)
		require.False(t, now.Durable(tail[0]))
		records, why := now.LogOnDisk()
		require.NotEmpty(t, records)
		require.Contains(t, why, "log ends at ")
		return 0
	})
	require.NoError(t, err)
}

// A page has one content in the writer's memory and another on disk until it is
// written; a read from outside meets no fault.
func TestPageOfAMoment(t *testing.T) {
	sc, p, m := measurePlan(t, strings.Replace(cutOff, "eio-read=1%", "eio-read", 1))
	differ := 0
	at := uint64(100)
	err := moment.Walk(sc, p, m.History, at, func(now *moment.Moment) uint64 {
		for block := range uint32(4) {
			id := page.ID{Rel: 16384, Block: block}
			mine, event := now.Written(id)
			disk, place := now.OnDisk(id)
			if mine == nil || disk == nil {
				continue
			}
			require.LessOrEqual(t, event, at)
			require.Equal(t, "db-m/data/rel-16384", place)
			if disk.LSN() != mine.LSN() {
				differ++
			}
		}
		at += 50
		if at > 900 {
			return 0
		}
		return at
	})
	require.NoError(t, err)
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
		plan, err := faults.Parse(design, "tornpage plan 1\nscenario "+design+"/register ops=40\nconfig pool.pages=4 rows.per-page=1\nseed 1\nat 30ms for 5ms pause db\n")
		require.NoError(t, err)
		sc, err := experiments.Find(plan.Scenario)
		require.NoError(t, err)
		m, err := sc.Trace(plan, run.Options{})
		require.NoError(t, err)

		transcript, err := moment.Transcribe(sc, m)
		require.NoError(t, err)
		require.Len(t, transcript.Events, int(m.Events), design)
		text := fmt.Sprint(transcript.Events)
		require.True(t, regexp.MustCompile(want).MatchString(text), "%s lacks %s", design, want)
		require.True(t, strings.Contains(text, "step 1 ends (pause db)"), design)
		require.False(t, strings.Contains(text, "message of type") || strings.Contains(text, "%!"), design)
	}
}

func TestRunningOperationsHaveNoOutcomeYet(t *testing.T) {
	sc, p, m := measurePlan(t, cutOff)
	read := m.History.Ops[slices.IndexFunc(m.History.Ops, func(o checkers.Op) bool { return o.Reads() && o.Outcome == checkers.Committed })]

	err := moment.Walk(sc, p, m.History, uint64(read.Return-1), func(now *moment.Moment) uint64 {
		running, _ := now.Operations(0)
		require.NotEmpty(t, running)
		for _, o := range running {
			require.Equal(t, checkers.Unknown, o.Outcome)
			require.Empty(t, o.Results)
		}
		return 0
	})
	require.NoError(t, err)
}
