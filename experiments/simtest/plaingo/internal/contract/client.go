package contract

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

// Client calls the user's functions in one client process, and records the calls.
type Client struct {
	*Run
	Machine host.Machine
	Session userrun.Session
	// Invoke calls a method in the process. Its error is userrun.ErrNotSent, userrun.ErrAborted,
	// errors.ErrUnsupported or an unknown outcome.
	Invoke func(method string, in call.Message, timeout time.Duration) (call.Message, error)
	// ReachedServer reports, after Invoke, whether the process has ever received data. A library is always reached.
	ReachedServer func() bool
	// Final marks the clients of Settle and Audit.
	Final bool
	// MaxKeySize is the size in bytes of the longest key that the servers accept; 0: unknown.
	MaxKeySize int

	backoff  time.Duration // pause before the next operation; 0 after a success
	answered bool          // a server has answered a key-value operation of this process
	watch    watch
	damage   any // the panic value for a damaged value that the operation in progress has read

	auditing    bool   // the final crash is over
	probePhase  string // when the probe in progress runs, for messages; "" outside a probe
	longestSent int    // size of the longest value in the probe's latest attempt
}

// record records op around a call of do. After an error it pauses before the next operation,
// or an election would use up the plan's operations.
func (c *Client) record(op checkers.Op, do func(*checkers.Op) error) error {
	userrun.SeparateOperations(c.Machine)
	err := c.Session.Record(op, func(op *checkers.Op) error {
		if c.backoff > 0 {
			c.Machine.Sleep(c.backoff)
		}
		err := do(op)
		if err != nil {
			c.backoff = min(max(2*c.backoff, c.RecoveryTime/400), c.RecoveryTime/25)
			return err
		}
		c.backoff = 0
		c.keepAuditAlive()
		return nil
	})

	// The run ends only now, or the history would say that the read got no response.
	if c.damage != nil {
		panic(c.damage)
	}
	return err
}

// keepAuditAlive restarts the runner's time limit for the final reads.
func (c *Client) keepAuditAlive() {
	if c.Final {
		c.Env.AuditSteps++
	}
}

// call calls a method with the plan's timeout, and records that.
func (c *Client) call(method string, in call.Message) *Op {
	return c.recordCall(method, in, func() (call.Message, error) { return c.send(method, in) })
}

// send calls a method without recording it. The checks after the faults are patient, because they test whether it works at all.
func (c *Client) send(method string, in call.Message) (call.Message, error) {
	timeout := c.Env.Settings.Timeout
	if c.Final {
		timeout = max(timeout, c.RecoveryTime/5)
	}
	for _, value := range in.Values {
		c.longestSent = max(c.longestSent, len(value))
	}
	return c.Invoke(method, in, timeout)
}

// recordCall records an operation that invoke carries out. A damaged value ends the run.
func (c *Client) recordCall(method string, in call.Message, invoke func() (call.Message, error)) *Op {
	o := &Op{Method: method, In: in, Outcome: checkers.Pending, Return: checkers.Open, Final: c.Final && !c.probing()}
	o.Err = errors.New("the client was killed") // stays if invoke never returns
	_ = c.record(checkers.Op{Kind: checkers.Other}, func(recorded *checkers.Op) error {
		o.ID, o.Client, o.Call = recorded.ID, recorded.Client, recorded.Call
		c.ops = append(c.ops, o)
		o.Out, o.Err = invoke()
		return o.Err
	})
	o.Return = c.Env.Recorder.Stamp()
	switch {
	case o.Err == nil:
		o.Outcome = checkers.Committed
	case errors.Is(o.Err, userrun.ErrNotSent):
		o.Outcome = checkers.Aborted
		c.ops = slices.DeleteFunc(c.ops, func(other *Op) bool { return other == o }) // as the runner does
	case errors.Is(o.Err, userrun.ErrAborted):
		o.Outcome = checkers.Aborted
	default:
		o.Outcome = checkers.Unknown
	}
	for _, value := range o.Out.Values {
		c.requireIntact(o, value)
	}
	for _, change := range o.Out.Changes {
		c.requireIntact(o, change.Value)
	}
	return o
}

func (c *Client) requireIntact(o *Op, value string) {
	if c.damaged(value) {
		v := broken("dirty", []*Op{o}, "%s returned a damaged value", o.Method)
		v.Details = []string{fmt.Sprintf("it has %d bytes, and starts with %.60q", len(value), value)}
		panic(run.Violation(v))
	}
}

// persist repeats an operation of the audit until it succeeds. The runner limits the time.
func (c *Client) persist(operation func() error) {
	for operation() != nil {
		c.Machine.Sleep(10 * time.Millisecond)
	}
}

// eventually repeats attempt until it returns true. It returns false once an attempt fails
// that began after the deadline, so a slow attempt does not count against the servers.
func (c *Client) eventually(deadline time.Duration, attempt func() bool) bool {
	for pause := c.RecoveryTime / 400; ; pause = min(2*pause, c.RecoveryTime/20) {
		last := c.Machine.Now() > deadline
		if attempt() {
			return true
		}
		if last {
			return false
		}
		c.keepAuditAlive()
		c.Machine.Sleep(pause)
	}
}

// deadline returns the time by which something that begins now must be done.
func (c *Client) deadline() time.Duration { return c.Machine.Now() + c.RecoveryTime }

func (c *Client) newValue() string { return c.encode(c.Env.Recorder.NewValue()) }

// drawKey returns a key that starts with a contract's letter. Few keys get most operations, so that clients meet.
func (c *Client) drawKey(r *host.Rand, letter string) string {
	keys := uint64(c.Env.Settings.Keys)
	return fmt.Sprint(letter, min(r.N(keys), r.N(keys)))
}

func (c *Client) drawWrite(r *host.Rand) bool { return r.Chance(uint64(c.Env.Settings.Writes), 100) }
