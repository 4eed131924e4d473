package pgpool

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/buffer"
	"tornpage/engine/compute"
	"tornpage/engine/compute/computetest"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/engine/querycache"
	"tornpage/engine/sql"
	"tornpage/experiments/design/cache"
	"tornpage/experiments/evidence/calibration"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// The processes that a probe connects to.
const (
	direct = scenario.WriterName
	proxy  = "proxy"
)

// testbed is a simulated database, proxy and memcached, as a probe's client sees them.
type testbed struct {
	m          host.Machine
	world      *sim.World
	loseOIDDir bool // the proxy starts on an empty disk

	unsupported string // the first feature outside the SQL subset
	err         error  // the first unexpected error
}

// simulate runs a script against a fresh testbed with the settings of the cache design.
func simulate(seed uint64, settings []faults.KV, script func(*testbed)) (*testbed, error) {
	cfg, err := cache.Config(scenario.NewValues(faults.Plan{Config: settings}, nil))
	if err != nil {
		return nil, err
	}
	const timeLimit, spareDisk = time.Minute, "spare"
	c, world := &testbed{}, sim.Config{Seed: seed}
	add := func(name string, start func(host.Machine), disks ...sim.Disk) {
		world.Machines = append(world.Machines, sim.Machine{Name: scenario.MachineOf(name), Zone: "a", Cores: 2, Disks: disks})
		world.Hosts = append(world.Hosts, sim.Host{Name: name, Machine: scenario.MachineOf(name), Boot: func(m host.Machine) {
			start(m)
			m.Sleep(timeLimit)
		}})
	}
	add(direct, func(m host.Machine) { c.check(startDatabase(m, cfg)) })
	add(cache.MemcachedName, func(m host.Machine) { querycache.ServeMemcached(m, cfg.Limits) })
	add(proxy, func(m host.Machine) {
		if c.loseOIDDir {
			cfg.OIDDir = spareDisk
		}
		querycache.ServeProxy(m, cfg, scenario.Port, func() (string, error) { return direct, nil })
	}, sim.Disk{Name: cfg.OIDDir, Config: calibration.Disk()}, sim.Disk{Name: spareDisk, Config: calibration.Disk()})
	add("client", func(m host.Machine) {
		c.m = m
		m.Sleep(startupTime)
		script(c)
		c.world.Stop()
	})
	if c.world, err = sim.New(world); err != nil {
		return nil, err
	}
	defer c.world.Close()
	c.world.BootAll()
	if why := c.world.Run(timeLimit); why != sim.Stopped {
		c.check(fmt.Errorf("the probe did not finish: %v, %v", why, c.world.Failure()))
	}
	if c.unsupported != "" { // later errors are its consequences
		return c, nil
	}
	return c, c.err
}

const startupTime = 100 * time.Millisecond

func startDatabase(m host.Machine, cfg querycache.Config) error {
	engine, err := compute.New(m, compute.Config{Relational: true, Pool: buffer.Config{Frames: 128}})
	if err == nil {
		err = engine.Open(new(computetest.Mem).Boot(m))
	}
	if err == nil {
		pgwire.Serve(m, pgwire.Port, querycache.Attach(m, cfg, engine), pgwire.Config{})
	}
	return err
}

func (c *testbed) check(err error) { c.err = cmp.Or(c.err, err) }

func (c *testbed) hits() uint64 { return c.world.Marks()["cache.hit"] }

func (c *testbed) restartProxy() {
	c.world.At(c.world.Now()+time.Millisecond, func() {
		c.world.Kill(proxy)
		c.world.Boot(proxy)
	})
	c.m.Sleep(startupTime)
}

// session is one connection of a probe.
type session struct {
	*testbed
	client *pgwire.Client
}

// connect opens a session, as the superuser if user is empty. A failure ends the probe.
func (c *testbed) connect(server, user string) session {
	client, err := pgwire.Connect(c.m, server, pgwire.Port, pgwire.ClientConfig{User: user})
	if err != nil {
		c.check(err)
		c.m.Exit(err)
	}
	return session{c, client}
}

// answer is a query's rows or error, as psql -At prints them.
type answer struct {
	text        string
	hit, failed bool
}

func (s session) query(text string) answer {
	before := s.hits()
	result, err := s.client.Query(text)
	if rejected, ok := errors.AsType[*pgwire.Error](err); ok {
		if rejected.Code == "0A000" {
			s.unsupported = cmp.Or(s.unsupported, rejected.Message)
		}
		return answer{text: "ERROR:  " + rejected.Message, failed: true}
	} else if err != nil {
		s.check(err)
		return answer{failed: true}
	}
	var lines []string
	for _, row := range result.Rows {
		lines = append(lines, string(bytes.Join(row, []byte("|"))))
	}
	return answer{text: strings.Join(lines, "\n"), hit: s.hits() > before}
}

// run sends statements that must succeed. Like psql, it sends each on its own unless
// they are separated by \;.
func (s session) run(script string) session {
	texts := []string{strings.ReplaceAll(script, `\;`, ";")}
	if statements, err := sql.Parse(script); err == nil {
		texts = nil
		for _, st := range statements {
			rest := script[st.StmtLocation:]
			texts = append(texts, rest[:cmp.Or(int(st.StmtLen), len(rest))])
		}
	}
	for _, text := range texts {
		if a := s.query(text); a.failed {
			s.check(fmt.Errorf("%s: %s", text, a.text))
		}
	}
	return s
}

// exchange opens a session with the proxy for requests that pgwire.Client cannot
// send, and waits for the response to each.
func (c *testbed) exchange(requests ...[]pgproto3.Message) {
	raw, err := c.m.Dial(c.m.Lookup(proxy), pgwire.Port)
	if c.check(err); err != nil {
		return
	}
	conn := pgwire.NewConn(c.m, raw)
	startup := &pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: map[string]string{"user": "postgres"}}
	for _, request := range append([][]pgproto3.Message{{startup}}, requests...) {
		for _, msg := range request {
			conn.Send(msg)
		}
		conn.Flush()
		frame, err := conn.Read()
		for err == nil && frame.Type() != 'Z' {
			frame, err = conn.Read()
		}
		c.check(err)
	}
}
