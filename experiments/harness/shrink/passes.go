package shrink

import (
	"math"
	"slices"
	"strconv"

	"tornpage/experiments/harness/setting"
	"tornpage/faults"
	"tornpage/sim"
)

const (
	// rounds bounds the rounds of other seeds that find nothing. Each has its own seeds (see rolls).
	rounds = 10
	// heavy is the weight above which a plan is worth the costly searches for another seed.
	// One fault, four operations, two clients and two settings weigh that much.
	heavy = 16
	// dear is the number of events above which a run is expensive. Such a run counts as
	// more than 20 tries (see long), so the default tries allow fewer than 250 of them.
	dear = 200_000
)

// A share is the part of the remaining tries that a pass may use, as a divisor.
//
// A pass that finds nothing could otherwise use up the tries of all later ones. Shares are
// taken from what is left, so tries that a pass does not need go to its successors. The sizes
// are rules of thumb: a half for most passes, a third for those that run many seeds or gain
// little, and a quarter for those that help only one sort of failure.
type share int

const (
	half    share = 2
	third   share = 3
	quarter share = 4
)

// shrink runs the passes. Tries are counted in events, so the passes that shorten a run most
// come first: they make all later tries cheaper. doc.go describes each pass.
func (s *search) shrink() {
	s.fixLoad()
	s.spend(half, s.delays)

	// Faults that start after the failure is certain can all go at once. A bisection
	// finds them in fewer runs than removing them one by one, if there are many.
	if s.size().Faults > manyFaults {
		s.spend(quarter, s.dropAfterJump)
	}

	switch {
	case s.perTry > 0:
		// There is time for only some dozens of runs. Any change moves all that follows it, and a
		// rare failure is then lost. So the end of the run goes first, which moves nothing.
		s.try(s.plan.WithSteps(s.firedSteps()))
		s.spend(quarter, s.lastFaults)

		// The other faults can only go by luck: a smaller plan must find the failure anew.
		// The first sampling has no limit, because the later passes need a plan with few faults.
		s.sampleFaults(manyFaults)
		s.spend(third, s.lastOperations)
		s.spend(half, func() { s.sampleFaults(fewFaults) })

		// Steps come twice, because a default setting can make one more of them unnecessary.
		s.spend(half, s.steps)
		s.spend(third, s.settings)
		s.spend(half, s.steps)

	case s.best.Events > dear:
		// Too few runs are possible to remove things one by one. Look for a short run that fails with another seed.
		s.spend(third, func() {
			for round := range rounds {
				if s.seeds(round, many, many) {
					break
				}
			}
		})
	}

	// Make the large cuts that keep the seed. The schedule is fixed before steps and
	// operations go, so that removing one does not change the choices that follow it.
	s.spend(half, func() {
		s.grow()
		s.order()
		s.steps()
		s.operations(coarse)
	})

	// Before working on details, try whether a far smaller plan fails too: a few
	// operations with another seed, or a single power failure during a sync.
	s.spend(third, func() { s.seeds(0, 1, math.MaxInt) })
	s.spend(quarter, s.crashInSync)

	// Remove what is left one by one. Polishing is limited at first, so that isolate gets its
	// turn even on a large plan. After that it may use all tries, as the surest pass.
	s.spend(half, s.polish)
	s.spend(half, s.retime)
	s.spend(half, s.isolate)
	s.polish()

	// Nothing more can go with this seed. What remains may serve only the timing, which another
	// seed can supply: look for a plain race, then for single faults that are not needed.
	s.spend(half, s.contend)
	s.spend(half, s.incidental)
	s.spend(half, s.incidentalSettings)

	// Try other seeds with fewer operations: one round in any case, and more while the plan
	// is heavy. A round that succeeds is repeated, since it now starts from a smaller plan.
	for round := 0; round < rounds && (round == 0 || s.size().weight() > heavy); {
		if !s.seeds(round, 1, math.MaxInt) {
			round++
		}
	}
	s.incidental()
	s.incidentalSettings()

	// The last passes only make the plan easier to read. choices must be
	// last, because it names an event, which any other change would move.
	s.tidy()
	s.choices()
}

// spend runs a pass with a share of the remaining tries.
func (s *search) spend(limit share, pass func()) {
	kept := s.reserve
	s.reserve += max(0, s.left-kept) * int(limit-1) / int(limit)
	pass()
	s.reserve = kept
}

// polish lets the passes that keep the seed work until none finds anything.
func (s *search) polish() {
	for before := ""; before != textOf(s.plan) && s.left > s.reserve; {
		before = textOf(s.plan)
		s.steps()
		s.spend(half, func() { s.operations(math.MaxInt) })
		s.settings()
		s.counts()
		s.simpler()
	}
}

// scheduled is the plan with another schedule; "" is the default.
func scheduled(p faults.Plan, policy string) faults.Plan {
	for _, key := range []string{"sched", "sched.changes", "sched.horizon", "sched.long-stall", "sched.stall", "sched.until"} {
		p.Config = changed(p.Config, key, "")
	}
	p.Config = changed(p.Config, "sched", policy)
	return p
}

// order takes the choices of the schedule away: what is due together happens
// first come, first served. Nothing that goes later can then move a choice.
func (s *search) order() bool { return s.try(scheduled(s.plan, sim.Order.String())) }

// choices finds the event after which no choice matters any more.
func (s *search) choices() {
	if slices.Contains(s.plan.Config, faults.KV{Key: "sched", Value: sim.Order.String()}) || s.order() {
		return
	}
	s.try(scheduled(s.plan, ""))
	for low, high := uint64(0), s.best.Events; high-low > 1; {
		mid, p := (low+high)/2, s.plan
		p.Config = changed(p.Config, "sched.until", strconv.FormatUint(mid, 10))
		if s.try(p) {
			high = mid
		} else {
			low = mid
		}
	}
}

// set changes a setting of the scenario line; "" takes it away.
func set(p faults.Plan, key, value string) faults.Plan {
	p.Params = changed(p.Params, key, value)
	return p
}

func changed(kvs []faults.KV, key, value string) []faults.KV {
	i := slices.IndexFunc(kvs, func(kv faults.KV) bool { return kv.Key == key })
	kvs = slices.Clone(kvs)
	switch {
	case i >= 0 && value == "":
		return slices.Delete(kvs, i, i+1)
	case i >= 0:
		kvs[i].Value = value
	case value != "":
		kvs = append(kvs, faults.KV{Key: key, Value: value})
	}
	return kvs
}

// grow finds how many operations of each client are enough, the first ones, and
// none after the faults if possible. What comes before is not moved by what is
// cut off behind, and beginning with few costs little.
func (s *search) grow() {
	l := loadOf(s.plan)
	for _, after := range []string{"0", "1", ""} {
		for n := 1; n < 2*l.each; n *= 2 {
			p := set(s.plan, "ops", strconv.Itoa(min(n, l.each)*l.clients))
			if after != "" {
				p = set(p, "after", after)
			}
			if s.try(p) {
				s.between(n/2, min(n, l.each), l.clients)
				return
			}
		}
	}
}

// between finds the smallest number of operations that fails, above one that
// does not.
func (s *search) between(least, enough, clients int) {
	for enough-least > 1 {
		if mid := (least + enough) / 2; s.try(set(s.plan, "ops", strconv.Itoa(mid*clients))) {
			enough = mid
		} else {
			least = mid
		}
	}
}

// steps leaves steps out.
func (s *search) steps() {
	reduce(s.plan.Steps, 1, func(rest []faults.Step) bool { return s.try(s.plan.WithSteps(rest)) })
	for i := len(s.plan.Steps) - 1; i >= 0; i-- {
		if p, ok := s.prolonged(i); ok {
			s.try(p)
		}
	}
}

// settings gives settings their defaults.
func (s *search) settings() {
	var keys []string
	for _, kv := range slices.Concat(s.plan.Params, s.plan.Config) {
		if !s.fixed(kv) {
			keys = append(keys, kv.Key)
		}
	}
	reduce(keys, 1, func(rest []string) bool {
		p := s.plan
		other := func(kv faults.KV) bool { return !s.fixed(kv) && !slices.Contains(rest, kv.Key) }
		p.Params = slices.DeleteFunc(slices.Clone(p.Params), other)
		p.Config = slices.DeleteFunc(slices.Clone(p.Config), other)
		return s.try(p)
	})
}

// coarse is in how many parts operations are divided at first.
const coarse = 16

// operations leaves operations out, in so many parts at most.
func (s *search) operations(parts int) {
	ops := loadOf(s.plan).ops
	reduce(ops, max(1, len(ops)/parts), func(rest []op) bool { return s.try(s.only(rest)) })
}

// only is the plan with these operations.
func (s *search) only(ops []op) faults.Plan {
	done := map[int][]int{}
	for _, o := range ops {
		done[o.client] = append(done[o.client], o.index)
	}
	return set(s.plan, "only", setting.SelectOps(done).String())
}

// counts makes the numbers of clients, operations and keys small.
func (s *search) counts() {
	l := loadOf(s.plan)
	clients, each := 1, 1
	for _, o := range l.ops {
		clients, each = max(clients, o.client), max(each, o.index+1)
	}
	p := set(set(s.plan, "clients", strconv.Itoa(clients)), "ops", strconv.Itoa(clients*each))
	if !s.try(p) {
		s.try(set(s.plan, "ops", strconv.Itoa(l.clients*each)))
	}
	for keys := int64(1); keys < l.keys; keys *= 2 {
		if s.try(set(s.plan, "keys", strconv.FormatInt(keys, 10))) {
			break
		}
	}
}

// simpler puts simpler steps in the place of others.
func (s *search) simpler() {
	for i := 0; i < len(s.plan.Steps); i++ {
		for again := true; again; {
			again = false
			for _, step := range s.plan.Steps[i].Simpler(s.sc.Space.Names) {
				if s.callTriggers != nil && step.Trigger.Host != s.plan.Steps[i].Trigger.Host {
					continue
				}
				steps := slices.Clone(s.plan.Steps)
				steps[i] = step
				if again = s.try(s.plan.WithSteps(steps)); again {
					break
				}
			}
		}
	}
}

// tieToCalls applies Options.CallTriggers. A saved plan needs that to outlast edits, so it runs even if no tries are left.
func (s *search) tieToCalls() {
	if s.callTriggers == nil || s.size().Faults > manyFaults {
		return
	}
	for i := range s.plan.Steps {
		for _, trigger := range s.callTriggers(s.sc, s.best, i) {
			steps := slices.Clone(s.plan.Steps)
			steps[i].Trigger = trigger
			s.left = max(s.left, 1)
			if s.try(s.plan.WithSteps(steps)) {
				break
			}
		}
	}
}
