package measure

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/study"
	"tornpage/faults"
)

// applyConfig adds the settings of --config, and turns the flags --arm into the study's only factor.
func (o *studyOptions) applyConfig(a *app.App) error {
	if len(o.arms) == 0 {
		return o.config.Apply(a, &o.Settings, o.Factors, o.AddDefaults)
	}
	arms, err := o.parseArms()
	if err != nil {
		return err
	}

	// Each arm is read as a study of its own, because settings such as max_wal_size depend on others, and on the files.
	var unsafe []string
	for i, arm := range arms {
		alone := study.Study{Scenario: o.Scenario, Settings: faults.WithValues(o.Settings, arm.Settings...)}
		if err := o.config.Apply(a, &alone.Settings, nil, alone.AddDefaults); err != nil {
			return fmt.Errorf("--arm %s: %w", arm.Label, err)
		}
		if i > 0 && !slices.Equal(unsafe, o.config.Unsafe()) {
			return fmt.Errorf("%s is not simulated, so it cannot differ between arms; give it with --set", append(unsafe, o.config.Unsafe()...)[0])
		}
		arms[i].Settings, unsafe = alone.Settings, o.config.Unsafe()
	}

	// What all arms have in common describes the server.
	o.Settings = slices.DeleteFunc(slices.Clone(arms[0].Settings), func(kv faults.KV) bool {
		return slices.ContainsFunc(arms, func(arm study.Level) bool { return !slices.Contains(arm.Settings, kv) })
	})
	for i := range arms {
		arms[i].Settings = slices.DeleteFunc(arms[i].Settings, func(kv faults.KV) bool { return slices.Contains(o.Settings, kv) })
	}
	o.Factors = []study.Factor{{Name: study.ArmFactor, Levels: arms}}
	return nil
}

// parseArms returns an arm for each combination of an --arm with the values of --vary.
func (o *studyOptions) parseArms() (arms []study.Level, err error) {
	for _, text := range o.arms {
		name, list, hasName := strings.Cut(text, ":")
		settings, err := app.ParseSettings(strings.Fields(list))
		if name = strings.TrimSpace(name); !hasName || name == "" || err != nil {
			return nil, fmt.Errorf("--arm %q: expected 'NAME: KEY=VALUE ...' such as 'off: fpw=off checksums=off'", text)
		}
		arms = append(arms, study.Level{Label: name, Settings: settings})
	}

	for _, f := range o.Factors {
		if len(arms)*len(f.Levels) > study.MaxArms {
			return nil, fmt.Errorf("the study has more than %d arms; vary fewer values", study.MaxArms)
		}

		var combined []study.Level
		for _, arm := range arms {
			if _, isSet := faults.Lookup(slices.Concat(o.Settings, arm.Settings), f.Name); isSet {
				return nil, fmt.Errorf("%s is given twice; either set it or vary it, once", f.Name)
			}
			for _, l := range f.Levels {
				value := " " + f.Name + "=" + l.Label
				combined = append(combined, study.Level{Label: arm.Label + value, Values: arm.Values + value, Settings: slices.Concat(arm.Settings, l.Settings)})
			}
		}
		arms = combined
	}
	return arms, nil
}
