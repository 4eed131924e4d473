package search

import (
	"slices"

	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim/draw"
)

// enoughDrillSeeds is how many seeds of one drill complete its transition. Fewer may fail to by chance.
const enoughDrillSeeds = 8

// DrillTotal is what the seeds of one drill have done.
type DrillTotal struct {
	Seeds  uint64 `json:"seeds"`
	Rounds uint64 `json:"rounds"` // transitions that ended while the clients worked
	// Optional says that the user's settings may rule the transition out.
	Optional bool `json:"optional,omitempty"`
}

// drillOf returns the drill of a seed, or nil. The odd seeds take the drills in turn, so that even a short hunt runs each.
func drillOf(drills []faults.Drill, seed uint64) *faults.Drill {
	if len(drills) == 0 || seed%2 == 0 {
		return nil
	}
	return &drills[seed/2%uint64(len(drills))]
}

// fixes reports whether the caller decides a setting.
func (c Correlated) fixes(key string) bool {
	_, hasValue := faults.Lookup(c.Values, key)
	return hasValue || slices.Contains(c.Fixed, key)
}

// drawDrillSettings draws those settings of a drill that the caller leaves open.
func (c Correlated) drawDrillSettings(d *faults.Drill, seed uint64) (settings run.Overrides) {
	if d == nil {
		return settings
	}

	for _, dim := range d.Settings {
		if r := draw.New(seed, "drill", dim.Key); !c.fixes(dim.Key) {
			settings.Fixed = append(settings.Fixed, dim.Key)
			settings.Values = append(settings.Values, faults.KV{Key: dim.Key, Value: dim.Values[r.N(uint64(len(dim.Values)))]})
		}
	}
	return settings
}

// drillTotalOf returns the total of one seed that has run a drill.
func (h Hunt) drillTotalOf(d *faults.Drill, r *run.Result) map[string]DrillTotal {
	isOptional := slices.ContainsFunc(h.Fixed, func(kv faults.KV) bool {
		isNeeded := slices.ContainsFunc(d.Settings, func(dim faults.Dim) bool { return dim.Key == kv.Key })
		return isNeeded || slices.Contains(h.Scenario.DisabledMarks[kv], d.End)
	})

	total := DrillTotal{Seeds: 1, Rounds: r.Rounds, Optional: isOptional}
	if d.Once { // several hosts may reach its end mark
		total.Rounds = min(total.Rounds, 1)
	}
	return map[string]DrillTotal{d.Name: total}
}

// addDrills adds the rounds of further seeds.
func (t *tally) addDrills(more map[string]DrillTotal) {
	if t.Drills == nil && len(more) > 0 {
		t.Drills = map[string]DrillTotal{}
	}

	for name, m := range more {
		t.Drills[name] = DrillTotal{t.Drills[name].Seeds + m.Seeds, t.Drills[name].Rounds + m.Rounds, m.Optional}
	}
}
