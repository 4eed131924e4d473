package story

import (
	"slices"

	"tornpage/experiments/harness/run"
)

// Rule returns what a check requires, in plain words, or "" for an unknown check.
func Rule(sc run.Scenario, check string) string {
	c, _ := describe(sc, check)
	return c.Rule
}

// describe finds a check among the design's own, the common ones and those of other designs.
func describe(sc run.Scenario, name string) (run.Check, bool) {
	all := slices.Clone(sc.Checks)
	if common := run.LookUpCheck(name); common.Rule != "" {
		all = append(all, run.Check{Name: name, Rule: common.Rule, Violation: common.Violation})
	}
	for _, c := range append(all, sc.OtherChecks...) {
		if c.Name == name {
			return c, true
		}
	}
	return run.Check{}, false
}
