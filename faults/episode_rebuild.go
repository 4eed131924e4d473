package faults

import (
	"slices"
	"time"

	"tornpage/sim"
)

// drawRebuild adds an outage that outlasts a rebuild to most plans whose design makes one, and returns
// its length. It is not in the table of episodes, because several of them would not fit into one plan.
func (g *generator) drawRebuild() time.Duration {
	monitors := slices.IndexFunc(g.roles, func(r Role) bool { return r.RebuildsAfter > 0 })
	group := slices.IndexFunc(g.roles, func(r Role) bool { return r.WriteQuorum > 1 && len(r.Spares) > 0 })
	if monitors < 0 || group < 0 || g.Chance(1, 4) {
		return 0
	}

	g.anchor, g.length = OnMark(1+g.N(g.ops*3/4+1), sim.MarkOperation, ""), 0
	g.outlastRebuild(g.roles[monitors], g.roles[group])
	g.longest = max(g.longest, g.length)
	return g.length
}

// outlastRebuild takes a group's write quorum away until its monitors have rebuilt it. Either
// half of the group is down, or the halves are partitioned, each with some of the spares,
// monitors and leaders. A member may then change sides, and lose its disk on the way.
func (g *generator) outlastRebuild(monitors, group Role) {
	acts := monitors.RebuildsAfter + monitors.RebuildsAfter/4 + 10*g.latency // about when they do
	length := acts + g.octave(4*g.latency, 200*time.Millisecond)
	hosts := g.shuffled(group.Hosts)
	near, far := slices.Clone(hosts[:group.WriteQuorum-1]), slices.Clone(hosts[group.WriteQuorum-1:])

	if g.Chance(1, 3) {
		for _, h := range far {
			g.restart(oneOf(g, 0, 0, g.upTo(acts/2)), length+acts/2, h)
		}
	} else {
		g.splitBrain(acts, length, near, far, slices.Concat(monitors.Hosts, group.Spares))
	}

	// Somebody crashes at a step of the rebuild.
	if len(monitors.Marks) > 0 && g.Chance(1, 3) {
		monitor := oneOf(g, monitors.Hosts...)
		g.anchor = OnMark(g.count(2), oneOf(g, monitors.Marks...), monitor).After(oneOf(g, 0, g.brief()))
		g.restart(0, g.window(), oneOf(g, monitor, monitor, oneOf(g, near...), oneOf(g, group.Spares...), g.leader()))
	}
}

// splitBrain partitions two halves of a group. The first of the others is on the near side, and the leaders mostly on the far one.
func (g *generator) splitBrain(acts, length time.Duration, near, far, others []string) {
	defector, defects := near[0], g.Chance(1, 2)
	near = append(near, others[0])
	for _, h := range slices.Concat(others[1:], g.leaders[:min(2, len(g.leaders))]) {
		switch side := g.N(4); {
		case side == 0 || side == 1 && !slices.Contains(g.leaders, h):
			near = append(near, h)
		case side < 3:
			far = append(far, h)
		}
	}

	cut := func(from, length time.Duration, host string, hosts []string) {
		for _, h := range hosts {
			g.add(from, length, Cut{Ends{From: HostEnd(host), To: HostEnd(h), Both: true}})
		}
	}
	for _, h := range near[1:] {
		cut(0, length, h, far)
	}
	if !defects {
		cut(0, length, defector, far)
		return
	}

	at := acts/2 + g.upTo(length-acts/2)
	cut(0, at, defector, far)
	cut(at, length-at+g.window(), defector, near[1:])
	if g.Chance(2, 3) {
		damage := g.damage(defector)
		if rot, ok := damage.(Rot); ok && g.allows(Lose{rot.Disk}) {
			damage = Lose{rot.Disk} // rot rarely hits the promise
		}
		g.add(at, 0, damage)
		g.restart(at, g.brief(), defector)
	}
}
