package runner

import (
	"context"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
)

// UnfitSettings finds out by reruns whether a plan stalls, even without faults, because of the numbers that it gives to these keys.
// If so, it returns those settings and a run that stalls. It names none for a wrong answer or damaged data.
//
// The run has failed all the same. Reruns cannot tell a value that no server could work with from a bug that depends on a size.
func (s Scenario) UnfitSettings(ctx context.Context, p faults.Plan, keys []string) (unfit []faults.KV, failed *run.Traced) {
	suspects := s.numericSettings(p, keys)
	if len(suspects) == 0 {
		return nil, nil
	}

	trace := func(p faults.Plan) (*run.Traced, error) {
		return s.Harness().Trace(p, run.Options{Context: ctx, SkipStatements: true})
	}
	first, err := trace(p)
	if err != nil || !first.OnlyUnavailable || first.Worst().Result != checkers.Broken { // an undecided run may only be slow
		return nil, nil
	}

	reruns := rerun.New(first, p.WithSteps(nil), trace)
	without := func(settings ...faults.KV) faults.Plan {
		healthy := reruns.Without()
		healthy.Config = slices.DeleteFunc(slices.Clone(healthy.Config), func(kv faults.KV) bool { return slices.Contains(settings, kv) })
		return healthy
	}
	stallsWithout := func(settings ...faults.KV) bool {
		outcome := reruns.Outcome(without(settings...))
		return outcome != nil && outcome.OnlyUnavailable && outcome.Result == checkers.Broken
	}
	if !stallsWithout() {
		return nil, nil
	}

	// A value that cannot work fails under nearly every seed. A harmless one only decides whether a bug strikes.
	failure := reruns.EffectIf(rerun.Fails)
	failure.Seeds = 5
	if answer, _ := reruns.Needs(without(suspects...), failure); answer != rerun.Needed {
		return nil, nil
	}

	// A setting that the stall does not need stays out of later reruns, so that one of two bad settings is still named.
	var needless []faults.KV
	for _, kv := range suspects {
		if stallsWithout(append(needless, kv)...) {
			needless = append(needless, kv)
		} else {
			unfit = append(unfit, kv)
		}
	}

	failed, _ = s.Trace(without(needless...), run.Options{Context: ctx})
	return unfit, failed
}

// numericSettings returns the plan's settings under these keys that have a range of numbers.
func (s Scenario) numericSettings(p faults.Plan, keys []string) (found []faults.KV) {
	all := s.withTableOf(p).Settings()
	for _, kv := range p.Config {
		if i := setting.Index(all, kv.Key); i >= 0 && slices.Contains(keys, kv.Key) && strings.Contains(all[i].Range, " to ") {
			found = append(found, kv)
		}
	}
	return found
}

// stallingSettings is the database's run.Wording.StallingSettings.
func (s Scenario) stallingSettings(p faults.Plan) []faults.KV {
	var keys []string
	for _, kv := range p.Config {
		keys = append(keys, kv.Key)
	}
	unfit, _ := s.UnfitSettings(context.Background(), p, keys)
	return unfit
}
