// Package fpw is the experiment that compares torn-page protections by cost and
// risk, across checkpoint distances.
//
// This package is not supported API and may change in any release.
package fpw

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/experiments"
	"tornpage/experiments/evidence/published/lakebase"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
	"tornpage/faults"
)

const (
	protectionFactor = "protection"
	distanceFactor   = "checkpoint.time"
	fullPageWrites   = "full-page writes"
	nothing          = "nothing" // begins the label of every unprotected arm
	lakePushdown     = "lake, pushdown"
	onLake           = "design=lake lake.probe=0 pool.pages=8192 " // holds all data; each of its computes has a pool
	blowUpClaim      = "fpw-blow-up"
)

// Experiment returns the experiment.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name: "fpw", Title: "Torn-page protections: cost and risk",
		Asks:      "What does each way of surviving torn pages cost, and what happens without one?",
		Against:   "the first arm",
		Compares:  "throughput, WAL, disk writes, recovery time and outcomes of power cuts, by protection and checkpoint distance",
		UsefulFor: "the cost and risk of torn-page protections",
		Run:       run,
		Claims: []compare.Claim{{
			Name: blowUpClaim, System: "PostgreSQL", Published: 15, Unit: compare.Times,
			Kind: compare.Fitted, Fitted: "checkpoint distance",
			Text:   "Full-page writes inflate WAL volume by up to 15 times in write-heavy applications.",
			Source: "Lakebase blog post on making Postgres writes five times faster (Japanese edition)",
			Setup:  "Not stated beyond a write-heavy workload.",
			Scaling: "WAL per TPC-B transaction with and without full-page writes, at the shortest checkpoint distance of " +
				"experiment fpw. Most updates are then the first on their page, as in a large database.",
			Explanation: "The ratio falls quickly as checkpoints move apart; see tornpage experiment fpw.",
		}},
	}
}

func protections() (levels []study.Level) {
	for _, p := range [][2]string{
		{fullPageWrites, "fpw=on"},
		{"compressed images", "wal.compression=pglz"},
		{"double-write buffer", "design=doublewrite"},
		{"atomic 8 KiB writes", "protection=atomic-write"},
		{nothing, "fpw=off"},
		{nothing + ", no checksums", "fpw=off checksums=off"},
		{"lake, FPW on", onLake + "fpw=on lake.image-threshold=0"},
		{"lake, FPW off", onLake + "fpw=off lake.image-threshold=0"},
		{lakePushdown, onLake + "fpw=off"},
	} {
		levels = append(levels, study.Level{Label: p[0], Settings: study.Settings(p[1])})
	}
	return levels
}

// distances measures whole checkpoint cycles. The warm-up passes the first
// checkpoint, which is not spread, and moves the final power cut away from a cycle's start.
func distances(cycles ...time.Duration) (levels []study.Level) {
	text := faults.FormatDuration
	for _, cycle := range cycles {
		settings := fmt.Sprintf("checkpoint.time=%s warmup=%s duration=%s", text(cycle), text(cycle*3/2), text(max(cycle, cycles[1])))
		levels = append(levels, study.Level{Label: text(cycle), Settings: study.Settings(settings)})
	}
	return levels
}

// Define returns the study that a job runs.
func Define(job compare.Job) (s study.Study, err error) {
	s = study.Study{Settings: study.Settings("keys=200000"), Crashes: 50}
	protection, distance := protections(), distances(125*time.Millisecond, 500*time.Millisecond, 2*time.Second)
	if job.Short {
		s = study.Study{Settings: study.Settings("keys=20000"), Seeds: 2, Crashes: 3}
		distance = distances(25*time.Millisecond, 100*time.Millisecond)
	}
	var available []string
	protection = slices.DeleteFunc(protection, func(l study.Level) bool {
		available = append(available, l.Label)
		return job.ClaimsOnly && l.Label != fullPageWrites && l.Label != nothing || !job.Selects(l.Label)
	})
	if len(protection) == 0 {
		return s, fmt.Errorf("no case matches %q. Available: %s", job.Only, strings.Join(available, "; "))
	}
	if job.ClaimsOnly {
		distance, s.Crashes = distance[:1], study.NoCrashes
	}
	s.Factors = []study.Factor{{Name: protectionFactor, Levels: protection}, {Name: distanceFactor, Levels: distance}}
	s.Scenario, err = experiments.Find("local/tpcb")
	return s, err
}

func run(ctx context.Context, job compare.Job) (*compare.Report, error) {
	s, err := Define(job)
	if err != nil {
		return nil, err
	}
	withReads := !job.ClaimsOnly && job.Selects(lakePushdown)
	if withReads {
		job.Plan(s.Runs() + lakebase.ReadRuns(job))
		job.Planned = nil
	}
	result, err := s.RunJob(ctx, job)
	if err != nil {
		return nil, err
	}
	report := result.Report()
	report.Goals = goals(result)
	report.Charts = result.ArmCharts() // windows differ, so time series do not line up
	report.Notes = slices.Concat([]string{result.Describe() + "."}, mechanisms, result.Notes())
	shortest := s.Factors[1].Levels[0].Label
	if on, off := result.Arm(fullPageWrites, shortest), result.Arm(nothing, shortest); on != nil && off != nil {
		report.Claims = map[string]stats.Estimate{blowUpClaim: on.Ratio(off, study.WALBytes)}
	}
	if withReads {
		err = lakebase.AddReads(ctx, job, report)
	}
	return report, err
}

// goals require that protections work, and that the power cuts could have shown otherwise.
func goals(r *study.Result) (all []compare.Goal) {
	for _, protected := range []bool{true, false} {
		cuts, damaged := 0, 0
		for _, a := range r.Arms {
			if a.Risk == nil || strings.HasPrefix(a.Settings[protectionFactor], nothing) == protected {
				continue
			}
			cuts, damaged = cuts+len(a.Points), damaged+a.FailedPoints()
			if a.Settings[distanceFactor] == r.Arms[0].Settings[distanceFactor] { // all distances share their trials
				cuts, damaged = cuts+a.Risk.PowerCuts, damaged+len(a.Risk.Failures)
			}
		}
		g := compare.Goal{Text: "with a protection, every power cut ends with correct data", Met: (damaged == 0) == protected,
			Reached: fmt.Sprintf("%d of %d power cuts, in crash trials and after benchmark runs, ended refused or silently corrupt", damaged, cuts)}
		if !protected {
			g.Text = "without protection, power cuts do damage"
		}
		if cuts > 0 {
			all = append(all, g)
		}
	}
	return all
}

var mechanisms = []string{
	"Data and checkpoint distances are scaled down together. What carries over to a real system is the number of updates per page between two checkpoints.",
	"Full-page writes log a page at its first change after each checkpoint, so their cost falls as checkpoints move apart. " +
		"They also spare recovery from reading those pages.",
	"Compression trades CPU for WAL. TPC-B rows are mostly padding and compress far better than real data.",
	"The double-write buffer keeps the WAL small and writes every flushed page twice, outside the commit path. " +
		"Pages can tear only while a batch is being flushed, so most power cuts leave them intact.",
	"Atomic writes are modelled as direct I/O, because a kill can tear a buffered write. A real device and file system must both guarantee them.",
	"Lake never overwrites a page, so it is safe without images. Its commits cross zones, and its disk writes count three safekeepers and the object store.",
	"Checksums repair nothing: they turn silent corruption into a database that refuses to start.",
}
