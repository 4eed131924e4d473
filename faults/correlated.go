package faults

import (
	"cmp"
	"slices"
	"time"

	"tornpage/sim"
	"tornpage/sim/draw"
)

// Correlated turns a seed into a plan whose faults come in episodes: a few
// steps that share a trigger and whose targets and lengths follow from the
// space's Profile. A plan repeats a few kinds of episode (episode_table.go) under a
// load between idle and saturated (correlated_load.go).
//
// Every fault ends. The plan stays within the space's budget, extended by what
// its variants detect. fixed names settings that the caller will override; no
// variant that depends on one of them is drawn.
func Correlated(seed uint64, s Space, fixed ...string) Plan {
	g := newGenerator(Plan{Scenario: s.Scenario, Seed: seed}, s)
	g.drawSettings()
	g.drawLoad()
	g.drawSchedule()
	g.drawVariants(fixed)
	g.estimateTimes()
	g.stream("faults")
	end := g.busy
	switch n := g.N(16); {
	case len(g.servers) == 0 || n == 0: // load alone
	case len(g.detected) > 0:
		end = g.drawDetected()
	case n <= 2 && len(g.dispensable()) > 0:
		end = g.degrade()
	default:
		end = g.drawEpisodes()
		g.active = end
		g.drawBackground()
		end = g.drawEnd(end)
	}
	g.drawPatience()
	steps := slices.DeleteFunc(g.plan.Steps, func(s Step) bool { return s.Trigger.Time >= end })
	slices.SortStableFunc(steps, func(a, b Step) int {
		return cmp.Or(cmp.Compare(a.Trigger.Kind, b.Trigger.Kind), cmp.Compare(a.Trigger.Time, b.Trigger.Time),
			cmp.Compare(a.Trigger.Mark, b.Trigger.Mark), cmp.Compare(a.Trigger.Count, b.Trigger.Count))
	})
	if g.lastOperation.Count > 0 {
		steps = append(steps, Step{Trigger: g.lastOperation, Action: Quiet{}})
	}
	g.plan.Steps = append(steps, Step{Trigger: At(end), Action: Quiet{}})
	return g.plan
}

func newGenerator(p Plan, s Space) *generator {
	g := &generator{topology: topologyOf(s), plan: p, budget: AnyBudget()}
	g.space, g.level = s, 3
	if s.Budget != nil {
		g.budget = *s.Budget
	}
	return g
}

// generator holds the state of one call of Correlated, AddWindows or EpisodeSteps.
type generator struct {
	drawer
	topology
	plan     Plan
	budget   Budget
	detected []Claim  // by the drawn variants
	taken    []string // settings that the caller or a variant has decided
	timeouts []time.Duration
	latency  time.Duration // estimated time of one operation
	busy     time.Duration // estimated time that the clients need without faults
	ops      uint64
	damaged  DiskName // the disk that damage goes to: budgets allow few

	timed         bool          // the episodes start at times, not at client operations
	longest       time.Duration // of the episodes
	lastOperation Trigger       // ends the faults once the clients are done; zero: none

	// The episode being drawn.
	anchor  Trigger
	subject string        // the host it is about
	length  time.Duration // from the anchor to the end of its last step
}

const (
	// maxCorrelatedSteps is the size of a plan from which no episode is added.
	maxCorrelatedSteps = 80
	// maxFaultTime bounds the estimated busy time. Faults are drawn for twice that.
	maxFaultTime = 1500 * time.Millisecond
	// defaultLatency is the time of one operation if the profile does not say.
	defaultLatency = 2 * time.Millisecond
	// reconnectTime is about how long clients take to find a restarted server.
	reconnectTime = 25 * time.Millisecond
	// silenceTime is how long a connection takes to notice a peer without power.
	silenceTime = 400 * time.Millisecond
)

// stream switches to the random stream of one part of the plan, so that a
// change to one part leaves the others alone.
func (g *generator) stream(part string) { g.Stream = draw.New(g.plan.Seed, "faults.correlated", part) }

// oneOf draws one of the values.
func oneOf[T any](g *generator, values ...T) T { return pick(&g.drawer, values) }

// drawEpisodes spreads episodes over the run and returns when all faults end.
// Most plans count in client operations rather than time, because nobody can
// tell beforehand for how long a fault will stall the clients.
func (g *generator) drawEpisodes() time.Duration {
	all := g.weighted(episodes)
	var kinds []func()
	for range 1 + g.N(3) {
		kinds = append(kinds, oneOf(g, all...))
	}
	count := oneOf[uint64](g, 2, 4, 6, 8, 12, 16, 24)
	g.timed = g.Chance(1, 4)
	byMark := oneOf[uint64](g, 0, 0, 1, 2, 4) // of 4 episodes
	mark, focused := g.drawMark(), g.Chance(1, 2)

	// Quorums that can miss each other rarely do so, unless the faults aim at it, one episode after the other.
	if i := slices.IndexFunc(g.groups, func(r Role) bool { return r.CanMissWrites }); i >= 0 && g.Chance(2, 3) {
		g.groups, kinds, g.timed, byMark = g.groups[i:i+1], []func(){g.starveThenCrash}, true, 0
	}

	now := 4 * g.latency
	for i := uint64(0); i < count && len(g.plan.Steps) < maxCorrelatedSteps && now < 2*maxFaultTime; i++ {
		now += g.upTo(2 * g.busy / time.Duration(count+1))
		g.anchor, g.subject, g.length = At(now), g.server(), 0
		if !focused {
			mark = g.drawMark()
		}
		if g.Chance(byMark, 4) {
			g.anchorAt(mark)
		} else if !g.timed {
			g.anchor = OnMark(1+g.N(g.ops*7/8+1), sim.MarkOperation, "").After(g.upTo(g.latency))
		}
		oneOf(g, kinds...)()
		now += g.length + reconnectTime
		g.longest = max(g.longest, g.length)
	}
	if marks := g.space.Profile.Transitions; len(marks) > 0 && g.Chance(1, 3) {
		for range 1 + g.N(4) {
			g.anchorAt(oneOf(g, marks...))
			g.anchor.Count = g.count(8)
			oneOf(g, g.crash, g.partialBroadcast, oneOf(g, all...))()
		}
	}
	if g.Chance(1, 4) {
		g.firstBoot()
	}
	return min(now+2*g.busy, 2*maxFaultTime).Truncate(time.Millisecond) + time.Millisecond
}

// drawEnd returns the time limit of the faults. Most plans restart a process that exits,
// since its clients would otherwise wait out the remaining episodes. If those count in
// operations, they then end shortly after the last one, however fast the design is.
func (g *generator) drawEnd(estimate time.Duration) time.Duration {
	if g.stream("restarts"); g.Chance(1, 8) {
		return estimate
	}
	g.plan.Config = WithValues(g.plan.Config, KV{"restart.delay", oneOf(g, "5ms", "20ms", "20ms", "80ms")})
	if g.timed {
		return estimate
	}
	g.lastOperation = OnMark(g.ops, sim.MarkOperation, "").After(g.longest + reconnectTime)
	return 3 * estimate
}

// BuiltinMarks returns the marks that every scenario has: those of disk calls, and those of the clients.
func BuiltinMarks() []string {
	return append(ioMarks(), sim.MarkOperation, sim.MarkIOUnprotected, sim.MarkIORead, sim.MarkIOAwaited, sim.MarkIOName, sim.MarkCommit, MarkResumed)
}

func ioMarks() []string { return []string{sim.MarkIOWrite, sim.MarkIOSync, sim.MarkIORename} }

// drawMark draws a list of marks, and then a mark from it.
func (g *generator) drawMark() string {
	p, io := g.space.Profile, ioMarks()
	for {
		if marks := oneOf(g, io, io[:2], g.space.Marks, g.space.Marks, g.space.Marks, p.Marks, p.Marks, p.RareMarks); len(marks) > 0 {
			return oneOf(g, marks...)
		}
	}
}

// anchorAt starts the episode at an occurrence of a mark. Its subject is
// usually the host that reached the mark.
func (g *generator) anchorAt(mark string) {
	hosts, count := g.reaching(mark), g.count(oneOf(g, 8, 32, g.ops/2))
	switch {
	case slices.Contains(ioMarks(), mark) && len(g.storage) > len(g.spares):
		hosts = except(g.storage, g.spares...)
		if mark != sim.MarkIORename {
			count = 1 + g.N(g.ops)
		}
	case slices.Contains(g.space.Profile.RareMarks, mark):
		count = g.count(3)
	case slices.Contains(g.space.Profile.Transitions, mark):
		hosts = slices.Concat(hosts, g.roleOf(hosts[0]).Spares)
	}
	g.subject = oneOf(g, hosts...)
	g.anchor = OnMark(count, mark, g.subject)
	if len(g.space.Profile.Roles) == 0 || g.Chance(1, 5) {
		g.subject, g.anchor.Host = g.server(), ""
	}
	if g.Chance(1, 3) {
		g.anchor.Delay = g.octave(10*time.Microsecond, 2*g.latency)
	}
}

// add appends a step at an offset from the anchor, if space and budget allow it.
func (g *generator) add(offset, length time.Duration, a Action) {
	if a == nil || !g.allows(a) {
		return
	}
	s := Step{Trigger: g.anchor.After(offset.Truncate(time.Microsecond)), Action: a}
	if Lasting(a) {
		s.For = max(length.Truncate(time.Microsecond), time.Microsecond)
	}
	steps := append(g.plan.Steps, s)
	if slices.ContainsFunc(a.Kinds(), func(k Kind) bool { return g.budget.Claims[g.budget.claim(k, targetName(a))].AtOnce > 0 }) {
		if ok, _ := Within(Plan{Steps: steps}, g.budget); !ok {
			return
		}
	}
	g.plan.Steps, g.length = steps, max(g.length, offset+s.For)
}

func (g *generator) allows(a Action) bool {
	name := targetName(a)
	return !slices.ContainsFunc(a.Kinds(), func(k Kind) bool {
		excluded := g.space.Kinds != nil && !slices.Contains(g.space.Kinds, k)
		return excluded || g.budget.claim(k, name) < 0
	})
}

// server draws a role and then a host, so that a large group does not take all faults.
func (g *generator) server() string {
	if g.Chance(1, 4) {
		return g.leader()
	}
	return oneOf(g, oneOf(g, g.roles...).Hosts...)
}

// leader draws a host that is likely to be the leader.
func (g *generator) leader() string { return oneOf(g, g.leaders[0], oneOf(g, g.leaders...)) }

func (g *generator) shuffled(hosts []string) []string {
	hosts = slices.Clone(hosts)
	for i := range hosts {
		j := g.N(uint64(i + 1))
		hosts[i], hosts[j] = hosts[j], hosts[i]
	}
	return hosts
}

// count draws a number from 1 to most; each doubling is equally likely.
func (g *generator) count(most uint64) uint64 {
	return uint64(g.octave(time.Microsecond, time.Duration(most)*time.Microsecond) / time.Microsecond)
}

// upTo draws a time below most, in whole microseconds.
func (g *generator) upTo(most time.Duration) time.Duration {
	return time.Duration(g.N(1+uint64(most/time.Microsecond))) * time.Microsecond
}

// brief draws the time of a quick restart.
func (g *generator) brief() time.Duration { return g.octave(250*time.Microsecond, 7*time.Millisecond) }

// window draws a time in which some operations run.
func (g *generator) window() time.Duration {
	return g.octave(g.latency, min(15*g.latency, 100*time.Millisecond))
}

// outage draws a time from half of one of the design's timeouts to three times it.
func (g *generator) outage() time.Duration {
	t := oneOf(g, g.timeouts...)
	return min(t/2+g.upTo(oneOf(g, t, 5*t/2)), maxFaultTime/2).Truncate(time.Microsecond)
}
