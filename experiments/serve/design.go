package serve

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/encrypt"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/deploy"
	"tornpage/experiments/design/cache"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/misspelled"
	"tornpage/faults"
	"tornpage/sim"
)

// designSpec is what every process needs to build the same topology.
type designSpec struct {
	Name     string // of the design that stores the data
	Cached   bool   // the query cache is in front of it
	Settings []faults.KV
	DataKey  *encrypt.DataKey // nil: not encrypted

	masterKey *encrypt.MasterKey // stays in the supervisor
}

func newDesignSpec(o Options) (designSpec, error) {
	var s designSpec
	if s.Name, s.Cached = strings.CutPrefix(strings.ToLower(o.Design), "cache-"); s.Name == "cache" {
		s.Name, s.Cached = "local", true
	}
	if o.Cache != "" {
		s.Cached, s.Settings = true, []faults.KV{{Key: "memqcache_method", Value: o.Cache}}
	}
	d, err := s.design()
	if err != nil {
		return s, err
	}
	if s.masterKey, err = readMasterKey(o.MasterKeyFile); err != nil {
		return s, err
	}
	for _, typed := range o.Settings {
		kv, err := experiments.Catalog().Empty().NormalizeSetting(typed)
		if err != nil {
			return s, err
		}
		if kv.Key == "encryption" {
			return s, errors.New("setting encryption uses a public test key; use --master-key-file")
		}
		if !s.Cached && !applies(kv.Key, d) && applies(kv.Key, cache.Wrap(d)) {
			return s, fmt.Errorf("setting %s needs --cache", kv.Key)
		}
		if !applies(kv.Key, d) {
			return s, fmt.Errorf("setting %s does not apply when serving %s", kv.Key, d.Name)
		}
		if _, twice := faults.Lookup(s.Settings, kv.Key); twice {
			return s, fmt.Errorf("setting %s is given twice", kv.Key)
		}
		s.Settings = append(s.Settings, kv)
	}
	_, _, err = s.build()
	return s, err
}

// storage returns the design that owns the data.
func (s designSpec) storage() (scenario.Design, error) {
	var names []string
	for _, d := range experiments.Designs() {
		if d.Name == s.Name {
			return d, nil
		}
		names = append(names, d.Name)
	}
	hint := ""
	if guess := misspelled.Design(s.Name, names); guess != "" {
		hint = fmt.Sprintf("; did you mean %q?", guess)
	}
	return scenario.Design{}, fmt.Errorf("no design is named %q%s\ndesigns: %s", s.Name, hint, strings.Join(names, ", "))
}

func (s designSpec) design() (scenario.Design, error) {
	d, err := s.storage()
	if s.Cached {
		d = cache.Wrap(d)
	}
	return d, err
}

func (s designSpec) build() (*scenario.Env, sim.Config, error) {
	d, err := s.design()
	if err != nil {
		return nil, sim.Config{}, err
	}

	catalog := experiments.Catalog()
	spec, err := catalog.ServedSpec(d)
	if err != nil {
		return nil, sim.Config{}, err
	}
	return deploy.Servers(spec, s.Settings, catalog.Memory())
}

func applies(key string, d scenario.Design) bool {
	return slices.ContainsFunc(settingsOf(d), func(s scenario.Setting) bool { return s.Key == key })
}

// settingsOf returns the settings of a design that have an effect on a real server.
func settingsOf(d scenario.Design) []scenario.Setting {
	simulated := []string{"cores", "cost", "costs", "cpu", "disk", "encryption", "net", "sched"}
	return slices.DeleteFunc(slices.Concat(d.Settings, scenario.Universal()), func(s scenario.Setting) bool {
		group, _, _ := strings.Cut(s.Key, ".")
		return s.Line != scenario.ConfigLine || !s.AppliesIn(scenario.Measured|scenario.Served) || !scenario.Tables.Has(s.Needs) ||
			slices.Contains(simulated, group) || s.Key == "pool.lasting"
	})
}
