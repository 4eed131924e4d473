package timing

import (
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/scenario"
	"tornpage/sim"
)

// DiskWaits records when healthy storage nodes wait for a read or write that misses the page cache.
// A bound on latency can count the syncs of a request, but not these: their number depends on the cache.
type DiskWaits struct {
	env   *scenario.Env
	nodes []string        // whose syncs count too; nil on the disks of the profiles
	spans []checkers.Span // disjoint, in order
}

// Watch starts recording for the given nodes. It needs the world, so call it when a process boots.
func (d *DiskWaits) Watch(env *scenario.Env, nodes []string) {
	const ampleThroughput = 100_000_000 // bytes per second; every profile has more
	if disk := &env.Settings.Disk.Profile; disk.Sync.Mean() > 0 || 0 < disk.WriteBytes && disk.WriteBytes < ampleThroughput {
		d.env, d.nodes = env, nodes
	}

	// The bounds have room for the disks that hunts draw.
	if DiskFactor(env) == 1 && d.nodes == nil {
		return
	}

	env.World.OnDiskWait(func(process string, latency time.Duration) {
		// A faulty node's disk is no excuse, because the design should turn to another node.
		if now := env.World.Now(); slices.Contains(nodes, process) && !FaultySince(env, process, now) {
			d.add(now, now+latency)
		}
	})
}

// RecordSync is for World.OnSync. Where a plan sets the time of a sync or a low throughput, a sync counts as a wait.
// The log then gathers large batches, and a request waits for one sync for each file that they span.
func (d *DiskWaits) RecordSync(file sim.FileID, latency time.Duration) {
	for _, node := range d.nodes {
		if now := d.env.World.Now(); d.env.World.MachineOf(node) == file.Machine && !FaultySince(d.env, node, now) {
			d.add(now, now+latency)
		}
	}
}

func (d *DiskWaits) add(from, until time.Duration) {
	if n := len(d.spans); n > 0 && from <= d.spans[n-1].Until {
		d.spans[n-1].Until = max(d.spans[n-1].Until, until)
		return
	}
	d.spans = append(d.spans, checkers.Span{From: from, Until: until})
}

// Since returns how much of the time from began to now some node has waited.
func (d *DiskWaits) Since(began, now time.Duration) time.Duration {
	var total time.Duration
	for _, span := range slices.Backward(d.spans) {
		if span.Until <= began {
			break
		}
		total += min(span.Until, now) - max(span.From, began)
	}
	return total
}
