package integration_test

import (
	"bytes"
	"encoding/json"
	"math"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/replay/convert"
)

// An idle primary sends equal heartbeats 50 ms apart. Each arrival belongs to its
// own send.
func TestEqualMessages(t *testing.T) {
	sc, p := parsePlan(t, "scenario streaming/register clients=1 ops=10\nconfig streaming.like=strict\nseed 1\nat 400ms quiet\n")
	b, _, err := bundle.Record(sc.Harness(), p)
	require.NoError(t, err)

	var text bytes.Buffer
	_, err = convert.ShiViz(&text, sc, p, 1, math.MaxUint64)
	require.NoError(t, err)

	// The first heartbeat that db sends after 10 ms arrives with the clock of that send, not of an earlier one.
	send := regexp.MustCompile(`(?m)^\d+ (\d\d+\.\d+ms) sends 61 bytes to db2\ndb .*("db":\d+,)`).FindStringSubmatch(text.String())
	arrival := regexp.MustCompile(`(?m)^(\d+) (\d\d+\.\d+ms) gets 61 bytes from db\n.*`).FindStringSubmatch(text.String())
	require.NotNil(t, send)
	require.NotNil(t, arrival)
	require.Contains(t, arrival[0], send[2])
	event, err := strconv.ParseUint(arrival[1], 10, 64)
	require.NoError(t, err)

	text.Reset()
	require.NoError(t, convert.Perfetto(&text, sc, p, b.History, event, event))
	var file struct {
		TraceEvents []struct {
			Cat string
			TS  float64
		}
	}
	require.NoError(t, json.Unmarshal(text.Bytes(), &file))
	var micros []float64
	for _, e := range file.TraceEvents {
		if e.Cat == "message" {
			micros = append(micros, e.TS)
		}
	}
	require.Len(t, micros, 2)

	for i, shown := range []string{send[1], arrival[2]} {
		at, err := time.ParseDuration(shown)
		require.NoError(t, err)
		require.InDelta(t, at.Microseconds(), micros[i], 1)
	}
}
