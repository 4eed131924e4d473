package narrative

import (
	"cmp"
	"slices"

	"tornpage/checkers"
	"tornpage/faults"
)

// Handover is a failover: one server has taken over from another.
type Handover struct {
	From string
	To   string // "" in a system without a single writer
	// Event is when To opened, or when the other servers acknowledged their first write.
	Event int64

	oldOpenedAt int64 // when From had opened as the writer
	outage      span  // without a single writer: from the crash of From to Event
}

// Failovers returns the changes of the writer, in order. Without a single writer, a failover is the outage of a
// server with peers in its role, during which a write began and was acknowledged.
func (r *Record) Failovers() (all []Handover) {
	if r.FirstWriter != "" {
		writers := r.writerBoots()
		for i, next := range writers[1:] {
			if old := writers[i]; old.Host != next.Host {
				all = append(all, Handover{From: old.Host, To: next.Host, Event: next.OpenedAt, oldOpenedAt: old.OpenedAt})
			}
		}
		return all
	}

	commits := r.Commits()
	for _, o := range r.outages() {
		// A server that the others have excluded during a pause exits only when it wakes.
		for _, step := range r.Steps {
			if step.Action == (faults.Pause{Host: o.Process}) && step.From < o.from && o.from <= step.To+aftermath {
				o.from = step.From
			}
		}

		hasPeers := func(role Role) bool { return len(role.Servers) > 1 && slices.Contains(role.Servers, o.Process) }
		during := func(op *checkers.Op) bool { return o.from < op.Start && op.End < o.to && !r.AfterFinalCrash(op.Return) }

		if first := slices.IndexFunc(commits, during); first >= 0 && slices.ContainsFunc(r.Roles, hasPeers) {
			all = append(all, Handover{From: o.Process, Event: commits[first].Return, outage: span{o.from, commits[first].End}})
		}
	}
	return all
}

// failovers are the handovers before the final power cut. Each has the span of the same index.
type failovers struct {
	*Finding
	handovers []Handover
}

func (d *detector) findFailovers() *failovers {
	handovers := slices.DeleteFunc(d.Failovers(), func(h Handover) bool { return d.AfterFinalCrash(h.Event) })
	if len(handovers) == 0 {
		return nil
	}

	var spans []span
	for _, h := range handovers {
		if h.To != "" {
			h.outage = span{d.Log.TimeOf(max(h.oldOpenedAt, d.lastCommitBefore(h.Event))), d.Log.TimeOf(h.Event)}
		}
		spans = append(spans, h.outage)
	}
	return &failovers{d.count("failovers", spans), handovers}
}

// writerBoots returns the boots that opened as the writer, in order. An entry for FirstWriter
// precedes them, because that server has the role even if it fails before it opens.
func (r *Record) writerBoots() []checkers.Boot {
	boots := append([]checkers.Boot{{Host: r.FirstWriter}}, r.History.Boots...)
	boots = slices.DeleteFunc(boots, func(b checkers.Boot) bool { return b.Follower })
	slices.SortStableFunc(boots, func(a, b checkers.Boot) int { return cmp.Compare(a.OpenedAt, b.OpenedAt) })
	return boots
}
