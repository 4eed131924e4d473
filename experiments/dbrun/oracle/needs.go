package oracle

import (
	"time"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/feedback"
	"tornpage/engine/host"
	"tornpage/engine/wal"
)

// needs holds the writers of a run to what replicas have told them. nil: nothing is
// told.
type needs struct {
	*checkers.Needs // of the present boot
	eng             *compute.Engine
	m               host.Machine
	verdict         checkers.Verdict // of those before
}

// heeding is the writer's machine, on which the check hears what replicas say just
// before the engine does.
type heeding struct {
	host.Machine
	n *needs
}

// Handle implements host.Machine.
func (h heeding) Handle(port host.Port, f func(host.Addr, []byte)) {
	if port != feedback.Port {
		h.Machine.Handle(port, f)
		return
	}
	h.Machine.Handle(port, func(from host.Addr, b []byte) {
		if oldest, err := feedback.Decode(b); err == nil {
			h.n.told(h.NameOf(from), oldest)
		}
		f(from, b)
	})
}

// CheckFeedback begins the check of a writer's boot, and returns the machine for its engine.
func (o *Observer) CheckFeedback(m host.Machine, expiry time.Duration) host.Machine {
	n := &needs{Needs: checkers.NewNeeds(expiry), m: m}
	n.verdict = n.Needs.Verdict()
	if old := o.needs; old != nil {
		n.verdict = old.all()
	}
	o.needs = n
	return heeding{m, n}
}

// all is the verdict over all boots so far.
func (n *needs) all() checkers.Verdict {
	now := n.Needs.Verdict()
	earlier, latest := n.verdict.Evidence.Judged, now.Evidence.Judged
	return checkers.Worst([]checkers.Verdict{n.verdict, now}).WithCount(int(earlier.Count+latest.Count), latest.Unit)
}

func (n *needs) told(replica string, oldest wal.LSN) {
	running := n.eng.Running()
	w := checkers.Word{Replica: replica, At: n.m.Now(), Oldest: oldest, Next: running.Next, Running: running.Next, Published: n.eng.Published()}
	if len(running.XIDs) > 0 {
		w.Running = running.XIDs[0]
	}
	n.Told(w)
}

// committed is a commit that snapshots see from now on.
func (n *needs) committed(xid uint32, lsn wal.LSN) {
	if n != nil {
		n.Committed(xid, lsn)
	}
}

// waited is a record that has to wait for a replica's reads.
func (n *needs) waited(replica string, rec, oldest wal.LSN) {
	if n != nil {
		n.Waited(replica, rec, oldest)
	}
}

// logged is a record that the writer's storage has taken.
func (n *needs) logged(m *wal.MTR, end wal.LSN) {
	if n == nil || n.eng == nil {
		return
	}
	now := n.m.Now()
	if xid, ok := m.Taken(); ok {
		n.Removed(end, now, xid)
	}
	if n.eng.Serving() {
		if at, any := n.eng.Txns().Kept(); any {
			n.Keeps(now, at)
		} else {
			n.Keeps(now, 0)
		}
	}
}
