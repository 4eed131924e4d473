package lakebase

import (
	"fmt"
	"strconv"

	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

// articleCase names the parts that repeat the article's whole argument.
const articleCase = "article"

// articleParts measures the throughput and the reads of the article's three arms, and
// shows how much the gain depends on the assumed number of shards.
func articleParts(job compare.Job) []part {
	oneShard := cores(job, 1)
	oneShard.study.Factors[0] = images(fpwOn, fpwOff, pushdown)
	oneShard.name, oneShard.summary = articleCase+", one shard", throughputTable
	oneShard.claims = func(r *study.Result, values map[string]stats.Estimate) {
		if largest := r.Arm(pushdown.Label, "32"); largest != nil {
			values[claimWrites] = largest.Ratio(r.Arm(fpwOn.Label, "32"), study.NewOrders)
		}
	}

	longReads := reads(job, 1, twentyCycles)
	longReads.study.Factors[0], longReads.study.Seeds = images(fpwOn, fpwOff, pushdown), 1
	longReads.name, longReads.summary, longReads.claims = articleCase+", delta chains", readsTable, nil

	return []part{oneShard, byShards(job), longReads}
}

// byShards repeats the largest compute size with more shards.
func byShards(job compare.Job) part {
	p := cores(job, 1)
	p.name, p.claims = articleCase+", by shards", nil

	sizes, warehouses := measuredSizes(job, 1)
	largest, shards := sizes[len(sizes)-1], study.Factor{Name: "shards"}
	for _, n := range []int{1, 2, 4, 8} {
		shards.Levels = append(shards.Levels, claim.Level(strconv.Itoa(n), largest.settings(warehouses, n)))
	}
	p.study.Factors[1] = shards

	p.summary = func(r *study.Result) compare.Table {
		t := compare.Table{
			Title: fmt.Sprintf("Thousands of new orders per minute, by shards on %d vCPUs", largest.vCPUs), Right: []int{0, 1, 2, 3, 4},
			Header: []string{"shards", fpwOn.Label, pushdown.Label, "gain", "95% interval", "limit with\nFPW on", "limit with\npushdown"},
		}
		for _, level := range shards.Levels {
			before, after := r.Arm(fpwOn.Label, level.Label), r.Arm(pushdown.Label, level.Label)
			gain := after.Ratio(before, study.NewOrders)
			t.Rows = append(t.Rows, []string{
				level.Label, thousands(before.Metrics[study.NewOrders].Median), thousands(after.Metrics[study.NewOrders].Median),
				fmt.Sprintf("%.2f×", gain.Median), fmt.Sprintf("%.2f to %.2f", gain.Low, gain.High), before.Bottleneck, after.Bottleneck,
			})
		}
		return t
	}
	return p
}

func thousands(newOrders float64) string { return fmt.Sprintf("%.0f", newOrders/1000) }

// throughputTable sets the article's table beside the measured one.
func throughputTable(r *study.Result) compare.Table {
	t := compare.Table{
		Title: "Thousands of new orders per minute, with one shard (assumed)", Right: []int{0, 1, 2, 3, 4, 5, 6, 7},
		Header: []string{"vCPUs", fpwOn.Label, fpwOff.Label, pushdown.Label, "gain", "published\nFPW on", "published\npushdown", "published\ngain",
			"limit with\nFPW on"},
	}
	for _, size := range computeSizes {
		vCPUs := strconv.Itoa(size.vCPUs)
		before, naive, after := r.Arm(fpwOn.Label, vCPUs), r.Arm(fpwOff.Label, vCPUs), r.Arm(pushdown.Label, vCPUs)
		if before == nil { // the short form has one size
			continue
		}

		row := []string{vCPUs, "-", "-", "-"}
		for i, arm := range []*study.Arm{before, naive, after} {
			if arm != nil {
				row[1+i] = thousands(arm.Metrics[study.NewOrders].Median)
			}
		}
		gain := fmt.Sprintf("%.2f×", after.Ratio(before, study.NewOrders).Median)
		t.Rows = append(t.Rows, append(row, gain, thousands(size.fpw), thousands(size.pushdown), fmt.Sprintf("%.2f×", size.gain), before.Bottleneck))
	}
	return t
}

func readsTable(r *study.Result) compare.Table {
	t := compare.Table{
		Title: "Page reads at one fixed load", Right: []int{1, 2, 3, 4},
		Header: []string{"arm", "WAL,\nbytes/txn", "cache miss\np99, ms", "hot page\np99, µs", "hot page\np99, deltas"},
	}
	for _, level := range []study.Level{fpwOn, fpwOff, pushdown} {
		row := []string{level.Label}
		for _, key := range []string{study.WALBytes, study.PageReadP99, "hot_read_us_p99", "hot_chain_length_p99"} {
			row = append(row, study.FormatNumber(r.Arm(level.Label).Metrics[key].Median))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}
