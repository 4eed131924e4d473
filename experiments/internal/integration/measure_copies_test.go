package integration_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	quorumdesign "tornpage/experiments/design/quorum"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/tpcb"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

const pacedWindow = "keys=200 clients=4 rate=500 prewarm=on warmup=50ms duration=1s timeout=2s"

func measureCopies(t *testing.T, design, config, steps string) *bench.Measurement {
	t.Helper()
	p := measuredPlan(t, design+"/tpcb", pacedWindow, smallBuffers+" "+config+"\n"+steps)
	return bench.StatsOf(runMeasured(t, p, nil).Stats).Measurement
}

func TestCatchUpFollowsTheSlowestCopy(t *testing.T) {
	const delay = 20 * time.Millisecond
	for design, server := range map[string]string{"quorum": "s2", "failover": "s2", "lake": "sk3", "streaming": "db2"} {
		t.Run(design, func(t *testing.T) {
			healthy := measureCopies(t, design, "standby.sync=off", "")
			require.True(t, healthy.CaughtUp)
			assert.Less(t, healthy.CatchUp, delay/2)

			// Commits do not wait for this copy.
			slow := measureCopies(t, design, "standby.sync=off", "at 0s link db -> "+server+" delay=20ms")
			require.True(t, slow.CaughtUp)
			assert.InDelta(t, delay, slow.CatchUp, float64(delay/4))
		})
	}
}

func TestCatchUpCountsFromTheEndOfTheFault(t *testing.T) {
	testtier.FullOnly(t)
	for design, server := range map[string]string{
		"quorum": "s2", "failover": "s2", "lake": "sk3", "streaming": "db2", "mirrored": "vol2", "ndb": "d2",
	} {
		t.Run(design, func(t *testing.T) {
			const config = "standby.sync=off standby.retry=10ms mirrored.degrade=50ms ndb.gcp=20ms ndb.lock-timeout=5ms"
			returned := measureCopies(t, design, config, "at 100ms for 500ms kill "+server)
			require.True(t, returned.CaughtUp)
			assert.Greater(t, returned.CatchUp, measureCopies(t, design, config, "").CatchUp)
			assert.Less(t, returned.CatchUp, 400*time.Millisecond)

			assert.False(t, measureCopies(t, design, config, "at 100ms kill "+server).CaughtUp, "the copy never returns")
		})
	}
}

func TestOneCopyHasNoCatchUp(t *testing.T) {
	m := measureCopies(t, "local", "", "")
	assert.False(t, m.CaughtUp)
	assert.Zero(t, m.CrossZoneBytes)
}

func TestLongestStall(t *testing.T) {
	for steps, want := range map[string]time.Duration{
		"at 100ms for 50ms pause db\nat 400ms for 200ms pause db": 200 * time.Millisecond,
		"at 0s for 150ms pause db":                                150 * time.Millisecond,
		"at 700ms pause db":                                       300 * time.Millisecond,
	} {
		assert.InDelta(t, want, measureCopies(t, "local", "", steps).LongestStall, float64(10*time.Millisecond), steps)
	}
}

func TestIdleClientsAreNoStall(t *testing.T) {
	p := measuredPlan(t, "local/tpcb", pacedWindow, smallBuffers)
	p.Params = faults.WithValues(p.Params, faults.KV{Key: "rate", Value: "10"})

	m := bench.StatsOf(runMeasured(t, p, nil).Stats).Measurement
	require.Positive(t, m.Commits)
	assert.Less(t, m.LongestStall, 10*time.Millisecond)
}

// crossingMachine counts the bytes that a server sends to the servers of other zones.
type crossingMachine struct {
	host.Machine
	count func(to host.Addr, bytes int)
}

type crossingConn struct {
	host.Conn
	count func(to host.Addr, bytes int)
}

func (m crossingMachine) Send(to host.Addr, port host.Port, b []byte) {
	m.count(to, len(b))
	m.Machine.Send(to, port, b)
}

func (m crossingMachine) Dial(to host.Addr, port host.Port) (host.Conn, error) {
	conn, err := m.Machine.Dial(to, port)
	if err != nil {
		return nil, err
	}
	return &crossingConn{conn, m.count}, nil
}

func (m crossingMachine) Listen(port host.Port, accept func(host.Conn)) {
	m.Machine.Listen(port, func(conn host.Conn) { accept(&crossingConn{conn, m.count}) })
}

func (c *crossingConn) Send(b []byte) {
	c.count(c.Peer(), len(b))
	c.Conn.Send(b)
}

func TestCrossZoneBytesAreWhatServersSend(t *testing.T) {
	for _, d := range experiments.Designs() {
		if !slices.Contains([]string{"streaming", "quorum", "lake"}, d.Name) {
			continue
		}

		build := d.Build
		d.Build = func(env *scenario.Env) (scenario.Topology, error) {
			topology, err := build(env)
			zones := map[string]string{}
			for i, n := range topology.Nodes {
				if n.Name == "store" {
					continue
				}
				zones[n.Name] = n.Zone
				topology.Nodes[i].Boot = func(m host.Machine) {
					n.Boot(crossingMachine{m, func(to host.Addr, bytes int) {
						if zone, isServer := zones[m.NameOf(to)]; isServer && zone != m.Zone() {
							env.Metrics.Add("crossing", uint64(bytes))
						}
					}})
				}
			}
			return topology, err
		}

		r := runOn(t, composed(t, d, tpcb.Workload()), measuredPlan(t, d.Name+"/tpcb", pacedWindow, smallBuffers))
		m := bench.StatsOf(r.Stats).Measurement
		assert.Positive(t, m.CrossZoneBytes, d.Name)
		assert.Equal(t, m.Counters["crossing"], m.CrossZoneBytes, d.Name)
	}
}

// stopwatchStorage keeps every latency of the window.
type stopwatchStorage struct {
	engine.Storage
	env            *scenario.Env
	commits, reads *[]time.Duration
	appended       map[wal.LSN]time.Duration
}

func (s stopwatchStorage) note(to *[]time.Duration, began time.Duration) {
	if s.env.Metrics.Active {
		*to = append(*to, s.env.World.Now()-began)
	}
}

func (s stopwatchStorage) Append(record *wal.MTR, builtFor wal.LSN) (wal.LSN, error) {
	end, err := s.Storage.Append(record, builtFor)
	if _, isEnd := record.XactEnd(); isEnd {
		s.appended[end] = s.env.World.Now()
	}
	return end, err
}

func (s stopwatchStorage) WaitDurable(lsn wal.LSN) error {
	if began, isCommit := s.appended[lsn]; isCommit {
		delete(s.appended, lsn)
		defer s.note(s.commits, began)
	}
	return s.Storage.WaitDurable(lsn)
}

func (s stopwatchStorage) ReadPage(id page.ID, changedBy, at wal.LSN, p *page.Page) error {
	defer s.note(s.reads, s.env.World.Now())
	return s.Storage.ReadPage(id, changedBy, at, p)
}

func TestTailLatenciesAreThoseOfStorage(t *testing.T) {
	var commits, reads []time.Duration
	d := scenario.WrapStorage(quorumdesign.Design(), func(env *scenario.Env, _ host.Machine, st engine.Storage) engine.Storage {
		return stopwatchStorage{st, env, &commits, &reads, map[wal.LSN]time.Duration{}}
	})
	p := measuredPlan(t, "quorum/tpcb", "keys=5000 clients=4 warmup=50ms duration=500ms", "config pool.pages=32")
	m := bench.StatsOf(runOn(t, composed(t, d, tpcb.Workload()), p).Stats).Measurement

	p99 := func(all []time.Duration) time.Duration {
		require.Greater(t, len(all), 100)
		return slices.Sorted(slices.Values(all))[len(all)*99/100]
	}
	assert.InEpsilon(t, p99(commits), m.CommitLatency.ValueAtPercentile(99), 0.05)
	assert.InEpsilon(t, p99(reads), m.PageReadLatency.ValueAtPercentile(99), 0.05)
}
