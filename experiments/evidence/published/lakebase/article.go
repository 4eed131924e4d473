package lakebase

import (
	"fmt"
	"strconv"

	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/stats"
)

// articleCase names the parts that repeat the article's whole argument. They have one seed, so that they take minutes.
const articleCase = "article"

// articleParts measures the throughput and the reads of the article's three arms, and
// shows how much the gain depends on the assumed number of shards.
func articleParts(job compare.Job) []part {
	oneShard, twoShards, fourShards, longReads := cores(job, 1, 1), cores(job, 1, 2), cores(job, 1, 4), reads(job, 1, twentyCycles)
	oneShard.study.Factors[0] = images(fpwOn, fpwOff, pushdown)
	longReads.study.Factors[0] = images(fpwOn, fpwOff, pushdown)

	oneShard.name, oneShard.summary = articleCase+", one shard", throughputTable("one shard (assumed)")
	twoShards.name, twoShards.summary = articleCase+", two shards", throughputTable("two shards")
	fourShards.name, fourShards.summary = articleCase+", four shards", throughputTable("four shards")
	longReads.name, longReads.summary = articleCase+", delta chains", readsTable

	twoShards.claims, fourShards.claims, longReads.claims = nil, nil, nil
	oneShard.claims = func(r *study.Result, values map[string]stats.Estimate) {
		if largest := r.Arm(pushdown.Label, "32"); largest != nil {
			values[claimWrites] = largest.Ratio(r.Arm(fpwOn.Label, "32"), study.NewOrders)
		}
	}

	parts := []part{oneShard, twoShards, fourShards, longReads}
	for i := range parts {
		parts[i].study.Seeds = 1
	}
	return parts
}

// throughputTable returns a summary that sets the article's table beside the measured one.
func throughputTable(shards string) func(*study.Result) compare.Table {
	thousands := func(newOrders float64) string { return fmt.Sprintf("%.0f", newOrders/1000) }

	return func(r *study.Result) compare.Table {
		t := compare.Table{
			Title: "Thousands of new orders per minute, with " + shards, Right: []int{0, 1, 2, 3, 4, 5, 6, 7},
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
