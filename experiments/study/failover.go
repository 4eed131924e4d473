package study

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/figures"
	"tornpage/internal/format"
)

// Keys of the metrics of a design with a standby. The first two are the median and the maximum,
// over the window, of the acknowledged commits that the standby has not received.
const (
	FailoverLoss    = "failover_lost_commits"
	FailoverLossMax = "failover_lost_commits_max"
	Promotions      = figures.Promotions
)

// Restarts is the key of the number of times that a writer opened again during the window.
const Restarts = figures.Restarts

// addFailoverMetrics adds what a promotion of the standby would lose, and how often a writer was promoted or restarted.
func addFailoverMetrics(values map[string]float64, r *run.Result) {
	if n := r.Marks["copy.promoted"]; n > 0 {
		values[Promotions] = float64(n)
	}

	restarts := float64(r.Marks[scenario.OpenedMark]) - 1
	if bench.StatsOf(r.Stats).Measurement.Recovered { // from the power cut after the window
		restarts--
	}
	if restarts > 0 {
		values[Restarts] = restarts
	}

	var unreceived []float64
	for _, lag := range bench.StatsOf(r.Stats).Measurement.Lag {
		unreceived = append(unreceived, float64(lag.Unreceived))
	}
	if slices.Sort(unreceived); len(unreceived) > 0 && slices.Max(unreceived) > 0 {
		values[FailoverLoss], values[FailoverLossMax] = unreceived[len(unreceived)/2], slices.Max(unreceived)
	}
}

// failoverNotes returns what the designs whose writers opened again say about the time that this takes.
func (r *Result) failoverNotes() (notes []string) {
	for _, a := range r.Arms {
		for _, n := range a.run.Scenario.Design().Notes {
			if n.OnFailover && a.Metrics[Restarts].N > 0 && !slices.Contains(notes, n.Text) {
				notes = append(notes, n.Text)
			}
		}
	}
	return notes
}

// losesCommitsAtFailover reports whether the arm acknowledges commits that its standby may lack.
func (a *Arm) losesCommitsAtFailover() bool {
	return a.run.HasStandby() && (!a.run.IsOn("standby.sync") || a.commitsAsynchronously())
}

// commitsAsynchronously reports whether commits return before their WAL is flushed.
func (a *Arm) commitsAsynchronously() bool {
	return scenario.ReadCommitLevel(scenario.NewValues(a.run.Plan, nil)) == scenario.CommitAsync
}

// failoverSentence describes what a promotion of the standby did to each group of arms, or would do.
func (r *Result) failoverSentence() string {
	kind := func(a *Arm) string {
		switch {
		case a.Metrics[Promotions].N > 0:
			return fmt.Sprint("promoted ", a.Metrics[LostCommits].Median > 0, a.losesCommitsAtFailover())
		case a.losesCommitsAtFailover() && len(a.Points) > 0:
			return "asynchronous"
		}
		return ""
	}

	phrases := r.describeGroups(kind, func(arms []*Arm) string {
		commits := func(key string) (counts []float64) {
			for _, a := range arms {
				counts = append(counts, math.Round(a.Metrics[key].Median))
			}
			return counts
		}
		switch lost := commits(LostCommits); {
		case arms[0].Metrics[Promotions].N == 0:
			count := "up to " + format.Number(max(slices.Max(commits(FailoverLossMax)), 1))
			if !arms[0].run.HasFaults() {
				count = "typically " + describe.FormatRange(commits(FailoverLoss), format.Number) + " and " + count
			}
			return "a failover loses the acknowledged commits that the standby has not received, " + count
		case slices.Max(lost) > 0:
			return "the standby was promoted, and lacked " + describe.FormatRange(lost, format.Number) + " of the acknowledged commits"
		case arms[0].losesCommitsAtFailover():
			return "the standby was promoted, and only by chance had every acknowledged commit"
		}
		return "the standby was promoted, and had every acknowledged commit"
	})
	if len(phrases) == 0 {
		return ""
	}
	return format.Capitalize(strings.Join(phrases, "; ")) + "."
}
