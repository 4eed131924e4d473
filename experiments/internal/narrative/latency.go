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

	var slow []span
	usual := t.usualLatency(t.commits)
	for _, commit := range sorted {
		if took := t.duration(commit); took.length() >= stallLatencies*usual {
			slow = append(slow, took)
		}
	}

	s := Statement{Kind: SlowestCommit, From: slowest.from, To: slowest.to, Ops: []int64{op.ID}}
	during := t.explain(&s, t.observe("slow", incidental, slow), slowest)
	text := fmt.Sprintf("The slowest %s took %s, starting at %s%s", subject, format.Duration(slowest.length()), formatTime(slowest.from), during)
	if isOutlier := slowest.length() >= stallLatencies*median; isOutlier {
		for _, clause := range t.unsaid(t.mechanisms(slowest)) {
			text += nextLine + clause
		}
	}
	if len(sorted) > 1 {
		text += fmt.Sprintf(nextLine+"the median of %s was %s", format.Plural(len(sorted), "acknowledged "+t.noun), format.Duration(median))
	}

	s.Text, s.Numbers = text, Numbers{"commits": int64(len(sorted)), "slowest_ns": int64(slowest.length()), "median_ns": int64(median)}
	return s, true
}
