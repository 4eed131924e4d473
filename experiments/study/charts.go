package study

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/internal/plan"
	"tornpage/experiments/study/stats"
	"tornpage/faults"
	"tornpage/internal/format"
)

// maxTimeSeries is how many arms a chart over time can show legibly.
const maxTimeSeries = 12

// ArmCharts returns one chart per metric, with a varied setting on the x axis.
func (r *Result) ArmCharts() []compare.Chart { return r.armCharts(false) }

// Charts returns ArmCharts and time series with the faults marked. If there are
// faults, the series come first.
func (r *Result) Charts() []compare.Chart { return r.charts(false) }

// varies reports whether a metric differs between the first arm and another.
func (r *Result) varies(key string) bool {
	return slices.ContainsFunc(r.Arms[1:], func(a *Arm) bool { return a.differs(r.referenceOf(a), key) })
}

// armCharts optionally leaves out the charts in which all arms look alike.
func (r *Result) armCharts(differingOnly bool) (charts []compare.Chart) {
	metrics := slices.Concat(throughputMetrics, costMetrics, latencyMetrics, r.ownMetrics())
	if r.has(hotChainP50) {
		metrics = append(metrics, reconstructionMetrics...)
	}
	if r.servesOneLoad() { // throughput was chosen, not measured
		metrics = metrics[len(throughputMetrics):]
	}
	for _, m := range r.measured(metrics) {
		if len(r.Arms) > 1 && slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.Metrics[m.Key].High != 0 }) && (!differingOnly || r.varies(m.Key)) {
			charts = append(charts, r.Chart(m))
		}
	}
	return charts
}

func (r *Result) charts(differingOnly bool) []compare.Chart {
	charts := r.armCharts(differingOnly)
	if r.Estimate != nil {
		return charts
	}
	overTime := []compare.Chart{
		r.timeChart("Throughput", "txn/s", Throughput, func(s Sample) float64 { return s.Throughput }),
		r.timeChart("Transaction p99", "ms", TxnP99, func(s Sample) float64 { return s.TxnP99 }),
		r.timeChart("WAL rate", "bytes/s", WALBytes, func(s Sample) float64 { return s.WALRate }),
	}
	if len(overTime[0].Events) > 0 {
		return slices.Concat(overTime[:1], r.checkpointCharts(overTime[1], TxnP99), overTime[2:], charts)
	}

	// Latency over time is always drawn, because equal percentiles can hide very different spikes.
	for i, key := range []string{Throughput, TxnP99, WALBytes} {
		isResult := (!r.servesOneLoad() || key != Throughput) && !r.withholds(key)
		if key == TxnP99 || isResult && (!differingOnly || len(r.Arms) == 1 || r.variesOverTime(key)) {
			charts = append(charts, r.checkpointCharts(overTime[i], key)...)
		}
	}
	return charts
}

// Chart plots one metric of every arm, with error bars.
func (r *Result) Chart(m Metric) compare.Chart {
	title := cmp.Or(m.Name, m.Key)
	c := r.armChart(format.Capitalize(title), m.Unit, func(a *Arm) stats.Estimate { return a.Metrics[m.Key].Estimate })
	var values []float64
	for _, a := range r.Arms {
		values = append(values, a.Samples(m.Key)...)
	}
	const widestLinearRange = 50
	c.LogY = len(values) > 0 && slices.Min(values) > 0 && slices.Max(values) > widestLinearRange*slices.Min(values)
	return c
}

// isQuantity reports whether a setting's value is a number, size or time.
func isQuantity(value string) bool {
	return strings.IndexAny(value, "0123456789") == 0 && !strings.Contains(value, "/")
}

// xFactor picks the factor for the x axis: the last one whose levels are
// quantities, or else the last one.
func (r *Result) xFactor() (index int, quantities bool) {
	for i, f := range slices.Backward(r.study.Factors) {
		if len(f.Levels) > 1 && !slices.ContainsFunc(f.Levels, func(l Level) bool { return !isQuantity(l.Label) }) {
			return i, true
		}
	}
	return len(r.study.Factors) - 1, false
}

// armChart has one series for each combination of the factors that are not on the x axis.
func (r *Result) armChart(title, unit string, estimate func(*Arm) stats.Estimate) compare.Chart {
	c := compare.Chart{Title: title, Y: unit, ZeroY: true, Categories: []string{r.Scenario}}
	factor, quantities := r.xFactor()
	if factor >= 0 {
		c.X, c.Categories = r.study.Factors[factor].Name, nil
		for _, l := range r.study.Factors[factor].Levels {
			c.Categories = append(c.Categories, l.Label)
		}
	}
	for _, a := range r.Arms {
		name := cmp.Or(r.study.nameLevels(a.levels, factor), "median and 95% interval")
		c.AddEstimate(name, float64(max(slices.Index(c.Categories, a.Settings[c.X]), 0)), estimate(a))
	}
	for i := range c.Series {
		c.Series[i].Line = quantities
		if len(c.Series[i].Points) == 0 {
			c.Series[i].Name += " (no value)"
		}
	}
	return c
}

// smooth, if on, averages the rates of neighbouring samples. Without faults to
// resolve, the full resolution shows only noise.
func smooth(series []Sample, on bool) (smoothed []Sample) {
	if !on {
		return series
	}
	for group := range slices.Chunk(series, 5) {
		var mean Sample
		for _, s := range group {
			n := float64(len(group))
			mean.Time, mean.Throughput, mean.WALRate = mean.Time+s.Time/n, mean.Throughput+s.Throughput/n, mean.WALRate+s.WALRate/n
		}
		smoothed = append(smoothed, mean)
	}
	return smoothed
}

// timeChart plots the first point of each arm over the time of the full-size server. key is the metric that it details.
func (r *Result) timeChart(title, unit, key string, value func(Sample) float64) compare.Chart {
	log := key == TxnP99
	c := compare.Chart{Title: title + " over time, first seed", X: "seconds since the start of the window", Y: unit, ZeroY: true, LogY: log}
	if len(r.Arms) > maxTimeSeries {
		c.Title += fmt.Sprintf(", first %d arms", maxTimeSeries)
	}
	for _, a := range r.Arms[:min(len(r.Arms), maxTimeSeries)] {
		series := compare.Series{Name: a.Name, Line: !log} // a latency line would bridge outages
		if r.withholds(key) || a.Withheld[key] != "" {
			series.Name += " (not a prediction)"
		}
		a = a.source(key)
		for _, p := range a.Points[:min(len(a.Points), 1)] {
			for _, s := range smooth(p.Series, !log && !a.run.HasFaults()) {
				if !log || value(s) > 0 {
					series.Points = append(series.Points, [2]float64{s.Time * a.timeScale(), value(s)})
				}
			}
		}
		c.Series = append(c.Series, series)
		for _, step := range a.run.Plan.Steps {
			e := compare.Event{Label: plan.FaultText(step), From: step.Trigger.Time.Seconds(), To: (step.Trigger.Time + step.For).Seconds()}
			if step.Trigger.Kind == faults.AtTime && !slices.Contains(c.Events, e) {
				c.Events = append(c.Events, e)
			}
		}
	}
	return c
}

// chartInNaturalUnit converts the y axis to the unit that suits its largest value. It changes the chart's series.
func chartInNaturalUnit(c compare.Chart) compare.Chart {
	var largest float64
	for _, s := range c.Series {
		for _, p := range s.Points {
			largest = max(largest, p[1])
		}
	}
	natural, unit := inNaturalUnit(stats.Estimate{Median: largest}, c.Y)
	if unit == c.Y {
		return c
	}

	factor := natural.Median / largest
	for _, s := range c.Series {
		for i := range s.Points {
			s.Points[i][1] *= factor
		}
		for i, ends := range s.Intervals {
			s.Intervals[i] = [2]float64{factor * ends[0], factor * ends[1]}
		}
	}
	c.Y = unit
	return c
}
