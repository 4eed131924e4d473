package sqlmodel

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"tornpage/engine/host"
)

// replicaView is how far a replica had come around a transaction. The number of rows in the table
// commits says which state a snapshot has.
type replicaView struct {
	earlier       int // the most that the session had seen
	before, after *Step
}

// ReplicaSession is one connection to a replica.
type ReplicaSession struct {
	Conn
	seen int // commits
}

// countCommits returns nil if the replica did not answer.
func (s *ReplicaSession) countCommits() *Step {
	step := &Step{Statement: unchecked("SELECT count(*) FROM commits")}
	if !s.Exchange([]*Step{step}) || step.Code != "" {
		return nil
	}
	s.seen = commitsIn(step)
	return step
}

func commitsIn(count *Step) int {
	n, _ := strconv.Atoi(count.Rows[0][0])
	return n
}

// ReadReplica draws a read-only transaction, runs it on a replica and adds it to the history.
func (h *History) ReadReplica(session *ReplicaSession, r *host.Rand, name string) {
	view := &replicaView{earlier: session.seen}
	if view.before = session.countCommits(); view.before == nil {
		return // it may not have the schema yet
	}

	t := h.Add(h.Schema.replicaRead(r), name)
	t.view = view
	t.Run(session)
	if t.ending != disconnects {
		view.after = session.countCommits()
	}
}

func (s *Schema) replicaRead(r *host.Rand) *Transaction {
	for {
		g := s.newGenerator(r.Uint64(), r.Uint64())
		t := &Transaction{schema: s, persistent: g.oneIn(8), pause: time.Duration(g.intn(15_000)) * time.Microsecond}
		g.addReads(t)
		if !slices.ContainsFunc(t.statements, func(st *Statement) bool { return st.writes || st.nextval }) {
			g.complete(t)
			t.cancelAfter = 0 // it could hit a count instead
			return t
		}
	}
}

// narrow returns the states that a step on a replica can have seen. Unlike the writer, a replica
// may lack commits that were acknowledged.
func (v *replicaView) narrow(w window) window {
	w.from = commitsIn(v.before)
	if v.after != nil {
		w.to = min(w.to, commitsIn(v.after))
	}
	return w
}

// checkReplicaViews verifies that the view of a session never moves back, and has only commits that survived.
func (r *replay) checkReplicaViews() *Violation {
	for _, t := range r.transactions {
		if t.view == nil || len(t.Steps) == 0 {
			continue
		}

		seen := t.view.earlier
		for _, count := range []*Step{t.view.before, t.view.after} {
			if count == nil {
				continue
			}
			n, most := commitsIn(count), r.newestAt(count.Return)
			switch {
			case n < seen:
				return &Violation{fmt.Sprintf("%s: the replica showed %d commits, after it had shown %d", t.Name, n, seen), t, nil}
			case n > most:
				what := fmt.Sprintf("%s: the replica showed %d commits, but only %d of those sent by then survived", t.Name, n, most)
				return &Violation{what, t, nil}
			}
			seen = n
		}
	}
	return nil
}
