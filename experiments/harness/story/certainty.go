package story

import (
	"fmt"
	"html/template"
	"slices"
	"strings"

	"tornpage/experiments/harness/shrink"
	"tornpage/internal/format"
)

// Jump completes the sentence "The chance of the failure ...", or returns "" if it was not measured.
func (s *Story) Jump() string {
	c := s.Chance
	if c == nil || len(c.Points) == 0 {
		return ""
	}
	if !c.Jumps() {
		return fmt.Sprintf("is high from the start: %d of %d reruns fail with another schedule and only the final crash",
			c.Points[0].Failed, c.Forks)
	}

	where := fmt.Sprintf("at event %d", c.After.Event)
	if first := c.Before.Event + 1; first < c.After.Event {
		where = fmt.Sprintf("in events %d to %d", first, c.After.Event)
	}
	return fmt.Sprintf("jumps %s: %d of %d reruns fail if they branch off before that, and %d of %d afterwards",
		where, c.Before.Failed, c.Forks, c.After.Failed, c.Forks)
}

// openingEvent returns the event that the timeline shows first: the last key event within
// the jump, or else its end. It returns 0 if there is no jump.
func (s *Story) openingEvent() uint64 {
	if !s.Chance.Jumps() {
		return 0
	}

	event := s.Chance.After.Event
	for _, e := range s.Told {
		if s.Chance.Before.Event < e.Event && e.Event <= s.Chance.After.Event {
			event = e.Event
		}
	}
	return event
}

// chanceChart draws the share of failed forks over the events of the run. Each point links to its event.
func chanceChart(s *Story) template.HTML {
	const left, width, top, height = 46.0, 420.0, 12.0, 110.0
	c := s.Chance
	end := max(1, c.LastEvent(s.Events))
	points := c.Points
	if i := slices.IndexFunc(points, func(p shrink.ChancePoint) bool { return p.Event >= end }); i >= 0 {
		points, end = points[:i+1], points[i].Event
	}

	x := func(event uint64) float64 { return left + width*float64(event)/float64(end) }
	y := func(p shrink.ChancePoint) float64 { return top + height*(1-float64(p.Failed)/float64(max(1, c.Forks))) }

	var b strings.Builder
	b.WriteString(`<svg id="chance" viewBox="0 0 480 148" role="group" aria-label="Share of reruns that fail, by event">`)
	if c.Jumps() {
		from, to := x(c.Before.Event)-3, x(c.After.Event)+3
		fmt.Fprintf(&b, `<rect x="%.1f" y="%g" width="%.1f" height="%g"/>`, from, top, to-from, height)
	}

	for percent := 0.0; percent <= 100; percent += 50 {
		level := top + height*(1-percent/100)
		fmt.Fprintf(&b, `<path d="M%g %gh%g"/>`, left, level, width)
		fmt.Fprintf(&b, `<text x="%g" y="%g" text-anchor="end">%g%%</text>`, left-8, level+4, percent)
	}
	fmt.Fprintf(&b, `<text x="%g" y="142">start</text>`, left)
	fmt.Fprintf(&b, `<text x="%g" y="142" text-anchor="end">event %s</text>`, left+width, format.Count(end))

	b.WriteString(`<polyline points="`)
	for _, p := range points {
		fmt.Fprintf(&b, "%.1f,%.1f ", x(p.Event), y(p))
	}
	b.WriteString(`"/>`)

	for _, p := range points {
		fmt.Fprintf(&b, `<a href="#event=%d"><title>After event %[1]d, %d of %d reruns fail</title>`, p.Event, p.Failed, c.Forks)
		fmt.Fprintf(&b, `<circle cx="%.1f" cy="%.1f" r="3.5"/></a>`, x(p.Event), y(p))
	}
	return template.HTML(b.String() + "</svg>")
}
