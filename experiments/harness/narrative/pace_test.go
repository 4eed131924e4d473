package narrative

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/harness/clock"
)

// phase is a number of operations that each take so many milliseconds, after each of which their client pauses.
type phase struct{ operations, latency, pause int }

// trafficOf returns the traffic of clients that go through the same phases at the same time.
func trafficOf(clients int, phases ...phase) (t traffic, end time.Duration) {
	for _, p := range phases {
		for range p.operations {
			op := span{end, end + time.Duration(p.latency)*time.Millisecond}
			for range clients {
				t.answers, t.waits = append(t.answers, answer{op, op.length()}), append(t.waits, clock.Request{From: op.from, To: op.to})
			}
			end = op.to + time.Duration(p.pause)*time.Millisecond
		}
	}
	return t, end
}

func TestDisruptions(t *testing.T) {
	healthy := phase{50, 2, 0} // 100 ms, and a stop takes 20 ms
	for name, c := range map[string]struct {
		clients int
		middle  []phase
		want    string
	}{
		"a healthy pace":              {1, nil, ""},
		"a short stop":                {1, []phase{{1, 60, 0}}, "stop 100ms+60ms;"},
		"a wait below the limit":      {1, []phase{{1, 19, 0}}, ""},
		"a pause of the clients":      {1, []phase{{1, 2, 5000}}, ""},
		"a slowdown, and not stops":   {1, []phase{{20, 50, 0}}, "slowdown 100ms+1s;"},
		"a slowdown without a gap":    {1, []phase{{20, 12, 0}}, "slowdown 100ms+240ms;"},
		"too few slow answers":        {1, []phase{{9, 12, 0}}, ""},
		"a fast answer in a slowdown": {1, []phase{{6, 12, 0}, {2, 2, 0}, {6, 12, 0}}, "slowdown 100ms+148ms;"},
		"one stop of many clients":    {64, []phase{{1, 500, 0}}, "stop 100ms+500ms;"},
		"a stop in a slowdown":        {1, []phase{{10, 50, 0}, {1, 900, 0}, {10, 50, 0}}, "stop 600ms+900ms;slowdown 100ms+1.9s;"},
	} {
		t.Run(name, func(t *testing.T) {
			calm, _ := trafficOf(c.clients, healthy)
			traffic, end := trafficOf(c.clients, append(append([]phase{healthy}, c.middle...), healthy)...)
			stops, slowdowns := traffic.findDisruptions(span{0, end}, func(span) time.Duration { return paceOf(calm.answers).shortestStop() })

			got := ""
			for _, s := range stops {
				got += fmt.Sprintf("stop %v+%v;", s.from, s.length())
			}
			for _, s := range slowdowns {
				got += fmt.Sprintf("slowdown %v+%v;", s.from, s.length())
			}
			require.Equal(t, c.want, got)
		})
	}
}

func TestMildSlowdowns(t *testing.T) {
	usual := pace{median: 2 * time.Millisecond, tail: 2 * time.Millisecond, rate: 1 / float64(10*time.Millisecond)}
	for name, c := range map[string]struct {
		round []phase // which is repeated
		want  int
	}{
		"every second answer is slow":   {[]phase{{1, 2, 8}, {1, 16, 8}}, 1},
		"the throughput hardly falls":   {[]phase{{1, 2, 8}, {1, 5, 8}}, 0},
		"the clients pause for longer":  {[]phase{{2, 2, 30}}, 0},
		"a slow answer is an exception": {[]phase{{9, 2, 8}, {1, 90, 8}}, 0},
	} {
		traffic, _ := trafficOf(1, slices.Repeat(c.round, 50)...)
		require.Len(t, traffic.findMildSlowdowns(usual, nil, leastLoss, func(span) bool { return true }), c.want, name)
	}
}

func TestLimitFollowsThePace(t *testing.T) {
	for want, phases := range map[time.Duration][]phase{
		20 * time.Millisecond:  {{100, 2, 0}},
		2 * time.Second:        {{100, 200, 0}},
		120 * time.Millisecond: {{80, 2, 0}, {20, 30, 0}}, // a long tail is part of this server's pace
		30 * time.Millisecond:  {{99, 3, 0}, {1, 5000, 0}},
		100 * time.Millisecond: nil,
	} {
		traffic, _ := trafficOf(1, phases...)
		require.Equal(t, want, paceOf(traffic.answers).shortestStop())
	}
}

func TestEpisodesInReruns(t *testing.T) {
	seconds := func(from, to float64) span {
		return span{time.Duration(from * float64(time.Second)), time.Duration(to * float64(time.Second))}
	}
	for name, c := range map[string]struct {
		rerun span
		share float64
	}{
		"the same":           {seconds(3, 4), 1},
		"a little later":     {seconds(4, 4.9), 0.9},
		"half as long":       {seconds(3, 3.5), 0.5},
		"at another time":    {seconds(9, 10), 0},
		"longer than it is":  {seconds(2, 8), 1},
		"with a later start": {seconds(3.2, 4.5), 0.8},
		"another outage":     {seconds(1, 30), 0},
	} {
		original, rerun := &detector{effects: Effects{}}, &detector{effects: Effects{}}
		stalls := original.measure("stalls", []span{seconds(3, 4)})
		rerun.measure("stalls", []span{c.rerun})
		require.InDelta(t, c.share, stalls.Episodes[0].ShareIn(rerun.effects), 1e-6, name)
	}
}

func TestChartLines(t *testing.T) {
	traffic, end := trafficOf(2, phase{20, 2, 0}, phase{1, 40, 40}, phase{8, 5, 0})
	chart := &Chart{Interval: 10 * time.Millisecond, Rows: []ChartRow{{"a step with a very long action", []bool{4: true, true, true, true}}}}
	chart.addSeries("commits", &flow{traffic: traffic}, end)

	require.Equal(t, []string{
		"                        0s        100ms",
		"commits                 ▆▇▇▇▂   ▂···▂▃▃▃▂",
		"a step with a very lo…      ━━━━",
	}, chart.Lines(false))
	require.Equal(t, "commits                 8###:   :...:iii:", chart.Lines(true)[1])
}
