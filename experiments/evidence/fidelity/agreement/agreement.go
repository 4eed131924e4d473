// Package agreement holds what the experiments that compare whole studies with a real
// server have in common.
//
// This package is not supported API and may change in any release.
package agreement

import (
	"fmt"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/validated"
)

// AddGoal adds the goal that all of the report's points of one quantity are within so many
// percent, and a chart of them. It adds nothing if there are no such points.
func AddGoal(r *compare.Report, what string, percent int) {
	points := compare.Of(r.Points, what)
	if len(points) == 0 {
		return
	}
	r.Goals = append(r.Goals, compare.Share(fmt.Sprintf("%s within %d%%", what, percent), points, 100, float64(percent)/100))
	series := compare.Series{Name: "cases"}
	for _, p := range points {
		series.Points = append(series.Points, [2]float64{p.There, p.Here})
	}
	r.Charts = append(r.Charts, compare.Chart{
		Title: what, X: "measured", Y: "tornpage", LogX: true, LogY: true, Equal: true, Series: []compare.Series{series},
	})
}

// Comparison compares a study of the design local with a run of PostgreSQL. The row has the
// columns clients, fpw, txn_per_s and p99_ms. The caller adds what else describes the setup.
func Comparison(r measured.Row, arm *study.Arm) validated.Comparison {
	return validated.Comparison{
		Server: "PostgreSQL", Design: "local", FullPageWrites: r.On("fpw"), Compression: "off", Clients: int(r.Int("clients")),
		Bottleneck: arm.Bottleneck, Throughput: r.Float("txn_per_s"),
		ThroughputError: validated.Error(r.Float("txn_per_s"), arm.Metrics[study.Throughput].Median),
		P99Error:        validated.Error(r.Float("p99_ms"), arm.Metrics[study.TxnP99].Median),
	}
}
