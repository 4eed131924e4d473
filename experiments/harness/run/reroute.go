package run

import (
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
)

// A client runs one operation at a time. If all clients waited for an unreachable replica, nobody would notice
// that the writer has failed too. So while either is unreachable, the clients with odd numbers use only the writer, and the others only the replica.

// longestReroute is how long after the faults a client is kept from the writer.
// The writer can serve the replica's endpoint for good, and that client would then never finish.
const longestReroute = 5 * time.Second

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
			isOverdue := x.Quiet() && x.World.Now() > x.QuietAt+longestReroute
			c.onReplica = c.Worker%2 == 0 && (drawn || !isOverdue)
			c.staysOnReplica = c.onReplica
		}

	// A lone client takes turns. After the faults it waits, or it could finish without ever reaching that server.
	case c.retrying && x.stepHasActed() && !x.Quiet():
		c.onReplica = !c.awaitsReplica
	}

	x.load.rerouted = x.load.rerouted || c.onReplica != drawn
	return c.onReplica
}

// isUnreachable reports whether the client has failed to connect since the server's last answer. A server that is down or
// cut off counts at once, as it would at a load balancer. Otherwise all clients would first get stuck connecting to it.
func (c *Client) isUnreachable(isReplica bool) bool {
	endpoints := &c.all.run.load.endpoints
	to := endpoints[side(isReplica)]
	wasPromoted := isReplica && to.server == endpoints[side(false)].server // nobody knows yet which server has its place

	return wasPromoted || c.unreachableAt[side(isReplica)] > to.answeredAt || c.all.run.separates(c.Name, to.server)
}

// separates reports whether a server is down, paused or cut off from a client.
func (x *Checked) separates(client, server string) bool {
	includes := func(end faults.End, process string) bool {
		return slices.Contains(faults.OnSim{World: x.World}.Under(end), process)
	}

	for i, step := range x.effects.steps {
		if e := x.effects.effects[i]; e.Event == 0 || e.EndEvent != 0 {
			continue
		}
		cut, isCut := step.Action.(faults.Cut)
		from, to := cut.Ends.From, cut.Ends.To
		isBetween := isCut && (includes(from, client) && includes(to, server) || includes(from, server) && includes(to, client))
		if isBetween || step.Action == (faults.Pause{Host: server}) {
			return true
		}
	}
	return !x.World.Up(server)
}

// stepHasActed is false while servers are unreachable only because they are starting.
func (x *Checked) stepHasActed() bool {
	return slices.ContainsFunc(x.effects.effects, func(e StepEffect) bool { return e.Event != 0 })
}

// noteOperation looks at the client's operations since Next, for the server that answered and for a long wait before them.
func (c *Client) noteOperation() {
	if c.all.run == nil {
		return
	}
	c.all.run.service.noteOperations(c, false)

	var first, last checkers.Op
	for _, op := range c.all.Recorder.History.Ops[c.firstOp:] {
		if op.Worker == c.Worker && first.ID == 0 {
			first = op
		}
		if op.Worker == c.Worker {
			last = op
		}
	}

	c.isUnanswered = last.Outcome == checkers.Unknown
	if last.Outcome == checkers.Committed && last.Host != "" {
		c.all.run.load.endpoints[side(c.onReplica)] = endpoint{last.Host, last.End}
	}

	// An attempt to connect to a machine without power blocks until that is back, and then succeeds.
	const slowConnect = 100 * time.Millisecond
	if first.Start-c.triedAt >= slowConnect {
		c.all.Recorder.Narrative.Unreachable(c.Name, c.onReplica, c.triedAt, first.Start)
	}
}

// NoteIdle records that the client has slept since Next, so that this time counts as no attempt to connect.
func (c *Client) NoteIdle() { c.triedAt = c.all.Recorder.Now() }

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
	c.all.Recorder.Narrative.Unreachable(c.Name, isReplica, c.triedAt, now)
	if c.all.run != nil && !isReplica {
		c.all.run.service.noteAttempt(connectRequest, c.triedAt, now, false)
	}
	c.unreachableAt[side(isReplica)], c.awaitsReplica = now, isReplica
	c.triedAt, c.retrying = now, true
}
