package run

import (
	"fmt"
	"slices"

	"tornpage/faults"
)

// Safeguards are the settings that protect data, with their safe values. A plan
// that turns one off is about that, so only a late pass of the shrinker turns it back on, if the failure does not need it.
var Safeguards = []faults.KV{
	{Key: "fpw", Value: "on"}, {Key: "checksums", Value: "on"}, {Key: "trust-cache", Value: "off"}, {Key: "zero-damaged", Value: "off"},
	{Key: "protection", Value: "fpw"}, {Key: "standby.protection", Value: "same"}, {Key: "sync-retry", Value: "off"},
}

// Corrections returns a plan for each unsafe setting of p, in which that setting is safe. A setting
// is unsafe if it turns off a safeguard, or if the design promises more without it. A default is unsafe
// if a variant of the design promises what the plan demands.
func (sc Scenario) Corrections(p faults.Plan) (all []Counterfactual) {
	for _, safe := range Safeguards {
		if value, ok := faults.Lookup(p.Config, safe.Key); ok && value != safe.Value {
			change := fmt.Sprintf("with %s=%s", safe.Key, safe.Value)
			all = append(all, Counterfactual{Change: change, Plan: withSetting(p, safe), Unsafe: faults.KV{Key: safe.Key, Value: value}})
		}
	}
	if sc.Guarantees == nil {
		return all
	}

	_, demanded := sc.Guarantees(p)
	stricter := []faults.Plan{p}
	for _, v := range sc.Variants {
		variant := withSetting(p, v.Other)
		gained := gainedGuarantees(sc, p, variant)
		if len(gained) > 0 {
			stricter = append(stricter, variant)
		}
		if slices.ContainsFunc(gained, func(g string) bool { return slices.Contains(demanded, g) }) {
			all = append(all, Counterfactual{Change: fmt.Sprintf("with %s=%s", v.Other.Key, v.Other.Value), Plan: variant, Unsafe: v.Default})
		}
	}

	// A default can void the same guarantee as a setting, and so hide that the setting weakens it.
	for _, kv := range p.Config {
		_, safeguard := faults.Lookup(Safeguards, kv.Key)
		weakens := func(base faults.Plan) bool { return len(gainedGuarantees(sc, base, WithoutSetting(base, kv.Key))) > 0 }
		if !safeguard && slices.ContainsFunc(stricter, weakens) {
			all = append(all, Counterfactual{Change: fmt.Sprintf("without %s=%s", kv.Key, kv.Value), Plan: WithoutSetting(p, kv.Key), Unsafe: kv})
		}
	}
	return all
}

// gainedGuarantees returns what the design promises under the changed plan, and not under p.
func gainedGuarantees(sc Scenario, p, changed faults.Plan) []string {
	before, _ := sc.Guarantees(p)
	after, _ := sc.Guarantees(changed)
	return slices.DeleteFunc(after, func(g string) bool { return slices.Contains(before, g) })
}

func withSetting(p faults.Plan, kv faults.KV) faults.Plan {
	p.Config = faults.WithValues(p.Config, kv)
	return p
}

// UnsafeSettings returns the settings of the run's plan that turn off a safeguard or weaken a guarantee, as KEY=VALUE.
func (m *Traced) UnsafeSettings() (settings []string) {
	for _, c := range m.scenario.Corrections(m.Plan) {
		settings = append(settings, c.Unsafe.Key+"="+c.Unsafe.Value)
	}
	return settings
}
