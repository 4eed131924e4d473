package volume

import "time"

// maxBacklog is how many bytes of entries a writer keeps for a zone that is copying the volume.
// If the writer appends more during the copy, that zone has to copy again.
const maxBacklog = 64 << 20

// superviseZones is the task that continues without the other zone while that is silent, and lets it rejoin.
// wasSilent says that the writer has already waited for it while attaching.
func (c *client) superviseZones(wasSilent bool) {
	if wasSilent {
		c.degrade()
	}

	for ; ; c.m.Sleep(c.pollInterval()) {
		if c.alone {
			c.rejoin()
		} else if !c.awaitFar(c.home.acked) {
			c.degrade()
		}
	}
}

func (c *client) pollInterval() time.Duration { return min(c.cfg.Heartbeat, c.cfg.Degrade/4+1) }

// awaitFar blocks until the other zone has the log up to seq. It fails once that zone has made no progress for Config.Degrade.
func (c *client) awaitFar(seq uint64) bool {
	// Polls are counted, because a pause of this process is no silence of the other zone.
	var silence time.Duration
	for c.far.acked < seq && silence < c.cfg.Degrade {
		before := c.far.acked
		c.m.Sleep(c.pollInterval())
		if silence += c.pollInterval(); c.far.acked > before {
			silence = 0
		}
	}
	return c.far.acked >= seq
}

// degrade stops waiting for the other zone (rule V8).
func (c *client) degrade() {
	// The register comes first. Otherwise a writer in the other zone could attach without the entries acknowledged here.
	c.publish(c.cfg.Volume)
	c.alone = true

	c.far.drop() // a server whose disk hangs would queue all further entries
	c.progress()
	c.m.Logf("volume: continuing without the other zone")
	c.m.Mark("volume.degraded")
}

// rejoin makes the other zone current again, if it is connected and catches up (rule V9).
func (c *client) rejoin() {
	if c.far.link == nil {
		return
	}

	// Commits do not wait while it works off its backlog.
	if !c.awaitFar(c.home.acked) {
		c.far.drop()
		return
	}

	// From here on they do, so no entry that it lacks is acknowledged any more.
	c.alone = false
	if !c.awaitFar(c.home.acked) {
		c.degrade()
		return
	}

	c.publish("")
	c.m.Logf("volume: both zones are current again")
	c.m.Mark("volume.rejoined")
}

// resyncFar tells the other zone, whose log is not the beginning of this writer's, to copy the writer's zone.
func (c *client) resyncFar(l *line, st message) (message, error) {
	if st.at.epoch > c.epoch {
		return c.refuse(l, st)
	}

	c.m.Mark("volume.chains-differ")
	c.resyncing = true
	l.send(&message{kind: msgFollow, body: []byte(c.cfg.Volume)})
	st, err := l.recv()
	c.resyncing = false
	return st, err
}

// trimLog forgets the entries that both zones have. Of those that only a stale zone lacks, it keeps the newest.
func (c *client) trimLog() {
	if c.far != nil {
		c.log.forget(min(c.home.acked, c.far.acked), 0)
	}

	keep := 0
	if c.resyncing {
		keep = maxBacklog
	} else if c.alone {
		keep = c.cfg.History
	}
	c.log.forget(c.acked(), keep)
}
