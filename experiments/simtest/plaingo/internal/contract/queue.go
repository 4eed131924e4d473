package contract

import (
	"errors"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

const queueCheck = "queue"

// longestBurst is how many messages are received in a row. It ends the audit of a queue that repeats messages for ever.
const longestBurst = 1000

// longestLock is how long a queue may hold back a message whose delivery was lost. It is longer
// than RecoveryTime, because timeouts of 30 to 60 seconds are common, and so is waiting for a TCP keepalive.
const longestLock = 2 * time.Minute

// Queue is a message queue with competing consumers.
type Queue struct{ Acks, Ordered, AllowDuplicates bool }

// Methods implements Contract.
func (q Queue) Methods() []string {
	if q.Acks {
		return []string{call.Publish, call.Receive, call.Ack}
	}
	return []string{call.Publish, call.Receive}
}

// Step implements Contract.
func (q Queue) Step(c *Client, r *host.Rand) error {
	if c.drawWrite(r) {
		return c.call(call.Publish, call.Message{Values: []string{c.newValue()}}).Err
	}
	return q.receive(c).Err
}

func (q Queue) receive(c *Client) *Op {
	o := c.call(call.Receive, call.Message{})
	if q.Acks && received(o) != "" {
		c.call(call.Ack, call.Message{Old: received(o)})
	}
	return o
}

// received returns the message that an operation received, or "".
func received(o *Op) string {
	if o.Method != call.Receive || !o.committed() {
		return ""
	}
	return o.Out.Values[0]
}

// Settle implements Settler. Without durability, only a drain before the final crash can show a loss.
// With it, the messages stay in the queue so that they must survive that crash.
func (q Queue) Settle(c *Client) {
	if c.Durability == None {
		q.Audit(c)
	}
}

// Audit implements Contract. It receives until the queue is empty and no message is missing, or until
// no new one has come for RecoveryTime. Unconfirmed messages may return only after a timeout.
func (q Queue) Audit(c *Client) {
	var last *Op
	drained := false
	answers := func() bool {
		last = q.receive(c)
		return last.Err == nil
	}

	progressed := c.eventually(c.deadline(), answers)
	for progressed && !drained {
		progressed = c.eventually(c.deadline(), func() bool {
			before := len(firstDeliveries(c.ops))
			last = q.receiveBurst(c)
			delivered := firstDeliveries(c.ops)
			drained = last.Err == nil && len(missing(c.ops, delivered)) == 0
			return drained || len(delivered) > before
		})

		// The time may have gone into waiting for a message that was allowed to be lost, so one error proves nothing.
		if !progressed && last.Err != nil {
			c.eventually(c.deadline(), answers)
		}
	}

	if last.Err != nil {
		c.FailUnanswered(broken("progress", nil, "%s still fails after %v without faults: %v", call.Receive, c.RecoveryTime, last.Err))
		return
	}
	c.drains = append(c.drains, last)
}

// The audit must receive what the probe publishes.
func (Queue) probesBeforeReading() {}

// Probe implements Contract. A restart may release messages that were stuck, so some runs empty the queue before
// the final crash. The others leave it full, to test durability.
func (q Queue) Probe(c *Client, r *host.Rand) {
	publish := func(long bool) error {
		return c.call(call.Publish, call.Message{Values: []string{c.probeValue(long)}}).Err
	}
	c.require(call.Publish, func() error { return publish(true) })

	// Another consumer's call of unknown outcome may take a message, so each vain attempt publishes one more.
	var message string
	c.require(call.Receive, func() error {
		o := c.call(call.Receive, call.Message{})
		if message = received(o); o.Err != nil || message != "" {
			return o.Err
		}
		c.Machine.Sleep(c.RecoveryTime / 20)
		return errors.Join(errors.New("it returns no message, although some are waiting"), publish(false))
	})
	if q.Acks {
		q.probeAck(c, message)
	}

	drains := !c.auditing && c.Durability == Full && r.Chance(1, 3)
	if drains {
		q.probeBacklog(c)
		c.require(call.Publish, func() error { return publish(false) })
		q.probeBacklog(c) // a message must also arrive if nothing follows it
	}
	if q.Acks && !c.auditing && !c.IsLibrary && (drains || c.mayHaveLostDelivery()) {
		q.probeRedelivery(c)
	}
	c.require(call.Publish, func() error { return publish(false) })
}

// probeAck confirms a message. After an error it goes on with another, because a client may confirm each only once.
func (Queue) probeAck(c *Client, message string) {
	c.require(call.Ack, func() error {
		if message == "" {
			c.call(call.Publish, call.Message{Values: []string{c.probeValue(false)}})
			message = received(c.call(call.Receive, call.Message{}))
		}
		if message == "" {
			return errors.New("no message arrives that could be confirmed")
		}
		err := c.call(call.Ack, call.Message{Old: message}).Err
		message = ""
		return err
	})
}

// probeBacklog receives the waiting messages. Each Receive of unknown outcome may have removed or locked one.
func (q Queue) probeBacklog(c *Client) {
	waiting := func() []*Op { return missing(c.ops, firstDeliveries(c.ops)) }
	for len(c.Failures) == 0 && len(waiting()) > unknownReceives(c.ops, checkers.Open) {
		before := len(waiting())
		progressed := c.eventually(c.deadline(), func() bool {
			for n := 0; n < longestBurst && received(q.receive(c)) != ""; n++ {
			}
			return len(waiting()) < before || len(waiting()) <= unknownReceives(c.ops, checkers.Open)
		})
		if !progressed {
			c.FailUnanswered(lostWrite(queueCheck, waiting()[:1], "message %s was acknowledged, but never delivered before the final crash",
				short(waiting()[0].In.Values[0])))
		}
	}
}

// receiveBurst receives until a call returns no message, and returns the last call.
func (q Queue) receiveBurst(c *Client) *Op {
	last := q.receive(c)
	for n := 0; received(last) != "" && n < longestBurst; n++ {
		last = q.receive(c)
	}
	return last
}

// mayHaveLostDelivery reports whether a Receive since the last restart has had an unknown outcome.
func (run *Run) mayHaveLostDelivery() bool {
	return slices.ContainsFunc(run.opsOf(call.Receive), func(o *Op) bool {
		_, last := run.epochs(o.Call, o.Return)
		return o.unknown() && last == len(run.Restarts)
	})
}

// probeRedelivery waits for the messages that a Receive of unknown outcome may have locked.
// Nobody has confirmed them, so they must return without the help of the final crash.
func (q Queue) probeRedelivery(c *Client) {
	deadline := c.Machine.Now() + longestLock
	for pause := c.RecoveryTime / 20; len(c.Failures) == 0; pause = min(2*pause, longestLock/10) {
		isLate := c.Machine.Now() > deadline
		last := q.receiveBurst(c)

		waiting := slices.DeleteFunc(missing(c.ops, firstDeliveries(c.ops)), func(o *Op) bool { return !c.mustSurvive(o) })
		switch {
		case len(waiting) == 0:
			return
		case isLate:
			v := lostWrite(queueCheck, []*Op{last, waiting[0]},
				"message %s was acknowledged, but never delivered within %v without faults or a restart", short(waiting[0].In.Values[0]), longestLock)
			v.Details = []string{"if the answer to a Receive is lost, its message must be delivered again, because no client has confirmed it"}
			c.FailUnanswered(v)
		default:
			c.Machine.Sleep(pause)
		}
	}
}

// firstDeliveries returns, for each message, the first call that received it.
func firstDeliveries(ops []*Op) map[string]*Op {
	first := map[string]*Op{}
	for _, o := range ops {
		if message := received(o); message != "" && first[message] == nil {
			first[message] = o
		}
	}
	return first
}

// missing returns the acknowledged calls of Publish whose messages were not delivered.
func missing(ops []*Op, delivered map[string]*Op) []*Op {
	return slices.DeleteFunc(filter(ops, call.Publish), func(o *Op) bool { return !o.committed() || delivered[o.In.Values[0]] != nil })
}

// unknownReceives counts the calls of Receive before an event that may have taken a message and lost it.
func unknownReceives(ops []*Op, event int64) (n int) {
	for _, o := range ops {
		if o.Method == call.Receive && o.unknown() && o.Call <= event {
			n++
		}
	}
	return n
}

// Check implements Contract.
func (q Queue) Check(run *Run) []checkers.Verdict {
	all := run.opsOf(q.Methods()...)
	delivered := firstDeliveries(all) // also in earlier epochs
	return []checkers.Verdict{checkSources(all), run.checkEpochs(queueCheck, all, func(ops []*Op) checkers.Verdict {
		verdicts := []checkers.Verdict{holds(queueCheck)}
		if slices.ContainsFunc(run.drains, func(last *Op) bool { return slices.Contains(ops, last) }) {
			verdicts = append(verdicts, q.checkLoss(run, ops, all, delivered))
		}
		if !q.AllowDuplicates {
			verdicts = append(verdicts, q.checkDuplicates(ops))
		}
		if q.Ordered {
			verdicts = append(verdicts, q.checkOrder(run, ops, delivered))
		}
		return checkers.Worst(verdicts)
	})}
}

// checkLoss verifies that the audit left no acknowledged message undelivered. ops are those
// of the epoch in which it ended.
func (q Queue) checkLoss(run *Run, ops, all []*Op, delivered map[string]*Op) checkers.Verdict {
	lost := missing(ops, delivered)
	if len(lost) == 0 {
		return holds(queueCheck)
	}

	// A library cannot learn that the test has abandoned a Receive, so it may hold that message until it restarts.
	mayHold := run.IsLibrary && (run.Durability == None || len(run.Restarts) == 0)
	if (!q.Acks || mayHold) && len(lost) <= unknownReceives(all, checkers.Open) {
		return holds(queueCheck)
	}

	// The loss shows when the queue is found empty, so that a timeline includes the crashes up to there.
	shown := lost[:min(len(lost), 3)]
	if receives := filter(ops, call.Receive); len(receives) > 0 {
		shown = append(receives[len(receives)-1:], shown...)
	}
	return lostWrite(queueCheck, shown, "message %s was acknowledged, but never delivered (%d lost in all)",
		short(lost[0].In.Values[0]), len(lost))
}

func (q Queue) checkDuplicates(ops []*Op) checkers.Verdict {
	for _, again := range ops {
		message := received(again)
		if message == "" {
			continue
		}
		for _, o := range ops {
			if q.Acks && o.Method == call.Ack && o.In.Old == message && o.before(again) {
				return broken(queueCheck, []*Op{again, o}, "message %s was delivered again after its Ack had succeeded", short(message))
			}
			if !q.Acks && o.ID < again.ID && received(o) == message {
				return broken(queueCheck, []*Op{again, o}, "message %s was delivered twice", short(message))
			}
		}
	}
	return holds(queueCheck)
}

// checkOrder looks for a message that overtook another: it was published strictly later, and first
// delivered strictly earlier. With Ack, each Receive of unknown outcome may have held one message back.
// Without Ack, it may have removed one that returns when a restart undoes that call.
func (q Queue) checkOrder(run *Run, ops []*Op, delivered map[string]*Op) checkers.Verdict {
	published, publishes := writers(ops), filter(ops, call.Publish)
	for _, early := range ops {
		later := published[received(early)]
		if later == nil {
			continue
		}
		excuses := unknownReceives(ops, early.Return)
		for _, earlier := range publishes {
			late := delivered[earlier.In.Values[0]]
			if !earlier.before(later) || late == nil || !early.before(late) {
				continue
			}

			first, last := run.epochs(early.Call, late.Return)
			mayReturn := q.Acks || run.Durability != Full && first < last
			if excuses == 0 || !mayReturn {
				return broken(queueCheck, []*Op{early, late, earlier, later},
					"message %s was delivered before message %s, which was published earlier",
					short(received(early)), short(received(late)))
			}
			excuses--
		}
	}
	return holds(queueCheck)
}
