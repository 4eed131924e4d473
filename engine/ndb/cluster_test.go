package ndb_test

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/ndb"
	"tornpage/sim"
)

func testConfig(replicas, groups, spareGroups, managers int) *ndb.Config {
	const ms, plenty = time.Millisecond, 1 << 30
	c := &ndb.Config{
		SQLNodes: []string{"sql1", "sql2"}, Replicas: replicas, Groups: groups, Threads: 1, ReceiveThreads: 1,
		Heartbeat: 50 * ms, ArbitrationTimeout: 100 * ms, StartPartialTimeout: 500 * ms, LockTimeout: 100 * ms,
		EpochInterval: 100 * ms, GCPInterval: 30 * time.Second,
		RedoDisk: "disk", LCPBytes: 4 << 10, CheckpointSpeed: plenty, RedoBytes: plenty, RedoBuffer: 1 << 20, PageSize: 128, PageBuffer: 256,
		DataMemory: plenty, IndexMemory: plenty, BatchRows: 2,
		MaxTables: 8, MaxOrderedIndexes: 16, MaxUniqueIndexes: 8, MaxScans: 8, MaxTransactions: 8, MaxOperations: 1000,
	}
	for i := range replicas * (groups + spareGroups) {
		c.DataNodes = append(c.DataNodes, fmt.Sprint("d", i+1))
	}
	for i := range managers {
		c.ManagementNodes = append(c.ManagementNodes, fmt.Sprint("mgm", i+1))
	}
	return c
}

// cluster is a simulated cluster whose SQL nodes run the test's functions.
type cluster struct {
	*sim.World
	t      require.TestingT
	cfg    *ndb.Config
	view   ndb.View
	rows   map[installation][]ndb.RowDigest
	jobs   map[string][]func(ndb.Backend)
	groups int // that the operator wants
	log    []string
}

// installation is one node's change to a view. The nodes do not change at the same instant.
type installation struct {
	view ndb.ViewID
	node ndb.NodeID
}

const pollInterval = 5 * time.Millisecond

func startCluster(t require.TestingT, cfg *ndb.Config) *cluster {
	require.NoError(t, cfg.Validate())
	c := &cluster{t: t, cfg: cfg, jobs: map[string][]func(ndb.Backend){}, rows: map[installation][]ndb.RowDigest{}, groups: cfg.Groups}
	cfg.Events.Activated = func(v ndb.View, _ ndb.Epoch) {
		if v.Active != c.view.Active || v.ID.Generation() != c.view.ID.Generation() {
			c.logf("generation %d: %v", v.ID.Generation(), cfg.NamesOf(v.Active))
		}
		c.view = v
	}
	cfg.Events.Decided = func(_ ndb.View, survivors ndb.NodeSet, rule ndb.Rule) { c.logf("%v: %v", cfg.NamesOf(survivors), rule) }
	cfg.Events.Installed = func(id ndb.NodeID, v ndb.View, rows iter.Seq[ndb.RowDigest]) {
		c.rows[installation{v.ID, id}] = slices.Collect(rows)
	}
	world := sim.Config{Seed: 1}
	for _, name := range cfg.Names() {
		world.Machines = append(world.Machines, sim.Machine{Name: name + "-m", Zone: "a", Disks: []sim.Disk{{Name: "disk"}}})
		world.Hosts = append(world.Hosts, sim.Host{Name: name, Machine: name + "-m", Boot: c.boot})
	}
	var err error
	c.World, err = sim.New(world)
	require.NoError(t, err)
	c.BootAll()
	c.wait(60 * time.Millisecond)
	return c
}

func (c *cluster) logf(format string, args ...any) {
	c.log = append(c.log, fmt.Sprintf(format, args...))
}

func (c *cluster) boot(m host.Machine) {
	switch name := m.Name(); {
	case slices.Contains(c.cfg.DataNodes, name):
		ndb.RunDataNode(m, c.cfg)
	case slices.Contains(c.cfg.SQLNodes, name):
		for backend := ndb.OpenSQLNode(m, c.cfg); ; m.Sleep(pollInterval) {
			for _, job := range c.jobs[name] {
				m.Go("job", func() { job(backend) })
			}
			delete(c.jobs, name)
		}
	default:
		for node := ndb.StartManagementNode(m, c.cfg); node.Grow(c.groups) == nil; {
			m.Sleep(c.cfg.Heartbeat)
		}
	}
}

func (c *cluster) wait(d time.Duration) {
	c.Run(c.Now() + d)
	if f := c.Failure(); f != nil {
		require.NoError(c.t, f)
	}
}

// on runs a function on an SQL node, and reports whether it returned within the time.
func (c *cluster) on(node string, limit time.Duration, f func(ndb.Backend)) (done bool) {
	finished := false
	c.jobs[node] = append(c.jobs[node], func(b ndb.Backend) { f(b); finished = true })
	for deadline := c.Now() + limit; !finished && c.Now() < deadline; c.wait(pollInterval) {
		c.Boot(node)
	}
	return finished
}

// execute runs statements in a session of their own.
func (c *cluster) execute(node string, stmts ...db.Stmt) *db.Results {
	var out db.Results
	require.True(c.t, c.on(node, 5*time.Second, func(b ndb.Backend) {
		s := b.NewSession()
		s.Execute(stmts, &out)
		s.Close()
	}), "no answer")
	return &out
}

// powerFailure leaves the data nodes off.
func (c *cluster) powerFailure() {
	for _, m := range c.Machines() {
		c.PowerOff(m)
	}
	for _, name := range c.cfg.Names()[len(c.cfg.DataNodes):] {
		c.PowerOn(name + "-m")
	}
}

// requireEqualReplicas compares the nodes of each group as of the last view change that has finished.
func (c *cluster) requireEqualReplicas() {
	for g := range c.view.Groups {
		group := c.view.Active & c.cfg.Group(g)
		for id := range group.All {
			rows, installed := c.rows[installation{c.view.ID, id}]
			require.True(c.t, installed, "node %d has not installed the active view", id)
			require.Equal(c.t, c.rows[installation{c.view.ID, group.First()}], rows)
		}
	}
}
