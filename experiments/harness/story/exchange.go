package story

import (
	"cmp"
	"html/template"
	"slices"
	"sort"
	"strings"

	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
	"tornpage/sim/trace"
)

// Exchange is the messages between servers around the decisive event.
type Exchange struct {
	Event   uint64   `json:"event"`
	Rule    string   `json:"rule,omitempty"`   // the design's check that broke at Event, if any
	Server  string   `json:"server,omitempty"` // that last sent or received before that; all arrows are its own
	State   []string `json:"state,omitempty"`  // the protocol state at Event
	Arrows  []Arrow  `json:"arrows"`
	Omitted int      `json:"omitted,omitempty"` // messages between the first and the last arrow
}

// An Exchange has up to so many messages before its event, and after it.
const messagesBefore, messagesAfter = 26, 4

// firstBreach returns the first rule of the design that broke and its event, or else the event at which the failure showed.
func (w *watch) firstBreach() (rule string, event uint64) {
	event = w.seen
	for _, v := range w.first.Verdicts {
		at := uint64(v.Evidence.Event)
		if !v.Green() && run.LookUpCheck(v.Check).Class == run.DesignRule && at != 0 && at <= event {
			rule, event = v.Check, at
		}
	}
	return rule, event
}

// keepMessage keeps the latest boots and messages of servers, until shortly after the first breach.
func (w *watch) keepMessage(e narrative.Event) {
	const most, eventsAfter = 50_000, 600
	isMessage := e.Kind == trace.Send || e.Kind == trace.Deliver
	if !isMessage && e.Kind != trace.Boot || isClient(e.Process) || isClient(e.Peer) || w.first.Record().Describe == nil {
		return
	}

	if _, breach := w.firstBreach(); e.N <= breach+eventsAfter {
		w.messages = append(w.messages[max(0, len(w.messages)-most):], e)
	}
}

// exchange selects the messages around the first broken rule, or else around the story's decisive event. It may return nil.
func (w *watch) exchange(s *Story) *Exchange {
	x := &Exchange{}
	if x.Rule, x.Event = w.firstBreach(); x.Rule == "" {
		x.Event = s.DecisiveEvent()
	}

	past := w.messages[:sort.Search(len(w.messages), func(i int) bool { return w.messages[i].N > x.Event })]
	if x.State = narrative.ProtocolState(past); x.Rule != "" && len(past) > 0 {
		x.Server = past[len(past)-1].Process
	}

	var arrows []Arrow
	for _, e := range w.messages {
		if e.Kind == trace.Send && (x.Server == "" || x.Server == e.Process || x.Server == e.Peer) {
			arrows = append(arrows, arrowOf(e))
		}
	}

	split := sort.Search(len(arrows), func(i int) bool { return arrows[i].Sent >= x.Event })
	earlier := slices.Clone(arrows[:split])
	slices.Reverse(earlier)

	x.Arrows = slices.Concat(nearest(earlier, messagesBefore), nearest(arrows[split:], messagesAfter))
	if len(x.Arrows) == 0 {
		return nil
	}
	slices.SortFunc(x.Arrows, func(a, b Arrow) int { return cmp.Compare(a.Sent, b.Sent) })

	first, last := slices.Index(arrows, x.Arrows[0]), slices.Index(arrows, x.Arrows[len(x.Arrows)-1])
	x.Omitted = last - first + 1 - len(x.Arrows)
	return x
}

// nearest returns up to count of the first messages. It takes one of each type
// on each link, because heartbeats and retries would otherwise fill the diagram.
func nearest(messages []Arrow, count int) (chosen []Arrow) {
	const reach = 300
	for _, a := range messages[:min(len(messages), reach)] {
		repeats := func(b Arrow) bool { return a.From == b.From && a.To == b.To && a.kind() == b.kind() }
		if len(chosen) < count && !slices.ContainsFunc(chosen, repeats) {
			chosen = append(chosen, a)
		}
	}
	return chosen
}

// kind returns the type of a message.
func (a Arrow) kind() string {
	word, _, _ := strings.Cut(a.Text, " ")
	return strings.TrimRight(word, ",;")
}

// drawExchange draws the sequence diagram of a story's Exchange, with the lanes and arrows of its timeline.
func drawExchange(s *Story) template.HTML {
	x := s.Exchange
	part := &Story{Arrows: x.Arrows}
	first, last := min(x.Event, x.Arrows[0].Sent), x.Event
	var servers []string
	for _, a := range x.Arrows {
		servers, last = append(servers, a.From, a.To), max(last, a.Sent, a.Came)
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(servers))) {
		part.Lanes = append(part.Lanes, Lane{Name: name, Kind: "process"})
	}

	const spacing, labelHeight = 22, 90
	part.Told = []Event{{Event: first}, {Event: x.Event}, {Event: last}}
	d := newDiagram(part, spacing)
	names := d.names()

	d.b.Reset()
	d.add(`<svg id="exchange" width="%d" height="%d" role="img" aria-label="Sequence diagram of the messages in the list">`, d.width, d.foot+labelHeight)
	d.bands()
	d.add(`<line class="dead" x1="%[1]d" x2="%[1]d" y1="24" y2="%[2]d"/><text x="%[1]d" y="16">event %[3]s</text>`,
		d.of(x.Event), d.foot, format.Count(x.Event))
	for i, a := range x.Arrows {
		d.add(`<line class="guide" x1="%[1]d" x2="%[1]d" y1="%[2]d" y2="%[3]d"/>`, d.of(a.Sent), d.lanes[a.From], d.foot)
		d.add(`<text transform="translate(%d %d) rotate(50)">%d %s</text>`, d.of(a.Sent)-3, d.foot+10, i+1, a.kind())
		d.arrow(a)
	}
	d.add(`</svg>`)
	return names + `<div class="scroll" tabindex="0" role="region" aria-label="Sequence diagram">` + template.HTML(d.b.String()) + `</div>`
}
