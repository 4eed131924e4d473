package search

import (
	"fmt"
	"maps"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
	"tornpage/internal/pass"
	"tornpage/sim"
)

// EnoughSeeds is how many seeds reach all required marks of their scenario. Fewer may miss some by chance.
const EnoughSeeds = 50

// addGaps keeps the gaps that further seeds have too. It is called before those seeds are counted.
func (t *tally) addGaps(gaps pass.Gaps) {
	if t.Seeds == 0 {
		t.Gaps = gaps
	} else {
		t.Gaps = t.Gaps.Shared(gaps)
	}
}

// AllGaps returns what keeps the seeds from being a pass, apart from their failures.
func (t *Totals) AllGaps() pass.Gaps {
	gaps := slices.Clone(t.Gaps)
	for _, mark := range t.Missed {
		switch {
		case mark == sim.MarkIOUnprotected:
			gaps = append(gaps, pass.Gap{
				Reason: "no crash tore an unprotected page write",
				Next: `run more seeds, or aim a crash with "after 3 io.unprotected on db kill db"; ` +
					"or rule tears out with both disk.sector=8192 and kill.torn-writes=off",
			})
		case t.Seeds >= EnoughSeeds:
			gaps = append(gaps, pass.Gap{
				Reason: t.DescribeMissed(mark),
				Next:   "run more seeds, unless one of your settings turns that code off",
			})
		}
	}

	for _, name := range slices.Sorted(maps.Keys(t.Drills)) {
		if d := t.Drills[name]; d.Rounds == 0 && !d.Optional && d.Seeds >= enoughDrillSeeds && t.Seeds >= EnoughSeeds {
			gaps = append(gaps, pass.Gap{
				Reason: fmt.Sprintf("the transition %q was never completed in its %s", name, format.Plural(d.Seeds, "seed")),
				Next:   "run more seeds, unless one of your settings rules it out",
			})
		}
	}
	return gaps
}

// DescribeMissed says that the seeds have not reached a required mark often enough.
func (t *Totals) DescribeMissed(mark string) string {
	return fmt.Sprintf("the required mark %s was reached %s, and needs %d", mark, format.Plural(t.Marks[mark], "time"), Least(mark))
}

// Worst is Broken if any seed was, and else Undecided if any was or there are gaps.
func (t *Totals) Worst() checkers.Result {
	worst := checkers.Holds
	for _, g := range t.Failures {
		if g.Result == checkers.Broken {
			return checkers.Broken
		}
		worst = g.Result
	}
	return run.Decide(worst, t.AllGaps())
}
