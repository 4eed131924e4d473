package lakebase

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"

	"tornpage/experiments"
	"tornpage/experiments/dbrun/bench"
	"tornpage/experiments/design/lake"
	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

// Experiment returns the experiment.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name: "lakebase", Title: "Lakebase: image pushdown instead of full-page writes",
		Asks:      "What changes when storage builds page images and the WAL carries none?",
		Against:   "full-page writes on the same storage",
		Compares:  "TPC-C throughput against cores, WAL volume, delta chains, read latency and bulk ingest",
		UsefulFor: "the effects of image pushdown",
		Run:       run, Claims: claims(),
	}
}

// The ways of getting page images.
var (
	fpwOn    = claim.Level("FPW on", "fpw=on lake.image-threshold=0")
	fpwOff   = claim.Level("FPW off", "fpw=off lake.image-threshold=0")
	pushdown = claim.Level("pushdown", "fpw=off lake.image-threshold=32")
)

func images(levels ...study.Level) study.Factor { return study.Factor{Name: "images", Levels: levels} }

// smallWarehouses are about a thirtieth of the standard size, 3 MiB each.
const smallWarehouses = "tpcc.customers=100 tpcc.items=3000 "

// part is one study within the experiment.
type part struct {
	name, scenario string
	study          study.Study
	charts         []study.Metric
	claims         func(*study.Result, map[string]stats.Estimate)
	summary        func(*study.Result) compare.Table // if set, it replaces the study's own tables
	double         bool                              // it repeats a part at twice the scale
}

func percentChange(ratio float64) float64 { return 100 * (ratio - 1) }

// limits returns the settings for a checkpoint distance in MiB. Neon's lag limit is about one
// distance. Here it is less, so that back-pressure begins within the short warm-up.
func limits(distance int) string {
	return fmt.Sprintf("lake.probe=0 checkpoint.bytes=%dMiB lake.ingest-lag=%dMiB ", distance, max(distance/8, 2))
}

// scaledTo returns the divisors of a server whose checkpoint distance in MiB stands for PostgreSQL's default.
func scaledTo(distance int) study.Divisors {
	factor := 528 / float64(distance)
	return study.Divisors{Sizes: factor, Times: factor}
}

// cycles returns a window of about so many checkpoint cycles at one shard's ingest limit, after a warm-up of one.
func cycles(n, distance int) string {
	const millisPerMiB = 4
	return fmt.Sprintf("warmup=%dms duration=%dms", millisPerMiB*distance, n*millisPerMiB*distance)
}

// measuredSizes returns the rows of the published table that a job repeats. The short form has only the first.
func measuredSizes(job compare.Job, scale int) (sizes []computeSize, warehouses int) {
	if job.Short {
		return computeSizes[:1], 4 * scale
	}
	return computeSizes, 32 * scale
}

// settings gives each shard a pageserver of its own. A deployment has at least two of those.
func (s computeSize) settings(warehouses, shards int) string {
	return fmt.Sprintf("cores=%d clients=%d lake.shards=%d lake.pageservers=%d ", s.vCPUs, 4*s.vCPUs, shards, max(shards, 2)) +
		cycles(max(2, 16/s.vCPUs), warehouses)
}

// cores repeats the published table.
func cores(job compare.Job, scale int) part {
	sizes, warehouses := measuredSizes(job, scale)
	factor := study.Factor{Name: "cores"}
	for _, s := range sizes {
		factor.Levels = append(factor.Levels, claim.Level(strconv.Itoa(s.vCPUs), s.settings(warehouses, 1)))
	}
	return part{
		name: "cores", scenario: "lake/tpcc",
		study: study.Study{
			Settings:   study.Settings(smallWarehouses + limits(warehouses) + fmt.Sprintf("tpcc.warehouses=%d pool.pages=%d", warehouses, 640*warehouses)),
			Factors:    []study.Factor{images(fpwOn, pushdown), factor},
			ScaledDown: scaledTo(warehouses),
		},
		charts: []study.Metric{{Key: study.NewOrders, Name: "new orders", Unit: "per minute"}, {Key: study.WALBytes, Name: "WAL", Unit: "bytes/txn"}},
		claims: func(r *study.Result, values map[string]stats.Estimate) {
			var before, after *study.Arm
			for _, s := range sizes {
				before, after = r.Arm(fpwOn.Label, strconv.Itoa(s.vCPUs)), r.Arm(pushdown.Label, strconv.Itoa(s.vCPUs))
				values[s.claimName("")] = after.Ratio(before, study.NewOrders)
				values[s.claimName(fpwCell)] = before.Metrics[study.NewOrders].Estimate
				values[s.claimName(pushdownCell)] = after.Metrics[study.NewOrders].Estimate
			}
			kilobytes := func(bytes float64) float64 { return bytes / 1000 }
			values[claimWAL] = after.Ratio(before, study.WALBytes).Map(percentChange)
			values[claimBlowUp] = before.Ratio(after, study.WALBytes)
			values[claimWALBefore] = before.Metrics[study.WALBytes].Map(kilobytes)
			values[claimWALAfter] = after.Metrics[study.WALBytes].Map(kilobytes)
		},
	}
}

// Windows of the reads part. Unless a comment says otherwise, delta chains grow for one checkpoint cycle.
const (
	// The default checkpoint distance lasts 18 s at the published 30 MB/s of WAL.
	productionCycle = "checkpoint.time=18s warmup=2s duration=18s lake.flush=16MiB"
	briefCycle      = "checkpoint.time=2s warmup=2s duration=2s lake.flush=2MiB"
	shortFormCycle  = "checkpoint.time=300ms warmup=300ms duration=300ms lake.flush=2MiB"

	// Only after many cycles are chains without any images much longer than those with full-page writes.
	twentyCycles = "checkpoint.time=500ms warmup=8s duration=2s lake.flush=16MiB"
)

// reads runs all arms at one rate, so that they differ only in how pages are rebuilt.
func reads(job compare.Job, scale int, window string) part {
	if job.Short {
		window = shortFormCycle
	}
	factor := images(fpwOn, fpwOff, pushdown)
	if job.ClaimsOnly {
		factor = images(fpwOn, pushdown)
	}
	chains := []study.Metric{chainPercentile(50), chainPercentile(99)}
	size := fmt.Sprintf("tpcc.warehouses=%d pool.pages=%d clients=%d rate=%d ", 2*scale, 256*scale, 8*scale, 400*scale)
	return part{
		name: "reads", scenario: "lake/tpcc",
		study: study.Study{
			Settings: study.Settings(smallWarehouses + size + "lake.probe=25 " + window),
			Factors:  []study.Factor{factor}, Metrics: chains,
		},
		charts: append(chains,
			study.Metric{Key: study.PageReadP50, Name: "page read p50", Unit: "ms"},
			study.Metric{Key: study.PageReadP99, Name: "page read p99", Unit: "ms"},
			study.Metric{Key: "hot_chain_length_p99", Name: "hot page chain length p99", Unit: "deltas/read"},
			study.Metric{Key: "hot_read_us_p99", Name: "hot page read p99", Unit: "µs"}),
		claims: func(r *study.Result, values map[string]stats.Estimate) {
			before, after := r.Arm(fpwOn.Label), r.Arm(pushdown.Label)
			values[claimTail] = before.Ratio(after, study.PageReadP99)
			values[claimReadP99] = after.Ratio(before, study.PageReadP99).Map(percentChange)
			values[claimReadP50] = after.Ratio(before, study.PageReadP50).Map(percentChange)
		},
	}
}

func chainPercentile(p float64) study.Metric {
	return study.Metric{
		Key: fmt.Sprintf("%s_p%g", lake.ChainLength, p), Name: fmt.Sprintf("chain length p%g", p), Unit: "deltas/read",
		Value: func(m *bench.Measurement) float64 {
			if h := m.Histograms[lake.ChainLength]; h != nil {
				return float64(h.ValueAtPercentile(p))
			}
			return math.NaN()
		},
	}
}

// ingest inserts into a primary key that is twice as large as the checkpoint distance.
func ingest(job compare.Job, scale int) part {
	distance := 4 * scale
	if job.Short {
		distance = scale
	}
	return part{
		name: "ingest", scenario: "lake/ingest",
		study: study.Study{
			Settings:   study.Settings(limits(distance) + fmt.Sprintf("lake.shards=1 ingest.order=random ingest.index=on ingest.preload=%d ", 100_000*distance) + cycles(25, 4*scale)),
			Factors:    []study.Factor{images(fpwOn, pushdown)},
			ScaledDown: scaledTo(distance),
		},
		charts: []study.Metric{{Key: study.Throughput, Name: "throughput", Unit: "batches of 100 rows/s"}},
		claims: func(r *study.Result, values map[string]stats.Estimate) {
			values[claimIngest] = r.Arm(pushdown.Label).Ratio(r.Arm(fpwOn.Label), study.Throughput)
		},
	}
}

func rollout() part {
	return part{
		name: "rollout", scenario: "lake/tpcb",
		study: study.Study{Settings: study.Settings("lake.probe=0 keys=20000 checkpoint.time=50ms fpw.toggle=100ms warmup=0s duration=400ms")},
		claims: func(r *study.Result, values map[string]stats.Estimate) {
			values[claimRollout] = r.Arms[0].Metrics[study.Errors].Estimate
		},
	}
}

func (p part) measure(ctx context.Context, job compare.Job) (_ *study.Result, err error) {
	if p.study.Scenario, err = experiments.Find(p.scenario); err != nil {
		return nil, err
	}
	return p.study.RunJob(ctx, job)
}

// addTo runs the part and appends its tables and charts to a report.
func (p part) addTo(ctx context.Context, job compare.Job, report *compare.Report) (*study.Result, error) {
	result, err := p.measure(ctx, job)
	if err != nil {
		return nil, err
	}
	title := "Lake " + p.name
	if p.double {
		title, p.charts = title+" at twice the scale", nil
	}
	earlierTables := len(report.Tables)
	result.AddTo(report, title+": ", p.charts...)

	if p.summary != nil {
		table := p.summary(result)
		report.Tables, report.ClaimTables = append(report.Tables[:earlierTables], table), append(report.ClaimTables, table)
	}
	return result, nil
}

// AddReads appends to a report the chain lengths and read latencies with
// full-page writes on, off, and replaced by pushdown.
func AddReads(ctx context.Context, job compare.Job, report *compare.Report) error {
	_, err := reads(job, 1, briefCycle).addTo(ctx, job, report)
	return err
}

// ReadRuns returns the number of runs that AddReads makes.
func ReadRuns(job compare.Job) int { return reads(job, 1, briefCycle).study.Runs() }

// selectParts returns the parts that a job asks for. Claims in full form are also
// measured at twice the scale, with one seed.
func selectParts(job compare.Job) []part {
	scaled := func(scale int) []part {
		return []part{cores(job, scale), reads(job, scale, productionCycle), ingest(job, scale)}
	}
	unscaled := scaled(1)
	if job.ClaimsOnly && !job.Selects(articleCase) { // which has the same table
		unscaled[0].summary = throughputTable
	}

	parts := slices.Concat(articleParts(job), unscaled, []part{rollout()})
	if !job.Short {
		parts = append(parts, readsByInterval(job))
	}
	if job.ClaimsOnly && !job.Short {
		for _, p := range scaled(2) {
			p.study.Seeds, p.double = 1, true
			parts = append(parts, p)
		}
	}
	return slices.DeleteFunc(parts, func(p part) bool { return !job.Selects(p.name) })
}

func run(ctx context.Context, job compare.Job) (*compare.Report, error) {
	report := &compare.Report{Claims: map[string]stats.Estimate{}, DoubleScale: map[string]stats.Estimate{}}
	parts, runs := selectParts(job), 0
	for _, p := range parts {
		runs += p.study.Runs()
	}
	job.Plan(runs)
	job.Planned = nil
	job.Journal = cmp.Or(job.Journal, &resume.Journal{}) // the parts share some runs

	for _, p := range parts {
		result, err := p.addTo(ctx, job, report)
		if err != nil {
			return nil, err
		}
		if p.double {
			p.claims(result, report.DoubleScale)
		} else if p.claims != nil {
			p.claims(result, report.Claims)
		}
	}
	if len(report.Goals) == 0 {
		return nil, fmt.Errorf("no case matches %q. Available: article, cores, reads, ingest, rollout", job.Only)
	}
	return report, nil
}
