package aurora

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/quorum"
	"tornpage/engine/replica"
	"tornpage/engine/row"
	"tornpage/engine/standby"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/design/local"
	quorumdesign "tornpage/experiments/design/quorum"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
)

var lagP50, lagP99 = observed("lag p50", "lag", 50), observed("lag p99", "lag", 99)

func replicaName(i int) string { return fmt.Sprint(replicaPrefix, i+1) }

func (z size) replicaCase(n int) *comparison {
	streaming, shared := local.Design(), quorumdesign.Design()
	streaming.Name, shared.Name = fmt.Sprint("streaming-", n), fmt.Sprint("quorum-", n)
	streaming.Build = func(env *scenario.Env) (scenario.Topology, error) { return streamingReplicas(env, n), nil }
	shared.Build = func(env *scenario.Env) (scenario.Topology, error) { return quorumReplicas(env, n) }
	baseline, other := arm(streaming, checkpointEvery(z.window)), arm(shared, "")
	baseline.Label, other.Label = "streaming", "quorum"
	c := z.newCase(replicasGroup, fmt.Sprint(n, " replicas"), z.window, baseline, other)
	perReplica := func(name, unit string, total func(*bench.Measurement) float64) study.Metric {
		return study.Metric{Key: name, Name: name, Unit: unit,
			Value: func(m *bench.Measurement) float64 { return total(m) / float64(m.Commits) / float64(n) }}
	}
	cpu := perReplica("CPU", "µs/txn", func(m *bench.Measurement) float64 { return float64(m.Counters["CPU"]) / 1e3 })
	disk := perReplica("disk writes", "bytes/txn", func(m *bench.Measurement) (sum float64) {
		for i := range n {
			sum += float64(m.DiskWrites[replicaName(i)])
		}
		return sum
	})
	network, _ := traffic(withReplicas, n)
	network.Name = "network"
	c.Metrics, c.x = []study.Metric{lagP50, lagP99, cpu, network, disk}, float64(n)
	return c
}

// streamingReplicas is a writer with n asynchronous standbys, all on their own disks.
func streamingReplicas(env *scenario.Env, n int) scenario.Topology {
	lag := &lagMeter{env: env}
	cfg := standby.Config{Writer: scenario.WriterName, Local: env.Settings.Local, Synced: lag.recordDurable}
	t := local.Topology(env, func(m host.Machine) {
		env.Writer(m, local.RecoveredMark, func(m host.Machine, eng *compute.Engine) engine.Storage { return standby.NewWriter(m, cfg, eng.Pool()) })
	})
	for i := range n {
		node := lag.replica(i, func(m host.Machine) engine.Follower { return standby.NewFollower(m, cfg) }, "wal", "data")
		t.Nodes, cfg.Standbys = append(t.Nodes, node), append(cfg.Standbys, node.Name)
	}
	return t
}

// quorumReplicas is the quorum design with n instrumented replicas.
func quorumReplicas(env *scenario.Env, n int) (scenario.Topology, error) {
	t, err := quorumdesign.Design().Build(env)
	if err != nil {
		return t, err
	}
	lag, cfg := &lagMeter{env: env}, quorumdesign.VolumeConfig(env)
	cfg.Synced = lag.recordDurable
	nodes := slices.DeleteFunc(t.Nodes, func(node scenario.Node) bool { return strings.HasPrefix(node.Name, replicaPrefix) })
	nodes[0].Boot = func(m host.Machine) {
		env.Writer(m, "quorum.took-over", func(m host.Machine, _ *compute.Engine) engine.Storage { return quorum.NewWriter(m, cfg) })
	}
	for i := range n {
		nodes = append(nodes, lag.replica(i, func(m host.Machine) engine.Follower { return quorum.NewFollower(m, cfg) }))
	}
	return scenario.Topology{Nodes: nodes}, nil
}

// lagMeter measures the time from WAL becoming durable until a replica's reads see it.
type lagMeter struct {
	env     *scenario.Env
	flushes []flush // during the measured window
}

type flush struct {
	lsn wal.LSN
	at  time.Duration
}

func (l *lagMeter) recordDurable(lsn wal.LSN) {
	if l.env.Metrics.Active {
		l.flushes = append(l.flushes, flush{lsn, l.env.World.Now()})
	}
}

// replica returns the i-th replica. They are placed in zones b, c and a in turn.
func (l *lagMeter) replica(i int, follow func(host.Machine) engine.Follower, disks ...string) scenario.Node {
	env, next := l.env, 0
	cfg := replica.Config{Compute: env.Settings.Compute, Port: scenario.Port, Shown: func(lsn wal.LSN) {
		for ; next < len(l.flushes) && l.flushes[next].lsn <= lsn; next++ {
			env.Metrics.Observe("lag", int64(env.World.Now()-l.flushes[next].at))
		}
	}}
	return env.ComputeNode(replicaName(i), []string{"b", "c", "a"}[i%3], func(m host.Machine) {
		m.Go("prewarm", func() {
			for scanAccounts(m) != nil {
				m.Sleep(10 * time.Millisecond)
			}
		})
		metered := meteredMachine{m, env}
		env.Server(m).Exit(replica.Run(metered, cfg, follow(metered)))
	}, disks...)
}

// scanAccounts fills a replica's pool, because a replica applies WAL only to cached pages.
func scanAccounts(m host.Machine) error {
	conn, err := db.Connect(m, m.Name(), scenario.Port, time.Minute)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Scan(&db.Stmt{Kind: db.Scan, Table: "accounts"}, func([]row.Value) error { return nil })
	return err
}

// meteredMachine counts a replica's CPU time.
type meteredMachine struct {
	host.Machine
	env *scenario.Env
}

func (m meteredMachine) Charge(w host.Work, n int) {
	m.env.Metrics.Add("CPU", uint64(m.env.Hardware.Costs[w])*uint64(n))
	m.Machine.Charge(w, n)
}
