package runs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/search"
	"tornpage/internal/format"
)

// statementTally collects the main figure of each statement of a plan's seeds, by kind.
// It is nil in a hunt that keeps no statements.
type statementTally map[string][]seedValue

// seedValue is a figure of one seed's run.
type seedValue struct {
	seed  uint64
	value int64
}

// statementTotal summarizes the seeds that had a statement of one kind.
type statementTotal struct {
	Kind      string  `json:"kind"`
	Label     string  `json:"label"`
	Unit      string  `json:"unit"` // "ns" or "count"
	Seeds     int     `json:"seeds"`
	Median    float64 `json:"median"`
	Worst     int64   `json:"worst"`
	WorstSeed uint64  `json:"worst_seed"` // the first of several
}

func (t statementTally) add(r *search.Row) {
	for _, f := range narrative.Figures {
		if value, happened := f.Value(r.Statements); happened {
			t[string(f.Kind)] = append(t[string(f.Kind)], seedValue{r.Seed, value})
		}
	}
}

// totals returns a summary of each kind that some seed had.
func (t statementTally) totals() (all []statementTotal) {
	for _, f := range narrative.Figures {
		values := t[string(f.Kind)]
		n := len(values)
		if n == 0 {
			continue
		}

		slices.SortStableFunc(values, func(a, b seedValue) int { return cmp.Compare(b.value, a.value) })
		total := statementTotal{
			Kind: string(f.Kind), Label: f.Label, Unit: "count", Seeds: n,
			Median: float64(values[(n-1)/2].value+values[n/2].value) / 2, Worst: values[0].value, WorstSeed: values[0].seed,
		}
		if f.IsDuration() {
			total.Unit = "ns"
		}
		all = append(all, total)
	}
	return all
}

// print prints the totals as a table.
func (t statementTally) print(a *app.App, seeds uint64) {
	if len(t) == 0 {
		return
	}

	table := app.NewTable("what happened", "in seeds", "median of those", "worst", "worst seed")
	for _, s := range t.totals() {
		median, worst := fmt.Sprint(s.Median), fmt.Sprint(s.Worst)
		if s.Unit == "ns" {
			median, worst = format.Duration(time.Duration(s.Median)), format.Duration(time.Duration(s.Worst))
		}
		table.AppendRow([]any{s.Label, format.Count(s.Seeds) + " of " + format.Count(seeds), median, worst, fmt.Sprint(s.WorstSeed)})
	}
	a.Print(table)
}
