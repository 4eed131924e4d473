package faults

import (
	"slices"
	"strconv"
	"time"

	"tornpage/sim"
)

// Drill describes one transition of a design, such as a failover or a checkpoint. Half of a hunt's seeds take
// the drills of the Profile in turn. Each repeats its transition under load, and disturbs every round differently.
type Drill struct {
	Name    string
	Trigger DrillTrigger
	// Hosts are those on which the trigger can act; by default the leaders. With several leaders and no
	// Hosts, each round aims at the acting one, which must reach sim.MarkCommit.
	Hosts []string
	// Begins is how long after the trigger the design acts. For a transition that occurs Once, it counts from the start.
	Begins Timeout
	// Marks are reached on the way, and End when the transition is complete.
	// A long hunt that reaches End in none of a drill's seeds is inconclusive. It is optional.
	Marks []string
	End   string
	// Settings make the transition possible, and quick. A plan gets one value of each, unless the user has set it.
	Settings []Dim
	// Cost is about how many restarts of a server one round costs to simulate, if that is several.
	// A run gets fewer rounds in proportion, so that no drill takes the CPU from the others.
	Cost uint64
	// Once says that a run can have only one round, and should therefore be short.
	Once bool
}

// DrillTrigger is what starts a round of a Drill.
type DrillTrigger uint8

// The triggers.
const (
	BySettings   DrillTrigger = iota // the design starts it by itself, under the drill's settings
	ByRestart                        // a host crashes and soon starts again
	ByOutage                         // a host is down, paused or cut off until the design has acted
	ByQuorumLoss                     // the same, for so many of the host's role that the rest is no write quorum
	BySwitchover                     // an operator moves the leader's role to another host
	ByShutdown                       // an operator shuts a host down cleanly, and starts it again
	ByBlackout                       // every host of the role crashes, and they start again in any order
)

const (
	minRounds     = 4
	maxRounds     = 32
	maxDrillSteps = 800 // the size of a plan from which no round is added
	maxDrillTime  = 8 * maxFaultTime
)

// drillDisturbances are what can happen to one participant of a round.
var drillDisturbances = []episode{
	{"crash", 3, always, func(g *generator) { g.restart(0, oneOf(g, g.brief(), g.delay()), g.subject) }},
	{"pause", 4, hasPeers, func(g *generator) { g.add(0, g.delay(), Pause{g.subject}) }},
	{"separate", 2, hasPeers, func(g *generator) { g.separate(g.delay(), []string{g.subject}, g.peers(g.subject)) }},
	{"delay-message", 2, hasPeers, (*generator).delayMessage},
	{"delay-disk-call", 2, hasStorage, (*generator).delayDiskCall},
	{"client-crash", 1, always, (*generator).clientCrash},
	{"disk-error", 1, hasStorage, (*generator).diskError},
	{"disk-damage", 1, hasDamageableDisk, (*generator).damageDisk},
}

// drillGenerator holds the state of one call of DrillPlan.
type drillGenerator struct {
	*generator
	Drill
	begins       time.Duration
	rounds       uint64
	roundOps     uint64        // the operations between two triggers, in which the system gets warm again
	timeLimit    time.Duration // ends the faults if the clients are stuck
	disturbances []func()      // those that this plan uses

	hasSlowPartners bool
}

// DrillPlan replaces the faults of a plan of Correlated with the rounds of a drill. The plan must already
// have the drill's settings. fixed names the settings that the caller has decided.
func DrillPlan(p Plan, s Space, d Drill, fixed ...string) Plan {
	base, _, ok := reopen(p.WithSteps(nil), s, "faults.drill")
	if !ok {
		return p
	}

	g := &drillGenerator{generator: base, Drill: d}
	g.begins = min(d.Begins.in(p), maxFaultTime)
	g.drawPace(fixed)
	if !slices.Contains(fixed, "restart.delay") {
		g.plan.Config = WithValues(g.plan.Config, KV{"restart.delay", "20ms"})
	}

	// A plan with few kinds of disturbance reaches what the others would cut short, as a crash does a race.
	g.disturbances, g.hasSlowPartners = g.weighted(drillDisturbances), g.Chance(1, 2)
	if g.Chance(1, 2) {
		g.disturbances = []func(){oneOf(base, g.disturbances...), oneOf(base, g.disturbances...)}
	}

	hosts := except(d.Hosts, except(d.Hosts, g.servers...)...)
	followsLeader := len(hosts) == 0 && len(g.leaders) > 1
	if len(hosts) == 0 {
		hosts = g.leaders
	}
	for round := uint64(1); round <= g.rounds && len(g.plan.Steps) < maxDrillSteps; round++ {
		switch {
		case d.Once:
			g.addRound(round, At(g.begins), oneOf(base, hosts...))
		case followsLeader && d.Trigger != BySettings:
			// Only the acting leader commits. Any host may lead again and again, so each gets all rounds.
			// Mostly two take turns, and a host's nth round is then the run's 2nth.
			for _, host := range hosts[:min(len(hosts), 4)] {
				g.addRound(2*round-g.N(2), OnMark(round*g.roundCommits(), sim.MarkCommit, host), host)
			}
		default:
			g.addRound(round, OnMark(round*g.roundOps, sim.MarkOperation, ""), oneOf(base, hosts...))
		}
		g.timeLimit += g.length + reconnectTime
	}

	steps := slices.DeleteFunc(g.plan.Steps, func(s Step) bool { return g.mayLoseRequest(s.Action) })
	limit := min(g.timeLimit, maxDrillTime).Truncate(time.Millisecond)
	done := OnMark(g.ops, sim.MarkOperation, "").After(reconnectTime)
	return g.plan.WithSteps(append(steps, Step{Trigger: done, Action: Quiet{}}, Step{Trigger: At(limit), Action: Quiet{}}))
}

// drawPace divides the operations into rounds, and sets the clients' pace so that a round outlasts its transition.
func (g *drillGenerator) drawPace(fixed []string) {
	load := NewValues("", g.plan.Params)
	clients := uint64(load.Int("clients", 1, 1, 1<<30))
	think := load.Duration("think", 0, 0, time.Minute)

	// A transition that waits for no timeout costs little, so it gets more rounds, most of them under full load.
	budget := g.ops
	if g.begins == 0 && g.Trigger != BySettings {
		budget += budget / 2
		think = oneOf(g.generator, think, min(think, g.latency), min(think, 4*g.latency))
	}

	g.roundOps = clients + oneOf[uint64](g.generator, 6, 12, 12, 24) // a crash ends one operation of each client
	g.rounds = max(min(budget/g.roundOps, maxRounds)/max(g.Cost, 1), minRounds)
	if g.Once {
		g.rounds, g.roundOps = 1, 2*g.roundOps
	}
	if slices.Contains(fixed, "ops") {
		g.roundOps = max(g.ops/(g.rounds+1), 2)
	} else {
		g.ops = (g.rounds + 1) * g.roundOps
		g.plan.Params = WithValues(g.plan.Params, KV{"ops", strconv.FormatUint(g.ops, 10)})
	}

	// The mean pause of a client is a quarter of the setting think.
	roundTime := g.begins * oneOf[time.Duration](g.generator, 1, 3)
	think = max(think, 4*(roundTime*time.Duration(clients)/time.Duration(g.roundOps)-g.latency))
	if !slices.Contains(fixed, "think") {
		g.plan.Params = WithValues(g.plan.Params, KV{"think", FormatDuration(think.Truncate(time.Microsecond))})
	}
	g.timeLimit = silenceTime + 2*time.Duration(g.ops)*max((think/4+g.latency)/time.Duration(clients), g.latency/2)
}

// roundCommits estimates how many operations of a round commit a change. Half of the writes conflict, or find nothing to do.
func (g *drillGenerator) roundCommits() uint64 {
	percent := uint64(NewValues("", g.plan.Params).Int("writes", 50, 0, 100))
	return max(g.roundOps*percent/100/2, 2)
}

// addRound triggers the transition on a host, and disturbs it up to three times.
func (g *drillGenerator) addRound(round uint64, start Trigger, host string) {
	// A disturbance may come before the trigger, so that a participant already lags.
	lead := g.upTo(4 * g.latency)
	g.anchor, g.length = start.After(lead), 0
	partner := g.trigger(host)
	length := g.length + g.window()

	// A slow partner stops once the transition has begun, and then meets all that has happened at once.
	count := oneOf(g.generator, 0, 1, 1, 2, 2, 2, 3, 3)
	if g.hasSlowPartners && partner != host {
		g.add(g.upTo(g.begins)+g.octave(10*time.Microsecond, g.latency/2), g.octave(2*g.latency, 24*g.latency), Pause{partner})
		count /= 2
	}

	for range count {
		g.subject = oneOf(g.generator, host, partner, partner, g.server())
		switch marks := g.drawMarks(); {
		case len(marks) > 0 && g.Chance(1, 2):
			g.anchorInRound(round, oneOf(g.generator, marks...))
		case g.Chance(1, 4):
			g.anchor = start.After(g.upTo(lead))
		default:
			g.anchor = start.After(lead + oneOf(g.generator, g.upTo(length), g.octave(g.latency/32, 2*g.latency)))
		}
		oneOf(g.generator, g.disturbances...)()
	}
}

// trigger adds the steps that start a round. It returns another participant, who may well take over from the host.
func (g *drillGenerator) trigger(host string) (partner string) {
	role := g.roleOf(host)
	partner = g.server()
	if others := except(slices.Concat(role.Hosts, role.Spares), host); len(others) > 0 {
		partner = oneOf(g.generator, others...)
	}

	outage := g.begins + g.octave(g.latency+g.begins/4, 10*g.latency+4*g.begins)
	switch g.Trigger {
	case ByRestart:
		// The host may leave work unfinished, which the transition must then complete or undo.
		g.subject = host
		if hasPeers(g.generator) && g.Chance(1, 3) {
			g.partialBroadcast()
		} else {
			g.restart(0, g.brief(), host)
		}
	case ByOutage:
		g.takeAway(outage, []string{host})
	case ByQuorumLoss:
		g.takeAway(outage, g.shuffled(role.Hosts)[max(0, min(role.WriteQuorum, len(role.Hosts))-1):])
	case BySwitchover:
		if g.space.Profile.Switchovers && role.Leader && slices.Contains(role.Hosts, partner) {
			g.add(0, 0, Switchover{partner})
		}
	case ByBlackout:
		for _, h := range role.Hosts {
			g.restart(0, oneOf(g.generator, g.brief(), g.upTo(outage)), h)
		}
	case ByShutdown:
		g.add(0, 0, Operator{CleanRestart, host})
	}
	return partner
}

// drawMarks returns the drill's marks, or sometimes those of all transitions, which a disturbance may set off.
func (g *drillGenerator) drawMarks() []string {
	if len(g.Marks) == 0 || g.Chance(1, 5) {
		return g.space.Profile.Transitions
	}
	return g.Marks
}

// anchorInRound starts a disturbance at about the occurrence of a mark that belongs to a round.
func (g *drillGenerator) anchorInRound(round uint64, mark string) {
	if g.Once {
		round = g.count(8)
	}
	g.anchor = OnMark(round, mark, "")

	// It often strikes the host that reaches the mark. All of them may do so in each round, or only one.
	if hosts := g.reaching(mark); g.Chance(1, 3) {
		g.subject = oneOf(g.generator, hosts...)
		g.anchor = OnMark(oneOf(g.generator, round, 1+(round-1)/uint64(len(hosts))), mark, g.subject)
	}
	if g.Chance(1, 3) {
		g.anchor.Delay = g.octave(10*time.Microsecond, 2*g.latency)
	}
}

// takeAway makes hosts unavailable: it crashes or pauses them, or cuts them off.
func (g *generator) takeAway(length time.Duration, hosts []string) {
	if g.Chance(3, 5) {
		g.cutOffRoles(length, hosts)
		return
	}

	crashes := g.Chance(2, 3)
	for _, h := range hosts {
		if crashes {
			g.restart(0, length, h)
		} else {
			g.add(0, length, Pause{h})
		}
	}
}

// cutOffRoles cuts hosts off from the other servers. They live on, and get each role back at a different time.
func (g *generator) cutOffRoles(length time.Duration, hosts []string) {
	// They often take other servers with them, so that both sides may try to act.
	inside := slices.Clone(hosts)
	for _, r := range g.roles {
		if g.Chance(1, 2) {
			inside = append(inside, except(g.companions(hosts, r), inside...)...)
		}
	}

	// Either the cut is partial, or it is total and one role returns long before the others.
	// The hosts then act on that role with their old view, which the others would have corrected.
	isTotal, first, gap := g.Chance(1, 2), g.N(uint64(len(g.roles))), g.outage()+g.upTo(silenceTime)
	for i, r := range g.roles {
		links, healsAfter := g.links(inside, except(r.Hosts, inside...)), length+g.upTo(length/2)
		if isTotal && uint64(i) != first {
			healsAfter += gap
		} else if !isTotal && g.Chance(1, 4) {
			continue
		}

		for _, e := range links {
			e.Both = e.Both || isTotal
			g.add(0, healsAfter, Cut{e})
		}
	}

	// A client that restarts finds the new leader. The others stay with the old one.
	if len(g.clients) > 0 && g.roleOf(hosts[0]).Leader {
		g.add(g.upTo(length), time.Millisecond, Kill{oneOf(g, g.clients...)})
	}
}

// companions draws members of a role that are cut off together with some hosts. A single
// host takes those at the same place in their role's list, which tend to share its zone.
func (g *generator) companions(hosts []string, r Role) []string {
	if len(hosts) > 1 {
		return slices.DeleteFunc(slices.Clone(r.Hosts), func(string) bool { return g.Chance(3, 5) })
	}

	own := g.roleOf(hosts[0]).Hosts
	share := len(r.Hosts) / max(len(own), 2)
	return r.Hosts[slices.Index(own, hosts[0])*share:][:share]
}

// delay draws for how long a disturbance holds something back: for a step of a transition, for all of it, or beyond a timeout.
func (g *generator) delay() time.Duration {
	return oneOf(g, g.brief(), g.window(), g.brief()+g.upTo(min(30*g.latency, 100*time.Millisecond)), g.outage())
}

// delayMessage holds back what the subject sends next to some of its peers.
func (g *generator) delayMessage() {
	sending, delay := g.octave(time.Microsecond, g.latency), g.delay()
	for _, peer := range g.peers(g.subject) {
		if g.Chance(2, 3) {
			g.add(0, sending, Link{towards(g.subject, peer), LinkFaults{Delay: delay}})
		}
	}
}

// delayDiskCall holds back the next calls of a host to its disks, or one call of a certain kind. Later calls overtake them.
func (g *generator) delayDiskCall() {
	host, calling, delay := g.storageHost(), g.octave(time.Microsecond, g.latency), g.delay()
	fault := oneOf(g, DiskFaults{CallDelay: delay}, DiskFaults{SyncDelay: delay})
	if g.Chance(2, 3) {
		call, most := oneOf(g, sim.MarkIORead, sim.MarkIOWrite), g.ops/2
		if g.Chance(1, 2) {
			call, most = sim.MarkIOName, g.ops/8 // a run has far fewer of those
		}
		g.anchor, calling, fault = OnMark(1+g.N(most+1), call, host), 0, DiskFaults{CallDelay: delay}
	}

	for _, disk := range g.disksOf(host) {
		g.add(0, calling, Disk{disk, fault})
	}
}
