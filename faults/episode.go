package faults

import (
	"slices"
	"time"
)

// episodeKinds lists the episodes that the topology allows; one that is listed
// twice is drawn twice as often.
func (g *generator) episodeKinds() []func() {
	kinds := []func(){g.crash, g.crash, g.crashInRecovery, g.backlogThenCrash, g.isolate}
	if len(g.storage) > 0 {
		kinds = append(kinds, g.diskError)
	}
	if slices.ContainsFunc(g.names.Disks, g.damageable) {
		kinds = append(kinds, g.damageDisk)
	}
	if len(g.servers) > 1 {
		kinds = append(kinds, g.partition, g.blackout, g.fallBehind)
	}
	if len(g.groups) > 0 {
		kinds = append(kinds, g.starveThenCrash, g.starveThenCrash, g.quorumLoss)
	}
	if len(g.leaders) > 1 {
		kinds = append(kinds, g.isolateLeader, g.isolateLeader, g.isolateLeader)
	}
	return kinds
}

// crash restarts the subject.
func (g *generator) crash() { g.add(0, g.brief(), g.stop(g.subject)) }

// crashInRecovery restarts the subject, and again while it recovers or just after.
func (g *generator) crashInRecovery() {
	at := g.brief()
	g.add(0, at, oneOf(g, Action(Kill{g.subject}), g.stop(g.subject)))
	for range 1 + g.N(2) {
		at += g.octave(100*time.Microsecond, 8*g.latency)
		down := g.brief()
		g.add(at, down, g.stop(oneOf(g, g.subject, g.subject, g.server())))
		at += down
	}
}

// firstBoot crashes a server while it creates its files.
func (g *generator) firstBoot() {
	g.anchorAt(oneOf(g, IOMarks()...))
	g.anchor.Count = g.count(15)
	g.crash()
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
		g.add(at, g.brief(), g.stop(h))
		at += oneOf(g, 0, g.brief())
	}
}

// isolate separates the subject from some of its peers for about a timeout.
func (g *generator) isolate() {
	length := g.outage()
	g.separate(length, []string{g.subject}, g.peers(g.subject))
	if g.Chance(1, 3) {
		g.add(g.upTo(length), g.brief(), g.stop(oneOf(g, g.subject, g.leader())))
	}
}

// isolateLeader provokes a failover while the old leader lives on. Clients that
// restart meanwhile find the new leader; the others stay with the old one.
func (g *generator) isolateLeader() {
	leader, length := g.leader(), g.outage()+g.outage()
	g.separate(length, []string{leader}, oneOf(g, except(g.servers, leader), g.peers(leader)))
	switch g.N(3) {
	case 0:
		g.add(oneOf(g, 0, g.brief()), length/2+g.upTo(length/2), Pause{leader})
	case 1:
		g.add(g.window(), oneOf(g, g.brief(), length), g.stop(leader))
	}
	for _, c := range g.clients {
		g.add(g.upTo(length), time.Millisecond, Kill{c})
	}
}

// partition separates two random sets of servers. Those in neither set still
// reach both.
func (g *generator) partition() {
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
		g.add(0, g.brief(), g.powerOff(h))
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
		g.add(length+oneOf(g, 0, g.window()), g.brief(), g.stop(oneOf(g, host, g.leader())))
	}
}

// split divides a group at the edge of its write quorum: the first part is the
// most that writes can do without, or one more. Sometimes it has any size.
func (g *generator) split() (some, others []string) {
	group := oneOf(g, g.groups...)
	hosts := g.shuffled(group.Hosts)
	n := 1 + int(g.N(uint64(len(hosts)-1)))
	if group.WriteQuorum > 0 && g.Chance(7, 8) {
		n = max(1, len(hosts)-group.WriteQuorum+int(g.N(2)))
	}
	return hosts[:n], hosts[n:]
}

// starveThenCrash keeps writes from some members of a group, then crashes the
// others, so that the members that know least are the first to answer.
func (g *generator) starveThenCrash() {
	starved, others := g.split()
	at, down := oneOf(g, g.window(), g.outage()), g.window()+g.outage()
	g.starve(at, starved)
	if g.Chance(1, 3) { // one of the others returns early, perhaps damaged
		i := max(0, slices.IndexFunc(others, func(h string) bool { return g.machineOf(h) == g.damaged.Machine }))
		if len(others) > 0 {
			if g.Chance(1, 2) {
				g.add(at, 0, g.damage(others[i]))
			}
			g.add(at, g.brief(), g.stop(others[i]))
			others = except(others, others[i])
		}
	}
	for _, h := range others {
		g.add(at, down, g.stop(h))
	}
	if g.Chance(3, 4) {
		g.add(at, g.brief(), Kill{g.leader()})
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

// diskError makes a disk fail requests. A process that exits over it is
// restarted, and a power cut may then show what the error left unsynced.
func (g *generator) diskError() {
	host := g.storageHost()
	disk, length, rate := oneOf(g, g.disksOf(host)...), g.window(), oneOf[Rate](g, 20_000, 200_000, Million)
	errs := slices.DeleteFunc([]Action{
		FailSync{disk, 1}, FailSync{disk, uint32(g.count(3))}, Disk{disk, DiskFaults{Full: true}},
		Disk{disk, DiskFaults{EIOWrite: rate}}, Disk{disk, DiskFaults{EIORead: rate}}, Disk{disk, DiskFaults{MisdirectRead: rate / 5}},
	}, func(a Action) bool { return !g.allows(a) })
	if len(errs) == 0 {
		return
	}
	g.add(0, length, oneOf(g, errs...))
	g.add(length, 0, Boot{host})
	if at := length + g.window(); g.Chance(2, 3) {
		g.add(at, g.brief(), g.powerOff(host))
	} else {
		g.add(at, 0, Boot{host})
	}
}

// damageDisk corrupts or replaces a disk. A restart makes its owner read it.
func (g *generator) damageDisk() {
	host := g.storageHost()
	if i := slices.IndexFunc(g.storage, func(h string) bool { return g.machineOf(h) == g.damaged.Machine }); i >= 0 {
		host = g.storage[i]
	}
	g.add(0, 0, g.damage(host))
	if g.Chance(1, 2) {
		g.add(0, g.brief(), g.stop(host))
	}
}

// drawBackground adds faults that are independent of the episodes: a slow disk
// or bad links for much of the run, which widen races, and single faults of any kind.
func (g *generator) drawBackground() {
	g.anchor = At(oneOf(g, 0, g.upTo(g.active/2)))
	if len(g.names.Disks) > 0 && g.Chance(1, 3) {
		g.add(0, g.active, Disk{oneOf(g, g.names.Disks...), DiskFaults{Slow: g.factor()}})
	}
	if len(g.servers) > 1 && g.Chance(1, 3) {
		host, rate := g.server(), oneOf[Rate](g, 10_000, 50_000, 200_000)
		bad := oneOf(g, LinkFaults{Drop: rate}, LinkFaults{Dup: rate, Reorder: rate}, LinkFaults{Corrupt: rate},
			LinkFaults{Delay: g.brief()}, LinkFaults{Delay: g.brief()})
		for _, e := range g.links([]string{host}, g.peers(host)) {
			g.add(0, g.active, Link{e, bad})
		}
	}
	for range oneOf(g, 0, 0, 3, 8) {
		if s, ok := g.step(oneOf(g, Kinds()...)); ok {
			g.anchor = s.Trigger
			g.add(0, s.For, s.Action)
		}
	}
}

// stop draws a power cut or a kill of a host.
func (g *generator) stop(host string) Action {
	if stores := slices.Contains(g.storage, host) || g.machineOf(host) == ""; g.Chance(3, 4) == stores {
		return g.powerOff(host)
	}
	return Kill{host}
}

// powerOff cuts the power of a host's machine, or of any if that is unknown.
func (g *generator) powerOff(host string) Action {
	if m := g.machineOf(host); m != "" {
		return PowerOff{m}
	}
	return g.machine(KindPowerOff)
}

// starve keeps hosts from storing or applying writes, all by the same means.
func (g *generator) starve(length time.Duration, hosts []string) {
	how := g.N(5)
	if how < 2 {
		g.separate(length, except([]string{g.leader()}, hosts...), hosts)
		return
	}
	for _, h := range hosts {
		switch disks := g.disksOf(h); {
		case how == 2:
			g.add(0, length, Pause{h})
		case how == 3 && len(disks) > 0:
			g.add(0, length, Disk{oneOf(g, disks...), DiskFaults{Stall: true}})
		default:
			g.add(0, length, g.stop(h))
		}
	}
}

// separate loses or holds back the messages between two disjoint sets of hosts.
func (g *generator) separate(length time.Duration, from, to []string) {
	delay := oneOf(g, 0, 0, length, g.upTo(length))
	for _, e := range g.links(from, to) {
		if delay == 0 {
			g.add(0, length, Cut{e})
		} else {
			g.add(0, length, Link{e, LinkFaults{Delay: delay}})
		}
	}
}

// links returns the links between two disjoint sets of hosts, in a drawn direction or both.
func (g *generator) links(from, to []string) (ends []Ends) {
	direction := g.N(5)
	if direction == 0 {
		from, to = to, from
	}
	for _, a := range from {
		for _, b := range to {
			ends = append(ends, Ends{From: HostEnd(a), To: HostEnd(b), Both: direction > 2})
		}
	}
	return ends
}

// peers draws other hosts by whole roles, or the clients if there is no other server.
func (g *generator) peers(host string) (peers []string) {
	if len(g.servers) == 1 {
		return g.clients
	}
	for len(peers) == 0 {
		for _, r := range g.roles {
			if g.Chance(1, 2) {
				peers = append(peers, except(r.Hosts, host)...)
			}
		}
	}
	return peers
}

// storageHost returns the subject if it has a disk, and otherwise a host that has.
func (g *generator) storageHost() string {
	if len(g.storage) == 0 || slices.Contains(g.storage, g.subject) {
		return g.subject
	}
	return oneOf(g, g.storage...)
}

func (g *generator) damageable(d DiskName) bool { return g.allows(Lose{d}) || g.allows(Rot{d, 1}) }

// damage draws corruption or loss of a disk of a host; nil if the host has none,
// or the plan damages another host's.
func (g *generator) damage(host string) Action {
	disks := slices.DeleteFunc(g.disksOf(host), func(d DiskName) bool { return !g.damageable(d) })
	if g.damaged.Machine == "" && len(disks) > 0 {
		g.damaged = oneOf(g, disks...)
	}
	if !slices.Contains(disks, g.damaged) {
		return nil
	}
	if rot := (Rot{g.damaged, uint32(g.count(127))}); g.allows(rot) && g.Chance(3, 4) {
		return rot
	}
	return Lose{g.damaged}
}
