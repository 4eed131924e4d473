package alternatives

import (
	"math"

	"tornpage/experiments/stats"
	"tornpage/experiments/study/internal/figures"
)

// Effect is what a study says about one metric of an arm: its change from another arm in percent, or its value.
type Effect struct {
	stats.Estimate
	Noise float64 // by which one seed can move a change; 0 for a value
}

// MovesTo reports whether the effect in an alternative is another answer.
func (e Effect) MovesTo(other stats.Estimate) bool {
	if e.N == 0 || other.N == 0 {
		return false
	}

	moved := math.Abs(other.Median - e.Median)
	matters := moved > figures.LeastMove*max(math.Abs(e.Median), math.Abs(other.Median))
	return matters && moved > e.Noise && (e.N == 1 || e.Excludes(other.Median))
}
