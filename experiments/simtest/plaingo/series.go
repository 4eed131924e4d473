//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"
	"strings"
	"time"

	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
	"tornpage/sim"
)

// series is a preset of a heavy plan's faults: one or two of its episodes, repeated at one sort of anchor.
type series struct {
	name     string
	weights  [2]int // for a single server, and for several
	anchors  func(g *planBuilder, add episodeAdder)
	episodes []string // one that is listed twice is drawn twice as often
}

// episodeAdder adds an episode about a server at an anchor, and returns its length.
type episodeAdder func(anchor faults.Trigger, server string) time.Duration

// correlatedSeries keeps the episodes that faults.Correlated has placed, as in the built-in designs.
const correlatedSeries = "correlated"

var allSeries = []series{
	{"none", [2]int{1, 1}, nil, nil},
	{correlatedSeries, [2]int{2, 2}, nil, nil},
	{"in-turn", [2]int{2, 5}, inTurn, []string{"cut-off", "partition", "fall-behind", "lagging-client", "split-clients", "crash-in-backlog"}},
	{"after-elections", [2]int{0, 7}, afterElections, []string{
		"cut-off-instead", "cut-off-instead", "cut-off-instead", "mute", "pause", "long-crash", "split-clients", "lagging-client",
	}},
	{"after-votes", [2]int{0, 2}, afterVotes, []string{"restart"}},
	{"at-marks", [2]int{2, 1}, atOwnMarks, []string{"restart", "restart", "restart-in-the-past", "long-crash", "total-crash", "total-crash"}},
	{"while-held", [2]int{2, 1}, whileHeld, []string{"restart"}},
}

// addSeries adds a series, unless the scenario allows none of its episodes.
func (g *planBuilder) addSeries(row series) {
	allowed := slices.DeleteFunc(slices.Clone(row.episodes), func(name string) bool { return !g.allows(name) })

	// Few kinds of episode, often repeated, reach deeper states than many kinds.
	var kinds []string
	if len(allowed) > 0 {
		kinds = []string{oneOf(g, allowed...), oneOf(g, allowed...)}[:1+g.N(2)]
		row.anchors(g, func(anchor faults.Trigger, server string) time.Duration {
			return g.addEpisode(oneOf(g, kinds...), anchor, server)
		})
	}
	g.plan.Comment = append(slices.Clip(g.plan.Comment), strings.TrimSpace("series: "+row.name+" "+strings.Join(kinds, " ")))
}

// inTurn places one episode after the other, each about any server.
func inTurn(g *planBuilder, add episodeAdder) {
	const most = 24
	at := g.upTo(4 * g.timeout)
	for i := 0; i < most && at < g.end; i++ {
		at += add(afterServed(at), oneOf(g, g.members...))
		at += oneOf(g, 0, 0, g.upTo(g.timeout))
	}
}

// afterElections places an episode about each leader soon after its election, which usually causes the next one.
func afterElections(g *planBuilder, add episodeAdder) {
	longestTerm := g.timeout * oneOf[time.Duration](g, 1, 4)
	for count := range oneOf[uint64](g, 3, 5, 8) {
		for _, server := range g.members {
			term := oneOf(g, 0, g.between(longestTerm/64, longestTerm), g.between(longestTerm/8, longestTerm))
			add(faults.OnMark(count+1, markLeader, server).After(term), server)
		}
	}
}

// afterVotes places episodes just after one server has asked for a vote or given one.
// Two of the others cannot reach each other, and so keep calling elections.
func afterVotes(g *planBuilder, add episodeAdder) {
	voter := oneOf(g, g.members...)
	if others := g.others(voter); len(others) > 1 {
		i := g.N(uint64(len(others)))
		cut := faults.Cut{Ends: bothWays(others[i], others[(i+1)%uint64(len(others))])}
		g.add(oneOf(g, faults.At(0), afterServed(g.upTo(g.end/2))), g.end, cut)
	}

	for count := range oneOf[uint64](g, 4, 8, 16) {
		if g.Chance(2, 3) {
			add(faults.OnMark(count+1, markElectionMessage, voter).After(g.between(g.timeout/2048, g.timeout/16)), voter)
		}
	}
}

// atOwnMarks places episodes at the marks that the servers have, and at any time.
func atOwnMarks(g *planBuilder, add episodeAdder) {
	marks := append(g.markNames(), sim.MarkIORename)
	for range oneOf(g, 3, 6, 12) {
		server, t := oneOf(g, g.members...), afterServed(g.upTo(g.end))
		if g.Chance(1, 2) {
			mark := oneOf(g, marks...)
			t = faults.OnMark(1+g.N(8), mark, server).After(oneOf(g, 0, g.between(g.timeout/2048, g.timeout/4)))
			if slices.Contains(g.assertionMarks, mark) {
				t.Count = 1 // the SDK reports an assertion only once per process
			}
		}
		add(t, server)
	}
}

// whileHeld places episodes where a goroutine or a sync has been held back for a while, and the rest of its server has gone ahead.
func whileHeld(g *planBuilder, add episodeAdder) {
	mark := oneOf(g, kernel.MarkPaused, kernel.MarkPaused, kernel.MarkSyncHeld)
	hold := holdSettings[slices.IndexFunc(holdSettings, func(h holdSetting) bool { return h.mark == mark })]
	if g.skips(hold.fault.String()) {
		return
	}

	longest := g.RecoveryTime / oneOf[time.Duration](g, 10, 40)
	g.configure(hold.key, faults.FormatDuration(longest))
	for count := range oneOf[uint64](g, 6, 18) {
		for _, server := range g.members {
			if g.Chance(1, 3) {
				add(faults.OnMark(count+1, mark, server).After(g.between(longest/64, longest/2)), server)
			}
		}
	}
}
