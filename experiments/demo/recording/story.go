package recording

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/engine/page"
	"tornpage/experiments"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/rerun"
	"tornpage/experiments/harness/story"
)

// Line is a sentence about a run, and where to look for what it says.
type Line struct {
	Kind   string        `json:"kind"` // of a statement; "commits" or "resumed"; or "headline", "cause", "note" or "event" of a failure
	Text   string        `json:"text"` // it may have line breaks
	At     time.Duration `json:"at"`
	Until  time.Duration `json:"until"`
	Server string        `json:"server"`
	Page   string        `json:"page"` // optional, as PageKey returns it
}

// PageKey names a page as "tornpage replay --page" takes it.
func PageKey(id page.ID) string {
	return strings.ReplaceAll(fmt.Sprintf("%v/%d", id.Rel, id.Block), " ", "")
}

// Tell fills Story with what "tornpage run" prints. Causes need reruns, which can take many times as long as the run.
func (r *Recording) Tell(sc experiments.Scenario, withCauses bool) {
	if withCauses {
		r.reruns = rerun.Attribute(context.Background(), sc.Harness(), r.measured, 1, func() {})
	}
	if !r.measured.Worst().Green() {
		r.tellFailure(sc, withCauses)
	}
	r.tellCommits()
	for _, s := range r.measured.Statements() {
		line := Line{Kind: string(s.Kind), Text: s.Text, At: s.From, Until: s.To, Server: r.serverOf(s.Server, s.From)}
		fault := slices.IndexFunc(r.Faults, func(f Fault) bool { return s.From <= f.From && f.From < s.To })
		if s.Kind == narrative.TornPages {
			r.pointAtTear(&line, nil)
		} else if fault >= 0 && (s.Kind == narrative.Stall || s.Kind == narrative.ReadOutage) {
			line.At = r.Faults[fault].From // a request may have been sent just before
		}
		r.Story = append(r.Story, line)
	}
	r.tellUndoneTears()
}

// tellUndoneTears explains why a page that the statements call not repaired is intact at the end.
func (r *Recording) tellUndoneTears() {
	for _, tear := range r.measured.Pages().Tears {
		if tear.Undone == 0 {
			continue
		}

		cut := "A power cut"
		if tear.Undone >= r.WorkloadEnd {
			cut = "The final power cut"
		}
		text := fmt.Sprintf("%s happened to undo the tear of page %d, because the torn write had never been synced. Nothing repaired it.", cut, tear.Block)
		r.Story = append(r.Story, Line{Kind: string(narrative.TornPages), Text: text, At: tear.Undone, Server: r.serverOf(tear.Machine, tear.At), Page: PageKey(tear.Page)})
	}
}

func (r *Recording) tellFailure(sc experiments.Scenario, withCauses bool) {
	s, err := story.Tell(sc.Harness(), r.measured.Plan, story.More{NoReruns: !withCauses, Reruns: r.reruns})
	if err != nil {
		r.Story = append(r.Story, Line{Kind: "headline", Text: r.measured.Worst().What, At: r.End})
		return
	}

	// The headline points at the last key event, and the cause at the first decisive one.
	var events []Line
	headline := Line{At: r.End}
	for _, e := range s.Told {
		headline = Line{Kind: "event", Text: strings.TrimSpace(e.Text + " " + e.More), At: e.At, Server: r.serverOf(e.Lane, e.At)}
		if id := s.Verdict.Evidence.Page; id != nil {
			headline.Page = PageKey(*id)
		}
		events = append(events, headline)
	}
	cause := headline
	if i := slices.IndexFunc(s.Told, func(e story.Event) bool { return e.Decisive }); i >= 0 {
		cause = events[i]
	}
	if id := s.Verdict.Evidence.Page; id != nil {
		r.pointAtTear(&cause, id)
	}

	add := func(line Line, kind, text string) {
		line.Kind, line.Text = kind, text
		r.Story = append(r.Story, line)
	}
	add(headline, "headline", s.Headline())
	if withCauses && s.Cause != "" {
		add(cause, "cause", "Cause: "+s.Cause)
	}
	for _, note := range s.Notes() {
		add(cause, "note", note)
	}
	r.Story = append(r.Story, events...)
}

// pointAtTear moves a line to the first tear of a page, or of any page if id is nil.
func (r *Recording) pointAtTear(line *Line, id *page.ID) {
	for _, tear := range r.measured.Pages().Tears {
		if tear.IsPage && (id == nil || tear.Page == *id) {
			line.At, line.Server, line.Page = tear.At, r.serverOf(tear.Machine, tear.At), PageKey(tear.Page)
			return
		}
	}
}

// serverOf returns the server with a name, or on a machine or a disk. Otherwise it returns the writer at a time.
func (r *Recording) serverOf(name string, at time.Duration) (server string) {
	name, _, _ = strings.Cut(name, "/")
	for _, n := range r.Nodes {
		if !n.Client && (name == n.Name || name == n.Machine) {
			return n.Name
		}
	}
	return r.Nodes[max(0, slices.IndexFunc(r.Nodes, func(n *Node) bool { return n.Writer.At(at) == 1 }))].Name
}
