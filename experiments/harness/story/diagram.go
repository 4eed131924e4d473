package story

import (
	"fmt"
	"html"
	"html/template"
	"slices"
	"strings"

	"tornpage/internal/format"
)

// Sizes of the diagram, in pixels of a page that does not scale it.
const (
	headHeight  = 44 // the numbers of the events, and their times
	laneHeight  = 34
	reachHeight = 96
	bestWidth   = 660 // what fits beside the list without scrolling
	margin      = 22
	ending      = 70 // what came after the last event, and names of lines
	letter      = 6  // width of one, at most
)

// diagram is a Story's space-time diagram. Time goes from left to right by
// events: what happens at once in time may take much room, and a long wait none.
type diagram struct {
	*Story
	b     strings.Builder
	at    []uint64 // events with a place of their own
	x     []int
	lanes map[string]int // the middle of each
	width int
	foot  int // the lower end of the lanes

	spacing int // the least distance between the starts of two arrows
}

func newDiagram(s *Story, spacing int) *diagram {
	d := &diagram{Story: s, spacing: spacing, lanes: map[string]int{}, foot: headHeight + len(s.Lanes)*laneHeight}
	for i, l := range s.Lanes {
		d.lanes[l.Name] = headHeight + i*laneHeight + laneHeight/2
	}
	d.place()
	return d
}

// place gives events their places. Operations that the verdict does not name
// have room for their text only if all fit without scrolling.
func (d *diagram) place() {
	if d.arrange(true); d.width > bestWidth {
		d.arrange(false)
	}
}

// arrange puts each event so far from those before that what is written between
// them fits.
func (d *diagram) arrange(all bool) {
	d.at, d.x = nil, nil
	room := map[[2]uint64]int{} // between two events
	need := func(from, to uint64, n int) {
		if to > from {
			room[[2]uint64{from, to}] = max(room[[2]uint64{from, to}], n)
		}
		d.at = append(d.at, from, to)
	}
	first, last := d.Told[0].Event, d.Told[len(d.Told)-1].Event
	for i, e := range d.Told {
		need(e.Event, e.Event, 0)
		if i > 0 {
			need(d.Told[i-1].Event, e.Event, 46)
		}
	}
	for _, b := range d.Bars {
		if b.Kind == "op" && (b.Named || all) {
			from, to := max(b.From, first), min(b.To, last)
			if b.To == 0 {
				to = last
			}
			if from < to {
				need(from, to, letter*len([]rune(b.Text))+10)
			}
		}
	}
	for i, a := range d.Arrows {
		need(a.Sent, max(a.Sent, a.Came), 12)
		need(d.Arrows[max(i-1, 0)].Sent, a.Sent, d.spacing)
	}
	slices.Sort(d.at)
	d.at = slices.Compact(d.at)
	d.at = slices.DeleteFunc(d.at, func(e uint64) bool { return e < first || e > last })
	for i, e := range d.at {
		x := 0
		if i > 0 {
			x = d.x[i-1] + 8
		}
		for j, before := range d.at[:i] {
			x = max(x, d.x[j]+room[[2]uint64{before, e}])
		}
		d.x = append(d.x, x)
	}
	wide := max(d.x[len(d.x)-1], 1)
	d.width = max(wide+margin+ending, bestWidth)
	for i := range d.x {
		d.x[i] = margin + d.x[i]*(d.width-margin-ending)/wide
	}
}

// of is where an event lies.
func (d *diagram) of(event uint64) int {
	i, found := slices.BinarySearch(d.at, event)
	switch {
	case found:
		return d.x[i]
	case i == 0:
		return margin / 2
	case i == len(d.at):
		return d.width
	}
	a, b := d.at[i-1], d.at[i]
	return d.x[i-1] + int(uint64(d.x[i]-d.x[i-1])*(event-a)/(b-a))
}

func (d *diagram) add(format string, args ...any) {
	for i, a := range args {
		if text, ok := a.(string); ok {
			args[i] = html.EscapeString(text)
		}
	}
	fmt.Fprintf(&d.b, format+"\n", args...)
}

// names is the picture of the lanes' names, which stays where it is while the
// other one scrolls.
func (d *diagram) names() template.HTML {
	const width = 96
	d.b.Reset()
	d.add(`<svg class="names" width="%d" height="%d" aria-hidden="true">`, width, d.height())
	for _, l := range d.Lanes {
		name := l.Name
		switch {
		case l.Kind == "disk":
			_, disk, _ := strings.Cut(name, "/")
			sameName := func(other string) bool { return other != l.Name && strings.HasSuffix(other, "/"+disk) }
			if !slices.ContainsFunc(d.Lanes, func(o Lane) bool { return sameName(o.Name) }) && !slices.ContainsFunc(d.Idle, sameName) {
				name = strings.TrimPrefix(disk+" disk", "disk ")
			}
		case l.Name == auditor:
			name = "final check"
		case l.Kind == "client":
			name = "client " + strings.TrimPrefix(name, "c")
		}
		d.add(`<text x="%d" y="%d" class="lane-%s">%s</text>`, width-8, d.lanes[l.Name]+4, l.Kind, name)
	}
	if len(d.Reached) > 0 {
		d.add(`<text x="%d" y="%d" class="lane-log">log</text>`, width-8, d.foot+reachHeight/2)
	}
	d.add(`</svg>`)
	return template.HTML(d.b.String())
}

func (d *diagram) height() int {
	if len(d.Reached) == 0 {
		return d.foot + 8
	}
	return d.foot + reachHeight
}

// picture is the diagram.
func (d *diagram) picture() template.HTML {
	d.b.Reset()
	d.add(`<svg id="strip" width="%d" height="%d" role="img" aria-label="Space-time diagram; the numbered events are those of the list">`, d.width, d.height())
	d.bands()
	d.add(`<rect id="cursor" x="-20" y="0" width="10" height="%d"/>`, d.height())
	for _, e := range d.Told {
		d.add(`<line class="guide" x1="%[1]d" x2="%[1]d" y1="24" y2="%[2]d"/>`, d.of(e.Event), d.height()-2)
	}
	for _, kind := range []string{"down", "recovery", "fault", "op"} {
		for _, b := range d.Bars {
			if b.Kind == kind {
				d.bar(b)
			}
		}
	}
	for _, a := range d.Arrows {
		d.arrow(a)
	}
	d.reach()
	for i, e := range d.Told {
		d.number(i+1, e)
	}
	d.add(`</svg>`)
	return template.HTML(d.b.String())
}

// bands draws the empty lanes.
func (d *diagram) bands() {
	for i, l := range d.Lanes {
		if i%2 == 0 {
			d.add(`<rect class="band" x="0" y="%d" width="%d" height="%d"/>`, headHeight+i*laneHeight, d.width, laneHeight)
		}
		d.add(`<line class="life" x1="0" x2="%d" y1="%[2]d" y2="%[2]d"/>`, d.width, d.lanes[l.Name])
	}
}

// bar draws what lasts.
func (d *diagram) bar(b Bar) {
	y, ok := d.lanes[b.Lane]
	if !ok {
		return
	}
	from, to := d.of(b.From), d.width
	if b.To != 0 {
		to = d.of(b.To)
	}
	wide, high, class := max(to-from, 3), 20, b.Kind
	switch {
	case b.Kind == "down" || b.Kind == "recovery":
		high = laneHeight
	case b.Kind == "op":
		class += " " + b.Ended
		if b.Named {
			class += " named"
		}
	}
	d.add(`<g class="%s"><title>%s</title><rect x="%d" y="%d" width="%d" height="%d" rx="3"/>`, class, b.Text+", "+b.span(), from, y-high/2, wide, high)
	text, room := []rune(b.Text), (wide-6)/letter
	if len(text) > room && b.Kind == "fault" && room > 3 {
		text = append(text[:room-2], '.', '.')
	}
	if len(text) <= room {
		d.add(`<text x="%d" y="%d">%s</text>`, from+5, y+4, string(text))
	}
	d.add(`</g>`)
}

func (b Bar) span() string {
	if b.To == 0 {
		return "from event " + format.Count(b.From) + " on"
	}
	text := "events " + format.Count(b.From) + " to " + format.Count(b.To)
	if b.Ended != "" {
		text += ": " + b.Ended
	}
	return text
}

// arrow draws a message, or a call of a disk.
func (d *diagram) arrow(a Arrow) {
	y1, ok1 := d.lanes[a.From]
	y2, ok2 := d.lanes[a.To]
	if !ok1 || !ok2 {
		return
	}
	class, came := "arrow", a.Came
	if a.Lie {
		class += " lie"
	}
	if came == 0 {
		class += " lost"
		came = a.Sent
	}
	x1, x2, down := d.of(a.Sent), d.of(came), 1
	if y2 < y1 {
		down = -1
	}
	y1, y2 = y1+down*edge(a.From), y2-down*edge(a.To)
	text := a.Text
	if a.Lie {
		text += ": not persisted"
	}
	d.add(`<g class="%s"><title>%s</title><line x1="%d" y1="%d" x2="%d" y2="%d"/>`, class, strings.TrimSpace(a.From+" to "+a.To+" "+text), x1, y1, x2, y2-5*down)
	d.add(`<path d="M%d %dl-4 %dh8z"/></g>`, x2, y2, -6*down)
}

// edge is how far from the middle of a lane an arrow ends: outside of a client's
// operation.
func edge(lane string) int {
	if isClient(lane) {
		return 11
	}
	return 3
}

// number draws one of the story's events: its number at the top, in the shape of
// its kind, and a dot where it happens.
func (d *diagram) number(n int, e Event) {
	x := d.of(e.Event)
	d.add(`<a href="#event=%d" tabindex="-1" class="told k-%s"><title>%s</title>`, e.Event, string(e.Kind), e.Text)
	for _, l := range d.Lanes {
		if slices.Contains(e.lanes(), l.Name) {
			d.add(`<circle class="spot" cx="%d" cy="%d" r="4"/>`, x, d.lanes[l.Name])
		}
		if slices.Contains(e.lanes(), l.Machine) { // all of a machine
			d.add(`<path class="dead" d="M%d %dl12 12m0-12l-12 12"/>`, x-6, d.lanes[l.Name]-6)
		}
	}
	d.add(`<g transform="translate(%d 12)">%s<text y="4">%d</text></g></a>`, x, shape(e.Kind), n)
	d.add(`<text class="time" x="%d" y="36">%s</text>`, x, briefTime(e.At))
}

// shape is the outline behind an event's number, around 0, 0.
func shape(k Kind) template.HTML {
	path := "M-10 0a10 10 0 1 0 20 0a10 10 0 1 0-20 0z" // a circle: clients
	switch k {
	case Fault:
		path = "M0-12L12 0L0 12L-12 0z"
	case Crash, Refuse:
		path = "M-10-10h20v20h-20z"
	case Boot:
		path = "M0-12L11-3V10H-11V-3z"
	case Wrong:
		path = "M-5-11h10l6 6v10l-6 6h-10l-6-6v-10z"
	}
	return template.HTML(`<path d="` + path + `"/>`)
}
