package crash

import (
	"fmt"
	"slices"
	"strings"
)

// AckTime says when an acknowledgement was given, if another process printed it later. A point
// is a number of operations.
type AckTime struct {
	Point    int    // it cannot depend on any later operation
	Earliest int    // it may have been given as early as this
	Reason   string // why Earliest is uncertain, and what the user can do about it
	// MayBeHeld means that a buffer or a client may have held the line back, to print it with later ones.
	MayBeHeld bool
}

// doubtfulAck is an acknowledgement that may have been given earlier than the recording says.
type doubtfulAck struct {
	op, earliest int
	reason       string
}

// BackdateAcks moves acknowledgements to the points at which they were given. times is keyed by their
// indexes in Ops. The result is the recording of a run with faster clients. Acknowledgements keep their order.
// replies holds the points at which the program answered a request on a socket.
func (b *Builder) BackdateAcks(times map[int]AckTime, replies []int) {
	type move struct{ from, to int }
	var acks []move
	floor := b.SetupOps
	for i := b.SetupOps; i < len(b.Ops); i++ {
		if b.Ops[i].Kind != OpAck {
			continue
		}
		point := i
		if t, isKnown := times[i]; isKnown {
			point = min(i, t.Point)
		}
		floor = max(floor, point)
		acks = append(acks, move{i, floor})
	}

	// Merge the acknowledgements with the other operations. points[p] is the new number of the old point p.
	old, ops := b.Ops, slices.Clone(b.Ops[:b.SetupOps])
	points, indexes := make([]int, len(old)+1), make([]int, len(old))
	for i := b.SetupOps; i < len(old); i++ {
		points[i] = len(ops)
		for ; len(acks) > 0 && acks[0].to <= i; acks = acks[1:] {
			indexes[acks[0].from], ops = len(ops), append(ops, old[acks[0].from])
		}
		if old[i].Kind != OpAck {
			indexes[i], ops = len(ops), append(ops, old[i])
		}
	}
	points[len(old)] = len(ops)

	// Renumber all that refers to a position.
	for _, point := range slices.Sorted(slices.Values(replies)) {
		b.replies = append(b.replies, points[point])
	}

	earliest := b.SetupOps
	for i := b.SetupOps; i < len(old); i++ {
		o := &ops[indexes[i]]
		if o.Overlap > 0 {
			o.Overlap = indexes[i] - points[i-o.Overlap]
		}
		if o.Kind == OpAck && o.Joined {
			o.Joined = indexes[i+1] == indexes[i]+1
		}
		if o.Failed {
			const place = "At operation %d,"
			b.Context = strings.Replace(b.Context, fmt.Sprintf(place, i+1-b.SetupOps), fmt.Sprintf(place, indexes[i]+1-b.SetupOps), 1)
		}

		if o.Kind != OpAck {
			continue
		}
		t, isKnown := times[i]
		if t.MayBeHeld {
			b.heldAcks = append(b.heldAcks, indexes[i])
		}
		if !isKnown || t.Earliest >= i {
			earliest = indexes[i]
			continue
		}

		// A check gets the earlier lines too, and parallel clients print in another order than they were served.
		earliest = max(earliest, points[max(t.Earliest, b.SetupOps)])
		if slices.ContainsFunc(ops[min(earliest, indexes[i]):indexes[i]], func(o Op) bool { return o.Kind != OpAck }) {
			b.doubtfulAcks = append(b.doubtfulAcks, doubtfulAck{indexes[i], earliest, t.Reason})
		}
	}
	b.Ops = ops
}
