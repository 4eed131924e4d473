package score

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
)

// Benchmark is a set of trials: each side searches for each mistake from each first seed.
type Benchmark struct {
	Sides      []Side // one or two
	Mistakes   []Mistake
	FirstSeeds []uint64
	Budget     float64 // CPU-seconds for each trial
	Results    *Results
}

// round has the trial of each side for one mistake and one first seed.
type round []Trial

// rounds returns the rounds of some mistakes that all sides have finished.
func (b Benchmark) rounds(includes func(Mistake) bool) (rounds []round) {
	for _, m := range b.Mistakes {
		for _, seed := range b.FirstSeeds {
			var r round
			for _, side := range b.Sides {
				if trial, ok := b.Results.Lookup(NewKey(side, m, seed), b.Budget); ok {
					r = append(r, trial)
				}
			}
			if includes(m) && len(r) == len(b.Sides) {
				rounds = append(rounds, r)
			}
		}
	}
	return rounds
}

// group is a set of mistakes that gets a score of its own.
type group struct {
	name     string
	includes func(Mistake) bool
}

func anyMistake(Mistake) bool { return true }

func (b Benchmark) groups() []group {
	groups := []group{{"all mistakes", anyMistake}}
	if slices.ContainsFunc(b.Mistakes, func(m Mistake) bool { return m.HeldOut }) {
		groups = append(groups,
			group{"open", func(m Mistake) bool { return !m.HeldOut }},
			group{"held-out", func(m Mistake) bool { return m.HeldOut }},
			group{"all races", func(m Mistake) bool { return m.Race }},
		)
	}
	groups = append(groups,
		group{"open races", func(m Mistake) bool { return m.Race && !m.HeldOut }},
		group{"held-out races", func(m Mistake) bool { return m.Race && m.HeldOut }},
	)

	for i, first := range b.Mistakes {
		if i == 0 || first.Program != b.Mistakes[i-1].Program {
			groups = append(groups, group{first.Program, func(m Mistake) bool { return m.Program == first.Program }})
		}
	}
	return groups
}

// limits returns the CPU-seconds for which shares are reported. The last is the budget.
func (b Benchmark) limits() []float64 {
	limits := slices.DeleteFunc([]float64{5, 15, 40}, func(limit float64) bool { return limit >= b.Budget })
	return append(limits, b.Budget)
}

// FoundPerSeed returns how many mistakes the first side has found from an average first seed.
func (b Benchmark) FoundPerSeed() float64 {
	found, _ := successes(b.rounds(anyMistake), 0, b.Budget).count(1)
	return found / float64(len(b.FirstSeeds))
}

// successes returns the outcome 1 for each trial of a side that found its mistake within a limit, and 0 for the others.
func successes(rounds []round, side int, limit float64) sample {
	s := sample{}
	for _, r := range rounds {
		outcome := 0
		if r[side].foundWithin(limit) {
			outcome = 1
		}
		s[r[side].FirstSeed] = append(s[r[side].FirstSeed], outcome)
	}
	return s
}

// advantages returns the successes of the first side minus those of the second, round by round.
func advantages(rounds []round, limit float64) sample {
	s := successes(rounds, 0, limit)
	for seed, outcomes := range successes(rounds, 1, limit) {
		for i, outcome := range outcomes {
			s[seed][i] -= outcome
		}
	}
	return s
}

// Print writes the scores of the groups, and then the trials of each mistake. It counts only trials that all sides have finished.
func (b Benchmark) Print(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)

	fmt.Fprintf(w, "\nShare of the trials that found their mistake within so many CPU-seconds, with its 95%% interval (%d of %d trials for each side):\n\n",
		len(b.rounds(anyMistake)), len(b.Mistakes)*len(b.FirstSeeds))
	fmt.Fprint(w, "group\ttrials\tside")
	for _, limit := range b.limits() {
		fmt.Fprintf(w, "\twithin %g s", limit)
	}
	fmt.Fprint(w, "\tmisses\n")
	for _, g := range b.groups() {
		b.printGroup(w, g)
	}

	fmt.Fprintf(w, "\nCPU-seconds to find each mistake, where - is a miss and ? has not been run on every side:\n\n")
	fmt.Fprint(w, "mistake\tside")
	for _, seed := range b.FirstSeeds {
		fmt.Fprintf(w, "\t%d", seed)
	}
	fmt.Fprint(w, "\tfound by\n")
	for _, m := range b.Mistakes {
		b.printMistake(w, m)
	}

	return w.Flush()
}

func (b Benchmark) printGroup(w io.Writer, g group) {
	rounds := b.rounds(g.includes)
	if len(rounds) == 0 {
		return
	}

	heading := fmt.Sprintf("%s\t%d", g.name, len(rounds))
	var misses []float64
	for i, side := range b.Sides {
		fmt.Fprintf(w, "%s\t%s", heading, side.Name)
		heading = "\t"
		for _, limit := range b.limits() {
			e := successes(rounds, i, limit).share()
			fmt.Fprintf(w, "\t%3.0f%% (%.0f to %.0f)", 100*e.value, 100*e.low, 100*e.high)
		}
		missed, _ := successes(rounds, i, b.Budget).count(0)
		misses = append(misses, missed)
		fmt.Fprintf(w, "\t%.0f\n", missed)
	}

	if len(b.Sides) == 2 {
		fmt.Fprint(w, "\t\tdifference")
		for _, limit := range b.limits() {
			e := advantages(rounds, limit).difference()
			fmt.Fprintf(w, "\t%+3.0f%% (%+.0f to %+.0f)", 100*e.value, 100*e.low, 100*e.high)
		}
		fmt.Fprintf(w, "\t%+.0f\n", misses[0]-misses[1])
	}
}

func (b Benchmark) printMistake(w io.Writer, m Mistake) {
	rounds := b.rounds(func(other Mistake) bool { return other == m })
	if len(rounds) == 0 {
		return
	}

	heading := m.Program + "/" + m.Name
	for i, side := range b.Sides {
		times := slices.Repeat([]string{"?"}, len(b.FirstSeeds))
		finds := map[string]int{}
		for _, r := range rounds {
			trial := r[i]
			column := slices.Index(b.FirstSeeds, trial.FirstSeed)
			times[column] = "-"
			if trial.foundWithin(b.Budget) {
				times[column] = fmt.Sprintf("%.1f", trial.CPU)
				finds[trial.Strategy]++
			}
		}

		var strategies []string
		for _, name := range slices.Sorted(maps.Keys(finds)) {
			strategies = append(strategies, fmt.Sprintf("%s %d", name, finds[name]))
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\n", heading, side.Name, strings.Join(times, "\t"), strings.Join(strategies, ", "))
		heading = ""
	}
}
