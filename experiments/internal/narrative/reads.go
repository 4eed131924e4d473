package narrative

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/internal/format"
)

const replicaReads = "Replica reads"

// readOutage states for how long reads stalled, and how many failed.
func (t *teller) readOutage() (Statement, bool) {
	onReplicas, happened := t.describeReads(true)
	hasReplica := slices.ContainsFunc(t.History.Boots, func(b checkers.Boot) bool { return b.Follower })
	if t.FirstWriter != "" && hasReplica && len(t.writes) > 0 { // the statements about commits cover the writer
		return onReplicas, happened
	}

	if onWriter, found := t.describeReads(false); found && (!happened || onWriter.Numbers["longest_ns"] > onReplicas.Numbers["longest_ns"]) {
		return onWriter, true
	}
	return onReplicas, happened
}

// describeReads is readOutage for the replicas or for the writer.
func (t *teller) describeReads(onReplica bool) (Statement, bool) {
	reads := t.operations(func(op *checkers.Op) bool { return op.Worker != 0 && !t.IsWrite(op) && t.onReplica(op) == onReplica })
	if reads == nil && !onReplica {
		return Statement{}, false
	}

	var answered []*checkers.Op
	var failed []span
	waits := t.connectionAttempts(onReplica)
	for _, op := range reads {
		waits = append(waits, t.waitFor(op))
		mayBeRollback := op.Outcome == checkers.Aborted && op.Kind == checkers.Other && !onReplica
		if op.Outcome == checkers.Committed {
			answered = append(answered, op)
		} else if op.Outcome != checkers.Pending && !mayBeRollback {
			failed = append(failed, t.duration(op))
		}
	}

	subject, noun := "Reads", "read"
	if onReplica {
		subject, noun = replicaReads, "replica read"
	}
	stalls := t.stallsBetween(byReturn(answered), waits)
	s := Statement{Kind: ReadOutage, Numbers: Numbers{"stalls": int64(len(stalls)), "longest_ns": 0, "failed": int64(len(failed))}}

	if stalls == nil {
		// A healthy replica also cancels a read now and then.
		if active, _ := t.activeIn(failed, aftermath); active == nil {
			return Statement{}, false
		}
		s.Text = fmt.Sprintf("%s failed %s", format.Plural(len(failed), noun), t.locate(&s, failed))
		return s, true
	}

	// Some workloads read so rarely that the gap between two answers would overstate the stall.
	for i := range stalls {
		if gap := &stalls[i]; gap.mostlyIdle() && gap.resumed {
			gap.span = gap.waiting
		}
	}
	clauses := t.describeStalls(&s, stalls, subject, "none was answered")
	if failed != nil {
		clauses = append(clauses, format.Plural(len(failed), noun)+" failed in all")
	}
	s.Text = strings.Join(clauses, "; ")
	return s, true
}
