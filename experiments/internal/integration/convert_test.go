package integration_test

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"math"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/replay/convert"
	"tornpage/faults"
)

// broken loses what it acknowledged, with messages that come late and clients that
// are killed while they wait.
const broken = `
scenario local/register clients=2 keys=6 ops=60
seed 3
at 20ms for 800ms disk db-m/wal lost-sync
at 50ms for 100ms link c1 <-> db delay=1ms
at 120ms for 20ms kill c2
at 400ms power-off db-m
at 401ms boot db-m
`

func recordBroken(t *testing.T) (experiments.Scenario, faults.Plan, *bundle.Bundle) {
	t.Helper()
	sc, p := parsePlan(t, broken)
	b, m, err := bundle.Record(sc.Harness(), p)
	require.NoError(t, err)
	require.False(t, m.Worst().Green(), "take another seed")
	return sc, p, b
}

// The trace event format: one object, whose events have the fields that their
// phase needs; whatever begins ends once, not before.
func TestPerfetto(t *testing.T) {
	sc, p, b := recordBroken(t)
	for _, window := range [][2]uint64{{1, math.MaxUint64}, {600, 900}} {
		var text bytes.Buffer
		require.NoError(t, convert.Perfetto(&text, sc, p, b.History, window[0], window[1]))
		var file struct {
			Unit   string `json:"displayTimeUnit"`
			Events []struct {
				Name, Cat, Ph, ID, S string
				TS                   *float64
				PID, TID             *int
				Args                 map[string]string
			} `json:"traceEvents"`
		}
		d := json.NewDecoder(&text)
		d.DisallowUnknownFields()
		require.NoError(t, d.Decode(&file))
		require.Equal(t, "ns", file.Unit)
		open, ops, kinds := map[string]float64{}, 0, map[string]int{}
		for _, e := range file.Events {
			require.NotNil(t, e.TS)
			require.NotNil(t, e.PID)
			require.NotNil(t, e.TID)
			require.NotEmpty(t, e.Name)
			key := e.Cat + " " + e.ID + " " + strconv.Itoa(*e.PID)
			kinds[e.Cat+e.Ph]++
			switch e.Ph {
			case "b":
				require.NotContains(t, open, key)
				open[key] = *e.TS
			case "e":
				require.Contains(t, open, key)
				require.GreaterOrEqual(t, *e.TS, open[key])
				delete(open, key)
			case "i":
				require.Contains(t, []string{"p", "g"}, e.S)
			default:
				require.Equal(t, "M", e.Ph)
			}
			if e.Cat == "operation" && e.Ph == "b" {
				ops++
				require.Positive(t, *e.PID, "a client has no process")
			}
		}
		require.Empty(t, open, "they never end")
		require.Positive(t, kinds["messageb"])
		require.Positive(t, kinds["faultb"])
		if window[0] == 1 {
			require.Len(t, b.History.Ops, ops)
		} else {
			require.Less(t, ops, len(b.History.Ops)/2)
		}
	}
}

// ShiViz wants a regular expression, a delimiter, and clocks that count each
// process's own events from 1; and no clock may know of what is still to come.
func TestShiViz(t *testing.T) {
	sc, p, _ := recordBroken(t)
	for _, window := range [][2]uint64{{1, math.MaxUint64}, {600, 900}} {
		var text bytes.Buffer
		n, err := convert.ShiViz(&text, sc, p, window[0], window[1])
		require.NoError(t, err)
		parser, rest, _ := strings.Cut(text.String(), "\n")
		require.True(t, strings.HasPrefix(rest, "\n"), "the delimiter is empty")
		found := regexp.MustCompile(strings.ReplaceAll(parser, "(?<", "(?P<")).FindAllStringSubmatch(rest, -1)
		require.Len(t, found, n)
		require.Equal(t, 2*n+1, strings.Count(rest, "\n"), "no line is left over")
		now, merged := map[string]int{}, 0
		for _, f := range found {
			host := f[4]
			var clock map[string]int
			require.NoError(t, json.Unmarshal([]byte(f[5]), &clock))
			now[host]++
			require.Equal(t, now[host], clock[host])
			for who, seen := range clock {
				require.LessOrEqual(t, seen, now[who], "%s knows %s's future", host, who)
			}
			if strings.HasPrefix(f[3], "gets ") && len(clock) > 1 {
				merged++
			}
		}
		require.Greater(t, merged, 20)
	}
}

func TestCSV(t *testing.T) {
	_, _, b := recordBroken(t)
	var text bytes.Buffer
	require.NoError(t, convert.CSV(&text, b.History))
	rows, err := csv.NewReader(&text).ReadAll()
	require.NoError(t, err)
	require.Len(t, rows, len(b.History.Ops)+1)
	for i, o := range b.History.Ops {
		row := rows[i+1]
		require.Equal(t, strconv.FormatInt(o.ID, 10), row[0])
		require.Len(t, strings.Fields(row[6]), len(o.Keys))
		require.Equal(t, o.Return == checkers.Open, row[13] == "")
	}
}

func TestMarkdown(t *testing.T) {
	sc, _, b := recordBroken(t)
	id := strconv.FormatInt(b.Worst().Ops[0], 10)
	require.NoError(t, b.Tell(sc.Harness(), story.More{Without: []run.Counterfactual{
		{Change: "without step_1", Breach: run.Breach{Result: checkers.Holds}},
	}}))
	b.Verdicts[0].What = "key_1 is <gone> | #3"
	b.Log = []string{"```", "last"}
	var text bytes.Buffer
	require.NoError(t, convert.Markdown(&text, b, "x.bundle"))
	s := text.String()
	require.True(t, strings.HasPrefix(s, "# local/register: durable broken\n\n**"), s)
	require.Contains(t, s, "**\n\nCause: \"disk db-m/wal lost-sync=100%\" and \"power-off db-m\".")
	require.Contains(t, s, "does not tolerate lost-sync\n\nkey\\_1 is &lt;gone> | \\#3\n\n")
	require.Contains(t, s, "```sh\ntornpage replay x.bundle\n```")
	require.Regexp(t, `(?m)^1\. event \d+, .*: `, s)
	require.Contains(t, s, "\n- without step\\_1: ")
	require.Contains(t, s, "\nat 400ms          power-off db-m\n")
	require.Contains(t, s, "| durable | broken | "+b.Verdicts[0].Evidence.Judged.String()+` | key\_1 is &lt;gone> \| \#3 |`)
	require.Contains(t, s, "````\n```\nlast\n````")
	require.Contains(t, s, "\nop "+id+" c")
}
