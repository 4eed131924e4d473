package study

import (
	"cmp"
	"fmt"
	"strings"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/internal/figures"
)

// namesResource reports whether the arm's bottleneck is a resource, which has a utilization.
func (a *Arm) namesResource() bool {
	return a.Bottleneck != "" && strings.TrimPrefix(a.Bottleneck, figures.Stall) == a.Busiest.Name
}

// describeBottleneck describes the bottleneck that some arms share.
func describeBottleneck(arms []*Arm) string {
	a, low, high := arms[0], 1.0, 0.0
	for _, arm := range arms {
		low, high = min(low, arm.Busiest.Utilization), max(high, arm.Busiest.Utilization)
	}
	busy := wholePercent(high)
	if wholePercent(low) != busy {
		busy = wholePercent(low) + " to " + busy
	}
	text := a.Bottleneck
	if a.namesResource() {
		text += fmt.Sprintf(" (%s utilized)", busy)
	} else if a.Busiest.Name != "" {
		text += fmt.Sprintf(" (busiest resource: %s, %s utilized)", a.Busiest.Name, busy)
	}
	if a.LockWaitShare >= 0.5 {
		text += " while row locks are held"
	}
	return text
}

func wholePercent(fraction float64) string { return fmt.Sprintf("%.0f%%", 100*fraction) }

func (r *Result) bottlenecks() string {
	kind := func(a *Arm) string {
		if a.Bottleneck == "" {
			return ""
		}
		return fmt.Sprint(a.Bottleneck, a.Busiest.Name, a.LockWaitShare >= 0.5)
	}
	if phrases := r.describeGroups(kind, describeBottleneck); len(phrases) > 0 {
		return "Bottleneck: " + strings.Join(phrases, "; ") + "."
	}
	return ""
}

// bottleneckTable has a row for each simulated arm.
func (r *Result) bottleneckTable() compare.Table {
	t := r.newTable("Bottleneck")
	t.Header = append(t.Header, "limited by", "top wait event")
	for i, a := range r.Arms {
		limit := cmp.Or(a.Bottleneck, "-")
		if a.namesResource() {
			limit += " " + wholePercent(a.Busiest.Utilization)
		}
		t.Rows[i] = append(t.Rows[i], limit, formatWait(a.run.Scenario.Design().WaitLabels.Label(a.TopWait), a.TopWaitShare))
	}
	r.addColumn(&t, "waiting for\nrow locks", func(a *Arm) string { return wholePercent(a.LockWaitShare) })
	return t
}
