package study

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"tornpage/experiments/study/report"
	"tornpage/experiments/study/stats"
)

// axisMetrics are the built-in metrics that the trade-off chart can show.
func axisMetrics() []Metric {
	return slices.Concat(speedMetrics, costMetrics, []Metric{deviceWrites, dataWrites}, reconstructionMetrics, lagMetrics, replicationMetrics, marginMetrics)
}

func findMetric(metrics []Metric, name string) (Metric, error) {
	var names []string
	for _, m := range metrics {
		if name == m.Key || strings.EqualFold(name, m.Name) {
			return m, nil
		}
		if !slices.Contains(names, m.Name) { // one name can have several units
			names = append(names, m.Name)
		}
	}
	return Metric{}, fmt.Errorf("the chart has no figures for the axis %q; available: %s", name, strings.Join(names, ", "))
}

// checkAxes refuses axes that cannot exist. Only the runs show the metrics of a user's design.
func (s Study) checkAxes(hasOwnDesign bool) error {
	if s.Axes != nil && len(s.Axes) != 2 {
		return fmt.Errorf("the chart needs two axes, such as WAL,recovery, but got %q", strings.Join(s.Axes, ","))
	}
	for _, name := range s.Axes {
		if _, err := findMetric(append(axisMetrics(), s.Metrics...), name); err != nil && !hasOwnDesign {
			return err
		}
	}
	return nil
}

// axes returns the metrics of the trade-off chart. Those that the user did not choose are the first that the study has.
func (r *Result) axes() (axes []Metric, err error) {
	if r.study.Axes == nil {
		axes = r.measured([]Metric{costMetrics[0], costMetrics[4], throughputMetrics[0], latencyMetrics[2]})
		if len(axes) < 2 {
			return nil, errors.New("the chart needs two metrics, and the study has withheld its figures")
		}
		return axes[:2], nil
	}

	for _, name := range r.study.Axes {
		if m, err := findMetric(axisMetrics(), name); err == nil && !r.has(m.Key) && r.Arms[0].Withheld[m.Key] != "" {
			return nil, fmt.Errorf("the chart has no figures for the axis %q, because %s", name, r.Arms[0].Withheld[m.Key])
		}

		m, err := findMetric(r.measured(append(axisMetrics(), r.ownMetrics()...)), name)
		if err != nil {
			return nil, err
		}
		axes = append(axes, m)
	}
	return axes, nil
}

// askedMetrics returns the axes that the user has chosen, or nil if there are none or the study lacks one.
func (r *Result) askedMetrics() []Metric {
	if r.study.Axes == nil {
		return nil
	}
	axes, _ := r.axes() // the command reports the error
	return axes
}

func isHigherBetter(key string) bool {
	return isMargin(key) || slices.ContainsFunc(throughputMetrics, func(m Metric) bool { return m.Key == key })
}

// TradeOffChart returns the chart that has a point for each arm, for render.ScatterSVG.
func (r *Result) TradeOffChart() (*report.Scatter, error) {
	axes, err := r.axes()
	if err != nil {
		return nil, err
	}

	c := &report.Scatter{Title: fmt.Sprintf("%s: %s against %s", r.Scenario, axes[0].Name, axes[1].Name)}
	for _, a := range r.Arms {
		note := a.Verdict.Text + strings.Replace(cmp.Or(inFewerSeeds(axes[1].Key, a), inFewerSeeds(axes[0].Key, a)), " in", ";", 1)
		point := report.ScatterPoint{Name: a.Name, Note: note, Level: a.riskLevel()}
		if r.study.crossesOptions() {
			point.Curve = r.study.levelsOf(a.levels)[0].option()
		}
		c.Points = append(c.Points, point)
	}

	for axis, m := range axes {
		var largest float64
		for _, a := range r.Arms {
			largest = max(largest, a.Metrics[m.Key].Median)
		}
		natural, unit := inNaturalUnit(stats.Estimate{Median: cmp.Or(largest, 1)}, m.Unit)
		c.Axes[axis] = report.ScatterAxis{Name: m.Name, Unit: unit, HigherIsBetter: isHigherBetter(m.Key)}

		for i, a := range r.Arms {
			c.Points[i].At[axis] = r.plottedFigure(a, m.Key).Map(func(v float64) float64 { return v * natural.Median / cmp.Or(largest, 1) })
		}
	}
	return c, nil
}

// plottedFigure returns a figure with an interval that includes any range. Its N is 0 if the tables have no figure either.
func (r *Result) plottedFigure(a *Arm, key string) stats.Estimate {
	e := a.Metrics[key].Estimate
	if cliff, ok := a.Cliffs[key]; ok {
		e.Low, e.High = min(e.Low, cliff[0]), max(e.High, cliff[1])
	} else if a.inPlaceOfFigure(key) != "" {
		return stats.Estimate{}
	}

	for _, found := range r.Ranges {
		if found.Arm != a.Name || found.Metric != key {
			continue
		}
		if first := r.referenceOf(a).Metrics[key].Median; a != r.referenceOf(a) {
			found.Low, found.High = first*(1+found.Low/100), first*(1+found.High/100)
		}
		e.Low, e.High = min(e.Low, found.Low), max(e.High, found.High)
	}
	return e
}
