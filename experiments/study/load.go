package study

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"tornpage/experiments"
	"tornpage/experiments/compare"
	"tornpage/experiments/study/internal/pilot"
	"tornpage/faults"
	"tornpage/model/estimate"
)

// pageClasses are the classes of the workload observed.
var pageClasses = []string{"observed.hot", "observed.warm", "observed.cold"}

// load is what an arm's workload does at full size. It decides how far the arm is scaled down,
// and for how long it runs. Its figures are per writing transaction, or per transaction if none writes.
type load struct {
	changed              []estimate.PageGroup
	growth               pilot.Growth
	pages                float64 // of tables and indexes
	addedPages           float64 // to tables whose rows are updated or deleted
	statements           float64 // the cost of simulating it, in statements
	records, recordBytes float64
	writeShare           float64 // of all transactions
	rate                 float64 // per second; 0 if it is not known
	shortestCycle        float64 // seconds to which a checkpoint cycle may be scaled down
	cyclesOfGrowth       float64 // that growing indexes have behind them when they are measured
}

// loadFromFile describes a calibrated server's load under the arm's settings.
func (a *Arm) loadFromFile(s *Server) (l load) {
	number := func(key string) float64 {
		n, _ := strconv.ParseFloat(a.value(key), 64)
		return max(n, 0)
	}
	l.writeShare, l.recordBytes = cmp.Or(number("observed.writes"), 1), max(number("observed.record-bytes"), 1)
	l.statements, l.shortestCycle = max(number("observed.statements"), 3)/l.writeShare, fewestCycleFlushes*s.flushMS/1000

	var imageBytes float64
	if a.isOn("fpw") {
		imageBytes = number("observed.image-bytes")
	}
	if a.value("wal.compression") != "off" {
		imageBytes *= cmp.Or(number("observed.compressed"), 1)
	}
	for _, class := range pageClasses {
		g := estimate.PageGroup{Pages: number(class + ".pages"), Touches: number(class + ".changes"), ImageBytes: imageBytes}
		if g.Pages > 0 {
			l.changed, l.pages, l.statements = append(l.changed, g), l.pages+g.Pages, l.statements+g.Touches
		}
	}

	throughput := cmp.Or(a.number("rate"), s.throughput)
	if a.number("rate") == 0 && slices.Contains(a.differences, "rate") {
		// The clients no longer pause. A transaction then takes about a flush and its statements.
		const roundTrip = 200e-6
		perStatement, _ := a.duration("cpu.statement")
		cpu := number("observed.statements") * perStatement.Seconds()
		latency := l.writeShare*max(s.commitMS, s.flushMS)/1000 + cpu + roundTrip
		throughput = max(throughput, min(a.number("clients")/latency, a.number("cores")/cpu))
	}
	l.rate = throughput * l.writeShare
	return l
}

// secondsPerStatement converts simulated CPU time into statements.
const secondsPerStatement = 25e-6

// fewestScaledPages is the size below which a group of pages is taken to be the same at any
// size of the data, like a table's last page or the root of an index.
const fewestScaledPages = 32

// loadFromSurvey returns the load of a server that is scale times as large as the surveyed one.
func loadFromSurvey(s pilot.Survey, scale float64) load {
	if s.Transactions == 0 {
		return load{pages: scale * s.DataPages}
	}

	n := cmp.Or(s.Writes, s.Transactions)
	l := load{
		pages: scale * s.DataPages, statements: max(s.CPUSeconds/secondsPerStatement/n, 1),
		writeShare: n / s.Transactions, rate: n / s.Seconds, growth: s.Growth, cyclesOfGrowth: 2,
		shortestCycle: fewestSurveyedCycleFlushes * s.CommitSeconds / 2, // a commit waits for up to two flushes
	}
	if s.Writes > 0 {
		l.records, l.recordBytes = s.Records/n, s.RecordBytes/n
		l.addedPages = s.AddedPages / n
	}
	for _, g := range s.Changed {
		if g.Pages >= fewestScaledPages {
			g.Pages *= scale
		}
		l.changed = append(l.changed, g)
	}
	return l
}

// imageBytes returns the page images that so many writing transactions log after a checkpoint.
func (l load) imageBytes(writes float64) (bytes float64) {
	for _, g := range l.changed {
		g.Pages += g.Growth * l.cyclesOfGrowth * writes
		bytes += g.ImageBytes * g.Distinct(writes)
	}
	return bytes
}

// grows reports whether the arm's indexes grow so fast that their page images depend on how long the workload has run.
func (a *Arm) grows() bool {
	writes := a.load.cycleWrites(a)
	return slices.ContainsFunc(a.load.changed, func(g estimate.PageGroup) bool { return g.Growth*a.load.cyclesOfGrowth*writes > g.Pages/3 })
}

// cycleWrites predicts the writing transactions between two checkpoints of an arm at full size.
// It returns 0 if there are no checkpoints, or if they cause neither page writes nor page images.
func (l load) cycleWrites(a *Arm) float64 {
	const endless = 1e12
	a = a.atFullSize()
	if !a.hasCheckpoints() || l.recordBytes == 0 || !a.writesPages() && l.imageBytes(1) == 0 {
		return 0
	}

	writes := endless
	if timeout, _ := a.duration("checkpoint.time"); timeout > 0 {
		writes = timeout.Seconds() * l.rate
	}
	if records := a.number("checkpoint.records"); records > 0 && l.records > 0 {
		writes = min(writes, records/l.records)
	}
	for distance := float64(a.size("checkpoint.bytes")); distance > 0 && writes*l.recordBytes+l.imageBytes(writes) > distance; {
		writes *= 0.98
	}
	return writes
}

// ageingWrites returns after how many writing transactions the tables are in their steady state.
// A bulk load packs the pages, so the first change of each costs more than later ones.
func (l load) ageingWrites() float64 {
	const steadyShare = 0.02
	firstChanges := func(writes float64) (perWrite float64) {
		for _, g := range l.changed {
			if g.Pages >= fewestScaledPages {
				perWrite += g.Touches * math.Exp(-g.Touches*writes/g.Pages)
			}
		}
		return perWrite
	}

	writes := 1.0
	for firstChanges(writes) > steadyShare*firstChanges(0) {
		writes *= 1.1
	}
	return writes
}

// driftWrites returns the longest affordable warm-up if the data would grow by a third in it, and otherwise 0.
// Rows that get longer, or upserts that fill a table, alter the WAL records long after each page has changed once.
func (a *Arm) driftWrites() float64 {
	writes := mostWholeCycleStatements / max(a.load.statements, 1)
	if a.Scale > 1 || a.load.addedPages*writes <= a.load.pages/3 {
		return 0
	}
	return writes
}

// surveyArms gives each arm that will be scaled down its load, from a short run.
func (r *scheduler) surveyArms(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	largest := slices.MaxFunc(r.result.Arms, byMemory).footprint.Memory
	group.SetLimit(int(min(int64(r.Workers), max(r.Memory/max(largest, 1), 1))))
	for _, a := range r.result.Arms {
		group.Go(func() error { return r.surveyArm(ctx, a) })
	}
	return group.Wait()
}

func (r *scheduler) surveyArm(ctx context.Context, a *Arm) error {
	const mostPages, enoughStatements, enoughTransactions = 2048, 40_000, 4000
	if a.ownDuration {
		return nil
	}

	small := a.atFullSize()
	for small.Scale = 1; a.load.pages/small.Scale > mostPages && a.toleratesScale(2*small.Scale); {
		small.Scale *= 2
	}
	small.divideSettings()

	// Nothing says how fast the server is, so the run starts short.
	const shortest, longest = 5 * time.Millisecond, time.Minute
	for window := shortest; ; {
		s, err := r.survey(ctx, small, r.result.study.FirstSeed, window, 0)
		done := max(s.CPUSeconds/secondsPerStatement/enoughStatements, s.Transactions/enoughTransactions)
		if err != nil || done > 0.5 || window == longest {
			a.load = loadFromSurvey(s, small.Scale)
			return err
		}
		window = min(time.Duration(float64(window)/max(done, 0.02)).Round(time.Millisecond), longest)
	}
}

// survey runs an arm without checkpoints and faults. A run that fails gives an empty
// survey, because the arm's own runs will explain the failure better.
func (r *scheduler) survey(ctx context.Context, a *Arm, seed uint64, window time.Duration, warmupTransactions float64) (pilot.Survey, error) {
	// This is no copy of the whole arm, to which other workers may be adding points.
	run := &Arm{scenario: a.scenario, declared: a.declared, plan: a.plan}
	run.plan.Steps, run.plan.Seed = nil, seed
	for _, kv := range Settings("checkpoint.time=0s checkpoint.bytes=0 checkpoint.records=0 window=fixed warmup=0s") {
		run.set(kv.Key, kv.Value)
	}
	run.set("duration", faults.FormatDuration(window))
	run.set(ageKey, fmt.Sprintf("%.0f", warmupTransactions))

	return compare.Once(r.Journal, "survey "+run.plan.String(), func() (pilot.Survey, error) {
		s, _ := pilot.RunSurvey(run.config(), experiments.Options{Context: ctx, Datasets: r.Datasets, DiskMemory: r.DiskMemory})
		return s, ctx.Err()
	})
}

// declaredSize returns the workload's own estimate of its data and of what a run adds, in bytes.
// It needs no run, and works beyond the sizes that can be simulated.
func (a *Arm) declaredSize() (data, growth float64) {
	const step, largest = 1 << 10, 1 << 30
	for factor := 1.0; factor <= largest; factor *= step {
		small := a.atFullSize()
		achieved := small.divideData(factor)

		// An estimate may also have more of these than a run. None changes the data.
		for _, key := range []string{"pool.pages", "disk.cache", "clients", "cores"} {
			small.set(key, fmt.Sprint(min(a.number(key), 64)))
		}
		if f, err := a.scenario.EstimateFootprint(small.plan, experiments.Options{}); err == nil {
			return achieved * float64(f.Data), float64(f.Growth)
		}
	}
	return 0, 0 // checkPlan reports what is invalid
}
