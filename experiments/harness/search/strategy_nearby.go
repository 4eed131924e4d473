package search

import (
	"slices"
	"strconv"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim/draw"
)

// nearby is the strategy whose plans resemble one saved plan.
//
// Other seeds alone would not do. A shrunk plan has no operation to spare, and its faults
// count writes or events, of which an edited program makes more or fewer.
type nearby struct {
	saved      faults.Plan
	generalize func(faults.Plan) faults.Plan // may be nil
}

func (nearby) Name() string { return "nearby" }
func (nearby) About() string {
	return "a saved plan with other seeds, shifted faults and more operations"
}

// Plan returns variation n, counted from 1.
func (s nearby) Plan(sc run.Scenario, n uint64) faults.Plan {
	p, r := s.saved, draw.New(n, "nearby")
	p.Comment = nil

	shifted := false
	if n%2 == 0 {
		p, shifted = shiftFaults(sc, p, &r)
	}
	// The seed decides the operations, and the bug may need exactly these.
	if keepsSeed := shifted && r.Chance(1, 2); !keepsSeed {
		p.Seed += n
	}
	if r.Chance(1, 2) {
		p = addOperations(sc, p)
	}
	if s.generalize != nil {
		p = s.generalize(p)
	}
	return run.ShrunkFrom(p, s.saved)
}

// shiftFaults moves all faults by a common factor, or each counted trigger by a few occurrences.
// It returns p and false if nothing moves, or if the faults would exceed the scenario's budget.
func shiftFaults(sc run.Scenario, p faults.Plan, r *draw.Stream) (faults.Plan, bool) {
	const maxOffset = 3
	percent, reach := 50+r.N(151), uint64(0)
	if r.Chance(1, 2) {
		percent, reach = 95+r.N(11), maxOffset
	}
	shiftCount := func(n uint64) uint64 { return max((n*percent+50)/100+r.N(2*reach+1), reach+1) - reach }
	shiftTime := func(d time.Duration) time.Duration { return d * time.Duration(percent) / 100 }

	steps, moved := slices.Clone(p.Steps), false
	for i := range steps {
		step := &steps[i]
		switch t := &step.Trigger; t.Kind {
		case faults.AtTime:
			t.Time, step.For = shiftTime(t.Time), shiftTime(step.For)
		case faults.AfterEvent:
			t.Event = shiftCount(t.Event)
		case faults.AfterMark:
			t.Count = shiftCount(t.Count)
		}
		moved = moved || step.Trigger != p.Steps[i].Trigger && faults.Disturbs(step.Action)
	}

	shifted := p.WithSteps(steps)
	if tolerated, _ := faults.Within(shifted, sc.Budget.ForPlan(shifted, sc.Space.Profile)); !moved || !tolerated || sc.CheckPlan(shifted) != nil {
		return p, false
	}
	return shifted, true
}

// addOperations restores the operations that shrinking has left out, and lengthens a short workload.
func addOperations(sc run.Scenario, p faults.Plan) faults.Plan {
	const fewest, most = 12, 100 // the checkers of some contracts cannot decide much longer histories

	longer := p
	longer.Params = slices.DeleteFunc(slices.Clone(p.Params), func(kv faults.KV) bool { return kv.Key == "only" })
	if ops := faults.NewValues("", p.Params).Int("ops", most, 0, 1<<40); ops < most {
		ops = min(max(ops*3/2, fewest), most)
		longer.Params = faults.WithValues(longer.Params, faults.KV{Key: "ops", Value: strconv.FormatInt(ops, 10)})
	}

	if sc.CheckPlan(longer) != nil {
		return p
	}
	return longer
}
