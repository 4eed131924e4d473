package ha

import (
	"slices"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments/scenario"
)

// observedInstance is the machine of an instance in a checked run. It compares the
// instance's lease with the messages that it receives from monitors.
type observedInstance struct {
	host.Machine
	checker   *leaseChecker
	lastHeard map[string]time.Duration // by monitor, on the instance's clock
}

func (c *leaseChecker) observeInstance(m host.Machine) host.Machine {
	if c.env.Mode != scenario.Checked {
		return m
	}
	return &observedInstance{c.observe(m), c, map[string]time.Duration{}}
}

func (o *observedInstance) leased() bool {
	m, ok := o.checker.running(o.Name())
	return ok && m.Leased()
}

// Handle verifies that a lease rests on recent messages from a majority of monitors (rule F7).
func (o *observedInstance) Handle(port host.Port, f func(host.Addr, []byte)) {
	c := o.checker
	o.Machine.Handle(port, func(from host.Addr, b []byte) {
		sender := o.NameOf(from)
		if !slices.Contains(c.cfg.Monitors, sender) {
			f(from, b)
			return
		}
		if o.lastHeard[sender] = o.Now(); !o.leased() {
			c.leasedSince[o.Name()] = c.env.World.Now()
		}
		f(from, b)
		recent := 0
		for _, monitor := range c.cfg.Monitors {
			if at, ok := o.lastHeard[monitor]; ok && o.Now()-at <= c.cfg.Lease {
				recent++
			}
		}
		if o.leased() && 2*recent <= len(c.cfg.Monitors) {
			c.Fail("%s holds a lease, but has heard from only %d of %d monitors within %v", o.Name(), recent, len(c.cfg.Monitors), c.cfg.Lease)
		}
	})
}

// Serve is Env.Serve for an instance, under the check of Checked.
func (c *Cluster) Serve(m host.Machine, backend db.Backend) {
	c.env.Serve(m, c.Checked(m.Name(), backend))
}

// Checked adds a check that a writer answers only while it holds its lease (rule F2).
func (c *Cluster) Checked(instance string, backend db.Backend) db.Backend {
	if writer, ok := backend.(writerBackend); ok && c.env.Mode == scenario.Checked {
		return checkedBackend{writer, c, instance}
	}
	return backend
}

type writerBackend interface {
	db.Backend
	db.Sessions
	db.Voucher
}

type checkedBackend struct {
	writerBackend
	cluster *Cluster
	name    string
}

// Vouch implements db.Voucher.
func (b checkedBackend) Vouch() bool {
	vouched := b.writerBackend.Vouch()
	if m, ok := b.cluster.running(b.name); vouched && ok && !m.Leased() {
		b.cluster.checker.Fail("%s answered a client without a lease", b.name)
	}
	return vouched
}
