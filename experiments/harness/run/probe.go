package run

import (
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/harness/clock"
)

// The workload's own clients are the probe. Whenever the database owes an answer and has not given one for a while,
// they stop thinking, go beyond their share of the operations, and wait longer for each reply. A verdict on availability
// therefore does not depend on the settings ops, think and timeout. after=0, which shrinking tries, leaves them idle.

// probeDelay is how long the database may go without a success before the clients probe it.
func (x *Checked) probeDelay() time.Duration { return x.Budget / 4 }

// isProbing reports whether a client must keep a request outstanding.
func (c *Client) isProbing() bool {
	x := c.all.run
	if x == nil || x.Settings.After == 0 {
		return false
	}

	since, isAwaited := x.service.awaitedSince()
	if x.Quiet() {
		since, isAwaited = x.QuietAt, c.AfterQuiet == 0
	}
	return isAwaited && x.World.Now() > since+x.probeDelay()
}

// think pauses a client between two operations, but only briefly once it has to probe.
func (c *Client) think(m host.Machine, pause time.Duration) {
	x := c.all.run
	if x == nil {
		m.Sleep(pause)
		return
	}

	// A client that got no answer tries again at once. Otherwise an outage would look like idle time.
	if (c.retrying || c.isUnanswered) && x.Settings.After > 0 {
		pause = min(pause, clock.LongestPause)
	}

	for ; pause > x.probeDelay() && !c.isProbing(); pause -= x.probeDelay() {
		m.Sleep(x.probeDelay())
	}
	if c.isProbing() {
		pause = min(pause, clock.LongestPause)
	}
	m.Sleep(pause)
}

// ProbeTimeout is the least that Backoff returns. It grows while the client waits for a commit that the database owes.
// If every transaction outlasted the timeout, a healthy server would commit nothing and look stuck.
func (c *Client) ProbeTimeout() time.Duration { return c.probeTimeout }

// noteWait raises the ProbeTimeout, but slowly: a request to a dead server must leave time for another.
func (c *Client) noteWait(waited time.Duration) { c.probeTimeout = max(c.probeTimeout, waited/8) }

// raiseTimeouts helps the clients that still owe commits after the faults. The same run goes on with
// longer timeouts, because a rerun would take another schedule and could hide a real stall.
func (x *Checked) raiseTimeouts() {
	now := x.World.Now()
	waited, onHardware := now-x.QuietAt, x.slowness.Excused(x.QuietAt, now).Truncate(QuietTail/4)

	for _, c := range x.Clients {
		if c.AfterQuiet >= max(1, x.Settings.After) && !c.OwesWrite() {
			continue
		}
		c.noteWait(waited)

		// Clients that give up early would bury a slow server in abandoned requests.
		c.probeTimeout = max(c.probeTimeout, 4*onHardware)
		if waited > x.ProgressBound() {
			c.probeTimeout = max(c.probeTimeout, LoadBound/2, waited)
		}
	}
}
