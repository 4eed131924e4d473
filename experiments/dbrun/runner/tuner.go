package runner

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/experiments/scenario/protection"
	"tornpage/faults"
	"tornpage/sim/draw"
)

// tuner is the run.Tuner of a design with a workload.
type tuner struct{ Scenario }

func (sc tuner) Space() faults.Space {
	space := sc.Scenario.Space
	space.Profile = profileOf(sc.Scenario)
	return space
}

func (sc tuner) DrawLayout(seed uint64, c run.Overrides) ([]faults.KV, faults.Space) {
	if slices.Contains(c.Fixed, scenario.DemandKey) { // as in withoutVariants
		c.Fixed = slices.Concat(c.Fixed, sc.variantKeys())
	}

	layout := drawLayout(c, &sc.Scenario, seed)
	return append(layout, drawEncryption(c, sc.Scenario, seed)...), sc.Space()
}

func (sc tuner) Vary(p faults.Plan, space faults.Space, c run.Overrides) faults.Plan {
	p = sc.fixLoad(sc.Fit(sc.drawAsyncCommits(drawOccasional(c, sc.Scenario, p)), c))
	if _, stalls := faults.Lookup(p.Config, "sched.stall"); stalls && !sc.ownEngine() {
		p.Config = faults.WithValues(p.Config, faults.KV{Key: "pool.preempt", Value: "on"}) // so that a stall can fall between any two pages
	}

	x, err := sc.buildDesign(c.Apply(p, sc.Set))
	if err != nil {
		return p // running the plan reports the error
	}
	if !sc.ownEngine() {
		p = aimAtUnprotectedWrites(sc.drawRaces(p, x), x)
	}

	return sc.drawLastingFaults(faults.AddAimedFaults(sc.drawPhases(p), space), space, x)
}

// fixLoad makes a drawn plan run a fixed number of operations, each of which waits for its server. The generators
// place faults among those operations, and clients that used the other server would spend them all on the first outage.
func (s Scenario) fixLoad(p faults.Plan) faults.Plan {
	if _, isSet := faults.Lookup(p.Params, "ops"); !isSet {
		p.Params = faults.WithValues(p.Params, faults.KV{Key: "ops", Value: strconv.Itoa(setting.DefaultOps)})
	}
	if setting.Index(s.design.Settings, "reroute") >= 0 {
		p.Params = faults.WithValues(p.Params, faults.KV{Key: "reroute", Value: "off"})
	}
	return p
}

// drawOccasional adds values of scenario.Field.Sometimes to half of the plans. Each setting
// that the plan leaves at its default gets one with a chance of one in six.
func drawOccasional(c run.Overrides, sc Scenario, p faults.Plan) faults.Plan {
	if r := draw.New(p.Seed, "occasional", sc.Name); r.Chance(1, 2) {
		return p
	}
	for _, s := range sc.Settings() {
		line := &p.Config
		if s.Line == scenario.ScenarioLine {
			line = &p.Params
		}
		if len(s.Occasional) == 0 || !s.AppliesIn(scenario.Checked) || slices.Contains(c.Fixed, s.Key) {
			continue
		}

		// A setting that every plan draws would otherwise never get the values that only Sometimes has.
		_, isSet := faults.Lookup(*line, s.Key)
		addsValues := len(s.Drawn) > 0 && !slices.Contains(s.Drawn, s.Occasional[0])
		if r := draw.New(p.Seed, "occasional", s.Key); (!isSet || addsValues) && r.Chance(1, 6) {
			*line = faults.WithValues(*line, faults.KV{Key: s.Key, Value: s.Occasional[r.N(uint64(len(s.Occasional)))]})
		}
	}
	return p
}

// Fit fits the design's timeouts and windows to a slow network that the caller sets.
// A lease that is shorter than a round trip would stall a correct design.
func (sc tuner) Fit(p faults.Plan, c run.Overrides) faults.Plan {
	p = sc.withoutVariants(p, c)

	// Some seeds draw atomic pages, so that they can do without images. That would hide the risk of the caller's own choice to do so.
	if _, lacksImages := protection.ImagesOff(c.Values); lacksImages && slices.Contains(p.Config, faults.KV{Key: setting.TornWritesKey, Value: "off"}) {
		isAtomicity := func(kv faults.KV) bool { return kv.Key == setting.TornWritesKey || kv.Key == "disk.sector" }
		p.Config = slices.DeleteFunc(slices.Clone(p.Config), isAtomicity)
	}

	hardware := scenario.ReadHardware(scenario.NewValues(faults.Plan{Config: c.Values}, nil))
	if hardware.NetworkSlowdown() == 1 {
		return p
	}

	for _, s := range sc.Settings() {
		factor := hardware.Growth(s)
		if factor == 1 || slices.Contains(c.Fixed, s.Key) {
			continue
		}

		line := &p.Config
		if _, isParam := faults.Lookup(p.Params, s.Key); isParam {
			line = &p.Params
		}

		drawn, _ := faults.Lookup(*line, s.Key)
		if timeout, _ := time.ParseDuration(drawn); s.SoftTimeout && timeout >= time.Second {
			continue // it already outlasts many round trips
		}
		if s.NetworkTimeout { // the plan then shows the value
			drawn = cmp.Or(drawn, s.Default)
		}
		if value, ok := multiply(drawn, factor); ok {
			*line = faults.WithValues(*line, faults.KV{Key: s.Key, Value: value})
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
func drawLayout(c run.Overrides, sc *Scenario, seed uint64) (layout []faults.KV) {
	if sc.extend == nil {
		return nil
	}
	for _, d := range sc.layouts {
		r := draw.New(seed, "layout", sc.Name, d.Key)
		if value, ok := faults.Lookup(c.Values, d.Key); ok {
			layout = append(layout, faults.KV{Key: d.Key, Value: value})
		} else if len(d.Values) > 0 && !slices.Contains(c.Fixed, d.Key) {
			layout = append(layout, faults.KV{Key: d.Key, Value: d.Values[r.N(uint64(len(d.Values)))]})
		}
	}
	sc.Space = sc.SpaceWith(layout)
	return layout
}

// SpaceWith returns Space with the nodes and marks that exist under the given settings.
func (s Scenario) SpaceWith(config []faults.KV) faults.Space {
	if s.extend == nil {
		return s.Space
	}

	f := scenario.Faults{Space: s.Space}
	for _, shared := range []*[]string{&f.Hosts, &f.Machines, &f.Zones, &f.Markers, &f.Marks} {
		*shared = slices.Clone(*shared)
	}
	f.Disks, f.Config, f.Profile = slices.Clone(f.Disks), slices.Clone(f.Config), f.Profile.With(faults.Profile{})
	s.extend(scenario.NewValues(faults.Plan{Config: config}, nil), &f)
	return f.Space
}

// drawEncryption turns encryption on in a few plans of the built-in designs. Table
// workloads get fewer, because their I/O makes the cipher dominate the run time.
func drawEncryption(c run.Overrides, sc Scenario, seed uint64) []faults.KV {
	oneIn := uint64(16)
	if sc.relational {
		oneIn = 64
	}
	builtin := sc.catalog.HasDesign(sc.design.Name)
	if r := draw.New(seed, "encryption", sc.Name); !builtin || slices.Contains(c.Fixed, "encryption") || !r.Chance(1, oneIn) {
		return nil
	}
	return []faults.KV{{Key: "encryption", Value: "on"}}
}
