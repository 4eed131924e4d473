package run

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/faults"
	"tornpage/sim/trace"
)

// moment is an event of the timeline of Explain.
type moment struct {
	event int64
	at    time.Duration
	text  string
	rank  int
}

// Ranks of moments. If a timeline has too little room, it keeps the lowest.
const (
	rankFault = iota
	rankCrash
	rankRecovery // a process starts, or a fault ends
)

// nextBoot is the event at which the next boot after an event opened, or that
// event.
func (m *Traced) nextBoot(event int64) int64 {
	next := event
	for _, b := range m.History.Boots {
		if b.OpenedAt > event && (next == event || b.OpenedAt < next) {
			next = b.OpenedAt
		}
	}
	return next
}

// timeline returns up to room lines in order of events: the latest faults and crashes before the failure.
func (m *Traced) timeline(v checkers.Verdict, room int) []string {
	until := v.Evidence.Event
	ops := m.OpsOf(v)
	for _, o := range ops {
		if until = max(until, o.Call); o.Return != checkers.Open {
			until = max(until, o.Return)
		}
	}
	if v.Check == "durable" && len(ops) == 1 {
		until = max(until, m.nextBoot(ops[0].Call)) // which lost what it had written
	}
	if v.Check == "progress" && m.Stall.At > 0 && m.FinalEvent > 0 {
		until = int64(m.FinalEvent) // the clients stalled before the final power cut
	}
	until = cmp.Or(until, math.MaxInt64)
	others := slices.DeleteFunc(slices.Concat(m.steps(), m.crashes()), func(x moment) bool { return x.event > until })
	slices.SortStableFunc(others, func(a, b moment) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.event, a.event))
	})
	// In a plan with many faults, half of the room stays for what the processes did.
	if steps := slices.IndexFunc(others, func(x moment) bool { return x.rank != rankFault }); len(others) > room && steps > (room+1)/2 {
		others = slices.Concat(others[:(room+1)/2], others[steps:], others[(room+1)/2:steps])
	}
	all := others[:min(len(others), room)]
	slices.SortStableFunc(all, func(a, b moment) int { return cmp.Compare(a.event, b.event) })
	var lines []string
	for _, e := range all {
		lines = append(lines, fmt.Sprintf("    %8d %12v  %s", e.event, e.at.Round(time.Microsecond), e.text))
	}
	return lines
}

// steps returns the start and end of each fault that took effect, except for crashes.
func (m *Traced) steps() (all []moment) {
	for _, s := range m.Record().Steps {
		if s.Hits == 0 || faults.Describe(s.Action).Crashes {
			continue
		}

		text := s.Action.String()
		if s.IsFault() {
			text = "fault: " + text
		}
		all = append(all, moment{s.Event, s.From, text, rankFault})
		if s.EndEvent != 0 {
			all = append(all, moment{s.EndEvent, s.To, "fault ends: " + s.Action.String(), rankRecovery})
		}
	}
	return all
}

// crashes returns the plan's crashes, the starts and ends of servers, and the final power cut as one moment.
func (m *Traced) crashes() (all []moment) {
	r := m.Record()
	for _, t := range r.Transitions(IsServer) {
		rank := rankCrash
		switch {
		case t.Step > 0 && faults.Describe(m.Plan.Steps[t.Step-1].Action).Crashes: // the outage of a zone has a moment of its own
			rank = rankFault
		case t.Cut != nil && (t.Cut.Final || len(t.Cut.Disks) == 0), !IsServer(t.Name):
			continue
		case t.Kind == trace.Boot && r.AfterFinalCrash(t.Event): // every server starts again then
			continue
		case t.Kind == trace.Boot:
			rank = rankRecovery
		}

		text, more := r.Describe(t, strings.TrimSpace)
		if v, ok := m.violation(); ok && t.Kind == trace.Panic {
			text = fmt.Sprintf("%s fails the check %q.", t.Name, v.Check)
		}
		if t.Repeats > 0 { // in front, because a long reason is truncated
			text, more = fmt.Sprintf("On %d consecutive starts, %s", t.Repeats+1, text), ""
		}
		all = append(all, moment{t.Event, t.At, strings.TrimSpace(text + " " + more), rank})
	}

	if cuts, text, more := r.FinalPowerCuts(); len(cuts) > 0 {
		all = append(all, moment{cuts[0].Event, cuts[0].At, text + " " + more, rankCrash})
	}
	return all
}
