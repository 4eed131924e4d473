package shrink

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
)

// A variant is a plan to be tried with other seeds, the n-th time with the n-th
// after its own.
type variant func(n int) faults.Plan

// rolls is how many seeds a round has for each variant and number of operations.
const rolls = 10

// seeds looks for other seeds with which fewer operations are enough: which ones
// clients do, and when, is then another matter. Each round goes on behind the seeds
// of the one before. It reports whether one led to a smaller plan.
func (s *search) seeds(round, least, most int) bool {
	was, z := *s, s.size()
	variants := s.variants()
	back := func() { s.plan, s.best, s.bound = was.plan, was.best, min(was.bound, dear) }
	back()
	for ops := least; ops < z.Operations && ops <= most; ops *= 2 {
		for n := round * rolls; n < (round+1)*rolls; n++ {
			for _, v := range variants {
				p := operating(v(n), min(ops, z.Clients), ops)
				p.Seed += uint64(n) + 1
				m := s.fails(p)
				if m == nil {
					continue
				}
				s.take(p, m)
				if s.polish(); s.size().weight() < z.weight() {
					return true
				}
				back()
			}
		}
		// So many cost too much: it is cheaper to leave some out.
		if s.last > was.best.Events/4 && ops >= many {
			break
		}
	}
	s.bound = was.bound
	return false
}

// contend looks for a race in a plan that is still heavy: it tries other seeds with a
// few clients on a single key and without faults.
func (s *search) contend() {
	if s.size().weight() <= heavy || !s.sc.HasKeys {
		return
	}
	p := set(set(set(s.plan.WithSteps(nil), "keys", "1"), "writes", ""), "think", "5ms")
	for n := range 20 * rolls {
		clients := 2 + n%3
		if p.Seed++; 4*clients < s.size().Operations && s.try(operating(p, clients, 4*clients)) {
			s.polish()
		}
	}
}

// incidental removes faults that only shift timing: without one the plan passes,
// but fails as before with another seed.
func (s *search) incidental() {
	for i := len(s.plan.Steps) - 1; i >= 0; i-- {
		p := s.plan.Removed(i)
		for range rolls {
			if p.Seed++; s.try(p) {
				break
			}
		}
	}
}

// incidentalSettings does the same for settings, and also for the safeguards that are turned off.
func (s *search) incidentalSettings() {
	for _, kv := range slices.Concat(s.plan.Params, s.plan.Config) {
		if slices.Contains(run.Sizing, kv.Key) || slices.Contains(s.chosen, kv.Key) {
			continue
		}

		p, kept := run.WithoutSetting(s.plan, kv.Key), s.kept
		s.kept = run.WithoutSetting(s.kept, kv.Key)
		for n := 0; !s.try(p); n++ {
			if p.Seed++; n == rolls {
				s.kept = kept
				break
			}
		}
	}
}

// retime gives each step the time at which it acted. A step that counts operations moves if one of them goes, and so they all have to stay.
func (s *search) retime() {
	if s.size().weight() <= heavy || s.callTriggers != nil || len(s.best.Effects) != len(s.plan.Steps) {
		return
	}
	steps := slices.Clone(s.plan.Steps)
	for i, e := range s.best.Effects {
		if e.Event != 0 {
			steps[i].Trigger = faults.At(e.At.Truncate(time.Microsecond))
		}
	}

	p := s.plan.WithSteps(steps)
	if m := s.fails(p); m != nil {
		s.adopt(p, m)
	}
}

// maxWrites is the number of disk writes after each of which isolate tries a fault.
const maxWrites = 64

// isolate looks for one fault that is enough if it comes at the right moment. A fault
// at a fixed time hits the right write only by the timing that all other faults and
// operations give the run, so none of those can be removed. isolate therefore
// triggers each fault alone by the number of disk writes: under a single client that
// only writes, and under the plan's own workload.
func (s *search) isolate() {
	z := s.size()
	if z.Faults == 0 || z.Faults == 1 && z.weight() <= heavy {
		return
	}
	workloads := []faults.Plan{operating(set(s.plan, "writes", "100"), 1, z.Operations), s.plan}
	for i, step := range slices.Backward(s.plan.Steps) {
		if len(step.Action.Kinds()) == 0 || s.idle(i) {
			continue
		}
		for _, p := range workloads {
			s.unfired = false
			for n := uint64(1); n <= maxWrites && !s.unfired; n++ {
				step.Trigger = faults.OnMark(n, sim.MarkIOWrite, "")
				alone := p.WithSteps([]faults.Step{step})
				if m := s.fails(alone); m != nil && s.adopt(alone, m) {
					return
				}
			}
		}
	}
}

// crashInSync tries a single power failure of the plan in the middle of a slow sync,
// while a few clients use one key. Other faults often serve only to hold a sync open
// until the crash.
func (s *search) crashInSync() {
	if s.size().Faults < 2 {
		return
	}
	base := set(set(set(s.plan, "keys", "1"), "think", "0s"), "writes", "")
	base = with(scheduled(base, sim.Order.String()), []faults.KV{{Key: "disk.profile", Value: "gp3"}})
	var tried []faults.Action
	for _, step := range slices.Backward(s.plan.Steps) {
		if _, ok := step.Action.(faults.PowerOff); !ok || slices.Contains(tried, step.Action) {
			continue
		}
		tried = append(tried, step.Action)
		for n := range uint64(maxWrites) {
			inSync := faults.OnMark(1+n%16, sim.MarkIOSync, "").After(500 * time.Microsecond)
			p := operating(base, 4, 16).WithSteps([]faults.Step{{Trigger: inSync, For: time.Millisecond, Action: step.Action}})
			p.Seed += n
			if m := s.fails(p); m != nil && s.adopt(p, m) {
				return
			}
		}
	}
}

// adopt polishes another failing plan, and keeps it if it is then the smaller one.
func (s *search) adopt(p faults.Plan, m *run.Traced) bool {
	plan, best, bound, weight := s.plan, s.best, s.bound, s.size().weight()
	s.take(p, m)
	s.grow()
	if s.polish(); s.size().weight() < weight {
		return true
	}
	s.plan, s.best, s.bound = plan, best, bound
	return false
}

// many operations are more than a small plan has.
const many = 32

// operating is the plan with so many operations of so many clients, none left
// out.
func operating(p faults.Plan, clients, ops int) faults.Plan {
	p = set(set(p, "only", ""), "after", "0")
	return set(set(p, "clients", strconv.Itoa(clients)), "ops", strconv.Itoa(ops))
}

// common are settings that make rare things common, beyond the first, tiniest,
// values of what seeds vary.
var common = []faults.KV{{Key: "checkpoint.records", Value: "10"}, {Key: "vacuum.nap", Value: "10ms"}, {Key: "vacuum.threshold", Value: "1"}}

// bulky are settings with which one operation writes much.
var bulky = []faults.KV{{Key: "value.bytes", Value: "900"}, {Key: "value.fixed", Value: "on"}}

// variants are the plan as it is; without pauses; by priorities, and without
// faults; with other settings; and the same with nothing but a crash at one of
// the marks that the plan reaches.
func (s *search) variants() []variant {
	quick := set(s.plan, "think", "0s")
	tiny := quick
	for _, d := range s.sc.Space.Config {
		tiny.Config = changed(tiny.Config, d.Key, d.Values[0])
	}
	often := with(tiny, common)
	large := set(set(set(with(often, bulky), "writes", "100"), "mix", "groups"), "group", "16")
	var all []variant
	for _, p := range []faults.Plan{s.plan, quick, racy(quick.WithSteps(nil)), tiny, often, large} {
		all = append(all, func(int) faults.Plan { return p })
	}
	if crashes := s.crashes(); len(crashes) > 0 {
		for i, p := range []faults.Plan{quick, often, large, quick, often, large} {
			all = append(all, func(n int) faults.Plan { return p.WithSteps(crashes[(2*n+i/3)%len(crashes):][:1:1]) })
		}
	}
	return all
}

// with is the plan with other settings of the engine.
func with(p faults.Plan, config []faults.KV) faults.Plan {
	for _, kv := range config {
		p.Config = changed(p.Config, kv.Key, kv.Value)
	}
	return p
}

// racy is the plan with a schedule that finds races more often than uniform
// choices do.
func racy(p faults.Plan) faults.Plan {
	p = scheduled(p, sim.Priorities.String())
	p.Config = append(p.Config, faults.KV{Key: "sched.changes", Value: "2"}, faults.KV{Key: "sched.horizon", Value: "10000"})
	return p
}

// tidy looks for a seed with which as many operations are enough without leaving
// any out, which reads better.
func (s *search) tidy() {
	z := s.size()
	if z.Clients == 0 || z.Operations%z.Clients != 0 || textOf(set(s.plan, "only", "")) == textOf(s.plan) {
		return
	}
	for n := range uint64(rolls) {
		p := operating(s.plan, z.Clients, z.Operations)
		p.Seed += n
		if m := s.fails(p); m != nil {
			s.take(p, m)
			s.polish()
			return
		}
	}
}

// crashes are power-offs of machines with disks and kills of their processes at
// the first few times of each mark, rare marks first.
func (s *search) crashes() (all []faults.Step) {
	var actions []faults.Action
	for _, d := range s.sc.Space.Names.Disks {
		if off := (faults.PowerOff{Machine: d.Machine}); !slices.Contains(actions, faults.Action(off)) {
			actions = append(actions, off)
		}
	}
	for _, h := range s.sc.Space.Markers {
		actions = append(actions, faults.Kill{Host: h})
	}
	if own := slices.DeleteFunc(slices.Clone(actions), func(a faults.Action) bool {
		return !slices.ContainsFunc(s.plan.Steps, func(step faults.Step) bool { return step.Action == a })
	}); len(own) > 0 {
		actions = own
	}
	reached := s.best.Marks
	if len(reached) == 0 { // an engine without marks
		reached = map[string]uint64{sim.MarkIOWrite: 4, sim.MarkIOSync: 4}
	}
	marks := slices.SortedFunc(maps.Keys(reached), func(a, b string) int {
		return cmp.Or(cmp.Compare(reached[a], reached[b]), strings.Compare(a, b))
	})
	for count := uint64(1); count <= 4; count++ {
		for _, mark := range marks {
			for _, a := range actions {
				if count <= reached[mark] {
					all = append(all, faults.Step{Trigger: faults.OnMark(count, mark, ""), For: time.Millisecond, Action: a})
				}
			}
		}
	}
	return all
}
