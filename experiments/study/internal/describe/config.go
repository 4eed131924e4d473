package describe

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"tornpage/experiments"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Config is a scenario with the settings and faults of a run. Changing a copy leaves the original as it is.
// An invalid value reads as 0; the scenario's CheckPlan reports it.
type Config struct {
	Scenario experiments.Scenario
	Plan     faults.Plan // without a seed
	declared []scenario.Setting
}

// Settings splits "key=value key=value".
func Settings(text string) (settings []faults.KV) {
	for word := range strings.FieldsSeq(text) {
		key, value, _ := strings.Cut(word, "=")
		settings = append(settings, faults.KV{Key: key, Value: value})
	}
	return settings
}

// Setting returns the declaration of a key, or the zero Setting.
func (c Config) Setting(key string) scenario.Setting {
	if i := slices.IndexFunc(c.declared, func(s scenario.Setting) bool { return s.Key == key }); i >= 0 {
		return c.declared[i]
	}
	return scenario.Setting{}
}

// Has reports whether the scenario has a setting.
func (c Config) Has(key string) bool { return c.Setting(key).Key != "" }

// Lookup returns the plan's value of a setting, or "" if it leaves the default.
func (c Config) Lookup(key string) string {
	value, _ := faults.Lookup(slices.Concat(c.Plan.Params, c.Plan.Config), key)
	return value
}

// Sets reports whether the plan has a value for a setting.
func (c Config) Sets(key string) bool {
	_, ok := faults.Lookup(slices.Concat(c.Plan.Params, c.Plan.Config), key)
	return ok
}

// Value returns the plan's value of a setting, or else its default.
func (c Config) Value(key string) string {
	return cmp.Or(c.Lookup(key), c.Setting(key).Measured, c.Setting(key).Default)
}

// Duration returns the value of a setting that is a time.
func (c Config) Duration(key string) time.Duration {
	return parse(c.Value(key)).Duration("", 0, 0, faults.Never)
}

// Number returns the value of a numeric setting.
func (c Config) Number(key string) float64 {
	if n, err := strconv.ParseFloat(c.Value(key), 64); err == nil {
		return n
	}
	return float64(c.Size(key)) // a whole number can have separators
}

// Size returns the value of a setting that is a count or a number of bytes.
func (c Config) Size(key string) int64 {
	bytes, _ := faults.ParseBytes(c.Value(key))
	return bytes
}

// IsOn returns the value of a boolean setting.
func (c Config) IsOn(key string) bool { return parse(c.Value(key)).Bool("", false) }

func parse(value string) *faults.Values { return faults.NewValues("", []faults.KV{{Value: value}}) }

// Set changes a setting, if the scenario has it.
func (c *Config) Set(key, value string) {
	switch kv := (faults.KV{Key: key, Value: value}); c.Setting(key).Line {
	case scenario.ScenarioLine:
		c.Plan.Params = faults.WithValues(c.Plan.Params, kv)
	case scenario.ConfigLine:
		c.Plan.Config = faults.WithValues(c.Plan.Config, kv)
	}
}

// SetDefault is Set, unless the plan has a value already.
func (c *Config) SetDefault(key, value string) {
	if !c.Sets(key) {
		c.Set(key, value)
	}
}

// WithWorkload returns a measured run of the same design under a built-in workload, with those of the settings that it has.
func (c Config) WithWorkload(name string, settings []faults.KV) (Config, error) {
	builtIn, err := experiments.Find("local/" + name)
	if err != nil {
		return Config{}, err
	}
	sc, err := experiments.Compose(c.Scenario.Design(), builtIn.Workload())
	if err != nil {
		return Config{}, err
	}

	other := Config{sc, faults.Plan{Scenario: sc.Name, Params: Settings("measure=on")}, sc.Settings()}
	for _, kv := range settings {
		other.Set(kv.Key, kv.Value)
	}
	return other, nil
}

// HasFaults reports whether the plan injects any.
func (c Config) HasFaults() bool { return len(c.Plan.Steps) > 0 }

// IsOutside reports whether the design is not built in.
func (c Config) IsOutside() bool {
	design, _, _ := strings.Cut(c.Plan.Scenario, "/")
	return !experiments.Catalog().HasDesign(design)
}

// HasStandby reports whether the design has a streaming standby.
func (c Config) HasStandby() bool { return c.Has("standby.sync") }

// HasStorageService reports whether the database server has no disk, and its storage nodes have hardware of their own.
func (c Config) HasStorageService() bool { return c.Has(setting.ServiceProfileKey) }

// WritesPages reports whether the writer has data files, which its checkpoints write.
func (c Config) WritesPages() bool { return c.Has("checkpoint.target") }

// LogsHints reports whether setting hint bits can log a page image.
func (c Config) LogsHints() bool { return c.IsOn("checksums") || c.IsOn("wal.log-hints") }

// StartsCold reports whether the run begins with an empty buffer pool.
func (c Config) StartsCold() bool { return c.Has("prewarm") && !c.IsOn("prewarm") }

// FollowsCycles reports whether the window starts and ends with a checkpoint.
func (c Config) FollowsCycles() bool { return c.Value("window") == "cycles" }

// Dataset identifies the data that a run starts from.
func (c Config) Dataset() string {
	stored := slices.DeleteFunc(slices.Concat(c.Plan.Params, c.Plan.Config), func(kv faults.KV) bool { return c.Setting(kv.Key).Runtime })
	return fmt.Sprint(c.Plan.Scenario, stored)
}

// SameValue reports whether two values of a setting mean the same, as 4KiB and 4096 do.
func SameValue(a, b string) bool {
	meaning := func(text string) string {
		if number, err := strconv.ParseFloat(text, 64); err == nil {
			return fmt.Sprint(number)
		}
		if size, err := faults.ParseBytes(text); err == nil {
			return fmt.Sprint(float64(size))
		}
		if d := parse(text).Duration("", -1, 0, faults.Never); d > 0 {
			return d.String()
		}
		if on := parse(text).Bool("", false); on == parse(text).Bool("", true) {
			return map[bool]string{true: "1", false: "0"}[on]
		}
		return text
	}
	return a == b || meaning(a) == meaning(b)
}
