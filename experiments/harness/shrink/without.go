package shrink

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
)

// fewClients is the most clients that each get a counterfactual.
const fewClients = 6

// Needed reruns a failing plan without each of some settings and, with ofFaults, without each of its
// faults. It changes nothing else. What the failure needs comes first; see Counterfactual.Decisive.
func Needed(sc run.Scenario, p faults.Plan, settings []string, ofFaults bool, opt Options) ([]run.Counterfactual, error) {
	s, done := newSearch(sc, p, opt)
	defer done()
	if err := s.begin(p); err != nil {
		return nil, err
	}

	changes := s.withoutSettings(settings)
	if ofFaults && !s.tooLargeToExplain() {
		changes = append(changes, s.withoutFaults()...)
	}
	return s.judge(changes), nil
}

// withoutSettings returns the smallest plan without each of some settings.
func (s *search) withoutSettings(settings []string) (all []run.Counterfactual) {
	for _, setting := range settings {
		p, change := s.sc.Undo(s.best.Without(s.plan), setting)
		all = append(all, run.Counterfactual{Change: change, Plan: p, Setting: setting})
	}
	return all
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

// withoutFaults returns the smallest plan without each of its faults, and without torn pages.
func (s *search) withoutFaults() (all []run.Counterfactual) {
	for i, step := range s.plan.Steps {
		if !faults.Disturbs(step.Action) {
			continue
		}
		c := run.Counterfactual{Change: fmt.Sprintf("without step %d (%v)", i+1, step.Action), Plan: s.best.Without(s.plan, i+1), Step: i + 1, Idle: s.idle(i)}
		if c.Idle {
			c.Change += ", which affected no disk call or message"
		} else if p, ok := s.prolonged(i); ok {
			if o := s.finalReruns().Outcome(p); o != nil && s.reruns.Failure(true).Share(o) > 0 {
				c.Change, c.Plan = c.Change+" and with an earlier fault lasting longer", p
			}
		}
		all = append(all, c)
	}
	if s.best.ToreAnyFile() && s.best.FollowsPolicy {
		p := with(s.plan, []faults.KV{{Key: setting.SkipDamagedKey, Value: "on"}})
		all = append(all, run.Counterfactual{Change: "with SkipDamaged in the policy (" + setting.SkipDamagedKey + "=on)", Plan: p})
	}
	if s.best.ToreAnyFile() {
		p := s.plan
		p.Config = changed(p.Config, "disk.sector", "8192")
		p.Config = changed(p.Config, "disk.standby.sector", "")
		p.Config = changed(p.Config, setting.TornWritesKey, "off")

		// This is a diagnosis and not a remedy: on Linux, a kill tears pages whatever the sectors are.
		all = append(all, run.Counterfactual{Change: "if no page could tear (disk.sector=8192 " + setting.TornWritesKey + "=off)", Plan: p, PreventsTears: true})
	}
	return all
}

// without runs the smallest plan without each of its faults and settings, and without what each of several clients does.
func (s *search) without() []run.Counterfactual {
	risky, settings := s.sc.Suspects(s.plan)
	others := s.withoutSettings(settings)

	l := loadOf(s.plan)
	for client := 1; client <= l.clients && s.size().Clients > 1 && s.size().Clients <= fewClients; client++ {
		rest := slices.DeleteFunc(slices.Clone(l.ops), func(o op) bool { return o.client == client })
		if len(rest) < len(l.ops) {
			others = append(others, run.Counterfactual{Change: fmt.Sprintf("without the operations of client %d", client), Plan: s.only(rest)})
		}
	}
	return s.judge(slices.Concat(s.withoutSettings(risky), s.withoutFaults(), others))
}

var errNoTriesLeft = errors.New("no tries are left")

// finalReruns returns the reruns of the smallest plan, which must not change any more.
func (s *search) finalReruns() *rerun.Reruns {
	if s.reruns == nil {
		s.reruns = rerun.New(s.best, s.plan, func(p faults.Plan) (*run.Traced, error) {
			// A long run counts as several tries. Without a time limit, each change still gets its run with the own seed.
			isOwed := p.Seed == s.plan.Seed && s.perTry == 0 && s.tries+1 < s.limit && !s.interrupted()
			if s.left <= 0 && !isOwed {
				return nil, errNoTriesLeft
			}
			return s.carry(p)
		})
	}
	return s.reruns
}

// judge runs some changed plans, and returns those that could be run, with the causes first. A change that makes
// the run pass goes to the paired test. If the failure returns there, that failing run takes its place.
func (s *search) judge(changes []run.Counterfactual) []run.Counterfactual {
	reruns := s.finalReruns()
	changes = slices.DeleteFunc(changes, func(c run.Counterfactual) bool { return reruns.Outcome(c.Plan) == nil })

	risky, _ := s.sc.Suspects(s.plan)
	var causal, incidental []run.Counterfactual
	for _, c := range changes {
		own := reruns.Outcome(c.Plan)
		c.Breach = own.Breach
		postpones := c.Step > 0 && own.Postpones(rerun.FailureOf(s.best))
		onlyStalls := c.Setting != "" && own.OnlyUnavailable && run.LookUpCheck(s.want.Check).Class == run.Data
		c.AvoidsTear = rerun.Fails(own) && !postpones && !onlyStalls && own.AvoidsTear(rerun.FailureOf(s.best))
		failsOtherwise := postpones || onlyStalls || c.AvoidsTear

		if !c.Idle && (failsOtherwise || !rerun.Fails(own)) {
			failure := reruns.Failure(c.Step > 0)
			if c.Setting != "" && !slices.Contains(risky, c.Setting) {
				failure.Seeds = min(failure.Seeds, rerun.FewSeeds)
			}

			switch answer, failing := reruns.Needs(c.Plan, failure); {
			case failsOtherwise:
				c.Averts = answer == rerun.Needed
			case answer == rerun.NotNeeded:
				c.Change, c.Plan, c.Breach = c.Change+" and with another seed", failing.Plan, failing.Breach
			case answer == rerun.Unknown:
				c.Breach = run.Unconfirmed
			}
		}

		if c.Breach.Result == checkers.Holds && !c.Idle {
			causal = append(causal, c)
		} else {
			incidental = append(incidental, c)
		}
	}
	return append(causal, incidental...)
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
