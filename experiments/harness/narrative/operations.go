package narrative

import (
	"cmp"
	"slices"

	"tornpage/checkers"
)

// anyOperation is the noun of a workload whose writes cannot be told from its reads.
const anyOperation = "operation"

// IsWrite reports whether a client's operation may have changed data. If the
// workload does not tell its writes from its reads, all its transactions count.
func (s System) IsWrite(op *checkers.Op) bool {
	if op.Kind == checkers.Other {
		return op.Worker != 0 && (s.Writes == nil || s.Writes(op))
	}
	return op.Writes()
}

// IsCommit reports whether an operation is an acknowledged write.
func (s System) IsCommit(op *checkers.Op) bool {
	return op.Outcome == checkers.Committed && s.IsWrite(op) && !isFailedCAS(op)
}

// Commits returns the acknowledged writes, in order of their return.
func (r *Record) Commits() []*checkers.Op { return byReturn(r.operations(r.IsCommit)) }

// operations selects from the history, in its order.
func (r *Record) operations(selects func(*checkers.Op) bool) (ops []*checkers.Op) {
	for i := range r.History.Ops {
		if op := &r.History.Ops[i]; selects(op) {
			ops = append(ops, op)
		}
	}
	return ops
}

func byReturn(ops []*checkers.Op) []*checkers.Op {
	slices.SortStableFunc(ops, func(a, b *checkers.Op) int { return cmp.Compare(a.Return, b.Return) })
	return ops
}

// writeNoun returns what statements call a write.
func (r *Record) writeNoun() string {
	others := r.operations(func(op *checkers.Op) bool { return op.Kind == checkers.Other && op.Worker != 0 })
	switch {
	case others == nil, slices.ContainsFunc(others, func(op *checkers.Op) bool { return !r.IsWrite(op) }):
		return "write"
	case r.Writes == nil:
		return anyOperation
	}
	return "transaction" // a user's script may only read
}

// isFailedCAS reports whether an operation was answered, but changed nothing because the key had another value.
func isFailedCAS(op *checkers.Op) bool {
	return op.Kind == checkers.CAS && op.Outcome == checkers.Committed && !op.OK
}

// onReplica reports whether an operation was sent to a server that had last opened as a replica.
func (r *facts) onReplica(op *checkers.Op) bool {
	if op.Kind != checkers.Other {
		return op.Kind == checkers.View
	}

	var latest checkers.Boot
	for _, b := range r.History.Boots {
		if b.Host == op.Host && latest.OpenedAt <= b.OpenedAt && b.OpenedAt <= op.Call {
			latest = b
		}
	}
	return latest.Follower
}

// duration returns the time from an operation's call to its return, or to the end of the run.
func (r *facts) duration(op *checkers.Op) span {
	if op.Outcome == checkers.Pending {
		return span{op.Start, r.End.At}
	}
	return span{op.Start, op.End}
}

// lastCommitBefore returns the event of the last acknowledgement before an event, or 0.
func (r *facts) lastCommitBefore(event int64) (last int64) {
	for _, op := range r.commits {
		if op.Return < event {
			last = op.Return
		}
	}
	return last
}

// IsRead reports whether an operation is known to have changed nothing, although it may have committed. l may be nil.
// Programs outside the module reach it through Recorder.Narrative.
func (l *Log) IsRead(op *checkers.Op) bool {
	if op.Kind == checkers.Other {
		return l != nil && l.record.Writes != nil && !l.record.Writes(op)
	}
	return op.Reads() || isFailedCAS(op)
}

func (r *facts) durations(ops []*checkers.Op) (spans []span) {
	for _, op := range ops {
		spans = append(spans, r.duration(op))
	}
	return spans
}
