package sim

import "tornpage/engine/host"

// TCPConn is a host.Conn for a process that has TCP's timers itself. Every connection of a World is one.
type TCPConn interface {
	host.Conn
	// KeepOpen turns Net.BreakAfter off for this end. It then waits for a cut link for ever,
	// and notices that the peer has lost power only if it sends after the machine is back on.
	KeepOpen()
	// Acknowledged reports whether the peer would acknowledge a segment that is sent now.
	Acknowledged() bool
	// Reachable reports whether the peer's machine would answer a segment, if only with a reset.
	Reachable() bool
	// SetReset says whether closing this end, or the end of its process, counts as a reset.
	SetReset(reset bool)
	// PeerReset reports whether the other end has ended by a reset and not by a normal close.
	PeerReset() bool
	// Abandon closes this end without telling the peer, and discards what a cut link has held up.
	Abandon()
}

var _ TCPConn = (*endpoint)(nil)

func (e *endpoint) KeepOpen() { e.keepOpen = true }

func (e *endpoint) Acknowledged() bool { return e.Reachable() && !e.peer.silent }

func (e *endpoint) Reachable() bool {
	w, peer := e.w, e.peer.p
	return peer.m.on && !(w.faulty && (w.faultsOf(e.p, peer).Cut || w.faultsOf(peer, e.p).Cut))
}

func (e *endpoint) SetReset(reset bool) { e.reset = reset }

func (e *endpoint) PeerReset() bool { return e.peer.reset || e.peer.silent }

func (e *endpoint) Abandon() {
	e.inc.group.Alive()
	e.dropSilently()
	e.err = host.ErrClosed
	e.wakeAll()
}
