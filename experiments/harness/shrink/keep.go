package shrink

import (
	"slices"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
)

// keptOf returns the settings of p that every smaller plan must have too.
func keptOf(p faults.Plan, keys []string) (kept faults.Plan) {
	free := func(kv faults.KV) bool {
		if safe, ok := faults.Lookup(run.Safeguards, kv.Key); ok && kv.Value != safe {
			return false
		}
		return !slices.Contains(keys, kv.Key) || slices.Contains([]string{"clients", "ops", "only", "after"}, kv.Key)
	}
	kept.Params, kept.Config = slices.DeleteFunc(slices.Clone(p.Params), free), slices.DeleteFunc(slices.Clone(p.Config), free)
	return kept
}

// restored returns p with the kept settings, whatever a pass did to them.
func (s *search) restored(p faults.Plan) faults.Plan {
	p.Params, p.Config = faults.WithValues(p.Params, s.kept.Params...), faults.WithValues(p.Config, s.kept.Config...)
	return p
}

// fixed reports whether a setting is never reset to its default.
func (s *search) fixed(kv faults.KV) bool {
	return slices.Contains(run.Sizing, kv.Key) || slices.Contains(s.kept.Params, kv) || slices.Contains(s.kept.Config, kv)
}
