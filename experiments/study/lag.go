package study

import (
	"fmt"
	"math"
	"slices"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study/stats"
)

// Keys of the metrics of a design with a replica. With several replicas, they describe the slowest.
const (
	LagP50     = "lag_p50_ms" // age of the oldest commit that is not replayed
	LagMax     = "lag_max_ms"
	LagMaxMiB  = "lag_max_wal_mib" // WAL that is not replayed
	LagGrowth  = "lag_growth_ms_per_s"
	ReplayRate = "replayed_txn_per_s" // only transactions that wrote something count
)

var lagMetrics = []Metric{
	{Key: ReplayRate, Name: "replayed", Unit: "txn/s"},
	{Key: LagP50, Name: "lag p50", Unit: "ms"},
	{Key: LagMax, Name: "largest lag", Unit: "ms"},
	{Key: LagMaxMiB, Name: "largest lag", Unit: "MiB of WAL"},
}

const (
	quarters = 4  // growth compares the first quarter of the window with the last
	leastLag = 50 // ms; less is the jitter of a short window
)

// addLagMetrics summarizes the samples of replay lag, if the run has any.
func addLagMetrics(values map[string]float64, m *bench.Measurement) {
	n := len(m.Lag)
	if n < quarters {
		return
	}

	var times []float64
	for _, lag := range m.Lag {
		times = append(times, millis(lag.Time))
		values[LagMaxMiB] = max(values[LagMaxMiB], float64(lag.Bytes)/mebibyte)
	}
	values[LagP50], values[LagMax] = slices.Sorted(slices.Values(times))[n/2], slices.Max(times)
	values[ReplayRate] = float64(m.Lag[n-1].Replayed-m.Lag[0].Replayed) / m.Duration.Seconds()

	// Lag rises with the images after each checkpoint. Only its low points show whether the replica recovers.
	rise := slices.Min(times[n-n/quarters:]) - slices.Min(times[:n/quarters])
	values[LagGrowth] = max(rise, 0) / (m.Duration.Seconds() * (quarters - 1) / quarters)
}

// fallsBehind reports whether an arm's replica replays more slowly than the writer commits.
func (a *Arm) fallsBehind() bool {
	const leastGrowth = 30 // ms per second
	return a.Metrics[LagGrowth].Median > leastGrowth && a.Metrics[LagMax].Median > leastLag
}

// lagRise returns by how many ms the low points of lag rose during the window.
func (a *Arm) lagRise() float64 {
	return a.Metrics[LagGrowth].Median * a.Metrics[WindowSeconds].Median * (quarters - 1) / quarters
}

// hasGrowingLag reports whether some replica may not keep up, which a brief must not leave out.
func (r *Result) hasGrowingLag() bool {
	return slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.fallsBehind() || a.lagRise() > leastLag })
}

// lagSentences say whether the replicas keep up.
func (r *Result) lagSentences() (sentences []string) {
	if !r.has(LagMax) {
		return nil
	}

	var keptUp []*Arm
	var largest float64
	for _, a := range r.Arms {
		switch lag := a.Metrics[LagMax]; {
		case a.Metrics[Promotions].N > 0 || a.endsStalled(): // there was no replica to follow
		case a.run.HasFaults() && a.lagRise() > leastLag: // the faults decide its growth
			const format = "Replay lag reached %s%s, and the replica had not caught up when the window ended."
			sentences = append(sentences, fmt.Sprintf(format, formatMillis(lag.Median), r.nameArms([]*Arm{a})))
		case a.fallsBehind():
			const format = "Replay lag grows without bound%s: the replica replays %s txn/s, and falls %s s further behind each minute."
			perMinute := a.Metrics[LagGrowth].Median * 60 / 1000
			rate := a.Metrics[ReplayRate].Median
			sentences = append(sentences, fmt.Sprintf(format, r.nameArms([]*Arm{a}), FormatNumber(rate), FormatNumber(perMinute)))
		case a.lagRise() > leastLag: // a backlog that may or may not be temporary
			const format = "The replica may not keep up%s: its replay lag rose by %s during the window, and reached %s. " +
				"A longer --duration shows whether it recovers."
			sentences = append(sentences, fmt.Sprintf(format, r.nameArms([]*Arm{a}), formatMillis(a.lagRise()), formatMillis(lag.Median)))
		case lag.N > 0:
			keptUp, largest = append(keptUp, a), max(largest, lag.Median)
		}
	}

	if len(keptUp) > 0 {
		// A backlog grows with the checkpoint cycle, so the lag of a scaled-down run is no bound.
		bound := ": its replay lag stayed below " + formatMillis(math.Floor(largest)+1)
		if r.plan.Scale > 1 && len(r.study.Faults) == 0 {
			bound = " over a checkpoint cycle"
		}
		sentences = append(sentences, "The replica keeps up"+r.nameArms(keptUp)+bound+".")
	}
	return sentences
}

func formatMillis(ms float64) string { return formatQuantity(stats.Estimate{Median: ms, N: 1}, "ms") }
