package narrative

import (
	"cmp"
	"slices"

	"tornpage/checkers"
)

// anyOperation is the noun of a workload whose writes cannot be told from its reads.
const anyOperation = "operation"

// findWrites sets writes, commits and noun. If the workload does not tell its writes from its
// reads, all the clients' operations count, and the noun says so.
func (t *teller) findWrites() {
	var others, writingOthers int
	for i := range t.History.Ops {
		if op := &t.History.Ops[i]; op.Kind == checkers.Other && op.Worker != 0 {
			others++
			if t.Writes != nil && t.Writes(op) {
				writingOthers++
			}
		}
	}

	isWrite := func(op *checkers.Op) bool {
		return op.Writes() || op.Kind == checkers.Other && op.Worker != 0 && t.Writes(op)
	}
	switch {
	case t.Writes == nil && others > 0:
		t.noun, isWrite = anyOperation, func(op *checkers.Op) bool { return op.Worker != 0 }
	case others > 0 && writingOthers == others: // a user's script may only read
		t.noun = "transaction"
	default:
		t.noun = "write"
	}

	for i := range t.History.Ops {
		op := &t.History.Ops[i]
		if !isWrite(op) {
			continue
		}
		t.writes = append(t.writes, op)
		if op.Outcome == checkers.Committed && (!isFailedCAS(op) || t.noun == anyOperation) {
			t.commits = append(t.commits, op)
		}
	}
	slices.SortStableFunc(t.commits, func(a, b *checkers.Op) int { return cmp.Compare(a.Return, b.Return) })
}

// isFailedCAS reports whether an operation was answered, but changed nothing because the key had another value.
func isFailedCAS(op *checkers.Op) bool {
	return op.Kind == checkers.CAS && op.Outcome == checkers.Committed && !op.OK
}

// onReplica reports whether an operation was sent to a server that had last opened as a replica.
func (t *teller) onReplica(op *checkers.Op) bool {
	if op.Kind != checkers.Other {
		return op.Kind == checkers.View
	}

	var latest checkers.Boot
	for _, b := range t.History.Boots {
		if b.Host == op.Host && latest.OpenedAt <= b.OpenedAt && b.OpenedAt <= op.Call {
			latest = b
		}
	}
	return latest.Follower
}

// duration returns the time from an operation's call to its return, or to the end of the run.
func (t *teller) duration(op *checkers.Op) span {
	if op.Outcome == checkers.Pending {
		return span{op.Start, t.End}
	}
	return span{op.Start, op.End}
}

// lastCommitBefore returns the event of the last acknowledgement before an event, or 0.
func (t *teller) lastCommitBefore(event int64) (last int64) {
	for _, op := range t.commits {
		if op.Return < event {
			last = op.Return
		}
	}
	return last
}

// IsRead reports whether an operation is known to have changed nothing, although it may have committed. l may be nil.
func (l *Log) IsRead(op *checkers.Op) bool {
	if op.Kind == checkers.Other {
		return l != nil && l.system.Writes != nil && !l.system.Writes(op)
	}
	return op.Reads() || isFailedCAS(op)
}
