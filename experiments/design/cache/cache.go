package cache

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/engine/cluster"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/querycache"
	"tornpage/experiments/design/internal/violation"
	"tornpage/experiments/design/local"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// MemcachedName is the process that stores results under memqcache_method=memcached.
// A served database has no such node and must map the name to MemcachedAddress.
const MemcachedName = "memcached"

const (
	zone    = "a" // that of the first writer
	oidDisk = "oiddir"
)

func proxyName(i int) string { return fmt.Sprint("proxy", i+1) }

// Design returns the cache in front of the local design.
func Design() scenario.Design {
	d := Wrap(local.Design())
	d.Name, d.About = "cache", "query cache proxies in front of local, or as cache-DESIGN in front of any design (pgpool-II)"
	d.Wrap, d.Variants = Wrap, d.Variants[:1] // local has the rows of its own variants
	d.ModelledOn = map[string]string{"cache": scenario.OwnVariant, "cache cache.mode=pgpool": "pgpool-II"}
	d.CellNotes = []scenario.CellNote{{Row: "cache", Guarantees: scenario.Linearizable, Text: strings.TrimSpace(d.RealSystem)}}
	return d
}

// Wrap returns the design "cache-NAME", whose clients reach inner's writer through
// proxies. Reads from replicas bypass them.
func Wrap(inner scenario.Design) scenario.Design {
	d := inner
	d.Name, d.About = "cache-"+inner.Name, "query cache proxies in front of "+inner.About
	d.Settings = slices.Concat(scenario.Declare(readSettings), scenario.Declare(MemcachedAddress), inner.Settings)
	d.Checks = append([]scenario.Check{
		{Name: "revoked", Rule: "a commit waits until no query cache holds a lease on its keys", Violation: "A commit began while a query cache could still serve the old value."},
	}, inner.Checks...)
	d.Variants = append([][]faults.KV{{{Key: "cache.mode", Value: "pgpool"}}}, inner.Variants...)
	d.RealSystem = "pgpool-II behaves as cache.mode=pgpool does; the default mode is tornpage's own. " + inner.RealSystem
	if inner.Faults != nil {
		d.Faults = func(uses scenario.Features) scenario.Faults { return addFaults(inner.Faults(uses), uses) }
	}
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		s, err := checkedSettings(env.Values)
		if err != nil {
			return scenario.Topology{}, err
		}
		t, err := inner.Build(env)
		(&tier{env: env, settings: s, inner: t.Endpoints}).addTo(&t)
		return t, err
	}
	return d
}

// tier is the cache of one run.
type tier struct {
	settings
	env    *scenario.Env
	inner  scenario.Endpoints
	leases *leaseChecker // nil outside Checked runs
}

func (c *tier) addTo(t *scenario.Topology) {
	t.Timers += c.Lease // a writer waits for one lease when it starts

	if c.Pgpool && !c.Disabled {
		t.Guarantees = cmp.Or(t.Guarantees, scenario.StandardGuarantees) &^ (scenario.Linearizable | scenario.LinearizableReplicas)
	}

	env, nodes := c.env, c.proxies
	drawsFaults := env.Mode == scenario.Checked || env.Mode == scenario.Real
	if drawsFaults { // fault targets exist under all settings
		nodes = max(nodes, targetedProxies)
	}
	var disks []string
	if c.Pgpool {
		disks = []string{oidDisk}
	}
	for i := range nodes {
		t.Nodes = append(t.Nodes, env.ComputeNode(proxyName(i), zone, c.bootProxy, disks...))
	}
	if drawsFaults || c.Memcached != "" && env.Mode != scenario.Served {
		t.Nodes = append(t.Nodes, env.StorageNode(MemcachedName, zone, c.bootMemcached))
	}
	for i := range c.proxies {
		t.Endpoints.Proxies = append(t.Endpoints.Proxies, proxyName(i))
	}
	c.declareAvailability(t)
	t.Endpoints.Finder = func(m host.Machine) cluster.Finder {
		return &finder{tier: c, m: m, router: c.innerRouter(), random: m.Rand("cache.proxy", 0), last: -1}
	}
	if env.Mode == scenario.Checked {
		c.leases = &leaseChecker{First: violation.NewFirst(env, "revoked", "commit"), env: env, duration: c.Lease, epochs: map[uint64]*checkedWriter{}}
		c.leases.AddTo(t)
	}
	next := env.WrapWriter
	env.WrapWriter = func(m host.Machine, backend db.Backend) db.Backend {
		var writer *checkedWriter
		leaseServer := m
		if c.leases != nil {
			writer, leaseServer = c.leases.newWriter(m, backend)
		}
		backend = env.TrackSessions(m, backend) // a wrapper above the cache would hide it from pgwire
		if c.slowRead > 0 {
			backend = &slowReads{backend, m, c.slowRead, m.Rand("cache.slow-read", 0)}
		}
		if c.leases != nil {
			backend = checkedCommits{backend, writer}
		}
		backend = querycache.Attach(leaseServer, c.Config, backend)
		if next != nil {
			return next(m, backend)
		}
		return backend
	}
}

func (c *tier) innerRouter() *scenario.Router { return (&scenario.Env{Endpoints: c.inner}).NewRouter() }

func (c *tier) bootProxy(m host.Machine) {
	router := c.innerRouter()
	if c.leases != nil && !c.Pgpool {
		m = c.leases.newProxy(m)
	}
	proxy := querycache.ServeProxy(c.counting(m), c.Config, scenario.Port, func() (string, error) {
		if c.inner.SharedCatalog { // one writer must see all commits
			return scenario.WriterName, nil
		}
		return router.Find(m, scenario.WriterName, cluster.Writes)
	})
	if c.leases != nil {
		c.leases.started(m, proxy)
	}
	waitForever(m)
}

func (c *tier) bootMemcached(m host.Machine) {
	querycache.ServeMemcached(m, c.Limits)
	waitForever(m)
}

func waitForever(m host.Machine) {
	for never := m.NewCond(host.WaitWork); ; {
		never.Wait()
	}
}

// counting returns a machine that reports hits and misses as metrics and gauges.
func (c *tier) counting(m host.Machine) host.Machine {
	if c.env.Mode == scenario.Served {
		return m
	}
	counts := map[string]int64{}
	return scenario.OnMark(m, func(mark string) {
		if mark == "cache.hit" || mark == "cache.miss" {
			counts[mark]++
			c.env.Metrics.Add(mark, 1)
			c.env.Gauge(m.Name(), strings.Replace(mark, ".", " ", 1)+" count", counts[mark])
		}
	})
}

// finder gives each connection of a client a random proxy, but not the previous one, which may have failed.
type finder struct {
	*tier
	m      host.Machine
	router *scenario.Router
	random host.Rand
	last   int // the number of the previous proxy
}

func (f *finder) Find(role cluster.Role) (string, error) {
	if role == cluster.Reads {
		return f.router.Find(f.m, f.inner.Replica, role)
	}

	// Memcached survives the final power cut. In this mode its old results would answer the audit, and could hide a lost commit.
	if f.Pgpool && f.Memcached != "" && f.m.Name() == scenario.AuditName {
		return f.router.Find(f.m, scenario.WriterName, role)
	}

	next := int(f.random.N(uint64(f.proxies)))
	if next == f.last {
		next = (next + 1) % f.proxies
	}
	f.last = next
	return proxyName(next), nil
}
