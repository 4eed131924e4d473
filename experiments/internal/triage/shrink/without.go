package shrink

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"

	"tornpage/checkers"
	"tornpage/experiments/internal/run"
	"tornpage/experiments/internal/setting"
	"tornpage/experiments/internal/triage/rerun"
	"tornpage/faults"
)

// fewClients is the most clients that each get a counterfactual.
const fewClients = 6

// NeededFaults reruns a failing plan without each of its faults, and changes nothing
// else. The faults that the failure needs come first; see Counterfactual.Decisive.
func NeededFaults(sc run.Scenario, p faults.Plan, opt Options) ([]run.Counterfactual, error) {
	s, done := newSearch(sc, p, opt)
	defer done()
	if err := s.begin(p); err != nil {
		return nil, err
	}
	if s.tooLargeToExplain() {
		return nil, nil
	}
	all := s.withoutFaults()
	s.rank(all)
	return all, nil
}

// tooLargeToExplain reports whether the time is too short to tell which faults are causes, and which only shift the schedule.
func (s *search) tooLargeToExplain() bool { return s.perTry > 0 && s.size().Faults > manyFaults }

// prolonged returns the plan without step i, in which the fault that then ends last
// takes until step i would have ended. Crashed processes stay down until the last
// fault ends, so a step may be needed for its duration alone. It returns false if
// step i does not end last, or no other fault can last longer.
func (s *search) prolonged(i int) (faults.Plan, bool) {
	p := s.best.Without(s.plan, i+1)
	before, ok := s.plan.QuietAt()
	after, _ := p.QuietAt()
	last := slices.IndexFunc(p.Steps, func(step faults.Step) bool {
		return step.Trigger.Kind == faults.AtTime && step.For > 0 && step.Trigger.Time+step.For == after
	})
	if !ok || after >= before || last < 0 {
		return p, false
	}
	p.Steps[last].For += before - after
	return p, true
}

// idle reports whether step i affected nothing in the run of the smallest plan.
func (s *search) idle(i int) bool { return i < len(s.best.Effects) && s.best.Effects[i].Hits == 0 }

// isPostponed reports whether a rerun fails only after the final power cut, although the smallest plan fails
// before it. That cut can stand in for almost any crash, but it did not cause what happened earlier.
func (s *search) isPostponed(rerun failure) bool { return rerun.isLate && !failureOf(s.best).isLate }

// withoutFaults runs the smallest plan without each of its faults, and without torn
// pages. It counts a long run as one try, so that no fault is left out.
func (s *search) withoutFaults() (all []run.Counterfactual) {
	add := func(c run.Counterfactual) {
		if s.tries+1 >= s.limit || s.interrupted() || s.perTry > 0 && s.left <= 0 {
			return
		}
		if m, err := s.carry(c.Plan); err == nil {
			c.Breach, c.Postpones = m.Breach(), c.Step > 0 && !c.Idle && s.isPostponed(failureOf(m))
			all = append(all, c)
		}
	}
	for i, step := range s.plan.Steps {
		if !faults.Disturbs(step.Action) {
			continue
		}
		c := run.Counterfactual{Change: fmt.Sprintf("without step %d (%v)", i+1, step.Action), Plan: s.best.Without(s.plan, i+1), Step: i + 1, Idle: s.idle(i)}
		if c.Idle {
			c.Change += ", which affected no disk call or message"
		}
		if p, ok := s.prolonged(i); ok && !c.Idle && s.left > 0 {
			if m, err := s.carry(p); err == nil && failureOf(m).same(s.want) && !s.isPostponed(failureOf(m)) {
				c.Change, c.Plan, c.Breach = c.Change+" and with an earlier fault lasting longer", p, m.Breach()
				all = append(all, c)
				continue
			}
		}
		add(c)
	}
	if s.best.ToreAnyFile() {
		p := s.plan
		p.Config = changed(p.Config, "disk.sector", "8192")
		p.Config = changed(p.Config, "disk.standby.sector", "")
		if faults.NewValues("", p.Config).Bool(setting.TornWritesKey, false) {
			p.Config = changed(p.Config, setting.TornWritesKey, "")
		}

		// This is a diagnosis and not a remedy: on Linux, a kill tears pages whatever the sectors are.
		add(run.Counterfactual{Change: "if no page could tear (disk.sector=8192 " + setting.TornWritesKey + "=off)", Plan: p})
	}
	return all
}

// without runs the smallest plan without each of its faults, with each setting
// as it should be, and without what each of several clients does.
func (s *search) without() (all []run.Counterfactual) {
	ofFaults := s.withoutFaults()
	unsafe := corrections(s.sc, s.plan)
	all = append(s.rerun(unsafe), ofFaults...)

	var others []run.Counterfactual
	for _, kv := range s.plan.Config {
		_, safeguard := faults.Lookup(safeguards, kv.Key)
		tried := slices.ContainsFunc(unsafe, func(c run.Counterfactual) bool { return c.Unsafe == kv })
		if !safeguard && !tried && kv.Key != demandKey && !slices.Contains(sizing, kv.Key) {
			others = append(others, withoutSetting(s.plan, kv))
		}
	}

	l := loadOf(s.plan)
	for client := 1; client <= l.clients && s.size().Clients > 1 && s.size().Clients <= fewClients; client++ {
		rest := slices.DeleteFunc(slices.Clone(l.ops), func(o op) bool { return o.client == client })
		if len(rest) < len(l.ops) {
			others = append(others, run.Counterfactual{Change: fmt.Sprintf("without the operations of client %d", client), Plan: s.only(rest)})
		}
	}
	return append(all, s.rerun(others)...)
}

// outcome is what the search keeps of a rerun with another seed.
type outcome struct {
	failure
	plan faults.Plan
}

var errNoTriesLeft = errors.New("no tries are left")

// rank sorts causes before incidental changes. A change that makes the run pass
// is tried with other seeds; if the failure returns, it only shifted timing, and
// that failing run takes its place.
func (s *search) rank(all []run.Counterfactual) {
	reruns := rerun.New(s.best, s.plan, s.left, func(p faults.Plan) (outcome, error) {
		if s.left <= 0 { // a long run counts as several tries
			return outcome{}, errNoTriesLeft
		}
		m, err := s.carry(p)
		if err != nil {
			return outcome{}, err
		}
		return outcome{failureOf(m), p}, nil
	})

	passes := func(c run.Counterfactual) bool { return c.Breach.Result == checkers.Holds && !c.Idle }
	seedsForSettings := sync.OnceValue(func() int { return s.seedsToRecur(reruns) })
	for i := range all {
		c, seeds := &all[i], rerun.ForFailures
		if !passes(*c) && !c.Postpones {
			continue
		}
		if c.Unsafe.Key != "" {
			seeds.Most = seedsForSettings()
		}

		persists := s.failsAlike(c.Unsafe.Key != "")
		if c.Step > 0 {
			persists = s.failsNoLater
		}
		switch answer, failing := reruns.StaysAway(c.Plan, seeds, persists); {
		case c.Postpones:
			c.Postpones = answer == rerun.Needed
		case answer == rerun.NotNeeded:
			c.Change, c.Plan, c.Breach = c.Change+" and with another seed", failing.plan, failing.Breach
		case answer == rerun.Unknown:
			c.Change, c.Breach = c.Change+", with too little time to try other seeds", run.Unconfirmed
		}
	}

	incidental := slices.DeleteFunc(slices.Clone(all), passes)
	causal := slices.DeleteFunc(all, func(c run.Counterfactual) bool { return !passes(c) })
	copy(all[len(causal):], incidental)
}

// failsNoLater reports whether a rerun has the same failure, and does not postpone it. What the final
// power cut brought about reads differently if it comes earlier, so then the same check is enough.
func (s *search) failsNoLater(o *outcome) bool {
	isEarlier := !o.isLate && failureOf(s.best).isLate
	return o.same(s.want) && !s.isPostponed(o.failure) || isEarlier && o.Same(s.want.Breach)
}

var operationKind = regexp.MustCompile(`\b(m?get|m?put|cas)\b`)

// failsAlike returns a test for the reruns that have the same failure. A setting is a cause only if it
// prevents the failure for anyOperation. A fault may be what brought about this particular one.
func (s *search) failsAlike(anyOperation bool) func(*outcome) bool {
	return func(o *outcome) bool {
		got, want := o.failure, s.want
		if anyOperation {
			got.where, want.where = operationKind.ReplaceAllString(got.where, ""), operationKind.ReplaceAllString(want.where, "")
		}
		return got.same(want)
	}
}

// seedsToRecur returns how many other seeds it takes for the failure to recur ten times. A rare
// failure passes fewer seeds by chance, so they would not show that a change prevents it.
func (s *search) seedsToRecur(reruns *rerun.Reruns[outcome]) int {
	const recurrences, most = 10, 6 * rolls
	p, seeds := s.plan, 0
	for failures, reserved := 0, s.left*2/3; failures < recurrences && seeds < most && s.left > reserved; seeds++ {
		p.Seed++
		if o := reruns.Outcome(p); o != nil && s.failsAlike(true)(o) {
			failures++
		}
	}
	return max(seeds, rolls)
}

// maxDistance bounds the search for a seed that passes.
const maxDistance = 50

// neighbour finds the nearest seed with which the smallest plan passes.
func (s *search) neighbour() uint64 {
	p := s.plan
	for d := uint64(1); d <= maxDistance; d++ {
		for _, seed := range []uint64{s.plan.Seed + d, s.plan.Seed - d} {
			if p.Seed = seed; s.left <= 0 || seed == 0 {
				continue
			}
			if m, err := s.carry(p); err == nil && m.Breach().Result == checkers.Holds {
				return seed
			}
		}
	}
	return 0
}
