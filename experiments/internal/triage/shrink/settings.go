package shrink

import (
	"fmt"
	"slices"

	"tornpage/experiments/internal/run"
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
// is unsafe if it turns off a safeguard, or if the design promises more without it.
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

	promised, _ := sc.Guarantees(p)
	for _, kv := range p.Config {
		if _, safeguard := faults.Lookup(safeguards, kv.Key); safeguard {
			continue
		}
		c := withoutSetting(p, kv)
		otherwise, _ := sc.Guarantees(c.Plan)
		if slices.ContainsFunc(otherwise, func(g string) bool { return !slices.Contains(promised, g) }) {
			c.Unsafe = kv
			all = append(all, c)
		}
	}
	return all
}

func withoutSetting(p faults.Plan, kv faults.KV) run.Counterfactual {
	p.Config = changed(p.Config, kv.Key, "")
	return run.Counterfactual{Change: fmt.Sprintf("without %s=%s", kv.Key, kv.Value), Plan: p}
}
