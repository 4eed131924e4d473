package crash

import (
	"slices"
	"sort"
)

// followsSeveralReplies reports whether an operation begins a batch of acknowledgements for which the program
// has replied at different times. The batch is then dated by the last of those replies.
func (r *Recording) followsSeveralReplies(index int) bool {
	isBatch := index+1 < len(r.Ops) && r.Ops[index].Kind == OpAck && r.Ops[index+1].Kind == OpAck
	if !isBatch {
		return false
	}

	replies := r.repliesBefore(index)
	return len(replies) > 1 && replies[0] != replies[len(replies)-1]
}

// repliesBefore returns the points of the replies between an index and the last acknowledgement before it.
func (r *Recording) repliesBefore(index int) []int {
	start := index
	for start > r.SetupOps && r.Ops[start-1].Kind != OpAck {
		start--
	}
	return r.replies[sort.SearchInts(r.replies, start):sort.SearchInts(r.replies, index+1)]
}

// isAnsweredAtOnce reports whether all of a server's replies for a batch of acknowledgements came at its end.
func (r *Recording) isAnsweredAtOnce(b ackBatch) bool {
	replies := r.repliesBefore(b.start)
	return len(replies) > 0 && replies[0] == b.start
}

// followsOnlyGreetings reports whether the earlier replies for a batch came before any of its work, as that to BEGIN does.
// If there are enough replies for each line to have its own, those may instead be acknowledgements that came too early.
func (c *controller) followsOnlyGreetings(b ackBatch) bool {
	replies := c.repliesBefore(b.start)
	earlier := sort.SearchInts(replies, b.start)
	if earlier == 0 || earlier == len(replies) || len(replies) >= b.end-b.start {
		return false
	}
	return !c.acceptsAt(replies[earlier-1], b.before+1)
}

// passesWithPromptClient reports whether the check would also pass if the client printed each
// acknowledgement at its reply. A client that pipelines requests, or has several threads, prints them later.
// A failure is no finding, because such a client may really need the last reply.
func (c *controller) passesWithPromptClient(model Model, limit int, seed uint64) bool {
	acks, points, isMatched := c.matchReplies(model, 2*limit)
	if !isMatched {
		return false
	}

	for img := range c.likelyThenSample(model, limit, seed) {
		given := sort.SearchInts(points, img.Point+1)
		if given > len(img.Acked) && !c.acceptsWith(img, acks[:given]) {
			return false
		}
	}
	return true
}

// matchReplies gives each acknowledgement a reply of its own, at which the check finds its work durable. It returns
// the acknowledgements in the order of their replies, and the points of those. It gives up after about limit images.
func (c *controller) matchReplies(model Model, limit int) (acks []string, points []int, isMatched bool) {
	const maxOvertaken = 8 // threads print in another order than they were served

	var pending []int // indexes in Ops
	for i, o := range c.Ops {
		switch {
		case o.Kind != OpAck:
		case i < c.replies[0]: // such as a banner
			acks, points = append(acks, string(o.Data)), append(points, i+1)
		default:
			pending = append(pending, i)
		}
	}

	withAck := func(op int) []string { return append(slices.Clip(acks), string(c.Ops[op].Data)) }
	limit += c.images
	for _, reply := range c.replies {
		if len(pending) == 0 || pending[0] < reply || c.images > limit {
			break
		}

		durable := c.durableAt(model, reply)
		isDurable := func(op int) bool { return c.acceptsWith(durable, withAck(op)) }
		if i := slices.IndexFunc(pending[:min(len(pending), maxOvertaken)], isDurable); i >= 0 {
			acks, points = withAck(pending[i]), append(points, reply)
			pending = slices.Delete(pending, i, i+1)
		} else if c.acceptsWith(c.imageAt(reply), withAck(pending[0])) {
			break // the reply lies between the write and its sync
		}
	}
	return acks, points, len(pending) == 0
}
