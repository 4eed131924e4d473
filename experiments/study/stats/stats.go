// Package stats summarises repeated measurements: medians with 95% confidence
// intervals, paired comparisons, proportions and latency percentiles.
//
// An interval describes variation between seeds. It says nothing about how far
// the simulation is from real hardware.
//
// This package is not supported API and may change in any release.
package stats

import (
	"math"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/exp/stats"
	"gonum.org/v1/gonum/stat/distuv"

	"tornpage/internal/binomial"
)

// tail is the probability left out on each side of a 95% interval.
const tail = 0.025

// Estimate is the median of N samples with its 95% confidence interval. With one
// sample there is no interval, and Low and High equal Median.
type Estimate struct {
	Median float64 `json:"median"`
	Low    float64 `json:"low"`
	High   float64 `json:"high"`
	N      int     `json:"n"`
}

// Excludes reports whether the estimate has an interval and v lies outside it.
func (e Estimate) Excludes(v float64) bool { return e.N > 1 && (v < e.Low || v > e.High) }

// Map applies an increasing function to the median and both bounds.
func (e Estimate) Map(f func(float64) float64) Estimate {
	return Estimate{f(e.Median), f(e.Low), f(e.High), e.N}
}

// Median estimates the median of the population that the samples come from.
//
// A rank-based 95% interval needs six samples, more than most studies have. This
// is Student's t interval, widened by sqrt(pi/2), the ratio between the standard
// errors of median and mean. It assumes roughly normal samples.
func Median(samples []float64) Estimate {
	n := len(samples)
	if n == 0 {
		return Estimate{}
	}
	median, half := stats.Median(samples), 0.0
	if n > 1 {
		_, deviation := stats.MeanAndStdDev(samples)
		t := distuv.StudentsT{Sigma: 1, Nu: float64(n - 1)}.Quantile(1 - tail)
		half = t * deviation * math.Sqrt(math.Pi/2/float64(n))
	}
	return Estimate{median, median - half, median + half, n}
}

// Difference estimates a[i] - b[i] from samples that are paired by index.
func Difference(a, b []float64) Estimate {
	differences := make([]float64, min(len(a), len(b)))
	for i := range differences {
		differences[i] = a[i] - b[i]
	}
	return Median(differences)
}

// PercentChange estimates by how many percent a[i] exceeds b[i], from samples that
// are paired by index. For positive samples it has the asymmetric interval of
// Ratio. If any b[i] is 0 there is no estimate, and N is 0.
func PercentChange(a, b []float64) Estimate {
	if ratio := Ratio(a, b); ratio.N > 0 {
		return ratio.Map(func(r float64) float64 { return 100 * (r - 1) })
	}
	changes := make([]float64, min(len(a), len(b)))
	for i := range changes {
		if b[i] == 0 {
			return Estimate{}
		}
		changes[i] = 100 * (a[i] - b[i]) / math.Abs(b[i])
	}
	return Median(changes)
}

// Ratio estimates a[i] / b[i] from samples that are paired by index. It works on
// logarithms, so that swapping a and b gives the reciprocal interval. If any
// sample is not positive there is no estimate, and N is 0.
func Ratio(a, b []float64) Estimate {
	logs := make([]float64, min(len(a), len(b)))
	for i := range logs {
		if a[i] <= 0 || b[i] <= 0 {
			return Estimate{}
		}
		logs[i] = math.Log(a[i] / b[i])
	}
	if len(logs) == 0 {
		return Estimate{}
	}
	return Median(logs).Map(math.Exp)
}

// Proportion returns the exact (Clopper-Pearson) 95% interval for the
// probability of an event that occurred in hits of n trials.
func Proportion(hits, n int) (low, high float64) { return binomial.Interval(hits, n) }

// PercentileMillis returns a percentile (0 to 100) of a histogram of nanoseconds,
// in milliseconds. It reports false if the histogram is nil or empty.
func PercentileMillis(h *hdrhistogram.Histogram, percentile float64) (float64, bool) {
	if h == nil || h.TotalCount() == 0 {
		return 0, false
	}
	return float64(h.ValueAtPercentile(percentile)) / float64(time.Millisecond), true
}
