package host

import "time"

// Watch is one end of a connection and a watch over its silence. A break may be
// seen by one side only, so that whoever waits for the other side must ask whether
// it is there: the side that dialled asks, and each side gives up a connection on
// which it has heard nothing for too long.
type Watch struct {
	M    Machine
	Conn Conn
	// Name is whose connection it is, in marks (Name.silent, Name.bad-message) and
	// in the log.
	Name string
	// Heartbeat is how often the side that asks does so, and Silence how long a side
	// hears nothing before it gives up.
	Heartbeat, Silence time.Duration
	// Ping asks the other side for a sign of life; nil: this side answers only.
	Ping func()
	// Busy, if set, reports that this side is blocked elsewhere, as a process that waits
	// for its disk is. It then neither asks nor counts the time as the other side's silence.
	Busy func() bool
	// Take gets each message, as a handler; b is valid until it returns. An error
	// ends the connection: both sides begin again from what they know.
	Take func(b []byte) error
	// Lost is told once, as a handler, when the other side ends the connection or is
	// silent; not after Close.
	Lost func()

	Over  bool // nothing comes or goes any more
	heard time.Duration
}

// Begin starts to receive.
func (w *Watch) Begin() {
	w.heard = w.M.Now()
	w.Conn.OnRecv(w.receive)
	w.M.After(w.Heartbeat, w.beat)
}

// receive is a handler.
func (w *Watch) receive(b []byte, err error) {
	if w.Over {
		return
	}
	if err == nil {
		w.M.Charge(WorkMessage, 1)
		w.heard = w.M.Now()
		if err = w.Take(b); err == nil {
			return
		}
		w.M.Mark(w.Name + ".bad-message")
		w.M.Logf("%s: from %s: %v; connection closed", w.Name, w.M.NameOf(w.Conn.Peer()), err)
	}
	w.End()
}

// beat is a handler.
func (w *Watch) beat() {
	switch {
	case w.Over:
		return
	case w.Busy != nil && w.Busy():
		w.heard = w.M.Now()
	case w.M.Now()-w.heard > w.Silence:
		w.M.Mark(w.Name + ".silent")
		w.End()
		return
	case w.Ping != nil:
		w.Ping()
	}
	w.M.After(w.Heartbeat, w.beat)
}

// End gives the connection up and says so to its owner.
func (w *Watch) End() {
	if !w.Over {
		w.Close()
		w.Lost()
	}
}

// Close ends the connection from this side.
func (w *Watch) Close() {
	w.Over = true
	w.Conn.Close()
}
