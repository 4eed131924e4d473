package planted

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
	"tornpage/faults/zoo"
)

// rangeOf is the first seed of a trial. Ranges are wider than any budget.
func rangeOf(trial int) uint64 { return 1_000_000 * uint64(trial+1) }

// hunter runs the hunts of one bug, one seed after the other.
type hunter struct {
	with, without process
	survey        *survey
	strategy      search.Strategy // of blind trials; nil: the default
	cpu           time.Duration   // budget of a trial; 0: none
	anyFailure    bool            // see Scoring
}

// newHunter makes a hunter from the program with the bug and the one without.
// Close ends their processes.
func newHunter(with, without Program) *hunter {
	return &hunter{with: process{program: with}, without: process{program: without}, survey: &survey{}}
}

// use takes another program with a bug.
func (h *hunter) use(with Program) {
	if h.with.program != with {
		h.with.end()
		h.with.program = with
	}
}

// Close ends the processes.
func (h *hunter) Close() {
	h.with.end()
	h.without.end()
}

// Trial runs seeds from the first on until a check catches the bug or its
// budget is spent. A bug without hints is hunted blind.
func (h *hunter) Trial(ctx context.Context, b zoo.Bug, first uint64) (zoo.Trial, error) {
	t := zoo.Trial{Apart: map[zoo.Kind]int{}, Found: zoo.Sighting{Kind: zoo.Green}}
	run, err := h.runner(ctx, b)
	if err != nil {
		return t, err
	}
	for t.Seeds < b.Seeds {
		s, a, err := run(first + t.Seeds)
		if err != nil {
			return t, err
		}
		t.Seeds++
		if b.RanEdit(a.Probes) {
			t.Reached++
		}
		if t.CPU += a.CPU; h.anyFailure && isFailure(s.Kind) { // a hang may take longer than the budget
			t.Found = s
			break
		} else if h.cpu > 0 && t.CPU > h.cpu {
			break
		}
		switch s.Kind {
		case zoo.Green:
		case zoo.Caught:
			t.Found = s
			return t, nil
		case zoo.Tainted:
			t.Control = s.What + "\n" + s.Plan
			fallthrough
		default:
			t.Apart[s.Kind]++
		}
	}
	return t, nil
}

// runner returns a function that draws and runs the plan of a seed: by the bug's
// hints if it has any, and otherwise as a plain hunt of a picked scenario would.
func (h *hunter) runner(ctx context.Context, b zoo.Bug) (func(seed uint64) (zoo.Sighting, answer, error), error) {
	if len(b.Hunts) > 0 {
		return func(seed uint64) (zoo.Sighting, answer, error) {
			p, err := b.Plan(seed, drawPlan)
			if err != nil {
				return zoo.Sighting{}, answer{}, fmt.Errorf("bug %s: %w", b.Name, err)
			}
			return h.compare(ctx, p, order{})
		}, nil
	}
	probed := &h.without
	if h.with.program.Path != h.without.program.Path { // of BuildEdit
		probed = &h.with
	}
	samples, err := h.survey.take(ctx, probed)
	picker, strategy := newPicker(b, samples), h.strategy
	if _, ok := strategy.(*search.Windows); ok || strategy == nil {
		strategy = &search.Windows{} // it must survey the runs with this bug
	}
	windows, _ := strategy.(*search.Windows)
	var first uint64
	return func(seed uint64) (zoo.Sighting, answer, error) {
		// Each scenario takes consecutive seeds from the start of a block, as its own hunt would.
		first = cmp.Or(first, seed/search.BlockSeeds*search.BlockSeeds+1)
		c := picker.next()
		seed = first + c.seedOffset + c.runs - 1
		o := order{Protocol: windows != nil && windows.Surveys(seed)}
		s, a, err := h.compare(ctx, strategy.Plan(c.scenario.Harness(), seed), o)
		if o.Protocol {
			windows.Observe(c.scenario.Harness(), seed, a.Protocol)
		}
		picker.record(c, a.Events, a.Probes)
		return s, a, err
	}, err
}

// compare runs a plan with the bug and, if a check fails, without it (rule Z5).
func (h *hunter) compare(ctx context.Context, p faults.Plan, o order) (zoo.Sighting, answer, error) {
	if h.anyFailure {
		return h.compareAny(ctx, p, o)
	}
	s, a, err := h.with.sight(ctx, p, o)
	if err != nil || s.Kind != zoo.Caught {
		return s, a, err
	}
	plain, _, err := h.without.sight(ctx, p, order{})
	if err == nil && plain.Kind != zoo.Green {
		s.Kind, s.What = zoo.Tainted, plain.What
	}
	return s, a, err
}

// Shrink looks for the smallest plan that fails as the one that caught a bug
// did, and that is green without the bug. nil: there is none.
func (h *hunter) Shrink(ctx context.Context, s zoo.Sighting) (*zoo.Small, error) {
	p, err := faults.Parse("found", s.Plan)
	if err != nil {
		return nil, err
	}
	a, died, err := h.with.ask(ctx, p, order{Shrink: true})
	if err != nil || died != zoo.Green || a.Small == nil {
		return nil, err
	}
	if p, err = faults.Parse("shrunk", a.Small.Plan); err != nil {
		return nil, err
	}
	plain, _, err := h.without.sight(ctx, p, order{})
	if err != nil || plain.Kind != zoo.Green {
		return nil, err
	}
	return a.Small, nil
}

// drawPlan is the plan that a scenario draws from a seed.
func drawPlan(scenario string, seed uint64) (faults.Plan, error) {
	sc, err := experiments.Find(scenario)
	if err != nil {
		return faults.Plan{}, err
	}
	return sc.Plan(seed), nil
}

// sight runs a plan and says what became of it.
func (p *process) sight(ctx context.Context, plan faults.Plan, o order) (zoo.Sighting, answer, error) {
	a, died, err := p.ask(ctx, plan, o)
	if err != nil {
		return zoo.Sighting{}, a, err
	}
	s := a.sighting()
	if died != zoo.Green {
		s.Kind = died
	}
	s.Seed, s.Steps, s.Hash = plan.Seed, len(plan.Steps), a.Hash
	if s.Kind != zoo.Green {
		s.Plan = faults.Print(plan)
	}
	return s, a, nil
}

// sighting is rule Z4.
func (a answer) sighting() zoo.Sighting {
	switch {
	case a.Rule:
		return zoo.Sighting{Kind: zoo.Assert, What: a.Failure}
	case a.Failure != "":
		return zoo.Sighting{Kind: zoo.Panic, What: a.Failure}
	case a.Endless:
		return zoo.Sighting{Kind: zoo.Hang, What: fmt.Sprintf("%d events", a.Events)}
	}
	s := zoo.Sighting{Kind: zoo.Green}
	for _, v := range a.Verdicts {
		if v.Result == checkers.Broken {
			s.Checks = append(s.Checks, v.Check)
			if s.Kind != zoo.Caught {
				s.Kind, s.What = zoo.Caught, v.String()
			}
		} else if s.Kind == zoo.Green {
			s.Kind, s.What = zoo.Unsure, v.String()
		}
	}
	return s
}
