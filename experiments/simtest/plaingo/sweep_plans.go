//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/experiments/internal/run"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
	"tornpage/sim/draw"
)

// clientZone is the zone in which the runner puts the clients.
const clientZone = "c"

// tinyPlan is a plan of the sweep. Its clients work at a steady pace until the faults end.
type tinyPlan struct {
	faults.Plan
	x *simulation

	clients, burst int
	period         time.Duration // between a client's bursts
	servedAt       time.Duration // when the clients began, as far as it is known

	absent []string // a minority that is cut off from the first answer to the first disturbance

	depth       int           // number of disturbances
	disturbedAt time.Duration // when the last of them began
	healedAt    time.Duration // when all have ended
	recorded    bool
}

// builder returns a generator that adds steps to a plan. The sweep shares the outages of heavy plans.
func (x *simulation) builder(p faults.Plan, r *draw.Stream) *heavyPlan {
	return &heavyPlan{simulation: x, Stream: draw.New(r.Uint64(), "builder"), plan: p, members: x.members(), end: time.Hour}
}

// drawWorkload returns a plan without faults. The first has one client and eight operations. Every second
// one has enough for some rarer work, such as a snapshot, and runs each operator action once.
func (s *sweep) drawWorkload(sc run.Scenario, seed uint64, number int) *tinyPlan {
	p := &tinyPlan{x: s.simulation, clients: 1, burst: 1, period: s.RecoveryTime / 16}
	bursts, keys := 8, 8
	if number%2 == 1 {
		p.clients, p.burst, p.period, bursts, keys = 3, 2, s.RecoveryTime/10, 6, 16
	}
	span := time.Duration(bursts) * p.period

	g := s.startPlan(sc, seed, p, bursts, keys, &s.random)

	// Healthy peers hide what one server loses. On a bare majority, every acknowledgement counts.
	if number%2 == 1 && !s.skips(faults.KindCut.String()) {
		first := g.N(uint64(len(g.members)))
		p.absent = slices.Concat(g.members[first:], g.members[:first])[:(len(g.members)-1)/2]
		for _, server := range p.absent {
			g.isolate(afterServed(0), 0, server)
		}
	}

	for _, a := range s.Actions {
		if number > 0 {
			g.add(afterServed(g.upTo(span/2)), 0, faults.Operator{Name: a.Name, Host: oneOf(g, s.serversOf(a)...)})
		}
	}
	p.Plan = g.endAfter(span)
	return p
}

// endAfter returns the finished plan. Its faults end span after the first answer, or later if no server answers.
func (g *heavyPlan) endAfter(span time.Duration) faults.Plan {
	g.add(afterServed(span), 0, faults.Quiet{})
	g.add(faults.At(span+g.RecoveryTime), 0, faults.Quiet{})
	return g.withInodeCommits(withShortRecovery(withProbes(g.plan)))
}

// startPlan returns a generator whose plan has the workload of p and the servers' settings, but no steps yet.
func (s *sweep) startPlan(sc run.Scenario, seed uint64, p *tinyPlan, bursts, keys int, r *draw.Stream) *heavyPlan {
	g := s.builder(faults.Plan{Scenario: sc.Name, Seed: seed}, r)
	g.plan.Params = []faults.KV{
		{Key: "clients", Value: fmt.Sprint(p.clients)},
		{Key: "ops", Value: fmt.Sprint(p.clients * p.burst * bursts)},
		{Key: "keys", Value: fmt.Sprint(keys)},
		{Key: "writes", Value: "70"},
		{Key: "think", Value: "0s"},
		{Key: "timeout", Value: faults.FormatDuration(s.RecoveryTime / 5)},
	}
	g.configure(burstSetting, fmt.Sprint(p.burst))
	g.configure(periodSetting, faults.FormatDuration(p.period))
	g.configure(orderSetting, "random")
	g.configure(tcpTimeoutSetting, faults.FormatDuration(s.RecoveryTime/5))
	g.configure("restart.delay", faults.FormatDuration(s.RecoveryTime/50))
	for _, d := range s.userSettings() {
		g.configure(d.Key, oneOf(g, d.Values...))
	}
	return g
}

// disturbed returns the plan with one more disturbance. Up to that, it runs exactly as p does.
func (p *tinyPlan) disturbed(t target, d disturbance, r *draw.Stream) *tinyPlan {
	child := *p
	child.depth, child.disturbedAt, child.recorded = p.depth+1, t.at, false
	g := p.x.builder(p.Plan, r)
	g.plan.Steps = slices.DeleteFunc(slices.Clone(p.Steps), func(s faults.Step) bool { return s.Action == faults.Quiet{} })

	first := len(g.plan.Steps)
	d(g, t.visit)
	if p.depth == 0 && len(p.absent) > 0 && t.at > p.servedAt {
		g.swapMajority(t.visit, p.absent)
	}
	for _, step := range g.plan.Steps[first:] {
		child.healedAt = max(child.healedAt, t.at+step.For)
	}
	description, _, _ := strings.Cut(t.name, "\n")
	g.plan.Steps[first].Comment = []string{description}

	// The clients go on while the servers recover, and a second disturbance can strike then.
	end := (child.healedAt + p.x.RecoveryTime/5).Truncate(time.Microsecond)
	g.add(faults.At(end), 0, faults.Quiet{})
	bursts := max(int((end-p.servedAt)/p.period), 0) + 1
	g.plan.Params = faults.WithValues(g.plan.Params, faults.KV{Key: "ops", Value: fmt.Sprint(p.clients * p.burst * bursts)})
	child.Plan = g.plan
	return &child
}

// swapMajority brings the absent servers back, and cuts off those that were in a majority with the server of a visit.
// Only that server then has the acknowledged writes.
func (g *heavyPlan) swapMajority(v visit, absent []string) {
	majority := append(slices.Clone(absent), v.server)
	for _, a := range absent {
		for _, b := range g.others(a) {
			g.add(v.trigger(), 0, faults.Heal{Ends: bothWays(a, b)})
		}
	}

	length := g.RecoveryTime / 3
	for _, a := range majority {
		for _, b := range g.members {
			if !slices.Contains(majority, b) {
				g.add(v.trigger(), length, faults.Cut{Ends: bothWays(a, b)})
			}
		}
	}
}

// disturbance adds at least one step that begins at a visit.
type disturbance func(g *heavyPlan, v visit)

// disturbancesOf returns what can happen at the point of a visit, in random order. A power failure
// of the server itself comes first, because it finds the most common mistakes.
func (x *simulation) disturbancesOf(v visit, r *draw.Stream) (all []disturbance) {
	add := func(kind faults.Kind, applies bool, d disturbance) {
		if applies && !x.skips(kind.String()) {
			all = append(all, d)
		}
	}
	crash, cluster := faults.KindPowerOff, len(x.members()) > 1
	if x.skips(crash.String()) {
		crash = faults.KindKill
	}
	isSync := v.Mark == kernel.MarkSyncBegins || v.Mark == kernel.MarkSyncEnds

	add(faults.KindPowerOff, true, func(g *heavyPlan, v visit) { g.powerOff(v.trigger(), g.brief(), v.server) })
	add(faults.KindKill, true, func(g *heavyPlan, v visit) { g.kill(v.trigger(), g.brief(), v.server) })
	add(faults.KindCut, true, (*heavyPlan).cutClients)
	add(faults.KindStall, isSync, (*heavyPlan).holdSync)
	add(faults.KindFailSync, isSync, (*heavyPlan).failSync)

	add(crash, cluster, (*heavyPlan).crashAll)
	add(crash, cluster, func(g *heavyPlan, v visit) { g.crash()(v.trigger(), g.long(), v.server) })
	add(crash, cluster, func(g *heavyPlan, v visit) { g.crash()(v.trigger(), g.brief(), g.peerOf(v)) })
	add(crash, cluster, func(g *heavyPlan, v visit) { g.crash()(v.trigger(), g.long(), g.peerOf(v)) })
	add(faults.KindCut, cluster, func(g *heavyPlan, v visit) { g.isolate(v.trigger(), g.long(), v.server) })
	add(faults.KindCut, cluster, func(g *heavyPlan, v visit) { g.cutLink(v, g.between(g.RecoveryTime/64, g.RecoveryTime/4)) })
	add(faults.KindCut, cluster, func(g *heavyPlan, v visit) { g.cutLink(v, g.long()) })
	add(faults.KindPause, cluster, func(g *heavyPlan, v visit) { g.pause(v.trigger().After(time.Microsecond), g.long(), v.server) })

	for i := 2; i < len(all); i++ {
		j := 1 + r.N(uint64(i))
		all[i], all[j] = all[j], all[i]
	}
	return all
}

// brief returns the length of an outage that timeouts do not notice.
func (g *heavyPlan) brief() time.Duration { return g.between(g.RecoveryTime/2000, g.RecoveryTime/100) }

// long returns the length of an outage that outlasts the timeouts of TCP and of the servers.
func (g *heavyPlan) long() time.Duration { return g.between(g.RecoveryTime/3, g.RecoveryTime) }

// peerOf returns the receiver of a message between servers, and otherwise any other server.
func (g *heavyPlan) peerOf(v visit) string {
	if peers := g.others(v.server); !slices.Contains(peers, v.Receiver) {
		return oneOf(g, peers...)
	}
	return v.Receiver
}

func (g *heavyPlan) crashAll(v visit) {
	crash := g.crash()
	for _, server := range append(g.others(v.server), v.server) { // they return in any order
		crash(v.trigger(), g.between(g.RecoveryTime/2000, g.RecoveryTime/4), server)
	}
}

func (g *heavyPlan) cutLink(v visit, length time.Duration) {
	peer := g.peerOf(v)
	g.add(v.trigger(), length, faults.Cut{Ends: oneOf(g, bothWays(v.server, peer), oneWay(v.server, peer), oneWay(peer, v.server))})
}

// cutClients loses a server's answers, so that clients time out or repeat their requests.
func (g *heavyPlan) cutClients(v visit) {
	ends := faults.Ends{From: faults.HostEnd(v.server), To: faults.End{Zone: true, Name: clientZone}}
	g.add(v.trigger(), g.between(g.RecoveryTime/8, g.RecoveryTime/2), faults.Cut{Ends: ends})
}

// syncTrigger returns the start of the sync of a visit. If syncs overlap, it may be a neighbouring one.
func syncTrigger(v visit) faults.Trigger {
	return faults.OnMark(v.count, kernel.MarkSyncBegins, v.server)
}

func diskOf(server string) faults.DiskName {
	return faults.DiskName{Machine: machineOf(server), Disk: diskName}
}

func (g *heavyPlan) holdSync(v visit) {
	stall := faults.Disk{Disk: diskOf(v.server), Faults: faults.DiskFaults{Stall: true}}
	g.add(syncTrigger(v), g.between(g.RecoveryTime/16, g.RecoveryTime/2), stall)
}

func (g *heavyPlan) failSync(v visit) {
	g.add(syncTrigger(v), 0, faults.FailSync{Disk: diskOf(v.server), Count: 1})
}
