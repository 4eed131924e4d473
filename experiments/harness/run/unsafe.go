package run

import (
	"slices"
	"strings"

	"tornpage/faults"
)

// Safeguards are the settings that protect data, with their safe values. A plan
// that turns one off is about that, so only a late pass of the shrinker turns it back on, if the failure does not need it.
var Safeguards = []faults.KV{
	{Key: "fpw", Value: "on"}, {Key: "checksums", Value: "on"}, {Key: "trust-cache", Value: "off"}, {Key: "zero-damaged", Value: "off"},
	{Key: "protection", Value: "fpw"}, {Key: "standby.protection", Value: "same"}, {Key: "sync-retry", Value: "off"},
}

// Sizing are the settings that say which operations there are, and which choices the scheduler makes.
var Sizing = []string{"clients", "ops", "only", "after", "keys", "sched", "sched.changes", "sched.horizon", "sched.long-stall", "sched.stall", "sched.until"}

// neverCauses are the further settings that only select a schedule, or ask for more checks.
var neverCauses = []string{"seed.offset", "fork.event", "fork.seed", "fork.steps", "demand"}

// Suspects returns the settings that may cause what happens in a plan, as KEY=VALUE: those that can risk data, and the others.
// A default is among the former if a variant of the design promises what the plan demands.
func (sc Scenario) Suspects(p faults.Plan) (risky, others []string) {
	for _, kv := range slices.Concat(p.Config, p.Params) {
		safe, isSafeguard := faults.Lookup(Safeguards, kv.Key)
		isDefault := kv.Value == safe || slices.ContainsFunc(sc.Variants, func(v Variant) bool { return v.Default == kv })
		switch {
		case isDefault, slices.Contains(Sizing, kv.Key), slices.Contains(neverCauses, kv.Key):
		case isSafeguard, sc.IsRisky != nil && sc.IsRisky(kv):
			risky = append(risky, kv.Key+"="+kv.Value)
		default:
			others = append(others, kv.Key+"="+kv.Value)
		}
	}

	for _, v := range sc.Variants {
		before, demanded := sc.Guarantees(p)
		after, _ := sc.Guarantees(withSetting(p, v.Other))
		isGained := func(g string) bool { return slices.Contains(after, g) && !slices.Contains(before, g) }
		if slices.ContainsFunc(demanded, isGained) {
			risky = append(risky, v.Default.Key+"="+v.Default.Value)
		}
	}
	return risky, others
}

// Undo returns a plan without some of its Suspects, and the last change in words.
func (sc Scenario) Undo(p faults.Plan, settings ...string) (_ faults.Plan, change string) {
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		instead, isReplaced := faults.Lookup(Safeguards, key)
		for _, v := range sc.Variants {
			if v.Default == (faults.KV{Key: key, Value: value}) {
				instead, isReplaced = v.Other.Value, true
			}
		}

		if isReplaced {
			p, change = withSetting(p, faults.KV{Key: key, Value: instead}), "with "+key+"="+instead
		} else {
			p, change = WithoutSetting(p, key), "without "+setting
		}
	}
	return p, change
}

func withSetting(p faults.Plan, kv faults.KV) faults.Plan {
	p.Config = faults.WithValues(p.Config, kv)
	return p
}
