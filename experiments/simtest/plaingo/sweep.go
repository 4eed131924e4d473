//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"cmp"
	"slices"
	"strconv"
	"sync"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/simtest/internal/driver"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/faults"
	"tornpage/sim/draw"
)

const (
	plansPerSituation = 4 // one in so many plans aims at no point
	pairsPerParent    = 2 // a recording costs about as much as a plan, so each serves several
	mostDisturbances  = 3 // in one plan
	visitsPerPoint    = 4 // that are kept of one recording
)

// sweep is the strategy that disturbs each point of the servers in turn. A point is one of kernel.Calls
// at one call site. The sweep learns them from tiny plans of its situations. Runs are deterministic, so
// a plan that adds a step at the Nth sync of a recorded run meets exactly that sync.
//
// Later, a quarter of the plans are pairs. For those the sweep records a plan that has a disturbance,
// and adds a second. That also reveals the points which only the handling of a fault reaches.
//
// The sequence of plans is endless, and depends only on the programs and the first seed.
type sweep struct {
	*simulation
	first uint64

	mu       sync.Mutex
	random   draw.Stream
	plans    []*tinyPlan
	progress []driver.SweepProgress // after each plan
	points   []*point               // in the order of discovery
	byName   map[string]*point

	unseen []situation // that have not had their first turn
	timers timers      // of the first recording
	pairs  []target    // that are left of the latest parent
}

// point is a place in the servers' code, with the occasions on which recorded runs reached it.
type point struct {
	name     string
	recovery bool // only runs with a disturbance have reached it
	targets  []target
	visits   int // in all recordings

	disturbances []disturbance // in the order in which it gets them
	turns        int           // plans that have disturbed it, without pairs
	pairTurns    int
}

// weight returns how many turns the point gets, relative to others. Syncs and renames decide what is durable.
// They count double, because a cluster has so many kinds of message that those would use up a short test.
func (p *point) weight() int {
	if call := p.targets[0].Call; call == kernel.Sync || call == kernel.Rename {
		return 2 * len(p.disturbances)
	}
	return len(p.disturbances)
}

// byShare orders points so that their turns are in proportion to their weights. The first comes after half of their interval.
func byShare(a, b *point) int {
	return cmp.Compare((2*a.turns+1)*b.weight(), (2*b.turns+1)*a.weight())
}

// byUrgency orders points that have disturbances left by their turns, but puts those last that have had all basic ones.
func byUrgency(a, b *point) int {
	phase := func(p *point) int {
		if p.turns == 0 || slices.ContainsFunc(p.disturbances[p.turns:], disturbance.isBasic) {
			return 0
		}
		return 1
	}
	return cmp.Or(phase(a)-phase(b), a.turns-b.turns)
}

// target is a visit of a point in the recording of a plan.
type target struct {
	*point
	*visit
	parent *tinyPlan
}

func (x *simulation) newSweep(first uint64) driver.Sweep {
	return &sweep{simulation: x, first: first, random: draw.New(first, "plaingo", "sweep"), byName: map[string]*point{}, unseen: situations}
}

// Name implements search.Strategy.
func (*sweep) Name() string { return driver.SweepName }

// About implements search.Strategy.
func (*sweep) About() string { return "tiny plans that disturb each system call and lock in turn" }

// Plan implements search.Strategy.
func (s *sweep) Plan(sc run.Scenario, seed uint64) faults.Plan {
	s.mu.Lock()
	defer s.mu.Unlock()
	for uint64(len(s.plans)) <= seed-s.first {
		s.plans = append(s.plans, s.next(sc))
		s.progress = append(s.progress, s.count())
	}

	p := s.plans[seed-s.first].Plan
	if p.Seed != seed { // it repeats the start of an earlier seed's run
		p.Config = faults.WithValues(p.Config, faults.KV{Key: "seed.offset", Value: strconv.FormatUint(seed-p.Seed, 10)})
		p.Seed = seed
	}
	return p
}

// Progress implements driver.Sweep.
func (s *sweep) Progress(plans uint64) driver.SweepProgress {
	s.mu.Lock()
	defer s.mu.Unlock()
	if plans == 0 {
		return driver.SweepProgress{}
	}
	return s.progress[plans-1]
}

func (s *sweep) count() (p driver.SweepProgress) {
	p.Plans, p.Points, p.Complete = len(s.plans), len(s.points), s.isComplete()
	for _, point := range s.points {
		p.Pairs += point.pairTurns
		p.Combinations += len(point.disturbances)
		p.TriedCombinations += min(point.turns, len(point.disturbances))
		if point.turns > 0 {
			p.CoveredPoints++
		}
		if point.targets[0].stage == recoveryStage {
			p.RecoveryPoints++
		}
	}
	if s.hasSlowTimers() && s.timers.idleTime() < s.timers.last {
		p.UnfiredTimer = s.timers.last
	}
	return p
}

// isComplete reports whether each situation has run, and each of their points has had every disturbance.
func (s *sweep) isComplete() bool {
	isLeft := func(p *point) bool { return !p.recovery && p.turns < len(p.disturbances) }
	return len(s.unseen) == 0 && !slices.ContainsFunc(s.points, isLeft)
}

// next returns the plan that follows s.plans.
func (s *sweep) next(sc run.Scenario) *tinyPlan {
	n, isCluster := len(s.plans), len(s.members()) > 1
	interval := plansPerSituation
	if len(s.unseen) > 0 {
		interval = 2
	}

	// A single server gets every basic disturbance, then every other one, and only then any twice.
	// A cluster has too many points for that.
	candidates, order := s.points, byShare
	if !isCluster && !s.isComplete() {
		candidates, order = slices.DeleteFunc(slices.Clone(s.points), func(p *point) bool { return p.turns >= len(p.disturbances) }), byUrgency
	}
	if n%interval == 0 || len(candidates) == 0 {
		return s.nextSituation(sc)
	}

	if n%3 == 0 && (s.isComplete() || isCluster && len(s.unseen) == 0) {
		if t, ok := s.nextPair(sc); ok {
			t.pairTurns++
			possible := slices.DeleteFunc(slices.Clone(t.disturbances), func(d disturbance) bool { return !t.reached(d.mark) })
			return s.disturb(t, possible[s.random.N(uint64(len(possible)))])
		}
	}

	least := slices.MinFunc(candidates, order)
	d := least.disturbances[least.turns%len(least.disturbances)]
	t := s.drawTarget(least, d)
	least.turns++
	return s.disturb(t, d)
}

// nextSituation returns a plan of the first situation that has had no turn, or else of any, and learns its points.
func (s *sweep) nextSituation(sc run.Scenario) *tinyPlan {
	isOmitted := func(row situation) bool { return row.applies != nil && !row.applies(s) }
	var row situation
	if len(s.unseen) > 0 {
		row, s.unseen = s.unseen[0], s.unseen[1:]
	} else {
		rows := slices.DeleteFunc(slices.Clone(situations), isOmitted)
		row = weighted(s.newBuilder(faults.Plan{}, s.random.Uint64()), rows, func(row situation) int { return row.weight })
	}

	p := s.drawSituation(sc, s.first+uint64(len(s.plans)), row)
	if !p.recorded {
		s.learn(sc, p)
	}
	s.unseen = slices.DeleteFunc(slices.Clone(s.unseen), isOmitted) // only now are the timers known
	return p
}

// drawTarget returns a visit at which a disturbance can show most: it has few earlier faults, other clients that can
// overtake a call, and usually data to lose. At every second turn, no healthy peer hides the loss.
func (s *sweep) drawTarget(p *point, d disturbance) target {
	targets := slices.DeleteFunc(slices.Clone(p.targets), func(t target) bool { return !t.reached(d.mark) })
	rank := func(t target) int {
		rank := 4 * t.parent.depth
		if t.parent.clients == 1 {
			rank += 2
		}
		if len(t.parent.absent) == 0 && p.turns%2 == 0 {
			rank++
		}
		return rank
	}
	best := rank(slices.MinFunc(targets, func(a, b target) int { return cmp.Compare(rank(a), rank(b)) }))
	targets = slices.DeleteFunc(targets, func(t target) bool { return rank(t) > best })

	// The first try takes the visit that leaves most undone: the longest request, or the first read of a recovery.
	switch isFirstTry := p.turns < len(p.disturbances); {
	case isFirstTry && d.mark == kernel.Receive.Midway:
		return slices.MaxFunc(targets, func(a, b target) int { return cmp.Compare(a.Size, b.Size) })
	case isFirstTry && d.mark == kernel.Read.Begins && targets[0].stage == recoveryStage:
		return slices.MinFunc(targets, func(a, b target) int { return cmp.Compare(a.at, b.at) })
	}

	one, other := targets[s.random.N(uint64(len(targets)))], targets[s.random.N(uint64(len(targets)))]
	if other.at > one.at {
		return other
	}
	return one
}

// nextPair returns a target that follows a disturbance. It prefers the points that runs seldom reach and pairs have seldom had.
func (s *sweep) nextPair(sc run.Scenario) (target, bool) {
	if len(s.pairs) == 0 {
		parents := slices.DeleteFunc(slices.Clone(s.plans), func(p *tinyPlan) bool { return p.recorded || p.depth == mostDisturbances })
		if len(parents) == 0 {
			return target{}, false
		}

		// The oldest plans crash the server at each point, which shows all its ways to recover. A random one leads deeper.
		parent := parents[0]
		if s.random.Chance(1, 3) {
			parent = parents[s.random.N(uint64(len(parents)))]
		}
		s.pairs = s.choosePairs(s.learn(sc, parent))
	}
	if len(s.pairs) == 0 {
		return target{}, false
	}

	t := s.pairs[0]
	s.pairs = s.pairs[1:]
	return t, true
}

// choosePairs returns the first visit of each of a few points.
func (s *sweep) choosePairs(targets []target) (chosen []target) {
	for _, t := range targets {
		if !slices.ContainsFunc(chosen, func(other target) bool { return other.point == t.point }) {
			chosen = append(chosen, t)
		}
	}
	weight := func(t target) int {
		return 100 * t.visits * (1 + t.pairTurns) * (1 + t.pairTurns) / len(t.disturbances)
	}
	slices.SortStableFunc(chosen, func(a, b target) int { return cmp.Compare(weight(a), weight(b)) })
	return chosen[:min(len(chosen), pairsPerParent)]
}

// learn records a plan, and adds the visits after its last disturbance to their points. It returns them in order of time.
func (s *sweep) learn(sc run.Scenario, p *tinyPlan) (found []target) {
	r := s.record(sc, p.Plan)
	p.recorded, p.servedAt = true, cmp.Or(r.servedAt, p.servedAt)
	if len(s.plans) == 0 {
		s.timers = r.timers()
	}

	byPoint := map[*point][]target{}
	for i, name := range s.pointNames(r.visits) {
		v := r.visits[i]
		if name == "" || p.depth > 0 && v.at <= p.disturbedAt || p.depth == 0 && slices.Contains(p.absent, v.server) {
			continue
		}
		point := s.byName[name]
		if p.slow && point != nil && byPoint[point] == nil {
			continue
		}

		point, allowsMore := s.addVisit(name, v)
		if point == nil {
			continue
		}
		t := target{point, v, p}
		point.recovery = point.recovery && p.depth > 0
		found, byPoint[point] = append(found, t), append(byPoint[point], t)
		if allowsMore { // the sample below might leave it out
			point.targets = append(point.targets, t)
		}
	}

	for point, targets := range byPoint { // each point is independent of the others, so the order does not matter
		kept := min(len(targets), visitsPerPoint)
		for i := range kept {
			point.targets = append(point.targets, targets[(i+1)*len(targets)/kept-1])
		}
	}
	return found
}

// addVisit returns the point of a visit, which gains the disturbances that the visit allows.
// It returns nil if SkipFaults leaves none for this visit.
func (s *sweep) addVisit(name string, v *visit) (_ *point, allowsMore bool) {
	p := cmp.Or(s.byName[name], &point{name: name, recovery: true})
	var added []disturbance
	for _, d := range disturbancesOf(v) {
		if !slices.Contains(p.disturbances, d) && s.allows(d.episode) {
			added = append(added, d)
		}
	}

	// Within the basic ones and within the rest, the order is random, so that a short test gives each episode to some points.
	if len(added) > 1 {
		rest := added[1:]
		for i := range rest {
			j := s.random.N(uint64(i + 1))
			rest[i], rest[j] = rest[j], rest[i]
		}
		basic := slices.DeleteFunc(slices.Clone(rest), func(d disturbance) bool { return !d.isBasic() })
		added = slices.Concat(added[:1], basic, slices.DeleteFunc(rest, disturbance.isBasic))
	}
	if len(added) > 0 {
		p.turns = min(p.turns, len(p.disturbances))
		p.disturbances = append(p.disturbances, added...)
	}

	if !slices.ContainsFunc(p.disturbances, func(d disturbance) bool { return v.reached(d.mark) }) {
		return nil, false
	}
	if s.byName[name] == nil {
		s.points, s.byName[name] = append(s.points, p), p
	}
	p.visits++
	return p, len(added) > 0
}
