package setting

import (
	"slices"

	"tornpage/faults"
)

// Merge returns all followed by those of more that it lacks.
func Merge(all, more []Setting) []Setting {
	all = slices.Grow(slices.Clip(all), len(more))
	known := make(map[string]bool, cap(all))
	for i := range all {
		known[all[i].Key] = true
	}
	for i := range more {
		if key := more[i].Key; !known[key] {
			all, known[key] = append(all, more[i]), true
		}
	}
	return all
}

// Index returns the position of the setting with a key, or -1.
func Index(all []Setting, key string) int {
	for i := range all { // IndexFunc would copy each setting
		if all[i].Key == key {
			return i
		}
	}
	return -1
}

// Normalize translates a setting as a user typed it into one of known.
func Normalize(typed faults.KV, known []Setting, aliases faults.Aliases) (faults.KV, error) {
	var keys []string
	for _, s := range known {
		keys = append(keys, s.Key)
	}
	return aliases.Normalize(typed, keys)
}

// Set changes one setting of a plan, on the line that it belongs to. It does not check the value.
func Set(p faults.Plan, typed faults.KV, known []Setting, aliases faults.Aliases) (faults.Plan, error) {
	kv, err := Normalize(typed, known, aliases)
	if err != nil {
		return p, err
	}
	s := known[Index(known, kv.Key)]
	if kv.Value, err = s.PinFile(kv.Value); err != nil {
		return p, err
	}

	if s.Line == ScenarioLine {
		p.Params = faults.WithValues(p.Params, kv)
	} else {
		p.Config = faults.WithValues(p.Config, kv)
	}
	return p, nil
}

// OnConfigLine declares keys of the config line that may have any value.
func OnConfigLine(keys ...string) (all []Setting) {
	for _, key := range keys {
		all = append(all, Setting{Key: key, Line: ConfigLine})
	}
	return all
}

// WithoutConfig returns a plan whose config line lacks the given settings.
func WithoutConfig(p faults.Plan, settings []Setting) faults.Plan {
	p.Config = slices.DeleteFunc(slices.Clone(p.Config), func(kv faults.KV) bool { return Index(settings, kv.Key) >= 0 })
	return p
}
