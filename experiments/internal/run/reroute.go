package run

import (
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/internal/setting"
)

// A client runs one operation at a time. If all clients waited for an unreachable replica, nobody would notice
// that the writer has failed too. So while either is unreachable, the clients with odd numbers use only the writer, and the others only the replica.

// endpoint is the writer or the replica, as the clients last found it.
type endpoint struct {
	server     string // that last committed an operation
	answeredAt time.Duration
}

// side indexes the values that exist for the writer and for the replica.
func side(isReplica bool) int {
	if isReplica {
		return 1
	}
	return 0
}

// UsesReplica reports whether the current operation goes to the replica. That is what the
// workload has drawn, unless the setting reroute sends it past an unreachable server.
// Call it only if the design has a replica.
func (c *Client) UsesReplica(drawn bool) bool {
	c.onReplica = drawn
	if c.all == nil || c.all.run == nil || !c.all.run.load.Reroute {
		return drawn
	}

	x := c.all.run
	switch {
	case len(x.Clients) > 1:
		if (c.isUnreachable(false) || c.isUnreachable(true)) && x.stepHasActed() {
			c.onReplica = c.Worker%2 == 0
		}

	// A lone client takes turns. After the faults it waits, or it could finish without ever reaching that server.
	case c.retrying && x.stepHasActed() && !x.Quiet():
		c.onReplica = !c.awaitsReplica
	}

	x.load.rerouted = x.load.rerouted || c.onReplica != drawn
	return c.onReplica
}

// isUnreachable reports whether the client has failed to connect since the server's last answer. A server
// that is down counts at once, as it would at a load balancer. Otherwise all clients would first time out together.
func (c *Client) isUnreachable(isReplica bool) bool {
	to := &c.all.endpoints[side(isReplica)]
	return c.unreachableAt[side(isReplica)] > to.answeredAt || to.server != "" && !c.all.run.World.Up(to.server)
}

// stepHasActed is false while servers are unreachable only because they are starting.
func (x *Checked) stepHasActed() bool {
	return slices.ContainsFunc(x.effects.effects, func(e StepEffect) bool { return e.Event != 0 })
}

// noteAnswer records which server has answered, if the client's last operation since Next has committed.
func (c *Client) noteAnswer() {
	if c.all.run == nil {
		return
	}
	for _, op := range slices.Backward(c.all.Recorder.History.Ops[c.firstOp:]) {
		if op.Worker != c.Worker {
			continue
		}
		if op.Outcome == checkers.Committed {
			c.all.endpoints[side(c.onReplica)] = endpoint{op.Host, op.End}
		}
		return
	}
}

// NoteWriterUnreachable records that the current operation cannot begin, because the client has failed to connect
// to the writer. The history has no such attempts, so without them a run's statements take the client for idle.
func (c *Client) NoteWriterUnreachable() { c.noteUnreachable(false) }

// NoteReplicaUnreachable is NoteWriterUnreachable for a replica.
func (c *Client) NoteReplicaUnreachable() { c.noteUnreachable(true) }

func (c *Client) noteUnreachable(isReplica bool) {
	if c.all == nil || c.all.Mode != setting.Checked {
		return
	}

	now := c.all.Recorder.Now()
	c.all.Recorder.Narrative.Unreachable(c.Name, isReplica, c.triedAt)
	c.unreachableAt[side(isReplica)], c.awaitsReplica = now, isReplica
	c.triedAt, c.retrying = now, true
}
