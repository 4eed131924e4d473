package integration_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/design/local"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/replay/moment"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/register"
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

func TestMessagesAndProtocolStateAreReadable(t *testing.T) {
	for design, want := range map[string][]string{
		"quorum": {
			`sends to db: state, group 0, epoch 2, .*complete \w+/\w+`, `install, group 0, .*history \[\(epoch 1, end \w+/\w+\) \(epoch 2\)\]`,
			`db: group 0 members s1 s2 s3 s4 s5 s6, write quorum 4/6, read quorum 3/6`, `s1: epoch 2`,
		},
		"lake": {
			`vote-reply, granted, state \(member sk\d, .*term 2`, `append, generation 1, term 2, from \w+/\w+`,
			`sk1: membership generation 1, members \[sk1 sk2 sk3\], quorum 2/3`, `db: term 2`, `replica: lease on LSN`,
		},
		"mirrored": {
			`mir sends to vol: ack, epoch \d+, entry \d+`, `orders, term 1, lease \S+, instance db`,
			`mir2: acknowledged up to epoch \d+`, `: writes in epoch \d+, both zones`, `monitor: lease \S+ for \w+ in term`,
		},
		"ndb": {
			`prepare, view 1\.0, txn \d+, action \w+`, `d1: activated view ID 1\.0, active \[d1 d2 d3 d4\]`,
			`d1: global checkpoint epoch 1\.\d+`, `d1: lease of d2 until`,
		},
	} {
		r := recordPlan(t, "scenario "+design+"/register clients=2 think=20ms\nseed 1\nat 100ms for 20ms kill db\nat 500ms quiet\n")
		early := slices.IndexFunc(r.Events, func(e narrative.Event) bool { return e.At > 450*time.Millisecond })
		text := fmt.Sprint(r.Events) + strings.Join(narrative.ProtocolState(r.Events[:early]), "\n")

		for _, pattern := range append(want, "step 1 ends") {
			assert.True(t, regexp.MustCompile(pattern).MatchString(text), "%s lacks %s", design, pattern)
		}
		assert.Empty(t, regexp.MustCompile(`\w+ sends to \w+: \w+ of \d+ bytes \w+ port \d+|%!|PANIC`).FindString(text), design)
	}
}

func TestBranchHasItsOwnPositions(t *testing.T) {
	r := recordPlan(t, "scenario lake/register clients=2 think=20ms\nconfig lake.branch=20ms\nseed 2\nat 100ms for 400ms link controller -> db delay=1ms\n")
	for _, name := range []string{"timeline 1 flushed", "timeline 1 received"} {
		assert.True(t, slices.ContainsFunc(r.Events, func(e narrative.Event) bool { return e.Message.Positions[name] != 0 }), name)
	}
}

func TestDesignDescribesItsOwnMessages(t *testing.T) {
	calls := 0
	design := local.Design()
	build := design.Build
	design.Build = func(env *scenario.Env) (scenario.Topology, error) {
		topology, err := build(env)
		topology.DescribeMessage = func(m scenario.Message) (d scenario.Description) {
			if calls++; m.From == "db" && m.To == "c1" {
				d = scenario.Description{Text: "greeting", State: map[string]string{"greeted": m.To}}
			}
			return d
		}
		return topology, err
	}
	sc, err := experiments.Compose(design, register.Workload())
	require.NoError(t, err)
	_, p := parsePlan(t, "scenario local/register ops=20 after=0\nseed 1\n")

	_, err = sc.Trace(p, run.Options{})
	require.NoError(t, err)
	require.Zero(t, calls, "nobody looks at this run")

	r, err := moment.Record(t.Context(), sc.Harness(), p)
	require.NoError(t, err)
	first := slices.IndexFunc(r.Events, func(e narrative.Event) bool { return e.Text == "db sends to c1: greeting" })
	require.Equal(t, []string{"db: greeted c1"}, narrative.ProtocolState(r.Events[:first+1]))
	require.Empty(t, narrative.ProtocolState(r.Events), "a restart forgets the state")
	require.Regexp(t, `c1 sends to db: \S+ of keys`, fmt.Sprint(r.Events), "other messages keep their usual words")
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
