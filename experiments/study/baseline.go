package study

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/compare"
)

// baselineTolerance is the error, in percent, beyond which a simulation does not resemble its server.
const baselineTolerance = 20

// Baseline compares a simulation of a Server's own settings with what was observed.
type Baseline struct {
	Figures []BaselineFigure `json:"figures"`
	Matches bool             `json:"matches"` // no figure is off by more than 20%
	// PostgresConf holds the lines of postgresql.conf that the study recommends.
	PostgresConf []string `json:"postgresql_conf"`
}

// BaselineFigure is one observed figure beside the simulated one.
type BaselineFigure struct {
	Key       string  `json:"key"` // of the metric
	Name      string  `json:"name"`
	Observed  float64 `json:"observed"`
	Simulated float64 `json:"simulated"`
	Error     float64 `json:"error_percent"`
	HeldBack  bool    `json:"held_back"` // no input was fitted to it
}

// Capacity is an arm's throughput at full load. Low and High differ from Throughput if
// the observed disk was never saturated.
type Capacity struct {
	Throughput float64 `json:"txn_per_s"`
	Low        float64 `json:"low"`
	High       float64 `json:"high"`
	Headroom   float64 `json:"headroom,omitempty"` // with a fixed rate: Throughput divided by that rate
}

// compareWithServer fills in the baseline and each arm's capacity.
func (r *Result) compareWithServer() {
	if r.baseline == nil || !r.Complete {
		return
	}
	s := r.study.Server
	r.Baseline = &Baseline{Matches: true, PostgresConf: []string{}}
	add := func(a *Arm, key, name string, observed float64) {
		if a == nil || observed == 0 {
			return
		}
		f := BaselineFigure{Key: key, Name: name, Observed: observed, Simulated: a.Metrics[key].Median, HeldBack: key == CommitMean}
		f.Error = 100 * (f.Simulated/observed - 1)
		r.Baseline.Figures = append(r.Baseline.Figures, f)
		r.Baseline.Matches = r.Baseline.Matches && math.Abs(f.Error) <= baselineTolerance
	}
	add(r.baseline, Throughput, "throughput, txn/s", s.throughput)
	add(r.baseline, WALBytes, "WAL, bytes/txn", s.walBytes)
	add(r.baseline, CommitMean, "mean commit latency, ms", s.commitMS)
	add(r.estimatedBaseline, Throughput, "estimated throughput, txn/s", s.throughput)
	add(r.estimatedBaseline, WALBytes, "estimated WAL, bytes/txn", s.walBytes)
	for i, a := range r.Arms {
		if len(r.fullLoad) > 0 {
			all := r.capacities(i)
			a.Capacity = &Capacity{Throughput: all[len(all)-1], Low: slices.Min(all), High: slices.Max(all)}
			if r.hasFixedRate() {
				a.Capacity.Headroom = a.Capacity.Throughput / a.number("rate")
			}
		}
	}
}

// capacities returns an arm's throughput at full load on each disk. The last is the fitted disk.
func (r *Result) capacities(arm int) (all []float64) {
	for _, other := range r.fullLoad {
		all = append(all, other.Arms[arm].Metrics[Throughput].Median)
	}
	if !r.hasFixedRate() {
		all = append(all, r.Arms[arm].Metrics[Throughput].Median)
	}
	return all
}

func (r *Result) baselineTable() compare.Table {
	t := compare.Table{Title: "Baseline: your server's own settings", Header: []string{"", "observed", "simulated", "error", ""}}
	t.Right = []int{1, 2, 3}
	for _, f := range r.Baseline.Figures {
		var note string
		if f.HeldBack {
			note = "held back"
		}
		difference := fmt.Sprintf("%+.0f%%", f.Error)
		t.Rows = append(t.Rows, []string{f.Name, FormatNumber(f.Observed), FormatNumber(f.Simulated), difference, note})
	}
	return t
}

// headline says what changed. With a Server, a baseline that misses it, a fixed rate or
// a range takes the place of the usual comparison.
func (r *Result) headline() []string {
	switch {
	case r.Baseline == nil:
		return r.changes()
	case !r.Baseline.Matches:
		return []string{r.mismatch()}
	}
	var sentences []string
	switch {
	case r.hasFixedRate():
		sentences = r.headroom()
	case len(r.fullLoad) > 0 && len(r.Arms) > 1:
		sentences = r.ranges()
	default:
		sentences = r.changes()
	}
	return append(sentences, r.baselineCaveats()...)
}

func (r *Result) mismatch() string {
	var errors []string
	for _, f := range r.Baseline.Figures {
		if math.Abs(f.Error) > baselineTolerance {
			name, _, _ := strings.Cut(f.Name, ",")
			errors = append(errors, fmt.Sprintf("%s by %+.0f%%", name, f.Error))
		}
	}
	advice := "Read the notes in the calibration file, and calibrate again for longer, under a steady load."
	if name := r.baseline.scenario.Workload().Name; name != "observed" {
		advice = "Adjust the workload " + name + " and its data size, or study the workload observed."
	} else if r.estimatedBaseline != nil && !slices.ContainsFunc(r.Baseline.Figures, simulationMisses) {
		advice = "Only the estimate is off, so leave out --estimate; large data is then scaled down."
	}
	return fmt.Sprintf("The baseline does not resemble your server: it misses %s, and the limit is %d%%. "+
		"The figures below are not predictions for it. %s", list(errors), baselineTolerance, advice)
}

func simulationMisses(f BaselineFigure) bool {
	return !strings.HasPrefix(f.Name, "estimated") && math.Abs(f.Error) > baselineTolerance
}

func (r *Result) baselineCaveats() (sentences []string) {
	switch s := r.study.Server; {
	case s.flushMS == 0:
		sentences = append(sentences, "Your disk was not measured, so only the WAL volume is a prediction for your server.")
	case r.hasRange():
		why := "was never saturated (" + wholePercent(s.diskBusy) + " busy)"
		if s.diskBusy >= saturated {
			why = "did not reveal its throughput"
		}
		sentences = append(sentences, "The answer is a range, because your WAL device "+why+". "+
			"The ends of the range take the observed flush time to be all latency or all transfer time.")
	}
	if r.study.Server.commitMS == 0 {
		sentences = append(sentences, "Commit latency was not observed, so no figure was held back to check the fit.")
	}
	return sentences
}

func (r *Result) hasRange() bool { return len(r.fullLoad) > 1 }

// ranges compares each arm with the first, disk by disk.
func (r *Result) ranges() (sentences []string) {
	first := r.Arms[0]
	for i, a := range r.Arms[1:] {
		changes := r.capacities(i + 1)
		for disk, base := range r.capacities(0) {
			changes[disk] = 100 * (changes[disk]/base - 1)
		}
		throughput := fmt.Sprintf("throughput by %+.0f%% to %+.0f%% (%s txn/s on the fitted disk)",
			slices.Min(changes), slices.Max(changes), FormatNumber(a.Capacity.Throughput))
		sentences = append(sentences, fmt.Sprintf("Compared with %s, %s changes %s, and WAL from %s to %s bytes/txn.",
			first.Name, a.Name, throughput, FormatNumber(first.Metrics[WALBytes].Median), FormatNumber(a.Metrics[WALBytes].Median)))
	}
	return sentences
}

// headroom gives each arm's latency at the fixed rate, and how far the rate could grow.
func (r *Result) headroom() []string {
	rate := r.Arms[0].number("rate")
	sentences := []string{fmt.Sprintf("Your clients offer a fixed %s txn/s, so settings change latency and headroom, not throughput.",
		FormatNumber(rate))}
	for _, a := range r.Arms {
		var figures []string
		for _, m := range []Metric{{Key: CommitMean, Name: "mean commit latency", Unit: "ms"}, latencyMetrics[2], costMetrics[0]} {
			if s := a.Metrics[m.Key]; s.N > 0 {
				figures = append(figures, fmt.Sprintf("%s %s %s", m.Name, FormatNumber(s.Median), m.Unit))
			}
		}
		headroom := fmt.Sprintf("headroom for %.1f times the load", a.Capacity.Headroom)
		if a.Capacity.Headroom < 1 {
			headroom = fmt.Sprintf("it cannot keep up, and runs only %s txn/s", FormatNumber(a.Capacity.Throughput))
		} else if r.hasRange() {
			headroom = fmt.Sprintf("headroom for %.1f to %.1f times the load", a.Capacity.Low/rate, a.Capacity.High/rate)
		}
		sentences = append(sentences, fmt.Sprintf("With %s: %s; %s.", a.Name, strings.Join(figures, ", "), headroom))
	}
	return sentences
}

// capacityTable has each arm's throughput at full load.
func (r *Result) capacityTable() compare.Table {
	t := r.newTable("Throughput at full load, with the observed number of clients")
	r.addColumn(&t, "fitted disk\ntxn/s", func(a *Arm) string { return FormatNumber(a.Capacity.Throughput) })
	if r.hasRange() {
		r.addColumn(&t, "range\ntxn/s", func(a *Arm) string {
			return FormatNumber(a.Capacity.Low) + " to " + FormatNumber(a.Capacity.High)
		})
	}
	if r.hasFixedRate() {
		r.addColumn(&t, "headroom", func(a *Arm) string { return fmt.Sprintf("%.1fx", a.Capacity.Headroom) })
	}
	return t
}
