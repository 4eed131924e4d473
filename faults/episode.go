package faults

import (
	"cmp"
	"slices"
	"time"

	"tornpage/sim"
)

// crash restarts the subject, or each host of its role at the same point of its own work.
func (g *generator) crash() {
	for _, h := range g.alike(g.subject) {
		if g.anchor.Host != "" {
			g.anchor.Host = h
		}
		g.restart(0, g.brief(), h)
	}
}

// clientCrash makes clients vanish, usually inside a transaction.
func (g *generator) clientCrash() {
	for _, c := range g.clients {
		if at := g.upTo(g.latency); g.Chance(1, 2) {
			g.add(at, g.brief(), Kill{c})
		} else {
			g.add(at, g.window(), Pause{c}) // it keeps its locks and its snapshot
		}
	}
}

// crashInRecovery restarts the subject, and again while it recovers or just after.
func (g *generator) crashInRecovery() {
	at := g.brief()
	if g.Chance(1, 2) {
		g.add(0, at, Kill{g.subject}) // recovery reads unsynced data
	} else {
		g.restart(0, at, g.subject)
	}
	for range 1 + g.N(2) {
		at += g.octave(100*time.Microsecond, 8*g.latency)
		down := g.brief()
		g.restart(at, down, oneOf(g, g.subject, g.subject, g.server()))
		at += down
	}
}

// firstBoot crashes a server, or fails its disk, while it creates and extends its files.
func (g *generator) firstBoot() {
	g.anchorAt(oneOf(g, ioMarks()...))
	if g.anchor.Count = g.count(15); len(g.storage) > 0 && g.Chance(1, 2) {
		g.anchor.Count = g.count(60)
		g.diskError()
	} else {
		g.crash()
	}
}

// backlogThenCrash lets unfinished work pile up at the subject, then crashes it,
// the leader, or both.
func (g *generator) backlogThenCrash() {
	length := g.window()
	if disks := g.disksOf(g.subject); len(disks) > 0 && g.Chance(3, 4) {
		g.add(0, length, Disk{oneOf(g, disks...), oneOf(g, DiskFaults{Stall: true}, DiskFaults{Slow: g.factor()})})
	} else {
		g.separate(length, []string{g.subject}, g.peers(g.subject))
	}
	at := length - oneOf(g, time.Microsecond, g.upTo(length/2))
	victims := g.shuffled(slices.Compact([]string{g.subject, g.leader()}))
	for _, h := range victims[:1+g.N(uint64(len(victims)))] {
		g.restart(at, g.brief(), h)
		at += oneOf(g, 0, g.brief())
	}
}

// isolate separates the subject from some of its peers for about a timeout.
func (g *generator) isolate() {
	length := g.outage()
	g.separate(length, []string{g.subject}, g.peers(g.subject))
	if g.Chance(1, 3) {
		g.restart(g.upTo(length), g.brief(), oneOf(g, g.subject, g.leader()))
	}
}

// isolateLeader provokes a failover while the old leader lives on. Clients that
// restart meanwhile find the new leader; the others stay with the old one.
func (g *generator) isolateLeader() {
	leader, length := g.leader(), g.outage()+g.outage()
	g.separate(length, []string{leader}, g.isolatedFrom(leader))
	switch g.N(3) {
	case 0:
		g.add(oneOf(g, 0, g.brief()), length/2+g.upTo(length/2), Pause{leader})
	case 1:
		g.restart(g.window(), oneOf(g, g.brief(), length), leader)
	}
	for _, c := range g.clients {
		g.add(g.upTo(length), time.Millisecond, Kill{c})
	}
}

// partition separates two halves of a group, or two random sets of servers. Those
// in neither set still reach both.
func (g *generator) partition() {
	if len(g.groups) > 0 && g.Chance(1, 3) {
		hosts := g.shuffled(oneOf(g, g.groups...).Hosts)
		g.separate(g.outage(), hosts[:len(hosts)/2], hosts[len(hosts)/2:])
		return
	}
	hosts := g.shuffled(g.servers)
	left := 1 + g.N(min(2, uint64(len(hosts)-1)))
	right := 1 + g.N(uint64(len(hosts))-left)
	g.separate(g.outage(), hosts[:left], hosts[left:left+right])
}

// blackout cuts the power of a zone, of all storage, or of all servers.
func (g *generator) blackout() {
	if len(g.names.Zones) > 0 && g.Chance(1, 3) {
		g.add(0, g.outage(), Zone{Zone: oneOf(g, g.names.Zones...)})
		return
	}
	for _, h := range oneOf(g, g.storage, g.servers) {
		g.powerCycle(0, g.brief(), h)
	}
}

// fallBehind keeps a follower away while the others go on, so that it must catch
// up or be replaced. Sometimes a server crashes when it returns.
func (g *generator) fallBehind() {
	host, length := g.subject, g.outage()+g.upTo(g.busy/4)
	if host == g.leaders[0] {
		host = oneOf(g, except(g.servers, host)...)
	}
	g.starve(length, []string{host})
	if g.Chance(1, 2) {
		g.restart(length+oneOf(g, 0, g.window()), g.brief(), oneOf(g, host, g.leader()))
	}
}

// split divides a group at the edge of its write quorum: the first part is the
// most that writes can do without, or one more. Sometimes it has any size.
func (g *generator) split() (some, others []string) {
	group := oneOf(g, g.groups...)
	hosts := g.shuffled(group.Hosts)
	if g.Chance(1, 2) { // neighbours in the list tend to share a zone or a function
		first := g.N(uint64(len(hosts)))
		hosts = slices.Concat(group.Hosts[first:], group.Hosts[:first])
	}
	n := 1 + int(g.N(uint64(len(hosts)-1)))
	if group.WriteQuorum > 0 && g.Chance(7, 8) {
		var quorum int
		hosts, quorum = g.quorumLast(group, hosts)
		n = max(1, len(hosts)-quorum)
		if !group.CanMissWrites { // or else the rest can already be a read quorum
			n = max(1, len(hosts)-quorum+int(g.N(2)))
		}
	}
	return hosts[:n], hosts[n:]
}

// quorumLast orders a role's hosts so that the last ones are a write quorum, and returns how many those are.
func (g *generator) quorumLast(r Role, hosts []string) (ordered []string, quorum int) {
	if len(r.WriteQuorums) == 0 {
		return hosts, r.WriteQuorum
	}
	others := except(hosts, oneOf(g, r.WriteQuorums...)...)
	return slices.Concat(others, except(hosts, others...)), len(hosts) - len(others)
}

// starveThenCrash keeps writes from some members of a group, then crashes the
// others, so that the members that know least are the first to answer.
func (g *generator) starveThenCrash() {
	starved, others := g.split()
	at, down := oneOf(g, g.window(), g.outage()), g.window()+g.outage()
	g.starve(at, starved)
	if len(others) > 0 && g.Chance(1, 4) { // one of the others returns early
		g.restart(at, g.brief(), others[0])
		others = others[1:]
	}
	if len(others) > 1 && g.Chance(1, 4) { // one of them fails early, so that a repair is under way
		early := g.upTo(at / 2)
		g.restart(early, at-early, others[0])
		others = others[1:]
	}
	if spares := g.roleOf(starved[0]).Spares; len(spares) > 0 && g.Chance(3, 4) { // they may be members by now
		others = slices.Concat(others, spares)
	}
	for _, h := range others {
		g.restart(at, down, h)
	}
	if g.Chance(3, 4) {
		g.add(at, g.brief(), Kill{g.leader()})
	}
}

// partialBroadcast lets the subject's last messages reach only some of the other servers.
func (g *generator) partialBroadcast() {
	group := oneOf(g, g.roles...).Hosts
	if own := g.roleOf(g.subject).Hosts; len(own) > 1 && g.Chance(1, 2) {
		group = own
	}
	group = g.shuffled(except(group, g.subject))
	at, down := g.octave(g.latency/8, 4*g.latency), oneOf(g, g.brief(), g.outage())
	for _, h := range group[:min(len(group), 1+int(g.N(uint64(len(group)/2+1))))] {
		g.add(0, at+down, Cut{Ends{From: HostEnd(g.subject), To: HostEnd(h)}})
	}
	g.powerCycle(at, down, g.subject)
}

// diverge leaves unacknowledged writes on a minority, which then misses the leader's
// recovery and some later writes. It returns in time for the next recovery.
func (g *generator) diverge() {
	group, leader := oneOf(g, g.groups...), g.leader()
	hosts := g.shuffled(except(group.Hosts, leader))
	spared := max(1, len(group.Hosts)-cmp.Or(group.WriteQuorum, len(group.Hosts)))
	minority := hosts[:1+g.N(uint64(min(spared, len(hosts))))]
	first, away := g.window(), oneOf(g, g.brief(), reconnectTime+g.window(), g.outage())
	for _, h := range except(hosts, minority...) {
		g.add(0, first+time.Microsecond, Cut{Ends{From: HostEnd(leader), To: HostEnd(h)}})
	}
	down := g.brief()
	g.add(first, down, Kill{leader})
	second := first + down + away
	for _, h := range minority {
		g.restart(first, second-first, h)
	}
	g.add(second, g.brief(), Kill{oneOf(g, leader, g.leader())})
}

// rollingRestart takes the members of a group away one after the other, without
// waiting for the previous one to catch up. Leadership moves through the group.
func (g *generator) rollingRestart() {
	at, down := time.Duration(0), g.outage()
	for _, h := range oneOf(g, g.groups...).Hosts {
		g.restart(at, down, h)
		at += oneOf(g, g.upTo(down), down+g.window())
	}
}

// quorumLoss takes members of a group away. They return one by one, while the
// leader may restart.
func (g *generator) quorumLoss() {
	some, others := g.split()
	length := g.outage()
	for _, h := range oneOf(g, some, some, others) {
		g.starve(length+g.upTo(length), []string{h})
	}
	for range g.N(3) {
		g.add(g.upTo(2*length), g.brief(), Kill{g.leader()})
	}
}

// degrade takes a follower, or as many members as a quorum can spare, away for the
// whole run and returns its end. Nothing else fails, so full service is owed throughout.
func (g *generator) degrade() time.Duration {
	hosts := []string{oneOf(g, g.dispensable()...)}
	if r := g.roleOf(hosts[0]); g.redundant(hosts[0]) && g.Chance(3, 4) {
		hosts = g.shuffled(r.Hosts)[r.WriteQuorum:]
		if len(r.WriteQuorums) > 0 {
			hosts = except(r.Hosts, oneOf(g, r.WriteQuorums...)...)
		}
	}
	end := g.busy + silenceTime + g.outage()
	for _, h := range hosts {
		g.anchor = At(10*g.latency + g.upTo(g.busy/4))
		g.starve(end, []string{h})
	}
	return end
}

// drawDetected adds the faults that the plan's variants detect, in the second half
// of the operations, and returns when they end.
func (g *generator) drawDetected() time.Duration {
	g.budget.Claims = g.detected
	for range 8 { // a claim may not cover the drawn target
		g.anchor = OnMark(1+g.ops/2+g.N(1+g.ops/4), sim.MarkOperation, "")
		if kinds := oneOf(g, g.detected...).Kinds; len(kinds) > 0 {
			g.add(0, g.busy/2, g.action(oneOf(g, kinds...), g.anchor))
		}
	}
	return 2 * g.busy
}

// drawBackground adds faults that are independent of the episodes: a slow disk
// or bad links for much of the run, which widen races; disk damage; and single
// faults of any kind.
func (g *generator) drawBackground() {
	g.anchor = At(oneOf(g, 0, g.upTo(g.busy/2)))
	if g.subject = g.server(); g.Chance(1, 3) {
		which, slow := g.Uint64(), DiskFaults{Slow: g.factor()}
		for _, h := range oneOf(g, g.storage, g.alike(g.storageHost())) {
			if disk, ok := g.nthDisk(h, which); ok {
				g.add(0, g.active, Disk{disk, slow})
			}
		}
	}
	if len(g.servers) > 1 && g.Chance(2, 5) {
		host, rate := g.server(), oneOf[Rate](g, 10_000, 100_000, 300_000)
		bad := oneOf(g, LinkFaults{Drop: rate}, LinkFaults{Dup: rate, Reorder: rate}, LinkFaults{Corrupt: rate},
			LinkFaults{Delay: g.brief()}, LinkFaults{Delay: g.brief()})
		for _, e := range g.links([]string{host}, g.peers(host)) {
			g.add(0, g.active, Link{e, bad})
		}
	}
	if slices.ContainsFunc(g.names.Disks, g.damageable) && g.Chance(1, 3) {
		for range 1 + g.N(3) {
			g.anchor = OnMark(g.ops-g.N(g.ops), sim.MarkOperation, "")
			g.damageDisk()
		}
	}
	for range oneOf(g, 0, 0, 3, 8) {
		if s, ok := g.step(oneOf(g, Kinds()...)); ok {
			g.anchor = s.Trigger
			g.add(0, s.For, s.Action)
		}
	}
}
