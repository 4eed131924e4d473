package run

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/internal/format"
	"tornpage/sim/trace"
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

	entries := slices.DeleteFunc(m.Record().Timeline(IsServer, nil), func(e narrative.Entry) bool {
		return e.Event > until || e.Kind == trace.Boot && (e.Boot.Number == 1 || !IsServer(e.Boot.Process) || m.Record().AfterFinalCrash(e.Event))
	})
	slices.SortStableFunc(entries, func(a, b narrative.Entry) int {
		return cmp.Or(cmp.Compare(b.Weight(), a.Weight()), cmp.Compare(b.Event, a.Event))
	})
	entries = entries[:min(len(entries), room)]
	slices.SortStableFunc(entries, func(a, b narrative.Entry) int { return cmp.Compare(a.Event, b.Event) })

	var lines []string
	for _, e := range entries {
		lines = append(lines, strings.TrimRight(fmt.Sprintf("   %7d %8s  %s %s", e.Event, format.Duration(e.At), e.Text, e.More), " "))
	}
	return lines
}
