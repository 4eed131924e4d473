package runs

import (
	"fmt"
	"strings"

	"tornpage/checkers"
	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/format"
)

// demand is what a run shows about one guarantee that its plan asks for.
type demand struct {
	guarantee scenario.Guarantees
	verdict   checkers.Verdict
}

// demandsOf judges the guarantees of a checked run's setting "demand".
func demandsOf(m *run.Traced) (all []demand) {
	if bench.StatsOf(m.Stats).Measurement != nil || bench.StatsOf(m.Stats).Long != nil || m.Interrupted {
		return nil
	}
	for _, g := range demandedBy(m.Plan) {
		all = append(all, demand{g, dbrun.Judge(m, g)})
	}
	return all
}

func demandedBy(p faults.Plan) []scenario.Guarantees {
	return scenario.ReadDemand(scenario.NewValues(p, nil)).List()
}

// printDemandTotals prints a line for each demand, with the number of seeds for each result.
func printDemandTotals(a *app.App, t *search.Totals) {
	for _, g := range scenario.EveryGuarantee().List() {
		total, isDemanded := t.Demands[g.String()]
		if !isDemanded {
			continue
		}

		var parts []string
		add := func(result string, seeds uint64) {
			if seeds > 0 {
				parts = append(parts, result+" in "+format.Count(seeds))
			}
		}
		add("broken", total.Broken)
		add("undecided", total.Undecided)
		add("held", total.Held)
		add("not tested", total.NotTested)
		fmt.Fprintf(a.Out, "demanded %v: %s of %s\n", g, strings.Join(parts, ", "), format.Plural(total.Seeds(), "seed"))
	}
}

func (d demand) String() string {
	switch v := d.verdict; {
	case v.Vacuous():
		return fmt.Sprintf("%v: not tested", d.guarantee)
	case v.Green() && v.Evidence.Judged != nil && v.What != "":
		return fmt.Sprintf("%v: held, %v judged, %s", d.guarantee, v.Evidence.Judged, v.What)
	case v.Evidence.Anomaly == scenario.Stalls:
		return fmt.Sprintf("%v: stalls with its data kept, see the check %s", d.guarantee, v.Check)
	case v.Green() && v.Evidence.Judged != nil:
		return fmt.Sprintf("%v: held, %v judged", d.guarantee, v.Evidence.Judged)
	}
	return fmt.Sprintf("%v: %v, see the check %s", d.guarantee, d.verdict.Result, d.verdict.Check)
}
