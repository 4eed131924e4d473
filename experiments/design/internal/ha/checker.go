package ha

import (
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// leaseChecker verifies that a writer opens only when no other instance holds a
// lease, and that faults of a minority of monitors neither stall nor depose it.
type leaseChecker struct {
	*violation.First
	*Cluster
	writer      string                   // that opened last
	stableSince time.Duration            // when the writer opened; Never during a change of writer
	leasedSince map[string]time.Duration // by instance: since when it has held its lease without a gap

	instances map[string]*observedInstance // the last boot of each
	monitors  map[string]*monitorModel
	writers   map[uint64]string // by term
	promotion *violation.First
	forgetful bool // a monitor's disk was lost or damaged
}

func (c *leaseChecker) observe(m host.Machine) host.Machine {
	if c.env.Mode != scenario.Checked {
		return m
	}
	if m.Name() == c.writer { // it restarted, and is owed no lease until it opens again
		c.stableSince = faults.Never
	}
	return scenario.OnMark(m, func(mark string) { c.onMark(m.Name(), mark) })
}

func (c *leaseChecker) onMark(process, mark string) {
	switch mark {
	case "cluster.opened":
		c.Count(1)
		c.writer, c.stableSince = process, c.env.World.Now()
		if !c.instances[process].holdsLease() { // rule F3
			c.Fail("%s began to serve as the writer without a lease", process)
		}
		c.requireNoOtherLease(process, "began to serve as the writer")
	case "cluster.lease-awaited":
		// Only the current writer is owed a lease. One that was deposed while it was paused learns of that later.
		if process == c.writer && c.leaseOwed() {
			c.Fail("%s lost its lease, although it and a majority of monitors were healthy", process)
		}
	case "cluster.proposed":
		c.requireExpiredLease(process)
		if c.leaseOwed() {
			c.Fail("%s began a failover, although the writer and a majority of monitors were healthy", process)
		}
	case "cluster.decided":
		if c.stableSince = faults.Never; len(c.cfg.Monitors) == 1 { // one of several may be ahead of the majority
			c.requireNoOtherLease(process, "began a new term")
		}
	case "cluster.draining":
		c.stableSince = faults.Never
	case "cluster.released":
		c.env.HandingOver(process)
	}
}

func (c *leaseChecker) requireNoOtherLease(process, action string) {
	for _, other := range c.cfg.Instances {
		if _, ok := c.running(other); ok && other != process && c.instances[other].holdsLease() {
			c.Fail("%s %s while %s held a lease", process, action, other)
		}
	}
}

// requireExpiredLease verifies that a failover begins only after the writer has lost its
// lease (the pre-vote of rule F7). A vote may be as old as three heartbeats.
func (c *leaseChecker) requireExpiredLease(monitor string) {
	m, ok := c.running(c.writer)
	if held := c.env.World.Now() - c.leasedSince[c.writer]; ok && m.Leased() && c.cfg.Lease >= 3*c.cfg.Beat && held > 3*c.cfg.Lease {
		c.Fail("%s began a failover, although %s had held its lease for %v", monitor, c.writer, held)
	}
}

// storageRecovery is how long storage may stay stalled after a fault, while its
// connections time out. Replacing the writer is correct then.
const storageRecovery = time.Second

// leaseIsFragile reports whether one late heartbeat, or the jitter of a slow network, can end a lease.
func (c *leaseChecker) leaseIsFragile() bool {
	const worstDrawnRoundTrip = 20 * time.Millisecond // a message takes up to ten times the median

	// The lease counts from when the report left, so the next round trip must fit into it.
	slowdown := time.Duration(c.env.Hardware.NetworkSlowdown())
	endedByJitter := slowdown > 1 && c.cfg.Lease < c.cfg.Beat+slowdown*worstDrawnRoundTrip
	return endedByJitter || c.cfg.Lease < 3*c.cfg.Beat
}

// leaseOwed reports whether the writer and a majority of monitors have been healthy lately.
// A fragile lease is never owed.
func (c *leaseChecker) leaseOwed() bool {
	since := c.env.World.Now() - 3*c.cfg.Lease
	if max(c.stableSince, c.OverloadedAt) > since || c.leaseIsFragile() || c.env.ClientsDone() {
		return false
	}
	unhealthy := func(processes []string, since time.Duration) (n int) {
		for _, p := range processes {
			if timing.FaultySince(c.env, p, since) {
				n++
			}
		}
		return n
	}
	return unhealthy([]string{c.writer}, since) == 0 && unhealthy(c.Dependencies, since-timing.Limit(c.env, storageRecovery)) == 0 &&
		2*unhealthy(c.cfg.Monitors, since) < len(c.cfg.Monitors)
}
