package groupcommit

import (
	"fmt"
	"strings"

	"tornpage/experiments/study/compare"
)

// off is the goal: how far from the server the group commit factor may be.
const off = 0.25

// conclude adds goals, charts, and what differs.
func conclude(rep *compare.Report) {
	var immediate, delayed []compare.Point
	for _, p := range compare.Of(rep.Points, perFlush) {
		if strings.HasPrefix(p.Group, "commit_delay") {
			delayed = append(delayed, p)
		} else {
			immediate = append(immediate, p)
		}
	}

	rep.Goals = append(rep.Goals,
		compare.Share("commits per flush within 25 % of PostgreSQL's at every client count", immediate, 100, off),
		published(rep.Points))
	if len(delayed) > 0 {
		rep.Goals = append(rep.Goals, compare.Share("with commit_delay, commits per flush within 25 % of PostgreSQL's", delayed, 100, off))
	}
	rep.Charts = append(rep.Charts,
		chart(rep.Points, "Commits per WAL flush", perFlush, "commits per flush", "commit_delay=1000us"),
		chart(rep.Points, "Throughput", perSec, "transactions/s", "synchronous_commit=off"),
		chart(rep.Points, "Median latency", latency+latencyNames[1], "ms", "synchronous_commit=off"),
		chart(rep.Points, "99th percentile latency", latency+latencyNames[3], "ms", "synchronous_commit=off"))
	rep.Notes = append(rep.Notes, notes...)
}

// published says with which errors percentiles are published: that is the goal,
// not a size of the errors.
func published(all []compare.Point) compare.Goal {
	g := compare.Goal{Text: "the error of each latency percentile is reported"}
	var of []compare.Point
	for _, name := range latencyNames[1:] {
		of = append(of, compare.Of(all, latency+name)...)
	}
	if w, ok := compare.Worst(of); ok {
		g.Met = true
		g.Reached = fmt.Sprintf("%d percentiles, %d within 25 %%; worst ratio (%s %s, %s): %.3f", len(of), compare.Within(of, off),
			w.Group, w.Case, w.What, w.Ratio())
	}
	return g
}

// chart is a quantity over the number of clients, there and here. also names a
// second group that is shown dashed.
func chart(all []compare.Point, title, what, y, also string) compare.Chart {
	c := compare.Chart{Title: title, X: "clients", Y: y, LogX: true, LogY: true}
	for _, group := range []string{"synchronous_commit=on", also} {
		var there, here compare.Series
		for _, p := range compare.Of(all, what) {
			if p.Group != group {
				continue
			}
			var n float64
			if _, err := fmt.Sscan(p.Case, &n); err != nil {
				continue // cases are named by their number of clients
			}
			there.Points = append(there.Points, [2]float64{n, p.There})
			here.Points = append(here.Points, [2]float64{n, p.Here})
		}
		if len(there.Points) == 0 {
			continue
		}
		there.Name, here.Name = "PostgreSQL, "+group, "tornpage, "+group
		there.Line, here.Line = true, true
		there.Dashed, here.Dashed = group == also, group == also
		c.Series = append(c.Series, there, here)
	}
	return c
}

// notes are the mechanisms that were found, and what was not measured.
var notes = []string{
	"The disk is calibrated on one client and the CPU on synchronous_commit=off (experiments/evidence/calibration). Measurements with " +
		"several clients and synchronous_commit=on were not used.",
	"Commits accumulate because the flushing process must wait for the CPU when the disk responds. The simulator picks a runnable " +
		"task at random and runs it until it blocks; Linux favours the process that has run least, and preempts. PostgreSQL also " +
		"starts the next flush only when a backend is scheduled, while tornpage's WAL writer continues at once. This may explain " +
		"PostgreSQL's smaller groups at 64 clients and larger ones at 16, but has not been tested.",
	"No constant was fitted to the compared measurements, but the model is the best fitting of six variants, so these figures show" +
		" fit, not prediction.",
	"Statement cost grows linearly with the number of processes sharing the core. The line fits the synchronous_commit=off " +
		"measurements within 7 %.",
	"With several clients, PostgreSQL's maximum and 99.9th percentile reflect single events, such as a file system checkpoint. The" +
		" simulated disk reproduces the tail measured with one client.",
	"The cases with commit_delay were used neither for calibration nor to choose the model. They have commit_siblings=5, " +
		"so the delay applies only with 16 and 64 clients.",
}
