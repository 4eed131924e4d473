// Package register is the key-value workload whose history is checked for
// linearizability and consistent replica read views.
package register

import (
	"cmp"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/cluster"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/wal"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
	"tornpage/faults"
)

// Workload returns the workload.
func Workload() scenario.Workload {
	return scenario.Workload{
		Name: "register", About: "gets, puts, compare-and-sets and multi-key transactions",
		Requires: scenario.Keys, AuditsPast: true, ChecksAsyncCommits: true, HasIndexedTable: true,
		Settings: slices.Concat(scenario.Common("keys", "group", "writes", "deletes", "mix", "value.bytes", "value.fixed"),
			scenario.Declare(setting.ReadIndexedTable), scenario.Declare(setting.ReadDrain)),
		SearchWeight: 32,
		Profile:      faults.Profile{Variants: []faults.Variant{commitBound("32", "0s"), commitBound("16", "1ms")}},
		Params: []faults.Dim{
			{Key: "clients", Values: []string{"4", "2", "8"}},
			{Key: "keys", Values: []string{"48", "96"}},
			{Key: "writes", Values: []string{"50", "80"}},
		},
		Measured: []faults.KV{{Key: "keys", Value: "10000"}},
		New:      newDriver,
	}
}

// commitBound returns settings under which commits, and not page reads, are the bottleneck, so that faults meet groups of commits.
func commitBound(clients, think string) faults.Variant {
	return faults.Variant{
		Params: []faults.KV{
			{Key: "clients", Value: clients}, {Key: "think", Value: think}, {Key: "timeout", Value: "1s"},
			{Key: "keys", Value: "96"}, {Key: "writes", Value: "90"},
		},
		Config: []faults.KV{{Key: "pool.pages", Value: "256"}},
	}
}

func newDriver(env *scenario.Env) (scenario.Driver, error) {
	d := &driver{env: env, drain: session.NewDrain(env)}
	if env.Settings.Compute.Relational {
		return &indexedDriver{d, session.Integrity{Env: env}}, nil
	}
	return d, nil
}

// dial connects to a server for the kind of table that the run has.
func (d *driver) dial(m host.Machine, r *host.Rand, server string, to target, timeout time.Duration) (connection, error) {
	if d.env.Settings.Compute.Relational {
		return dialIndexed(d.env, m, r, server, to, timeout)
	}
	return db.Dial(m, server, scenario.Port, timeout)
}

type driver struct {
	env   *scenario.Env
	drain *session.Drain
	// Arenas for the many short slices that the history keeps.
	keys    []int64
	numbers []uint64
}

// carve takes n elements from an arena, which it replaces when it is used up.
func carve[T any](arena *[]T, n int) []T {
	if n > len(*arena) {
		*arena = make([]T, max(n, 256))
	}
	part := (*arena)[:n:n]
	*arena = (*arena)[n:]
	return part
}

func (d *driver) newClient(c *scenario.Client) *client {
	env := d.env
	return &client{Client: c, d: d, s: env.Settings, rec: env.Recorder, writer: scenario.WriterName,
		replica: env.Endpoints.Replica, router: env.NewRouter(), last: map[int64]uint64{}}
}

func (d *driver) Client(c *scenario.Client) func(host.Machine) { return d.newClient(c).boot }

// Verdicts adds nothing: every operation is in the key-value history.
func (d *driver) Verdicts() []checkers.Verdict { return nil }

// auditTimeout limits one request of an audit. Through a proxy, a request takes several round trips.
func (d *driver) auditTimeout() time.Duration {
	if d.env.Settings.Compute.Relational {
		return scenario.AuditTimeout + d.env.AuditExtension
	}
	return time.Duration(d.env.Hardware.TimeoutFactor()) * time.Second
}

// Audit reads every key, those that clients write together in one snapshot. That is
// as good as one by one: the checks hold an answer against the history key by key,
// and views knows besides that its values are of one moment. What is not answered is
// asked again key by key, so that a page that cannot be read hides no other.
func (d *driver) Audit(m host.Machine) {
	c := d.newClient(&scenario.Client{})
	c.id = c.rec.NewClientID()
	size, r := c.s.Group, m.Rand("register.audit", 0)
	for k := int64(0); k < c.s.Keys; {
		name, err := c.router.Find(m, c.writer, cluster.Writes)
		if err != nil {
			continue
		}
		conn, err := d.dial(m, &r, name, toWriter, d.auditTimeout())
		if err != nil {
			m.Sleep(10 * time.Millisecond)
			continue
		}
		for k < c.s.Keys && conn.Broken() == nil {
			keys := c.from(k, size)
			c.writer, c.answered = name, false
			c.read(c.op(checkers.MultiGet, keys...), conn, false)
			if !c.answered {
				alone := size == 1
				size = 1
				c.rejected = true // where another server may answer, that one is asked
				if conn.Broken() != nil || c.reroute(m, conn) || !alone {
					continue
				}
			}
			k += int64(len(keys))
			d.env.AuditSteps++
		}
	}
}

func (d *driver) Writes(op *checkers.Op) bool { return op.Writes() }

func (d *driver) AuditAsOf(m host.Machine, r *host.Rand, server string, at wal.LSN) (wrong error) {
	for k := int64(0); k < d.env.Settings.Keys; {
		conn, err := d.dial(m, r, server, toRestore, d.auditTimeout())
		if err != nil {
			m.Sleep(10 * time.Millisecond)
			continue
		}
		for ; k < d.env.Settings.Keys; k++ {
			values, _, err := conn.MultiGet([]int64{k})
			if err != nil {
				break
			}
			wrong = cmp.Or(wrong, d.env.Recorder.CheckValueAsOf(k, DecodeValue(values.At(0)), at))
			d.env.AuditSteps++
		}
	}
	return wrong
}
