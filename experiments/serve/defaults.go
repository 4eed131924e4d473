package serve

import (
	"slices"

	"tornpage/experiments"
	"tornpage/faults"
)

// AddDefaults appends to o.Settings those of the defaults that o does not set. It
// returns the keys that have no effect on the design's real server. The defaults must
// have normalized keys, each once.
func (o *Options) AddDefaults(defaults []faults.KV) (inapplicable []string, err error) {
	spec, err := newDesignSpec(Options{Design: o.Design, Cache: o.Cache})
	if err != nil {
		return nil, err
	}
	d, err := spec.design()
	if err != nil {
		return nil, err
	}
	params, config := experiments.Catalog().Keys()
	overridden := map[string]bool{}
	for _, kv := range slices.Concat(spec.Settings, o.Settings) {
		key, _ := experiments.Catalog().Empty().Aliases().Key(kv.Key, slices.Concat(params, config))
		overridden[key] = true
	}
	for _, kv := range defaults {
		if !applies(kv.Key, d) {
			inapplicable = append(inapplicable, kv.Key)
		} else if !overridden[kv.Key] {
			o.Settings = append(o.Settings, kv)
		}
	}
	return inapplicable, nil
}
