package aurora

import (
	"cmp"
	"slices"

	"golang.org/x/exp/stats"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
)

// cases is a list of finished comparisons.
type cases []*comparison

func (all cases) where(keep func(*comparison) bool) cases {
	return slices.DeleteFunc(slices.Clone(all), func(c *comparison) bool { return !keep(c) })
}

func (all cases) in(group string) cases {
	return all.where(func(c *comparison) bool { return c.group == group })
}

func newReport(all cases) *compare.Report {
	r := &compare.Report{Goals: goals(all), Notes: notes}
	commits, traffic := all.in(commitsGroup), trafficMetrics()
	commits.where(func(c *comparison) bool { return c.x > 0 || c.name == smallPool }).addTable(r, "Network traffic, without replicas and clients", traffic...)
	commits.addTable(r, "Commits", throughput, commitP50, commitP99, commitDeviation)
	all.in(openGroup).addTable(r, "Recovery after the writer loses power, by time under load without a checkpoint")
	all.in(restartGroup).addTable(r, "The first 200 ms after a quorum writer's process crashes")
	all.in(failoverGroup).addTable(r, "Failover: time since the writer's crash")
	all.in(replicasGroup).addTable(r, "Cost of each replica")
	r.Charts = slices.DeleteFunc([]compare.Chart{
		commits.chart("Network traffic by checkpoint distance", "seconds between checkpoints on mirrored volumes", traffic[0]),
		commits.where(func(c *comparison) bool { return c.name == healthy || c.x == 0 && c.name != smallPool }).latencyChart(),
		all.in(openGroup).chart("Recovery time", "seconds under load without a checkpoint", openTime),
		all.in(failoverGroup).failoverChart(),
		all.in(replicasGroup).chart("From durable to visible on a replica", "replicas", lagP50, lagP99),
	}, func(c compare.Chart) bool { return len(c.Series) == 0 })
	return r
}

// addTable joins the cases' tables of the given metrics, or else of their own ones.
func (all cases) addTable(r *compare.Report, title string, metrics ...study.Metric) {
	if len(all) == 0 {
		return
	}
	if metrics == nil {
		metrics = all[0].Metrics
	}
	t := compare.Table{Title: title}
	for i := range metrics {
		t.Right = append(t.Right, 2+i)
	}
	for _, c := range all {
		part := c.result.Table("", metrics...)
		t.Header = append([]string{"case"}, part.Header...)
		for _, row := range part.Rows {
			t.Rows = append(t.Rows, append([]string{c.name}, row...))
		}
		for _, m := range metrics {
			if baseline, quorum, ok := c.medians(m); ok {
				r.Points = append(r.Points, compare.Point{Group: c.group, Case: c.name, What: m.Name + ", " + m.Unit, There: baseline, Here: quorum})
			}
		}
	}
	r.Tables = append(r.Tables, t)
}

// medians returns a metric of both arms, if both were run and have it.
func (c *comparison) medians(m study.Metric) (baseline, quorum float64, ok bool) {
	if len(c.result.Arms) < 2 {
		return 0, 0, false
	}
	a, b := c.result.Arms[0].Metrics[m.Key], c.result.Arms[1].Metrics[m.Key]
	return a.Median, b.Median, a.N > 0 && b.N > 0
}

// chart plots each arm's metrics over the cases' x values.
func (all cases) chart(title, x string, metrics ...study.Metric) compare.Chart {
	chart := compare.Chart{Title: title, X: x, Y: metrics[0].Unit, LogX: true, ZeroY: true}
	all = all.where(func(c *comparison) bool { return c.x > 0 })
	slices.SortFunc(all, func(a, b *comparison) int { return cmp.Compare(a.x, b.x) })
	for _, c := range all {
		for _, a := range c.result.Arms {
			for _, m := range metrics {
				chart.AddEstimate(a.Settings["storage"]+", "+m.Name, c.x, a.Metrics[m.Key].Estimate)
			}
		}
	}
	return chart
}

func (all cases) latencyChart() compare.Chart {
	chart := compare.Chart{Title: "Commit latency by percentile", X: "percentile", Y: "ms", LogY: true}
	for _, c := range all {
		for _, a := range slices.Backward(c.result.Arms) {
			s := compare.Series{Name: a.Settings["storage"] + ", " + c.name, Line: true, Dashed: a.Settings["storage"] != "quorum"}
			for i, m := range latencyCurve() {
				s.Points = append(s.Points, [2]float64{percentiles[i], a.Metrics[m.Key].Median})
			}
			const stalled = 100 // txn/s; below it only commits in flight at the fault finished
			if a.Metrics[study.Throughput].Median > stalled {
				chart.Series = append(chart.Series, s)
			}
		}
	}
	return chart
}

func (all cases) failoverChart() compare.Chart {
	chart := compare.Chart{Title: "From the writer's crash to a client's next commit", X: "percentile", Y: "ms", LogY: true}
	for _, c := range all {
		for _, a := range c.result.Arms {
			for _, step := range []string{driverCommit, dnsCommit} {
				s, samples := compare.Series{Name: a.Settings["storage"] + ", " + step, Line: true}, a.Samples(step)
				for p := 0.0; p <= 100 && len(samples) > 0; p += 10 {
					s.Points = append(s.Points, [2]float64{p, stats.Quantiles(samples, p/100)[0]})
				}
				chart.Series = append(chart.Series, s)
			}
		}
	}
	return chart
}
