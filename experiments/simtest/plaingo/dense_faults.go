//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"
	"strings"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
)

// The episodes that need no particular call. One that is listed twice is drawn twice as often.
var (
	singleEpisodes = []string{
		"restart", "restart-in-the-past", "crash-in-backlog", "lose-answers", "lagging-client", "disk-error", "disk-full", "fail-sync-then-crash",
	}
	clusterEpisodes = []string{
		"restart", "long-crash", "long-crash", "total-crash", "crash-in-backlog", "pause", "cut-off", "mute", "partition", "fall-behind",
		"split-clients", "lagging-client", "lose-answers", "disk-error",
	}
)

// addFaults repeats a few kinds of episode at a few kinds of moment. That reaches deeper states than many kinds do.
func (g *denseBuilder) addFaults(ops, size int) {
	g.timeout = g.timeout * oneOf[time.Duration](g, 1, 2, 2, 4) / 2
	g.end = time.Duration(32*size) * g.timeout

	// With few keys, the next write often hides a lost one. With many, operations seldom conflict.
	g.addWorkload(workload{clients: g.drawClients(), keys: oneOf(g, 2, 8, 32, 128)}, ops, oneOf[time.Duration](g, 1, 2, 4)*g.timeout)
	g.addDelays()
	g.configure(verifySetting, "on")
	if !g.skips(sigtermSetting) && g.Chance(1, 3) {
		g.configure(sigtermSetting, faults.FormatDuration(g.start+g.upTo(g.end/2)))
	}

	// Holds delay the rare events that have no statement of their own: syncs, messages, and the locks of other libraries.
	holds := []string{pauseSetting, syncHoldSetting, messageHoldSetting}
	for i, kind := range []faults.Kind{faults.KindPause, faults.KindStall, faults.KindDelay} {
		if !g.skips(kind.String()) && g.Chance(1, 3) {
			g.configure(holds[i], faults.FormatDuration(g.timeout/oneOf[time.Duration](g, 1, 4)))
		}
	}

	pool, gap := singleEpisodes, g.timeout*oneOf[time.Duration](g, 1, 2, 4)
	if len(g.members) > 1 {
		pool, gap = clusterEpisodes, 2*gap
	}
	for _, episode := range g.drawEpisodes(oneOf(g, 1, 2), pool...) {
		g.repeat(episode, oneOf(g, g.moments()...), gap)
	}
	for range oneOf(g, 1, 2) {
		g.repeatAtCall(gap)
	}
}

// repeat adds an episode about any server again and again, on average once in each gap.
func (g *denseBuilder) repeat(episode string, m moment, gap time.Duration) {
	for at := g.upTo(gap); at < g.end; at += g.upTo(2 * gap) {
		server := oneOf(g, g.members...)
		t := faults.At(g.start + at)
		if m.mark != "" {
			t = faults.OnMark(1+uint64(time.Duration(m.count)*at/g.end), m.mark, server)
		}
		if m.within > 0 {
			t = t.After(g.between(m.within/256, m.within))
		}
		g.addEpisode(episode, t, server)
	}
}

// repeatAtCall repeats one of the sweep's crashes or errors. The sweep tries each once at a point, but its effect depends on the data.
func (g *denseBuilder) repeatAtCall(gap time.Duration) {
	var all []moment
	var episodes []string
	for _, call := range kernel.Calls {
		v := &visit{Point: &kernel.Point{Call: call}, anchors: map[string]anchor{call.Begins: {}, call.Midway: {}, call.Ends: {}}}
		delete(v.anchors, "")
		count := g.calls[call] * g.ops / observedOps / len(g.members)

		for _, d := range disturbancesOf(v) {
			m := moment{mark: d.mark, count: max(count, rareMarks)}
			if d.mark == kernel.Write.Midway { // most writes are too short for it
				m.count = rareMarks
			}
			if isFrequent := g.calls[call] > 1; isFrequent && (d.isBasic() || d.episode == "fail-sync-then-crash") && g.allows(d.episode) {
				all, episodes = append(all, m), append(episodes, d.episode)
			}
		}
	}

	if len(all) > 0 {
		i := g.N(uint64(len(all)))
		g.plan.Comment[0] += " " + episodes[i] + "@" + all[i].mark
		g.repeat(episodes[i], all[i], gap)
	}
}

// drawEpisodes draws some of the episodes that the scenario allows, and names them in the plan's comment.
func (g *denseBuilder) drawEpisodes(count int, pool ...string) (drawn []string) {
	pool = slices.DeleteFunc(slices.Clone(pool), func(name string) bool { return !g.allows(name) })
	for range min(count, len(pool)) {
		drawn = append(drawn, oneOf(g, pool...))
	}
	g.plan.Comment[0] = strings.TrimSpace(g.plan.Comment[0] + " " + strings.Join(drawn, " "))
	return drawn
}

// moment is a mark at which episodes start. Its zero value is any time.
type moment struct {
	mark   string
	count  int           // of its occurrences in a server, as far as it can be guessed
	within time.Duration // after the mark
}

// rareMarks is the count of a moment about which nothing is known.
const rareMarks = 12

func (g *denseBuilder) moments() []moment {
	all := []moment{{}, {}, {}}
	if delayed := (moment{markDelayed, g.delays / 2, g.timeout / 8}); g.delays > 0 { // the rest of the server has gone ahead of a goroutine
		all = append(all, delayed, delayed)
	}
	if elected := (moment{markLeader, rareMarks, g.timeout}); len(g.members) > 1 {
		all = append(all, elected, elected)
	}
	for _, mark := range g.markNames() {
		own := moment{mark, rareMarks, oneOf(g, 0, g.timeout/4)}
		if slices.Contains(g.assertions.Marks, mark) {
			own.count = 0 // the SDK reports an assertion only once per process
		}
		all = append(all, own)
	}
	return all
}

// addElections makes a cluster choose its leader again and again, under few operations.
// Each plan has its own mix of the faults, because one kind can keep another from showing anything.
func (g *denseBuilder) addElections(size int) {
	timeouts := 48 * size
	g.end = time.Duration(timeouts) * g.timeout

	// What a deposed leader has lost shows only if nothing overwrites it.
	w := workload{clients: oneOf(g, 3, 6), keys: oneOf(g, 4, 256, 256), writes: oneOf(g, 60, 90)}
	g.addWorkload(w, 3*timeouts, oneOf[time.Duration](g, 1, 2, 4)*g.timeout)

	share, holds, splitsClients := oneOf[time.Duration](g, 2, 2, 3), g.N(3), g.Chance(1, 2)
	for i, server := range g.members {
		for _, peer := range g.members[:i] {
			g.breakOften(server, peer, share, holds)
		}
		for _, client := range run.TargetedClients() {
			if splitsClients {
				g.breakOften(server, client, 3, 0)
			}
		}
	}

	// Each leader soon loses its followers, and servers restart just after a message that breaks a silence.
	deposing := g.drawEpisodes(oneOf(g, 0, 1, 2, 2), "cut-off", "mute", "long-crash", "restart", "restart")
	restarts := g.drawEpisodes(oneOf(g, 0, 1, 1), "restart")
	for count := range uint64(timeouts / 2) {
		for _, server := range g.members {
			if len(deposing) > 0 {
				g.addEpisode(oneOf(g, deposing...), faults.OnMark(count+1, markLeader, server).After(g.between(g.timeout/64, g.timeout)), server)
			}
			if len(restarts) > 0 && g.Chance(1, 3) {
				g.addEpisode(restarts[0], faults.OnMark(count+1, markElectionMessage, server).After(oneOf(g, 0, g.upTo(g.timeout/64))), server)
			}
		}
	}
}

// breakOften disturbs a link for one part in share of the time, in one direction or both. Of two such faults, holds
// delay its messages for about a timeout, and the others lose them. Links change independently, which gives every kind of partition.
func (g *denseBuilder) breakOften(a, b string, share time.Duration, holds uint64) {
	longest := g.timeout * oneOf[time.Duration](g, 2, 4, 4, 16)
	for at := g.upTo((share - 1) * longest); at < g.end; at += g.upTo((share - 1) * longest) {
		ends, length := oneOf(g, bothWays(a, b), bothWays(a, b), oneWay(a, b), oneWay(b, a)), g.upTo(longest)+g.timeout/4

		var fault faults.Action = faults.Cut{Ends: ends}
		if g.Chance(holds, 2) {
			fault = faults.Link{Ends: ends, Faults: faults.LinkFaults{Delay: g.between(g.timeout/4, 2*g.timeout)}}
		}
		g.add(faults.At(g.start+at), length, fault)
		at += length
	}
}
