package driver

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
)

// slowNearbyEvents bounds the schedules near one plan of real processes.
const slowNearbyEvents = 200_000

// nearby returns the search around a plan, in which known failures do not count. -tornpage.nearby replaces its limits.
func (d *Driver) nearby() search.Nearby {
	n := search.Nearby{Scenario: d.sc, Runs: max(0, d.opt.nearby), TooSlow: d.tooSlowToRerun, Generalize: d.cfg.Generalize}
	if d.cfg.RealProcesses {
		n.Events = slowNearbyEvents
	}
	n.Each = func(p faults.Plan, r *search.Row) bool {
		d.progressed.Store(true)
		return d.unknownFailure(outcome{p, r.Verdict, r.Hash}) != nil
	}
	return n
}

// measureRate estimates how often the schedules near a failed run fail too.
func (d *Driver) measureRate(m *run.Traced) (rate search.FailureRate) {
	d.t.Helper()
	if d.opt.nearby == 0 {
		return rate
	}
	ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(d.opt.reportTime/4, math.MaxInt64))
	defer cancel()
	d.guard(func() (err error) {
		if rate, err = d.nearby().MeasureRate(ctx, m); ctx.Err() != nil {
			return nil
		}
		return err
	})
	return rate
}

// confirmPass is called when the plan in a file has passed. It reports whether nearby schedules pass too, if it needs those.
func (d *Driver) confirmPass(m *run.Traced, alternatives []faults.Plan, file string, isLost bool) bool {
	d.t.Helper()
	saved, err := search.SavedRate(m.Plan.Comment)
	if err != nil {
		d.t.Fatalf("simtest: %s: %v; fix the plan or delete it", file, err)
	}
	if !d.needsNearby(m) {
		return true
	}
	if failed := d.firstFailure(alternatives); failed != nil {
		d.explainNearby(failed.plan, failed.hash, file, file+" passes, but fails with a fault at another call")
		return false
	}

	neverFailed := saved.Runs > 0 && saved.Failed == 0
	if neverFailed && !isLost && d.opt.nearby == automatic {
		Notify(d.t, fmt.Sprintf("warning: %s passes; nearby schedules %v when saved, so they cannot confirm a fix and did not run", file, saved))
		return true
	}

	var now search.NearbyResult
	d.guard(func() (err error) {
		now, err = d.nearby().Confirm(context.Background(), m)
		return err
	})
	summary := fmt.Sprintf("%s passes, and nearby schedules %v", file, now)
	if now.Example != nil {
		d.explainNearby(now.ExamplePlan, now.Example.Hash, file, summary)
		return false
	}

	if isLost {
		Notify(d.t, "warning: "+summary+"; if a fix has removed its statement, you can delete the plan; otherwise search again with -tornpage.for=5m")
		return true
	}
	if now.TooFew() && !neverFailed {
		Notify(d.t, summary+"; WARNING, that is too few to show that the bug is fixed: run more with -tornpage.nearby")
		return true
	}
	d.t.Logf("%s", summary)
	return true
}

// firstFailure runs plans until one has a failure that is not known, or they have used slowNearbyEvents.
func (d *Driver) firstFailure(plans []faults.Plan) (failed *outcome) {
	d.t.Helper()
	d.guard(func() error {
		for events := uint64(0); len(plans) > 0 && failed == nil && events < slowNearbyEvents; plans = plans[1:] {
			// A fault that has moved may overlap another one, beyond what the servers claim to survive.
			p := plans[0]
			if tolerated, _ := faults.Within(p, d.sc.Budget.ForPlan(p, d.sc.Space.Profile)); !tolerated {
				continue
			}
			m, err := d.sc.Trace(p, run.Options{})
			if err != nil {
				return err
			}
			d.progressed.Store(true)
			events += m.Events
			failed = d.unknownFailure(outcome{p, m.Worst(), m.Hash})
		}
		return nil
	})
	return failed
}

// warnOfUnmetDelays names the delays of a passing plan that held no goroutine. A plan that
// was saved for a failure gets no warning, because its nearby schedules repeat the delays.
func (d *Driver) warnOfUnmetDelays(m *run.Traced) {
	d.t.Helper()
	if search.IsInconclusive(m) {
		return
	}
	for _, i := range m.Unfired {
		if delay, ok := m.Plan.Steps[i].Action.(faults.StatementDelay); ok {
			d.t.Logf("warning: step %d (%v) had no effect: no statement starts at that place, or no goroutine reached it before the faults ended", i+1, delay)
		}
	}
}

func (d *Driver) needsNearby(m *run.Traced) bool {
	if d.opt.nearby != automatic {
		return d.opt.nearby > 0
	}

	_, isBenchmark := d.t.(*testing.B)
	wantsOneRun := isBenchmark || len(newBreakpoints(d.cfg.Breakpoints).pending) > 0

	// A nearby schedule has other faults or more operations, for which a test's own limits need not hold.
	expected, _, _ := run.ExpectedOf(m.Plan)
	return !wantsOneRun && expected.Check != run.ConditionCheck && search.IsInconclusive(m)
}

// explainNearby fails the test with a schedule near the plan in a file. It saves that schedule in a
// subfolder, so that the committed plan stays as it is and failed attempts at a fix add no regression tests.
func (d *Driver) explainNearby(p faults.Plan, hash uint64, file, summary string) {
	d.t.Helper()
	m := d.rerun(p, hash)
	if m == nil {
		return
	}

	name := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	file, _ = d.savePlan(filepath.Join("nearby", name), d.planText(m))
	d.explain(failedRun{Traced: m, file: file, nearby: summary})
}
