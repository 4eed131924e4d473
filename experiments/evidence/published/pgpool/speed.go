package pgpool

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"tornpage/experiments"
	"tornpage/experiments/design/cache"
	"tornpage/experiments/design/local"
	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

// Speed returns the experiment behind the published speed-ups.
func Speed() compare.Experiment {
	return compare.Experiment{
		Name: "pgpool", Title: "pgpool-II: what a query cache gains", Run: runSpeed,
		Asks:      "How much faster is a cached query, at what write rate does the gain vanish, and what does safe mode cost?",
		Against:   "direct connections to the database",
		Compares:  "throughput without a cache and with both modes and stores, by the share of updates",
		UsefulFor: "when a query cache pays off",
		Claims:    []compare.Claim{claim("shmem", "shared memory", 267), claim("memcached", "memcached", 130)},
	}
}

func claim(store, place string, published float64) compare.Claim {
	return compare.Claim{
		Name: "pgpool-" + store, System: "pgpool-II", Published: published, Unit: compare.Times,
		Kind: compare.Fitted, Fitted: "loopback latency",
		Text:    fmt.Sprintf("A query cache in %s makes a full-table count %g times faster.", place, published),
		Source:  "SRA OSS, Inc. Japan: slides on pgpool-II's in-memory query cache",
		Setup:   "SELECT count(*) on 100,000 rows (13 MB), nearly all hits; PostgreSQL 9.1, pgpool-II and memcached on one dual-core laptop.",
		Scaling: "The same query and table, one client, pgpool mode; loopback is modelled as 5 µs each way. The short form has 10,000 rows.",
		Explanation: fmt.Sprintf("The ratio is the time of a scan over that of a round trip. The scan is calibrated to PostgreSQL 15, on another CPU than the slides'. "+
			"Real pgpool-II 4.3.5 on PostgreSQL 15 measured %.0f times.", measuredRate("pgpool_"+store)/measuredRate("direct")),
	}
}

// measuredRate returns the median rate of the count on real servers.
func measuredRate(path string) float64 {
	var rates []float64
	for _, r := range measured.Read(measured.CacheSpeed) {
		if r.Text("workload") == "count_interleaved" && r.Text("path") == path {
			rates = append(rates, r.Float("tps"))
		}
	}
	return stats.Median(rates).Median
}

const uncached = "direct"

// sweep measures one query through several caches and with several shares of updates.
type sweep struct {
	name, title, settings string
	caches                []string // "MODE STORE"
	updates               []int    // percentages
}

const hitsSweep = "hits"

func sweeps(job compare.Job) []sweep {
	all := []string{"pgpool shmem", "safe shmem", "pgpool memcached", "safe memcached"}
	swept, updates := all, []int{0, 1, 5, 20, 50, 80, 90, 100}
	if job.ClaimsOnly {
		swept = all[:2]
	}
	const small = "accounts.rows=10000 pool.pages=512 warmup=20ms "
	list := []sweep{
		{hitsSweep, "count of 100,000 rows", "accounts.rows=100000 pool.pages=4096 warmup=60ms duration=400ms", all, []int{0}},
		{"count", "count of 10,000 rows", small + "duration=150ms", swept, updates},
		{"lookup", "lookup of one of 10 rows", small + "accounts.query=lookup duration=40ms", swept, updates},
	}
	if job.Short {
		list = []sweep{
			{hitsSweep, "count of 10,000 rows", small + "duration=30ms", all, []int{0}},
			{"count", "count of 10,000 rows", small + "duration=30ms", all[:2], []int{5, 50, 100}},
		}
	}
	return slices.DeleteFunc(list, func(s sweep) bool { return !job.Selects(s.name) })
}

func (s sweep) study(plain, cached experiments.Scenario) study.Study {
	paths := study.Factor{Name: "path", Levels: []study.Level{{Label: uncached, Scenario: &plain}}}
	for _, label := range s.caches {
		mode, store, _ := strings.Cut(label, " ")
		paths.Levels = append(paths.Levels, study.Level{Label: label, Scenario: &cached,
			Settings: study.Settings("cache.lease=10ms cache.mode=" + mode + " memqcache_method=" + store)})
	}
	var shares []string
	for _, percent := range s.updates {
		shares = append(shares, strconv.Itoa(percent))
	}
	return study.Study{Crashes: study.NoCrashes, Scenario: plain, Factors: []study.Factor{paths, study.Vary("accounts.updates", shares...)},
		Settings: study.Settings("clients=1 net.zone=5us " + s.settings)}
}

func speedup(r *study.Result, path, baseline string, updates int) stats.Estimate {
	share := strconv.Itoa(updates)
	return r.Arm(path, share).Ratio(r.Arm(baseline, share), study.Throughput)
}

func runSpeed(ctx context.Context, job compare.Job) (*compare.Report, error) {
	plain, err := experiments.Compose(local.Design(), workload())
	if err != nil {
		return nil, err
	}
	cached, err := experiments.Compose(cache.Design(), workload())
	if err != nil {
		return nil, err
	}
	selected, runs := sweeps(job), 0
	for _, s := range selected {
		runs += s.study(plain, cached).Runs()
	}
	if runs == 0 {
		return nil, fmt.Errorf("no case matches %q. Available: hits, count, and without --short lookup", job.Only)
	}
	job.Plan(runs)
	job.Planned = nil
	report := &compare.Report{Claims: map[string]stats.Estimate{}}
	for _, s := range selected {
		result, err := s.study(plain, cached).RunJob(ctx, job)
		if err != nil {
			return nil, err
		}
		s.addTable(report, result)
		if s.name == hitsSweep {
			report.Claims["pgpool-shmem"] = speedup(result, "pgpool shmem", uncached, 0)
			report.Claims["pgpool-memcached"] = speedup(result, "pgpool memcached", uncached, 0)
		} else {
			s.addChart(report, result)
		}
	}
	return report, nil
}

func (s sweep) addTable(report *compare.Report, r *study.Result) {
	table := compare.Table{Title: "Statements per second: " + s.title, Right: []int{0, 2, 3, 4},
		Header: []string{"updates", "path", "statements/s", "times direct", "times pgpool mode"}}
	failed := 0
	for _, percent := range s.updates {
		baseline := r.Arm(uncached, strconv.Itoa(percent)).Metrics[study.Throughput].Median
		for _, path := range append([]string{uncached}, s.caches...) {
			arm, cost := r.Arm(path, strconv.Itoa(percent)), ""
			if store, safe := strings.CutPrefix(path, "safe "); safe {
				cost = study.FormatEstimate(speedup(r, path, "pgpool "+store, percent))
			}
			rate := arm.Metrics[study.Throughput].Estimate
			table.Rows = append(table.Rows, []string{fmt.Sprint(percent, "%"), path, study.FormatEstimate(rate),
				study.FormatNumber(speedup(r, path, uncached, percent).Median), cost})
			report.Points = append(report.Points, compare.Point{Group: s.name, Case: arm.Name, What: "statements/s", There: baseline, Here: rate.Median})
			failed += arm.FailedPoints()
		}
	}
	report.Tables = append(report.Tables, table)
	report.Goals = append(report.Goals, compare.Goal{Text: s.name + ": no statement fails", Reached: fmt.Sprintf("%d runs failed", failed), Met: failed == 0})
}

func (s sweep) addChart(report *compare.Report, r *study.Result) {
	chart := compare.Chart{Title: "Speed-up by write rate: " + s.title, X: "updates (% of statements)", Y: "times the direct rate", LogY: true}
	for i, path := range s.caches {
		for _, percent := range s.updates {
			chart.AddEstimate(path, float64(percent), speedup(r, path, uncached, percent))
		}
		if share, ok := BreakEven(chart.Series[i].Points); ok {
			chart.Series[i].Name += fmt.Sprintf(": breaks even at %.0f%% updates", share)
			report.Notes = append(report.Notes, fmt.Sprintf("For the %s, %s breaks even at %.0f%% updates (interpolated).", s.title, path, share))
		}
	}
	chart.Series = append(chart.Series, compare.Series{Name: "break-even", Line: true, Dashed: true, Points: [][2]float64{{0, 1}, {100, 1}}})
	report.Charts, report.ClaimCharts = append(report.Charts, chart), append(report.ClaimCharts, chart)
}

// BreakEven returns the x at which a ratio first falls to 1, interpolating its logarithm.
func BreakEven(points [][2]float64) (x float64, ok bool) {
	i := slices.IndexFunc(points, func(p [2]float64) bool { return p[1] <= 1 })
	if i <= 0 {
		return 0, false
	}
	above, below := points[i-1], points[i]
	return above[0] + (below[0]-above[0])*math.Log(above[1])/math.Log(above[1]/below[1]), true
}
