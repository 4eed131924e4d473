package planted

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"tornpage/experiments"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/faults/zoo"
)

// survey records which code each scenario runs and at what cost. It is taken
// once, with one short run of every scenario, and shared by all trials.
type survey struct {
	once    sync.Once
	samples []sample
	err     error
}

type sample struct {
	scenario experiments.Scenario
	events   uint64
	probes   []string
}

// surveyEvents bounds a run of the survey.
const surveyEvents = 300_000

// surveyPlan is a scenario at its first sizes, without faults. Like every run it
// ends with a power cut and a recovery.
func surveyPlan(sc experiments.Scenario) faults.Plan {
	first := func(dims []faults.Dim) (kvs []faults.KV) {
		for _, d := range dims {
			kvs = append(kvs, faults.KV{Key: d.Key, Value: d.Values[0]})
		}
		return kvs
	}
	params := faults.WithValues(first(sc.Space.Params), faults.KV{Key: "ops", Value: "80"}, faults.KV{Key: "think", Value: "10ms"})
	return faults.Plan{Scenario: sc.Name, Params: params, Config: first(sc.Space.Config), Seed: 1}
}

func (s *survey) take(ctx context.Context, p *process) ([]sample, error) {
	s.once.Do(func() {
		for _, sc := range append(experiments.Scenarios(), experiments.WrappedScenarios()...) {
			if strings.HasPrefix(sc.Name, "demo/") { // its plan is fixed
				continue
			}
			a, died, err := p.ask(ctx, surveyPlan(sc), order{MaxEvents: surveyEvents})
			if s.err = err; err != nil || died != zoo.Green {
				s.samples = []sample{{scenario: sc, events: surveyEvents}} // it does run the bug
				return
			}
			s.samples = append(s.samples, sample{sc, a.Events, a.Probes})
		}
	})
	return s.samples, s.err
}

// picker chooses the scenario for each seed of a blind trial, among those that
// run the edited package. It knows nothing about the bug but where the edit is,
// and does not depend on real time.
type picker struct {
	bug        zoo.Bug
	candidates []*candidate
}

type candidate struct {
	sample
	runs, credit uint64 // the survey's run included
	spent        uint64 // events
	seedOffset   uint64
}

// seedsPerScenario keeps the scenarios' seeds apart. One seed draws the same settings in every
// scenario, so a short trial would otherwise try only a few of them, again and again.
const seedsPerScenario = 32 * search.BlockSeeds

// credits is what the survey's run is worth, by how close it came to the edit.
// Later runs count only if they reach an edited function.
var credits = [...]uint64{zoo.ReachedNothing: 1, zoo.ReachedPackage: 4, zoo.ReachedFile: 16, zoo.ReachedFunction: 64}

func newPicker(b zoo.Bug, samples []sample) *picker {
	reaches := func(s sample) bool { return b.Reach(s.probes) != zoo.ReachedNothing }
	redundant := func(s sample) bool { // a wrapper that comes no closer to the edit than its inner design
		_, inner, _ := strings.Cut(s.scenario.Design().Name, "-")
		return slices.ContainsFunc(samples, func(o sample) bool {
			return inner != "" && o.scenario.Design().Name == inner && o.scenario.Workload().Name == s.scenario.Workload().Name && b.Reach(o.probes) >= b.Reach(s.probes)
		})
	}
	p, some := &picker{bug: b}, slices.ContainsFunc(samples, reaches)
	for i, s := range samples {
		if (!some || reaches(s)) && !redundant(s) {
			p.candidates = append(p.candidates, &candidate{sample: s, runs: 1, credit: credits[b.Reach(s.probes)], seedOffset: uint64(i) * seedsPerScenario})
		}
	}
	return p
}

func (p *picker) record(c *candidate, events uint64, probes []string) {
	c.runs++
	c.spent += events
	if p.bug.Reach(probes) == zoo.ReachedFunction {
		c.credit += credits[zoo.ReachedFunction]
	}
}

// next returns the candidate that is furthest behind its share of the events. A
// share is proportional to the workload's weight, to the mean credit, and to
// 1/(r(r+1)) for the design of rank r by cost. So the cheapest design that runs
// the code keeps half of the budget however many designs there are. Shared code has
// paths that only replicas or failovers take, so the cheapest design with each ranks second at worst.
// A wrapper sees little of the design behind it but its failovers, so each one that has them ranks first.
func (p *picker) next() (best *candidate) {
	cost := func(c *candidate) uint64 { return c.events * c.runs / c.credit }
	slices.SortStableFunc(p.candidates, func(a, b *candidate) int { return cmp.Compare(cost(a), cost(b)) })
	ranks, replicated, failsOver, least := map[string]uint64{}, map[string]bool{}, map[string]bool{}, uint64(0)
	for _, c := range p.candidates {
		w := c.scenario.Workload()
		ranks[w.Name]++
		r := ranks[w.Name]
		if !replicated[w.Name] && slices.Contains(c.scenario.Space.Hosts, "replica") {
			r, replicated[w.Name] = min(r, 2), true
		}
		if slices.ContainsFunc(c.scenario.Space.Profile.Roles, func(r faults.Role) bool { return r.Leader && len(r.Hosts) > 1 }) {
			if strings.Contains(c.scenario.Design().Name, "-") {
				r = 1
			} else if !failsOver[w.Name] {
				r, failsOver[w.Name] = min(r, 2), true
			}
		}
		// A full run is about four times as long as the survey's.
		used := (c.spent + 4*c.events) * r * (r + 1) * c.runs / c.credit / max(1, w.SearchWeight)
		if best == nil || used < least {
			best, least = c, used
		}
	}
	return best
}
