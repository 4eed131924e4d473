package aurora

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/design/local"
	"tornpage/experiments/design/quorum"
	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/scenario"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
	"tornpage/experiments/workload/sysbench"
	"tornpage/experiments/workload/tpcb"
)

// fullSize begins the name of each case that stands for the slides' whole machine.
const fullSize = "full-size/"

// The least windows of the benchmarks, in milliseconds. Quorum storage has no cycle to cover.
const postgresMillis, quorumMillis, pgbenchMillis = 1500, 1000, 8000

// benchmarks returns the parts that repeat the slides' measurements.
func (s setup) benchmarks() []part {
	return []part{s.pgbenchPart(), s.sysbenchPart(), s.responsePart(), s.smallPart(), s.largePart(), s.errorsPart(), s.loadPart(), s.recoveryPart()}
}

func (z scale) parts(short bool) []part {
	s := assumedSetup(z)
	s.short = short
	return append(s.benchmarks(), z.trafficPart(), z.lagPart(), z.standbyPart(), z.commitPart())
}

func storages(levels ...study.Level) study.Factor {
	return study.Factor{Name: "storage", Levels: levels}
}

func newPart(name, settings string, factors ...study.Factor) part {
	return part{name: name, Study: study.Study{Crashes: study.NoCrashes, Settings: study.Settings(settings), Factors: factors}, shown: []study.Metric{throughput, walBytes, commitP50}}
}

// measure adds metrics to the runs and to the table.
func (p *part) measure(metrics ...study.Metric) {
	p.Metrics, p.shown = append(p.Metrics, metrics...), append(p.shown, metrics...)
}

var (
	walBytes    = study.Metric{Key: study.WALBytes, Name: "WAL", Unit: "bytes/txn"}
	meanLatency = study.Metric{Key: "txn_mean_ms", Name: "mean latency", Unit: "ms",
		Value: func(m *bench.Measurement) float64 { return m.TransactionLatency.Mean() / 1e6 }}
	latencyDeviation = study.Metric{Key: "txn_stddev_ms", Name: "its deviation", Unit: "ms",
		Value: func(m *bench.Measurement) float64 { return m.TransactionLatency.StdDev() / 1e6 }}
	jitter = study.Metric{Key: study.ThroughputVariation, Name: "jitter", Unit: "%"}
)

func speedup(fast, slow *study.Arm) stats.Estimate { return fast.Ratio(slow, study.Throughput) }

func times(factor float64) func(float64) float64 {
	return func(v float64) float64 { return v * factor }
}

// writeRate returns sysbench's writes per second on the whole machine.
func (z scale) writeRate(a *study.Arm) stats.Estimate {
	const writesPerTransaction = 4
	return a.Metrics[study.Throughput].Map(times(writesPerTransaction * publishedCores / float64(z)))
}

func (s setup) pgbenchPart() part {
	p := s.newPart(fullSize+"pgbench", "workload=tpcb "+s.pgbenchData()+s.machine(s.scale),
		storages(s.onPostgres(postgres, 512, s.distanceGB, pgbenchMillis), s.onQuorum(aurora, 1280, pgbenchMillis)))
	p.shown, p.details = append(p.shown, jitter), addTimeSeries
	p.evaluate = func(r *study.Result) estimates {
		return estimates{
			"pgbench": speedup(r.Arm(aurora), r.Arm(postgres)),
			"jitter":  r.Arm(postgres).Ratio(r.Arm(aurora), jitter.Key),
		}
	}
	return p
}

// sysbenchOn returns a part that runs sysbench on one of the published data sizes.
func (s setup) sysbenchOn(name string, gigabytes, rowsPerTable float64, levels ...study.Level) part {
	return s.newPart(fullSize+name, s.sysbenchData(gigabytes, rowsPerTable)+s.machine(s.scale)+"sysbench.dist="+s.distribution, storages(levels...))
}

func (s setup) bothStorages() []study.Level {
	return []study.Level{s.onPostgres(postgres, s.clients, s.distanceGB, postgresMillis), s.onQuorum(aurora, s.clients, quorumMillis)}
}

// sysbenchPart runs each number of clients that the slides name.
func (s setup) sysbenchPart() part {
	var levels []study.Level
	for _, clients := range []int{512, 1280, 3076} {
		suffix := fmt.Sprintf(", %d clients", clients)
		levels = append(levels, s.onPostgres(postgres+suffix, clients, s.distanceGB, postgresMillis), s.onQuorum(aurora+suffix, clients, quorumMillis))
	}

	p := s.sysbenchOn("sysbench", 30, 400_000, levels...)
	p.evaluate = func(r *study.Result) estimates {
		peak := func(arms ...*study.Arm) *study.Arm {
			return slices.MaxFunc(arms, func(a, b *study.Arm) int {
				return cmp.Compare(a.Metrics[study.Throughput].Median, b.Metrics[study.Throughput].Median)
			})
		}
		arms := r.Arms // PostgreSQL and quorum storage alternate
		return estimates{
			"sysbench":    speedup(peak(arms[1], arms[3], arms[5]), peak(arms[0], arms[2], arms[4])),
			"connections": speedup(arms[5], arms[4]),
		}
	}
	return p
}

func (s setup) responsePart() part {
	p := s.sysbenchOn("response", 23, 300_000, s.bothStorages()...)
	p.measure(meanLatency, latencyDeviation)
	p.evaluate = func(r *study.Result) estimates {
		return estimates{
			"latency":        r.Arm(postgres).Ratio(r.Arm(aurora), meanLatency.Key),
			"latency-spread": r.Arm(postgres).Ratio(r.Arm(aurora), latencyDeviation.Key),
		}
	}
	return p
}

var publishedDistances = []float64{2.1, 8.3, 12.5}

// smallPart has the three slides that use 10 GiB: data size, checkpoint distance and sustained rate.
func (s setup) smallPart() part {
	const sustained = aurora + ", 3076 clients"
	levels := append(s.bothStorages(), s.onQuorum(sustained, 3076, quorumMillis))
	for _, gb := range publishedDistances {
		levels = append(levels, s.onPostgres(fmt.Sprintf("%g GB checkpoints", gb), s.clients, gb, postgresMillis))
	}

	p := s.sysbenchOn("sizes, 10 GiB", 10, 150_000, levels...)
	p.details = func(r *study.Result, report *compare.Report) {
		achieved := study.Metric{Key: study.CheckpointDistance, Name: "achieved distance", Unit: "MiB"}
		report.ClaimTables = append(report.ClaimTables, r.Table("sysbench on 10 GiB, in the scaled machine's units", throughput, walBytes, achieved))
	}
	p.evaluate = func(r *study.Result) estimates {
		short, medium, long := r.Arms[3], r.Arms[4], r.Arms[5]
		return estimates{
			"10gb":            speedup(r.Arm(aurora), r.Arm(postgres)),
			"sustained":       s.writeRate(r.Arm(sustained)),
			"checkpoint-2gb":  s.writeRate(short),
			"checkpoint-8gb":  speedup(medium, short),
			"checkpoint-12gb": speedup(long, short),
			"no-checkpoints":  speedup(r.Arm(aurora), long),
		}
	}
	return p
}

func (s setup) largePart() part {
	p := s.sysbenchOn("sizes, 100 GiB", 100, 1_500_000, s.bothStorages()...)
	p.evaluate = func(r *study.Result) estimates {
		return estimates{"100gb": speedup(r.Arm(aurora), r.Arm(postgres)), "postgres-100gb": s.writeRate(r.Arm(postgres))}
	}
	return p
}

// errorsPart counts the conflicts of the sustained run, on the rows that its slide gives. Conflicts grow
// with the clients for each row, so the count is divided by how many more of those the scaled machine has.
func (s setup) errorsPart() part {
	const errorsMillis, excessClients = 8000, dataDivisor / publishedCores // about a hundred conflicts in each run
	p := s.sysbenchOn(errorsCase, 2, 25_000, s.onQuorum(aurora, 3076, errorsMillis))
	aborts := study.Metric{Key: "aborts_per_1000", Name: "aborts", Unit: "per 1,000",
		Value: func(m *bench.Measurement) float64 { return 1000 * float64(m.Aborts) / float64(m.Commits) }}
	p.measure(aborts)
	p.evaluate = func(r *study.Result) estimates {
		return estimates{errorsCase: r.Arm(aurora).Metrics[aborts.Key].Map(times(1.0 / excessClients))}
	}
	return p
}

const errorsCase = "errors"

const recoveryCase = "recovery"

// recoveryPart times PostgreSQL's recovery, with the whole disk, because one process replays the WAL.
// Aurora's has no counterpart here: most of it is probably the start of a process, which is not simulated.
//
// Each distance is measured at two scales. Only the difference between them is scaled up, and so no fixed cost.
func (s setup) recoveryPart() part {
	small, large := s.scale, 4*s.scale
	var levels []study.Level
	for _, gb := range publishedDistances {
		levels = append(levels, crashAt(small, gb, s.crash), crashAt(large, gb, s.crash))
	}

	p := newPart(recoveryCase, "", storages(levels...))
	p.Metrics, p.shown = []study.Metric{openTime}, []study.Metric{openTime}
	p.details = func(r *study.Result, report *compare.Report) {
		report.ClaimTables = append(report.ClaimTables, r.Table("PostgreSQL's recovery, before it is scaled up", openTime))
	}

	p.evaluate = func(r *study.Result) estimates {
		var seconds [][]float64 // by distance and seed
		for pair := range slices.Chunk(r.Arms, 2) {
			seconds = append(seconds, fullSizeSeconds(small, large, pair[0].Samples(openTime.Key), pair[1].Samples(openTime.Key)))
		}
		return estimates{
			"redo-2gb":  stats.Median(seconds[0]),
			"redo-8gb":  stats.Ratio(seconds[1], seconds[0]),
			"redo-12gb": stats.Ratio(seconds[2], seconds[0]),
		}
	}
	return p
}

// crashAt returns a level in which PostgreSQL crashes by a step of a plan.
//
// It takes no variant's inputs, with which it might not reach that checkpoint within the window. The clients are
// paced, because at full load with the whole disk they would leave the checkpointer too little CPU to keep its distance.
func crashAt(z scale, distanceGB float64, crash string) study.Level {
	s := assumedSetup(z)
	load := fmt.Sprintf("sysbench.dist=uniform clients=%d rate=%.0f warmup=10ms duration=%.0fms",
		s.share(s.clients), 500*cpuSpeed*float64(z), 400*distanceGB/cpuSpeed)
	settings := s.sysbenchData(10, 150_000) + s.machine(publishedCores) + s.volumes(publishedCores, distanceGB) + load

	label := fmt.Sprintf("%g GB checkpoints, 1/%d of the size", distanceGB, dataDivisor/z)
	l := claim.Level(label, settings, crash)
	l.Scenario = new(must(experiments.Compose(timeOpening(local.Design()), sysbench.Workload())))
	return l
}

// fullSizeSeconds extends the line through each seed's times at two scales to the published size.
func fullSizeSeconds(small, large scale, smallMillis, largeMillis []float64) (seconds []float64) {
	for seed := range min(len(smallMillis), len(largeMillis)) {
		slope := (largeMillis[seed] - smallMillis[seed]) / float64(large-small)
		seconds = append(seconds, (largeMillis[seed]+slope*float64(dataDivisor-large))/1000)
	}
	return seconds
}

var loadTime = observed("load time", "load", 100)

// loadPart gives its one session the whole disk and network. Its vacuum does not pause, as is PostgreSQL's default for the statement.
func (s setup) loadPart() part {
	both := storages(claim.Level(postgres, s.volumes(publishedCores, s.distanceGB)), claim.Level(aurora, ""))
	for i, d := range []scenario.Design{local.Design(), quorum.Design()} {
		both.Levels[i].Scenario = new(must(experiments.Compose(d, timedLoad())))
	}
	p := s.newPart("load", s.pgbenchData()+s.machine(publishedCores)+fmt.Sprintf("vacuum.delay=0s clients=1 warmup=0s duration=%ds", 2*s.scale), both)
	p.shown = nil
	p.measure(loadTime, study.Metric{Key: "cpu_ms", Name: "the writer's CPU time", Unit: "ms", Value: s.writerCPUMillis})
	p.details = func(r *study.Result, report *compare.Report) {
		report.ClaimTables = append(report.ClaimTables, r.Table("Loading, on the scaled machine", p.shown...))
	}
	p.evaluate = func(r *study.Result) estimates {
		return estimates{"load": r.Arm(postgres).Ratio(r.Arm(aurora), loadTime.Key)}
	}
	return p
}

// writerCPUMillis returns for how long the writer's cores were busy, in sum.
func (z scale) writerCPUMillis(m *bench.Measurement) (millis float64) {
	for _, d := range m.Devices {
		if d.Server == m.Writer && d.Kind == bench.Cores {
			millis += d.Utilization * float64(z) * 1000 * m.Duration.Seconds()
		}
	}
	return millis
}

// timedLoad is pgbench -i, within the measured window.
func timedLoad() scenario.Workload {
	w := tpcb.Workload()
	benchmark := w.Benchmark
	w.Name, w.Benchmark = "tpcb-load", func(env *scenario.Env) (*scenario.Benchmark, error) {
		b, err := benchmark(env)
		if err != nil {
			return nil, err
		}
		tables := b.Tables[1:]
		b.Tables = b.Tables[:1] // the empty history table
		env.OnServe(func(m host.Machine, backend db.Backend) {
			m.Go("load", func() { loadInWindow(env, m, backend.(*compute.Engine), tables) })
		})
		b.Session = func(m host.Machine, _ *scenario.Router, _ int) scenario.SessionTransaction {
			return func(*host.Rand) (int, checkers.Outcome, error) {
				m.Sleep(time.Hour) // until the runner ends the client
				return 0, checkers.Aborted, nil
			}
		}
		return b, nil
	}
	return w
}

func loadInWindow(env *scenario.Env, m host.Machine, eng *compute.Engine, tables []scenario.Table) {
	for !env.Metrics.Active {
		m.Sleep(10 * time.Millisecond)
	}
	start := m.Now()
	if err := initializeTables(eng, tables); err != nil {
		env.Server(m).Exit(err)
	}
	env.Metrics.Observe("load", int64(m.Now()-start))
}

// initializeTables takes the steps of pgbench on PostgreSQL 9.6: COPY without FREEZE, then vacuum, and then the primary keys.
func initializeTables(eng *compute.Engine, tables []scenario.Table) error {
	for _, t := range tables {
		withoutIndexes := *t.Def
		withoutIndexes.Indexes = nil
		if _, err := eng.CopyTable(&withoutIndexes, t.Rows); err != nil {
			return err
		}
	}

	if _, err := eng.VacuumAll(); err != nil {
		return err
	}

	session := eng.NewSession()
	for _, t := range tables {
		var results db.Results
		session.Execute([]db.Stmt{{Kind: db.CreateIndex, Table: t.Def.Name, NewIndex: &t.Def.Indexes[0]}}, &results)
		if err := results.Last().Err; err != nil {
			return err
		}
	}
	return nil
}
