package search

import (
	"maps"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
)

// CheckTotal is how much one check judged in the runs of a hunt.
type CheckTotal struct {
	checkers.Judged
	Seeds        uint64 `json:"seeds"`                   // in which it judged something, or failed
	ExcusedSeeds uint64 `json:"excused_seeds,omitempty"` // in which it held only with an exception
	Excused      uint64 `json:"excused,omitempty"`       // things that it accepted, if it counts them
}

// keyValueChecks are reported for every workload, but apply only to those that record keys and values.
var keyValueChecks = []string{"dirty", "linear", "views", "durable", "atomic", "prefix"}

// checkTotalsOf returns the counts of one run. It leaves out the checks that do not count, and
// those that no seed of this workload can exercise.
func checkTotalsOf(m *run.Traced) map[string]CheckTotal {
	hasKeys := slices.ContainsFunc(m.History.Ops, func(o checkers.Op) bool { return o.Kind != checkers.Other })

	totals := map[string]CheckTotal{}
	for _, v := range m.Verdicts {
		judged := v.Evidence.Judged
		if judged == nil || v.Vacuous() && !hasKeys && slices.Contains(keyValueChecks, v.Check) {
			continue
		}

		total := totals[v.Check] // several contracts of one scenario may report the same check
		total.Count += judged.Count
		total.Unit = judged.Unit
		if judged.Count > 0 || v.Result == checkers.Broken {
			total.Seeds = 1
		}
		if run.Exception(v) != "" {
			total.ExcusedSeeds = 1
			total.Excused += uint64(v.Evidence.Excused)
		}
		totals[v.Check] = total
	}
	return totals
}

// addChecks adds the counts of further seeds.
func (t *tally) addChecks(seeds uint64, checks map[string]CheckTotal) {
	t.CountedSeeds += seeds
	if t.Checks == nil && len(checks) > 0 {
		t.Checks = map[string]CheckTotal{}
	}

	for name, more := range checks {
		more.Count += t.Checks[name].Count
		more.Seeds += t.Checks[name].Seeds
		more.ExcusedSeeds += t.Checks[name].ExcusedSeeds
		more.Excused += t.Checks[name].Excused
		t.Checks[name] = more
	}
}

// Unexercised lists the checks that judged nothing in any seed, by name. It is empty if the
// counts of some seeds are unknown.
func (t *Totals) Unexercised() []string {
	if t.CountedSeeds < t.Seeds {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.Checks)), func(name string) bool { return t.Checks[name].Seeds > 0 })
}
