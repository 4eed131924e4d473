package study

import (
	"maps"
	"slices"
)

// marginMetrics are the fewest lost disks and zones that can lose a commit, and the fewest failed
// servers that stop commits or a recovery. They follow from the design, and a study has them if its axes name one.
var marginMetrics = []Metric{
	{Key: "disks_to_lose_commit", Name: "disk margin", Unit: "disks"},
	{Key: "zones_to_lose_commit", Name: "zone margin", Unit: "zones"},
	{Key: "servers_to_stop_commits", Name: "availability margin", Unit: "servers"},
}

func isMargin(name string) bool {
	_, err := findMetric(marginMetrics, name)
	return err == nil
}

// addMargins adds the arm's marginMetrics to a point, if the study asks for them.
func (q *queue) addMargins(a *Arm, p *Point) error {
	if !slices.ContainsFunc(q.study.Axes, isMargin) {
		return nil
	}
	margins, err := a.run.Scenario.Margins(a.trialPlan(1))
	if err != nil {
		return err
	}

	p.Metrics = maps.Clone(p.Metrics) // other arms may share the run
	for i, failures := range [][]string{margins.Disks, margins.Zones, margins.Servers} {
		p.Metrics[marginMetrics[i].Key] = float64(len(failures))
	}
	return nil
}
