package timing

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/sim"
)

// DiskWaits records when healthy storage nodes wait for a read or write that misses the page cache.
// A bound on latency can count the syncs of a request, but not these: their number depends on the cache.
type DiskWaits struct {
	env   *scenario.Env
	nodes []string // whose syncs count too; nil on the disks of the profiles

	misses, missesAndSyncs spans
	acks                   []acknowledgement // in order of time
	progress               map[string]nodeProgress

	excusedCalls int
	excusedTime  time.Duration
}

// spans are disjoint, and in order.
type spans []checkers.Span

// acknowledgement says that a node has reported WAL above an LSN as synced.
type acknowledgement struct {
	node  string
	above wal.LSN
	at    time.Duration
}

// nodeProgress is how far a node has come with its syncs.
type nodeProgress struct {
	above     wal.LSN       // of its last acknowledgement
	busyUntil time.Duration // the end of its last sync since then; 0: none
}

// Watch starts recording for the given nodes. It needs the world, so call it when a process boots.
func (d *DiskWaits) Watch(env *scenario.Env, nodes []string) {
	const ampleThroughput = 100_000_000 // bytes per second; every profile has more
	if disk := &env.Settings.Disk.Profile; disk.Sync.Mean() > 0 || 0 < disk.WriteBytes && disk.WriteBytes < ampleThroughput {
		d.env, d.nodes = env, nodes
	}
	if d.progress == nil {
		d.progress = map[string]nodeProgress{}
	}

	// The bounds have room for the disks that hunts draw.
	if DiskFactor(env) == 1 && d.nodes == nil {
		return
	}

	env.World.OnDiskWait(func(process string, latency time.Duration) {
		// A faulty node's disk is no excuse, because the design should turn to another node.
		if now := env.World.Now(); slices.Contains(nodes, process) && !FaultySince(env, process, now) {
			d.misses.add(now, now+latency)
			d.missesAndSyncs.add(now, now+latency)
		}
	})
}

// RecordSync is for World.OnSync. Where a plan sets the time of a sync or a low throughput, a sync counts as a wait.
// The log then gathers large batches, and a request waits for one sync for each file that they span.
func (d *DiskWaits) RecordSync(file sim.FileID, latency time.Duration) {
	for _, node := range d.nodes {
		if now := d.env.World.Now(); d.env.World.MachineOf(node) == file.Machine && !FaultySince(d.env, node, now) {
			d.missesAndSyncs.add(now, now+latency)
			p := d.progress[node]
			d.progress[node] = nodeProgress{p.above, max(p.busyUntil, now+latency)}
		}
	}
}

// CountsSyncs reports whether the plan slows syncs down, so that calls may wait for many.
func (d *DiskWaits) CountsSyncs() bool { return d.nodes != nil }

// RecordAcknowledgement notes that a node has just reported WAL as synced, beginning above an LSN.
func (d *DiskWaits) RecordAcknowledgement(node string, above wal.LSN) {
	if d.CountsSyncs() {
		d.acks = append(d.acks, acknowledgement{node, above, d.env.World.Now()})
		d.progress[node] = nodeProgress{above: above}
	}
}

// Since returns how much of the time from began to now a call may have spent on healthy disks, if it needed the WAL
// up to an LSN. Syncs count only until the healthy nodes have acknowledged that WAL. Later ones are those of other clients.
func (d *DiskWaits) Since(began, now time.Duration, needed wal.LSN) time.Duration {
	syncedAt := began
	for _, ack := range slices.Backward(d.acks) {
		if ack.at <= syncedAt {
			break
		}
		if ack.above < needed {
			syncedAt = max(syncedAt, min(ack.at, d.healthyUntil(ack.node, began)))
		}
	}

	// A node that has just recovered can complete the quorum while a healthy one is still syncing that WAL.
	for _, node := range d.nodes {
		if p := d.progress[node]; p.above < needed {
			syncedAt = max(syncedAt, min(now, p.busyUntil, d.healthyUntil(node, began)))
		}
	}
	if needed == Unfinished {
		syncedAt = now
	}

	return d.missesAndSyncs.within(began, syncedAt) + d.misses.within(syncedAt, now)
}

// healthyUntil returns when a node first had a fault from some time on. A call should not wait for it after that.
func (d *DiskWaits) healthyUntil(node string, from time.Duration) time.Duration {
	until := faults.Never
	for _, spell := range d.env.Health.Spells(node) {
		if spell.Until > from {
			until = min(until, spell.From)
		}
	}
	if until == faults.Never && FaultySince(d.env, node, from) { // its disk is still busy with the requests of an earlier fault
		return from
	}
	return until
}

// Unfinished is the LSN that a call needs if it has not returned. The sync that it waits for may still be running.
const Unfinished = ^wal.LSN(0)

// Excuse records that a call is within its bound only because of the time that Since has returned.
func (d *DiskWaits) Excuse(onDisks time.Duration) {
	d.excusedCalls++
	d.excusedTime += onDisks
}

// DescribeExcused returns what a check that holds must say of those calls, or "".
func (d *DiskWaits) DescribeExcused() string {
	if d.excusedCalls == 0 {
		return ""
	}
	return fmt.Sprintf("except for %s, which waited %v in total for the slow disks of healthy nodes",
		format.Plural(d.excusedCalls, "call"), d.excusedTime.Round(time.Millisecond))
}

func (s *spans) add(from, until time.Duration) {
	if n := len(*s); n > 0 && from <= (*s)[n-1].Until {
		(*s)[n-1].Until = max((*s)[n-1].Until, until)
		return
	}
	*s = append(*s, checkers.Span{From: from, Until: until})
}

// within returns how much of the time between from and until the spans cover.
func (s spans) within(from, until time.Duration) (total time.Duration) {
	for _, span := range slices.Backward(s) {
		if span.Until <= from {
			break
		}
		total += max(0, min(span.Until, until)-max(span.From, from))
	}
	return total
}
