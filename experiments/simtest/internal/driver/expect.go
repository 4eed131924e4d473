package driver

import (
	"cmp"
	"context"
	"math"
	"regexp"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/harness/story"
)

// expectSeeds is how many seeds ExpectFailure tries unless a flag asks for more.
const expectSeeds = 1000

// ExpectFailure returns the first failure that matches a pattern, and fails the test if there is none.
func (d *Driver) ExpectFailure(pattern string) Failure {
	d.t.Helper()
	want, err := regexp.Compile(pattern)
	if err != nil {
		d.t.Fatalf("simtest: ExpectFailure: %v", err)
	}
	d.prepareSurvey()
	d.warnOfFlags("ExpectFailure", "for", "shrink", "nearby")
	if d.opt.seeds < expectSeeds {
		d.warnOfFlags("ExpectFailure below 1,000 seeds", "seeds")
	}
	if d.opt.seeds == anySeeds || d.opt.seeds < expectSeeds {
		d.opt.seeds = expectSeeds
	}
	fixed, err := d.newFixedPlans()
	if err != nil {
		d.t.Fatalf("simtest: %v", err)
	}
	var others Totals
	rounds := []options{d.opt, {first: 1, seeds: uint64(len(fixed)), strategies: []search.Strategy{d.adapt(fixed)}}}
	for _, opt := range rounds {
		var found Failure
		var row *search.Row
		d.survey(context.Background(), opt, func(strategy search.Strategy, seed uint64, r *search.Row) bool {
			f := Failure{seed, strategy.Name(), r.Verdict}
			if f.Verdict.Result == checkers.Broken && d.matches(want, r.Ran(), f.Verdict) {
				found, row = f, r
				return false
			}
			others.add(f)
			return true
		})
		if row != nil {
			if m := d.rerun(row.Ran(), row.Hash); m != nil {
				d.logExpected(expectedRun{found, m, d.testCommand()})
			}
			return found
		}
	}
	d.t.Fatalf("simtest: no failure matches %q in %d seeds; if the bug is fixed, call Run instead\n%v", pattern, d.opt.seeds, others)
	return Failure{}
}

// expectedRun is a failure that the test has asked for.
type expectedRun struct {
	Failure
	traced *run.Traced
	replay string // a command
}

// logExpected explains an expected failure, and writes its report if -tornpage.report asks for one.
func (d *Driver) logExpected(e expectedRun) {
	d.t.Helper()
	told, lines := d.narrate(e.traced, story.More{NoReruns: true, Replay: e.replay}, false)
	lines = append(lines, "  replay: "+e.replay)
	if report := d.report(failedRun{Traced: e.traced}, told); report != "" {
		lines = append(lines, "  report: "+report)
	}
	d.t.Logf("failed as expected at seed %d (%s):\n%s", e.Seed, e.Strategy, strings.Join(lines, "\n"))
	d.openShell(e.traced.Plan)
}

// checkSeeds is how many seeds expectChecks tries without a flag.
const checkSeeds = 200

// expectChecks runs seeds until each expected check has broken. Saved plans do not run, and none is saved.
func (d *Driver) expectChecks() {
	d.t.Helper()
	d.warnOfFlags("a test with Expect", "shrink", "nearby")
	if d.opt.plan != "" {
		d.usePlan(d.namedPlan())
	}
	if d.opt.plan != "" && !d.opt.reseeds {
		d.opt.seeds = 1
	}
	if d.opt.seeds == anySeeds {
		d.opt.seeds = checkSeeds
		if d.opt.limit > 0 {
			d.opt.seeds = math.MaxInt32
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(d.opt.limit, math.MaxInt64))
	defer cancel()

	missing := slices.Clone(d.cfg.Expected)
	var all Totals
	var found []expectedRun
	var violation *run.Traced // of the test's own condition
	d.survey(ctx, d.opt, func(strategy search.Strategy, seed uint64, r *search.Row) bool {
		all.add(Failure{seed, strategy.Name(), r.Verdict})
		if r.Verdict.Green() {
			return true
		}

		// A row has only the worst verdict.
		m, err := d.sc.Trace(r.Ran(), run.Options{})
		if err != nil {
			return true
		}
		if hasBroken(m, run.ConditionCheck) && !slices.Contains(d.cfg.Expected, run.ConditionCheck) {
			violation = m
			return false
		}

		before := len(missing)
		missing = slices.DeleteFunc(missing, func(check string) bool { return hasBroken(m, check) })
		if len(missing) < before {
			found = append(found, expectedRun{Failure{seed, strategy.Name(), r.Verdict}, m, d.seedLine(strategy, seed)})
		}
		return len(missing) > 0
	})

	switch {
	case violation != nil:
		d.t.Errorf("seed %d: %v", violation.Plan.Seed, violation.Verdicts[len(violation.Verdicts)-1])
	case len(missing) > 0:
		d.stepsTookEffect(min(d.opt.seeds, uint64(all.Runs))) // that would be the reason
		d.t.Errorf("no seed broke the check %s; if that is the fix, remove Expect, and otherwise raise -tornpage.seeds\n%v",
			strings.Join(missing, " or "), all)
	case d.stepsTookEffect(min(d.opt.seeds, checkSeeds)):
		for _, expected := range found {
			d.logExpected(expected)
		}
	}
}

// hasBroken reports whether a run has broken a check, whatever else it broke.
func hasBroken(m *run.Traced, check string) bool {
	return slices.ContainsFunc(m.Checks(), func(v checkers.Verdict) bool { return v.Check == check && v.Result == checkers.Broken })
}
