package alternatives

import (
	"math"

	"tornpage/experiments/study/internal/figures"
	"tornpage/experiments/study/stats"
)

// Effect is what a study says about one metric of an arm: its change from another arm in percent, or its value.
type Effect struct {
	stats.Estimate
	Noise float64 // by which one seed can move a change; 0 for a value
}

// ScaleTolerance is how far a ratio between two arms may move at a smaller scale factor.
const ScaleTolerance = 0.1

// MovesTo reports whether the effect in an alternative is another answer: it is outside the interval, and a quarter
// away. The scale factor is the study's own device and no property of the server, so it may not move a ratio either.
func (e Effect) MovesTo(other stats.Estimate, role Role) bool {
	if e.N == 0 || other.N == 0 || e.N > 1 && !e.Excludes(other.Median) {
		return false
	}

	moved := math.Abs(other.Median - e.Median)
	if isChange := e.Noise > 0; isChange && (role == Scale || role == FullLoadScale) && moved > ScaleTolerance*(100+other.Median) {
		return true
	}
	return moved > e.Noise && moved > figures.LeastMove*max(math.Abs(e.Median), math.Abs(other.Median))
}
