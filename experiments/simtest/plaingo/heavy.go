//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"
	"time"

	"tornpage/experiments/simtest/plaingo/internal/contract"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/draw"
)

// lightSeeds is how many of the first seeds never get a heavy plan, so that easy bugs show in small ones.
const lightSeeds = 2

// seedsPerRound is the length of a round of seeds. Only its second half has large workloads, so that a short test runs many plans.
const seedsPerRound = 64

// drawHeavy replaces half of the adapted plans with a heavy one, and returns the others unchanged. A heavy plan has
// the weight of a real test: up to dozens of clients and thousands of operations, under long series of episodes.
func (x *simulation) drawHeavy(light faults.Plan) faults.Plan {
	// Each strategy must get another heavy plan for the same seed.
	g := &planBuilder{simulation: x, Stream: draw.New(light.Seed, "plaingo", "heavy", faults.Print(light)), plan: light}
	if light.Seed <= lightSeeds || !g.Chance(1, 2) {
		return light
	}

	// RecoveryTime tells the servers' election timeout only roughly, so plans differ in their guess.
	g.members = x.members()
	g.timeout = x.RecoveryTime / oneOf[time.Duration](g, 5, 10, 10, 20, 20, 40)
	g.end = min(g.timeout*oneOf[time.Duration](g, 10, 20, 20, 30), 2*x.RecoveryTime)

	keepsFaults := g.Chance(1, 4)
	g.plan.Steps = slices.DeleteFunc(slices.Clone(light.Steps), func(s faults.Step) bool {
		_, isOperator := s.Action.(faults.Operator)
		return s.Action == faults.Quiet{} || s.Trigger.Time >= g.end || !isOperator && !keepsFaults
	})
	g.drawSettings()
	g.drawWorkload()
	g.addActions(g.end, 0, 0, 2, 6)

	// Few kinds of episode in a plan, often repeated, reach deeper states than many kinds.
	for range oneOf(g, 1, 1, 2) {
		row := weighted(g, allSeries, func(s series) int { return s.weights[min(len(g.members), 2)-1] })
		g.plan.Comment = append(slices.Clip(g.plan.Comment), "series: "+row.name)
		row.add(g)
	}
	return g.finish(x.RecoveryTime / 2)
}

// drawSettings draws the servers' settings and the holds. It keeps no setting of the light
// plan, whose slow disks or stalls are bearable only under a light workload.
func (g *planBuilder) drawSettings() {
	g.plan.Config = nil
	for _, d := range g.settings() {
		g.configure(d.Key, oneOf(g, d.Values...))
	}
	g.configure("disk.profile", oneOf(g, "fast", "nvme", "gp3"))
	g.configure("restart.delay", faults.FormatDuration(g.between(g.timeout/8, 4*g.timeout)))
	for _, hold := range holdSettings {
		if !g.skips(hold.fault.String()) && g.Chance(1, 2) {
			g.configure(hold.key, faults.FormatDuration(g.RecoveryTime/oneOf[time.Duration](g, 5, 20, 100)))
		}
	}
}

// drawWorkload spreads the operations over the time of the faults, evenly or in bursts.
func (g *planBuilder) drawWorkload() {
	// Operations take most of the CPU time. Large plans are therefore rare, so that each size gets a similar share of it.
	const fewestOps = 150
	ops, mostOps := fewestOps, 4800
	if g.plan.Seed%seedsPerRound < seedsPerRound/2 {
		mostOps = 2 * fewestOps
	}
	for ops < mostOps && g.Chance(2, 5) {
		ops *= 2
	}

	// With few keys, writes whose outcome is unknown could explain a lost one. They also make the check slow.
	w := workload{clients: min(oneOf(g, 3, 4, 6, 16, 16, 32, 48), ops/8)}
	w.keys = oneOf(g, w.clients, 4*w.clients, ops/2, 2*ops)
	w.writes, w.deletes = oneOf(g, 20, 50, 50, 80, 95), oneOf(g, 0, 0, 0, 60)
	for _, c := range g.contracts {
		if limiter, ok := c.(contract.Limiter); ok {
			w.clients, ops = limiter.Limit(w.clients, ops)
		}
	}

	w.bursts = max(ops/w.clients/oneOf(g, 1, 1, 4, 16), 4)
	w.burst = max(ops/w.clients/w.bursts, 1)
	g.setWorkload(w, g.RecoveryTime/oneOf[time.Duration](g, 5, 10, 20))
}

// series repeats a few kinds of episode at one sort of anchor.
type series struct {
	name    string
	weights [2]int // for a single server, and for several
	add     func(*planBuilder)
}

var allSeries = []series{
	{"none", [2]int{2, 1}, func(*planBuilder) {}},
	{"crashes", [2]int{2, 1}, (*planBuilder).crashRepeatedly},
	{"crashes-while-held", [2]int{2, 1}, (*planBuilder).crashWhileHeld},
	{"stale-clients", [2]int{1, 1}, func(g *planBuilder) { g.inTurn("lagging-client", "split-clients") }},
	{"partitions", [2]int{0, 2}, func(g *planBuilder) { g.inTurn("cut-off", "cut-off", "partition") }},
	{"lagging-servers", [2]int{0, 2}, func(g *planBuilder) { g.inTurn("fall-behind") }},
	{"deposed-leaders", [2]int{0, 4}, (*planBuilder).deposeLeaders},
	{"restarted-voters", [2]int{0, 2}, (*planBuilder).restartVoters},
	{"muted-candidates", [2]int{0, 1}, (*planBuilder).muteCandidates},
	{"late-answers", [2]int{0, 1}, (*planBuilder).delayAnswers},
}

// inTurn adds one episode after the other, each about any server.
func (g *planBuilder) inTurn(episodes ...string) {
	const most = 24
	at := g.upTo(4 * g.timeout)
	for i := 0; i < most && at < g.end; i++ {
		at += g.addEpisode(oneOf(g, episodes...), afterServed(at), oneOf(g, g.members...), "")
		at += oneOf(g, 0, 0, g.upTo(g.timeout))
	}
}

// atMarks calls add for a share of the first occurrences of a mark on some servers.
func (g *planBuilder) atMarks(mark string, servers []string, occurrences, thirds uint64, add func(t faults.Trigger, server string)) {
	for count := range occurrences {
		for _, server := range servers {
			if g.Chance(thirds, 3) {
				add(faults.OnMark(count+1, mark, server), server)
			}
		}
	}
}

// deposeLeaders takes out each leader soon after its election, which causes the next one.
func (g *planBuilder) deposeLeaders() {
	kinds := []string{
		"cut-off-instead", "cut-off-instead", "cut-off-instead", "cut-off", "deafen", "mute", "pause", "long-crash",
		"split-clients", "lagging-client",
	}
	kinds = []string{oneOf(g, kinds...), oneOf(g, kinds...)}[:1+g.N(2)]
	longestTerm := g.timeout * oneOf[time.Duration](g, 1, 4)

	g.atMarks(markLeader, g.members, oneOf[uint64](g, 3, 5, 8), 3, func(elected faults.Trigger, server string) {
		term := oneOf(g, 0, g.between(longestTerm/64, longestTerm), g.between(longestTerm/8, longestTerm))
		g.addEpisode(oneOf(g, kinds...), elected.After(term), server, "")
	})
}

// restartVoters restarts servers at once after they have asked for a vote or given one.
// Usually two of the others cannot reach each other, and so stand in the same election.
func (g *planBuilder) restartVoters() {
	voters := g.members
	voter := oneOf(g, g.members...)
	if others := g.others(voter); len(others) > 1 && g.Chance(3, 4) {
		i := g.N(uint64(len(others)))
		cut := faults.Cut{Ends: bothWays(others[i], others[(i+1)%uint64(len(others))])}
		g.add(oneOf(g, faults.At(0), afterServed(g.upTo(g.end/2))), g.end, cut)
		voters = []string{voter}
	} else {
		g.deposeLeaders()
	}

	episode := oneOf(g, "restart", "restart-and-miss-peer", "restart-and-miss-peer")
	g.atMarks(markElectionMessage, voters, oneOf[uint64](g, 4, 8, 16), 2, func(sent faults.Trigger, server string) {
		g.addEpisode(episode, sent, server, "")
	})
}

// muteCandidates cuts servers off just after they have asked for votes. Some win, but reach nobody as the leader.
func (g *planBuilder) muteCandidates() {
	g.atMarks(markElectionMessage, g.members, oneOf[uint64](g, 6, 12), 1, func(sent faults.Trigger, server string) {
		g.addEpisode("mute", sent.After(g.between(g.timeout/4096, g.timeout/64)), server, "")
	})
	g.deposeLeaders()
}

// delayAnswers makes some directions of the links so slow that answers arrive in a later election.
func (g *planBuilder) delayAnswers() {
	for range oneOf(g, 1, 2, 3) {
		g.addEpisode("slow-link", oneOf(g, faults.At(0), afterServed(g.upTo(g.end/2))), oneOf(g, g.members...), "")
	}
	oneOf(g, g.deposeLeaders, func() { g.inTurn("cut-off", "cut-off", "partition") })()
}

// crashRepeatedly crashes one server or all of them, at any time or at the marks that the servers have.
func (g *planBuilder) crashRepeatedly() {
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
		g.addEpisode(oneOf(g, "restart", "restart", "restart-in-the-past", "long-crash", "total-crash", "total-crash"), t, server, "")
	}
}

// crashWhileHeld crashes a server in which a goroutine or a sync has been held back for a while, and the rest has gone ahead.
func (g *planBuilder) crashWhileHeld() {
	mark := oneOf(g, kernel.MarkPaused, kernel.MarkPaused, kernel.MarkSyncHeld)
	hold := holdSettings[slices.IndexFunc(holdSettings, func(h holdSetting) bool { return h.mark == mark })]
	if g.skips(hold.fault.String()) {
		return
	}

	longest := g.RecoveryTime / oneOf[time.Duration](g, 10, 40)
	g.configure(hold.key, faults.FormatDuration(longest))
	g.atMarks(mark, g.members, oneOf[uint64](g, 6, 18), 1, func(held faults.Trigger, server string) {
		g.addEpisode("restart", held.After(g.between(longest/64, longest/2)), server, "")
	})
}
