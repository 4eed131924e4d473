package runner

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim/draw"
)

// Correlated draws plans with faults.Correlated from
// the profile that the scenario declares. One seed in twelve gets the plan of PCT
// instead, whose faults are independent and assume nothing about the design.
type Correlated struct {
	// Fixed names the settings that the caller will override. Groups of settings
	// that are only safe together are not drawn if they include one of them.
	Fixed []string
	// Values optionally gives the values of Fixed, so that faults reach the nodes they add.
	Values []faults.KV
}

// Name implements Strategy.
func (Correlated) Name() string { return "correlated" }

// About implements Strategy.
func (Correlated) About() string {
	return "related faults derived from the design's roles, quorums and timeouts, under idle to saturated load"
}

// Plan implements Strategy.
func (c Correlated) Plan(sc Scenario, seed uint64) faults.Plan {
	p, _ := c.draw(sc, seed)
	return p
}

// draw returns the plan of a seed and the space of its layout.
func (c Correlated) draw(sc Scenario, seed uint64) (faults.Plan, faults.Space) {
	if sc.steps != nil {
		return sc.Plan(seed), sc.Space
	}
	if r := draw.New(seed, "strategy", "correlated"); r.Chance(1, 12) {
		return c.fitToNetwork(sc, PCT{}.Plan(sc, seed)), sc.profiledSpace()
	}
	layout := c.drawLayout(&sc, seed)
	space := sc.profiledSpace()
	p := faults.Correlated(seed, space, c.Fixed...)
	p.Config = faults.WithValues(p.Config, append(layout, c.drawEncryption(sc, seed)...)...)
	p = c.fitToNetwork(sc, c.drawOccasional(sc, p))
	if _, stalls := faults.Lookup(p.Config, "sched.stall"); stalls && sc.custom == nil && !sc.ownEngine() {
		p.Config = faults.WithValues(p.Config, faults.KV{Key: "pool.preempt", Value: "on"}) // so that a stall can fall between any two pages
	}
	// A client whose request was lost must retry before the progress check expires.
	// Plans with a timeout of a minute lose no requests.
	if timeout, most := faults.NewValues("", p.Params).Duration("timeout", 0, 0, time.Hour), sc.patience()*3/4; most < timeout && timeout < time.Minute {
		p.Params = faults.WithValues(p.Params, faults.KV{Key: "timeout", Value: faults.FormatDuration(most)})
	}
	if sc.alwaysAimed {
		p.Steps = append(sc.aimed(seed), p.Steps...)
	}
	return p, space
}

// drawOccasional adds values of scenario.Field.Sometimes to half of the plans. Each setting
// that the plan leaves at its default gets one with a chance of one in six.
func (c Correlated) drawOccasional(sc Scenario, p faults.Plan) faults.Plan {
	if r := draw.New(p.Seed, "occasional", sc.Name); sc.custom != nil || r.Chance(1, 2) {
		return p
	}
	for _, s := range sc.Settings() {
		line := &p.Config
		if s.Line == scenario.ScenarioLine {
			line = &p.Params
		}
		if _, drawn := faults.Lookup(*line, s.Key); drawn || len(s.Occasional) == 0 || !s.AppliesIn(scenario.Checked) || slices.Contains(c.Fixed, s.Key) {
			continue
		}
		if r := draw.New(p.Seed, "occasional", s.Key); r.Chance(1, 6) {
			*line = append(*line, faults.KV{Key: s.Key, Value: s.Occasional[r.N(uint64(len(s.Occasional)))]})
		}
	}
	return p
}

// fitToNetwork fits the design's timeouts and windows to a slow network that the caller sets.
// A lease that is shorter than a round trip would stall a correct design.
func (c Correlated) fitToNetwork(sc Scenario, p faults.Plan) faults.Plan {
	hardware := scenario.ReadHardware(scenario.NewValues(faults.Plan{Config: c.Values}, nil))
	if hardware.NetworkSlowdown() == 1 {
		return p
	}

	for _, s := range sc.Settings() {
		if !s.NetworkTimeout && !s.GrowsWithLatency || slices.Contains(c.Fixed, s.Key) {
			continue
		}

		factor := hardware.TimeoutFactor()
		if s.GrowsWithLatency {
			factor = hardware.NetworkSlowdown()
		}
		drawn, _ := faults.Lookup(p.Config, s.Key)
		if s.NetworkTimeout {
			drawn = cmp.Or(drawn, s.Default)
		}
		if value, ok := multiply(drawn, factor); ok {
			p.Config = faults.WithValues(p.Config, faults.KV{Key: s.Key, Value: value})
		}
	}
	return p
}

// multiply scales a timeout, a size or a count. It reports false for no value and for zero, which turns a limit off.
func multiply(value string, factor int) (string, bool) {
	if timeout, err := time.ParseDuration(value); err == nil {
		return faults.FormatDuration(max(timeout, 10*time.Millisecond) * time.Duration(factor)), timeout > 0
	}

	size, err := faults.ParseBytes(value)
	return strconv.FormatInt(size*int64(factor), 10), err == nil && size > 0
}

// drawLayout draws the settings that add nodes, and extends the scenario's space to match.
func (c Correlated) drawLayout(sc *Scenario, seed uint64) (layout []faults.KV) {
	if sc.extend == nil {
		return nil
	}
	for _, d := range sc.layouts {
		r := draw.New(seed, "layout", sc.Name, d.Key)
		if value, ok := faults.Lookup(c.Values, d.Key); ok {
			layout = append(layout, faults.KV{Key: d.Key, Value: value})
		} else if !slices.Contains(c.Fixed, d.Key) {
			layout = append(layout, faults.KV{Key: d.Key, Value: d.Values[r.N(uint64(len(d.Values)))]})
		}
	}
	f := scenario.Faults{Space: sc.Space}
	for _, shared := range []*[]string{&f.Hosts, &f.Machines, &f.Zones, &f.Markers, &f.Marks} {
		*shared = slices.Clone(*shared)
	}
	f.Disks, f.Config, f.Profile = slices.Clone(f.Disks), slices.Clone(f.Config), f.Profile.With(faults.Profile{})
	sc.extend(scenario.NewValues(faults.Plan{Config: layout}, nil), &f)
	sc.Space = f.Space
	return layout
}

// ProfileOf returns the scenario's own profile with that of the compute layer.
func ProfileOf(s Scenario) faults.Profile {
	p := faults.Profile{Marks: s.Must()}
	if s.custom != nil {
		return p.With(s.Space.Profile)
	}
	p = p.With(computeProfile())
	if s.relational {
		p = p.With(tablesProfile())
		p.Latency += 5 * s.Space.Profile.Latency // a transaction goes to storage many times
	} else {
		p = p.With(keyValueProfile())
	}
	// A workload that does not vary the table's size may depend on it.
	fixedSize := !slices.ContainsFunc(s.Space.Params, func(d faults.Dim) bool { return d.Key == "keys" })
	if fixedSize {
		p.Params = nil
	}
	p = p.With(s.Space.Profile)
	own := s.Settings()
	unused := func(d faults.Dim) bool { return indexSetting(own, d.Key) < 0 }
	p.Params, p.Config = slices.DeleteFunc(p.Params, unused), slices.DeleteFunc(p.Config, unused)
	p.Variants = slices.DeleteFunc(p.Variants, func(v faults.Variant) bool {
		return slices.ContainsFunc(slices.Concat(v.Params, v.Config), func(kv faults.KV) bool {
			return indexSetting(own, kv.Key) < 0 || fixedSize && kv.Key == "keys"
		})
	})
	p.LargeSizes = slices.DeleteFunc(p.LargeSizes, func(kv faults.KV) bool { return !s.relational || indexSetting(own, kv.Key) < 0 })
	p.RareMarks = append(p.RareMarks, s.otherMarks()...)
	return p
}

// otherMarks returns the marks that the scenario does not list, of the
// components that it runs. A mark is named COMPONENT.EVENT.
func (s Scenario) otherMarks() []string {
	listed := slices.Concat(s.must, s.Space.Marks)
	runs := map[string]bool{"txn": true, "commit": true, "buffer": true}
	for _, component := range []string{"btree", "compute", "heap", "table", "vacuum"} {
		runs[component] = s.relational
	}
	if s.ownEngine() {
		clear(runs)
	}
	for _, mark := range listed {
		component, _, _ := strings.Cut(mark, ".")
		runs[component] = true
	}
	return slices.DeleteFunc(slices.Clone(CatalogOf(s).Marks), func(mark string) bool {
		component, _, _ := strings.Cut(mark, ".")
		return !runs[component] || slices.Contains(listed, mark)
	})
}

// computeProfile varies what the compute layer has on every design.
func computeProfile() faults.Profile {
	return faults.Profile{
		Params: []faults.Dim{faults.Vary("writes", "20", "80", "90", "100")},
		Config: []faults.Dim{
			faults.Vary("pool.pages", "16", "24", "64"),
			faults.Vary("pool.preempt", "on"),
			faults.Vary("value.bytes", "900"),
			faults.Vary("value.fixed", "on"),
			faults.Vary("xid.batch", "1", "1000", "3000", "20000"),
			faults.Vary("status.cache", "1", "1024"),
			faults.Vary("writer.pages", "1", "64"),
		},
	}
}

func keyValueProfile() faults.Profile {
	return faults.Profile{
		Latency: 1500 * time.Microsecond,
		Params:  []faults.Dim{faults.Vary("keys", "3", "6", "12", "24"), faults.Vary("group", "1", "2"), faults.Vary("mix", "groups")},
		Variants: []faults.Variant{ // few, large transactions
			{Params: []faults.KV{{Key: "group", Value: "12"}, {Key: "ops", Value: "120"}, {Key: "timeout", Value: "1s"}}},
		},
	}
}

func tablesProfile() faults.Profile {
	return faults.Profile{
		Latency:    10 * time.Millisecond,
		LargeSizes: []faults.KV{{Key: "pool.pages", Value: "256"}, {Key: "heap.lines", Value: "0"}, {Key: "tree.items", Value: "0"}},
		Params:     []faults.Dim{faults.Vary("keys", "2", "4", "8", "12", "24"), faults.Vary("deletes", "0", "3", "5")},
		Config: []faults.Dim{
			faults.Vary("pool.pages", "16", "32", "256"),
			faults.Vary("heap.lines", "2", "64"),
			faults.Vary("tree.items", "3", "3", "32"),
			faults.Vary("vacuum.inserts", "1", "1000"),
			faults.Vary("vacuum.limit", "5", "200"),
		},
		Variants: []faults.Variant{
			{Config: []faults.KV{{Key: "vacuum.nap", Value: "2ms"}, {Key: "vacuum.threshold", Value: "1"}, {Key: "vacuum.inserts", Value: "1"}}},
			{ // Each VACUUM may then wait 5 s for its truncation lock, so clients must time out.
				Params: []faults.KV{{Key: "timeout", Value: "1500ms"}},
				Config: []faults.KV{{Key: "vacuum.nap", Value: "1s"}, {Key: "vacuum.numbers", Value: "postgres"}},
			},
		},
	}
}
