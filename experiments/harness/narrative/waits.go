package narrative

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/faults"
	"tornpage/internal/format"
)

// Wait is what the requests on a server, or any of its tasks, were seen to wait for.
type Wait struct {
	Process string
	Kind    WaitKind
	Event   string // the wait event, such as "IO:WALSync"
	IsRead  bool   // the request is known to change nothing

	Statement, Holder string // of a LockWait: Holder has the lock, or is ahead in its queue
}

// WaitKind says where the cause of a Wait lies.
type WaitKind uint8

// The kinds. The last three are about any task of a server, and the others about its requests.
const (
	InternalWait WaitKind = iota
	LockWait
	DiskWait
	CommitWait // for the server's own WAL disk, or for other servers
	PeerWait
	WALDiskBusy
	DataDiskBusy
	PeerBusy // reading pages from another server
)

func (k WaitKind) isBusyDisk() bool { return k == WALDiskBusy || k == DataDiskBusy }

// waitObjects complete "waited for".
var waitObjects = [...]string{
	InternalWait: "its other tasks", DiskWait: "its disk", CommitWait: "their WAL to become durable", PeerWait: "another server",
	WALDiskBusy: "its WAL disk", DataDiskBusy: "its data disk", PeerBusy: "another server",
}

// describeWaits follows the requests that were outstanding in a span to the servers that held them up, and returns a clause for each link of that chain.
func (d *facts) describeWaits(f *flow, s span, isCommit bool, cause *Cause) (clauses []string) {
	servers := d.serversOf(f, s)
	followsPeers, toldEvents := d.FirstWriter == "", map[string]bool{}
	for _, server := range servers {
		own, involvesPeers := d.describeServer(server, s, isCommit, cause, toldEvents)
		clauses, followsPeers = append(clauses, own...), followsPeers || involvesPeers
	}

	if followsPeers {
		clauses = append(clauses, d.describePeers(servers, s, cause)...)
	}

	// A wait at the very end is part of the recovery, and so is that of a server which was away.
	marks := d.Log.waits
	if isCommit && len(d.Failovers()) == 0 {
		marks = slices.Concat(marks, d.Log.unpromoted)
	}
	for i, m := range marks {
		isRelated := slices.Contains(servers, m.process) || followsPeers || i >= len(d.Log.waits)
		if isRelated && s.from <= m.at && m.at < s.to-s.length()/10 && !d.isAbsent(m.process, s) {
			clauses = union(clauses, []string{m.process + " waited for " + m.Source})
		}
	}
	return clauses
}

// serversOf returns the servers to which the requests of a flow went in a span.
func (d *facts) serversOf(f *flow, s span) (servers []string) {
	for _, w := range f.waits {
		if w.Server != "" && s.overlap(span{w.From, w.To}) > 0 {
			servers = union(servers, []string{w.Server})
		}
	}

	// A client that cannot connect sends no request, and a proxy passes requests on.
	if !f.onReplica && d.FirstWriter != "" {
		writers := d.writerBoots()
		for i, b := range writers {
			isReplaced := i+1 < len(writers) && d.Log.TimeOf(writers[i+1].OpenedAt) <= s.from
			if !isReplaced && d.Log.TimeOf(b.OpenedAt) <= s.to {
				servers = union(servers, []string{b.Host})
			}
		}
	} else if servers == nil {
		for _, b := range d.History.Boots {
			if b.Follower == f.onReplica && d.Log.TimeOf(b.OpenedAt) <= s.to {
				servers = union(servers, []string{b.Host})
			}
		}
	}
	return servers
}

// describeServer says what kept a server from answering, and reports whether other servers may have a part in that.
// It leaves out a wait event that has been told of another server.
func (d *facts) describeServer(server string, s span, isCommit bool, cause *Cause, toldEvents map[string]bool) (clauses []string, involvesPeers bool) {
	say := func(state string, length time.Duration) bool {
		isNotable := length >= max(s.length()/10, 1)
		if isNotable {
			clauses = append(clauses, fmt.Sprintf("%s was %s for %s of that time", server, state, format.Duration(length)))
		}
		return isNotable
	}

	hasExited := slices.ContainsFunc(d.outages, func(o outage) bool { return o.Process == server && o.Reason != nil && o.overlaps(s) })
	involvesPeers = say("down", d.downFor(server, s)) && hasExited
	restarting, paused := d.restartingFor(server, s), d.pausedFor(server, s)
	involvesPeers = say("restarting", restarting) || involvesPeers
	if say("paused", paused); restarting+paused > s.length()/2 { // its requests wait for that, whatever their wait events are
		return clauses, involvesPeers
	}

	isOfFlow := func(w Wait) bool { return isCommit && !w.IsRead || !isCommit && (w.IsRead || w.Kind != CommitWait) }
	if w, ok := d.longestWait(server, s, func(w Wait) bool { return w.Kind == LockWait && isOfFlow(w) }); ok {
		clauses = append(clauses, fmt.Sprintf("%q waited for a lock (%s) behind %q", w.Statement, w.Event, w.Holder))
	}

	// Most requests may queue behind one that waits for a disk or another server, and that wait leads further.
	w, ok := d.longestWait(server, s, func(w Wait) bool { return LockWait < w.Kind && w.Kind < WALDiskBusy && isOfFlow(w) })
	if !ok {
		w, ok = d.longestWait(server, s, func(w Wait) bool { return w.Kind == InternalWait && isOfFlow(w) })
	}
	if !ok || toldEvents[w.Event] {
		return clauses, involvesPeers
	}
	toldEvents[w.Event] = true

	clause := fmt.Sprintf("requests on %s waited for %s (%s)", server, waitObjects[w.Kind], w.Event)
	task, isTaskWaiting := d.longestWait(server, s, func(task Wait) bool {
		return task.Kind == WALDiskBusy && w.Kind == CommitWait || task.Kind >= WALDiskBusy && w.Kind == InternalWait
	})
	if isTaskWaiting {
		clause += fmt.Sprintf(", and %s for %s (%s)", server, waitObjects[task.Kind], task.Event)
		w = task
	}

	// A disk can be a network volume. Only a known cause tells whether its servers matter.
	endsHere := w.Kind == InternalWait || w.Kind.isBusyDisk() && cause == nil
	return append(clauses, clause), involvesPeers || !endsHere
}

// longestWait returns the longest of some waits of a server in a span. It reports false unless that took more than half of the span.
func (d *facts) longestWait(server string, s span, selects func(Wait) bool) (Wait, bool) {
	total := map[Wait]time.Duration{}
	for w, spans := range d.Log.sampled {
		if w.Process == server && selects(w) {
			total[w] = overlapOf(spans, s)
		}
	}

	waits := slices.SortedFunc(maps.Keys(total), func(a, b Wait) int {
		return cmp.Or(cmp.Compare(total[b], total[a]), cmp.Compare(fmt.Sprint(a), fmt.Sprint(b)))
	})
	if len(waits) == 0 {
		return Wait{}, false
	}
	return waits[0], total[waits[0]] > s.length()/2
}

func (d *facts) downFor(server string, s span) (total time.Duration) {
	for _, o := range d.outages {
		if o.Process == server {
			total += o.overlap(s)
		}
	}
	return total
}

// pausedFor returns how much of a span the longest pause of a server took, without the time for which it was down.
func (d *facts) pausedFor(server string, s span) (longest time.Duration) {
	for _, f := range d.faults {
		if pause := f.span(); f.Action == (faults.Pause{Host: server}) {
			shared := span{max(pause.from, s.from), min(pause.to, s.to)}
			longest = max(longest, pause.overlap(s)-d.downFor(server, shared))
		}
	}
	return longest
}

// restartingFor returns how much of a span a server spent between its restarts and its openings.
// One that started before the span may merely be waiting for its turn, as a standby does.
func (d *facts) restartingFor(server string, s span) (total time.Duration) {
	for _, b := range d.Boots {
		if b.Process == server && b.Number > 1 && b.OpenedAt != 0 && b.Start.At >= s.from-longestPause {
			total += s.overlap(span{b.Start.At, d.Log.TimeOf(b.OpenedAt)})
		}
	}
	return total
}
