package run

import (
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/setting"
	"tornpage/sim"
)

// Client tracks one client's share of the workload across restarts of its
// process. A driver loops on Next and calls Count after each operation.
type Client struct {
	Worker int    // from 1
	Name   string // of its process
	Ops    int    // its share of the plan's operations; it can grow in a plan without ops
	marked int    // operations reported to the simulator

	Done       int // operations so far
	AfterQuiet int // operations committed since the faults ended
	Finished   bool

	probeTimeout time.Duration // see ProbeTimeout

	triedAt  time.Duration // when the client last tried to begin an operation
	retrying bool          // it has found its server unreachable, and done nothing since

	isUnanswered bool // its last operation has an unknown outcome

	staysOnReplica bool             // it is one of the clients that use only the replica during an outage
	onReplica      bool             // its current operation goes there
	awaitsReplica  bool             // it has found the replica unreachable, and done nothing since
	unreachableAt  [2]time.Duration // by side: when it last failed to connect

	firstOp  int  // the length of the history when the current operation began
	calm     bool // the current operation began after the faults
	failed   bool // the last operation did so too, and did not commit
	all      *Clients
	onFinish func()
}

// Clients is what the clients of one run share.
type Clients struct {
	Settings setting.Basics
	Mode     setting.Mode
	Seed     uint64
	Recorder *Recorder
	// Writes, if set, reports whether an operation changes data. Some such operation must then commit after the faults.
	Writes func(*checkers.Op) bool
	Quiet  func() bool          // reports whether the faults have ended
	Forked func() *setting.Fork // returns nil until the run has passed its fork.event

	writes writeProgress
	run    *Checked // nil unless it has a Load
}

// New returns a client that calls onFinish when it has done its share.
func (all *Clients) New(worker int, name string, onFinish func()) *Client {
	s := &all.Settings
	return &Client{Worker: worker, Name: name, Ops: (s.Ops + s.Clients - 1) / s.Clients, all: all, onFinish: onFinish}
}

// idlePause is how long a client waits once it has done its share.
const idlePause = 20 * time.Millisecond

// Next waits until the next operation is due, or returns false if the client is
// done. It resets r to a stream that depends only on the seed, the client and the
// operation's number, so shrinking can drop an operation and leave the others.
func (c *Client) Next(m host.Machine, r *host.Rand) bool {
	s := &c.all.Settings
	for c.extendShare(); !c.over(); c.extendShare() {
		for c.marked < c.Done { // skipped ones too, so that shrinking does not move faults
			c.marked++
			sim.CountOperation(m)
		}
		*r = host.NewRand(host.RandKey(c.all.Seed, c.Name, 0, "operation", uint64(c.Done)))
		if s.Think > 0 && r.Chance(1, 2) {
			c.think(m, c.drawPause(r))
		}
		testsService := c.all.run != nil && c.all.run.service.needsWork() || c.isProbing()

		// Operations beyond the share probe the writer. A replica answers at once, and would fill the history with reads that probe nothing.
		if testsService && c.Done >= c.Ops && c.staysOnReplica {
			m.Sleep(idlePause)
		}

		switch {
		case c.all.Mode == setting.Measured:
			return true
		case c.Done < c.Ops && !s.Only.Has(c.Worker, c.Done):
			c.Done++
		case c.Done < c.Ops, testsService, c.all.Quiet() && !c.over(): // the faults may have ended during the pause
			c.triedAt = c.all.Recorder.Now()
			c.calm, c.onReplica, c.staysOnReplica = c.all.Quiet(), false, false
			c.firstOp = len(c.all.Recorder.History.Ops)
			return true
		default:
			m.Sleep(idlePause) // only the operations after the faults remain
		}
	}
	c.Finish()
	return false
}

func (c *Client) extendShare() {
	if c.all.run != nil {
		c.all.run.extendShare(c)
	}
}

// drawPause returns a think time. A fork changes it, but not the operation that r yields next.
func (c *Client) drawPause(r *host.Rand) time.Duration {
	if fork := c.all.Forked(); fork != nil {
		other := host.NewRand(r.Uint64() + fork.Seed)
		r = &other
	}
	return time.Duration(r.N(uint64(c.all.Settings.Think)))
}

func (c *Client) over() bool {
	return c.all.Quiet() && (c.all.Mode == setting.Measured || c.Done >= c.Ops && c.AfterQuiet >= c.all.Settings.After && !c.OwesWrite())
}

// Count records the end of an operation.
func (c *Client) Count(committed bool) {
	c.Done++
	c.retrying, c.awaitsReplica = false, false
	if committed && c.all.Quiet() {
		c.AfterQuiet++
	}
	c.failed = c.calm && !committed
	c.countWrites()
	c.noteOperation()
}

// NoteExpectedAbort records that the current operation aborts as it can on a healthy server: on purpose, in a conflict,
// or because the client stopped waiting. Call it just before Recorder.End. Reports take any other abort for a refusal.
func (c *Client) NoteExpectedAbort() {
	if c.all != nil && c.all.Recorder != nil {
		c.all.Recorder.Narrative.ExpectedAbort(c.Worker)
	}
}

// ClientsPerBound is the number of clients for which the base bound of the check "progress" is enough.
const ClientsPerBound = 8

// Backoff returns the timeout for a new connection. With more than ClientsPerBound clients, an
// overloaded server can make every attempt time out. A client that fails after the faults have
// ended therefore waits longer, in proportion to the number of clients.
func (c *Client) Backoff(timeout time.Duration) time.Duration {
	if timeout == 0 { // no timeout
		return 0
	}
	if c.failed && c.all.Settings.Clients > ClientsPerBound {
		timeout = 2 * timeout * time.Duration(c.all.Settings.Clients) / ClientsPerBound
	}
	return max(timeout, c.probeTimeout)
}

// Finish tells the runner that the client is done. Next calls it.
func (c *Client) Finish() {
	if !c.Finished {
		c.Finished = true
		c.onFinish()
	}
}

// First reports whether this is the first client that has operations to run,
// which is the one that should create the tables.
func (c *Client) First() bool { return c.Worker == setting.FirstClient(c.all.Settings.Only) }
