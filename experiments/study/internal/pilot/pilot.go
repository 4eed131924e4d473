// Package pilot estimates a measured run of any size. It takes the inputs of package
// estimate from pilot runs: simulations of a few thousand transactions on small data.
//
// Two kinds of pilot run are combined. Traces on the local design show which pages
// transactions touch (profile.go). Runs on the real design and hardware show what each
// kind of work costs (system.go).
package pilot

import (
	"context"
	"fmt"
	"math"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/run"
	"tornpage/model/estimate"
)

// pilotSettings remove the work that the model adds itself, and the limits that it applies.
const pilotSettings = "fpw=off fpw.toggle= checkpoint.bytes=0 checkpoint.time=0s checkpoint.records= checkpoint.target= " +
	"rate= think= warmup= duration=1h verify= pool.pages=4096 redo.pages=128 disk.cache= disk.size= vacuum.nap=1h wal.init-zero= " +
	"lake.probe=0 lake.wal-rate= lake.wal-burst= lake.ingest-rate=0 lake.ingest-lag= quorum.cache="

// Estimator makes estimates, and keeps its pilot runs for later ones. It is not safe
// for concurrent use.
type Estimator struct {
	Context context.Context
	Seed    uint64

	datasets     bench.DatasetCache
	observations map[string]*observation
}

// Estimate is a prediction and what it rests on.
type Estimate struct {
	estimate.Prediction
	DataBytes float64 // of tables and indexes after the bulk load
	// GrowthBytes is what a workload that only inserts adds until the end of the window.
	GrowthBytes float64
	Mix         map[string]float64 // share of each transaction type
	Inputs      estimate.Inputs
}

// Predict estimates a window of a valid configuration.
func (e *Estimator) Predict(c Config, window estimate.Window) (Estimate, error) {
	return e.predict(c, c.workload().traced, window, false)
}

// wholeCyclesAge is how long the workload is taken to run in a window of whole cycles.
const wholeCyclesAge = 5 * time.Minute

// predict traces at the given size. A rough estimate makes do with one short trace.
func (e *Estimator) predict(c Config, tracedSize float64, window estimate.Window, rough bool) (result Estimate, err error) {
	from, to := window.Warmup, window.Warmup+window.Duration
	if window.Duration == 0 {
		from, to = 0, wholeCyclesAge.Seconds()
	}
	// The profile depends on how many transactions have run, so throughput is refined.
	for range 3 {
		assumed := result.Throughput
		p, err := e.profile(c, tracedSize, from*assumed, to*assumed)
		if err != nil {
			return result, err
		}
		runs, err := e.costRuns(c, p)
		if err != nil {
			return result, err
		}
		s := runs.system(c, p)
		p.Locks = runs.locks(c)
		if c.text("wal.compression") != "off" && c.on("fpw") {
			for i := range p.Changed {
				p.Changed[i].ImageBytes *= float64(runs.images.ImageBytes) / max(runs.images.plainImages, 1)
			}
		}
		if c.workload().insertPoints == nil && s.PoolPages > p.dataPages+p.NewPages*to*result.Throughput {
			p.Accessed = nil
		}
		result = Estimate{Prediction: estimate.Predict(p.Workload, s, window), DataBytes: p.dataPages * page.Size,
			Mix: map[string]float64{}, Inputs: estimate.Inputs{Workload: p.Workload, System: s}}
		if c.workload().insertPoints != nil {
			result.GrowthBytes = result.AddedPages * page.Size
		}
		for name, n := range runs.loaded.ByType {
			result.Mix[name] = float64(n) / float64(runs.loaded.Commits)
		}
		if rough || math.Abs(result.Throughput-assumed) < 0.2*assumed {
			break
		}
	}
	return result, nil
}

// job describes a pilot run, besides its settings.
type job struct {
	sessions              int // 0: all clients
	skip, transactions    uint64
	allImages, dropImages bool // see recorder
	prefix                bool // the beginning of a longer run will do
}

// observation is the result of a pilot run.
type observation struct {
	*bench.Usage
	*recorder
}

func (e *Estimator) run(c Config, j job) (*observation, error) {
	name := j
	if j.prefix {
		name.transactions = 0
	}
	key := fmt.Sprint(c.Plan.String(), name)
	if o := e.observations[key]; o != nil && o.Commits >= j.transactions {
		return o, nil
	}
	r := &recorder{allImages: j.allImages, dropImages: j.dropImages}
	probe := bench.Probe{Skip: j.skip, Transactions: j.transactions, Sessions: j.sessions, Wrap: r.attach}
	usage, err := runner.Probe(probe, c.Scenario, c.Plan, run.Options{Context: e.Context, System: bench.Instruments{Datasets: &e.datasets}})
	if err != nil {
		return nil, fmt.Errorf("pilot run: %w", err)
	}
	// The simulated world must not stay in memory.
	r.Storage, r.machine, r.commits, r.changed, r.accessed = nil, nil, nil, nil, nil
	for i := range usage.Servers {
		usage.Servers[i].Boot = nil
		for k := range usage.Servers[i].Disks {
			usage.Servers[i].Disks[k].Start = nil
		}
	}
	if e.observations == nil {
		e.observations = map[string]*observation{}
	}
	e.observations[key] = &observation{usage, r}
	return e.observations[key], nil
}

// These return averages per transaction. Times are in seconds.

func (o *observation) walBytes() float64   { return float64(o.WALBytes) / float64(o.Commits) }
func (o *observation) walFlushes() float64 { return o.flushes / float64(o.Commits) }
func (o *observation) pageReads() float64  { return o.reads / float64(o.Commits) }
func (o *observation) pageWrites() float64 { return o.writes / float64(o.Commits) }
func (o *observation) commits() float64 {
	return float64(o.CommitLatency.TotalCount()) / float64(o.Commits)
}
func (o *observation) committing() float64 { return o.commits() * o.CommitLatency.Mean() / 1e9 }
func (o *observation) execution() float64  { return o.TransactionLatency.Mean()/1e9 - o.committing() }

// typicalCommit returns the mean commit latency without its tail, which would drown
// a small difference between two runs.
func (o *observation) typicalCommit() (seconds float64) {
	const steps, last = 45, 90.0
	for i := range steps {
		seconds += float64(o.CommitLatency.ValueAtPercentile(last*(float64(i)+0.5)/steps)) / 1e9 / steps
	}
	return seconds
}

func (o *observation) dataPages() (pages float64) {
	for _, r := range o.Relations {
		pages += float64(r.Pages)
	}
	return pages
}
