package study

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"tornpage/engine/host"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study/internal/figures"
	"tornpage/experiments/study/internal/plan"
	"tornpage/experiments/study/stats"
)

// Keys of the standard metrics. A point also has TYPE_per_min for each transaction
// type, NAME_per_txn for each counter of its design and workload, and NAME_p50 and
// NAME_p99 for each of their histograms.
const (
	Throughput   = figures.Throughput
	CommitP50    = figures.CommitP50
	CommitP99    = figures.CommitP99
	PageReadP50  = "page_read_p50_ms"
	PageReadP99  = "page_read_p99_ms"
	TxnP50       = figures.TxnP50
	TxnP99       = figures.TxnP99
	WALBytes     = figures.WALBytes
	ImageBytes   = figures.ImageBytes
	NetworkBytes = figures.NetworkBytes
	Messages     = "messages_per_txn"
	DiskBytes    = figures.DiskBytes
	DiskSpace    = figures.DiskSpace // of all servers, at the end of the window
	Recovery     = figures.Recovery
	Aborts       = "aborts_per_s"
	Errors       = "errors_per_s"
	Checkpoints  = figures.Checkpoints
	NewOrders    = "new_order_per_min" // TPC-C only
	LostCommits  = "lost_commits"      // by power cuts, with scenario.EpochCommits or asynchronous commits

	CrossZoneBytes = figures.CrossZoneBytes
	CatchUp        = "catch_up_ms" // until every copy is complete; see bench.Measurement
	LongestStall   = figures.LongestStall
)

// Keys of the metrics that describe the window. The first two are means over the checkpoint
// cycles that ended in it.
const (
	CheckpointDistance = figures.CheckpointDistance // WAL between the starts of two checkpoints
	CheckpointInterval = figures.CheckpointInterval
	WindowSeconds      = figures.WindowSeconds
)

const hotChainP50 = "hot_chain_length_p50"

// Metric is a figure that a study derives from each point.
type Metric struct {
	Key        string // in JSON and CSV
	Name, Unit string // in tables and charts; without a Name it appears in neither
	// Value returns NaN if the run has no such figure.
	Value func(*bench.Measurement) float64
}

// The standard metrics that tables and charts show, in order.
var (
	speedMetrics      = slices.Concat(throughputMetrics, latencyMetrics)
	throughputMetrics = []Metric{
		{Key: Throughput, Name: "throughput", Unit: "txn/s"},
		{Key: NewOrders, Name: "new orders", Unit: "per minute"},
	}
	latencyMetrics = []Metric{
		{Key: CommitP50, Name: "commit p50", Unit: "ms"},
		{Key: CommitP99, Name: "commit p99", Unit: "ms"},
		{Key: TxnP99, Name: "transaction p99", Unit: "ms"},
		{Key: PageReadP50, Name: "page read p50", Unit: "ms"},
		{Key: PageReadP99, Name: "page read p99", Unit: "ms"},
	}
	// Designs that rebuild pages from deltas report these.
	reconstructionMetrics = []Metric{
		{Key: "chain_length_p99", Name: "miss chain p99", Unit: "deltas"},
		{Key: hotChainP50, Name: "hot chain p50", Unit: "deltas"},
		{Key: "hot_chain_length_p99", Name: "hot chain p99", Unit: "deltas"},
		{Key: "hot_read_us_p50", Name: "hot read p50", Unit: "µs"},
		{Key: "hot_read_us_p99", Name: "hot read p99", Unit: "µs"},
		{Key: "pushed_image_bytes_per_txn", Name: "images built", Unit: "bytes/txn"},
	}
	replicationMetrics = []Metric{
		{Key: CrossZoneBytes, Name: "cross-zone", Unit: "bytes/txn"},
		{Key: CatchUp, Name: "catch-up", Unit: "ms"},
		{Key: LongestStall, Name: "longest stall", Unit: "ms"},
	}
	checkpointMetrics = []Metric{
		{Key: CheckpointDistance, Name: "distance", Unit: "MiB of WAL"},
		{Key: CheckpointInterval, Name: "interval", Unit: "s"},
	}
	costMetrics = []Metric{
		{Key: WALBytes, Name: "WAL", Unit: "bytes/txn"},
		{Key: NetworkBytes, Name: "network", Unit: "bytes/txn"},
		{Key: DiskBytes, Name: "disk writes", Unit: "bytes/txn"},
		{Key: DiskSpace, Name: "disk space", Unit: "bytes"},
		{Key: Recovery, Name: "recovery", Unit: "ms"},
		{Key: LostCommits, Name: "lost at power cut", Unit: "commits"},
	}
)

// Point is one measured run. Its Trial says how the power cut at its end turned out.
type Point struct {
	Trial
	// Metrics leaves out what the run cannot say, such as the latency of page reads
	// if there were none.
	Metrics map[string]float64 `json:"metrics"`
	Waits   map[string]float64 `json:"waits"` // average active sessions by wait event
	Series  []Sample           `json:"series"`
	Unfired []string           `json:"unfired_faults,omitempty"` // they never acted, or hit nothing
	// Writes counts the writing transactions of a script.
	Writes run.Writes `json:"writes,omitzero"`
	// Checkpoints are the times at which checkpoints began, in seconds since the start of the window.
	Checkpoints []float64 `json:"checkpoint_times_s,omitempty"`

	// RootWaits is like Waits, but sampled and only of sessions. One that waits for a row
	// lock counts for the event that the lock's holder waits for.
	RootWaits    map[string]float64 `json:"root_waits,omitempty"`
	LockWaits    float64            `json:"lock_waits,omitempty"`              // average sessions that waited for row locks
	Backpressure float64            `json:"backpressure,omitempty"`            // average sessions that waited for storage to accept WAL
	Resources    []Resource         `json:"resources,omitempty"`               // busiest first
	WholeCycles  bool               `json:"whole_checkpoint_cycles,omitempty"` // set only with window=cycles

	// Cliffs has p98 and p99.5 in milliseconds, under the key of each p99 latency for which those are far apart.
	Cliffs map[string][2]float64 `json:"p99_ranges,omitempty"`

	// These are the fields RedoCycles, CycleCheckpoints, Unsettled and HiddenRedo of the run's Measurement.
	Cycles           int    `json:"cycles,omitempty"`
	CycleCheckpoints int    `json:"checkpoints_per_cycle,omitempty"`
	Unsettled        string `json:"unsettled,omitempty"`
	HiddenRedo       bool   `json:"hidden_redo,omitempty"`

	// Unsteady has the design's backlogs of which the window covered no whole cycles.
	Unsteady []scenario.Backlog `json:"unsteady_backlogs,omitempty"`
	// PageReadShare is the part of the transactions' time in which the writer was reading pages.
	PageReadShare float64 `json:"page_read_share,omitempty"`

	DataBytes float64 `json:"data_bytes,omitempty"` // of tables and indexes after the bulk load
	// ExtrapolatedBytes is what the study added to the run's page images per transaction,
	// to give their average over a whole checkpoint cycle. It can be negative.
	ExtrapolatedBytes float64 `json:"extrapolated_image_bytes_per_txn,omitempty"`
	// SamplingError is how many more bytes of images per transaction the run logged than its policy gave the full-size server.
	SamplingError float64 `json:"image_sampling_error,omitempty"`
	// WALCopies is how often that counts in each other metric that contains WAL.
	WALCopies  map[string]float64 `json:"wal_copies,omitempty"`
	WALDiffers []string           `json:"wal_differs,omitempty"` // see Measurement.WALDiffers

	// Of a design that is not built in: the names of its own metrics, and what its wrappers do not pass on.
	Counters   []string `json:"counters,omitempty"`
	Histograms []string `json:"histograms,omitempty"`
	Lost       []string `json:"lost_capabilities,omitempty"`

	images figures.Correction
}

// Sample is one interval of a point's time series: its Time in seconds, Throughput, TxnP99 and WALRate.
type Sample = figures.Sample

// Resource is a part of the system that can be fully busy: its Name, its Utilization from 0 to 1, and what it Serves.
type Resource = figures.Resource

// figures returns the point as the third stage takes it.
func (p *Point) figures() figures.Point {
	waits := p.RootWaits
	if len(waits) == 0 {
		waits = p.Waits
	}
	return figures.Point{Metrics: p.Metrics, WALCopies: p.WALCopies, Images: p.images, SamplingError: p.SamplingError, WALDiffers: p.WALDiffers, Series: p.Series,
		Waits: waits, LockWaits: p.LockWaits, Backpressure: p.Backpressure, Resources: p.Resources, CycleCheckpoints: p.CycleCheckpoints}
}

// NewPoint derives the standard metrics and any extra ones from a measured run.
func NewPoint(r *run.Result, extra ...Metric) (Point, error) {
	m, trial := bench.StatsOf(r.Stats).Measurement, newTrial(r)
	if m == nil || m.Duration <= 0 {
		return Point{}, fmt.Errorf("the run ended before its measurement window: %s\n%s", trial.Problem, trial.Plan)
	}

	p := windowPoint(trial, m, extra)
	addFailoverMetrics(p.Metrics, r)
	for i, step := range r.Plan.Steps {
		if !r.TookEffect(i) {
			p.Unfired = append(p.Unfired, plan.FaultText(step))
		}
	}
	p.describePrototype(r)
	return p, nil
}

// windowPoint is the part of NewPoint that needs nothing of a run but its window.
func windowPoint(trial Trial, m *bench.Measurement, extra []Metric) Point {
	p := Point{Trial: trial, Metrics: standardMetrics(m), Waits: map[string]float64{}, WALCopies: figures.Copies(m), Writes: m.Writes}
	for _, metric := range extra {
		if v := metric.Value(m); !math.IsNaN(v) && !math.IsInf(v, 0) {
			p.Metrics[metric.Key] = v
		}
	}
	for i, waited := range m.Waits {
		if event := host.WaitEvent(i); waited > 0 && !dbrun.Idle(event) {
			p.Waits[host.EventName(event)] = float64(waited) / float64(m.Duration)
		}
	}
	p.Cliffs = map[string][2]float64{}
	p.addCliff(TxnP99, m.TransactionLatency)
	p.addCliff(CommitP99, m.CommitLatency)
	p.addCliff(PageReadP99, m.PageReadLatency)
	p.addStorageFigures(m)
	p.SamplingError = samplingError(m)
	p.DataBytes, p.WALDiffers = float64(m.DataBytes), m.WALDiffers
	p.Resources, p.WholeCycles = figures.Resources(m, p.Waits), m.WholeCycles
	p.Cycles, p.CycleCheckpoints, p.Unsettled, p.HiddenRedo = m.RedoCycles, m.CycleCheckpoints, m.Unsettled, m.HiddenRedo
	p.Unsteady, p.PageReadShare = m.Unsteady, totalTime(m.PageReadLatency)/max(totalTime(m.TransactionLatency), 1)
	p.LockWaits, p.Backpressure = float64(m.LockWaits)/float64(m.Duration), float64(m.Backpressure)/float64(m.Duration)
	p.RootWaits = map[string]float64{}
	for event, waited := range m.RootWaits {
		p.RootWaits[event] = float64(waited) / float64(m.Duration)
	}
	for _, in := range m.Series {
		if seconds := (in.To - in.From).Seconds(); seconds > 0 {
			p.Series = append(p.Series, Sample{Time: ((in.From + in.To) / 2).Seconds(),
				Throughput: float64(in.Commits) / seconds, TxnP99: millis(in.P99), WALRate: float64(in.WALBytes) / seconds})
		}
	}
	return p
}

func totalTime(h *hdrhistogram.Histogram) float64 { return h.Mean() * float64(h.TotalCount()) }

// Suffixes of the keys of metrics that come from counters.
const perTxn, perMinute = "_per_txn", "_per_min"

var snakeCase = strings.NewReplacer("-", "_", ".", "_", " ", "_")

func standardMetrics(m *bench.Measurement) map[string]float64 {
	seconds := m.Duration.Seconds()
	values := map[string]float64{
		Throughput: float64(m.Commits) / seconds, Aborts: float64(m.Aborts) / seconds, Errors: float64(m.Errors) / seconds,
		Checkpoints: float64(m.Checkpoints), WindowSeconds: seconds, DiskSpace: float64(m.DiskSpace), LongestStall: millis(m.LongestStall),
	}
	for _, cycle := range m.Cycles {
		values[CheckpointDistance] += float64(cycle.WALBytes) / mebibyte / float64(len(m.Cycles))
		values[CheckpointInterval] += cycle.Duration.Seconds() / float64(len(m.Cycles))
	}
	totals := map[string]uint64{
		WALBytes: m.WALBytes, ImageBytes: m.ImageBytes, NetworkBytes: m.NetworkBytes, Messages: m.Messages, DiskBytes: m.DiskWriteBytes,
		figures.WALRecords: m.WALRecords, figures.WriterBytes: m.WriterBytes, "client_bytes_per_txn": m.ClientBytes,
		"disk_read_bytes_per_txn": m.DiskReadBytes, "syncs_per_txn": m.DiskSyncs, CrossZoneBytes: m.CrossZoneBytes,
	}
	for name, n := range m.Counters {
		if !isPolicyCounter(name) {
			totals[snakeCase.Replace(name)+perTxn] = n
		}
	}
	for key, n := range totals {
		if m.Commits > 0 {
			values[key] = float64(n) / float64(m.Commits)
		}
	}
	for name, n := range m.ByType {
		values[snakeCase.Replace(name)+perMinute] = float64(n) / m.Duration.Minutes()
	}
	latencies := map[string]*hdrhistogram.Histogram{"commit": m.CommitLatency, "page_read": m.PageReadLatency, "txn": m.TransactionLatency}
	for _, percentile := range []float64{50, 99} {
		for name, h := range latencies {
			if ms, ok := stats.PercentileMillis(h, percentile); ok {
				values[fmt.Sprintf("%s_p%g_ms", name, percentile)] = ms
			}
		}
		for name, h := range m.Histograms {
			values[fmt.Sprintf("%s_p%g", snakeCase.Replace(name), percentile)] = float64(h.ValueAtPercentile(percentile))
		}
	}
	if len(m.Rollbacks) > 0 {
		values[LostCommits] = float64(m.Rollbacks.Commits())
	}
	if m.CaughtUp {
		values[CatchUp] = millis(m.CatchUp)
	}
	if m.Recovered {
		values[Recovery] = millis(m.Recovery)
	}
	return values
}

// value returns a metric of the point. A counter that was never increased is 0.
func (p *Point) value(key string) (float64, bool) {
	v, ok := p.Metrics[key]
	return v, ok || strings.HasSuffix(key, perMinute) || strings.HasSuffix(key, perTxn) && p.Metrics[Throughput] > 0
}

func millis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
