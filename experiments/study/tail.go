package study

import (
	"context"
	"fmt"
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"

	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/stats"
	"tornpage/internal/format"
)

// At a fixed rate, requests queue up behind a burst of writes. Scaling a server down shortens the burst
// and so the queue, which lowers p99. A study therefore repeats such an arm at larger sizes until p99 settles.

// tailTolerance is the factor within which p99 latencies at two sizes count as the same.
const tailTolerance = 4.0 / 3

// tailDependsOnScale reports whether the arm is scaled down, and its points keep up with a fixed rate.
func (a *Arm) tailDependsOnScale(points []*Point) bool {
	rate := a.run.Number("rate")
	keepsUp := func(p *Point) bool { return p.Metrics[Throughput] >= 0.9*rate && p.Unsettled == "" }
	return rate > 0 && a.Scale > 1 && slices.ContainsFunc(points, keepsUp)
}

// tailAgrees reports whether a run at a larger size confirms the p99 latency of all smaller ones.
func tailAgrees(smaller []*Point, larger *Point) bool {
	return !slices.ContainsFunc(smaller, func(p *Point) bool { return !withinFactor(p.Metrics[TxnP99], larger.Metrics[TxnP99], tailTolerance) })
}

// needsLargerSize reports whether p99 is still unsettled at the sizes before that of a task.
// It asks for their runs itself, so the answer does not depend on which tasks have finished.
func (q *queue) needsLargerSize(ctx context.Context, t task) (bool, error) {
	own := q.study.stated[0].arms[t.arm]
	var smaller []*Point
	for seed := range uint64(q.study.Seeds) {
		p, err := q.simulate(ctx, own.run, q.study.FirstSeed+seed, false)
		if err != nil {
			return false, err
		}
		smaller = append(smaller, &p)
	}
	if !own.tailDependsOnScale(smaller) {
		return false, nil
	}

	for _, b := range q.study.derived[:slices.Index(q.study.derived, t.batch)] {
		if b.Role != alternatives.LargerSize || b.Skipped {
			continue
		}
		p, err := q.simulate(ctx, b.arms[t.arm].run, t.seed, true)
		if err != nil || tailAgrees(smaller, &p) {
			return false, err
		}
		smaller = []*Point{&p}
	}
	return true, nil
}

// settleTail takes the arm's p99 latency from the largest size that it needed, and withholds it if that did not settle it.
func (a *Arm) settleTail() {
	if !a.tailDependsOnScale(a.Points) {
		return
	}

	const remedy = " (--duration measures at full size)"
	reason, smaller := "scaling down shortens the queues at a fixed rate, and no larger size was simulated"+remedy, a.Points
	for i, larger := range a.largerSizes {
		agrees := tailAgrees(smaller, larger.Points[0])
		if agrees && i == 0 { // its own points have more seeds
			return
		}

		a.tail, smaller = larger, larger.Points
		if agrees || larger.Scale <= 1 {
			return
		}
		reason = fmt.Sprintf("scaling down shortens the queues at a fixed rate, and it had not settled with the server divided by %.0f%s", larger.Scale, remedy)
	}
	a.withhold(reason, TxnP99)
}

// source returns the arm whose points give a metric.
func (a *Arm) source(key string) *Arm {
	if a.isFromLayers(key) {
		return a.layers
	}
	if key == TxnP99 && a.tail != nil {
		return a.tail
	}
	return a
}

// tailSources names the arms whose p99 latency is from a larger size, for the sentence on scaling.
func (r *Result) tailSources() []string {
	return r.groupArms(func(a *Arm) string {
		switch {
		case a.tail == nil || a.Withheld[TxnP99] != "" || r.withholds(TxnP99):
			return ""
		case a.tail.Scale <= 1:
			return "transaction p99 is from one run at full size"
		}
		return fmt.Sprintf("transaction p99 is from one run divided by %.0f", a.tail.Scale)
	})
}

// addCliff notes if the p99 of a histogram lies on a cliff: about 1% of the requests meet a stall, so a small error
// in that share moves p99 to either side. An exponential tail rises by a third from p98 to p99.5.
func (p *Point) addCliff(key string, h *hdrhistogram.Histogram) {
	const cliffFactor = 3
	low, _ := stats.PercentileMillis(h, 98)
	if high, _ := stats.PercentileMillis(h, 99.5); high > cliffFactor*low {
		p.Cliffs[key] = [2]float64{low, high}
	}
}

// findCliffs gives the arm a range for each p99 latency that lies on a cliff in some seed.
func (a *Arm) findCliffs() {
	a.Cliffs = map[string][2]float64{}
	for key := range a.Metrics {
		var ends []float64
		for _, p := range a.source(key).Points {
			if cliff, ok := p.Cliffs[key]; ok {
				ends = append(ends, cliff[:]...)
			}
		}
		if len(ends) > 0 && !a.isUnbounded(key) {
			ends = append(ends, a.Samples(key)...)
			a.Cliffs[key] = [2]float64{slices.Min(ends), slices.Max(ends)}
		}
	}
}

// cliffCell prints the range of a latency that lies on a cliff, and otherwise returns "".
func (a *Arm) cliffCell(key string) string {
	if cliff, ok := a.Cliffs[key]; ok {
		return describe.FormatRange([]float64{describe.Round(cliff[0], 2), describe.Round(cliff[1], 2)}, formatMillis)
	}
	return ""
}

// mayEqualOnCliff reports whether the arm's latency lies on a cliff that reaches another arm's.
func (a *Arm) mayEqualOnCliff(other *Arm, key string) bool {
	own, isOnCliff := a.Cliffs[key]
	others, ok := other.Cliffs[key]
	if !ok {
		others = [2]float64{other.Metrics[key].Median, other.Metrics[key].Median}
	}
	return isOnCliff && own[0] <= others[1] && others[0] <= own[1]
}

func (r *Result) cliffSentence() string {
	var names []string
	for _, m := range r.measured(latencyMetrics) {
		if slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.cliffCell(m.Key) != "" }) {
			names = append(names, m.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "A range of " + format.List(names) + " spans p98 to p99.5, because about 1% of the requests meet a stall."
}
