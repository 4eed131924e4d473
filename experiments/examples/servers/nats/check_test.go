//go:build linux && (amd64 || arm64)

package nats

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"tornpage/experiments/simtest/plaingo"
)

type (
	operation = plaingo.Operation[request, report]
	history   = []operation
)

// checker verifies that a stream keeps each acknowledged message under its sequence until a request removes it.
// Reads may be stale, because JetStream's leaders answer them without asking a quorum.
type checker struct {
	history   history
	published history // acknowledged, in the order of their calls
	final     report
	finalCall int64  // the event at which the dump began
	servers   string // the subject of messages
}

func check(all history, size int) error {
	c := &checker{history: all, servers: "the cluster"}
	if size == 1 {
		c.servers = "the only server"
	}
	var problem error
	for _, op := range all {
		if op.Err == nil && op.Output.Published != nil {
			c.published = append(c.published, op)
		}
		if op.Err == nil && op.Input.Kind == "dump" {
			c.final, c.finalCall = op.Output, op.Call
		}
		if op.Err == nil && op.Output.Problem != "" {
			problem = errors.New(op.Output.Problem)
		}
	}
	// Each of these violations also causes those after it.
	for _, step := range []func() error{c.checkStream, c.checkOrder, c.checkValues, c.checkLosses, c.checkReplicas} {
		if err := step(); err != nil {
			return errors.Join(err, problem)
		}
	}
	return problem
}

func (c *checker) kind(op operation) string { return op.Input.kind(c.final.Removal) }

func isUnknown(op operation) bool { return op.Err != nil && !errors.Is(op.Err, plaingo.ErrAborted) }

// checkStream verifies that no client had to create the stream again after it had accepted a message.
func (c *checker) checkStream() error {
	first := c.published[0]
	if c.final.Stream != first.Output.Stream && !slices.Contains(c.final.Read, *first.Output.Published) && c.checkOrder() != nil {
		return fmt.Errorf("%s lost the stream, and a client created it again", c.servers)
	}
	return nil
}

// checkOrder verifies that a message gets a higher sequence than all that were acknowledged before.
func (c *checker) checkOrder() error {
	for i, op := range c.published {
		sequence := op.Output.Published.Sequence
		for _, earlier := range slices.Backward(c.published[:i]) {
			if earlier.Return > op.Call {
				continue
			}
			if before := earlier.Output.Published.Sequence; before >= sequence {
				return c.describeReuse(earlier, op)
			}
			break
		}
	}
	return nil
}

func (c *checker) describeReuse(earlier, later operation) error {
	from, to := earlier.Output.Published.Sequence, later.Output.Published.Sequence
	// The sequence has restarted if concurrent and failed publications explain all numbers below the new one.
	lowest, others := to, uint64(0)
	for _, op := range c.published {
		lowest = min(lowest, op.Output.Published.Sequence)
	}
	cause := "although nothing was removed"
	for _, op := range c.history {
		if op.Call > later.Return {
			break
		}
		kind, recent := c.kind(op), op.Return > earlier.Call
		switch {
		case kind == "publish" && recent && op.Call != earlier.Call && op.Call != later.Call && !errors.Is(op.Err, plaingo.ErrAborted):
			others++
		case strings.HasPrefix(kind, "purge") && recent && isUnknown(op):
			cause = "after an interrupted purge"
		case slices.Contains(removals[c.final.Removal], kind) && cause != "after an interrupted purge":
			cause = "after its messages were removed"
		}
	}
	if to <= lowest+others {
		return fmt.Errorf("%s restarted the sequence at %d, from %d, %s", c.servers, to, from, cause)
	}
	return fmt.Errorf("%s acknowledged sequence %d after sequence %d", c.servers, to, from)
}

// checkValues verifies that all answers agree on the message at each sequence.
func (c *checker) checkValues() error {
	values := map[uint64]string{}
	for _, op := range c.history {
		messages := op.Output.Read
		if op.Output.Published != nil {
			messages = append(slices.Clip(messages), *op.Output.Published)
		}
		for _, m := range messages {
			if known, found := values[m.Sequence]; found && known != m.Value {
				return fmt.Errorf("%s returned both %s and %s for sequence %d", c.servers, known, m.Value, m.Sequence)
			}
			values[m.Sequence] = m.Value
		}
	}
	return nil
}

// checkLosses verifies that a removal explains each acknowledged message that is missing in the end.
func (c *checker) checkLosses() error {
	explained := map[uint64]bool{}
	for _, m := range c.final.Read {
		explained[m.Sequence] = true
	}
	var lastPurge int64
	var unknownPurges history
	unknownRemovals := 0
	for _, op := range c.history {
		switch kind := c.kind(op); {
		case strings.HasPrefix(kind, "purge") && isUnknown(op):
			unknownPurges = append(unknownPurges, op)
		case strings.HasPrefix(kind, "purge") && op.Err == nil:
			lastPurge = max(lastPurge, op.Return)
		case (kind == "delete" || kind == "consume") && isUnknown(op):
			unknownRemovals++
		}
		explained[op.Output.Removed] = true
	}
	var lost []uint64
	for _, op := range c.published {
		sequence := op.Output.Published.Sequence
		if c.followsDump(op) {
			continue
		}
		mayRemove := func(purge operation) bool { return c.mayHavePurged(purge, op) }
		if op.Call > lastPurge && !explained[sequence] && !slices.ContainsFunc(unknownPurges, mayRemove) {
			lost = append(lost, sequence)
		}
	}
	if len(lost) > unknownRemovals {
		return fmt.Errorf("%s lost at least %d acknowledged messages%s, between sequences %d and %d",
			c.servers, len(lost)-unknownRemovals, c.describeEmptyPurge(), slices.Min(lost), slices.Max(lost))
	}
	return nil
}

// emptyPurge is in the message of a loss if a purge may have had the bound 1, which should remove nothing.
const emptyPurge = " after a purge up to sequence 1"

func (c *checker) describeEmptyPurge() string {
	for _, purge := range c.history {
		kind := c.kind(purge)
		if !strings.HasPrefix(kind, "purge") || errors.Is(purge.Err, plaingo.ErrAborted) {
			continue
		}

		// The client chooses the bound of "purge-below". For the others, the leader takes the stream's next sequence.
		raisesBound := func(publish operation) bool {
			isKnown := publish.Client == purge.Client && publish.Output.Published.Sequence > purge.Input.Back+1
			return publish.Return < purge.Call && (isKnown || kind != "purge-below")
		}
		if !slices.ContainsFunc(c.published, raisesBound) {
			return emptyPurge
		}
	}
	return ""
}

// followsDump reports whether a message came too late for the dump. Clients that have stalled go on during the final requests.
func (c *checker) followsDump(publish operation) bool {
	last := c.final.Published
	return last != nil && publish.Return > c.finalCall && publish.Output.Published.Sequence > last.Sequence
}

// mayHavePurged reports whether a purge of unknown outcome can have removed a published message. It may have
// run at any later time, but every purge removes the oldest messages first: of the stream, or of one subject.
func (c *checker) mayHavePurged(purge, publish operation) bool {
	inScope := func(op operation) bool {
		return c.kind(purge) != "purge-subject" || op.Input.Subject == purge.Input.Subject
	}
	olderSurvives := func(op operation) bool {
		m := *op.Output.Published
		return inScope(op) && m.Sequence < publish.Output.Published.Sequence && slices.Contains(c.final.Read, m)
	}
	return inScope(publish) && !slices.ContainsFunc(c.published, olderSurvives)
}

func TestPublishDuringDump(t *testing.T) {
	last := message{2, "dump"}
	for sequence, lost := range map[uint64]bool{1: true, 3: false} {
		err := check(history{
			{Input: request{Kind: "dump"}, Output: report{Published: &last, Read: []message{last}}, Call: 1, Return: 4},
			{Input: request{Kind: "publish"}, Output: report{Published: &message{sequence, "late"}}, Call: 2, Return: 3},
		}, 1)
		if (err != nil) != lost {
			t.Errorf("sequence %d: got %v", sequence, err)
		}
	}
}

func TestLossAfterUnknownPurge(t *testing.T) {
	for _, c := range []struct {
		purge     request
		survivors []uint64 // of the messages 1 to 4, whose subject is their sequence modulo 2
		lost      bool
	}{
		{request{Kind: "purge"}, []uint64{1, 2, 3, 4}, false},
		{request{Kind: "purge"}, []uint64{3, 4}, false},
		{request{Kind: "purge"}, []uint64{1, 3, 4}, true},
		{request{Kind: "purge-subject", Subject: 0}, []uint64{1, 3, 4}, false},
		{request{Kind: "purge-subject", Subject: 0}, []uint64{2, 3, 4}, true},
	} {
		all := history{{Input: c.purge, Err: errors.New("timeout")}}
		final := report{Removal: "all"}
		for sequence := uint64(1); sequence <= 4; sequence++ {
			m, event := message{sequence, fmt.Sprint(sequence)}, 2*int64(sequence)
			publish := request{Kind: "publish", Subject: int(sequence % 2)}
			all = append(all, operation{Input: publish, Output: report{Published: &m}, Call: event, Return: event + 1})
			if slices.Contains(c.survivors, sequence) {
				final.Read = append(final.Read, m)
			}
		}

		err := check(append(all, operation{Input: request{Kind: "dump"}, Output: final}), 1)
		if (err != nil) != c.lost {
			t.Errorf("after %+v with the survivors %v: got %v", c.purge, c.survivors, err)
		}
	}
}

// The known failure of NATS 2.12.1 must not hide a loss that follows any other purge.
func TestLossAfterEmptyPurge(t *testing.T) {
	for _, c := range []struct {
		purge   request
		before  uint64 // messages that precede the purge
		isKnown bool
	}{
		{request{Kind: "purge"}, 0, true},
		{request{Kind: "purge"}, 1, false},
		{request{Kind: "purge-below", Back: 1}, 2, true},
		{request{Kind: "purge-below", Back: 1}, 3, false},
		{request{Kind: "get"}, 0, false},
	} {
		var all history
		for sequence := uint64(1); sequence <= c.before+1; sequence++ {
			event := 4 * int64(sequence)
			if sequence == c.before+1 {
				all = append(all, operation{Input: c.purge, Call: event - 2, Return: event - 1})
			}
			m := message{sequence, fmt.Sprint(sequence)}
			all = append(all, operation{Input: request{Kind: "publish"}, Output: report{Published: &m}, Call: event, Return: event + 1})
		}

		err := check(append(all, operation{Input: request{Kind: "dump"}, Output: report{Removal: "all"}}), 3)
		if err == nil || strings.Contains(err.Error(), emptyPurge) != c.isKnown {
			t.Errorf("with %+v after %d messages: got %v", c.purge, c.before, err)
		}
	}
}
