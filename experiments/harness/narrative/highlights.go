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

// isEssential reports whether a statement tells of a loss, a failover, a stop, a slowdown, a torn page, a WAL gap or a stale read.
func (s Statement) isEssential() bool {
	return slices.Contains([]Kind{LostCommits, Failover, Slowdown, TornPages, LogGap, StaleReads}, s.Kind) || s.Numbers["stalls"] > 0
}

// The ranks of a highlight's lines. Where there is too little room, the lowest go first.
const (
	otherDetail = iota
	otherSentence
	essentialDetail
	furtherSentence // an essential one, of a kind that has an earlier one
	firstSentence
)

// topics name the kinds of essential sentences. The first ones are the last to go.
var topics = []topic{
	{LostCommits, "lost commits"}, {Stall, "commit stalls"}, {Failover, "failovers"}, {TornPages, "torn pages"},
	{UntestedSteps, "untested steps"}, {ServerEvents, "exits or full disks"}, {Slowdown, "slowdowns"},
	{ReadOutage, "read stalls"}, {StaleReads, "stale reads"}, {LogGap, "WAL gaps"},
}

type topic struct {
	kind Kind
	name string
}

// line is one line of a highlight.
type line struct {
	text        string
	rank, topic int
}

// Highlights returns the lines that a reader should see, in time order, each sentence after its time. They leave out
// what the chart shows, the errors that a failed check quotes, and what does not fit into so many lines.
// If that is essential, a last line names it.
// Nobody expects each step of a generated plan to meet the clients, so those that did not are left out too.
func (f *Findings) Highlights(room int, isGenerated bool) []string {
	all := slices.DeleteFunc(f.write().highlights, func(h highlight) bool { return isGenerated && h.Kind == UntestedSteps })
	byWeight := slices.Clone(all)
	slices.SortStableFunc(all, func(a, b highlight) int { return cmp.Compare(a.From, b.From) })

	width := 0
	for _, h := range all {
		width = max(width, len([]rune(formatTime(h.From))))
	}

	var lines []line
	for _, h := range all {
		first := slices.IndexFunc(byWeight, func(other highlight) bool { return other.Kind == h.Kind && other.isEssential })
		isFirst := first < 0 || byWeight[first].Text == h.Text
		for i, text := range strings.Split(h.Text, "\n") {
			at := ""
			if i == 0 {
				at = formatTime(h.From)
			}
			topic := slices.IndexFunc(topics, func(t topic) bool { return t.kind == h.Kind })
			lines = append(lines, line{fmt.Sprintf("%*s  %s", width, at, text), h.rankOf(i, text, isFirst), topic})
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
			if l.rank < lines[least].rank || l.rank == lines[least].rank && (l.rank < furtherSentence || l.topic >= lines[least].topic) {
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

func (h highlight) rankOf(line int, text string, isFirst bool) int {
	switch isEssential := h.isEssential || h.Kind == UntestedSteps; {
	case line == 0 && isEssential && isFirst:
		return firstSentence
	case line == 0 && isEssential, strings.HasPrefix(strings.TrimSpace(text), otherEpisode):
		return furtherSentence
	case line == 0:
		return otherSentence
	case h.Kind == ServerEvents && isEssential && isFirst: // why a server stopped matters more than another stall of reads
		return furtherSentence
	case h.isEssential && h.Kind != ReadOutage && h.Kind != StaleReads:
		return essentialDetail
	}
	return otherDetail
}
