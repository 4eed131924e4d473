package ndb

import (
	"fmt"

	"tornpage/engine/host"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

const (
	readOnly, readWrite = "read-only", "read-write"
	clientsPerSQLNode   = 56
	cores               = 8
)

var (
	throughput = []study.Metric{{Key: study.Throughput, Name: "throughput", Unit: "txn/s"}}
	bothModes  = study.Vary("sysbench.mode", readOnly, readWrite)

	sqlInbound = study.Metric{Key: "sql_inbound_mb_per_s", Name: "SQL node inbound", Unit: "MB/s", Value: func(m *bench.Measurement) (rate float64) {
		for _, t := range m.Traffic {
			if t.To == scenario.WriterName {
				rate += float64(t.Bytes) / 1e6 / m.Duration.Seconds()
			}
		}
		return rate
	}}
	sqlCPU = study.Metric{Key: "sql_cpu_percent", Name: "SQL node CPU", Unit: "% busy", Value: func(m *bench.Measurement) float64 {
		return min(100, 100*m.Waits[host.WaitCPU].Seconds()/m.Duration.Seconds()/cores)
	}}
)

func rows(job compare.Job) int {
	if job.Short {
		return 4000
	}
	return 20_000
}

// sysbench shortens the global checkpoint interval along with the window. Without
// pauses, clients that start together stay in step for longer than the window.
func sysbench(job compare.Job) string {
	return fmt.Sprintf("keys=%d sysbench.dist=uniform ndb.gcp=50ms think=25ms ", rows(job))
}

func sqlNodes(n int) string {
	return fmt.Sprintf("ndb.sql-nodes=%d clients=%d ", n, n*clientsPerSQLNode)
}

func window(job compare.Job, millis int) string {
	if job.Short {
		millis /= 4
	}
	return fmt.Sprintf("warmup=%dms duration=%dms ", max(millis/4, 50), millis)
}

func change(arm, baseline *study.Arm) stats.Estimate {
	return arm.Ratio(baseline, study.Throughput).Map(func(ratio float64) float64 { return 100 * (ratio - 1) })
}

func replicas(job compare.Job) part {
	two, three := claim.Level("2 replicas, HDD", withHDD), claim.Level("3 replicas, HDD", withHDD+"ndb.replicas=3")
	ssd, fast := claim.Level("2 replicas, SSD", withSSD), claim.Level("2 replicas, HDD, 10 Gbit/s", "net.mbit=10000 disk.profile=hdd")
	clusters := factor("cluster", two, three, ssd, fast)
	if job.ClaimsOnly { // the source has no figure for the faster network
		clusters = factor("cluster", two, three, ssd)
	}

	// A transaction takes tens of milliseconds, so a shorter window would blur a difference of 10%.
	return part{
		name: "replicas", scenario: named("ndb/sysbench"), settings: sysbench(job) + sqlNodes(3) + window(job, 400),
		factors: []study.Factor{bothModes, clusters},
		metrics: []study.Metric{sqlInbound, sqlCPU}, charts: throughput,
		claims: func(r *study.Result, values estimates) {
			for _, mode := range []string{readOnly, readWrite} {
				values[claimReplicas+mode] = change(r.Arm(mode, three.Label), r.Arm(mode, two.Label))
				values[claimSSD+mode] = change(r.Arm(mode, ssd.Label), r.Arm(mode, two.Label))
			}
			values[claimNetwork] = r.Arm(readOnly, two.Label).Metrics[sqlInbound.Key].Estimate
			if !job.ClaimsOnly {
				values[claimTenGbit] = change(r.Arm(readOnly, fast.Label), r.Arm(readOnly, two.Label))
			}
			values[claimSQLCPU] = r.Arm(readOnly, three.Label).Metrics[sqlCPU.Key].Estimate
		},
	}
}

func scaling(job compare.Job) part {
	// The smaller tier limits throughput. More clients than it needs would only queue.
	layout := func(data, sql int) study.Level {
		return claim.Level(fmt.Sprintf("%d data, %d SQL", data, sql),
			fmt.Sprintf("ndb.groups=%d ndb.sql-nodes=%d clients=%d", data/2, sql, min(data, sql)*clientsPerSQLNode))
	}
	small, fewData, large := layout(2, 2), layout(2, 14), layout(10, 14)
	nodes := factor("nodes", small, fewData, layout(10, 2), layout(4, 5), layout(6, 8), layout(8, 11), large)
	if job.Short || job.ClaimsOnly {
		nodes = factor("nodes", small, fewData, large)
	}
	return part{
		name: "scaling", scenario: named("ndb/sysbench"), settings: sysbench(job) + withHDD + window(job, 100) + "sysbench.mode=read-only",
		factors: []study.Factor{nodes}, charts: throughput,
		claims: func(r *study.Result, values estimates) {
			values[claimScaling] = r.Arm(large.Label).Ratio(r.Arm(small.Label), study.Throughput)
			values[claimSublinear] = r.Arm(large.Label).Ratio(r.Arm(fewData.Label), study.Throughput).Map(func(gain float64) float64 { return gain / 5 })
		},
	}
}

// diskTables gives the page buffer three quarters of a node's pages. In the deck's
// setup, sysbench's default distribution sends a quarter of the reads to cold rows.
func diskTables(job compare.Job) part {
	const rowBytes, groups = 214, 2
	disk := fmt.Sprintf("ndb.storage=disk ndb.page-buffer=%d ", rows(job)*rowBytes/groups*3/4)
	if job.Short {
		disk += "ndb.page=8KiB " // about as many pages for fewer rows
	}
	memory := claim.Level("memory", withHDD+window(job, 100))
	ssd, hdd := claim.Level("SSD", disk+withSSD+window(job, 100)), claim.Level("HDD", disk+withHDD+window(job, 8000))
	return part{
		name: "disk-tables", scenario: named("ndb/sysbench"), settings: sysbench(job) + sqlNodes(3),
		factors: []study.Factor{bothModes, factor("tables", memory, ssd, hdd)}, charts: throughput,
		claims: func(r *study.Result, values estimates) {
			for _, mode := range []string{readOnly, readWrite} {
				values[claimDiskSSD+mode] = change(r.Arm(mode, ssd.Label), r.Arm(mode, memory.Label))
				values[claimDiskHDD+mode] = change(r.Arm(mode, hdd.Label), r.Arm(mode, memory.Label))
			}
		},
	}
}
