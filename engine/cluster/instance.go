package cluster

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/replica"
)

// instance is one boot of a process that can write or read.
type instance struct {
	m        host.Machine
	cfg      Config
	run      Instance
	monitors []host.Addr
	me       int

	term    uint64
	leader  int
	until   time.Duration   // the lease's end
	leases  []time.Duration // the end of each monitor's lease
	refused time.Duration   // until when a monitor's last refusal of a lease counts
	changed *host.Cond      // term or lease
	sent    [16]question    // the last reports
	asked   uint64

	role    Role
	serving func() bool
	stop    func(error) // the role that runs; nil: none
	kept    kept        // pages of the replica that this was a moment ago
	out     []byte

	writer    *writer     // nil unless it has opened as the writer
	successor int         // to whom it has released this term, or nobody
	stalled   func() bool // set for a cold standby; see Member.AwaitPromotion
}

// question is a report that may be answered.
type question struct {
	id uint64
	at time.Duration
}

// ErrAnotherRole ends what an instance did in the role that it had.
var ErrAnotherRole = errkind.New("cluster: the monitor has given this instance another role; connect again")

// takeRoles takes the role that the monitors assign, again and again.
func (i *instance) takeRoles() {
	m := i.m
	for {
		for i.term == 0 {
			i.changed.Wait()
		}
		r, play := Reads, i.follow
		if i.leader == i.me {
			r, play = Writes, i.lead
		}
		i.role = r
		why := play()
		i.role, i.stop, i.serving, i.writer = Nothing, nil, nil, nil
		m.Logf("cluster: %s no more: %v", r, why)
		if i.run.Ended != nil {
			i.run.Ended(r, why)
		}
		if !errors.Is(why, ErrAnotherRole) {
			m.Sleep(i.cfg.Beat / 4)
		}
	}
}

// beat is a handler.
func (i *instance) beat() {
	i.report()
	i.m.After(i.cfg.Beat, i.beat)
}

func (i *instance) report() {
	i.asked++
	i.sent[i.asked%uint64(len(i.sent))] = question{i.asked, i.m.Now()}
	out := i.state(report, i.asked)
	switch {
	case i.successor != nobody:
		out.kind, out.index = release, uint16(i.successor)
	case i.stalled == nil || i.role != Writes:
	case i.stalled():
		out.health = stalled
	case i.writer == nil && i.leased():
		out.health = recovering
	}

	// Once one monitor has given up on the writer, the others must be free to do so too.
	// With a third one away, there would otherwise be a majority neither for a lease nor for a failover.
	awaitsSilentMonitors := !i.leased() && i.m.Now() >= i.refused

	for n, monitor := range i.monitors {
		out := *out
		if out.health == normal && awaitsSilentMonitors && i.m.Now() < i.leases[n] {
			// The other monitors are the obstacle. If this one gave up on the
			// writer, there would be no majority when one of them returned.
			out.health = recovering
		}
		i.send(monitor, i.cfg.Port, &out)
	}
}

// state is what this instance says of itself.
func (i *instance) state(k kind, id uint64) *message {
	return &message{kind: k, id: id, term: i.term, role: i.role, ready: i.serves(), index: uint16(i.me)}
}

// serves reports that clients are answered now.
func (i *instance) serves() bool {
	return i.serving != nil && i.serving() && (i.role != Writes || i.leased())
}

func (i *instance) send(to host.Addr, port host.Port, m *message) {
	i.m.Charge(host.WorkMessage, 1)
	i.out = encode(i.out, m)
	i.m.Send(to, port, i.out)
}

// receive is a handler.
func (i *instance) receive(from host.Addr, b []byte) {
	in, err := decode(b)
	switch {
	case err != nil:
		i.m.Logf("cluster: from %s: %v; ignored", i.m.NameOf(from), err)
	case in.kind == who:
		i.send(from, i.cfg.Port+host.Port(in.index), i.state(here, in.id))
	case in.kind == orders && slices.Contains(i.monitors, from):
		i.obey(slices.Index(i.monitors, from), in)
	case in.kind == transfer && in.term == i.term && i.writer != nil:
		i.writer.handOver(int(in.index))
	}
}

// obey takes in who writes, and the lease.
func (i *instance) obey(monitor int, in message) {
	if in.term < i.term {
		return
	}
	if in.term > i.term {
		i.term, i.leader, i.until, i.successor = in.term, int(in.index), 0, nobody
		clear(i.leases)
		i.changed.Broadcast()
		if i.stop != nil && (i.role == Writes || i.leader == i.me) {
			i.stop(ErrAnotherRole)
		}
	}
	if in.id == 0 && i.leader == i.me && !i.leased() {
		i.report() // for the lease
	}
	if in.id != 0 && in.last == 0 && i.leader == i.me {
		i.refused = i.m.Now() + i.cfg.Lease
	}
	// The lease counts from when the report left: the monitor has counted from
	// when it came.
	if q := i.sent[in.id%uint64(len(i.sent))]; in.last > 0 && q.id == in.id && i.leader == i.me {
		i.leases[monitor] = max(i.leases[monitor], q.at+in.last)
		i.until = slices.Sorted(slices.Values(i.leases))[len(i.leases)-i.cfg.majority()]
		i.changed.Broadcast()
	}
}

func (i *instance) leased() bool { return i.m.Now() < i.until }

// awaitLease blocks until this instance may answer as the writer of a term;
// false: it never will again.
func (i *instance) awaitLease(term uint64, alive func() bool) bool {
	for i.term == term && alive() {
		if i.leased() {
			return true
		}
		i.changed.WaitFor(int64(i.cfg.Beat))
	}
	return false
}

// lead is one time as the writer.
func (i *instance) lead() error {
	c, term := i.run.Compute, i.term
	pages := i.kept
	i.kept = kept{}
	st := i.run.Writer(i.m, &c)
	c.Warm = pages.into(i.m, st, c.Warm)
	eng, err := compute.New(i.m, c)
	if err != nil {
		return err
	}
	var told error
	i.stop = func(why error) {
		told = why
		st.Stop(why)
		eng.Stop(why)
	}
	alive := func() bool { return told == nil && eng.Failed() == nil }
	if !i.awaitLease(term, alive) { // nobody is fenced on an old decision
		return ErrAnotherRole
	}
	if err := eng.Open(st); err != nil {
		st.Stop(err)
		return exitReason(told, err)
	}
	// A newer writer than this one begins after this lease. So, if there is one
	// now, none has begun before (rule F3).
	if !i.awaitLease(term, alive) {
		st.Stop(ErrAnotherRole)
		eng.Stop(ErrAnotherRole)
		return ErrAnotherRole
	}
	if backend := i.newWriter(eng); i.run.Serve != nil {
		i.run.Serve(i.m, backend)
	} else {
		db.Serve(i.m, i.cfg.Clients, backend)
	}
	if i.run.Opened != nil {
		i.run.Opened(eng)
	}
	i.report()
	err = eng.Wait()
	st.Stop(err)
	return exitReason(told, err)
}

// follow is one time as a replica.
func (i *instance) follow() error {
	c := i.run.Replica
	c.Compute, c.Port = i.run.Compute, i.cfg.Clients
	f := i.run.Follower(i.m, &c)
	r, err := replica.New(i.m, c, f)
	if err != nil {
		return err
	}
	var told error
	i.stop = func(why error) {
		told = why
		f.Stop(why)
		r.Stop(why)
	}
	i.serving = r.Serving
	err = r.Run()
	f.Stop(err)
	if told != nil {
		i.kept = keep(r, f)
	}
	return exitReason(told, err)
}

// exitReason combines the reason for which a role was stopped with the error that it ended with.
// Either may be nil. The error usually repeats the reason, which then appears only once.
func exitReason(stopped, err error) error {
	switch {
	case stopped == nil || errors.Is(err, stopped):
		return err
	case err == nil:
		return stopped
	}
	return fmt.Errorf("%w; %w", stopped, err)
}
