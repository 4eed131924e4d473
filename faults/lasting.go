package faults

import (
	"maps"
	"slices"
	"time"

	"tornpage/sim"
)

// MarkResumed is reached once, when the clients have run their operations, only faults without an end
// remain, and the database has served them under those. Clients keep working while a step waits for it.
// It is also reached as soon as the check "service" has failed, or has nothing to wait for.
const MarkResumed = "service.resumed"

// Impairment is a set of ways in which faults affect a server.
type Impairment uint8

// The impairments.
const (
	Stopped     Impairment = 1 << iota // it is killed, or has no power
	Paused                             // it does not run, but keeps its connections
	BadLink                            // some of its messages are lost, perhaps in one direction only
	SlowLink                           // some of its messages are late
	SlowDisk                           // a disk is up to four times slower
	LateSyncs                          // a disk is slower still, or delays each sync by up to 100 ms
	HungDisk                           // a disk does not answer; one that takes longer still has LateSyncs too
	FailingDisk                        // a disk returns errors, is full, or has lost data

	AnyImpairment = 1<<iota - 1
)

// The most that SlowDisk and LateSyncs stand for.
const (
	SlowDiskFactor  = 4
	lateSyncsFactor = 128
	lateSyncsDelay  = 100 * time.Millisecond
)

// Impaired has the impairments of each process.
type Impaired map[string]Impairment

// Count returns how many of the servers have one of the impairments.
func (im Impaired) Count(of Impairment, servers ...string) (n int) {
	for _, s := range servers {
		if im[s]&of != 0 {
			n++
		}
	}
	return n
}

// Tolerance declares lasting faults of some servers, through which a design keeps serving commits and reads.
type Tolerance struct {
	Servers []string
	Of      Impairment
	AtOnce  int // how many of the servers may be affected
	// Holds optionally replaces AtOnce. It may look at the state of the run, which has no world yet while a plan is drawn.
	Holds func(Impaired) bool
	While string // Holds in words, for the table of lasting faults
	// Repair is how much longer than after other faults it may take until the design serves again.
	Repair time.Duration
}

// Availability is all lasting faults that a design keeps serving through, also in combination.
type Availability []Tolerance

// Covers reports whether the design must serve while the faults last, and how long its repairs may take.
// under returns the processes of a host, a machine or a zone.
func (av Availability) Covers(active []Action, under func(End) []string) (repair time.Duration, ok bool) {
	impaired := Impaired{}
	var links []faultyLink
	for _, a := range active {
		if target := Describe(a).Target; target.Peer.Name != "" {
			links = append(links, faultyLink{linkImpairmentOf(a), under(End(target.On)), under(End(target.Peer))})
		} else {
			impaired = impaired.with(impairmentOf(a), under(End(target.On)))
		}
	}
	return av.coversLinks(impaired, links)
}

// faultyLink is a fault between the processes of two ends.
type faultyLink struct {
	of       Impairment
	from, to []string
}

func linkImpairmentOf(a Action) Impairment {
	if slices.Contains(a.Kinds(), KindDelay) {
		return SlowLink
	}
	return BadLink
}

// coversLinks tries to blame each faulty link on one of its ends.
func (av Availability) coversLinks(impaired Impaired, links []faultyLink) (repair time.Duration, ok bool) {
	if repair, ok = av.covers(impaired); !ok {
		return 0, false
	}

	i := slices.IndexFunc(links, func(l faultyLink) bool {
		return impaired.Count(l.of, l.from...) < len(l.from) && impaired.Count(l.of, l.to...) < len(l.to)
	})
	if i < 0 {
		return repair, true
	}
	if repair, ok = av.coversLinks(impaired.with(links[i].of, links[i].from), links[i+1:]); ok {
		return repair, true
	}
	return av.coversLinks(impaired.with(links[i].of, links[i].to), links[i+1:])
}

func (av Availability) covers(impaired Impaired) (repair time.Duration, ok bool) {
	undeclared := maps.Clone(impaired)
	for _, t := range av {
		affected := impaired.Count(t.Of, t.Servers...)
		isExceeded := t.Holds == nil && affected > t.AtOnce || t.Holds != nil && affected > 0 && !t.Holds(impaired)
		if affected == 0 || isExceeded {
			continue
		}

		repair += t.Repair
		for _, s := range t.Servers {
			undeclared[s] &^= t.Of
		}
	}

	maps.DeleteFunc(undeclared, func(_ string, left Impairment) bool { return left == 0 })
	return repair, len(undeclared) == 0
}

func (im Impaired) with(more Impairment, processes []string) Impaired {
	im = maps.Clone(im)
	for _, p := range processes {
		im[p] |= more
	}
	return im
}

// impairmentOf returns what a fault does to its target. Wrong clocks do nothing, because timeouts use the monotonic one.
func impairmentOf(a Action) (im Impairment) {
	for _, k := range a.Kinds() {
		switch k {
		case KindSkew, KindDrift:
		case KindKill, KindPowerOff, KindZoneDown:
			im |= Stopped
		case KindPause:
			im |= Paused
		case KindSlowNIC:
			im |= SlowLink
		case KindStall:
			im |= HungDisk
		case KindSlowDisk:
			im |= slowness(a.(Disk).Faults)
		default:
			im |= FailingDisk
		}
	}
	return im
}

func slowness(f DiskFaults) Impairment {
	switch {
	case f.CallDelay > 0: // it adds up over the many calls of one request
	case f.Slow <= SlowDiskFactor && f.SyncDelay == 0:
		return SlowDisk
	case f.Slow <= lateSyncsFactor && f.SyncDelay <= lateSyncsDelay:
		return LateSyncs
	}
	return LateSyncs | HungDisk // it depends on a design's timeouts whether it waits for such a disk, or replaces it
}

// Disrupts reports whether an action does more to its target than a SlowDisk, which no design has to repair.
func Disrupts(a Action) bool { return impairmentOf(a)&^SlowDisk != 0 }

// Silences reports whether an action can leave a client's request to a server without any answer.
// A kill cannot, because the machine resets the connections.
func Silences(a Action, server, client string, under func(End) []string) bool {
	target := Describe(a).Target
	has := func(end End, process string) bool { return slices.Contains(under(end), process) }

	on, peer := End(target.On), End(target.Peer)
	if peer.Name != "" {
		return has(on, server) && has(peer, client) || has(on, client) && has(peer, server)
	}
	_, isKill := a.(Kill)
	return !isKill && Disrupts(a) && has(on, server)
}

// Damages reports whether an action leaves a disk with wrong or missing data, also after it has ended.
// A misdirected read does: a server takes it for damage, and may discard its copy.
func Damages(a Action) bool { return slices.ContainsFunc(a.Kinds(), Kind.damages) }

// AddLastingFaults adds faults without an end to a plan of Correlated, all within what the design declares.
// They stay until the database has served under them alone (MarkResumed). patience is how long that
// may take without a repair. It reports false if the plan has no room for any.
func AddLastingFaults(p Plan, s Space, av Availability, under func(End) []string, patience time.Duration) (Plan, bool) {
	g, _, ok := reopen(p, s, "faults.lasting")
	if !ok {
		return p, false
	}

	// The other faults must heal, and soon. Half of the plans keep only a few of them.
	g.plan.Steps = slices.DeleteFunc(g.plan.Steps, func(s Step) bool { return Damages(s.Action) || s.For > maxFaultTime/2 })
	if g.Chance(1, 2) {
		g.plan.Steps = slices.DeleteFunc(g.plan.Steps, func(Step) bool { return g.Chance(3, 4) })
	}

	lasting := g.drawLasting(av, under)
	repair, _ := av.Covers(lasting, under)
	start, spread := OnMark(1+g.N(g.ops*3/4+1), sim.MarkOperation, ""), oneOf(g, 0, g.window())
	for _, a := range lasting {
		g.plan.Steps = append(g.plan.Steps, Step{Trigger: start.After(g.upTo(spread)), Action: a})
	}

	limit := 8*maxFaultTime + 2*(patience+repair)
	g.plan.Steps = append(g.plan.Steps, Step{Trigger: OnMark(1, MarkResumed, ""), Action: Quiet{}}, Step{Trigger: At(limit), Action: Quiet{}})
	if within, _ := Within(g.plan, g.budget); !within || len(lasting) == 0 {
		return p, false
	}
	return g.plan, true
}

// drawLasting impairs servers one by one. In half of the cases it goes on until the design declares no more.
// The others leave servers to choose between, which a retry or a failover can get wrong.
func (g *generator) drawLasting(av Availability, under func(End) []string) (lasting []Action) {
	for _, t := range av {
		// A merely slow disk adds little to other faults, and many steps make a plan hard to read.
		const most = 8
		servers := g.shuffled(t.Servers)[:min(len(t.Servers), most)]
		if t.Of == SlowDisk && len(lasting) > 0 {
			servers = servers[:g.N(2)]
		} else if g.Chance(1, 2) {
			servers = servers[:g.N(uint64(len(servers)+1))]
		}

		for _, server := range servers {
			more := slices.Concat(lasting, g.impair(server, t.Of))
			if _, ok := av.Covers(more, under); ok {
				lasting = more
			}
		}
	}
	return lasting
}

// impair draws faults that give a server one of the impairments.
func (g *generator) impair(server string, of Impairment) []Action {
	if !slices.Contains(g.servers, server) {
		return nil
	}

	var cuts []Action
	for _, e := range g.links([]string{server}, oneOf(g, except(g.servers, server), g.peers(server))) {
		cuts = append(cuts, Cut{e})
	}
	choices := [][]Action{{Kill{server}}, {PowerOff{g.machineOf(server)}}, {Pause{server}}}
	if of&BadLink != 0 {
		choices = append(choices, cuts, cuts)
	}
	for _, d := range g.disksOf(server) {
		for _, f := range []DiskFaults{{Stall: true}, {Stall: true}, {Slow: SlowDiskFactor}, {SyncDelay: lateSyncsDelay}, {Full: true}} {
			choices = append(choices, []Action{Disk{d, f}})
		}
	}

	choices = slices.DeleteFunc(choices, func(c []Action) bool {
		_, isCut := c[0].(Cut)
		return !g.allows(c[0]) || !isCut && impairmentOf(c[0])&of == 0
	})
	if len(choices) == 0 {
		return nil
	}
	return oneOf(g, choices...)
}
