package faults

import (
	"cmp"
	"slices"
	"time"

	"tornpage/sim"
)

// diskError makes a disk fail requests, or the same disk of all hosts of a role.
// A process that exits over it is restarted, and a power cut may then show what
// the error left unsynced.
func (g *generator) diskError() {
	length, rate := g.window(), oneOf[Rate](g, 20_000, 200_000, Million)
	fault := oneOf(g, DiskFaults{}, DiskFaults{}, DiskFaults{}, DiskFaults{Full: true}, DiskFaults{Full: true},
		DiskFaults{EIOWrite: rate}, DiskFaults{EIORead: rate}, DiskFaults{MisdirectRead: rate / 5})
	which, cut := g.Uint64(), oneOf(g, 0, g.upTo(length), length+g.octave(50*time.Microsecond, reconnectTime), length+g.window())
	for _, h := range g.alike(g.storageHost()) {
		disk, ok := g.nthDisk(h, which)
		if !ok {
			continue
		}
		if a := (Disk{disk, fault}); fault != (DiskFaults{}) && g.allows(a) {
			g.add(0, length, a)
		} else {
			g.add(0, 0, FailSync{disk, 1})
		}
		g.add(length, 0, Boot{h})
		if cut > 0 {
			g.powerCycle(cut, g.brief(), h)
		} else {
			g.add(length+reconnectTime, 0, Boot{h})
		}
	}
}

// diskFull leaves a disk full for long enough to use up reserves and caches.
func (g *generator) diskFull() {
	host, length := g.storageHost(), g.outage()
	if disk, ok := g.nthDisk(host, g.Uint64()); ok {
		g.add(0, length, Disk{disk, DiskFaults{Full: true}})
		g.add(length, 0, Boot{host})
	}
}

// damageDisk corrupts or replaces a disk. A restart makes its owner read it.
func (g *generator) damageDisk() {
	host := g.storageHost()
	if i := slices.IndexFunc(g.storage, func(h string) bool { return g.machineOf(h) == g.damaged.Machine }); i >= 0 {
		host = g.storage[i]
	}
	damage := g.damage(host)
	if _, lost := damage.(Lose); lost && g.Chance(1, 2) {
		// A disk that is replaced between two file operations may fail neither of them.
		g.anchor = OnMark(1+g.N(g.ops), sim.MarkIOSync, host)
		g.add(0, 0, damage)
		return
	}
	g.add(0, 0, damage)
	if g.Chance(1, 2) {
		down := g.brief()
		if g.restart(0, down, host); host != g.leaders[0] && g.Chance(1, 2) { // a leader recovers before the host has
			g.add(g.upTo(down), g.brief(), Kill{g.leader()})
		}
	}
}

// damagedVoter leaves a group with a bare read quorum when the leader restarts. Only one
// of those members had the latest writes, and its disk was damaged or replaced.
func (g *generator) damagedVoter() {
	group := oneOf(g, g.groups...)
	hosts := g.shuffled(group.Hosts)
	voter := hosts[max(0, slices.IndexFunc(hosts, func(h string) bool { return g.machineOf(h) == g.damaged.Machine }))]
	hosts = except(hosts, voter)
	behind := max(0, len(group.Hosts)-cmp.Or(group.WriteQuorum, len(group.Hosts)/2+1))
	at := g.window()
	g.starve(at, hosts[:behind])
	damage := g.damage(voter)
	if rot, ok := damage.(Rot); ok && g.allows(Lose{rot.Disk}) && g.Chance(1, 2) {
		damage = Lose{rot.Disk} // a voter cannot detect this by a checksum
	}
	g.add(at, 0, damage)
	g.restart(at, g.brief(), voter)
	down := reconnectTime + g.outage()
	for _, h := range slices.Concat(hosts[behind:], group.Spares) {
		g.restart(at, down, h)
	}
	g.add(at, g.brief(), Kill{g.leader()})
}

func (g *generator) damageable(d DiskName) bool { return g.allows(Lose{d}) || g.allows(Rot{d, 1}) }

// damage draws corruption or loss of a disk of a host; nil if the host has none,
// or the plan damages another host's.
func (g *generator) damage(host string) Action {
	disks := slices.DeleteFunc(g.disksOf(host), func(d DiskName) bool { return !g.damageable(d) })
	if g.damaged.Machine == "" && len(disks) > 0 {
		if g.damaged = oneOf(g, disks...); g.Chance(3, 4) {
			g.plan.Config = WithValues(g.plan.Config, KV{"disk.rot", oneOf(g, "file", "last-write")})
		}
	}
	if !slices.Contains(disks, g.damaged) {
		return nil
	}
	if rot := (Rot{g.damaged, oneOf[uint32](g, 1, 4, 16, 64, 256)}); g.allows(rot) && g.Chance(3, 4) {
		return rot
	}
	return Lose{g.damaged}
}
