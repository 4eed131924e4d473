package aurora

import (
	"fmt"
	"time"

	"tornpage/checkers"
	"tornpage/engine/cluster"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments"
	"tornpage/experiments/design/mirrored"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
)

// The steps of a failover are timed from the writer's crash. The last two are first commits.
const (
	detected, leaseExpired, fenced, serving = "detected", "lease expired", "fenced", "serving"
	driverCommit, dnsCommit                 = "commit via driver", "commit via DNS"
)

var failoverMarks = []struct{ mark, step string }{
	{"cluster.missed", detected}, {"cluster.decided", leaseExpired},
	{"quorum.took-over", fenced}, {"volume.attached", fenced}, {"cluster.opened", serving},
}

// failoverStudy crashes the writer of both designs, with the same monitors and timers.
func failoverStudy(dnsTTL time.Duration) study.Study {
	probes := scenario.Workload{Name: "probe", Requires: scenario.Keys,
		New: func(env *scenario.Env) (scenario.Driver, error) { return &failoverProbe{env: env, dnsTTL: dnsTTL}, nil }}
	baseline, other := claim.Level("mirrored", "wal.segment=1MiB redo.pages=64"), claim.Level("quorum", "")
	baseline.Scenario = new(must(experiments.Compose(mirrored.Design(), probes)))
	other.Scenario = new(must(experiments.Compose(quorum.Failover(), probes)))
	s := study.Study{Crashes: study.NoCrashes, Factors: []study.Factor{storages(baseline, other)}, Settings: study.Settings(fmt.Sprintf(
		"clients=2 client.zone=app pool.pages=64 disk.profile=nvme cluster.monitors=1 cluster.lease=500ms cluster.ttl=%v warmup=0s duration=%v", dnsTTL, 2*dnsTTL+3*time.Second))}
	for _, step := range []string{detected, leaseExpired, fenced, serving, driverCommit, dnsCommit} {
		s.Metrics = append(s.Metrics, observed(step, step, 100))
	}
	return s
}

func (z size) failoverCase() *comparison {
	c := &comparison{group: failoverGroup, name: failoverGroup, Study: failoverStudy(5 * time.Second)}
	c.Seeds = z.seeds * z.seeds
	return c
}

// failoverProbe is a workload that crashes the writer and times what follows. One
// client has a driver that asks every instance, and one caches the writer's name.
type failoverProbe struct {
	env     *scenario.Env
	dnsTTL  time.Duration
	crashed time.Duration // 0: not yet
}

func (p *failoverProbe) Client(c *scenario.Client) func(host.Machine) {
	return func(m host.Machine) {
		switch {
		case p.crashed > 0:
		case c.Worker == 1:
			r := m.Rand("failover.crash", 0) // every age of the cached name is equally likely
			p.env.World.At(p.env.World.Now()+time.Second+time.Duration(r.N(uint64(p.dnsTTL))), p.crashWriter)
			p.writeUntilRecovered(m, 1, driverCommit, p.env.Endpoints.Finder(m))
		default:
			p.writeUntilRecovered(m, 2, dnsCommit, p.env.Endpoints.Finder(m))
		}
	}
}

func (p *failoverProbe) crashWriter() {
	w := p.env.World
	for _, m := range failoverMarks {
		w.OnMark(m.mark, "", w.Marks()[m.mark]+1, func() { p.record(m.step) })
	}
	p.crashed = w.Now()
	w.PowerOff(scenario.MachineOf(scenario.WriterName))
}

func (p *failoverProbe) record(step string) {
	p.env.Metrics.Observe(step, int64(p.env.World.Now()-p.crashed))
}

// writeUntilRecovered writes a key until a write that began after the crash commits.
func (p *failoverProbe) writeUntilRecovered(m host.Machine, key int64, step string, finder cluster.Finder) {
	const timeout, pause = 100 * time.Millisecond, 5 * time.Millisecond
	for ; ; m.Sleep(pause) {
		name, err := finder.Find(cluster.Writes)
		if err != nil {
			continue
		}
		c, err := db.Dial(m, name, scenario.Port, timeout)
		if err != nil {
			continue
		}
		for afterCrash := p.crashed > 0; c.Put(key, []byte("x")).Status == db.Committed; m.Sleep(pause) {
			if afterCrash {
				p.record(step)
				return
			}
		}
		c.Close()
	}
}

// Audit and Verdicts check nothing: hunts of the failover design do that.
func (p *failoverProbe) Audit(host.Machine)           {}
func (p *failoverProbe) Verdicts() []checkers.Verdict { return nil }
