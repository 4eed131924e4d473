package scenario

import "tornpage/checkers"

// writeProgress follows the writes that clients begin after the faults. Reads count as commits too,
// so without it the clients could finish against a server that never accepts a write again.
type writeProgress struct {
	anyCommitted bool
	failures     int // since the last write that committed
}

// isInDoubt reports whether the server has yet to show that it accepts writes.
func (w *writeProgress) isInDoubt() bool {
	const suspiciousFailures = 20 // conflicts and deliberate rollbacks fail a few writes on any server

	return w.failures >= suspiciousFailures || w.failures > 0 && !w.anyCommitted
}

// OwesWrite reports whether the client must go on until some client has committed a write.
// A finished client never does: its process restarts, but the runner no longer waits for it.
func (c *Client) OwesWrite() bool {
	return !c.Finished && c.env.Settings.After > 0 && c.env.writes.isInDoubt()
}

// countWrites records the outcomes of the client's writes since Next. It needs the method Writes of a PastAuditor.
func (c *Client) countWrites() {
	driver, ok := c.env.Driver.(interface{ Writes(*checkers.Op) bool })
	if !ok || !c.calm || c.env.Mode != Checked {
		return
	}

	ops := c.env.Recorder.History.Ops
	for i := c.firstOp; i < len(ops); i++ {
		switch op := &ops[i]; {
		case op.Worker != c.Worker || !driver.Writes(op):
		case op.Outcome != checkers.Committed:
			c.env.writes.failures++
		case op.Kind != checkers.CAS || op.OK:
			c.env.writes = writeProgress{anyCommitted: true}
		}
	}
}
