package story

import (
	"cmp"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/faults"
	"tornpage/internal/format"
	"tornpage/sim/trace"
)

// What a diagram has room for.
const (
	maxClients = 4
	maxBars    = 48
)

// window is the part of a run that is drawn.
type window struct{ from, to uint64 }

func windowOf(told []Event) window {
	if len(told) == 0 {
		return window{}
	}
	return window{told[0].Event, told[len(told)-1].Event}
}

func (x window) has(from, to uint64) bool { return from <= x.to && (to == 0 || to >= x.from) }

// draw fills in the diagram.
func (w *watch) draw(s *Story, told []telling) {
	x := windowOf(s.Told)
	ops := w.drawn(x)
	w.lanes(s, ops)
	on := map[string]bool{}
	for _, l := range s.Lanes {
		on[l.Name] = true
	}
	left := 0
	for _, o := range ops {
		b := Bar{Lane: clientOf(o), Kind: "op", From: uint64(o.Call), Text: w.short(o), Ended: o.Outcome.String(), Named: slices.Contains(w.guilty, o)}
		if o.Return != checkers.Open {
			b.To = uint64(o.Return)
		}
		switch {
		case !on[b.Lane], len(s.Bars) >= maxBars && !b.Named:
			left++
		default:
			s.Bars = append(s.Bars, b)
		}
	}
	if left > 0 {
		s.Cut = append(s.Cut, format.Plural(left, "operation")+" in this interval are not shown.")
	}
	s.Bars = append(s.Bars, w.faultBars(x)...)
	s.Bars = append(s.Bars, w.downBars(x)...)
	for _, e := range w.traffic[:min(len(w.traffic), maxArrows)] {
		if a := arrowOf(e); on[a.From] && on[a.To] {
			s.Arrows = append(s.Arrows, a)
		}
	}
	if left := len(w.traffic) - maxArrows; left > 0 {
		s.Cut = append(s.Cut, format.Plural(left, "more message")+" and disk calls are not shown.")
	}
	s.Reached = w.reached(x)
	s.foldIdleLanes(told)
}

// foldIdleLanes moves the lanes of servers and disks on which nothing is drawn to Idle.
// Being down does not count: the final power cut alone would keep every lane.
func (s *Story) foldIdleLanes(told []telling) {
	active := map[string]bool{}
	for _, t := range told {
		for _, name := range append(t.lanes(), t.entry.Losses.Disks...) {
			active[name] = true
		}
	}
	for _, b := range s.Bars {
		if b.Kind != "down" {
			active[b.Lane] = true
		}
	}
	for _, a := range s.Arrows {
		active[a.From], active[a.To] = true, true
	}
	s.Lanes = slices.DeleteFunc(s.Lanes, func(l Lane) bool {
		idle := l.Kind != "client" && !active[l.Name] && (l.Kind == "disk" || !active[l.Machine])
		if idle {
			s.Idle = append(s.Idle, l.Name)
		}
		return idle
	})
}

// drawn are the operations of a window, those that the verdict names first, then
// those nearest to the failure.
func (w *watch) drawn(x window) []*checkers.Op {
	ops := slices.Clone(w.guilty)
	var others []*checkers.Op
	for i := range w.first.History.Ops {
		o := &w.first.History.Ops[i]
		to := uint64(0)
		if o.Return != checkers.Open {
			to = uint64(o.Return)
		}
		if x.has(uint64(o.Call), to) && !slices.Contains(ops, o) && o.Worker != 0 {
			others = append(others, o)
		}
	}
	near := func(o *checkers.Op) int64 {
		d := o.Call - int64(w.seen)
		if len(w.guilty) > 0 {
			d = o.Call - w.guilty[0].Call
		}
		return max(d, -d)
	}
	slices.SortStableFunc(others, func(a, b *checkers.Op) int { return cmp.Compare(near(a), near(b)) })
	return append(ops, others...)
}

// lanes are the clients whose operations are drawn, then the processes, then
// the disks.
func (w *watch) lanes(s *Story, ops []*checkers.Op) {
	clients := map[string]bool{}
	for _, e := range s.Told {
		if isClient(e.Lane) {
			clients[e.Lane] = true
		}
	}
	for _, o := range ops {
		if len(clients) < maxClients {
			clients[clientOf(o)] = true
		}
	}
	left := 0
	for _, p := range w.first.Record().Processes {
		switch {
		case !isClient(p):
		case clients[p]:
			s.Lanes = append(s.Lanes, Lane{Name: p, Kind: "client", Machine: w.world.MachineOf[p]})
		case p != auditor:
			left++
		}
	}
	if left > 0 {
		s.Cut = append(s.Cut, format.Plural(left, "more client")+" not involved in the failure: not shown.")
	}
	for _, p := range w.first.Record().Processes {
		if !isClient(p) {
			s.Lanes = append(s.Lanes, Lane{Name: p, Kind: "process", Machine: w.world.MachineOf[p]})
		}
	}
	for _, m := range w.world.Machines {
		for _, d := range w.world.Disks[m] {
			s.Lanes = append(s.Lanes, Lane{Name: m + "/" + d, Kind: "disk", Machine: m})
		}
	}
}

// faultBars are faults that last.
func (w *watch) faultBars(x window) (bars []Bar) {
	for _, s := range w.lastingFaults() {
		if x.has(uint64(s.Event), uint64(s.EndEvent)) {
			bars = append(bars, Bar{Lane: s.Lane(), Kind: "fault", From: uint64(s.Event), To: uint64(s.EndEvent), Text: s.Action.String()})
		}
	}
	return bars
}

// lastingFaults leaves out crashes, which show as the times for which processes are down.
func (w *watch) lastingFaults() []narrative.Step {
	return slices.DeleteFunc(w.first.Record().Faults(), func(s narrative.Step) bool {
		return !faults.Lasting(s.Action) || faults.Describe(s.Action).Sentence == nil
	})
}

// downBars are the times at which processes did not run.
func (w *watch) downBars(x window) (bars []Bar) {
	open := map[string]int{}
	for _, l := range w.lives {
		for _, p := range w.first.Record().Processes {
			if p != l.Name && w.world.MachineOf[p] != l.Name {
				continue
			}
			at, down := open[p]
			switch {
			case l.Kind == trace.Boot && down:
				bars[at].To = uint64(l.Event)
				delete(open, p)
			case l.Kind != trace.Boot && !down:
				open[p] = len(bars)
				bars = append(bars, Bar{Lane: p, Kind: "down", From: uint64(l.Event), Text: downReason(l)})
			}
		}
	}
	for _, l := range w.lives {
		if l.Kind == trace.Boot && l.Boot.OpenedAt != 0 {
			bars = append(bars, Bar{Lane: l.Name, Kind: "recovery", From: uint64(l.Event), To: uint64(l.Boot.OpenedAt), Text: "recovers"})
		}
	}
	return slices.DeleteFunc(bars, func(b Bar) bool { return !x.has(b.From, b.To) || isClient(b.Lane) && b.To == 0 })
}

// downReason says how a process came to its end.
func downReason(l narrative.Transition) string {
	switch l.Kind {
	case trace.PowerOff:
		return "no power"
	case trace.Kill:
		return "killed"
	case trace.Panic:
		return "panic"
	}
	if l.Repeats > 0 {
		return "refuses to start"
	}
	return "exited"
}

// reached are the durable point, by the writer's word, and the highest position
// that clients were told is committed.
func (w *watch) reached(x window) []Reach {
	var all []Reach
	for _, p := range w.positions {
		if p.Name == "durable" {
			all = append(all, Reach{uint64(p.Event), p.Name, uint64(p.LSN)})
		}
	}
	ops := w.first.History.Ops
	for i := range ops {
		if o := &ops[i]; o.Outcome == checkers.Committed && o.Token != 0 && (o.Writes() || o.Kind == checkers.Other) {
			all = append(all, Reach{uint64(o.Return), "acknowledged", uint64(o.Token)})
		}
	}
	slices.SortStableFunc(all, func(a, b Reach) int { return cmp.Compare(a.Event, b.Event) })
	var kept []Reach
	last := map[string]uint64{}
	before := map[string]int{} // in kept: the one before the window
	for _, r := range all {
		if r.LSN == last[r.What] || r.What == "acknowledged" && r.LSN < last[r.What] || r.Event > x.to {
			continue
		}
		last[r.What] = r.LSN
		if r.Event < x.from {
			r.Event = x.from
			if i, ok := before[r.What]; ok {
				kept[i] = r
				continue
			}
			before[r.What] = len(kept)
		}
		kept = append(kept, r)
	}
	return kept
}

// firstWriter returns the first server that opened the database for writing, or "".
func (w *watch) firstWriter() string {
	for _, b := range w.first.History.Boots {
		if !b.Follower {
			return b.Host
		}
	}
	return ""
}
