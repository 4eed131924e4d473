package simulate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults"
)

// huntedNodes are the storage nodes of a group of the design quorum, zone by zone.
var huntedNodes = []string{"s3", "s6", "s2", "s5", "s1", "s4"}

// huntSeeds gives each way to split those nodes three schedules.
const huntSeeds = 15

// splitOutages is a search.Strategy whose plans a student can read. Some storage nodes miss commits,
// and return just when the writer and all other nodes fail. The seed decides how many.
// They miss only a few, because the others would otherwise apply the lost commits to pages, and then exit on every start.
type splitOutages struct{ search.Reseeded }

func (s splitOutages) Plan(sc run.Scenario, seed uint64) faults.Plan {
	steps := []string{"at 200ms for 20ms power-off db-m"}
	for i, node := range huntedNodes {
		if i <= int(seed-1)%(len(huntedNodes)-1) {
			steps = slices.Insert(steps, i, "at 185ms for 15ms power-off "+node+"-m")
		} else {
			steps = append(steps, "at 200ms for 100ms power-off "+node+"-m")
		}
	}
	p, _ := run.AddSteps(s.Reseeded.Plan(sc, seed), steps...) // the steps are valid
	return p
}

// huntLostCommit returns a plan with the settings of p that loses an acknowledged commit, or else one that fails another check.
func huntLostCommit(sc experiments.Scenario, p faults.Plan) (faults.Plan, error) {
	var failing *search.Row
	found := errors.New("found")
	hunt := search.Hunt{Scenario: sc.Harness(), From: 1, Seeds: huntSeeds, Written: true, Strategy: splitOutages{search.Reseeded{Written: p}}}
	hunt.Each = func(row *search.Row) error {
		if row.Verdict.Green() {
			return nil
		}
		failing = row
		if row.Verdict.Check == "durable" {
			return found
		}
		return nil
	}

	if _, err := hunt.Run(context.Background()); failing != nil {
		return failing.Ran(), nil
	} else if err != nil {
		return p, err
	}
	return p, fmt.Errorf("no commit was lost in %d runs, in which one to five nodes miss commits, and then the writer and all other nodes fail", huntSeeds)
}
