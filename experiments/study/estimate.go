package study

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/internal/pilot"
	"tornpage/internal/format"
	"tornpage/model/estimate"
)

// Accuracy says how far an estimate is from simulations of the same arms on less data.
type Accuracy struct {
	Checks []Check `json:"checks"`
}

// Check compares the model with one simulation. The model's inputs came from a smaller size.
type Check struct {
	Arm        string     `json:"arm"`
	Size       string     `json:"size"`
	DataBytes  float64    `json:"data_bytes"`
	Plan       string     `json:"plan"` // replays the simulation
	Throughput Comparison `json:"txn_per_s"`
	WALBytes   Comparison `json:"wal_bytes_per_txn"`
	// Bottleneck is that of the estimate at this size. If it is not the arm's, the check
	// does not test the limit that decides the arm's throughput.
	Bottleneck string `json:"bottleneck"`
}

// Comparison is an estimated figure beside the simulated one.
type Comparison struct {
	Estimated float64 `json:"estimated"`
	Simulated float64 `json:"simulated"`
	Error     float64 `json:"error_percent"` // of the simulated figure; 0 if that is 0
}

// Limit is the throughput at which one resource of an estimated arm would be fully busy.
type Limit struct {
	Name       string  `json:"name"`
	Throughput float64 `json:"txn_per_s"`
}

func newComparison(estimated, simulated float64) Comparison {
	c := Comparison{Estimated: estimated, Simulated: simulated}
	if simulated != 0 {
		c.Error = 100 * (estimated/simulated - 1)
	}
	return c
}

// worst returns the largest errors of throughput and WAL volume, in percent.
func (a *Accuracy) worst() (throughput, wal float64) {
	for _, c := range a.Checks {
		throughput, wal = max(throughput, math.Abs(c.Throughput.Error)), max(wal, math.Abs(c.WALBytes.Error))
	}
	return throughput, wal
}

// accuracy is the sentence of the summary that says how far an estimate can be trusted.
func (r *Result) accuracy() string {
	if r.Estimate == nil {
		return ""
	} else if len(r.Estimate.Checks) == 0 {
		return "These figures are estimates, and were not checked against a simulation."
	}
	throughput, wal := r.Estimate.worst()
	text := fmt.Sprintf("These figures are estimates. Against the simulator, in %s on less data, they were off by at most %.1f%% on throughput "+
		"and %.1f%% on WAL. The simulator's own error against a real server comes on top.",
		format.Plural(len(r.Estimate.Checks), "run"), throughput, wal)
	if r.fixedRate {
		text += " Those runs had the fixed rate, so they do not test the headroom."
	}
	return text + r.untestedBottlenecks()
}

// untestedBottlenecks names the bottlenecks of arms that no check had, or returns "".
func (r *Result) untestedBottlenecks() string {
	var tested, untested []string
	for _, c := range r.Estimate.Checks {
		if !slices.Contains(tested, c.Bottleneck) {
			tested = append(tested, c.Bottleneck)
		}
	}
	for _, a := range r.Arms {
		if !slices.Contains(tested, a.Bottleneck) && !slices.Contains(untested, a.Bottleneck) {
			untested = append(untested, a.Bottleneck)
		}
	}
	if len(untested) == 0 {
		return ""
	}
	return fmt.Sprintf(" Those runs had another bottleneck (%s), so they do not test the estimate where it is limited by %s.",
		strings.Join(tested, "; "), format.List(untested))
}

// dataWrites counts the pages that reach the writer's data disk, with their copies in a double-write buffer.
var dataWrites = Metric{Key: "data_write_bytes_per_txn", Name: "data writes", Unit: "bytes/txn"}

// setEstimate gives the arm its only point, which has no plan and no power cut.
func (a *Arm) setEstimate(e pilot.Estimate, seed uint64) {
	metrics := map[string]float64{Throughput: e.Throughput, WALBytes: e.WALBytes, ImageBytes: 0}
	if a.run.Value("fpw") == "on" {
		metrics[ImageBytes] = e.ImageBytes
	}
	if e.DataWriteBytes > 0 {
		metrics[dataWrites.Key] = e.DataWriteBytes
	}
	if e.Cycle > 0 {
		metrics[CheckpointDistance], metrics[CheckpointInterval] = e.Distance/mebibyte, e.Cycle
	}
	for name, share := range e.Mix {
		metrics[snakeCase.Replace(name)+perMinute] = 60 * share * e.Throughput
	}
	a.Points = []*Point{{Trial: Trial{Seed: seed}, Metrics: metrics, Waits: map[string]float64{}, Series: []Sample{}}}
	a.Bottleneck, a.DataBytes, a.Inputs, a.estimate = e.Bottleneck, e.DataBytes, e.Inputs, &e
	for _, l := range e.Limits {
		a.Limits = append(a.Limits, Limit(l))
	}
}

// estimateTables returns the predictions, and their errors at smaller sizes.
func (r *Result) estimateTables() []compare.Table {
	t := r.Table("Estimate", r.measured(slices.Concat(throughputMetrics, costMetrics, []Metric{dataWrites}))...)
	t.Header = append(t.Header, "bottleneck", "next limit")
	for i, a := range r.Arms {
		next := "-"
		if k := slices.IndexFunc(a.Limits, func(l Limit) bool { return l.Name != a.Bottleneck }); k >= 0 {
			next = fmt.Sprintf("%s\nat %s txn/s", a.Limits[k].Name, FormatNumber(a.Limits[k].Throughput))
		}
		t.Rows[i] = append(t.Rows[i], a.Bottleneck, next)
	}
	tables := []compare.Table{t}
	if r.showsCheckpoints() {
		tables = append(tables, r.Table("Achieved checkpoint cycles", checkpointMetrics...))
	}
	if len(r.Estimate.Checks) == 0 {
		return tables
	}
	checks := compare.Table{Title: "Error of the model against the simulator, on less data", Right: []int{1, 2, 3, 4, 5, 6, 7},
		Header: []string{"arm", "data\nMB", "estimated\ntxn/s", "simulated\ntxn/s", "error", "estimated WAL\nbytes/txn", "simulated WAL\nbytes/txn", "error",
			"bottleneck"}}
	for _, c := range r.Estimate.Checks {
		row := []string{c.Arm, FormatNumber(c.DataBytes / 1e6)}
		for _, v := range []Comparison{c.Throughput, c.WALBytes} {
			row = append(row, FormatNumber(v.Estimated), FormatNumber(v.Simulated), fmt.Sprintf("%+.1f%%", v.Error))
		}
		checks.Rows = append(checks.Rows, append(row, c.Bottleneck))
	}
	return append(tables, checks)
}

// estimateNotes says what an estimate rests on and what it leaves out.
func (r *Result) estimateNotes() []string {
	notes := []string{"Figures come from an analytic model, with inputs from short simulations of a few MB to 100 MB. " +
		"It does not predict latency percentiles, recovery time or network bytes, and leaves out autovacuum and compaction in storage."}
	if len(r.Estimate.Checks) > 0 {
		notes = append(notes, "Each check scales the buffer pool and the checkpoint distance down with the data, and takes its inputs from a still smaller size. "+
			"The error at full size cannot be measured and may be larger.")
	}
	if slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.Bottleneck == estimate.ReadLatency && !a.run.Sets("pool.pages") }) {
		notes = append(notes, "Page reads limit throughput with the default buffer pool. Set pool.pages (shared_buffers) and clients to match your server.")
	}
	return notes
}

// describeEstimate says what was estimated. windows are the durations of the arms.
func (r *Result) describeEstimate(windows []string) string {
	var largest, grown float64
	for _, a := range r.Arms {
		if a.estimate != nil {
			largest, grown = max(largest, a.DataBytes), max(grown, a.DataBytes+a.estimate.GrowthBytes)
		}
	}
	gigabytes := func(bytes float64) string { return FormatNumber(math.Round(bytes/1e6)/1e3) + " GB" }
	size := gigabytes(largest) + " of data"
	if grown > 1.01*largest {
		size += ", growing to " + gigabytes(grown)
	}
	window := strings.Join(windows, " / ")
	if r.Arms[0].run.Window.Duration == 0 {
		window = "whole checkpoint cycles soon after the bulk load"
	}
	return fmt.Sprintf("%s: %s with up to %s, estimated for %s", r.Scenario, format.Plural(len(r.Arms), "arm"), size, window)
}
