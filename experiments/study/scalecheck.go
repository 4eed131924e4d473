package study

import (
	"context"
	"fmt"
	"math"
	"slices"
)

// scaleTolerance is how far a ratio between two arms may move at a smaller scale factor.
const scaleTolerance = 0.1

// referenceScales returns the factors against which a factor is checked: its half and, if
// that is affordable too, the full size. Errors below the tolerance can add up beyond it.
func referenceScales(scale float64) []float64 {
	switch {
	case scale < 2:
		return nil
	case scale == 4:
		return []float64{2, 1}
	}
	return []float64{scale / 2}
}

// scaleChecks returns the study s of a calibrated server again at each reference scale. It returns
// none if s is not scaled down, or has no ratios.
func scaleChecks(s Study) (checks []companion) {
	r, err := s.prepare()
	if err != nil || s.Estimate || len(r.Arms) < 2 || !r.Arms[0].server.Load.Exact {
		return nil
	}

	for _, s.scale = range referenceScales(r.plan.Scale) {
		checks = append(checks, companion{Study: s, role: scaleCheckRole})
	}
	return checks
}

// scaleDependence describes the first ratio between arms that differs at a smaller scale
// factor by more than the tolerance and its own interval. It returns "" if there is none.
func (r *Result) scaleDependence(reference *Result) string {
	for i, a := range r.Arms[1:] {
		larger := reference.Arms[i+1]
		for _, m := range []Metric{throughputMetrics[0], costMetrics[0]} {
			ratio, other := a.Ratio(r.Arms[0], m.Key), larger.Ratio(reference.Arms[0], m.Key)
			withinInterval := ratio.N > 1 && !ratio.Excludes(other.Median)
			if ratio.N == 0 || other.N == 0 || withinInterval || math.Abs(ratio.Median/other.Median-1) <= scaleTolerance {
				continue
			}

			size := fmt.Sprintf("with it divided by %.0f", larger.Scale)
			if larger.Scale <= 1 {
				size = "at full size"
			}
			return fmt.Sprintf("%s multiplied %s by %s with the server divided by %.0f, but by %s %s",
				a.Name, m.Name, formatSingle(ratio.Median), a.Scale, formatSingle(other.Median), size)
		}
	}
	return ""
}

// estimateInstead returns an estimate of a study whose answer depends on its scale factor, or nil
// if the model does not cover the study or misses the server.
func (r *Result) estimateInstead(ctx context.Context, opt Options) (*Result, error) {
	s := r.given
	s.Estimate, s.Crashes = true, NoCrashes

	// Shards and progress bars know only the planned runs.
	opt.Journal, opt.Done = nil, nil
	if s.Check(opt) != nil {
		return nil, nil
	}
	estimate, err := s.Run(ctx, opt)
	if err != nil || !estimate.Baseline.predictsWAL {
		return nil, ctx.Err()
	}

	// Crash trials do not depend on the scale, and the estimate must not hide harm that a measured run met.
	estimate.study.Crashes, estimate.ScaleDependence = r.study.Crashes, r.ScaleDependence
	for i, a := range estimate.Arms {
		a.trials = r.Arms[i].trials
		if cuts := r.Arms[i].powerCuts(); slices.ContainsFunc(cuts, func(t Trial) bool { return t.Outcome.harms() }) {
			a.trials = cuts
		}
	}
	estimate.summarize()
	return estimate, nil
}

// scaleWarning says that the answer depended on the scale factor, and what the study gives instead.
func (r *Result) scaleWarning() string {
	switch {
	case r.ScaleDependence == "":
		return ""
	case r.Estimate != nil:
		return "These figures are estimates, because scaling the simulation down changed its answer: " + r.ScaleDependence + "."
	}
	return "The figures below are not predictions, because scaling the simulation down changed its answer: " + r.ScaleDependence +
		". No estimate could take its place. Give a --duration of several checkpoint cycles to run at full size."
}
