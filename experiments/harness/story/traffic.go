package story

import (
	"tornpage/checkers"
	"tornpage/sim"
	"tornpage/sim/simdisk"
	"tornpage/sim/trace"
)

// maxArrows is how many arrows a diagram may have.
const maxArrows = 60

// traffic is what went between processes, and between them and their disks,
// while an operation was under way that the verdict names.
type traffic struct {
	spans  []span
	arrows []Arrow
	lost   int            // arrows beyond maxArrows
	sent   map[uint64]int // arrows by Send event
	synced int            // one more than the arrow of the last sync, until it is known whether it lied
	lies   uint64
}

// span are the events of an operation.
type span struct {
	from, to uint64
	client   string // its process
}

// look says what matters.
func (t *traffic) look(ops []*checkers.Op) {
	t.sent = map[uint64]int{}
	const most = 3
	for _, o := range ops[:min(len(ops), most)] {
		if o.Return != checkers.Open {
			t.spans = append(t.spans, span{uint64(o.Call), uint64(o.Return), clientOf(o)})
		}
	}
}

// matters: the event lies within an operation, and is of its client or of no
// client at all.
func (t *traffic) matters(event uint64, who, peer string) bool {
	for _, s := range t.spans {
		if s.from <= event && event <= s.to && (who == s.client || !isClient(who)) && (peer == s.client || !isClient(peer)) {
			return true
		}
	}
	return false
}

func (t *traffic) add(a Arrow) int {
	if len(t.arrows) == maxArrows {
		t.lost++
		return -1
	}
	t.arrows = append(t.arrows, a)
	return len(t.arrows) - 1
}

func (t *traffic) hear(w *sim.World, log *rawLog, who string, e *trace.Event) {
	if t.synced > 0 {
		a := &t.arrows[t.synced-1]
		a.Lie = t.liesOf(w) > t.lies
		t.synced = 0
	}
	switch e.Kind {
	case trace.Send:
		to := log.processes[e.A]
		if !t.matters(e.N, who, to) {
			return
		}
		if i := t.add(Arrow{From: who, To: to, Sent: e.N}); i >= 0 {
			t.sent[e.N] = i
		}
	case trace.Deliver:
		if i, ok := t.sent[w.SendEvent()]; ok {
			t.arrows[i].Came = e.N
			delete(t.sent, w.SendEvent())
		}
	case trace.Write, trace.Sync:
		if !t.matters(e.N, who, who) {
			return
		}
		disk, file := lastFile(w)
		a := Arrow{From: who, To: disk, Sent: e.N, Came: e.N, Text: "write " + file}
		if e.Kind == trace.Sync {
			a = Arrow{From: disk, To: who, Sent: e.N, Came: e.N, Text: "synced " + file}
			t.lies = t.liesOf(w)
		}
		if i := t.add(a); i >= 0 && e.Kind == trace.Sync {
			t.synced = i + 1
		}
	}
}

// liesOf counts the syncs that all disks have confirmed and not done.
func (t *traffic) liesOf(w *sim.World) (n uint64) {
	for _, m := range w.Machines() {
		for _, name := range w.Disks(m) {
			if d, err := w.Disk(m, name); err == nil {
				st := d.Stats()
				n += st.Struck[simdisk.LostSync] + st.Struck[simdisk.FailSync]
			}
		}
	}
	return n
}
