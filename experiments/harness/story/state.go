package story

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/experiments/harness/narrative"
	"tornpage/internal/format"
	"tornpage/sim/trace"
)

// maxChanges is how many changes of state a story keeps.
const maxChanges = 3000

// Groups of state.
const (
	ofProcess = "process"
	ofFaults  = "fault"
	ofLog     = "log"
	ofClient  = "client"
)

// changes are those of the machines' state until a little after the failure.
func (w *watch) changes(s *Story) {
	all := slices.Concat(w.processChanges(), w.faultChanges(), w.logChanges(), w.clientChanges())
	slices.SortStableFunc(all, func(a, b Change) int { return cmp.Compare(a.Event, b.Event) })
	last := map[string]Change{}
	all = slices.DeleteFunc(all, func(c Change) bool {
		key := c.Group + " " + c.Name
		was := last[key]
		last[key] = c
		return was.Value == c.Value && was.Bad == c.Bad
	})
	if n := len(all) - maxChanges; n > 0 {
		// Of what came first only the outcome counts.
		begin := map[string]Change{}
		for _, c := range all[:n] {
			begin[c.Group+" "+c.Name] = c
		}
		first := all[n].Event
		rest := slices.Clone(all[n:])
		all = nil
		for _, k := range sortedKeys(begin) {
			c := begin[k]
			c.Event = 1
			all = append(all, c)
		}
		all = append(all, rest...)
		s.Cut = append(s.Cut, fmt.Sprintf("Machine state is available from event %s.", format.Count(first)))
	}
	s.Changes = all
}

func (w *watch) processChanges() (all []Change) {
	set := func(l narrative.Transition, p, value string, bad bool) {
		all = append(all, Change{uint64(l.Event), ofProcess, p, value, bad})
	}
	for _, l := range w.lives {
		switch l.Kind {
		case trace.Boot:
			value := fmt.Sprintf("boot %d", l.Boot.Number)
			if slices.ContainsFunc(w.run.History.Boots, func(b checkers.Boot) bool { return b.Host == l.Name }) {
				value += ", starting" // it says when it serves
			}
			set(l, l.Name, value, false)
		case trace.PowerOff:
			for _, p := range w.first.Record().Processes {
				if w.world.MachineOf[p] == l.Name {
					set(l, p, "down: "+downReason(l), true)
				}
			}
		default:
			set(l, l.Name, "down: "+downReason(l), true)
		}
	}
	for _, b := range w.run.History.Boots {
		all = append(all, Change{uint64(b.OpenedAt), ofProcess, b.Host, fmt.Sprintf("boot %d, serving", b.Boot), false})
	}
	return slices.DeleteFunc(all, func(c Change) bool { return isClient(c.Name) && !w.killed(c.Name) })
}

// killed reports whether a client ever was.
func (w *watch) killed(client string) bool {
	return slices.ContainsFunc(w.lives, func(l narrative.Transition) bool {
		return l.Name == client && l.Kind != trace.Boot && l.Kind != trace.Exit
	})
}

func (w *watch) faultChanges() (all []Change) {
	for _, s := range w.lastingFaults() {
		name := fmt.Sprintf("step %d", s.Number)
		all = append(all, Change{uint64(s.Event), ofFaults, name, s.Action.String(), true})
		if s.EndEvent != 0 {
			all = append(all, Change{Event: uint64(s.EndEvent), Group: ofFaults, Name: name})
		}
	}
	return all
}

// logNames are positions in the log, for people.
var logNames = map[string]string{
	"append": "written", "durable": "reported flush LSN", "visible": "visible", "redo": "redo point",
}

func (w *watch) logChanges() (all []Change) {
	for _, p := range w.positions {
		if name := logNames[p.Name]; name != "" {
			all = append(all, Change{uint64(p.Event), ofLog, name, p.LSN.String(), false})
		}
	}
	high := page.LSN(0)
	ops := slices.Clone(w.first.History.Ops)
	slices.SortStableFunc(ops, func(a, b checkers.Op) int { return cmp.Compare(a.Return, b.Return) })
	for i := range ops {
		if o := &ops[i]; o.Outcome == checkers.Committed && o.Token > high && (o.Writes() || o.Kind == checkers.Other) {
			high = o.Token
			all = append(all, Change{uint64(o.Return), ofLog, "acknowledged", high.String(), false})
		}
	}
	return all
}

// clientChanges are what clients ask for, and what they believe of the keys that
// the verdict is about.
func (w *watch) clientChanges() (all []Change) {
	var keys []int64
	for _, o := range w.guilty {
		keys = append(keys, o.Keys...)
	}
	slices.Sort(keys)
	keys = slices.Compact(keys)
	const few = 6
	keys = keys[:min(len(keys), few)]
	for i := range w.first.History.Ops {
		o := &w.first.History.Ops[i]
		who := whoAsks(o)
		all = append(all, Change{uint64(o.Call), ofClient, who, w.asks(o), false})
		if o.Return == checkers.Open {
			continue
		}
		all = append(all, Change{Event: uint64(o.Return), Group: ofClient, Name: who})
		for n, k := range o.Keys {
			if !slices.Contains(keys, k) {
				continue
			}
			c := Change{Event: uint64(o.Return), Group: ofClient, Name: fmt.Sprintf("key %d", k)}
			switch {
			case o.Outcome == checkers.Committed && o.Writes() && (o.OK || o.Kind != checkers.CAS):
				c.Value = fmt.Sprintf("%s, according to %s", value(o.Values[n]), who)
			case o.Outcome == checkers.Committed && n < len(o.Results) && o.Reads():
				c.Value = fmt.Sprintf("%s, according to %s", value(o.Results[n]), who)
			case o.Writes() && o.Outcome != checkers.Committed && o.Outcome != checkers.Aborted:
				c.Value = fmt.Sprintf("possibly %s, written by %s", value(o.Values[n]), who)
			default:
				continue
			}
			all = append(all, c)
		}
	}
	return all
}
