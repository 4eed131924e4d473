package search

import (
	"slices"

	"tornpage/experiments/harness/run"
)

// Merge returns the totals of two hunts over adjacent seeds, as if one had run them
// all. first may be nil. hashes holds Row.Hash of each seed of second, in order.
func (h Hunt) Merge(first, second *Totals, hashes []uint64) *Totals {
	t := tallyOf(first)
	t.Evidence.Add(second.Evidence)
	if t.Seeds == 0 || second.Seeds > 0 && second.Gaps == nil {
		t.Gaps = second.Gaps
	}
	t.Seeds += second.Seeds
	t.Events += second.Events
	t.Virtual += second.Virtual
	addOutcomes(&t.Outcomes, second.Outcomes)
	t.Overloaded += second.Overloaded
	t.PorcupineOps += second.PorcupineOps
	t.addChecks(second.CountedSeeds, second.Checks)
	t.addDemands(second.Demands)
	t.addDrills(second.Drills)
	t.Kills += second.Kills
	t.PowerOffs += second.PowerOffs
	t.Torn += second.Torn
	t.planned |= setOf(second.Planned)
	t.struck |= setOf(second.Struck)
	for mark, n := range second.Marks {
		t.Marks[mark] += n
	}
	for _, hash := range hashes {
		t.Hash = FoldHash(t.Hash, hash)
	}
	for _, g := range second.Failures {
		t.addFailures(g.Breach, g.Seeds...)
	}
	t.finish(h.requiredMarks(&t.Totals))
	return &t.Totals
}

func (t *tally) addFailures(b run.Breach, seeds ...uint64) {
	i := slices.IndexFunc(t.Failures, func(g Group) bool { return g.Breach == b })
	if i < 0 {
		i = len(t.Failures)
		t.Failures = append(t.Failures, Group{Breach: b})
	}
	t.Failures[i].Seeds = append(t.Failures[i].Seeds, seeds...)
}
