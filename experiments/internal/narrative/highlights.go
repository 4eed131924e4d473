package narrative

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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
	essentialSentence
)

// Highlights returns the lines that a reader should see, in time order, each sentence after its time. They leave out
// what the chart shows, the errors that a failed check quotes, and what does not fit into so many lines.
// Nobody expects each step of a generated plan to meet the clients, so those that did not are left out too.
func (f *Findings) Highlights(room int, isGenerated bool) []string {
	all := slices.DeleteFunc(f.write().highlights, func(h highlight) bool { return isGenerated && h.Kind == UntestedSteps })
	slices.SortStableFunc(all, func(a, b highlight) int { return cmp.Compare(a.From, b.From) })

	width := 0
	for _, h := range all {
		width = max(width, len([]rune(formatTime(h.From))))
	}

	var lines []string
	var ranks []int
	for _, h := range all {
		for i, text := range strings.Split(h.Text, "\n") {
			at := ""
			if i == 0 {
				at = formatTime(h.From)
			}
			lines, ranks = append(lines, fmt.Sprintf("%*s  %s", width, at, text)), append(ranks, h.rankOf(i, text))
		}
	}

	for rank := otherDetail; rank < essentialSentence; rank++ {
		for i := len(lines) - 1; i >= 0 && len(lines) > room; i-- {
			if ranks[i] == rank {
				lines, ranks = slices.Delete(lines, i, i+1), slices.Delete(ranks, i, i+1)
			}
		}
	}
	return lines
}

func (h highlight) rankOf(line int, text string) int {
	switch {
	case line == 0 && (h.isEssential || h.Kind == UntestedSteps), strings.HasPrefix(strings.TrimSpace(text), otherEpisode):
		return essentialSentence
	case line == 0:
		return otherSentence
	case h.isEssential && h.Kind != ReadOutage && h.Kind != StaleReads:
		return essentialDetail
	}
	return otherDetail
}
