package story

import (
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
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
)

// cause is what reruns have shown a failure to need.
type cause struct {
	steps    narrative.Cause
	decisive []int    // those of the steps without any one of which the plan passes
	isTear   bool     // the plan passes if no page can tear
	settings []string // as KEY=VALUE

	isDeclined bool // the damaged page was torn, and a user's policy had logged no image of it in time
	skipHelps  bool // the run passes with SkipDamaged in that policy
}

// counterfactuals completes the runs of the plan without each of its faults and unsafe settings. It makes
// none for a large plan. Those that correct a setting come first, because they name the remedy.
func (w *watch) counterfactuals(known []run.Counterfactual) ([]run.Counterfactual, error) {
	if w.reruns == nil {
		return known, nil
	}
	opt, count := shrink.Options{Reruns: w.reruns}, w.size().Faults

	added, err := shrink.NeededSettings(w.sc, w.plan, known, opt)
	if err != nil {
		return nil, err
	}

	hasSteps := slices.ContainsFunc(known, func(c run.Counterfactual) bool { return c.Step > 0 || count == 0 })
	isOpen := slices.ContainsFunc(known, func(c run.Counterfactual) bool { return c.Step > 0 && c.Breach == run.Unconfirmed })
	if (!hasSteps || isOpen) && count <= rerunFaults {
		ofFaults, err := shrink.NeededFaults(w.sc, w.plan, opt)
		if err != nil {
			return nil, err
		}
		added = append(added, ofFaults...)
	}

	isReplaced := func(c run.Counterfactual) bool {
		return slices.ContainsFunc(added, func(a run.Counterfactual) bool {
			return a.Change == c.Change || c.Step > 0 && a.Step == c.Step || c.Unsafe.Key != "" && a.Unsafe == c.Unsafe
		})
	}
	return slices.Concat(added, slices.DeleteFunc(slices.Clone(known), isReplaced)), nil
}

// findCause reads the cause from some counterfactuals. If six disks ignore fsync and
// three would suffice, none is needed by itself, so it tests the remaining steps together.
func (w *watch) findCause(all []run.Counterfactual) (c cause) {
	c.isDeclined = w.first.FollowsPolicy && w.first.Group().Cause == run.TornPageCause

	var others []int
	for _, one := range all {
		skips, _ := faults.Lookup(one.Plan.Config, setting.SkipDamagedKey)
		skipped, _ := faults.Lookup(w.plan.Config, setting.SkipDamagedKey)
		ownSeedPasses := one.Breach.Result == checkers.Holds || one.Breach == run.Unconfirmed
		c.skipHelps = c.skipHelps || skips == "on" && skipped != "on" && ownSeedPasses

		switch {
		case one.Decisive():
			c.steps.Needed, c.decisive = append(c.steps.Needed, one.Step), append(c.decisive, one.Step)
		case one.Postpones:
			c.steps.Needed = append(c.steps.Needed, one.Step)
		case one.Step > 0 && !one.Idle:
			others = append(others, one.Step)
		case one.Breach.Result != checkers.Holds:
		case one.Unsafe.Key != "":
			c.settings = append(c.settings, one.Unsafe.Key+"="+one.Unsafe.Value)
		case one.PreventsTears:
			c.isTear = w.first.Torn > 0
		}
	}

	if w.reruns != nil && 1 < len(others) && len(others) <= rerunFaults {
		if complete := w.reruns.CompleteCause(w.reruns.Failure(true), c.steps.Needed, others); complete != nil {
			c.steps = *complete
		}
	}
	for _, kv := range w.stallingSettings() {
		c.settings = append(c.settings, kv.Key+"="+kv.Value)
	}
	return c
}

// stallingSettings returns the settings because of which the plan stalls even without faults.
func (w *watch) stallingSettings() []faults.KV {
	const fixedReruns, mostEvents = 12, 75_000_000
	isAffordable := w.mayRerun && w.first.Events*uint64(fixedReruns+len(w.plan.Config)) <= mostEvents
	if w.sc.StallingSettings == nil || !w.first.OnlyUnavailable || !isAffordable {
		return nil
	}
	return w.sc.StallingSettings(w.plan)
}

// describe returns the cause in words, or "" if it has no part.
func (c cause) describe(record *narrative.Record) string {
	var parts []string
	if len(c.steps.Steps()) > 0 {
		parts = append(parts, record.DescribeCause(c.steps))
	}
	if c.isDeclined {
		parts = append(parts, "a torn page, and the policy had declined its image")
	} else if c.isTear {
		parts = append(parts, "a torn page")
	}
	if c.skipHelps {
		parts = append(parts, "set SkipDamaged in the policy, with which a rerun passes")
	}
	if len(c.settings) == 1 {
		parts = append(parts, "the setting "+c.settings[0])
	} else if len(c.settings) > 1 {
		parts = append(parts, "the settings "+format.List(c.settings))
	}
	return strings.Join(parts, "; ")
}

// unpromised lists the guarantees that the plan demands and the design does not promise.
func (w *watch) unpromised() string {
	if w.sc.Guarantees == nil {
		return ""
	}
	promised, demanded := w.sc.Guarantees(w.plan)
	return format.List(slices.DeleteFunc(demanded, func(g string) bool { return slices.Contains(promised, g) }))
}
