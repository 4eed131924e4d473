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
	untried := slices.DeleteFunc(sc.Corrections(p), func(c run.Counterfactual) bool {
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

func withoutSetting(p faults.Plan, kv faults.KV) run.Counterfactual {
	p.Config = changed(p.Config, kv.Key, "")
	return run.Counterfactual{Change: fmt.Sprintf("without %s=%s", kv.Key, kv.Value), Plan: p}
}
