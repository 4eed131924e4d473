package postgres

import (
	"cmp"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

const keys = 3

// operation is a write of one key, or a read of all. Values only grow, and each key has one writer at a time.
type operation struct {
	client             int
	isWrite, onReplica bool
	values             [keys]int64
	call               int64        // on a logical clock
	end                atomic.Int64 // 0: not acknowledged
}

type history []*operation

func (h history) where(keep func(*operation) bool) history {
	return slices.DeleteFunc(slices.Clone(h), func(op *operation) bool { return !keep(op) })
}

// goesBack reports whether a read of later began after an operation of earlier had ended, and shows an
// older value. With perClient, both must be of one client.
func goesBack(earlier, later history, perClient bool) bool {
	type event struct {
		at    int64
		isEnd bool
		op    *operation
	}
	var events []event
	for _, op := range earlier.where(func(op *operation) bool { return op.end.Load() > 0 }) {
		events = append(events, event{op.end.Load(), true, op})
	}
	for _, op := range later.where(func(op *operation) bool { return !op.isWrite }) {
		events = append(events, event{op.call, false, op})
	}
	slices.SortFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })

	newest := map[[2]int]int64{} // by client and key
	for _, e := range events {
		for key, value := range e.op.values {
			slot := [2]int{0, key}
			if perClient {
				slot[0] = e.op.client
			}
			if e.isEnd {
				newest[slot] = max(newest[slot], value)
			} else if value < newest[slot] {
				return true
			}
		}
	}
	return false
}

// forks reports whether two reads each show a write that the other lacks.
func (h history) forks() bool {
	reads := h.where(func(op *operation) bool { return !op.isWrite })
	slices.SortFunc(reads, func(a, b *operation) int { return slices.Compare(a.values[:], b.values[:]) })
	for i := 1; i < len(reads); i++ {
		for key := range keys {
			if reads[i-1].values[key] > reads[i].values[key] {
				return true
			}
		}
	}
	return false
}

// violates judges a history by one guarantee. The recipe decides which faults the history has seen.
func (h history) violates(guarantee string) bool {
	writer := h.where(func(op *operation) bool { return !op.onReplica })
	replica := h.where(func(op *operation) bool { return op.onReplica })
	writes := h.where(func(op *operation) bool { return op.isWrite })

	switch guarantee {
	case "durable-crash", "durable-failover", "durable-disk-loss": // the recipe ends with a read on the writer
		return goesBack(writes, writer[len(writer)-1:], false)
	case "linearizable":
		return goesBack(writer, writer, false)
	case "consistent-prefix":
		return h.forks() && !writer.forks() && !replica.forks()
	case "monotonic-reads", "monotonic-replicas":
		return goesBack(replica, replica, true)
	case "read-your-writes":
		return goesBack(writes, replica, true)
	case "linearizable-replicas":
		return goesBack(h, replica, false) || goesBack(replica, writer, false)
	}
	panic("no such guarantee: " + guarantee)
}

func TestViolates(t *testing.T) {
	write := func(values ...int64) *operation { return &operation{isWrite: true, values: [keys]int64(values)} }
	read := func(values ...int64) *operation { return &operation{values: [keys]int64(values)} }
	view := func(values ...int64) *operation { return &operation{onReplica: true, values: [keys]int64(values)} }
	sequence := func(ops ...*operation) history {
		for i, op := range ops {
			op.call = int64(2*i + 1)
			op.end.Store(op.call + 1)
		}
		return ops
	}

	correct := sequence(write(1, 0, 0), view(1, 0, 0), write(0, 2, 0), view(1, 2, 0), read(1, 2, 0))
	for guarantee, wrong := range map[string]history{
		"durable-crash":         sequence(write(1, 0, 0), read(0, 0, 0)),
		"linearizable":          sequence(read(1, 0, 0), read(0, 0, 0)),
		"consistent-prefix":     sequence(view(1, 0, 0), read(0, 2, 0)),
		"monotonic-reads":       sequence(view(1, 0, 0), view(0, 0, 0)),
		"read-your-writes":      sequence(write(1, 0, 0), view(0, 0, 0)),
		"linearizable-replicas": sequence(view(1, 0, 0), read(0, 0, 0)),
	} {
		assert.False(t, correct.violates(guarantee), guarantee)
		assert.True(t, wrong.violates(guarantee), guarantee)
	}
}
