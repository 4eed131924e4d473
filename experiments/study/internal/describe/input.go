package describe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/faults"
	"tornpage/internal/suggest"
)

// The keys that select a scenario.
const designKey, workloadKey = "design", "workload"

// BackupKey keeps a base backup running.
const BackupKey = "basebackup.mbps"

// Input is what the user said about one arm of a study.
type Input struct {
	Config // has the faults, but no settings yet
	Name   string
	Typed  []faults.KV // the settings, in any spelling
}

// NewInput returns the input for a scenario, or for another one that the settings select. name may be empty.
func NewInput(name string, sc experiments.Scenario, settings []faults.KV, steps []faults.Step) (Input, error) {
	settings, err := expandProtection(settings, sc.Name)
	if err != nil {
		return Input{}, err
	}

	design, workload, _ := strings.Cut(sc.Name, "/")
	design, workload = lastValue(settings, designKey, design), lastValue(settings, workloadKey, workload)
	if selected := design + "/" + workload; sc.Name == "" || strings.TrimSuffix(selected, "/") != sc.Name {
		if sc, err = experiments.Find(selected); err != nil {
			return Input{}, err
		}
	}

	plan := faults.Plan{Scenario: sc.Name, Params: Settings("measure=on"), Steps: steps}
	return Input{Config{sc, plan, sc.Settings()}, cmp.Or(name, sc.Name), settings}, nil
}

func lastValue(settings []faults.KV, key, value string) string {
	for _, kv := range settings {
		if strings.EqualFold(kv.Key, key) {
			value = kv.Value
		}
	}
	return value
}

// imageSettings spells out the protections that are no more than settings of PostgreSQL.
var imageSettings = map[string]string{
	protection.FPW:           "fpw=on wal.compression=off",
	protection.CompressedFPW: "fpw=on wal.compression=lz4",
	protection.None:          "fpw=off wal.compression=off",
}

// expandProtection replaces the key protection with the settings that it stands for. The rest of
// the study then needs only the setting fpw to know whether an arm logs images.
func expandProtection(given []faults.KV, scenarioName string) (expanded []faults.KV, err error) {
	design, _, _ := strings.Cut(scenarioName, "/")
	design = lastValue(given, designKey, design)

	for _, kv := range given {
		switch {
		case !strings.EqualFold(kv.Key, protection.Key):
			expanded = append(expanded, kv)
		case !slices.Contains(protection.Names(), kv.Value):
			return nil, fmt.Errorf("protection=%s is not known; use %s", kv.Value, strings.Join(protection.Names(), ", "))
		case design != "local" && design != "streaming":
			return nil, fmt.Errorf("protection applies to local and streaming, not to %s; vary fpw or wal.compression instead", design)
		case imageSettings[kv.Value] != "" && namesAny(given, "fpw", "wal.compression"):
			return nil, fmt.Errorf("protection=%s stands for %s, so one of those is given twice; use them without protection",
				kv.Value, imageSettings[kv.Value])
		case imageSettings[kv.Value] != "":
			expanded = append(expanded, Settings(imageSettings[kv.Value])...)
		case kv.Value == protection.DoubleWrite && design == "local" && !namesAny(given, "fpw", BackupKey): // doublewrite lacks both
			expanded = append(expanded, faults.KV{Key: designKey, Value: "doublewrite"})
		case namesAny(given, "fpw"):
			expanded = append(expanded, kv)
		default:
			expanded = append(expanded, kv, faults.KV{Key: "fpw", Value: "off"})
		}
	}
	return expanded, nil
}

// namesAny reports whether a setting, in any of its spellings, has one of the keys.
func namesAny(given []faults.KV, keys ...string) bool {
	return slices.ContainsFunc(given, func(kv faults.KV) bool {
		_, ok := faults.Aliases{}.Key(kv.Key, keys)
		return ok
	})
}

// Keys returns the settings that apply to at least one of the arms, and their other spellings.
func Keys(inputs []Input) (known []string, aliases faults.Aliases) {
	for _, in := range inputs {
		aliases = append(aliases, in.Scenario.Aliases()...)
		for _, s := range in.declared {
			if s.AppliesIn(scenario.Measured) && s.Key != "measure" && !slices.Contains(known, s.Key) {
				known = append(known, s.Key)
			}
		}
	}
	return known, aliases
}

// apply returns the input's configuration with its settings. known and aliases are those of the whole study.
func (in Input) apply(known []string, aliases faults.Aliases, file *Calibration) (c Config, warnings []string, err error) {
	c, seen := in.Config, map[string]bool{}
	for _, typed := range in.Typed {
		kv, err := aliases.Normalize(typed, known)
		if err != nil {
			return c, nil, cmp.Or(c.inapplicable(typed, known), err)
		}
		if seen[kv.Key] {
			return c, nil, fmt.Errorf("%s is given twice; either set it or vary it, once", kv.Key)
		}
		seen[kv.Key] = true

		if kv.Value, err = c.Setting(kv.Key).PinFile(kv.Value); err != nil {
			return c, nil, err
		}
		c.Set(kv.Key, kv.Value)
		if !c.Has(kv.Key) && kv.Key != designKey && kv.Key != workloadKey && !file.Has(kv) {
			warnings = append(warnings, fmt.Sprintf("%s does not apply to %s, which runs without it", kv.Key, c.Scenario.Name))
		}
	}

	// Without a standby, the values of synchronous_commit that concern one all mean on, as in PostgreSQL.
	level := c.Lookup("synchronous-commit")
	if level == "local" || (level == "remote_write" || level == "remote_apply") && !c.HasStandby() {
		c.Set("synchronous-commit", "on")
	}
	if level == "local" {
		c.Set("standby.sync", "off")
	}
	return c, warnings, nil
}

// inapplicable returns an error if the setting exists, but not in this study.
func (c Config) inapplicable(typed faults.KV, known []string) error {
	kv, err := c.Scenario.NormalizeSetting(typed)
	if err != nil || slices.Contains(known, kv.Key) {
		return nil
	}
	return fmt.Errorf("setting %s does not apply to a study of %s%s", kv.Key, c.Scenario.Name, suggest.DidYouMean(kv.Key, known))
}
