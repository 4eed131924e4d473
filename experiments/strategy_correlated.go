package experiments

import (
	"slices"
	"time"

	"tornpage/faults"
	"tornpage/sim/draw"
)

// Correlated is the default strategy. It draws plans with faults.Correlated from
// the profile that the scenario declares. One seed in eight gets the plan of PCT
// instead, whose faults are independent and assume nothing about the design.
type Correlated struct {
	// Fixed names the settings that the caller will override. Groups of settings
	// that are only safe together are not drawn if they include one of them.
	Fixed []string
}

// Name implements Strategy.
func (Correlated) Name() string { return "correlated" }

// About implements Strategy.
func (Correlated) About() string {
	return "related faults derived from the design's roles, quorums and timeouts, under idle to saturated load"
}

// Plan implements Strategy.
func (c Correlated) Plan(sc Scenario, seed uint64) faults.Plan {
	if sc.steps != nil {
		return sc.Plan(seed)
	}
	if r := draw.New(seed, "strategy", "correlated"); r.Chance(1, 8) {
		return PCT{}.Plan(sc, seed)
	}
	space := sc.Space
	space.Profile = sc.profile()
	return faults.Correlated(seed, space, c.Fixed...)
}

// profile is the scenario's own profile with that of the compute layer.
func (s Scenario) profile() faults.Profile {
	p := faults.Profile{Marks: s.Must()}
	if s.custom != nil {
		return p.With(s.Space.Profile)
	}
	p = p.With(computeProfile())
	if s.relational {
		p = p.With(tablesProfile())
	} else {
		p = p.With(keyValueProfile())
	}
	// A workload that does not vary the table's size may depend on it.
	if !slices.ContainsFunc(s.Space.Params, func(d faults.Dim) bool { return d.Key == "keys" }) {
		p.Params = nil
	}
	return p.With(s.Space.Profile).With(designProfile(s.Name))
}

// computeProfile varies what the compute layer has on every design.
func computeProfile() faults.Profile {
	return faults.Profile{
		Params: []faults.Dim{faults.Vary("writes", "20", "80", "90", "100")},
		Config: []faults.Dim{
			faults.Vary("pool.pages", "16", "24", "64"),
			faults.Vary("value.fixed", "on"),
			faults.Vary("xid.batch", "1", "1000", "8192"),
			faults.Vary("status.cache", "1", "1024"),
			faults.Vary("writer.pages", "1", "64"),
		},
	}
}

func keyValueProfile() faults.Profile {
	return faults.Profile{
		Latency: 1500 * time.Microsecond,
		Params:  []faults.Dim{faults.Vary("keys", "3", "6", "12", "24"), faults.Vary("group", "1", "2", "8"), faults.Vary("mix", "groups")},
	}
}

func tablesProfile() faults.Profile {
	return faults.Profile{
		Latency: 10 * time.Millisecond,
		Params:  []faults.Dim{faults.Vary("keys", "4", "8", "12", "24"), faults.Vary("deletes", "0", "3", "5")},
		Config: []faults.Dim{
			faults.Vary("tree.items", "3", "3", "32"),
			faults.Vary("vacuum.inserts", "1", "1000"),
			faults.Vary("vacuum.limit", "5", "200"),
		},
		Variants: []faults.Variant{
			{Config: []faults.KV{{Key: "vacuum.nap", Value: "2ms"}, {Key: "vacuum.threshold", Value: "1"}, {Key: "vacuum.inserts", Value: "1"}}},
			{Config: []faults.KV{{Key: "vacuum.nap", Value: "1s"}, {Key: "vacuum.numbers", Value: "postgres"}}},
		},
	}
}
