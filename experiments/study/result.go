package study

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/study/internal/alternatives"
	"tornpage/experiments/study/internal/describe"
	"tornpage/experiments/study/internal/figures"
	"tornpage/experiments/study/internal/pilot"
	"tornpage/experiments/study/internal/plan"
	"tornpage/experiments/study/stats"
	"tornpage/internal/pass"
	"tornpage/model/estimate"
)

// Result is what a study measured. Its JSON form is the output of "tornpage study --json".
type Result struct {
	Scenario string `json:"scenario"`
	Seeds    int    `json:"seeds"`
	Complete bool   `json:"complete"` // false if the study was interrupted
	// Server is what the study simulated.
	Server []Fact `json:"server"`
	// Summary is the answer in a few sentences: what changed, the bottlenecks and the risk.
	Summary  []string  `json:"summary"`
	Estimate *Accuracy `json:"estimate,omitempty"` // set if the figures are estimates
	Baseline *Baseline `json:"baseline,omitempty"` // set if the study has a Server
	Arms     []*Arm    `json:"arms"`
	Warnings []string  `json:"warnings"`
	// Gaps is the evidence that the study lacks. With any, it is inconclusive.
	Gaps pass.Gaps `json:"inconclusive,omitempty"`
	// ScaleDependence is set if a scaled-down study gave another answer at a smaller factor.
	// The effects that moved are in Ranges, and a study with a Server gives no advice.
	ScaleDependence string `json:"scale_dependence,omitempty"`
	// Ranges are the effects that depend on an input which the study had to choose.
	Ranges []Range `json:"ranges,omitempty"`
	// Withheld has, by key, the metrics that describe the simulation but not the server, with the
	// reason. Only JSON has their values. Baseline.Withheld has further ones.
	Withheld map[string]string `json:"withheld,omitempty"`
	VoidedBy []string          `json:"risk_voided_by,omitempty"` // see Study.VoidedBy
	Runs     []RunCount        `json:"runs"`                     // all that the study planned

	study                     Study
	plan                      plan.Plan
	alternatives, assumptions []*batch // those that can make a range, and those with a sentence of their own

	// Of a study with a Server.
	fixedRate                   bool // its clients, and so all arms, offer one load
	baseline, estimatedBaseline *Arm
	fullLoad                    [][]*Arm
	recommended                 *Arm
}

// RunCount is the number of a study's runs with one purpose.
type RunCount struct {
	Purpose string `json:"purpose"`
	Runs    int    `json:"runs"`
}

// Arm is one combination of levels, and its measurements.
type Arm struct {
	Name     string             `json:"name"`
	Settings map[string]string  `json:"settings"` // the label of its level, by factor name
	Verdict  Verdict            `json:"verdict"`
	Metrics  map[string]Summary `json:"metrics"`
	// TopWait is the wait event in which the writer's active sessions spent most
	// time, and TopWaitShare its part of that time.
	TopWait      string  `json:"top_wait"`
	TopWaitShare float64 `json:"top_wait_share"`
	Bottleneck   string  `json:"bottleneck"` // what limits its throughput
	// Busiest is the resource that Bottleneck names or, if that is a latency or the load,
	// the busiest resource that adds to it. An estimate has none.
	Busiest Resource `json:"busiest_resource,omitzero"`
	// LockWaitShare is the part of the active sessions that waited for row locks. Bottleneck
	// is then what the holders of those locks waited for.
	LockWaitShare float64 `json:"lock_wait_share"`
	// WholeCycles is false if the window covers only parts of checkpoint cycles.
	WholeCycles bool     `json:"whole_checkpoint_cycles"`
	Limits      []Limit  `json:"limits,omitempty"`     // of an estimate, lowest first
	DataBytes   float64  `json:"data_bytes,omitempty"` // of an estimate: tables and indexes
	Risk        *Risk    `json:"crashes,omitempty"`
	Points      []*Point `json:"points"` // in order of seeds
	// Scale is the factor by which the study divided the data and the checkpoint distance.
	Scale    float64   `json:"scale,omitempty"`
	Capacity *Capacity `json:"capacity,omitempty"` // with a Server that has a fixed rate or an unsaturated disk
	// Withheld has, by key, why Metrics lacks a figure that the points have: it would be wrong for this arm.
	Withheld map[string]string `json:"withheld,omitempty"`
	// Cliffs has, by key, the range in milliseconds of each p99 latency that lies on a cliff: from p98 to p99.5, over the seeds.
	Cliffs map[string][2]float64 `json:"p99_ranges,omitempty"`
	// Inputs are what the model was given for an estimate.
	Inputs estimate.Inputs `json:"-"`

	levels    []int // by factor
	reference int   // the index of the arm that it is compared with; see Study.references
	server    describe.Server
	run       plan.Run
	footprint bench.Footprint // of one point
	trials    []Trial
	hunts     []Trial // at most one
	noTrials  string  // the warning that says why there are none
	estimate  *pilot.Estimate

	further map[alternatives.Role][]*Arm // see furtherRun
}

// Summary is one metric of an arm over all seeds.
type Summary struct {
	stats.Estimate
	// Difference is this arm minus the first one, seed by seed, in the metric's unit.
	// If its options run with several Values, that is the first option with the same values.
	Difference *stats.Estimate `json:"difference,omitempty"`
	// Change is the change of the median from the first arm's, in percent. It is nil if the first arm measured 0.
	Change *stats.Estimate `json:"change_percent,omitempty"`
}

// Arm returns the arm with the given label for each factor, or nil.
func (r *Result) Arm(labels ...string) *Arm {
	for _, a := range r.Arms {
		if slices.Equal(r.labels(a), labels) {
			return a
		}
	}
	return nil
}

// referenceOf returns the arm that another is compared with, which may be that arm itself.
func (r *Result) referenceOf(a *Arm) *Arm { return r.Arms[a.reference] }

func (r *Result) labels(a *Arm) (labels []string) {
	for _, f := range r.study.Factors {
		labels = append(labels, a.Settings[f.Name])
	}
	return labels
}

// Samples returns a metric of each point that has it, in order of seeds.
func (a *Arm) Samples(key string) []float64 {
	samples, _ := a.paired(a, key)
	return samples
}

// Ratio estimates a metric of this arm divided by that of another, seed by seed.
func (a *Arm) Ratio(other *Arm, key string) stats.Estimate { return stats.Ratio(a.paired(other, key)) }

// changeFrom estimates the change of a metric from another arm in percent. It is the change between the two
// medians, so that it agrees with the figures beside it. Its interval is as wide as that of the changes seed by seed.
func (a *Arm) changeFrom(other *Arm, key string) stats.Estimate {
	change := stats.PercentChange(a.paired(other, key))
	own, others := stats.Median(a.Samples(key)).Median, stats.Median(other.Samples(key)).Median
	if change.N == 0 || change.Median <= -100 || own <= 0 || others <= 0 {
		return change
	}
	return change.Map(func(percent float64) float64 { return 100 * (own/others*((100+percent)/(100+change.Median)) - 1) })
}

// fewerSeeds says if some of the arm's seeds lack a figure, as in "2 of 3 seeds". Otherwise it returns "".
func (a *Arm) fewerSeeds(key string) string {
	if n := a.Metrics[key].N; n > 0 && n < len(a.Points) {
		return fmt.Sprintf("%d of %d seeds", n, len(a.Points))
	}
	return ""
}

// paired returns a metric of both arms for the seeds in which both have it.
func (a *Arm) paired(other *Arm, key string) (own, others []float64) {
	if a.Withheld[key] != "" || other.Withheld[key] != "" {
		return nil, nil
	}

	bySeed := map[uint64]float64{}
	for _, p := range other.source(key).Points {
		if v, ok := p.value(key); ok {
			bySeed[p.Seed] = v
		}
	}
	for _, p := range a.source(key).Points {
		v, ok := p.value(key)
		if w, both := bySeed[p.Seed]; ok && both {
			own, others = append(own, v), append(others, w)
		}
	}
	return own, others
}

// Failed reports whether a run broke a check although none of its pages was torn.
// Damage from torn pages is something that studies measure, and is not a failure.
func (r *Result) Failed() bool {
	return slices.ContainsFunc(r.Arms, func(a *Arm) bool {
		return a.quietServer().Problem != "" || slices.ContainsFunc(a.trials, Trial.unexplained) || slices.ContainsFunc(a.Points, (*Point).unexplained)
	})
}

func (r *Result) summarize() {
	r.Withheld = summarizeArms(r.Arms)
	for _, a := range r.Arms {
		a.judge(r.VoidedBy)
	}
	r.Gaps = r.findGaps()

	r.alternatives = append(r.alternatives, r.imageBounds()...)
	r.ScaleDependence = r.findScaleDependence()
	r.compareWithServer()
	r.Server, r.Ranges = r.serverFacts(), r.findRanges()
	r.addWarnings()
	r.Summary = r.writeSummary()
}

// summarizeArms summarizes each arm, and returns the reasons for which their figures are withheld.
func summarizeArms(arms []*Arm) (withheld map[string]string) {
	var summaries []figures.Arm
	for _, a := range arms {
		summaries = append(summaries, a.summarize(arms[a.reference]))
	}

	for _, kind := range furtherRuns() {
		for _, a := range arms {
			if kind.withhold != nil {
				kind.withhold(a, arms)
			}
		}
	}

	// Withheld figures leave the summaries, and so do the changes from them.
	for _, a := range arms {
		a.summarizeMetrics(arms[a.reference])
		a.findCliffs()
	}
	return figures.Withheld(summaries)
}

// summarize combines the arm's points and trials, and compares it with the first arm.
func (a *Arm) summarize(first *Arm) figures.Arm {
	slices.SortStableFunc(a.Points, func(p, q *Point) int { return cmp.Compare(p.Seed, q.Seed) })
	a.Withheld = map[string]string{}
	a.summarizeMetrics(first)
	a.TopWait, a.TopWaitShare = topWait(a.Points...)
	a.Risk, a.WholeCycles = newRisk(a.trials), a.coversCycles()
	a.withholdUnsettled()

	var points []figures.Point
	for _, p := range a.Points {
		points = append(points, p.figures())
	}
	if a.estimate == nil {
		a.Bottleneck, a.Busiest, a.LockWaitShare = figures.Bottleneck(a.run, points)
	}
	return figures.Arm{Run: a.run, Points: points, Bottleneck: a.Bottleneck, Extrapolated: a.isExtrapolated()}
}

func (a *Arm) summarizeMetrics(baseline *Arm) {
	a.Metrics = map[string]Summary{}
	for _, p := range a.Points {
		for key := range p.Metrics {
			if len(a.Samples(key)) > 0 {
				a.Metrics[key] = Summary{}
			}
		}
	}
	for key := range a.Metrics {
		samples := a.Samples(key)
		s := Summary{Estimate: stats.Median(samples)}
		if slices.Min(samples) >= 0 {
			s.Low = max(s.Low, 0)
		}
		if d := stats.Difference(a.paired(baseline, key)); a != baseline && d.N > 0 {
			s.Difference = &d
			if change := a.changeFrom(baseline, key); change.N > 0 {
				s.Change = &change
			}
		}
		a.Metrics[key] = s
	}
}

// topWait returns the wait event with the most time in the points, and its share.
func topWait(points ...*Point) (top string, share float64) {
	waits, total := map[string]float64{}, 0.0
	for _, p := range points {
		for event, sessions := range p.Waits {
			waits[event] += sessions
		}
	}
	for _, event := range slices.Sorted(maps.Keys(waits)) {
		if total += waits[event]; waits[event] > waits[top] {
			top = event
		}
	}
	if total == 0 {
		return "", 0
	}
	return top, waits[top] / total
}
