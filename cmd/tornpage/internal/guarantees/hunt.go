package guarantees

import (
	"context"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/bundle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/experiments/harness/story"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// undeclaredEffort multiplies the seeds of a hunt that is expected to find a violation, and that stops when it does.
const undeclaredEffort = 5

// hunt runs seeds for some cells of one row. No two hunts share a cell, so they can run in parallel.
type hunt struct {
	row      *row
	cells    []*cell
	target   scenario.Guarantees // of the cells
	settings []faults.KV         // that every plan has
	declared bool

	firstSeed, seeds uint64
	aimedSeeds       uint64 // see plan
	shrinkTries      int
}

// huntsOf returns one hunt for a row's declared guarantees, and one for each of the others.
func huntsOf(r *row, f *flags) (hunts []*hunt) {
	shared := &hunt{row: r, settings: r.settings, declared: true, firstSeed: f.seed, seeds: f.seeds, shrinkTries: f.tries}
	for _, c := range r.Cells {
		switch {
		case c.Outcome == notApplicable:
		case c.Declared:
			shared.cells, shared.target = append(shared.cells, c), shared.target|c.guarantee
		default:
			settings := faults.WithValues(r.settings, faults.KV{Key: scenario.DemandKey, Value: c.Guarantee})
			hunts = append(hunts, &hunt{row: r, cells: []*cell{c}, target: c.guarantee, settings: settings,
				firstSeed: f.seed, seeds: f.seeds * undeclaredEffort, aimedSeeds: f.seeds, shrinkTries: f.tries})
		}
	}
	if len(shared.cells) > 0 {
		simple, _ := aims(shared.target, r.promise)
		shared.seeds = max(shared.seeds, uint64(len(simple))) // or some guarantee would go untested
		hunts = slices.Insert(hunts, 0, shared)
	}

	for _, h := range hunts {
		// A server that never starts again would otherwise be retried for the whole time limit.
		defaults := []faults.KV{{Key: "restart.stop-loop", Value: "on"}}

		// If the writer may return stale values, a read there could be taken for a lost commit. The final audit still reads every key.
		const durable = scenario.DurableAfterCrash | scenario.DurableAfterFailover | scenario.DurableAfterDiskLoss
		if h.target.Has(durable) && !(r.promise.Declared | h.target).Has(scenario.Linearizable) {
			defaults = append(defaults, faults.KV{Key: "writes", Value: "100"})
		}
		h.settings = faults.WithValues(defaults, h.settings...)
	}
	return hunts
}

// run fills in the hunt's cells. It calls step once for each of its seeds, also for those that it does not need.
func (h *hunt) run(ctx context.Context, step func()) error {
	var reuse sim.Reuse
	defer reuse.Close()
	opt := run.Options{Context: ctx, Checker: &checkers.Checker{}, Reuse: &reuse}

	for seed := h.firstSeed; seed-h.firstSeed < h.seeds; seed++ {
		if slices.ContainsFunc(h.cells, func(c *cell) bool { return c.Outcome != broken }) {
			if err := h.runSeed(ctx, seed, opt); err != nil {
				return fmt.Errorf("%s, seed %d: %w", h.row.Name(), seed, err)
			}
		}
		step()
	}
	return nil
}

func (h *hunt) runSeed(ctx context.Context, seed uint64, opt run.Options) error {
	p, err := h.plan(seed)
	if err != nil {
		return err
	}
	m, err := h.row.scenario.Trace(p, opt)
	if err != nil {
		return err
	}
	if m.Interrupted {
		return ctx.Err()
	}

	for _, c := range h.cells {
		if err := h.record(ctx, c, m); err != nil {
			return err
		}
	}

	// A pass of the cells must not hide a failure that no guarantee describes.
	if h.declared && h.row.Other == nil && !m.Worst().Green() && !h.explains(m) {
		h.row.Other, err = h.shrink(ctx, m, (*run.Traced).Worst)
	}
	return err
}

// explains reports whether a failed run shows in a cell of its row.
func (h *hunt) explains(m *run.Traced) bool {
	if slices.ContainsFunc(h.cells, func(c *cell) bool { return dbrun.Judge(m, c.guarantee).Result == checkers.Broken }) {
		return true
	}

	// A design that promises no durability may refuse a torn page. Runs accept its lost commits, but still fail for that.
	// Without images, vacuum or the audit may be the first to meet that same page.
	check := m.Worst().Check
	isRefusal := check == "progress" || check == "integrity" && m.Group().Cause == run.TornPageCause
	return !h.target.Has(scenario.DurableAfterCrash) && m.Torn > 0 && isRefusal
}

// record adds what one run shows about a cell.
func (h *hunt) record(ctx context.Context, c *cell, m *run.Traced) (err error) {
	v := dbrun.Judge(m, c.guarantee)
	failure := broken
	if v.Evidence.Anomaly == scenario.Stalls {
		failure = stalls // the hunt goes on, because another run may lose data
	}

	switch judged := v.Evidence.Judged; {
	case c.Outcome == broken:
	case v.Result == checkers.Broken && c.Outcome != failure:
		c.Outcome = failure
		c.Violation, err = h.shrink(ctx, m, func(m *run.Traced) checkers.Verdict { return dbrun.Judge(m, c.guarantee) })
	case c.Outcome == stalls:
	case v.Result == checkers.Holds && judged != nil && judged.Count > 0:
		c.Runs, c.Judged, c.Unit = c.Runs+1, c.Judged+judged.Count, judged.Unit
		if c.Outcome = unbroken; c.Declared {
			c.Outcome = held
		}
	}
	return err
}

// shrink makes a failing run small. judge returns the verdict that the result must still fail.
func (h *hunt) shrink(ctx context.Context, failed *run.Traced, judge func(*run.Traced) checkers.Verdict) (*violation, error) {
	// The shrinker preserves the run's worst check, which need not be the one that judge looks at.
	sc, smallest := h.row.scenario, failed.Plan
	opt := shrink.Options{Tries: max(1, h.shrinkTries), Keep: keysOf(h.settings), Context: ctx}
	opt.Found = func(m *run.Traced) {
		if !judge(m).Green() {
			smallest = m.Plan
		}
	}

	b, m, err := bundle.Smallest(sc.Harness(), failed.Plan, opt)
	if err == nil && judge(m).Green() {
		if b, m, err = bundle.Record(sc.Harness(), smallest); err == nil {
			err = b.Tell(sc.Harness(), story.More{})
		}
	}
	if err != nil {
		return nil, err
	}

	verdict := judge(m)
	v := &violation{Check: verdict.Check, What: verdict.What, plan: faults.Print(m.Expecting()), story: b.Page("")}
	if v.story != nil {
		for _, told := range append(v.story.Others, v.story.Verdict) {
			if told.Check == v.Check {
				v.What = told.What
			}
		}
	}
	return v, nil
}
