package search

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
	"tornpage/internal/pass"
	"tornpage/sim"
)

// EnoughSeeds is how many seeds reach all required marks of their scenario. Fewer may miss some by chance.
const EnoughSeeds = 50

// AllEvidence adds the marks and the drills' transitions to the evidence of the seeds.
func (t *Totals) AllEvidence() pass.Evidence {
	e := t.Evidence
	for _, mark := range slices.Sorted(maps.Keys(t.Marks)) {
		if t.Marks[mark] >= Least(mark) {
			e.Show(factOfMark(mark))
		}
	}

	for _, mark := range t.Missed {
		switch {
		case mark == sim.MarkIOUnprotected:
			e.Need(pass.Need{Fact: factOfMark(mark), Next: `run more seeds, or aim a crash with "after 3 io.unprotected on db kill db"; ` +
				"or rule tears out with both disk.sector=8192 and kill.torn-writes=off"})
		case t.Seeds >= EnoughSeeds:
			e.Need(pass.Need{Fact: factOfMark(mark), Reason: t.DescribeMissed(mark), Next: "run more seeds, unless one of your settings turns that code off"})
		}
	}

	for _, name := range slices.Sorted(maps.Keys(t.Drills)) {
		d, completed := t.Drills[name], pass.Fact{Kind: pass.Transition, Name: strconv.Quote(name)}
		if d.Rounds > 0 {
			e.Show(completed)
		}
		if !d.Optional && d.Seeds >= enoughDrillSeeds && t.Seeds >= EnoughSeeds {
			e.Need(pass.Need{Fact: completed, Next: "run more seeds, unless one of your settings rules it out"})
		}
	}
	return e
}

func factOfMark(mark string) pass.Fact {
	if mark == sim.MarkIOUnprotected { // a hunt counts it only if the crash tore the write
		return pass.Fact{Kind: pass.Tear}
	}
	return pass.Fact{Kind: pass.Mark, Name: mark}
}

// AllGaps returns what keeps the seeds from being a pass, apart from their failures.
func (t *Totals) AllGaps() pass.Gaps { return slices.Concat(t.AllEvidence().Gaps(), t.Gaps) }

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
