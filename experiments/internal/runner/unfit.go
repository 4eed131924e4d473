package runner

import (
	"context"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/internal/run"
	"tornpage/experiments/internal/setting"
	"tornpage/experiments/internal/triage/rerun"
	"tornpage/faults"
)

// otherSeeds must also each stall with a setting and pass without it, before the setting is blamed. One seed
// would prove little: a harmless setting changes the schedule too, and so decides whether a bug strikes.
const otherSeeds = 4

// UnfitSettings finds out by reruns whether a plan stalls, even without faults, because of the numbers that it gives to these keys.
// If so, it returns those settings and a run that stalls. It names none for a wrong answer or damaged data.
//
// The run has failed all the same. Reruns cannot tell a value that no server could work with from a bug that depends on a size.
func (s Scenario) UnfitSettings(ctx context.Context, p faults.Plan, keys []string) (unfit []faults.KV, failed *Measured) {
	suspects := s.numericSettings(p, keys)
	if len(suspects) == 0 {
		return nil, nil
	}

	first, err := Core(s).Trace(p, run.Options{Context: ctx, SkipStatements: true})
	stalls := func(v *rerun.Verdict) bool { return v.OnlyUnavailable && v.Result == checkers.Broken } // an undecided run may only be slow
	if err != nil || !stalls(&rerun.Verdict{Result: first.Worst().Result, OnlyUnavailable: first.OnlyUnavailable}) {
		return nil, nil
	}

	reruns := rerun.ForVerdicts(ctx, Core(s), first, p.WithSteps(nil))
	without := func(settings ...faults.KV) faults.Plan {
		healthy := reruns.Without()
		healthy.Config = slices.DeleteFunc(slices.Clone(healthy.Config), func(kv faults.KV) bool { return slices.Contains(settings, kv) })
		return healthy
	}
	stallsWithout := func(settings ...faults.KV) bool {
		verdict := reruns.Outcome(without(settings...))
		return verdict != nil && stalls(verdict)
	}
	if !stallsWithout() || !reruns.Recurs(without(), otherSeeds, otherSeeds, stalls) {
		return nil, nil
	}
	if answer, _ := reruns.Needs(without(suspects...), rerun.Seeds{Least: otherSeeds, Most: otherSeeds}, rerun.Fails); answer != rerun.Needed {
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

	failed, _ = s.Measure(without(needless...), Options{Context: ctx})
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
