package aurora

import (
	"fmt"
	"slices"
	"time"

	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
	"tornpage/experiments/study/stats"
)

func (z scale) trafficPart() part {
	const multiAZ = "Multi-AZ"
	p := z.newPart("traffic", z.sysbenchData(10, 150_000)+fmt.Sprintf("sysbench.dist=uniform clients=%d rate=%d warmup=300ms duration=900ms", z.share(1280), 2500*z),
		storages(claim.Level(multiAZ, "design=mirrored disk.profile=nvme "+z.checkpoints(assumedSetup(z).distanceGB)), claim.Level(aurora, "design=quorum")))
	total, _ := traffic(allStorage, 1)
	sent, _ := traffic(toStorage, 1)
	p.Metrics, p.shown = []study.Metric{total, sent}, []study.Metric{total, sent, walBytes, throughput}
	p.evaluate = func(r *study.Result) estimates {
		return estimates{"traffic": r.Arm(multiAZ).Ratio(r.Arm(aurora), total.Key)}
	}
	return p
}

// transfers is a light load for the parts that measure latency.
func (z scale) transfers() string {
	return fmt.Sprintf("cores=%d keys=%d pool.pages=%d disk.profile=nvme warmup=100ms duration=200ms ", z, 2000*z, 256*z)
}

func (z scale) paced() string { return fmt.Sprintf("clients=%d rate=%d ", 8*z, 1000*z) }

func (z scale) replicaPart(name string, replicas int) part {
	c := size{window: 100 * time.Millisecond}.replicaCase(replicas)
	c.Settings = study.Settings(z.transfers() + z.paced())
	return part{name: name, Study: c.Study, shown: slices.Clone(c.Metrics)}
}

func (z scale) lagPart() part {
	p := z.replicaPart("lag", 15)
	p.Factors[0].Levels = p.Factors[0].Levels[1:] // the claim has no baseline
	p.evaluate = func(r *study.Result) estimates {
		return estimates{"replica-lag": r.Arm(aurora).Metrics[lagP99.Key].Estimate}
	}
	return p
}

func (z scale) standbyPart() part {
	p := z.replicaPart("standby", 1)
	p.Settings = append(p.Settings, study.Settings("wal.segment=1MiB redo.pages=1024")...)
	share := study.Metric{Key: "standby_share", Name: "disk writes", Unit: "of the primary's", Value: func(m *bench.Measurement) float64 {
		return float64(m.DiskWrites[replicaName(0)]) / float64(m.DiskWrites[scenario.WriterName])
	}}
	p.measure(share)
	p.evaluate = func(r *study.Result) estimates {
		return estimates{"replica-writes": r.Arm(aurora).Metrics["disk writes"].Estimate}
	}
	return p
}

// commitPart shows what a quorum commit waits for. Slow log disks are the control.
func (z scale) commitPart() part {
	const alone, slowPages = "one client", "slow page disks"
	slow := func(label, disk string) study.Level {
		var steps []string
		for node := 1; node <= 6; node++ {
			steps = append(steps, fmt.Sprintf("at 0s disk s%d-m/%s slow=100x", node, disk))
		}
		return claim.Level(label, z.paced(), steps...)
	}
	p := newPart("commit", z.transfers()+"design=quorum workload=bank quorum.dirty=8 quorum.log-file=1MiB", storages(
		claim.Level(healthy, z.paced()), claim.Level(alone, "clients=1 rate=200"), slow(slowPages, "pages"), slow("slow log disks", "hotlog"),
		claim.Level(lostZone, z.paced(), "at 0s zone b down")))
	p.shown = []study.Metric{commitP50, commitP99, throughput}
	p.evaluate = func(r *study.Result) estimates {
		return estimates{
			"group-commit": r.Arm(alone).Ratio(r.Arm(healthy), study.CommitP50),
			"foreground":   r.Arm(slowPages).Ratio(r.Arm(healthy), study.CommitP50),
			"zone-loss":    speedup(r.Arm(lostZone), r.Arm(healthy)),
		}
	}
	return p
}

// failoverPart has no scale: its times come from timers.
func failoverPart() part {
	s := failoverStudy(time.Second)
	p := part{name: failoverGroup, Study: s, shown: slices.Clone(s.Metrics)}
	slices.Reverse(p.shown)
	p.evaluate = func(r *study.Result) estimates {
		own, seconds := r.Arm(aurora), times(1e-3)
		return estimates{
			"failover":           r.Arm("mirrored").Ratio(own, dnsCommit),
			"failover-time":      own.Metrics[dnsCommit].Map(seconds),
			"failover-detection": own.Metrics[leaseExpired].Map(seconds),
			"failover-recovery":  stats.Difference(own.Samples(driverCommit), own.Samples(leaseExpired)).Map(seconds),
		}
	}
	return p
}
