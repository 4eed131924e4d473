package run

import (
	"tornpage/checkers"
	"tornpage/experiments/harness/setting"
)

// suspiciousFailures is more writes in a row than conflicts and deliberate rollbacks fail on a healthy server.
const suspiciousFailures = 20

// writeProgress follows the writes that clients begin after the faults. Reads count as commits too,
// so without it the clients could finish against a server that never accepts a write again.
type writeProgress struct {
	anyCommitted bool
	failures     int // since the last write that committed
}

// isInDoubt reports whether the server has yet to show that it accepts writes.
func (w *writeProgress) isInDoubt() bool {
	return w.failures >= suspiciousFailures || w.failures > 0 && !w.anyCommitted
}

// OwesWrite reports whether the client must go on until some client has committed a write.
// A finished client never does: its process restarts, but the runner no longer waits for it.
func (c *Client) OwesWrite() bool {
	return !c.Finished && c.all.Settings.After > 0 && c.all.writes.isInDoubt()
}

// countWrites records the outcomes of the client's writes since Next.
func (c *Client) countWrites() {
	if c.all.Writes == nil || !c.calm || c.all.Mode != setting.Checked {
		return
	}

	ops := c.all.Recorder.History.Ops
	for i := c.firstOp; i < len(ops); i++ {
		switch op := &ops[i]; {
		case op.Worker != c.Worker || !c.all.Writes(op):
		case op.Outcome != checkers.Committed:
			c.all.writes.failures++
		case op.Kind != checkers.CAS || op.OK:
			c.all.writes = writeProgress{anyCommitted: true}
		}
	}
}
