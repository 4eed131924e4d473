package study

import (
	"context"
	"fmt"
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"

	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/plan"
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

func planLargerSizes(d *description) []alternatives.Alternative {
	own := d.stated[0].plan
	if d.SkipAlternatives || !slices.ContainsFunc(own.Runs, func(r plan.Run) bool { return r.Scale > 0 && r.Number("rate") > 0 }) {
		return nil
	}
	return alternatives.LargerSizes(own)
}

// runLargerSize runs a task if p99 is still unsettled at the sizes before it.
// It asks for their runs itself, so the answer does not depend on which tasks have finished.
func (q *queue) runLargerSize(ctx context.Context, t task) error {
	own := q.study.stated[0].arms[t.arm]
	var smaller []*Point
	for seed := range uint64(q.study.Seeds) {
		p, err := q.measure(ctx, task{batch: q.study.stated[0], arm: t.arm, seed: q.study.FirstSeed + seed}, own.run, false)
		if err != nil {
			return err
		}
		smaller = append(smaller, &p)
	}
	if !own.tailDependsOnScale(smaller) {
		return nil
	}

	for _, b := range q.study.derived[:slices.Index(q.study.derived, t.batch)] {
		if b.Role != alternatives.LargerSize || b.Skipped {
			continue
		}
		p, err := q.measure(ctx, t, b.arms[t.arm].run, true)
		if err != nil || tailAgrees(smaller, &p) {
			return err
		}
		smaller = []*Point{&p}
	}
	return q.runPoint(ctx, t)
}

// settleTail returns the largest size that the arm's p99 latency needed, or nil if its own points give it.
func (a *Arm) settleTail() (largest *Arm, isSettled bool) {
	if !a.tailDependsOnScale(a.Points) {
		return nil, true
	}

	smaller := a.Points
	for _, larger := range a.further[alternatives.LargerSize] {
		if len(larger.Points) == 0 {
			break
		}
		agrees := tailAgrees(smaller, larger.Points[0])
		if agrees && largest == nil { // its own points have more seeds
			return nil, true
		}

		largest, smaller = larger, larger.Points
		if agrees || larger.Scale <= 1 {
			return largest, true
		}
	}
	return largest, false
}

func (a *Arm) tailSupplier(key string) (largest *Arm) {
	if key == TxnP99 {
		largest, _ = a.settleTail()
	}
	return largest
}

func (a *Arm) withholdUnsettledTail([]*Arm) {
	largest, isSettled := a.settleTail()
	reason := "no larger size was simulated"
	if largest != nil {
		reason = fmt.Sprintf("it had not settled with the server divided by %.0f", largest.Scale)
	}
	if !isSettled {
		a.withhold("scaling down shortens the queues at a fixed rate, and "+reason+" (--duration measures at full size)", TxnP99)
	}
}

func (a *Arm) tailNote() string {
	switch largest, _ := a.settleTail(); {
	case largest == nil || a.Withheld[TxnP99] != "":
		return ""
	case largest.Scale <= 1:
		return "transaction p99 is from one run at full size"
	default:
		return fmt.Sprintf("transaction p99 is from one run divided by %.0f", largest.Scale)
	}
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

func (r *Result) cliffSentence(latencies []Metric) string {
	var names []string
	for _, m := range r.measured(latencies) {
		if slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.cliffCell(m.Key) != "" }) {
			names = append(names, m.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return "A range of " + format.List(names) + " spans p98 to p99.5, because about 1% of the requests meet a stall."
}
