package audit

import (
	"math/rand/v2"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/page"
)

// spread multiplies the LSNs of a run, which leaves room for one more commit, at gap, after each.
const spread, gap = 2, 8

// likePostgres adds to a history what PostgreSQL's contract excuses. In each boot, half of the commits overtake
// one whose session sleeps, and a failover at its end loses one more. Both are on keys of their own, so the
// history is as right or as wrong as before.
func (g *run) likePostgres() {
	h := g.h
	h.Contract = checkers.Contract{VisibleOnWake: true, LongForks: true, ReplicaRewinds: true}
	for i := range h.Ops {
		h.Ops[i].Token *= spread
		h.Ops[i].AtLeast *= spread
	}
	for i := range h.Commits {
		h.Commits[i].LSN *= spread
	}
	for i := range h.Durable {
		h.Durable[i].LSN *= spread
	}
	for i := range h.Boots {
		h.Boots[i].End *= spread
	}

	for i, next := range h.Boots[1:] {
		boot, crash := h.Boots[i], next.OpenedAt-1
		commits := slices.DeleteFunc(slices.Clone(h.Commits), func(c checkers.Commit) bool { return c.Visible < boot.OpenedAt || c.Visible > crash })
		if len(commits) == 0 {
			continue
		}

		first, wakes := commits[0], commits[len(commits)/2]
		h.Commits = append(h.Commits, addPut(h, boot, first.LSN-gap, wakes.Visible, 1))
		for _, read := range g.reads {
			if o := &h.Ops[read]; first.LSN <= o.Token && o.Token < wakes.LSN {
				o.Token-- // its snapshot lacks one commit
			}
		}

		lost := addPut(h, boot, commits[len(commits)-1].LSN+gap, crash, 0)
		h.Contract.Lost = append(h.Contract.Lost, failoverLosing(lost, next.OpenedAt))
	}
}

// addPut adds an acknowledged write of 1 to a new key, and a read that finds its final value after the last boot.
func addPut(h *checkers.History, boot checkers.Boot, lsn page.LSN, visible int64, final uint64) checkers.Commit {
	id, end := 1_000_000+len(h.Ops), h.Boots[len(h.Boots)-1].OpenedAt+1
	put := checkers.Op{ID: int64(id), Client: id, Keys: []int64{int64(id)}, Outcome: checkers.Committed, Host: boot.Host}
	get := put

	put.Kind, put.Values, put.Token, put.Call, put.Return = checkers.Put, []uint64{1}, lsn, boot.OpenedAt+1, visible
	get.Kind, get.Results, get.ID, get.Call, get.Return = checkers.Get, []uint64{final}, put.ID+1, end, end
	h.Ops = append(h.Ops, put, get)
	return checkers.Commit{LSN: lsn, Visible: visible}
}

func failoverLosing(c checkers.Commit, event int64) checkers.Rollback {
	return checkers.Rollback{From: c.LSN, Until: c.LSN + 1, Event: event, Failover: true, List: &[]checkers.Commit{c}}
}

// likePostgres lets every audit overtake a commit whose session never wakes, and ends with a failover that loses a transfer.
func (b *bank) likePostgres() {
	b.l.VisibleOnWake = true
	for i := range b.l.Audits {
		b.l.Audits[i].LSN--
	}

	lost := checkers.Commit{LSN: b.lsn + gap, Visible: b.event + 1}
	b.l.Transfers = append(b.l.Transfers, checkers.Transfer{ID: 1, Outcome: checkers.Committed, Token: lost.LSN, Call: lost.Visible, Return: lost.Visible})
	b.lost = checkers.Rollbacks{failoverLosing(lost, b.event+2)}
}

// underBothContracts is Of, with a second subject whose runs also have the anomalies that PostgreSQL's contract excuses.
func underBothContracts[T interface{ likePostgres() }](checker string, good func(*rand.Rand) T, check func(T) checkers.Verdict, ways ...Way[T]) []Subject {
	checkExcusing := func(run T) checkers.Verdict {
		run.likePostgres()
		return check(run)
	}
	return []Subject{Of(checker, good, check, ways...), Of(checker+"/postgres", good, checkExcusing, ways...)}
}
