package lazyrestore

import (
	"fmt"
	"math"

	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

// The published StorageOperationPercentProgress of two instances. The scans ended at
// minute 110, and both instances were stopped at minute 302.
var (
	articleMinutes  = []int{0, 10, 20, 30, 40, 50, 60, 70, 80, 90, 100, 110, 120, 130, 140, 150, 302, 440}
	articleProgress = map[strategy][]float64{
		none:   {0, 0, 3, 3, 4, 5, 5, 6, 6, 6, 7, 8, 8, 9, 9, 9, 17, 23},
		tables: {0, 0, 13, 13, 25, 37, 37, 49, 59, 59, 71, 83, 83, 85, 85, 86, 93, 100},
	}
)

// figure is a published value, or range, and how the simulation measures it.
type figure struct {
	name, text  string
	low, high   float64
	unit        compare.ClaimUnit
	basis       claim.Basis
	explanation string
	measure     func(idle, scanned outcome) float64
}

const followsFromDuration = "Follows from the fitted scan duration."

// The fitted parameters.
const startupReads, fillRate, fetchers, readAhead = "startup reads", "fill rate", "concurrent fetches", "reads per scan"

var figures = []figure{
	{"progress-idle", "Without warm-up, progress follows the published table (largest gap; 3 points is our target)", 0, 3, "points",
		claim.Fitted(startupReads, fillRate), "Fitted to minutes 20 and 440 and to the 15-minute steps; the other rows follow from those.",
		func(idle, _ outcome) float64 { return largestGap(idle, none) }},
	{"progress-scanned", "With ten table scans, progress follows the published table (largest gap; 3 points is our target)", 0, 3, "points",
		claim.Fitted(startupReads, fillRate, fetchers), "Follows from the idle instance, the table size and the scan duration.",
		func(_, s outcome) float64 { return largestGap(s, tables) }},
	{"scan-duration", "The first scan of all tables takes 110 minutes", 110, 110, "min", claim.Fitted(fetchers), "Fitted, by the number of concurrent fetches.",
		func(_, s outcome) float64 { return s.Cold.End }},
	{"plateau", "Table scans take initialization only to 83%", 83, 83, "points",
		claim.Fitted("fill order", fillRate), "The fill takes other chunks first; that order was chosen with the table in view.",
		func(_, s outcome) float64 { return s.published(int(s.Cold.End)) }},
	{"stopped", "Initialization gains 6 to 7 points in 138 minutes while the instance is stopped", 6, 7, "points",
		claim.Fitted(fillRate), "The fill does not depend on the instance, and its rate is fitted.",
		func(idle, _ outcome) float64 { return idle.published(440) - idle.published(302) }},
	{"cold-iops", "The first scan stays far below the IOPS limit", 1000, 1700, "IOPS", claim.Fitted(fetchers), followsFromDuration,
		func(_, s outcome) float64 { return s.Cold.IOPS }},
	{"cold-throughput", "The first scan stays far below the throughput limit", 15, 28, "MB/s", claim.Fitted(fetchers), followsFromDuration,
		func(_, s outcome) float64 { return s.Cold.MBPerSecond }},
	{"cold-latency", "Reads of the first scan wait for S3", 73, 116, "ms", claim.Fitted(fetchers, readAhead), "The fitted outstanding reads divided by the fitted IOPS.",
		func(_, s outcome) float64 { return s.Cold.LatencyMillis }},
	{"warm-iops", "The second scan runs at the volume's IOPS limit", 3000, 3000, "IOPS", claim.ByConstruction, "The volume's limit is an input.",
		func(_, s outcome) float64 { return s.Warm.IOPS }},
	{"warm-throughput", "The second scan reads 49 MB/s", 49, 49, "MB/s", claim.ByConstruction, "The limit times the page size.",
		func(_, s outcome) float64 { return s.Warm.MBPerSecond }},
	{"warm-latency", "Reads of the second scan only queue for IOPS", 29, 38, "ms", claim.Fitted(readAhead), "Fitted, by the outstanding reads per scan.",
		func(_, s outcome) float64 { return s.Warm.LatencyMillis }},
}

func largestGap(o outcome, s strategy) (gap float64) {
	for i, minute := range articleMinutes {
		gap = max(gap, math.Abs(o.published(minute)-articleProgress[s][i]))
	}
	return gap
}

func claims() (all []compare.Claim) {
	common := compare.Claim{System: "RDS", Source: "Morimoto, blog post (in Japanese) measuring RDS storage initialization with and without warm-up",
		Setup:   "MySQL 8.4.9 on db.m8g.large, gp3 with 3,000 IOPS, a 136 GB snapshot with 98.35 GiB in ten tables",
		Scaling: "the same sizes; the volume holds generated chunks, and streams of 16 KiB reads stand in for MySQL"}
	for _, f := range figures {
		c := common
		c.Name, c.Text, c.Published, c.Unit, c.Explanation = "rds-"+f.name, f.text+".", (f.low+f.high)/2, f.unit, f.explanation
		if f.low < f.high {
			c.Range = [2]float64{f.low, f.high}
		}
		all = append(all, f.basis(c))
	}
	common.Name, common.Text = "rds-cpu", "CPU use rises from 4-6% in the first scan to 16-24% in the second."
	common.NotTestable = "The experiment simulates MySQL's reads, not its query execution."
	return append(all, common)
}

func (r *results) addClaims() {
	r.Claims = map[string]stats.Estimate{}
	for _, f := range figures {
		value := f.measure(r.outcomes[none], r.outcomes[tables])
		r.Claims["rds-"+f.name] = stats.Median([]float64{value})
		if f.low < f.high {
			r.Goals = append(r.Goals, compare.Goal{Text: f.text, Met: f.low <= value && value <= f.high,
				Reached: fmt.Sprintf("%.0f %s, expected %g to %g. %s", value, f.unit, f.low, f.high, f.explanation)})
		}
	}
}
