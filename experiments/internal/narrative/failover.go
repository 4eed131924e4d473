package narrative

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/faults"
	"tornpage/internal/format"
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
		for _, s := range r.Steps {
			// A server that was paused exits only once it finds itself excluded.
			if s.Action == (faults.Pause{Host: o.Process}) && (span{s.From, s.To + 2*aftermath}).contains(o.from) {
				o.from = s.From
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

// failover states the failovers before the final power cut.
func (t *teller) failover() (Statement, bool) {
	subject := "The writer failed over "
	var changes []string
	var handovers []span
	for _, h := range t.Failovers() {
		switch {
		case t.AfterFinalCrash(h.Event):
		case h.To == "":
			subject = "The other servers took over "
			changes = append(changes, fmt.Sprintf("from %s between %s and %s", h.From, formatTime(h.outage.from), formatTime(h.outage.to)))
			handovers = append(handovers, h.outage)
		default:
			opened := t.Log.TimeOf(h.Event)
			changes = append(changes, fmt.Sprintf("from %s to %s at %s", h.From, h.To, formatTime(opened)))
			handovers = append(handovers, span{t.Log.TimeOf(max(h.oldOpenedAt, t.lastCommitBefore(h.Event))), opened})
		}
	}
	if len(changes) == 0 {
		return Statement{}, false
	}

	byEnd := func(a, b span) int { return cmp.Compare(a.to, b.to) }
	s := Statement{Kind: Failover, From: slices.MinFunc(handovers, byEnd).to, To: slices.MaxFunc(handovers, byEnd).to, Numbers: Numbers{"failovers": int64(len(changes))}}
	listed := shortList(changes, "more time")
	if len(t.Steps) <= MaxRerunSteps && len(changes) <= MaxRerunSteps {
		listed = format.List(changes)
	}
	s.Text = subject + listed + t.explain(&s, t.observe("failovers", decisive, handovers), handovers...)
	return s, true
}

// writerBoots returns the boots that opened as the writer, in order. An entry for FirstWriter
// precedes them, because that server has the role even if it fails before it opens.
func (r *Record) writerBoots() []checkers.Boot {
	boots := append([]checkers.Boot{{Host: r.FirstWriter}}, r.History.Boots...)
	boots = slices.DeleteFunc(boots, func(b checkers.Boot) bool { return b.Follower })
	slices.SortStableFunc(boots, func(a, b checkers.Boot) int { return cmp.Compare(a.OpenedAt, b.OpenedAt) })
	return boots
}
