package faults

import (
	"slices"
	"time"

	"tornpage/sim"
)

// hardToHit are the kinds of fault that often miss even when they are aimed, and so get a second chance.
var hardToHit = []Kind{KindDrop, KindCorrupt, KindDup, KindMisdirectRead}

// AddAimedFaults adds brief faults to a plan of Correlated, each at a moment at which it is sure to take
// effect. It also ends the faults once the clients are done, because an idle cluster costs much and shows little.
func AddAimedFaults(p Plan, s Space) Plan {
	g, quiets, ok := reopen(p, s, "faults.aimed")
	if !ok {
		return p
	}

	if hasFaults := len(g.plan.Steps) > 0; hasFaults {
		for _, k := range append(Kinds(), hardToHit...) {
			if g.Chance(1, 4) {
				g.aim(k)
			}
		}
		if hasStorage(g) && g.Chance(1, 4) {
			g.failAwaitedReads()
		}
	}

	// A quarter of the plans still let their last episodes run out.
	if g.Chance(3, 4) {
		done := Step{Trigger: OnMark(g.ops, sim.MarkOperation, "").After(reconnectTime), Action: Quiet{}}
		quiets = []Step{done, quiets[len(quiets)-1]}

		// Operations after the faults test little, so the time limit should seldom come first.
		if _, restarts := Lookup(g.plan.Config, "restart.delay"); restarts {
			quiets[1].Trigger.Time = max(quiets[1].Trigger.Time, 2*maxFaultTime)
		}
	}
	g.plan.Params = WithValues(g.plan.Params, KV{"after", "2"}) // the first of the two may have begun under the faults
	g.plan.Steps = append(g.plan.Steps, quiets...)
	return g.plan
}

// AddCommitFaults adds faults at a mark that the leader reaches between a commit and its reply. Most plans
// lose a few acknowledgements there. A replica also lags at first, since stale reads by chance are too rare to shrink.
// In half of the plans the leader's wall clock jumps, and with it the time that a client's lease depends on.
func AddCommitFaults(p Plan, s Space, mark, replica string) Plan {
	g, quiets, ok := reopen(p, s, "faults.commits")
	if !ok {
		return p
	}

	g.anchor = OnMark(1, mark, "")
	for _, server := range except(g.servers, replica) {
		if replica != "" {
			g.add(0, silenceTime/2, Link{towards(server, replica), LinkFaults{Delay: 20 * time.Millisecond}})
		}
	}

	for range g.N(5) {
		leader := oneOf(g, g.reaching(mark)[0], oneOf(g, g.reaching(mark)...))
		g.anchor = OnMark(g.count(g.ops/2+1), mark, leader)
		switch how := g.N(3); {
		case how == 0 && !g.mayLoseRequest(Cut{}): // long enough to break the connection
			g.loseAnswers(0, 2*silenceTime, leader)
		case how == 1: // long enough for a failover
			g.add(0, g.outage()+g.outage(), g.anyCrash(leader))
		default:
			g.restart(0, g.brief(), leader)
		}
	}

	if leader := g.reaching(mark)[0]; allowing(KindSkew)(g) && g.N(2) == 0 {
		g.anchor = OnMark(g.count(g.ops/2+1), mark, leader)
		g.add(0, g.long(), Clock{Name: leader, Skew: oneOf(g, -time.Minute, time.Minute, time.Hour)})
	}
	return p.WithSteps(append(g.plan.Steps, quiets...))
}

// aim adds a brief fault of one kind.
func (g *generator) aim(k Kind) {
	g.anchor, g.subject = OnMark(1+g.N(g.ops*7/8+1), sim.MarkOperation, ""), g.server()

	switch k {
	case KindEIORead:
		g.aimAtDisks(sim.MarkIORead, DiskFaults{EIORead: Million})
	case KindMisdirectRead:
		// A design tolerates damage on few disks at a time, and the episodes have usually spent that on other kinds.
		if slices.ContainsFunc(g.budget.Claims, func(c Claim) bool { return c.AtOnce > 0 && slices.Contains(c.Kinds, k) }) {
			g.plan.Steps = slices.DeleteFunc(g.plan.Steps, func(s Step) bool { return Damages(s.Action) })
			g.misdirectAtRestart()
		}
		g.aimAtDisks(sim.MarkIORead, DiskFaults{MisdirectRead: Million})
	case KindEIOWrite:
		g.aimAtDisks(sim.MarkIOWrite, DiskFaults{EIOWrite: Million})
	case KindFull:
		g.aimAtDisks(sim.MarkIOWrite, DiskFaults{Full: true})
	case KindStall:
		g.aimAtDisks(sim.MarkIOWrite, DiskFaults{Stall: true})
	case KindFailSync:
		g.subject = g.storageHost()
		g.anchor = OnMark(g.count(g.ops/4), sim.MarkIOSync, g.subject)
		g.failDisks(0, func(d DiskName) Action { return FailSync{d, 1} })
	case KindDrop:
		g.aimAtLinks(LinkFaults{Drop: Million / 4})
	case KindCorrupt:
		g.aimAtLinks(LinkFaults{Corrupt: Million / 4})
	case KindDup:
		g.aimAtLinks(LinkFaults{Dup: Million / 2})
	case KindReorder:
		g.aimAtLinks(LinkFaults{Reorder: Million / 2})
	case KindKill, KindPowerOff, KindCut, KindDelay: // the episodes have many
	default:
		if a := g.action(k, g.anchor); a != nil && !g.mayLoseRequest(a) {
			g.add(0, g.window(), a)
		}
	}
}

// aimAtDisks begins a disk fault within a call.
func (g *generator) aimAtDisks(call string, f DiskFaults) {
	if len(g.storage) == len(g.spares) {
		return
	}
	fault := func(d DiskName) Action { return Disk{d, f} }

	// Many servers read their disks only when they start.
	g.subject = oneOf(g, except(g.storage, g.spares...)...)
	if down := g.brief(); call == sim.MarkIORead && g.Chance(1, 2) {
		g.restart(0, down, g.subject)
		g.failDisks(down+g.window(), fault)
	} else {
		g.anchor = OnMark(g.count(oneOf(g, 4, g.ops/4)), call, g.subject)
		g.failDisks(g.window(), fault)
	}
}

// misdirectAtRestart cuts a storage server's power, and misdirects the reads of its recovery. With a warm cache it would hardly read.
func (g *generator) misdirectAtRestart() {
	if len(g.storage) == len(g.spares) {
		return
	}

	g.subject = oneOf(g, except(g.storage, g.spares...)...)
	down := g.brief()
	g.add(0, down, PowerOff{g.machineOf(g.subject)})
	g.failDisks(down+maxFaultTime/10, func(d DiskName) Action { return Disk{d, DiskFaults{MisdirectRead: Million}} })
}

// failAwaitedReads fails single reads for which other tasks are waiting.
func (g *generator) failAwaitedReads() {
	g.subject = oneOf(g, g.storage...)
	for range 1 + g.N(6) {
		g.anchor = OnMark(g.count(32), sim.MarkIOAwaited, g.subject)
		g.failDisks(time.Microsecond, func(d DiskName) Action { return Disk{d, DiskFaults{EIORead: Million}} })
	}
}

// failDisks gives all disks of the subject a fault, and then starts its process again if that has exited.
func (g *generator) failDisks(length time.Duration, fault func(DiskName) Action) {
	host := g.storageHost()
	disks := g.disksOf(host)
	if g.Chance(1, 2) { // the budget may allow only the first
		slices.Reverse(disks)
	}
	for _, d := range disks {
		g.add(0, length, fault(d))
	}

	if _, restarts := Lookup(g.plan.Config, "restart.delay"); !restarts {
		g.add(length+reconnectTime, 0, Boot{host})
	}
}

// aimAtLinks disturbs the leader's traffic with a few of its peers, while the clients are busy.
func (g *generator) aimAtLinks(f LinkFaults) {
	leader, length := g.leader(), g.window()+g.window()
	peers := g.shuffled(g.peers(leader))
	for _, peer := range peers[:min(3, len(peers))] {
		if a := (Link{bothWays(leader, peer), f}); !g.mayLoseRequest(a) {
			g.add(0, length, a)
		}
	}
}

// mayLoseRequest reports whether a fault could leave a client waiting for the whole minute of drawPatience.
func (g *generator) mayLoseRequest(a Action) bool {
	timeout, _ := Lookup(g.plan.Params, "timeout")
	return timeout == FormatDuration(time.Minute) && Describe(a).BreaksConnections
}
