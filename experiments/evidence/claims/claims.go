package claims

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
	"tornpage/internal/suggest"
)

// Verdict says how a measured value relates to the published one.
type Verdict string

// The verdicts.
const (
	Matches       Verdict = "matches"        // the median's effect is within tolerance, or within the published bounds
	Direction     Verdict = "direction"      // a significant effect in the same direction, within a factor of ten
	NotReproduced Verdict = "not-reproduced" // no effect, the opposite one, or another absolute figure
	NotTestable   Verdict = "not-testable"   // the testbed cannot measure it
)

// tolerance is the largest relative deviation that still matches.
const tolerance = 0.20

// Result is a claim with its measured value and verdict.
type Result struct {
	compare.Claim
	Measured stats.Estimate // N is 0 if nothing was measured
	Verdict  Verdict
	Reason   string
	// DoubleScale is the result in a setup of twice the size, if that was measured.
	DoubleScale *Result
	// Sensitivity, if measured, has one result for each of CostChanges.
	Sensitivity []Result
}

// Evaluate compares a claim with a measured value.
func Evaluate(c compare.Claim, measured stats.Estimate) Result {
	if c.Kind == compare.Predicted && c.Fitted != "" {
		c.Kind = compare.Fitted
	}
	if c.NotTestable != "" {
		return Result{Claim: c, Verdict: NotTestable, Reason: c.NotTestable}
	}
	if c.Unreadable {
		return Result{Claim: c, Verdict: NotTestable, Reason: "The source has no readable figure."}
	}
	if sum := measured.Median + measured.Low + measured.High; measured.N == 0 || math.IsNaN(sum) || math.IsInf(sum, 0) {
		return Result{Claim: c, Verdict: NotTestable, Reason: "The experiment produced no value for this claim."}
	}

	// An interval is symmetric, but only a change can be negative.
	if c.Unit != compare.PercentChange && measured.Median >= 0 {
		measured.Low = max(measured.Low, 0)
	}

	noEffect, relative := map[compare.ClaimUnit]float64{compare.Times: 1, compare.PercentChange: 0}[c.Unit]
	effect, published := measured.Median-noEffect, c.Published-noEffect
	relative = relative && published != 0
	r := Result{Claim: c, Measured: measured, Verdict: NotReproduced}
	low, high, bounded := bounds(c)
	switch {
	case bounded && low <= measured.Median && measured.Median <= high:
		r.Verdict, r.Reason = Matches, "Within the published bounds."
	case bounded && !relative:
		r.Reason = "Outside the published bounds."
	case relative && (effect == 0 || measured.N > 1 && !measured.Excludes(noEffect)):
		r.Reason = "The 95% interval includes no effect."
	case relative && effect*published < 0:
		r.Reason = "The effect is in the opposite direction."
	case !bounded && agrees(c, measured.Median):
		r.Verdict, r.Reason = Matches, "Within 20% of the published figure or effect."
	case !relative:
		r.Reason = "More than 20% from the published figure."
	case effect/published < 0.1 || effect/published > 10:
		r.Reason = "The effect is of another order of magnitude."
	case math.Abs(effect) < math.Abs(published):
		r.Verdict, r.Reason = Direction, "Same direction, but a smaller effect."
	default:
		r.Verdict, r.Reason = Direction, "Same direction, but a larger effect."
	}
	r.Reason = strings.TrimSpace(r.Reason + " " + c.Explanation)
	return r
}

// bounds returns the values that match a claim of a range or of a lower bound. Those get no tolerance.
func bounds(c compare.Claim) (low, high float64, bounded bool) {
	if c.AtLeast {
		return c.Published, math.Inf(1), true
	}
	return c.Range[0], c.Range[1], c.Range != [2]float64{}
}

// agrees reports whether a value is within tolerance of the published one. A comparison must
// agree both as an effect and as a ratio: a gain of 8% is a quarter of one of 33%, and -80%
// leaves over three times as much as -94%. A published ratio of 1 has no effect to compare.
func agrees(c compare.Claim, value float64) bool {
	within := func(v, reference float64) bool { return math.Abs(v-reference) <= tolerance*math.Abs(reference) }
	switch {
	case c.Unit == compare.PercentChange:
		return within(value, c.Published) && within(100+value, 100+c.Published)
	case c.Unit == compare.Times && c.Published != 1:
		return within(value-1, c.Published-1) && within(value, c.Published)
	}
	return within(value, c.Published)
}

// DependsOnScale reports whether the verdict is another at twice the scale. It compares
// the verdicts of the medians, because the larger setup has no interval.
func (r Result) DependsOnScale() bool {
	if r.DoubleScale == nil || r.Verdict == NotTestable || r.DoubleScale.Verdict == NotTestable {
		return false
	}
	return r.Verdict != r.DoubleScale.Verdict && Evaluate(r.Claim, stats.Median([]float64{r.Measured.Median})).Verdict != r.DoubleScale.Verdict
}

// Select returns the experiments that have claims matching name, each with only those
// claims. The name is that of a claim, a system, an experiment, or EXPERIMENT-CASE; "" selects all.
// A case GROUP/NAME has both names.
func Select(experiments []compare.Experiment, name string) ([]compare.Experiment, error) {
	var selected []compare.Experiment
	var available []string
	for _, s := range experiments {
		s.Claims = slices.DeleteFunc(slices.Clone(s.Claims), func(c compare.Claim) bool {
			names := []string{s.Name, strings.ToLower(c.System), c.Name}
			for part := range strings.FieldsFuncSeq(c.Case, func(r rune) bool { return r == '/' }) {
				names = append(names, s.Name+"-"+part)
			}
			available = append(available, names...)
			return name != "" && !slices.Contains(names, strings.ToLower(name))
		})
		if len(s.Claims) > 0 {
			selected = append(selected, s)
		}
	}
	if len(selected) == 0 && name != "" {
		slices.Sort(available)
		available = slices.Compact(available)
		if hint := suggest.DidYouMean(name, available); hint != "" {
			return nil, fmt.Errorf("no claim, system or experiment matches %q%s", name, hint)
		}
		return nil, fmt.Errorf("no claim, system or experiment matches %q. Available: %s", name, strings.Join(available, ", "))
	}
	return selected, nil
}
