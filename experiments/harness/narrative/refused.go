package narrative

import (
	"slices"
	"time"

	"tornpage/checkers"
)

// failed reports whether an operation did not succeed, for another reason than a conflict or its client's own rollback.
func (d *detector) failed(op *checkers.Op) bool {
	isExpected := d.abortedAsUsual(op) && !d.onReplica(op) && d.longestSilence(op).length() < d.Timeout
	return op.Outcome == checkers.Unknown || op.Outcome == checkers.Aborted && !isExpected
}

// abortedAsUsual reports whether an operation ended as it can on a healthy server, however long it took.
func (d *detector) abortedAsUsual(op *checkers.Op) bool {
	aborts := d.Log.expectedAborts[op.Worker]
	next, _ := slices.BinarySearch(aborts, op.Start+1)
	return next < len(aborts) && aborts[next] <= op.End
}

// refusedWrites are the writes to which a server answered with an error.
type refusedWrites struct {
	*Finding
	servers []string
	clients int
	reason  string // one error
}

func (d *detector) findRefusedWrites() *refusedWrites {
	var refused []*checkers.Op
	var servers []string
	var workers []int
	for _, op := range d.writes {
		times := d.Log.received[d.ClientName(op.Worker)]
		last, _ := slices.BinarySearch(times, max(op.Start+1, op.End-time.Millisecond/10))
		answered := last < len(times) && times[last] <= op.End
		crashed := func(o outage) bool { return o.Process == op.Host && o.overlaps(d.duration(op)) }
		if op.Outcome == checkers.Aborted && answered && (d.onReplica(op) || !d.abortedAsUsual(op)) && op.Host != "" && !slices.ContainsFunc(d.outages, crashed) {
			refused, servers, workers = append(refused, op), union(servers, []string{op.Host}), union(workers, []int{op.Worker})
		}
	}

	if refused == nil {
		return nil
	}
	return &refusedWrites{d.count("refused", d.durations(refused)), servers, len(workers), d.typicalError(refused)}
}

// typicalError returns one of the errors with which servers refused some operations, or "".
func (d *detector) typicalError(ops []*checkers.Op) string {
	var reasons []string
	for _, op := range ops {
		if reason := d.Log.refusals[refusal{op.Worker, op.End}]; reason != "" && op.Outcome == checkers.Aborted {
			reasons = append(reasons, reason)
		}
	}

	if reasons == nil {
		return ""
	}
	return reasons[len(reasons)/2]
}
