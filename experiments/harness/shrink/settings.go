package shrink

import (
	"fmt"
	"slices"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// demandKey is the setting that asks for more checks. A plan passes without it, but it causes nothing.
const demandKey = "demand"

// NeededSettings reruns a failing plan with each of its unsafe settings corrected, unless known
// has a conclusive rerun for it. The settings that the failure needs come first.
func NeededSettings(sc run.Scenario, p faults.Plan, known []run.Counterfactual, opt Options) ([]run.Counterfactual, error) {
	untried := slices.DeleteFunc(corrections(sc, p), func(c run.Counterfactual) bool {
		return slices.ContainsFunc(known, func(k run.Counterfactual) bool { return k.Unsafe == c.Unsafe && k.Breach != run.Unconfirmed })
	})
	if len(untried) == 0 {
		return nil, nil
	}

	s, done := newSearch(sc, p, opt)
	defer done()
	if err := s.begin(p); err != nil {
		return nil, err
	}

	return s.judge(untried), nil
}

// corrections returns a plan for each unsafe setting of p, in which that setting is safe. A setting
// is unsafe if it turns off a safeguard, or if the design promises more without it. A default is unsafe
// if a variant of the design promises what the plan demands.
func corrections(sc run.Scenario, p faults.Plan) (all []run.Counterfactual) {
	for _, safe := range safeguards {
		if value, ok := faults.Lookup(p.Config, safe.Key); ok && value != safe.Value {
			change := fmt.Sprintf("with %s=%s", safe.Key, safe.Value)
			all = append(all, run.Counterfactual{Change: change, Plan: with(p, []faults.KV{safe}), Unsafe: faults.KV{Key: safe.Key, Value: value}})
		}
	}
	if sc.Guarantees == nil {
		return all
	}

	_, demanded := sc.Guarantees(p)
	stricter := []faults.Plan{p}
	for _, v := range sc.Variants {
		variant := with(p, []faults.KV{v.Other})
		gained := gainedGuarantees(sc, p, variant)
		if len(gained) > 0 {
			stricter = append(stricter, variant)
		}
		if slices.ContainsFunc(gained, func(g string) bool { return slices.Contains(demanded, g) }) {
			all = append(all, run.Counterfactual{Change: fmt.Sprintf("with %s=%s", v.Other.Key, v.Other.Value), Plan: variant, Unsafe: v.Default})
		}
	}

	// A default can void the same guarantee as a setting, and so hide that the setting weakens it.
	for _, kv := range p.Config {
		_, safeguard := faults.Lookup(safeguards, kv.Key)
		weakens := func(base faults.Plan) bool { return len(gainedGuarantees(sc, base, withoutSetting(base, kv).Plan)) > 0 }
		if !safeguard && slices.ContainsFunc(stricter, weakens) {
			c := withoutSetting(p, kv)
			c.Unsafe = kv
			all = append(all, c)
		}
	}
	return all
}

// gainedGuarantees returns what the design promises under the changed plan, and not under p.
func gainedGuarantees(sc run.Scenario, p, changed faults.Plan) []string {
	before, _ := sc.Guarantees(p)
	after, _ := sc.Guarantees(changed)
	return slices.DeleteFunc(after, func(g string) bool { return slices.Contains(before, g) })
}

func withoutSetting(p faults.Plan, kv faults.KV) run.Counterfactual {
	p.Config = changed(p.Config, kv.Key, "")
	return run.Counterfactual{Change: fmt.Sprintf("without %s=%s", kv.Key, kv.Value), Plan: p}
}
