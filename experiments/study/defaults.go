package study

import (
	"slices"

	"tornpage/experiments/study/internal/describe"
	"tornpage/faults"
)

// AddDefaults appends to s.Settings those of the defaults that the study neither sets
// nor varies. It returns the keys that apply to no arm. The defaults must have
// normalized keys, each once. A default that only some levels of a factor replace is appended
// to the settings of its other levels.
func (s *Study) AddDefaults(defaults []faults.KV) (inapplicable []string, err error) {
	inputs, arms, err := s.inputs()
	if err != nil {
		return nil, err
	}
	known, aliases := describe.Keys(inputs)

	overriders := map[string][][]int{} // the levels of arms, by key
	for i, in := range inputs {
		for _, kv := range in.Typed {
			key, _ := aliases.Key(kv.Key, known)
			overriders[key] = append(overriders[key], arms[i])
		}
	}

	for _, kv := range defaults {
		switch {
		case !slices.Contains(known, kv.Key):
			inapplicable = append(inapplicable, kv.Key)
		case len(overriders[kv.Key]) == 0:
			s.Settings = append(s.Settings, kv)
		default:
			s.addToOtherLevels(kv, inputs, arms, overriders[kv.Key])
		}
	}
	return inapplicable, nil
}

// addToOtherLevels gives a default to the levels that have a use for it, and none of whose arms overrides it.
func (s *Study) addToOtherLevels(kv faults.KV, inputs []describe.Input, arms, overriders [][]int) {
	for i, f := range s.Factors {
		for level := range f.Levels {
			var own [][]int
			applies := false
			for j, arm := range arms {
				if arm[i] == level {
					own, applies = append(own, arm), applies || inputs[j].Has(kv.Key)
				}
			}

			if applies && !slices.ContainsFunc(overriders, func(arm []int) bool { return arm[i] == level }) {
				f.Levels[level].Settings = append(slices.Clip(f.Levels[level].Settings), kv)
				overriders = append(overriders, own...) // no other factor may add it again
			}
		}
	}
}
