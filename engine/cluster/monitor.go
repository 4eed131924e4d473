package cluster

import (
	"slices"
	"time"

	"tornpage/engine/host"
)

// monitor decides who is the writer.
type monitor struct {
	m        host.Machine
	cfg      Config
	addrs    []host.Addr
	kept     ledger
	now      decision
	deciding bool // and not yet durable: nobody gets a lease
	expires  time.Duration
	seen     []seen
	served   time.Duration // when the writer served last, or was promoted
	opening  time.Duration // how long the writer may take to serve; see Config.Opening
	unproven bool          // the writer has not served since it was promoted
	named    int           // who has the writer's name
	turn     int           // of readers
	missed   bool          // the writer is taken for dead
	out      []byte

	wake   *host.Cond
	peers  []host.Addr // the other monitors
	polls  *questions
	newest uint64 // the highest term that a replicated monitor has heard of

	holder       uint32        // the boot of the writer that got the last lease; 0: unknown
	othersExpire time.Duration // when the leases of all other boots end
}

// maxOpeningFactor bounds the growth of the time that a promoted instance gets.
const maxOpeningFactor = 16

// seen is an instance as it was heard of last.
type seen struct {
	message
	at time.Duration
}

// RunMonitor is the body of the monitor's boot function. It exits when its disk
// does not keep what it decides.
func RunMonitor(m host.Machine, cfg Config) {
	o := &monitor{m: m, cfg: cfg.withDefaults(), named: nobody, wake: m.NewCond(host.WaitWork)}
	o.addrs = lookupAll(m, cfg.Instances)
	o.peers = slices.DeleteFunc(lookupAll(m, o.cfg.Monitors), func(a host.Addr) bool { return m.NameOf(a) == m.Name() })
	o.polls = newQuestions(m, cfg, votePort, vote)
	o.seen = make([]seen, len(o.addrs))
	var err error
	if o.kept, o.now, err = openLedger(m.Disk(cfg.Disk)); err != nil {
		m.Exit(err)
	}
	if o.now.leader >= len(o.addrs) { // the cluster had more instances
		o.now.leader = nobody
	}
	o.opening = o.cfg.Opening
	// The boot before may have given a lease a moment ago.
	o.served, o.expires = m.Now(), m.Now()+o.cfg.over()
	m.Handle(o.cfg.Port, o.receive)
	for {
		if err := o.look(); err != nil {
			m.Exit(err)
		}
		o.wake.WaitFor(int64(min(o.cfg.Beat, max(o.expires-m.Now(), o.cfg.Beat/16))))
	}
}

// receive is a handler.
func (o *monitor) receive(from host.Addr, b []byte) {
	in, err := decode(b)
	if err != nil {
		o.m.Logf("cluster: from %s: %v; ignored", o.m.NameOf(from), err)
		return
	}
	switch in.kind {
	case report, release:
		for i, a := range o.addrs {
			if a == from {
				o.report(i, in)
			}
		}
	case ask:
		o.name(from, in)
	case poll:
		o.send(from, o.cfg.Port+votePort, &message{kind: vote, id: in.id, term: o.now.term, ready: o.expired()})
	}
}

// report takes in that an instance lives, and gives the writer its lease.
func (o *monitor) report(i int, in message) {
	now := o.m.Now()

	// The other monitors have kept the writer while this one did not hear it, so that time does not count against it.
	if i == o.now.leader && o.replicated() && o.expired() && !o.lives(i) {
		o.served = now
	}

	o.seen[i] = seen{in, now}
	if in.term > o.now.term && o.replicated() {
		o.newest = max(o.newest, in.term)
		o.wake.Signal()
	} else if in.term > o.now.term {
		// This disk has forgotten. What was decided on it may be in force.
		o.m.Mark("cluster.monitor-forgot")
		o.now = decision{in.term, nobody}
		o.expires = now + o.cfg.over()
	}
	out := message{kind: orders, id: in.id, term: o.now.term, index: uint16(o.now.leader)}
	if i == o.now.leader {
		o.missed = false
		if in.role == Writes && in.term == o.now.term {
			o.noteProgress(i, in)
		}
		if in.kind == release && in.term == o.now.term {
			o.takeBack(in)
		} else if !o.deciding && !o.fails() && o.newest <= o.now.term {
			out.last = o.grant(in)
		}
	}
	o.send(o.addrs[i], o.cfg.Port, &out)
}

func (o *monitor) noteProgress(writer int, in message) {
	if in.ready {
		o.rename(writer)
		o.opening, o.unproven = o.cfg.Opening, false
	}
	if in.health == recovering || in.ready && in.health != stalled {
		o.served = o.m.Now()
	}
}

// bootOf identifies the boot of an instance by the random half of its report IDs.
func bootOf(report message) uint32 { return uint32(report.id >> 32) }

// grant records a lease for the sender of a report and returns its length.
func (o *monitor) grant(in message) time.Duration {
	if o.holder != bootOf(in) {
		o.holder, o.othersExpire = bootOf(in), o.expires
	}
	o.expires = o.m.Now() + o.cfg.over()
	return o.cfg.Lease
}

// takeBack ends a lease early. A delayed release must not end the lease of a later boot.
func (o *monitor) takeBack(in message) {
	if o.holder == bootOf(in) {
		o.expires = o.othersExpire
		o.wake.Signal()
	}
}

func (o *monitor) expired() bool { return o.m.Now() >= o.expires }

// fails reports that the writer lives and does not get to serve, and that
// another instance could.
func (o *monitor) fails() bool {
	return o.m.Now()-o.served > o.opening && o.heir(o.now.leader) != nobody
}

// heir is the first instance that lives, in the user's order; not is left out.
func (o *monitor) heir(not int) int {
	for i := range o.seen {
		if i != not && o.lives(i) {
			return i
		}
	}
	return nobody
}

func (o *monitor) lives(i int) bool {
	return o.seen[i].kind != 0 && o.m.Now()-o.seen[i].at <= o.cfg.Silence
}

// look promotes an instance if there is no writer.
func (o *monitor) look() error {
	if l := o.now.leader; l != nobody && !o.lives(l) && !o.missed {
		o.missed = true
		o.m.Mark("cluster.missed")
	}
	if !o.expired() {
		return nil
	}
	d, ok := o.elect()
	if !ok {
		return nil
	}
	o.deciding = true
	if err := o.kept.write(d); err != nil {
		return err
	}
	if d.term <= o.now.term {
		o.deciding = false
		return nil // somebody knew of a newer term meanwhile
	}

	// If opening takes longer than the monitor allows, each successor would be deposed too.
	if o.unproven && o.fails() {
		o.opening = min(2*o.opening, maxOpeningFactor*o.cfg.Opening)
	}

	o.now, o.deciding, o.missed, o.unproven = d, false, false, true
	o.served, o.holder = o.m.Now(), 0
	o.expires = o.served + o.cfg.over() // so long it has to take its first lease
	o.m.Mark("cluster.decided")
	o.m.Logf("cluster: term %d: %s is to write", d.term, o.cfg.Instances[d.leader])
	for _, a := range o.addrs {
		o.send(a, o.cfg.Port, &message{kind: orders, term: d.term, index: uint16(d.leader)})
	}
	return nil
}

// rename gives the writer's name to an instance that serves.
func (o *monitor) rename(i int) {
	if o.named != i {
		o.named = i
		o.m.Mark("cluster.renamed")
	}
}

// name answers a client as a name server does: with what it was told last, be it
// alive or not.
func (o *monitor) name(from host.Addr, in message) {
	out := message{kind: answer, id: in.id, role: in.role, term: o.now.term, index: nobody, last: o.cfg.TTL}
	if out.index = uint16(o.named); in.role == Reads {
		for range o.seen {
			o.turn = (o.turn + 1) % len(o.seen)
			if s := &o.seen[o.turn]; s.role == Reads && s.ready && o.lives(o.turn) {
				out.index = uint16(o.turn)
				break
			}
		}
	}
	o.send(from, o.cfg.Port+namesPort, &out)
}

func (o *monitor) send(to host.Addr, port host.Port, m *message) {
	o.m.Charge(host.WorkMessage, 1)
	o.out = encode(o.out, m)
	o.m.Send(to, port, o.out)
}
