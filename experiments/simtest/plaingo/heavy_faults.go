//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"slices"
	"time"

	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
	"tornpage/sim"
)

// drawFaults adds one or two sequences of faults. Few kinds in a plan, often repeated, reach deeper
// states than many kinds. Successive seeds take turns at the first, so that a short test has them all.
func (g *heavyPlan) drawFaults() {
	sequences := []func(){g.crashRepeatedly, g.crashWhileHeld, func() {}}
	if len(g.members) > 1 {
		sequences = []func(){
			g.deposeLeaders, g.restartInElections, g.letServerLag, g.partitionRepeatedly,
			g.delayElections, g.crashRepeatedly, g.muteCandidates,
			g.deposeLeaders, g.restartInElections, g.letServerLag, g.partitionRepeatedly,
			g.deposeLeaders, g.crashWhileHeld, func() {},
		}
	}
	n := uint64(len(sequences))
	sequences[(g.plan.Seed%n+g.N(2)*n/2)%n]()
	if g.Chance(1, 3) {
		oneOf(g, sequences...)()
	}
}

// outage takes a server out of service, in one way or another.
type outage func(t faults.Trigger, length time.Duration, server string)

func (g *heavyPlan) kill(t faults.Trigger, length time.Duration, server string) {
	g.add(t, length, faults.Kill{Host: server})
}

func (g *heavyPlan) powerOff(t faults.Trigger, length time.Duration, server string) {
	g.add(t, length, faults.PowerOff{Machine: machineOf(server)})
}

func (g *heavyPlan) pause(t faults.Trigger, length time.Duration, server string) {
	g.add(t, length, faults.Pause{Host: server})
}

// isolate cuts a server off from the other servers. Clients still reach it.
func (g *heavyPlan) isolate(t faults.Trigger, length time.Duration, server string) {
	for _, other := range g.others(server) {
		g.add(t, length, faults.Cut{Ends: bothWays(server, other)})
	}
}

// deafen lets a server send to the other servers, but not receive from them.
func (g *heavyPlan) deafen(t faults.Trigger, length time.Duration, server string) {
	for _, other := range g.others(server) {
		g.add(t, length, faults.Cut{Ends: oneWay(other, server)})
	}
}

// mute lets a server receive from the other servers, but not send to them.
func (g *heavyPlan) mute(t faults.Trigger, length time.Duration, server string) {
	for _, other := range g.others(server) {
		g.add(t, length, faults.Cut{Ends: oneWay(server, other)})
	}
}

// isolateInstead also ends the isolation of all other servers, so that a majority remains.
func (g *heavyPlan) isolateInstead(t faults.Trigger, length time.Duration, server string) {
	others := g.others(server)
	for i, a := range others {
		for _, b := range others[i+1:] {
			g.add(t, 0, faults.Heal{Ends: bothWays(a, b)})
		}
	}
	g.isolate(t, length, server)
}

func oneWay(from, to string) faults.Ends {
	return faults.Ends{From: faults.End{Name: from}, To: faults.End{Name: to}}
}

// bothWays returns both directions of a link. It orders the ends, so that one link has one name in a plan.
func bothWays(a, b string) faults.Ends {
	return faults.Ends{From: faults.End{Name: min(a, b)}, To: faults.End{Name: max(a, b)}, Both: true}
}

func (g *heavyPlan) others(server string) []string {
	return slices.DeleteFunc(slices.Clone(g.members), func(name string) bool { return name == server })
}

// crash returns a kind of crash that the servers claim to survive, if there is one.
func (g *heavyPlan) crash() outage {
	if g.skips(faults.KindPowerOff.String()) || !g.skips(faults.KindKill.String()) && g.Chance(1, 2) {
		return g.kill
	}
	return g.powerOff
}

// deposeLeaders takes out each leader soon after its election, which causes the next one.
func (g *heavyPlan) deposeLeaders() {
	outages := []outage{g.isolateInstead, g.isolateInstead, g.isolateInstead, g.isolate, g.deafen, g.mute, g.pause, g.crash()}
	outages = []outage{oneOf(g, outages...), oneOf(g, outages...)}[:1+g.N(2)]
	longestTerm := g.timeout * oneOf[time.Duration](g, 1, 4)
	for count := range oneOf[uint64](g, 3, 5, 8) {
		for _, server := range g.members {
			elected := faults.OnMark(count+1, markLeader, server)
			term := oneOf(g, 0, g.between(longestTerm/64, longestTerm), g.between(longestTerm/8, longestTerm))
			oneOf(g, outages...)(elected.After(term), g.between(g.timeout, 8*g.timeout), server)
		}
	}
}

// partitionRepeatedly changes the network every few timeouts: it isolates a server, or cuts any set of links.
func (g *heavyPlan) partitionRepeatedly() {
	const longestSequence = 24
	at := g.upTo(4 * g.timeout)
	for range longestSequence {
		length := g.between(g.timeout/2, 4*g.timeout)
		if g.Chance(2, 3) {
			g.isolate(afterServed(at), length, oneOf(g, g.members...))
		} else {
			g.cutSomeLinks(afterServed(at), length)
		}
		at += length + oneOf(g, 0, 0, g.upTo(g.timeout))
	}
}

func (g *heavyPlan) cutSomeLinks(t faults.Trigger, length time.Duration) {
	for i, a := range g.members {
		for _, b := range g.members[i+1:] {
			if g.Chance(1, 2) {
				g.add(t, length, faults.Cut{Ends: bothWays(a, b)})
			}
		}
	}
}

// letServerLag keeps a server away until the others may have replaced its part of the
// log with a snapshot. Another fault often strikes while it catches up.
func (g *heavyPlan) letServerLag() {
	rounds := oneOf[time.Duration](g, 1, 2, 4)
	for round := range rounds {
		span := g.end / rounds
		server, start, length := oneOf(g, g.members...), round*span+g.upTo(span/4), span/4+g.upTo(span/3)
		oneOf(g, g.isolate, g.isolate, g.crash())(afterServed(start), length, server)
		if g.Chance(2, 3) {
			back := afterServed(start + length + g.between(g.timeout/256, 2*g.timeout))
			victim := oneOf(g, server, oneOf(g, g.members...))
			oneOf(g, g.isolate, g.crash(), g.crash())(back, g.between(g.timeout/64, 2*g.timeout), victim)
		}
	}
}

// restartInElections restarts servers at once after they have asked for a vote or given one.
// Usually two of the others cannot reach each other, and so stand in the same election.
func (g *heavyPlan) restartInElections() {
	voter := oneOf(g, g.members...)
	voters := g.members
	if others := g.others(voter); len(others) > 1 && g.Chance(3, 4) {
		i := g.N(uint64(len(others)))
		cut := faults.Cut{Ends: bothWays(others[i], others[(i+1)%uint64(len(others))])}
		g.add(oneOf(g, faults.At(0), afterServed(g.upTo(g.end/2))), g.end, cut)
		voters = []string{voter}
	} else {
		g.deposeLeaders()
	}
	crash, missesWinner := g.crash(), g.Chance(2, 3)
	for count := range oneOf[uint64](g, 4, 8, 16) {
		for _, server := range voters {
			if g.Chance(1, 3) {
				continue
			}
			sent := faults.OnMark(count+1, markElectionMessage, server)
			crash(sent.After(g.between(g.timeout/2048, g.timeout/16)), time.Millisecond, server)
			if missesWinner { // whose first message would end the election for this server
				g.add(sent, g.between(g.timeout/2, 4*g.timeout), faults.Cut{Ends: oneWay(oneOf(g, g.others(server)...), server)})
			}
		}
	}
}

// delayElections makes some directions of the links so slow that answers arrive in a later election.
func (g *heavyPlan) delayElections() {
	for range oneOf(g, 1, 2, 3) {
		from := oneOf(g, g.members...)
		delay := faults.LinkFaults{Delay: g.between(g.timeout/4, 4*g.timeout)}
		slow := faults.Link{Ends: oneWay(from, oneOf(g, g.others(from)...)), Faults: delay}
		g.add(oneOf(g, faults.At(0), afterServed(g.upTo(g.end/2))), g.between(g.end/4, g.end), slow)
	}
	oneOf(g, g.deposeLeaders, g.partitionRepeatedly)()
}

// muteCandidates cuts servers off just after they have asked for votes. Some win, but reach nobody as the leader.
func (g *heavyPlan) muteCandidates() {
	for count := range oneOf[uint64](g, 6, 12) {
		for _, server := range g.members {
			if g.Chance(1, 3) {
				sent := faults.OnMark(count+1, markElectionMessage, server)
				g.mute(sent.After(g.between(g.timeout/4096, g.timeout/64)), g.between(g.timeout/2, 4*g.timeout), server)
			}
		}
	}
	g.deposeLeaders()
}

// crashRepeatedly crashes one server or all of them, at any time or at the marks that the servers have.
func (g *heavyPlan) crashRepeatedly() {
	crash := g.crash()
	marks := append(g.markNames(), sim.MarkIORename)
	for range oneOf(g, 3, 6, 12) {
		server, length := oneOf(g, g.members...), g.between(g.timeout/256, 2*g.timeout)
		t := afterServed(g.upTo(g.end))
		if g.Chance(1, 2) {
			mark := oneOf(g, marks...)
			t = faults.OnMark(1+g.N(8), mark, server).After(oneOf(g, 0, g.between(g.timeout/2048, g.timeout/4)))
			if slices.Contains(g.assertionMarks, mark) {
				t.Count = 1 // the SDK reports an assertion only once per process
			}
		}
		for _, target := range oneOf(g, []string{server}, []string{server}, g.members) {
			crash(t, length, target)
		}
	}
}

// crashWhileHeld crashes a server in which a goroutine or a sync has been held back for a while, and the rest has gone ahead.
func (g *heavyPlan) crashWhileHeld() {
	mark := oneOf(g, kernel.MarkPaused, kernel.MarkPaused, kernel.MarkSyncHeld)
	hold := holdSettings[slices.IndexFunc(holdSettings, func(h holdSetting) bool { return h.mark == mark })]
	if g.skips(hold.fault.String()) {
		return
	}
	longest := g.RecoveryTime / oneOf[time.Duration](g, 10, 40)
	g.configure(hold.key, faults.FormatDuration(longest))
	crash := g.crash()
	for _, server := range g.members {
		count := uint64(0)
		for range oneOf(g, 2, 6) {
			count += 1 + g.N(6)
			crash(faults.OnMark(count, mark, server).After(g.between(longest/64, longest/2)), g.between(g.timeout/256, g.timeout), server)
		}
	}
}
