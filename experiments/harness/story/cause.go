package story

import (
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/harness/shrink"
	"tornpage/faults"
	"tornpage/internal/format"
)

// Limits of the reruns that show which faults a failure needs.
const (
	rerunFaults = 8
	rerunEvents = 2_000_000
	stallEvents = 5_000_000 // a stall waits for its time limit, and so gets reruns for its settings up to here
)

// cause is what reruns have shown a failure to need.
type cause struct {
	narrative.Cause
	decisive []int // those of the steps without any one of which the plan passes
	isTear   bool  // the plan passes if no page can tear

	undecided narrative.Cause // the plan's own seed passes without each of these, but too few other seeds fail

	isDeclined bool // the damaged page was torn, and a user's policy had logged no image of it in time
	skipHelps  bool // the run passes with SkipDamaged in that policy
}

// counterfactuals completes the runs of the plan without each of its faults and settings. It makes
// none for a large plan. Those that undo a setting come first, because they name the remedy.
func (w *watch) counterfactuals(known []run.Counterfactual) ([]run.Counterfactual, error) {
	if w.reruns == nil {
		return known, nil
	}

	settings := slices.DeleteFunc(w.reruns.Suspects(), func(setting string) bool {
		return slices.ContainsFunc(known, func(c run.Counterfactual) bool { return c.Setting == setting && c.Breach != run.Unconfirmed })
	})
	count := w.size().Faults
	hasSteps := slices.ContainsFunc(known, func(c run.Counterfactual) bool { return c.Step > 0 || count == 0 })
	isOpen := slices.ContainsFunc(known, func(c run.Counterfactual) bool { return c.Step > 0 && c.Breach == run.Unconfirmed })
	ofFaults := (!hasSteps || isOpen) && count <= rerunFaults && w.first.Events <= rerunEvents
	if len(settings) == 0 && !ofFaults {
		return known, nil
	}

	added, err := shrink.Needed(w.sc, w.plan, settings, ofFaults, shrink.Options{Reruns: w.reruns})
	if err != nil {
		return nil, err
	}

	isReplaced := func(c run.Counterfactual) bool {
		return slices.ContainsFunc(added, func(a run.Counterfactual) bool {
			return a.Change == c.Change || c.Step > 0 && a.Step == c.Step || c.Setting != "" && a.Setting == c.Setting
		})
	}
	return slices.Concat(added, slices.DeleteFunc(slices.Clone(known), isReplaced)), nil
}

// findCause reads the cause from some counterfactuals. If six disks ignore fsync and
// three would suffice, none is needed by itself, so it tests the remaining steps together, and likewise the settings.
func (w *watch) findCause(all []run.Counterfactual) (c cause) {
	c.isDeclined = w.first.FollowsPolicy && w.first.Group().Cause == run.TornPageCause

	var others narrative.Cause
	for _, one := range all {
		skips, _ := faults.Lookup(one.Plan.Config, setting.SkipDamagedKey)
		skipped, _ := faults.Lookup(w.plan.Config, setting.SkipDamagedKey)
		ownSeedPasses := one.Breach.Result == checkers.Holds || one.Breach == run.Unconfirmed
		c.skipHelps = c.skipHelps || skips == "on" && skipped != "on" && ownSeedPasses

		found := &others
		if one.Breach.Result == checkers.Holds || one.Averts {
			found = &c.Cause
		} else if one.Breach == run.Unconfirmed {
			found = &c.undecided
		}

		switch {
		case one.Setting != "":
			found.Settings.Needed = append(found.Settings.Needed, one.Setting)
		case one.Step > 0 && !one.Idle:
			found.Needed = append(found.Needed, one.Step)
		case one.PreventsTears && found == &c.Cause:
			c.isTear = w.first.Torn > 0
		}
		if one.Decisive() {
			c.decisive = append(c.decisive, one.Step)
		}
	}

	if steps := slices.Concat(others.Needed, c.undecided.Needed); w.reruns != nil && 1 < len(steps) && len(steps) <= rerunFaults {
		c.Factors = rerun.Complete(w.reruns, w.reruns.Failure(true), c.Needed, steps, w.reruns.Without)
		if c.IsPartial {
			c.undecided.Needed = steps
		}
	}
	if settings := others.Settings.Needed; w.reruns != nil && c.Settings.Needed == nil && 1 < len(settings) && len(settings) <= rerunFaults {
		failure := w.reruns.Failure(false)
		failure.Seeds = min(failure.Seeds, rerun.FewSeeds)
		c.Settings = rerun.Complete(w.reruns, failure, nil, settings, w.reruns.WithoutSettings)
	}
	return c
}

// describe returns the cause in words, or "" if it has no part.
func (c cause) describe(record *narrative.Record) string {
	parts := record.DescribeCause(narrative.Cause{Factors: c.Factors})
	if c.isDeclined {
		parts = append(parts, "a torn page, and the policy had declined its image")
	} else if c.isTear {
		parts = append(parts, "a torn page")
	}
	if c.skipHelps {
		parts = append(parts, "set SkipDamaged in the policy, with which a rerun passes")
	}
	return strings.Join(append(parts, record.DescribeCause(narrative.Cause{Settings: c.Settings})...), "; ")
}

// open returns the settings and steps of which reruns did not decide whether the failure needs them.
func (c cause) open(record *narrative.Record) []string {
	steps := slices.DeleteFunc(slices.Clone(c.undecided.Needed), func(step int) bool { return slices.Contains(c.Steps(), step) })
	return slices.Concat(c.undecided.Settings.Needed, record.QuoteSteps(steps))
}

// unpromised lists the guarantees that the plan demands and the design does not promise.
func (w *watch) unpromised() string {
	if w.sc.Guarantees == nil {
		return ""
	}
	promised, demanded := w.sc.Guarantees(w.plan)
	return format.List(slices.DeleteFunc(demanded, func(g string) bool { return slices.Contains(promised, g) }))
}
