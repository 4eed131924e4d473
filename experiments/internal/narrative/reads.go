package narrative

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/internal/format"
)

const replicaReads = "Replica reads"

// readTraffic is how the reads on the writer, or those on replicas, fared.
type readTraffic struct {
	subject string
	stalls  []answerGap
	longest time.Duration
	failed  []span

	stalling, failing effect
}

// readOutage states for how long reads stalled, and how many failed. It describes
// the replicas first, because the writer's reads mostly stall together with its commits.
func (t *teller) readOutage() (Statement, bool) {
	first, second := t.readTraffic(true), t.readTraffic(false)
	if first.stalls == nil && (second.stalls != nil || first.failed == nil) {
		first, second = second, first
	}

	s := Statement{Kind: ReadOutage, Numbers: Numbers{"stalls": 0, "longest_ns": 0, "failed": int64(len(first.failed) + len(second.failed))}}
	var clauses []string
	switch {
	case first.stalls != nil:
		clauses = t.describeStalls(&s, first.stalling, first.stalls, first.subject, "none was answered")
		if first.failed != nil {
			clauses = append(clauses, first.describeFailures()+" in all")
		}
	case first.failed != nil:
		clauses = []string{first.describeFailures() + " " + t.locate(&s, first.failing, first.failed)}
	default:
		return Statement{}, false
	}

	if second.stalls != nil {
		s.Numbers["longest_ns"] = int64(max(first.longest, second.longest))
		clauses = append(clauses, fmt.Sprintf("%s stalled for %s", strings.ToLower(second.subject), format.Duration(second.longest)))
	}
	if second.failed != nil {
		clauses = append(clauses, second.describeFailures()+" "+describeSpan(hull(second.failed)))
	}
	s.Text = strings.Join(clauses, nextLine)
	return s, true
}

// describeFailures returns "3 replica reads failed".
func (r readTraffic) describeFailures() string {
	subject := strings.ToLower(r.subject)
	if len(r.failed) == 1 {
		subject = strings.Replace(subject, "reads", "read", 1)
	}
	return fmt.Sprintf("%s %s failed", format.Count(len(r.failed)), subject)
}

func (t *teller) readTraffic(onReplica bool) readTraffic {
	r := readTraffic{subject: "Reads"}
	if onReplica {
		r.subject = replicaReads
	} else if t.FirstWriter != "" && slices.ContainsFunc(t.History.Boots, func(b checkers.Boot) bool { return b.Follower }) {
		r.subject = "Reads on the writer"
	}

	reads := t.operations(func(op *checkers.Op) bool { return op.Worker != 0 && !t.IsWrite(op) && t.onReplica(op) == onReplica })
	if reads == nil && !onReplica {
		return r
	}

	var answered []*checkers.Op
	waits := t.connectionAttempts(onReplica)
	for _, op := range reads {
		waits = append(waits, t.waitFor(op))
		mayBeRollback := op.Outcome == checkers.Aborted && op.Kind == checkers.Other && !onReplica
		if op.Outcome == checkers.Committed {
			answered = append(answered, op)
		} else if t.failed(op) && !mayBeRollback {
			r.failed = append(r.failed, t.duration(op))
		}
	}

	r.stalls = t.stallsBetween(byReturn(answered), waits)
	for i := range r.stalls {
		// Some workloads read so rarely that the gap between two answers would overstate the stall.
		gap := &r.stalls[i]
		if gap.mostlyIdle() && gap.resumed {
			gap.span = gap.waiting
		}
		r.longest = max(r.longest, gap.length())
	}

	r.stalling, r.failing = t.observeStalls(r.subject, r.stalls), t.observe(r.subject+" failed", incidental, r.failed)

	// A healthy server also cancels a read now and then.
	if active, _ := t.activeIn(r.failed, aftermath); active == nil && r.stalls == nil {
		r.failed = nil
	}
	return r
}
