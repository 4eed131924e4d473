package study

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/internal/describe"
	"tornpage/internal/format"
)

// baselineTolerance is the error, in percent, beyond which a simulation does not resemble its server.
const baselineTolerance = 20

// Baseline compares a simulation of a Server's own settings with what was observed.
type Baseline struct {
	Figures []BaselineFigure `json:"figures"`
	Matches bool             `json:"matches"` // no figure is off by more than 20%
	// PostgresConf holds the lines of postgresql.conf that the study recommends.
	PostgresConf []string `json:"postgresql_conf"`
	// Withheld has the keys of the metrics that are not predictions for the server, although
	// others are. Tables and charts leave them out.
	Withheld []string `json:"withheld,omitempty"`

	predictsWAL bool // the simulated WAL volume matches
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
	if r.baseline == nil {
		return
	}
	s := r.study.Server.file()
	r.Baseline = &Baseline{Matches: true, PostgresConf: []string{}, predictsWAL: true}
	add := func(a *Arm, key, name string, observed float64) {
		if a == nil || observed == 0 {
			return
		}
		f := BaselineFigure{Key: key, Name: name, Observed: observed, Simulated: a.Metrics[key].Median, HeldBack: key == commitMean}
		f.Error = 100 * (f.Simulated/observed - 1)
		r.Baseline.Figures = append(r.Baseline.Figures, f)
		if math.Abs(f.Error) > baselineTolerance {
			r.Baseline.Matches = false
			r.Baseline.predictsWAL = r.Baseline.predictsWAL && key != WALBytes
		}
	}
	add(r.baseline, Throughput, "throughput, txn/s", s.Throughput)
	add(r.baseline, WALBytes, "WAL, bytes/txn", s.WALBytes)
	if s.HasKnownDisk() { // otherwise this would compare the real disk with a default
		add(r.baseline, commitMean, "mean commit latency, ms", s.CommitMS)
	}
	add(r.estimatedBaseline, Throughput, "estimated throughput, txn/s", s.Throughput)
	add(r.estimatedBaseline, WALBytes, "estimated WAL, bytes/txn", s.WALBytes)

	if !r.isUnreliable() && !r.predictsSpeed() {
		for _, m := range speedMetrics {
			r.Baseline.Withheld = append(r.Baseline.Withheld, m.Key)
		}
		r.Baseline.Withheld = append(r.Baseline.Withheld, TxnP50, commitMean, Recovery)
	}

	for i, a := range r.Arms {
		if len(r.fullLoad) > 0 {
			all := r.capacities(i)
			a.Capacity = &Capacity{Throughput: all[len(all)-1], Low: slices.Min(all), High: slices.Max(all)}
			if r.fixedRate {
				a.Capacity.Headroom = a.Capacity.Throughput / a.run.Number("rate")
			}
		}
	}
	r.recommend()
}

// isUnreliable reports whether the study has a Server, but predicts nothing for it.
func (r *Result) isUnreliable() bool {
	return r.Baseline != nil && (!r.Baseline.predictsWAL || r.ScaleDependence != "")
}

// predictsSpeed reports whether throughput and latency are predictions for the study's Server.
func (r *Result) predictsSpeed() bool {
	return !r.isUnreliable() && r.Baseline.Matches && r.study.Server.file().HasKnownDisk()
}

// capacities returns an arm's throughput at full load on each disk. The last is the fitted disk.
func (r *Result) capacities(arm int) (all []float64) {
	for _, other := range r.fullLoad {
		all = append(all, other[arm].Metrics[Throughput].Median)
	}
	if !r.fixedRate {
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
		difference := formatError(f.Error / 100)
		t.Rows = append(t.Rows, []string{f.Name, formatSingle(f.Observed), formatSingle(f.Simulated), difference, note})
	}
	return t
}

// baselineSentence is the baseline's table in a few words.
func (r *Result) baselineSentence() string {
	if r.Baseline == nil {
		return ""
	}

	var errors []string
	for _, f := range r.Baseline.Figures {
		name, _, _ := strings.Cut(f.Name, ",")
		errors = append(errors, formatError(f.Error/100)+" in "+name)
	}
	return "Baseline: with your server's own settings, the simulation is off by " + format.List(errors) + "."
}

// headline says what changed. With a Server, a baseline that misses it, a fixed rate or
// a range takes the place of the usual comparison.
func (r *Result) headline() []string {
	switch {
	case r.Baseline == nil:
		return r.changes()
	case !r.Baseline.predictsWAL:
		return []string{fmt.Sprintf("The baseline does not resemble your server: it misses %s, and the limit is %d%%. "+
			"The figures below are not predictions for it. %s", r.misses(), baselineTolerance, r.remedy())}
	case r.isUnreliable():
		return []string{"The figures below are not predictions, because scaling the simulation down changed its answer: " + r.ScaleDependence +
			". Add --estimate, or give a --duration of several checkpoint cycles to run at full size."}
	case !r.predictsSpeed():
		return append(r.changes(), r.speedWithheld())
	case r.fixedRate:
		return r.headroom()
	case len(r.fullLoad) > 0 && len(r.Arms) > 1:
		return r.ranges()
	}
	return r.changes()
}

// misses names the figures of the baseline that are beyond the tolerance.
func (r *Result) misses() string {
	var errors []string
	for _, f := range r.Baseline.Figures {
		if math.Abs(f.Error) > baselineTolerance {
			name, _, _ := strings.Cut(f.Name, ",")
			errors = append(errors, fmt.Sprintf("%s by %+.0f%%", name, f.Error))
		}
	}
	return format.List(errors)
}

// speedWithheld says why the study predicts only volumes.
func (r *Result) speedWithheld() string {
	const withheld = "Throughput, latency and recovery time are withheld, because "
	if !r.study.Server.file().HasKnownDisk() {
		return withheld + "your disk was not timed. " + timeDiskRemedy
	}
	return fmt.Sprintf(withheld+"the baseline misses your server's %s, and the limit is %d%%. %s",
		r.misses(), baselineTolerance, r.remedy())
}

const timeDiskRemedy = "Calibrate again with fsync and track_wal_io_timing on, or put disk.sync and disk.mbps into the calibration file."

// remedy says what to do about a baseline that misses the server.
func (r *Result) remedy() string {
	workload := r.baseline.run.Scenario.Workload().Name
	assumed := r.assumedAmong(speedInputs)
	if !r.Baseline.predictsWAL {
		assumed = r.assumedAmong(describe.WALKeys)
	}
	missesThroughput := math.Abs(r.Baseline.Figures[0].Error) > baselineTolerance

	switch {
	case !r.baseline.server.IsImitation():
		return "Adjust the workload " + workload + " and its data size, or study the workload observed."
	case r.estimatedBaseline != nil && !slices.ContainsFunc(r.Baseline.Figures, simulationMisses):
		return "Only the estimate is off, so leave out --estimate; large data is then scaled down."
	case missesThroughput && !r.study.Server.file().HasKnownDisk():
		return timeDiskRemedy
	case len(assumed) > 0:
		return "Correct the assumed values of " + format.List(assumed) + " in the calibration file; its notes say how to observe them."
	}
	return "Read the notes in the calibration file, and calibrate again for longer, under a steady load."
}

func simulationMisses(f BaselineFigure) bool {
	return !strings.HasPrefix(f.Name, "estimated") && math.Abs(f.Error) > baselineTolerance
}

func (r *Result) baselineCaveats() (sentences []string) {
	if r.Baseline == nil || !r.predictsSpeed() {
		return nil
	}
	if r.hasRange() {
		s := r.study.Server.file()
		why := "was never saturated (" + wholePercent(s.DiskBusy) + " busy)"
		if s.DiskBusy >= describe.Saturated {
			why = "did not reveal its throughput"
		}
		sentences = append(sentences, "The answer is a range, because your WAL device "+why+". "+
			"The ends of the range take the observed flush time to be all latency or all transfer time.")
	}
	return sentences
}

// uncheckedFit says that a study predicts speed although nothing has tested its fit.
func (r *Result) uncheckedFit() string {
	if r.Baseline == nil || !r.predictsSpeed() || r.study.Server.file().CommitMS != 0 {
		return ""
	}
	return "Commit latency was not observed, so no figure was held back to check the fit."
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
		throughput := fmt.Sprintf("throughput by %+.0f%% to %+.0f%% (%s on the fitted disk)",
			slices.Min(changes), slices.Max(changes), formatQuantity(a.Metrics[Throughput].Estimate, "txn/s"))
		wal := formatFromTo(first.Metrics[WALBytes].Estimate, a.Metrics[WALBytes].Estimate, "bytes/txn")
		sentences = append(sentences, fmt.Sprintf("Compared with %s, %s changes %s, and WAL %s.", first.Name, a.Name, throughput, wal))
	}
	return sentences
}

// headroom gives each arm's latency at the fixed rate, and how far the rate could grow.
func (r *Result) headroom() []string {
	rate := r.Arms[0].run.Number("rate")
	sentences := []string{fmt.Sprintf("Your clients offer a fixed %s txn/s, so settings change latency and headroom, not throughput.",
		FormatNumber(rate))}
	for _, a := range r.Arms {
		var figures []string
		for _, m := range []Metric{{Key: commitMean, Name: "mean commit latency", Unit: "ms"}, latencyMetrics[2], costMetrics[0]} {
			if s := a.Metrics[m.Key]; s.N > 0 {
				figures = append(figures, m.Name+" "+cmp.Or(a.cliffCell(m.Key), formatQuantity(s.Estimate, m.Unit)))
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
	r.addColumn(&t, "fitted disk\ntxn/s", func(a *Arm) string { return formatSingle(a.Capacity.Throughput) })
	if r.hasRange() {
		r.addColumn(&t, "range\ntxn/s", func(a *Arm) string {
			return formatSingle(a.Capacity.Low) + " to " + formatSingle(a.Capacity.High)
		})
	}
	if r.fixedRate {
		r.addColumn(&t, "headroom", r.headroomCell)
	}
	return t
}

func (r *Result) headroomCell(a *Arm) string {
	if !r.hasRange() {
		return fmt.Sprintf("%.1fx", a.Capacity.Headroom)
	}
	rate := a.run.Number("rate")
	return describe.FormatRange([]float64{a.Capacity.Low / rate, a.Capacity.High / rate}, func(v float64) string { return fmt.Sprintf("%.1fx", v) })
}
