package study

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/describe"
	"tornpage/internal/format"
)

// A user's code may have limits that a scaled-down run never reaches. An image policy is therefore shown the
// full-size server, and any other design is run again at a larger size. A verdict on safety names those sizes.
// For limits of time, see uptime.go.

// withholdScaleDependent withholds the figures of each user's design that gave another result at a larger size.
func (r *Result) withholdScaleDependent() {
	builtIn := slices.IndexFunc(r.Arms, func(a *Arm) bool { return !a.outside() })
	for _, a := range r.armsWhere((*Arm).isTestedAtLargerSize) {
		from := a // without a built-in design to compare it with, its own figures must stay
		if builtIn >= 0 {
			from = r.Arms[builtIn]
		}

		for _, m := range []Metric{costMetrics[0], costMetrics[2], throughputMetrics[0]} {
			own, larger := effectOn(m.Key, a, from), effectOn(m.Key, a.larger, from.larger).Estimate
			if r.takesFromLayers(m.Key) || !own.MovesTo(larger, alternatives.Scale) {
				continue
			}

			format := formatSingle
			if from != a {
				format = func(percent float64) string { return formatError(percent / 100) }
			}
			reason := fmt.Sprintf("they depend on the scale: %s was %s with %s of data, but %s with %s (declare your design's limits as Scaled settings, or give --duration)",
				m.Name, format(own.Median), a.simulatedData(), format(larger.Median), a.larger.simulatedData())
			a.withholdAll(reason)
			for _, each := range r.Arms {
				each.summarizeMetrics(r.Arms[0])
			}
			break
		}
	}
}

func (a *Arm) isTestedAtLargerSize() bool {
	return a.larger != nil && len(a.larger.Points) > 0 && a.outside() && !a.run.HasPolicy()
}

// measuredTrials returns the power cuts that ended the arm's measured runs.
func (a *Arm) measuredTrials() (trials []Trial) {
	for _, p := range a.Points {
		trials = append(trials, p.Trial)
	}
	if a.isTestedAtLargerSize() {
		trials = append(trials, a.larger.Points[0].Trial)
	}
	return trials
}

// unprotectedWritesOf returns a run's count of the page writes that redo could not have repaired, or nil if it has none.
func unprotectedWritesOf(r *run.Result) *int {
	if m := bench.StatsOf(r.Stats).Measurement; m != nil {
		if n, isCounted := m.Counters[setting.UnprotectedWrites]; isCounted {
			return new(int(n))
		}
	}
	for _, v := range r.Verdicts {
		if v.Check == "crash-safe" {
			return new(v.Evidence.Excused)
		}
	}
	return nil
}

func countUnprotected(trials []Trial) (writes int, isCounted bool) {
	for _, t := range trials {
		if t.UnprotectedWrites != nil {
			writes, isCounted = writes+*t.UnprotectedWrites, true
		}
	}
	return writes, isCounted
}

// isUnsafeAtSize reports whether a policy protects every page write of the small crash trials, but not of the measured runs.
// One that leaves pages unprotected at any size may be meant to, because a wrapper of the disk protects them.
func (a *Arm) isUnsafeAtSize() bool {
	inTrials, isCounted := countUnprotected(a.trials)
	measured, _ := countUnprotected(a.measuredTrials())
	return isCounted && inTrials == 0 && measured > 0
}

func (a *Arm) hasUnsafeLimit() bool { return a.isUnsafeAtSize() || a.uptimeVerdict() != "" }

// unprotectedVerdict is the verdict on an arm whose pages can tear beyond repair, and "" for any other.
func (a *Arm) unprotectedVerdict() string {
	switch {
	case !a.isUnprotected():
		return ""
	case a.isUnsafeAtSize():
		return "unsafe at the server's size, because the policy leaves page writes without an image"
	case a.uptimeVerdict() != "":
		return a.uptimeVerdict()
	case a.run.HasPolicy():
		return "unsafe unless a wrapper protects the pages, because the policy leaves page writes without an image"
	}
	return "unsafe, because nothing repairs a torn page"
}

func (a *Arm) simulatedData() string { return describe.FormatData(a.Points[0].DataBytes) }

// describeTestedSize returns the sentences that follow a verdict on safety, after a space.
func (r *Result) describeTestedSize() (text string) {
	wasTested := func(a *Arm) bool { return a.Risk != nil || a.harm() != "" || a.describeUnprotectedWrites() != "" }
	if !slices.ContainsFunc(r.Arms, wasTested) {
		return "" // the verdict follows from the settings
	}

	var sizes []float64
	for _, a := range r.Arms {
		if len(a.Points) > 0 && a.Points[0].DataBytes > 0 {
			sizes = append(sizes, a.Points[0].DataBytes)
		}
	}

	var tests []string
	if len(sizes) > 0 {
		tests = append(tests, "with "+describe.FormatRange(sizes, describe.FormatData)+" of data")
		if r.plan.Scale > 1 {
			tests[0] += fmt.Sprintf(" (the server divided by %.0f)", r.plan.Scale)
		}
	}
	if slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.Risk != nil }) {
		tests = append(tests, fmt.Sprintf("in crash trials of under %d operations", mostOps))
	}
	if len(tests) > 0 {
		text = " Tested " + strings.Join(append([]string{strings.Join(tests, " and ")}, r.groupArms((*Arm).describeLargerTest)...), "; ") + "."
	}

	if counts := r.groupArms((*Arm).describeUnprotectedWrites); len(counts) > 0 {
		text += " Page writes that redo could not have repaired: " + strings.Join(counts, "; ") + "."
	}
	return text
}

func (a *Arm) describeLargerTest() string {
	const limits = ", so limits beyond that were not reached"
	if a.isTestedAtLargerSize() {
		return "also once with " + a.larger.simulatedData() + limits
	}

	var seen []string
	if factor := a.run.PolicyFactor(); factor > 1 {
		data := describe.FormatData(a.server.DataBytes * factor / a.Scale)
		if factor >= a.Scale {
			data = "all " + data
		}
		seen = append(seen, "the page changes of "+data+" for "+formatUptime(a.Metrics[WindowSeconds].Median*factor))
	}
	if a.old != nil && a.old.Failure == nil {
		seen = append(seen, "a quiet server for "+formatUptime(a.old.Uptime))
	}

	if len(seen) == 0 {
		return ""
	}
	return "the policy saw " + strings.Join(seen, " and ") + limits
}

func (a *Arm) describeUnprotectedWrites() string {
	var counts []string
	if writes, isCounted := countUnprotected(a.measuredTrials()); isCounted {
		counts = append(counts, format.Number(float64(writes))+" in the measured runs")
	}
	if a.old != nil && a.old.Unprotected > 0 {
		counts = append(counts, format.Number(float64(a.old.Unprotected))+" on the quiet server")
	}
	if writes, isCounted := countUnprotected(a.trials); isCounted && (writes > 0 || a.outside()) {
		counts = append(counts, format.Number(float64(writes))+" in the crash trials")
	}
	return format.List(counts)
}
