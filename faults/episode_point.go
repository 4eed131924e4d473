package faults

import (
	"cmp"
	"time"
)

// This file has the episodes that are aimed at one moment of the subject, such as a system call or an election.

// long draws the length of an outage that outlasts the timeout.
func (g *generator) long() time.Duration { return g.octave(g.timeouts[0], 4*g.timeouts[0]) }

// worstCrash returns a power failure of a host, or a kill if the space has no power failures.
func (g *generator) worstCrash(host string) Action {
	if off := (PowerOff{g.machineOf(host)}); g.machineOf(host) != "" && g.allows(off) {
		return off
	}
	return Kill{host}
}

// anyCrash draws one of the crashes that the space has.
func (g *generator) anyCrash(host string) Action {
	if g.allows(Kill{host}) && g.Chance(1, 2) {
		return Kill{host}
	}
	return g.worstCrash(host)
}

// subjectDisk returns the subject's first disk, or that of a host that has one.
func (g *generator) subjectDisk() DiskName { return g.disksOf(g.storageHost())[0] }

// restartInThePast restarts the subject with a wall clock that is behind the time of its previous start.
func (g *generator) restartInThePast() {
	const stepBack = 10 * time.Second // longer than the faults of a plan last
	g.add(0, g.long(), Clock{Name: cmp.Or(g.machineOf(g.subject), g.subject), Skew: -stepBack})
	g.add(0, g.brief(), g.anyCrash(g.subject))
}

// totalCrash crashes all servers. They return in any order.
func (g *generator) totalCrash() {
	// The subject comes last, because its crash ends the task that has reached the anchor.
	for _, h := range append(except(g.servers, g.subject), g.subject) {
		g.add(0, g.octave(time.Millisecond, g.timeouts[0]), g.anyCrash(h))
	}
}

// crashInBacklog crashes all servers after one timeout, while their syncs are delayed, their
// answers are lost, or both. Other clients may by then have read what was not synced, or will repeat a request.
func (g *generator) crashInBacklog() {
	round := g.timeouts[0]
	at := round - g.upTo(round/8)

	backlog := oneOf(g, "syncs", "answers", "both")
	if length := round/8 + g.upTo(round/4); backlog != "answers" {
		delay := DiskFaults{SyncDelay: g.octave(length/4, length)} // a short one lets a write reach its second sync
		for _, disk := range g.names.Disks {
			g.add(at-length, length, Disk{disk, delay})
		}
	}
	if length := round/4 + g.upTo(round/2); backlog != "syncs" {
		g.loseAnswers(at-length, length, g.servers...)
	}

	for _, h := range g.servers {
		g.add(at, g.brief(), g.worstCrash(h))
	}
}

// failSyncThenCrash cuts the power a few operations after a failed sync. Until then the page
// cache hides what the disk lacks, and much later the subject may have rewritten it.
func (g *generator) failSyncThenCrash() {
	g.add(0, 0, FailSync{g.subjectDisk(), 1})
	g.add(g.octave(g.timeouts[0]/4, g.timeouts[0]), g.brief(), g.worstCrash(g.subject))
}

// callFault returns the episode in which a call of the subject has a fault for a drawn time.
func callFault(f CallFaults, length func(*generator) time.Duration) func(*generator) {
	return func(g *generator) { g.add(0, length(g), Call{g.subject, f}) }
}

// holdEpisodes returns the episodes in which one call waits while the rest of the subject goes on.
// Other requests overtake a short hold, and timeouts expire during a long one.
func holdEpisodes(name string, kind Kind, f CallFaults) []episode {
	short := func(g *generator) time.Duration { return g.octave(g.timeouts[0]/8, g.timeouts[0]/2) }
	thenCrash := func(g *generator) {
		length := g.octave(g.timeouts[0]/4, g.timeouts[0])
		g.add(0, length+time.Microsecond, Call{g.subject, f})
		g.add(length, g.brief(), g.worstCrash(g.subject))
	}
	return []episode{
		{"short-" + name, 0, always, callFault(f, short)},
		{"long-" + name, 0, always, callFault(f, (*generator).long)},
		{name + "-then-crash", 0, allowing(kind), thenCrash},
	}
}

// loseAnswers keeps the answers of servers from some clients, whose requests still arrive.
func (g *generator) loseAnswers(offset, length time.Duration, servers ...string) {
	for _, client := range g.clients[:min(len(g.clients), 1+int(g.N(2)))] {
		for _, server := range servers {
			g.add(offset, length, Cut{towards(server, client)})
		}
	}
}

// laggingClient keeps a client away while the subject restarts or is replaced. The client returns
// with its old view of the cluster, its old connections, and perhaps an old request or answer.
func (g *generator) laggingClient() {
	client, outage := g.clients[0], g.long()
	away := outage + g.upTo(outage)
	if g.Chance(1, 3) {
		g.add(0, away, Pause{client})
	} else {
		direction := oneOf(g, towards, awayFrom)
		for _, server := range g.servers {
			g.add(0, away, Link{direction(server, client), LinkFaults{Delay: min(away, maxFaultTime/2)}})
		}
	}

	g.anchor = g.anchor.After(g.window())
	if hasPeers(g) && g.Chance(2, 3) {
		g.cutOff(away+outage, bothWays) // it still answers when the client returns
	} else {
		g.add(0, g.brief(), g.anyCrash(g.subject))
	}
}

// splitClients cuts the subject off together with one client. The second client reaches only the other servers.
func (g *generator) splitClients() {
	length := 2 * g.long()
	g.cutOff(length, bothWays)
	for _, server := range except(g.servers, g.subject) {
		g.add(0, length, Cut{bothWays(server, g.clients[0])})
	}
	for _, client := range g.clients[1:] {
		g.add(0, length, Cut{bothWays(g.subject, client)})
	}
}

// cutOff cuts the links between the subject and all other servers. Clients still reach it.
func (g *generator) cutOff(length time.Duration, direction func(a, b string) Ends) {
	for _, other := range except(g.servers, g.subject) {
		g.add(0, length, Cut{direction(g.subject, other)})
	}
}

// cutOffInstead also ends the isolation of all other servers, so that a majority remains.
func (g *generator) cutOffInstead() {
	others := except(g.servers, g.subject)
	for i, a := range others {
		for _, b := range others[i+1:] {
			g.add(0, 0, Heal{bothWays(a, b)})
		}
	}
	g.cutOff(g.long(), bothWays)
}

func towards(a, b string) Ends  { return Ends{From: HostEnd(a), To: HostEnd(b)} }
func awayFrom(a, b string) Ends { return towards(b, a) }

// bothWays orders the ends, so that one link has one name in a plan.
func bothWays(a, b string) Ends {
	return Ends{From: HostEnd(min(a, b)), To: HostEnd(max(a, b)), Both: true}
}
