//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/simtest/plaingo/internal/contract"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
)

// denseName is the name of the strategy dense in -tornpage.strategy.
const denseName = "dense"

// dense is the strategy for seeds. Operations cost CPU time and simulated time costs little,
// so its clients work slowly, and every operation meets a delay or a fault.
type dense struct {
	*simulation
	observe  sync.Once
	observed observation
}

// The seeds take the kinds of plan in turn; see addRaces, addFaults and addElections. A light plan
// is one of the strategy "correlated", which has the rarer kinds of fault, and the slow disks and networks.
var (
	singleKinds  = []string{"races", "faults", "races", "faults", "reuse", "light", "faults"}
	clusterKinds = []string{"faults", "races", "elections", "light", "faults", "elections", "light"}
)

// denseBuilder builds a dense plan. Its workload lasts from start to start+end.
type denseBuilder struct {
	*planBuilder
	start  time.Duration
	calls  map[*kernel.Call]int // as observed
	ops    int                  // of the workload
	delays int                  // that each server has, roughly
}

// Name implements search.Strategy.
func (*dense) Name() string { return denseName }

// About implements search.Strategy.
func (*dense) About() string { return "long plans in which every operation meets a delay or a fault" }

// Plan implements search.Strategy.
func (d *dense) Plan(sc run.Scenario, seed uint64) faults.Plan {
	d.observe.Do(func() { d.observed = d.observeServers(sc) })
	light := d.adaptPlan(search.Correlated{}.Plan(sc, seed))

	// Most mistakes need the right mix of faults rather than a long plan, so few plans get more operations than these.
	kinds, raceOps, faultOps := singleKinds, 800, 320
	if len(d.members()) > 1 {
		kinds, raceOps, faultOps = clusterKinds, 240, 160
	}
	kind := kinds[(seed-1)%uint64(len(kinds))]

	g := &denseBuilder{planBuilder: d.newBuilder(faults.Plan{Scenario: sc.Name, Seed: seed, Comment: []string{"dense: " + kind}}, seed)}
	g.start, g.timeout, g.calls = d.observed.ready, d.observed.timeout, d.observed.calls
	size := 1
	if g.Chance(1, 32) && seed > uint64(2*len(kinds)) { // a plain "go test" has no room for it
		size = 8
	}
	g.drawSettings()
	switch kind {
	case "races", "reuse":
		g.addRaces(size*raceOps, kind == "reuse")
	case "faults":
		g.addFaults(size*faultOps, size)
	case "elections":
		g.addElections(size)
	default:
		return d.varyPlan(light)
	}

	// A large cluster could exceed the limit, and a failing plan needs room for its delays.
	g.plan.Steps = g.plan.Steps[:min(len(g.plan.Steps), faults.MaxSteps/2)]

	// The light plan also has the upgrades, the late starts and the damaged disks.
	g.addOperatorSteps(light)
	g.addActions(g.end, 0, 2, 6)

	g.plan.Steps = slices.DeleteFunc(g.plan.Steps, func(s faults.Step) bool { return s.Trigger.Time >= g.start+g.end })
	g.add(faults.At(g.start+g.end), 0, faults.Quiet{})
	return withShortEnding(g.plan)
}

// addOperatorSteps copies the operator steps of another plan, and scales their times so that all fall within the workload.
func (g *denseBuilder) addOperatorSteps(other faults.Plan) {
	quiet, _ := other.QuietAt()
	scale := func(d time.Duration) time.Duration { return g.end * (1000 * d / (quiet + 1)) / 1000 }
	for _, s := range other.Steps {
		if s.Trigger.Delay = scale(s.Trigger.Delay); s.Trigger.Kind == faults.AtTime {
			s.Trigger.Time = g.start + scale(s.Trigger.Time)
		}
		if _, ok := s.Action.(faults.Operator); ok {
			g.plan.Steps = append(g.plan.Steps, s)
		}
	}
}

func (g *denseBuilder) drawSettings() {
	for _, d := range g.settings() {
		// A stall is a delay that no step can stand for, so it would get in the way of shrinking.
		if isReplaced := d.Key == stallSetting && g.delaysStatements; !isReplaced && d.Key != sigtermSetting {
			g.configure(d.Key, oneOf(g, d.Values...))
		}
	}
	g.configure("disk.profile", oneOf(g, "fast", "nvme", "gp3"))
	g.configure("restart.delay", faults.FormatDuration(g.timeout/8))
	g.configure(startSetting, faults.FormatDuration(g.start))
}

// drawClients returns a number of clients. Many meet most often. But some mistakes need
// several operations of one client in a row, which only a few clients leave undisturbed.
func (g *denseBuilder) drawClients() int { return oneOf(g, 2, 4, 8, 8) }

// addWorkload spreads operations over g.end, as far as the contracts can check them.
func (g *denseBuilder) addWorkload(w workload, ops int, timeout time.Duration) {
	for _, c := range g.contracts {
		if limiter, ok := c.(contract.Limiter); ok {
			w.clients, ops = limiter.Limit(w.clients, ops)
		}
	}

	w.burst, w.bursts = 1, ops/w.clients
	w.writes, w.deletes = cmp.Or(w.writes, oneOf(g, 20, 50, 50, 80)), oneOf(g, 0, 0, 30)
	g.ops = ops
	g.setWorkload(w, timeout)
}

// longestDelayOps is how many operations begin during the longest delay of any plan.
const longestDelayOps = 16

// addDelays delays statements throughout the plan, each for as long as several operations of the other clients take.
// A cluster may also get slow links and clocks that differ. None of these leaves the outcome of an operation unknown.
func (g *denseBuilder) addDelays() {
	longest, rate := g.end/time.Duration(g.ops)*oneOf[time.Duration](g, 4, 8, longestDelayOps), oneOf(g, 2, 4, 6)
	longest = min(longest, time.Minute) // the most that delaySetting accepts
	if g.skips(faults.KindPause.String()) && longest > ordinaryDelay {
		longest, rate = ordinaryDelay, 1
	}
	if g.delaysStatements {
		rate = max(1, min(rate, 2*faults.MaxSteps/5/(1+len(g.members)*int(g.end/longest)))) // shrinking needs a step for each delay
		g.delays = rate * int(g.end/longest)
		g.configure(delaySetting, faults.FormatDuration(longest.Truncate(time.Microsecond)))
		g.configure(delayRateSetting, fmt.Sprint(rate))
	}

	if len(g.members) > 1 && g.Chance(1, 2) {
		g.slowLinksDown()
	}
	if len(g.members) > 1 && g.Chance(1, 2) {
		for _, server := range g.members {
			skew := g.between(g.RecoveryTime/16, g.RecoveryTime) * oneOf[time.Duration](g, -1, 1)
			g.add(faults.At(0), 0, faults.Clock{Name: machineOf(server), Skew: skew})
		}
	}
}

// addRaces lets clients meet inside the servers. It adds no crash, because an operation of unknown outcome could explain a wrong answer.
//
// seeksReuse aims at a buffer that is read after its lock was released. That goes wrong only once other clients
// have written enough to reuse the buffer, so the values are long, and some delays last for hundreds of operations.
func (g *denseBuilder) addRaces(ops int, seeksReuse bool) {
	// A slow pace lets the servers' timers fire among the operations. At a fast one, no delay excuses an exit.
	const fast = ordinaryDelay / longestDelayOps
	interval := oneOf(g, fast, g.timeout/64, g.timeout/16)
	if g.skips(faults.KindPause.String()) {
		interval = fast
	}
	w := workload{clients: g.drawClients(), keys: oneOf(g, 1, 2, 2, 4)}

	isLimited := slices.ContainsFunc(g.contracts, func(c contract.Contract) bool { _, ok := c.(contract.Limiter); return ok })
	if seeksReuse && !isLimited && !g.skips(faults.KindPause.String()) {
		// Only MaxValueSize says that the servers accept longer values than those of other plans. Fewer operations then keep the cost.
		size := min(cmp.Or(g.MaxValueSize, contract.LongValueSize), contract.LargestValueSize)
		interval, ops, w.clients, w.writes = fast, min(2*ops, max(ops/4, 2*ops*contract.LongValueSize/size)), 8, 85
		g.configure("load.value-size", fmt.Sprint(size))
		g.configure(delayOpsSetting, fmt.Sprint(ops/5))
	}

	g.end = interval * time.Duration(ops)
	g.addWorkload(w, ops, g.RecoveryTime/2)
	g.addDelays()
}
