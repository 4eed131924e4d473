package narrative

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/internal/format"
)

// failed reports whether an operation did not succeed, for another reason than a conflict or its client's own rollback.
func (t *teller) failed(op *checkers.Op) bool {
	isExpected := t.abortedAsUsual(op) && !t.onReplica(op) && t.longestSilence(op).length() < t.Timeout
	return op.Outcome == checkers.Unknown || op.Outcome == checkers.Aborted && !isExpected
}

// abortedAsUsual reports whether an operation ended as it can on a healthy server, however long it took.
func (t *teller) abortedAsUsual(op *checkers.Op) bool {
	aborts := t.Log.expectedAborts[op.Worker]
	next, _ := slices.BinarySearch(aborts, op.Start+1)
	return next < len(aborts) && aborts[next] <= op.End
}

// refusedWrites states the writes to which a server answered with an error.
func (t *teller) refusedWrites() (Statement, bool) {
	var spans []span
	var servers, clients, reasons []string
	for _, op := range t.writes {
		times := t.Log.received[t.ClientName(op.Worker)]
		last, _ := slices.BinarySearch(times, max(op.Start+1, op.End-time.Millisecond/10))
		answered := last < len(times) && times[last] <= op.End
		crashed := func(o outage) bool { return o.Process == op.Host && o.overlaps(t.duration(op)) }
		if op.Outcome == checkers.Aborted && answered && (t.onReplica(op) || !t.abortedAsUsual(op)) && op.Host != "" && !slices.ContainsFunc(t.outages, crashed) {
			spans = append(spans, t.duration(op))
			servers, clients = union(servers, []string{op.Host}), union(clients, []string{t.ClientName(op.Worker)})
			if reason := t.Log.refusals[refusal{op.Worker, op.End}]; reason != "" {
				reasons = append(reasons, reason)
			}
		}
	}
	if spans == nil {
		return Statement{}, false
	}

	sort := incidental
	if len(spans) >= refusedWrites {
		sort = decisive
	}
	s := Statement{Kind: RefusedWrites, Numbers: Numbers{"refused": int64(len(spans))}}
	s.Text = fmt.Sprintf("%s of %s %s refused by %s %s", format.Plural(len(spans), t.noun), format.Plural(len(clients), "client"),
		wasOrWere(len(spans)), format.List(servers), t.locate(&s, t.observe("refused", sort, spans), spans))
	if reasons != nil {
		s.Text += nextLine + "a typical error: " + reasons[len(reasons)/2]
	}
	return s, true
}

// longestSilence returns the longest part of an operation in which its client received nothing.
// A transaction of many statements can take long although the server answers each at once.
func (t *teller) longestSilence(op *checkers.Op) (longest span) {
	whole, times := t.duration(op), t.Log.received[t.ClientName(op.Worker)]
	next, _ := slices.BinarySearch(times, whole.from)

	for ; next < len(times) && times[next] < whole.to; next++ {
		if times[next]-whole.from > longest.length() {
			longest = span{whole.from, times[next]}
		}
		whole.from = times[next]
	}
	if whole.length() >= longest.length() {
		return whole
	}
	return longest
}
