package study

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"tornpage/experiments/study/internal/alternatives"
)

// scaleTolerance is how far a ratio between two arms may move at a smaller scale factor.
const scaleTolerance = 0.1

// findScaleDependence describes the first ratio that a smaller scale factor changed, or returns "".
func (r *Result) findScaleDependence() (text string) {
	for _, b := range r.alternatives {
		switch b.Role {
		case alternatives.Scale:
			text = cmp.Or(text, scaleDependence(r.Arms, b.arms))
		case alternatives.FullLoadScale:
			text = cmp.Or(text, scaleDependence(r.fullLoad[len(r.fullLoad)-1], b.arms))
		}
	}
	return text
}

// scaleDependence describes the first ratio between arms that differs at a smaller scale
// factor by more than the tolerance and its own interval. It returns "" if there is none.
func scaleDependence(arms, reference []*Arm) string {
	for i, a := range arms[1:] {
		larger := reference[i+1]
		for _, m := range []Metric{throughputMetrics[0], costMetrics[0]} {
			ratio, other := a.Ratio(arms[0], m.Key), larger.Ratio(reference[0], m.Key)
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
func (r *Result) estimateInstead(ctx context.Context, s Study, opt Options) (*Result, error) {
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
