package pilot

import (
	"fmt"
	"math"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/model/estimate"
)

// CheckedSizes is the number of sizes at which Check can compare.
const CheckedSizes = 3

// Check compares the model with a simulation.
type Check struct {
	Size, Plan           string
	Predicted            Estimate
	Throughput, WALBytes float64 // simulated
}

// Check simulates a scaled-down copy of a configuration, and predicts that run from
// pilot runs on a half, a quarter or an eighth of its data, for the sizes 0, 1 and 2.
// full is the estimate at full size.
func (e *Estimator) Check(c Config, full Estimate, size int) (check Check, err error) {
	w := c.workload()
	small := w.resize(w.shrink(c), w.small*float64(int(2)<<size)).withClients(mostClients).with("lake.probe=0 redo.pages=128 disk.size= verify=")
	if w.clientsPerUnit > 0 {
		small = small.withClients(math.Ceil(w.size(small) * max(w.clientsPerUnit, c.number("clients")/w.size(c))))
	}
	small.Plan.Seed = e.Seed + 1000 // no pilot run has this seed
	// Caches and the checkpoint distance keep their proportion to the data.
	p, err := e.profile(small, w.small, 0, 0)
	if err != nil {
		return check, err
	}
	share := p.dataPages * page.Size / (full.DataBytes + full.GrowthBytes/2)
	small = small.withCaches(p, share)
	txns := 12 * float64(w.batch)
	if full.Cycle > 0 || c.number("checkpoint.bytes") > 0 || c.seconds("checkpoint.time") > 0 {
		cycle := txns
		if full.Cycle > 0 {
			cycle = full.Cycle * full.Throughput * share
		}
		shortest := txns / 64
		if c.writesPages() { // its checkpoints need time to sync
			shortest = txns / 16
		}
		cycle = min(max(cycle, shortest), txns/4)
		small = small.with("checkpoint.time=0s").set("checkpoint.bytes", 1+cycle*p.RecordBytes+imageBytes(p, cycle))
		// Bursts and backlogs must not hide a limit for the whole run.
		small = small.with("lake.wal-burst=10ms lake.ingest-lag=4MiB")
	}
	steady, err := e.predict(small, w.small, estimate.Window{}, true)
	if err != nil {
		return check, err
	}
	duration := time.Duration(txns/steady.Throughput*float64(time.Second)).Round(4*time.Millisecond) + 4*time.Millisecond
	small = small.with(fmt.Sprintf("warmup=%s duration=%s", faults.FormatDuration(duration/4), faults.FormatDuration(duration)))
	check = Check{Size: w.describe(small), Plan: small.Plan.String()}
	if check.Predicted, err = e.predict(small, w.small, estimate.Window{Warmup: duration.Seconds() / 4, Duration: duration.Seconds()}, false); err != nil {
		return check, err
	}
	u, err := runner.Probe(bench.Probe{}, small.Scenario, small.Plan, run.Options{Context: e.Context, System: bench.Instruments{Datasets: &e.datasets}})
	if err != nil {
		return check, fmt.Errorf("simulation at %s: %w", check.Size, err)
	}
	check.Throughput, check.WALBytes = float64(u.Commits)/u.Duration.Seconds(), float64(u.WALBytes)/max(float64(u.Commits), 1)
	return check, nil
}

func imageBytes(p profile, txns float64) (bytes float64) {
	for _, g := range p.Changed {
		bytes += g.ImageBytes * g.Distinct(txns)
	}
	return bytes
}

// withCaches scales the caches by share, for data with the profile p.
func (c Config) withCaches(p profile, share float64) Config {
	var touches float64
	for _, g := range p.Accessed {
		touches += g.Touches
	}
	// A smaller buffer pool would evict the pages of running transactions.
	fewest := max(256, min(8*touches*c.number("clients"), 0.75*p.dataPages))
	pool := fewest
	if c.number("disk.cache") > c.number("pool.pages") { // it must stay the smaller one
		pool = fewest / 3
	}
	for cache, least := range map[string]float64{"pool.pages": pool, "disk.cache": fewest, "disk.storage.cache": fewest, "quorum.cache": fewest} {
		if pages := c.number(cache); pages > 0 {
			c = c.set(cache, min(max(pages*share, least), 4*p.dataPages+4096))
		}
	}
	return c
}
