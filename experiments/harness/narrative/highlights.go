package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/internal/format"
)

// highlight is a statement that a reader should see without asking for all.
type highlight struct {
	Statement
	isEssential bool // its first line appears even if there is no room
}

// isEssential reports whether a statement tells of a loss, a failover, a stop, a slowdown, a torn page, a WAL gap, a stale read or an untested step.
func (s Statement) isEssential() bool {
	return slices.Contains([]Kind{LostCommits, Failover, Slowdown, TornPages, LogGap, StaleReads, UntestedSteps}, s.Kind) || s.Numbers["stalls"] > 0
}

// topics are the kinds of highlight with their names. Where there is too little room, the first ones are the last to go.
var topics = []topic{
	{LostCommits, "lost commits"}, {Stall, "commit stalls"}, {Failover, "failovers"}, {TornPages, "torn pages"},
	{UntestedSteps, "untested steps"}, {ServerEvents, "server events"}, {Slowdown, "slowdowns"}, {RefusedWrites, "refused writes"},
	{ReadOutage, "read outages"}, {StaleReads, "stale reads"}, {LogGap, "WAL gaps"}, {Anomalies, "anomalies"}, {UnknownWrites, "unknown outcomes"},
}

type topic struct {
	kind Kind
	name string
}

// line is one line of a highlight. Where there is too little room, the lowest rank goes first.
type line struct {
	text        string
	rank, topic int
}

// The ranks.
const (
	otherDetail = iota
	otherSentence
	essentialDetail
	firstError      // of the first essential server event
	furtherSentence // an essential one, of a kind that has an earlier one
	firstSentence
)

// Highlights returns the lines that a reader should see, in time order, each sentence after its time. It leaves out the statements
// that skips selects, and what does not fit into so many lines. If that is essential, a last line names it.
func (f *Findings) Highlights(room int, skips func(Statement) bool) []string {
	all := slices.DeleteFunc(f.write().highlights, func(h highlight) bool { return skips(h.Statement) })
	firstOfKind, width := map[Kind]string{}, 0
	for _, h := range all {
		if width = max(width, len([]rune(formatTime(h.From)))); h.isEssential && firstOfKind[h.Kind] == "" {
			firstOfKind[h.Kind] = h.Text
		}
	}
	slices.SortStableFunc(all, func(a, b highlight) int { return cmp.Compare(a.From, b.From) })

	var lines []line
	for _, h := range all {
		at, rank, detailRank := formatTime(h.From), otherSentence, otherDetail
		if firstOfKind[h.Kind] == h.Text {
			rank = firstSentence
		} else if h.isEssential {
			rank = furtherSentence
		}
		if h.Kind == ServerEvents && rank == firstSentence {
			detailRank = firstError
		} else if h.isEssential && h.Kind != ReadOutage && h.Kind != StaleReads {
			detailRank = essentialDetail
		}

		topic := slices.IndexFunc(topics, func(t topic) bool { return t.kind == h.Kind })
		for text := range strings.SplitSeq(h.Text, "\n") {
			lines = append(lines, line{fmt.Sprintf("%*s  %s", width, at, text), rank, topic})
			at, rank = "", detailRank
		}
	}
	return fit(lines, room)
}

// fit removes the lines that matter least until the others take at most so many, or only name what is missing.
func fit(lines []line, room int) (texts []string) {
	var missing []string
	for len(lines) > 0 && len(lines)+min(len(missing), 1) > room {
		least := 0
		for i, l := range lines {
			if l.rank < lines[least].rank || l.rank == lines[least].rank && l.topic >= lines[least].topic {
				least = i
			}
		}

		if lines[least].rank >= furtherSentence {
			missing = union([]string{topics[lines[least].topic].name}, missing)
		}
		lines = slices.Delete(lines, least, least+1)
	}

	for _, l := range lines {
		texts = append(texts, l.text)
	}
	if missing != nil {
		texts = append(texts, "Add -v for the "+format.List(missing)+" that do not fit here")
	}
	return texts
}
