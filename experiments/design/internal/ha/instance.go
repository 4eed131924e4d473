package ha

import (
	"time"

	"tornpage/engine/cluster"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments/scenario"
)

// observedInstance is the machine of an instance in a checked run. It derives the instance's
// lease from its messages, without asking the engine. Times are on the instance's clock.
type observedInstance struct {
	host.Machine
	checker  *leaseChecker
	term     uint64                   // the highest that it has heard of
	released bool                     // it has given that term up
	reports  map[uint64]time.Duration // by ID: when it was sent
	leases   map[string]time.Duration // by monitor: when its lease of that term ends
}

func (c *leaseChecker) observeInstance(m host.Machine) host.Machine {
	if c.env.Mode != scenario.Checked {
		return m
	}
	c.instances[m.Name()] = &observedInstance{Machine: c.observe(m), checker: c, reports: map[uint64]time.Duration{}, leases: map[string]time.Duration{}}
	return c.instances[m.Name()]
}

// holdsLease reports whether a majority of monitors have granted leases that still run (rule F7),
// each counted from when its report was sent, and the instance has not released them (F8).
func (o *observedInstance) holdsLease() bool {
	running := 0
	for _, monitor := range o.checker.cfg.Monitors {
		if o.Now() < o.leases[monitor] {
			running++
		}
	}
	return !o.released && 2*running > len(o.checker.cfg.Monitors)
}

// Send notes reports and releases.
func (o *observedInstance) Send(to host.Addr, port host.Port, b []byte) {
	if port == o.checker.cfg.Times().Port {
		switch out := cluster.DecodeDatagram(b); out.Kind {
		case cluster.KindReport:
			o.reports[out.ID] = o.Now()
		case cluster.KindRelease:
			o.reports[out.ID] = o.Now() // a monitor in a later term answers it like a report, perhaps with a lease
			o.released = true
		}
	}
	o.Machine.Send(to, port, b)
}

// Handle verifies that the instance claims no more of a lease than its messages give it.
func (o *observedInstance) Handle(port host.Port, f func(host.Addr, []byte)) {
	c := o.checker
	if port != c.cfg.Times().Port {
		o.Machine.Handle(port, f)
		return
	}
	o.Machine.Handle(port, func(from host.Addr, b []byte) {
		if !o.holdsLease() {
			c.leasedSince[o.Name()] = c.env.World.Now()
		}
		if in := cluster.DecodeDatagram(b); in.Kind == cluster.KindOrders {
			o.obey(o.NameOf(from), in)
		}
		f(from, b)
		if m, ok := c.running(o.Name()); ok && m.Leased() && !o.holdsLease() {
			c.Fail("%s claims a lease in term %d that a majority of monitors has not given it", o.Name(), o.term)
		}
	})
}

func (o *observedInstance) obey(monitor string, orders cluster.Datagram) {
	if orders.Term > o.term {
		o.term, o.released = orders.Term, false
		clear(o.leases)
	}
	if sent, ok := o.reports[orders.ID]; ok && orders.Term == o.term && orders.Lease > 0 {
		o.leases[monitor] = max(o.leases[monitor], sent+orders.Lease)
	}
}

// Serve is Env.Serve for an instance, under the check of Checked.
func (c *Cluster) Serve(m host.Machine, backend db.Backend) {
	c.env.Serve(m, c.Checked(m.Name(), backend))
}

// Checked adds a check that a writer answers only while it holds its lease (rule F2).
func (c *Cluster) Checked(instance string, backend db.Backend) db.Backend {
	if c.env.Mode == scenario.Checked {
		return checkedBackend{backend, c, instance}
	}
	return backend
}

type checkedBackend struct {
	db.Backend
	cluster *Cluster
	name    string
}

// Vouch implements db.Backend.
func (b checkedBackend) Vouch() bool {
	vouched := b.Backend.Vouch()
	if vouched && !b.HoldsLease() {
		b.cluster.checker.Fail("%s answered a client without a lease", b.name)
	}
	return vouched
}

// HoldsLease lets the checks of a wrapping design ask whether this writer may answer now.
func (b checkedBackend) HoldsLease() bool { return b.cluster.checker.instances[b.name].holdsLease() }
