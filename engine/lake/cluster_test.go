package lake

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/sim"
)

// testCluster is a simulated deployment, plus the processes db1, db2 and ops,
// which run functions on request.
type testCluster struct {
	*sim.World
	cfg    Config
	queued map[string][]func(host.Machine)
}

func testConfig() Config {
	return Config{
		Safekeepers: []string{"sk1", "sk2", "sk3", "sk4", "sk5", "sk6"}, Pageservers: []string{"ps1", "ps2"}, Shards: 1, StripePages: 1,
		Objects: objects.Config{Server: "store"}, Timeout: 100 * time.Millisecond, Offline: time.Hour,
		GCInterval: 50 * time.Millisecond, Lease: 200 * time.Millisecond,
	}
}

// newCluster leaves every process down.
func newCluster(t testing.TB, cfg Config) *testCluster {
	c := &testCluster{cfg: cfg, queued: map[string][]func(host.Machine){}}
	world := sim.Config{Seed: 1, MaxEvents: 1 << 62}
	add := func(boot func(host.Machine, Config), names ...string) {
		for _, name := range names {
			world.Machines = append(world.Machines, sim.Machine{Name: name + "-m", Zone: "a", Disks: []sim.Disk{{Name: "data"}, {Name: "objects"}}})
			world.Hosts = append(world.Hosts, sim.Host{Name: name, Machine: name + "-m", Boot: func(m host.Machine) { boot(m, c.cfg) }})
		}
	}
	add(RunSafekeeper, cfg.Safekeepers...)
	add(RunPageserver, cfg.Pageservers...)
	add(RunController, "controller")
	add(func(m host.Machine, cfg Config) { objects.Run(m, cfg.Objects) }, "store")
	add(func(m host.Machine, _ Config) {
		for ; ; m.Sleep(5 * time.Millisecond) {
			for _, f := range c.queued[m.Name()] {
				m.Go("command", func() { f(m) })
			}
			c.queued[m.Name()] = slices.Delete(c.queued[m.Name()], 0, len(c.queued[m.Name()]))
		}
	}, "db1", "db2", "ops")
	var err error
	c.World, err = sim.New(world)
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

var errBlocked = errors.New("blocked")

// on runs f in a process. If f takes longer than limit, it goes on in the background.
func (c *testCluster) on(process string, limit time.Duration, f func(host.Machine) error) error {
	result := errBlocked
	c.queued[process] = append(c.queued[process], func(m host.Machine) { result = f(m) })
	for deadline := c.Now() + limit; result == errBlocked && c.Now() < deadline && c.Failure() == nil; {
		c.Run(c.Now() + time.Millisecond)
	}
	return result
}
