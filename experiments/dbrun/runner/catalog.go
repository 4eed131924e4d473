package runner

import (
	"math"
	"reflect"
	"slices"

	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Catalog is what a scenario knows about the designs and workloads of its program.
// It is passed in, so that running one scenario does not link all the others.
type Catalog struct {
	// Settings are accepted in every plan. A scenario ignores those it does not read.
	Settings []scenario.Setting
	// Aliases are other names for Settings.
	Aliases faults.Aliases
	// Checks describes the checks of the designs.
	Checks []scenario.Check
	// Marks are the names of all marks in the built-in code, sorted.
	Marks []string
	// HasDesign reports whether a design is built in.
	HasDesign func(name string) bool
	// IsRegistered reports whether a scenario that Find returned has parts from the user's program.
	IsRegistered func(Scenario) bool
	// Memory returns the bytes that the process may use.
	Memory func() int64
	// Find returns the scenario that a plan names.
	Find func(name string) (Scenario, error)
}

// NewCatalog returns a catalog with only the common settings. The caller sets Find.
func NewCatalog() *Catalog {
	return &Catalog{
		Settings:     scenario.Universal(),
		Memory:       func() int64 { return math.MaxInt64 },
		HasDesign:    func(string) bool { return false },
		IsRegistered: func(Scenario) bool { return false },
	}
}

// Catalog returns the catalog that composed the scenario.
func (s Scenario) Catalog() *Catalog { return s.catalog }

// Accept adds the settings that the catalog lacks.
func (c *Catalog) Accept(settings []scenario.Setting) {
	c.Settings = setting.Merge(c.Settings, settings)
}

// AddDesign adds a design's settings, aliases and checks.
func (c *Catalog) AddDesign(d scenario.Design) {
	c.Accept(d.Settings)
	c.Aliases, c.Checks = slices.Concat(c.Aliases, d.Aliases), slices.Concat(c.Checks, d.Checks)
}

// Keys returns the sorted keys of the scenario line and of the config line.
func (c *Catalog) Keys() (params, config []string) {
	for _, s := range c.Settings {
		if s.Line == scenario.ScenarioLine {
			params = append(params, s.Key)
		} else {
			config = append(config, s.Key)
		}
	}
	slices.Sort(params)
	slices.Sort(config)
	return params, config
}

// SettingsOf reads and checks the scenario and config lines of a plan.
func (c *Catalog) SettingsOf(p faults.Plan) (Settings, error) {
	sc, _ := c.Find(p.Scenario) // an unknown scenario has the catalog's settings
	sc.catalog = c
	set, _, err := sc.readSettings(p)
	return set, err
}

// sameSettings is run.Wording.SameSettings.
func (c *Catalog) sameSettings(a, b faults.Plan) bool {
	first, firstErr := c.SettingsOf(a)
	second, secondErr := c.SettingsOf(b)
	return firstErr == nil && secondErr == nil && reflect.DeepEqual(first, second)
}

// Empty returns a scenario without a design, which accepts the settings and aliases of the whole catalog.
func (c *Catalog) Empty() Scenario { return Scenario{catalog: c} }
