package study

import (
	"fmt"
	"math"
	"slices"
	"time"

	"gonum.org/v1/gonum/stat"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/internal/describe"
)

// Keys of the metrics of steadiness. They divide each checkpoint cycle into tenths, and average the
// throughput of each tenth over the cycles. A window without a whole cycle is divided instead.
const (
	ThroughputVariation = "throughput_variation_percent" // standard deviation of the tenths, relative to their mean
	SlowestTenth        = "slowest_tenth_txn_per_s"
	FastestTenth        = "fastest_tenth_txn_per_s"
	// CheckpointDip is how far the slowest of a cycle's first four tenths is below the mean. A run lacks it if that may be noise.
	CheckpointDip = "checkpoint_dip_percent"
)

var steadinessMetrics = []Metric{
	{Key: ThroughputVariation, Name: "variation", Unit: "%"},
	{Key: SlowestTenth, Name: "slowest tenth", Unit: "txn/s"},
	{Key: FastestTenth, Name: "fastest tenth", Unit: "txn/s"},
}

const cycleParts = 10

// addSteadinessMetrics adds nothing if the time series is too coarse to show the parts of a cycle.
func addSteadinessMetrics(values map[string]float64, m *bench.Measurement) {
	bounds := cycleBounds(m)
	cycles := len(bounds) - 1
	if m.Commits == 0 || len(m.Series) < cycles*cycleParts {
		return
	}

	rates := make([]float64, cycleParts)
	partSeconds := (bounds[cycles] - bounds[0]).Seconds() / cycleParts // in all cycles together
	for i := range cycles {
		length := bounds[i+1] - bounds[i]
		for part := range time.Duration(cycleParts) {
			rates[part] += commitsBetween(m, bounds[i]+length*part/cycleParts, bounds[i]+length*(part+1)/cycleParts) / partSeconds
		}
	}

	if mean, deviation := stat.PopMeanStdDev(rates, nil); mean > 0 {
		values[ThroughputVariation] = 100 * deviation / mean
		values[SlowestTenth], values[FastestTenth] = slices.Min(rates), slices.Max(rates)

		// The commits in a tenth vary by about the square root of their number.
		if dip := 1 - slices.Min(rates[:4])/mean; len(checkpointTimes(m)) > 1 && dip > 4/math.Sqrt(mean*partSeconds) {
			values[CheckpointDip] = 100 * dip
		}
	}
}

// checkpointDip names the arms whose throughput falls clearly after a checkpoint begins.
func (r *Result) checkpointDip() string {
	const leastDip = 25 // percent
	var dips []float64
	arms := r.armsWhere(func(a *Arm) bool {
		dip := a.Metrics[CheckpointDip]
		return dip.Median >= leastDip && 2*dip.N > len(a.Points) && !a.run.HasFaults()
	})
	for _, a := range arms {
		dips = append(dips, a.Metrics[CheckpointDip].Median/100)
	}

	if len(arms) == 0 {
		return ""
	}
	return fmt.Sprintf("Throughput dips %s below its mean after a checkpoint begins%s.", describe.FormatRange(dips, wholePercent), r.nameArms(arms))
}

// checkpointTimes returns when checkpoints began, including the one that opened the window.
func checkpointTimes(m *bench.Measurement) []time.Duration {
	if m.WholeCycles && len(m.CheckpointStarts) > 0 {
		return slices.Compact(append([]time.Duration{0}, m.CheckpointStarts...))
	}
	return slices.Compact(slices.Clone(m.CheckpointStarts))
}

// cycleBounds returns the ends of the window's whole checkpoint cycles, or else of the window.
func cycleBounds(m *bench.Measurement) []time.Duration {
	if starts := checkpointTimes(m); len(starts) > 1 {
		return starts
	}
	return []time.Duration{0, m.Duration}
}

// commitsBetween assumes that the commits of each interval of the series are spread evenly.
func commitsBetween(m *bench.Measurement, from, to time.Duration) (commits float64) {
	for _, in := range m.Series {
		if overlap := min(to, in.To) - max(from, in.From); overlap > 0 {
			commits += float64(in.Commits) * float64(overlap) / float64(in.To-in.From)
		}
	}
	return commits
}

// showsSteadiness reports whether the variation says something about the storage. The throughput
// of paced clients varies with their random arrivals.
func (r *Result) showsSteadiness() bool {
	paced := slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.run.Number("rate") > 0 })
	return r.has(ThroughputVariation) && r.has(CheckpointInterval) && !paced
}

// variesOverTime reports whether the arms' time series of a metric differ, in level or in steadiness.
func (r *Result) variesOverTime(key string) bool {
	return r.varies(key) || key == Throughput && r.showsSteadiness()
}

// checkpointCharts replaces a chart over time, which has a series for each arm, by one chart for
// each group of arms that checkpoint at the same times. It marks those times.
func (r *Result) checkpointCharts(all compare.Chart, key string) (charts []compare.Chart) {
	const mostCharts, mostMarks = 4, 40
	var groups [][]*Arm
	for i, series := range all.Series {
		a := r.Arms[i]
		group := slices.IndexFunc(groups, func(g []*Arm) bool { return sameCheckpoints(g[0].source(key), a.source(key)) })
		if group < 0 {
			chart := all
			chart.Series, chart.Events = nil, slices.Clone(all.Events)
			if times := a.source(key).checkpointTimes(); len(times) <= mostMarks {
				for _, at := range times {
					chart.Events = append(chart.Events, compare.Event{Label: "checkpoint", From: at, To: at})
				}
			}
			group, groups, charts = len(groups), append(groups, nil), append(charts, chart)
		}
		groups[group], charts[group].Series = append(groups[group], a), append(charts[group].Series, series)
	}

	if len(charts) > mostCharts && key != TxnP99 || len(charts) == 0 {
		return []compare.Chart{all}
	}
	for i := range charts {
		if len(charts) > 1 {
			charts[i].Title = fmt.Sprintf("%s,%s", all.Title, r.nameArms(groups[i]))
		}
	}
	return charts
}

// checkpointTimes returns those of the arm's first seed, in seconds of the full-size server.
func (a *Arm) checkpointTimes() (times []float64) {
	for _, p := range a.Points[:min(len(a.Points), 1)] {
		for _, at := range p.Checkpoints {
			times = append(times, at*a.timeScale())
		}
	}
	return times
}

// timeScale returns the seconds of the full-size server for which one simulated second stands. Faults keep their times.
func (a *Arm) timeScale() float64 {
	if a.run.HasFaults() {
		return 1
	}
	return max(a.Scale, 1)
}

func sameCheckpoints(a, b *Arm) bool {
	tolerance := a.Metrics[WindowSeconds].Median * a.timeScale() / 50
	return slices.EqualFunc(a.checkpointTimes(), b.checkpointTimes(), func(s, t float64) bool { return math.Abs(s-t) <= tolerance })
}
