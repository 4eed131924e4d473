package runner

import (
	"context"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/internal/run"
	"tornpage/experiments/internal/setting"
	"tornpage/faults"
)

// provingSeeds must each stall with a setting and pass without it, before the setting is blamed. One seed
// would prove little: a harmless setting changes the schedule too, and so decides whether a bug strikes.
const provingSeeds = 5

// UnfitSettings finds out by reruns whether a plan stalls, even without faults, because of the numbers that it gives to these keys.
// If so, it returns those settings and a run that stalls. It names none for a wrong answer or damaged data.
//
// The run has failed all the same. Reruns cannot tell a value that no server could work with from a bug that depends on a size.
func (s Scenario) UnfitSettings(ctx context.Context, p faults.Plan, keys []string) (unfit []faults.KV, failed *Measured) {
	suspects := s.numericSettings(p, keys)
	if len(suspects) == 0 {
		return nil, nil
	}

	// try returns nil for a plan that is refused, which proves nothing.
	try := func(p faults.Plan, seed uint64, without ...faults.KV) *run.Traced {
		p.Seed = seed
		p.Config = slices.DeleteFunc(slices.Clone(p.Config), func(kv faults.KV) bool { return slices.Contains(without, kv) })
		r, _ := Core(s).Trace(p, run.Options{Context: ctx})
		return r
	}
	stalls := func(r *run.Traced) bool {
		return r != nil && r.OnlyUnavailable && r.Worst().Result == checkers.Broken // an undecided run may only be slow
	}

	r := try(p, p.Seed)
	if !stalls(r) {
		return nil, nil
	}

	healthy := r.Without(p.WithSteps(nil))
	for i := range uint64(provingSeeds) {
		seed := p.Seed + provingSeeds - 1 - i // the user's seed comes last, so that its run is returned
		if r = try(healthy, seed); !stalls(r) {
			return nil, nil
		}
		if control := try(healthy, seed, suspects...); control == nil || !control.Worst().Green() {
			return nil, nil
		}
	}

	// A setting that the stall does not need stays out of later reruns, so that one of two bad settings is still named.
	var needless []faults.KV
	for _, kv := range suspects {
		if rerun := try(healthy, p.Seed, append(needless, kv)...); stalls(rerun) {
			r, needless = rerun, append(needless, kv)
		} else {
			unfit = append(unfit, kv)
		}
	}
	return unfit, MeasuredOf(r)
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
