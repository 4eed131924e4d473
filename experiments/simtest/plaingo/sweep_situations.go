//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// tinyPlan is a plan of the sweep. Its clients work at a steady pace until the faults end.
type tinyPlan struct {
	faults.Plan
	workload
	period   time.Duration // between a client's bursts
	servedAt time.Duration // when the clients began, as far as it is known

	absent []string // a minority that is cut off from the first answer to the first disturbance
	slow   bool     // it idles for long, so only the points that no other plan reaches are disturbed in it

	depth       int           // number of disturbances
	disturbedAt time.Duration // when the last of them began
	healedAt    time.Duration // when all have ended
	recorded    bool          // or too long to be
}

// situation is a kind of plan that aims at no point. The sweep learns its points from most of them.
// None has more than six clients and 150 operations, which is the limit of a contract with a Model.
type situation struct {
	name   string
	weight int // after each has had its first turn
	workload
	applies func(*sweep) bool                     // nil: always
	setUp   func(*sweep, *planBuilder, *tinyPlan) // adds settings and steps; may be nil
}

// situations are in the order of their first turn. Those that only vary the operations and the keys reach rare points, such as a snapshot.
var situations = []situation{
	{"one-client", 0, workload{clients: 1, burst: 1, bursts: 8, keys: 8, writes: 70}, nil, nil},
	{"crash-series", 13, workload{clients: 4, burst: 1, bursts: 32, keys: 4, writes: 50}, (*sweep).crashesServers, (*sweep).crashInSeries},
	{"restart", 2, workload{clients: 2, burst: 2, bursts: 8, keys: 16, writes: 80}, (*sweep).crashesServers, (*sweep).restartHalfway},
	{"mixed", 2, workload{clients: 3, burst: 2, bursts: 6, keys: 16, writes: 70}, nil, (*sweep).operateOnBareMajority},
	{"uneven-links", 3, workload{clients: 4, burst: 3, bursts: 5, keys: 1, writes: 50}, (*sweep).hasSeveralLinks, func(_ *sweep, g *planBuilder, _ *tinyPlan) { g.slowLinksDown() }},
	{"shutdown", 1, workload{clients: 2, burst: 2, bursts: 8, keys: 16, writes: 80}, (*sweep).terminatesServers, (*sweep).terminateHalfway},
	{"idle", 1, workload{clients: 1, burst: 6, bursts: 2, keys: 8, writes: 80}, (*sweep).hasSlowTimers, (*sweep).idle},
	{"finalizers", 1, workload{clients: 2, burst: 2, bursts: 8, keys: 8, writes: 70}, (*sweep).runsFinalizers, (*sweep).collectGarbage},

	{"writes-of-one-key", 1, workload{clients: 3, burst: 2, bursts: 6, keys: 1, writes: 85}, nil, (*sweep).operateOnBareMajority},
	{"reads-of-one-key", 1, workload{clients: 3, burst: 2, bursts: 6, keys: 1, writes: 20}, nil, (*sweep).operateOnBareMajority},
	{"deletes-of-one-key", 1, workload{clients: 3, burst: 2, bursts: 6, keys: 1, writes: 75, deletes: 60}, (*sweep).deletesKeys, nil},
	{"writes-of-many-keys", 1, workload{clients: 2, burst: 4, bursts: 8, keys: 64, writes: 95}, nil, (*sweep).operateOnBareMajority},
	{"reads-of-many-keys", 1, workload{clients: 3, burst: 2, bursts: 8, keys: 12, writes: 20}, nil, nil},
	{"deletes-of-many-keys", 1, workload{clients: 2, burst: 4, bursts: 8, keys: 16, writes: 90, deletes: 60}, (*sweep).deletesKeys, nil},
}

func (s *sweep) crashesServers() bool {
	return !s.skips(faults.KindPowerOff.String()) || !s.skips(faults.KindKill.String())
}

func (s *sweep) terminatesServers() bool { return !s.skips(sigtermSetting) }
func (s *sweep) runsFinalizers() bool    { return !s.skips(finalizerFault) }
func (s *sweep) deletesKeys() bool       { return s.Delete != nil }

func (s *sweep) hasSeveralLinks() bool {
	return len(s.members()) > 1 && !s.skips(faults.KindDelay.String())
}

// hasSlowTimers reports whether a server has a timer that may not fire within an ordinary plan.
func (s *sweep) hasSlowTimers() bool { return s.timers.last > s.RecoveryTime }

// drawSituation returns a plan of a situation.
func (s *sweep) drawSituation(sc run.Scenario, seed uint64, row situation) *tinyPlan {
	g := s.newBuilder(faults.Plan{Scenario: sc.Name, Seed: seed, Comment: []string{"situation: " + row.name}}, s.random.Uint64())
	g.configure(orderSetting, "random")
	g.configure(tcpTimeoutSetting, faults.FormatDuration(s.RecoveryTime/5))
	g.configure("restart.delay", faults.FormatDuration(s.RecoveryTime/50))
	for _, d := range s.userSettings() {
		g.configure(d.Key, oneOf(g, d.Values...))
	}

	p := &tinyPlan{workload: row.workload}
	p.period = g.setWorkload(p.workload, s.RecoveryTime/5)
	if row.setUp != nil {
		row.setUp(s, g, p)
	}
	if !p.recorded { // each disturbance may get only one try
		g.configure(verifySetting, "on")
	}
	p.Plan = withShortEnding(g.finish(s.RecoveryTime))
	return p
}

// crashInSeries crashes all servers together, several times, while work is unfinished.
//
// One crash at one point is too little for three kinds of mistake. What a power failure keeps of unsynced
// data is random, so a torn record needs many tries. A wrong recovery often shows only in the next one.
// And an answer from unsynced state needs a second client that reads the same key meanwhile.
func (s *sweep) crashInSeries(g *planBuilder, p *tinyPlan) {
	const crashes = 4
	p.recorded, p.keys = true, oneOf(g, 1, 2, 4, 8)
	g.timeout = s.RecoveryTime / oneOf[time.Duration](g, 2, 4, 8)
	g.end = crashes * g.timeout
	g.setWorkload(p.workload, s.RecoveryTime/2) // a client that repeats a request then does so after the restart

	for i := range time.Duration(crashes) {
		g.addEpisode("crash-in-backlog", afterServed(i*g.timeout), g.members[0])
	}
	g.end += s.RecoveryTime / 3 // by then, the timeouts of the interrupted operations have nearly run out
}

// restartHalfway reveals the points of a recovery that has data to lose.
func (s *sweep) restartHalfway(g *planBuilder, _ *tinyPlan) {
	crash := "power-off"
	if s.skips(faults.KindPowerOff.String()) {
		crash = "kill"
	}
	g.addEpisode(crash, afterServed(g.end/2+g.upTo(g.end/8)), oneOf(g, g.members...))
}

// terminateHalfway reveals the points of a shutdown.
func (s *sweep) terminateHalfway(g *planBuilder, _ *tinyPlan) {
	g.configure(sigtermSetting, faults.FormatDuration(g.end/2))
}

// operateOnBareMajority runs each operator action once. Healthy peers would hide
// what one server loses, so a minority is cut off, and every acknowledgement counts.
func (s *sweep) operateOnBareMajority(g *planBuilder, p *tinyPlan) {
	g.addActions(g.end/2, 1)
	if s.skips(faults.KindCut.String()) {
		return
	}

	first := g.N(uint64(len(g.members)))
	p.absent = slices.Concat(g.members[first:], g.members[:first])[:(len(g.members)-1)/2]
	for _, server := range p.absent {
		for _, other := range g.others(server) {
			g.add(afterServed(0), 0, faults.Cut{Ends: bothWays(server, other)})
		}
	}
}

// idle lets the clients rest between two bursts until the servers' timers have fired.
func (s *sweep) idle(g *planBuilder, p *tinyPlan) {
	p.slow = true
	g.end = 2 * (s.timers.idleTime() + s.RecoveryTime/10).Round(time.Millisecond)
	p.period = g.setWorkload(p.workload, s.RecoveryTime/5)
	g.end = p.period + s.RecoveryTime/5
}

// slowLinksDown delays some links between the servers, though less than a timeout. Their messages
// then arrive after later ones from other servers, and after the answers to clients.
func (g *planBuilder) slowLinksDown() {
	for _, from := range g.members {
		for _, to := range g.others(from) {
			if delay := g.between(g.RecoveryTime/2048, g.RecoveryTime/64); g.Chance(1, 2) {
				g.add(faults.At(0), 0, faults.Link{Ends: oneWay(from, to), Faults: faults.LinkFaults{Delay: delay}})
			}
		}
	}
}

// collectGarbage runs finalizers, which close the files and connections that the servers no longer refer to.
func (s *sweep) collectGarbage(g *planBuilder, p *tinyPlan) {
	p.recorded = true
	g.configure(collectSetting, faults.FormatDuration(g.end/8))
}
