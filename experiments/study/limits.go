package study

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/describe"
)

// A user's code may have limits that a scaled-down run never reaches. An image policy is therefore shown the
// full-size server, and any other design is run again at a larger size. For limits of time, see uptime.go.

func (a *Arm) mayHideLimits() bool { return a.Scale > 0 && a.outside() && !a.run.HasPolicy() }

// planHiddenLimits repeats the study at the largest affordable size.
func planHiddenLimits(d *description) []alternatives.Alternative {
	if !slices.ContainsFunc(d.stated[0].arms, (*Arm).mayHideLimits) {
		return nil
	}

	sizes := alternatives.LargerSizes(d.stated[0].plan)
	largest := sizes[0]
	for _, a := range sizes {
		if !a.Skipped {
			largest = a
		}
	}
	largest.Role, largest.Change = alternatives.HiddenLimits, "a larger size, for limits in your design"
	return []alternatives.Alternative{largest}
}

// withholdScaleDependent withholds the figures of a user's design that gave another result at a larger size.
func (a *Arm) withholdScaleDependent(arms []*Arm) {
	from := a // without a built-in design to compare it with, its own figures must stay
	if builtIn := slices.IndexFunc(arms, func(a *Arm) bool { return !a.outside() }); builtIn >= 0 {
		from = arms[builtIn]
	}
	larger, largerFrom := a.finished(alternatives.HiddenLimits), from.finished(alternatives.HiddenLimits)
	if larger == nil || largerFrom == nil || !a.mayHideLimits() {
		return
	}

	format := formatSingle
	if from != a {
		format = func(percent float64) string { return formatError(percent / 100) }
	}
	for _, m := range []Metric{costMetrics[0], costMetrics[2], throughputMetrics[0]} {
		own, atSize := effectOn(m.Key, a, from), effectOn(m.Key, larger, largerFrom).Estimate
		if own.MovesTo(atSize, alternatives.Scale) {
			a.withholdAll(fmt.Sprintf("they depend on the scale: %s was %s with %s of data, but %s with %s (declare your design's limits as Scaled settings, or give --duration)",
				m.Name, format(own.Median), a.simulatedData(), format(atSize.Median), larger.simulatedData()))
		}
	}
}

func (a *Arm) simulatedData() string { return describe.FormatData(a.Points[0].DataBytes) }

// testedSizes says how far the verdicts reach.
func (r *Result) testedSizes() string {
	phrases := r.groupArms(func(a *Arm) string {
		if len(a.Points) == 0 || a.Points[0].DataBytes == 0 {
			return ""
		}

		sizes := []string{a.simulatedData() + " of data"}
		if a.Scale > 1 {
			sizes[0] += fmt.Sprintf(" (the server divided by %.0f)", a.Scale)
		}
		if larger := a.finished(alternatives.HiddenLimits); larger != nil && a.mayHideLimits() {
			sizes = append(sizes, "once "+larger.simulatedData())
		}
		if factor := a.run.PolicyFactor(); factor > 1 {
			sizes = append(sizes, fmt.Sprintf("for the policy %s during %s",
				describe.FormatData(a.server.DataBytes*factor/a.Scale), formatUptime(a.Metrics[WindowSeconds].Median*factor)))
		}
		if seconds := a.quietServer().Metrics[uptimeSeconds]; seconds > 0 {
			sizes = append(sizes, "a quiet server during "+formatUptime(seconds))
		}
		return strings.Join(sizes, ", ")
	})

	if len(phrases) == 0 {
		return ""
	}
	return "No limit beyond these sizes was tested: " + strings.Join(phrases, "; ") + "."
}
