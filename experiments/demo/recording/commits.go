package recording

import (
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/harness/narrative"
	"tornpage/internal/format"
)

// tellCommits says what the faults did to commits, which is the first question about any fault.
func (r *Recording) tellCommits() {
	if len(r.Faults) == 0 || len(r.Commits) == 0 || r.Faults[0].From >= r.WorkloadEnd {
		return
	}
	begin, end := r.Faults[0].From, time.Duration(0)
	for _, f := range r.Faults {
		end = max(end, min(f.To, r.WorkloadEnd))
	}

	// Find the longest time without a commit that the faults overlap, and the longest other one.
	var from, to, usual time.Duration
	previous := min(begin, r.Commits[0].At)
	for _, c := range append(slices.Clip(r.Commits), Sample{At: max(end, r.Commits[len(r.Commits)-1].At)}) {
		if c.At < begin || previous > end {
			usual = max(usual, c.At-previous)
		} else if start := max(previous, begin); c.At-start > to-from {
			from, to = start, c.At
		}
		previous = c.At
	}

	const noticeable = 50 * time.Millisecond
	line := Line{Kind: "commits", At: from, Until: to, Server: r.serverOf("", from)}
	if to-from < max(noticeable, 2*usual) {
		line.At, line.Until = begin, end
		line.Text = fmt.Sprintf("Commits continued: the longest pause was %s.", format.Duration(to-from))
	} else if r.Commits.Next(to) == Never {
		line.Text = fmt.Sprintf("Commits stopped at %s, and did not resume.%s", format.Duration(from), r.describeWait(from, to))
	} else {
		line.Text = fmt.Sprintf("Commits paused for %s.%s", format.Duration(to-from), r.describeWait(from, to))
		r.Story = append(r.Story, Line{Kind: "resumed", Text: "Commits resumed at " + format.Duration(to) + ".", At: to, Server: line.Server})
	}

	if reaction := r.lastReaction(line.At, line.Until); reaction != "" {
		line.Text += "\n" + reaction
	}
	r.Story = append(r.Story, line)
}

// describeWait says how many copies a WAL record that waited through most of a pause was short of, or returns "".
func (r *Recording) describeWait(from, to time.Duration) string {
	middle := (from + to) / 2
	required := 0 // by the latest commit, since clients may be stuck before they log their own
	for i, record := range r.Records {
		if record.Commit && record.Appended < middle {
			required = record.Required
		}

		isWaiting := record.Appended < middle && middle < record.Discarded && r.Durable.At(middle) <= int64(i)
		if !isWaiting || required < 2 || r.Node(r.serverOf("", middle)).Up.Next(record.Appended) <= middle {
			continue
		}

		holders := slices.DeleteFunc(slices.Clone(r.Nodes), func(n *Node) bool { return !r.Stored(n.Name, middle)[i] })
		if len(holders) < required {
			return fmt.Sprintf(" A commit needs %d copies, and had only %d.", required, len(holders))
		}
	}
	return ""
}

// lastReaction returns a sentence about the last thing that a server did on its own in a period, or "".
func (r *Recording) lastReaction(from, to time.Duration) (text string) {
	var latest time.Duration
	for id, visits := range r.marks {
		meaning, during := r.measured.Record().Marks[id.mark], visits.Between(from, to)
		isAction := meaning.Event == narrative.Acted || meaning.Event == narrative.Discarded
		if !isAction || len(during) == 0 {
			continue
		}

		at := during[len(during)-1].At
		sentence := fmt.Sprintf("At %s, %s %s.", format.Duration(at), id.node, meaning.Source)
		if at > latest || at == latest && sentence > text { // the order of a map must not decide
			latest, text = at, sentence
		}
	}
	return text
}
