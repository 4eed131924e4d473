package ndb

import (
	"slices"
	"time"

	"tornpage/engine/cluster"
	"tornpage/engine/host"
	"tornpage/engine/ndb"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

const (
	redoDisk       = "redo"
	tablespaceDisk = "tablespace"
	// directIOPages is the operating system's cache of a tablespace, which stands in
	// for O_DIRECT. An unlimited one would hide every miss of the page buffer.
	directIOPages = 16
)

var zones = []string{"a", "b", "c"}

// Design returns the design.
func Design() scenario.Design {
	return scenario.Design{
		Name: "ndb", About: "a shared-nothing in-memory cluster whose commits reach disk later (MySQL NDB Cluster)",
		Checks: checkDescriptions, Aliases: aliases, WaitLabels: scenario.WaitLabels{"Net:PageServer": "Net:DataNode"},
		Marks: scenario.MarkMeanings{
			"ndb.lock-timeout": {Event: scenario.Waited, Source: "a row lock until its timeout"},
			"ndb.redo-full":    {Event: scenario.Waited, Source: "room in its redo log"},
		},
		Offers: scenario.Keys | scenario.Tables | scenario.OwnEngine | scenario.EpochCommits,
		Settings: slices.Concat(scenario.Declare(readSettings), scenario.Common("cores.storage"),
			scenario.RoleSettings(redoDisk, tablespaceDisk), scenario.Common("cpu.storage.speed")),
		Faults: targets, Build: build,
		Variants:   [][]faults.KV{{{Key: "ndb.replicas", Value: "1"}}},
		ModelledOn: map[string]string{"ndb": "MySQL NDB Cluster", "ndb ndb.replicas=1": "MySQL NDB Cluster"},
		CellNotes: []scenario.CellNote{{Row: "ndb", Guarantees: scenario.DurableAfterCrash,
			Text: "Only if the whole cluster fails. The crash of one node loses nothing."}},
	}
}

// deployment is the state of one run.
type deployment struct {
	settings
	env         *scenario.Env
	check       *checker // nil outside checked runs
	connections int
}

func build(env *scenario.Env) (scenario.Topology, error) {
	d := &deployment{settings: readSettings(valuesFor(env)), env: env}
	if err := d.cfg.Validate(); err != nil {
		return scenario.Topology{}, err
	}
	if _, set := faults.Lookup(env.Plan.Params, "timeout"); !set && env.Mode == scenario.Real {
		env.Settings.Timeout = d.cfg.Lease() // a client may wait for real syncs on every data node
	}
	t := scenario.Topology{Nodes: d.nodes(), FaultExits: ndb.FaultExits(), DataCopies: 2 * d.cfg.Replicas} // in memory and in the log
	t.DescribeMessage = d.describeMessage
	if d.cfg.Replicas > 1 {
		t.Guarantees, t.Primary = scenario.DurableAfterFailover|scenario.DurableAfterDiskLoss, d.cfg.DataNodes[0]
	}
	t.Endpoints = scenario.Endpoints{ClientZone: "app", Finder: d.newFinder, SharedCatalog: len(d.cfg.SQLNodes) > 1}
	for group := range slices.Chunk(d.cfg.DataNodes[:d.cfg.Groups*d.cfg.Replicas], d.cfg.Replicas) {
		t.Dependencies = append(t.Dependencies, scenario.Dependency{Role: "node group member", Nodes: group, Needed: 1, Copies: len(group)})
	}

	t.Availability = faults.Availability{
		{Servers: d.cfg.DataNodes, Of: faults.Stopped | faults.Paused, Holds: d.survives,
			While: "all but one are running members, and that one has a replica and leaves a majority or an arbitrator"},
		{Servers: d.cfg.SQLNodes, Of: faults.Stopped, AtOnce: len(d.cfg.SQLNodes) - 1},
	}

	// Recovery waits for missed heartbeats, the arbitrator, locks and a global checkpoint.
	t.Timers = 5*d.cfg.Heartbeat + d.cfg.ArbitrationTimeout + d.cfg.LockTimeout + d.cfg.GCPInterval

	if env.Mode != scenario.Served {
		o := newObserver(env, &d.cfg)
		d.cfg.Events, t.Verdicts, d.check = o.events(), o.verdicts, o.check
		t.MeasuredVerdict = o.split.Verdict
		if env.Mode == scenario.Measured && d.cfg.Replicas > 1 {
			t.LaggingCopy = func(wal.LSN) string { return o.lagging } // active nodes have every commit
		}
	}
	return t, nil
}

// survives reports whether only one data node is impaired, and all others are running members.
// Otherwise the cluster may have to restart, which can wait for that node.
func (d *deployment) survives(impaired faults.Impaired) bool {
	if d.cfg.Replicas == 1 || impaired.Count(faults.Stopped|faults.Paused, d.cfg.DataNodes...) > 1 {
		return false
	}
	if d.env.World == nil {
		return true
	}

	for i, name := range d.cfg.DataNodes {
		isMember := d.check.view.Active.Has(ndb.NodeID(i)) && d.env.World.Up(name) && d.env.World.Boots(name) == d.check.memberBoots[name]
		if !isMember && impaired.Count(faults.Stopped|faults.Paused, name) == 0 {
			return false
		}
	}
	return true
}

func (d *deployment) nodes() (nodes []scenario.Node) {
	env := d.env
	for i, name := range d.cfg.SQLNodes {
		nodes = append(nodes, env.ComputeNode(name, zones[i%d.zones], d.bootSQLNode))
	}
	for i, name := range d.cfg.DataNodes {
		boot := func(m host.Machine) { ndb.RunDataNode(d.check.bootDataNode(d.supervise(m), ndb.NodeID(i)), &d.cfg) }
		n := env.StorageNode(name, zones[i%d.cfg.Replicas%d.zones], boot, redoDisk, tablespaceDisk)
		n.Disks[1].Config.CachePages = directIOPages
		nodes = append(nodes, n)
	}
	for i, name := range d.cfg.ManagementNodes {
		nodes = append(nodes, env.ComputeNode(name, zones[(i+2)%d.zones], d.bootManagementNode))
	}
	if env.Mode&(scenario.Checked|scenario.Real) != 0 {
		nodes = append(nodes, standIns(env, nodes)...)
	}
	return nodes
}

func idle(m host.Machine) {
	for never := m.NewCond(host.WaitWork); ; {
		never.Wait()
	}
}

func (d *deployment) bootSQLNode(m host.Machine) {
	backend := ndb.OpenSQLNode(d.supervise(m), &d.cfg)
	d.env.Checkpoint = func() {
		if err := backend.Checkpoint(); err != nil {
			m.Logf("the last global checkpoint failed: %v", err)
		}
	}
	d.env.Serve(m, backend)
	d.env.Opened(m, backend)
	if len(d.cfg.ManagementNodes) == 0 {
		m.Go("operator", func() { d.grow(m, backend.(ndb.Management)) })
	}
	if d.churnPause > 0 && d.env.Mode == scenario.Checked {
		d.churn(m, backend.NewSession())
	}
	idle(m)
}

func (d *deployment) bootManagementNode(m host.Machine) {
	d.grow(m, ndb.StartManagementNode(m, &d.cfg))
	idle(m)
}

// grow adds a node group after the delay of ndb.add-group, if that is set.
func (d *deployment) grow(m host.Machine, node ndb.Management) {
	if d.growAfter > 0 {
		m.Sleep(d.growAfter)
		if err := node.Grow(d.cfg.Groups + 1); err != nil {
			d.env.Server(m).Exit(err)
		}
	}
}

// supervised is a process that starts again after it exits, as under NDB's angel process.
type supervised struct {
	host.Machine
	env   *scenario.Env
	delay time.Duration
}

func (d *deployment) supervise(m host.Machine) host.Machine {
	if d.env.Mode != scenario.Checked || d.restartDelay == 0 {
		return d.env.Server(m)
	}
	return supervised{d.env.Server(m), d.env, d.restartDelay}
}

func (s supervised) Exit(reason error) {
	w, name := s.env.World, s.Name()
	w.At(w.Now()+s.delay, func() {
		if w.On(w.MachineOf(name)) {
			s.env.Health.Boot(name)
		}
	})
	s.Machine.Exit(reason)
}

// balancer gives a client process the SQL nodes in turn.
type balancer struct {
	nodes []string
	next  *int
}

// newFinder shares one turn among the clients of a measured run, which spreads them evenly.
func (d *deployment) newFinder(m host.Machine) cluster.Finder {
	if d.env.Mode == scenario.Measured {
		return balancer{d.cfg.SQLNodes, &d.connections}
	}
	return balancer{d.cfg.SQLNodes, new(int(m.Lookup(m.Name())))}
}

func (b balancer) Find(cluster.Role) (string, error) {
	*b.next++
	return b.nodes[*b.next%len(b.nodes)], nil
}

// checkDescriptions describes the design's own checks.
var checkDescriptions = []scenario.Check{
	{Name: "replicas", Rule: "the replicas of each row are equal", Violation: "Two data nodes hold different versions of a row."},
	{Name: "failover", Rule: "nothing acknowledged is lost while the cluster keeps running", Violation: "A membership change lost or split a transaction."},
	{Name: "epochs", Rule: "a system restart loses only whole epochs after the last global checkpoint", Violation: "A global checkpoint or a system restart did not keep whole epochs."},
	{Name: "partition", Rule: "only one set of data nodes serves", Violation: "The survival rules were violated."},
}
