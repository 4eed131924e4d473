// Package ha adds automatic failover to a design: the monitors of engine/cluster,
// the clients' endpoints, planned switchovers and the checks of leases.
package ha

import (
	"slices"
	"time"

	"tornpage/engine/cluster"
	"tornpage/engine/host"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// Cluster is the instances and monitors of one run. A design calls AddTo in its
// Build, and Join at each boot of an instance.
type Cluster struct {
	// Dependencies are the processes whose faults may justify replacing a live writer.
	Dependencies []string
	// OverloadedAt is when the writer last gave up on storage that may merely be slow. That justifies replacing it too.
	OverloadedAt time.Duration

	env     *scenario.Env
	cfg     cluster.Config
	members map[string]member
	checker leaseChecker
}

type member struct {
	cluster.Member
	boot uint64
}

// New returns a cluster of the given instances, in the order of promotion.
func New(env *scenario.Env, instances ...string) *Cluster {
	c := &Cluster{env: env, cfg: ReadConfig(env.Values), members: map[string]member{}}
	c.cfg.Instances = instances
	c.checker = leaseChecker{First: violation.NewFirst(env, "leases", "writer start"), Cluster: c, stableSince: faults.Never, leasedSince: map[string]time.Duration{},
		instances: map[string]*observedInstance{}, monitors: map[string]*monitorModel{}, writers: map[uint64]string{},
		promotion: violation.NewFirst(env, PromotionCheck.Name, "promotion")}
	return c
}

// AddTo completes a topology that has the instances and their storage.
func (c *Cluster) AddTo(t *scenario.Topology) {
	// A failover waits for the lease of a dead writer, and perhaps for that of a failed successor.
	t.Timers += 2*c.cfg.Lease + c.cfg.Opening + c.cfg.TTL

	boot := func(m host.Machine) { cluster.RunMonitor(c.checker.observeMonitor(c.env.Server(m)), c.cfg) }
	zones := []string{"control", "a", "b"}
	for i, name := range c.cfg.Monitors {
		t.Nodes = append(t.Nodes, c.env.StorageNode(name, zones[i], boot, monitorDisk))
	}
	t.Endpoints.Finder, t.Switchover, t.Instances = c.Finder, c.switchover, c.cfg.Instances
	t.Availability = append(t.Availability, faults.Tolerance{Servers: c.cfg.Monitors, Of: faults.AnyImpairment &^ faults.SlowDisk, AtOnce: (len(c.cfg.Monitors) - 1) / 2})
	if len(c.cfg.Instances) > 1 {
		t.Primary = c.cfg.Instances[0]
	}
	t.ExpectedExits = append(slices.Clip(t.ExpectedExits), cluster.ErrAnotherRole)
	c.checker.First.AddTo(t)
	if len(c.cfg.Instances) > 2 { // otherwise there is only one successor
		c.checker.promotion.AddTo(t)
	}
}

// Finder gives clients with even numbers a cached name, and the others a
// topology-aware driver.
func (c *Cluster) Finder(m host.Machine) cluster.Finder {
	if name := m.Name(); name != scenario.AuditName && name[len(name)-1]%2 == 0 {
		return cluster.NewNames(m, c.cfg)
	}
	return cluster.NewDriver(m, c.cfg)
}

// Join makes a boot of an instance a member.
func (c *Cluster) Join(m host.Machine) cluster.Member {
	joined := cluster.Join(c.checker.observeInstance(m), c.cfg)
	c.members[m.Name()] = member{joined, m.Boot()}
	return joined
}

// WriterFenced tells the check of leases that a repair of storage has stopped the writer. Like one
// that has restarted, it may be replaced if it takes too long to open again.
func (c *Cluster) WriterFenced(name string) {
	if name == c.checker.writer {
		c.checker.stableSince = faults.Never
	}
}

// running returns an instance of a simulated run, unless it is down.
func (c *Cluster) running(name string) (cluster.Member, bool) {
	m, ok := c.members[name]
	return m.Member, ok && c.env.World.Up(name) && c.env.World.Boots(name) == m.boot
}

func (c *Cluster) switchover(target string) {
	if m, ok := c.running(target); ok {
		m.RequestSwitchover()
	}
}

// LeaseCheck describes the check of leases.
var LeaseCheck = scenario.Check{Name: "leases", Rule: "one lease holder at a time", Violation: "The writer's lease was violated."}
