package search

import (
	"slices"

	"tornpage/experiments/harness/run"
)

// WindowCoverage says which pairs of a held message or sync and a disturbance a hunt has tried.
type WindowCoverage struct {
	Disturbances []string // as from faults.Disturbances
	// Tried has an entry for each type that a survey saw, such as "ps send.51.7": the
	// disturbances that happened while it was held, sorted.
	Tried map[string][]string
}

// Share returns the number of pairs that happened and the number of all pairs.
func (c *WindowCoverage) Share() (tried, all int) {
	for _, disturbances := range c.Tried {
		tried += len(disturbances)
	}
	return tried, len(c.Tried) * len(c.Disturbances)
}

// mergeCoverage adds other to c and returns it. Either may be nil; other is not changed or kept.
func mergeCoverage(c, other *WindowCoverage) *WindowCoverage {
	if other == nil {
		return c
	}
	if c == nil {
		c = &WindowCoverage{Tried: map[string][]string{}}
	}
	c.Disturbances = union(c.Disturbances, other.Disturbances)
	for name, disturbances := range other.Tried {
		c.Tried[name] = union(c.Tried[name], disturbances)
	}
	return c
}

// union adds more to a sorted set.
func union(set, more []string) []string {
	for _, s := range more {
		if i, found := slices.BinarySearch(set, s); !found {
			set = slices.Insert(set, i, s)
		}
	}
	return set
}

// coverage returns the windows that happened in a run of the plan, or nil if it has none.
func (a aimedPlan) coverage(r *run.Result) *WindowCoverage {
	if a.schedule == nil {
		return nil
	}
	c := &WindowCoverage{Disturbances: a.schedule.disturbances, Tried: map[string][]string{}}
	for _, t := range a.schedule.types {
		c.Tried[t.name] = nil
	}
	for i, w := range a.windows {
		if slices.ContainsFunc(a.evidence[i], func(step int) bool { return step < len(r.Plan.Steps) && !slices.Contains(r.Unfired, step) }) {
			name := typeName(w.Events[0])
			c.Tried[name] = union(c.Tried[name], []string{w.Disturbance})
		}
	}
	return c
}
