package app

import (
	"fmt"
	"maps"
	"slices"

	"tornpage/cmd/tornpage/internal/pgconf"
	"tornpage/experiments"
	"tornpage/experiments/study"
	"tornpage/faults"
)

// variedParameters holds, for one factor of a study, the parameters that each level sets.
type variedParameters struct {
	factor study.Factor
	levels [][]pgconf.Parameter
}

// findVariedParameters returns the factors that can change a derived setting. It removes
// from their levels the parameters that have no setting of their own, such as max_wal_size.
func findVariedParameters(factors []study.Factor) (varied []variedParameters) {
	for _, factor := range factors {
		v := variedParameters{factor: factor}
		for i, level := range factor.Levels {
			var parameters []pgconf.Parameter
			factor.Levels[i].Settings = slices.DeleteFunc(level.Settings, func(kv faults.KV) bool {
				p, ok := pgconf.Override("--vary", kv)
				if ok && p.AffectsDerived() {
					parameters = append(parameters, p)
				}
				return ok && p.OnlyDerives()
			})
			v.levels = append(v.levels, parameters)
		}
		if len(slices.Concat(v.levels...)) > 0 {
			varied = append(varied, v)
		}
	}
	return varied
}

// deriveLevels moves each derived setting that a factor changes from set to the factor's levels.
// baseline has the parameters of the first arm.
func deriveLevels(varied []variedParameters, baseline []pgconf.Parameter, set *[]faults.KV) error {
	changedBy := map[string]string{} // by derived setting: the name of a factor
	for _, v := range varied {
		values, err := v.derive(baseline)
		if err != nil {
			return err
		}
		for _, key := range slices.Sorted(maps.Keys(values)) {
			if len(slices.Compact(slices.Clone(values[key]))) == 1 {
				continue
			}
			if other, ok := changedBy[key]; ok {
				return fmt.Errorf("both --vary %s and --vary %s change %s; vary one of them, or set %[3]s", other, v.factor.Name, key)
			}
			i := slices.IndexFunc(*set, func(kv faults.KV) bool { return kv.Key == key })
			if i < 0 { // the design has no use for it
				continue
			}
			*set = slices.Delete(*set, i, i+1)
			changedBy[key] = v.factor.Name
			for level, value := range values[key] {
				v.factor.Levels[level].Settings = append(v.factor.Levels[level].Settings, faults.KV{Key: key, Value: value})
			}
		}
	}
	return nil
}

// derive returns the values that each derived setting has at the factor's levels.
func (v variedParameters) derive(baseline []pgconf.Parameter) (map[string][]string, error) {
	values := map[string][]string{}
	for _, parameters := range v.levels {
		config, err := translateConfig(slices.Concat(baseline, parameters))
		if err != nil {
			return nil, err
		}
		for _, s := range config.Derived() {
			values[s.Key] = append(values[s.Key], s.Value)
		}
	}
	return values, nil
}

func translateConfig(parameters []pgconf.Parameter) (pgconf.Config, error) {
	return pgconf.Translate(parameters, knownKeys(), experiments.Catalog().Empty().Aliases())
}
