package narrative

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/internal/format"
)

func byLatency(a, b *checkers.Op) int { return cmp.Compare(a.End-a.Start, b.End-b.Start) }

// slowestCommit states the acknowledged write that its client waited for the longest.
func (t *teller) slowestCommit() (Statement, bool) {
	if len(t.commits) == 0 {
		return Statement{}, false
	}
	sorted := slices.SortedStableFunc(slices.Values(t.commits), byLatency)
	op := sorted[len(sorted)-1]
	slowest, median := t.duration(op), t.duration(sorted[len(sorted)/2]).length()

	subject := "commit"
	if t.noun == anyOperation {
		subject = "successful operation"
	}
	actions, during := t.faultsIn(slowest)
	text := fmt.Sprintf("The slowest %s took %s, starting at %s%s", subject, format.Duration(slowest.length()), formatTime(slowest.from), during)
	if isOutlier := slowest.length() >= stallLatencies*median; isOutlier {
		for _, clause := range t.unsaid(t.mechanisms(slowest)) {
			text += "; " + clause
		}
	}
	if len(sorted) > 1 {
		text += fmt.Sprintf("; the median of %s was %s", format.Plural(len(sorted), "acknowledged "+t.noun), format.Duration(median))
	}

	return Statement{Kind: SlowestCommit, Text: text, From: slowest.from, To: slowest.to, Faults: actions, Ops: []int64{op.ID}, Numbers: Numbers{
		"commits": int64(len(sorted)), "slowest_ns": int64(slowest.length()), "median_ns": int64(median),
	}}, true
}
