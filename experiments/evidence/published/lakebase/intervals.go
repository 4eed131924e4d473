package lakebase

import (
	"fmt"
	"time"

	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/study"
	"tornpage/experiments/study/compare"
)

// readsByInterval repeats the reads at several checkpoint intervals. With full-page writes a chain
// grows for one interval, and with pushdown only to the threshold. So the interval decides the gain.
func readsByInterval(job compare.Job) part {
	intervals := []time.Duration{500 * time.Millisecond, 2 * time.Second, 6 * time.Second, 18 * time.Second}
	factor := study.Factor{Name: "interval"}
	for _, interval := range intervals {
		window := fmt.Sprintf("checkpoint.time=%v warmup=2s duration=%v", interval, max(interval, 2*time.Second))
		factor.Levels = append(factor.Levels, claim.Level(interval.String(), window))
	}

	p := reads(job, 1, "lake.flush=16MiB")
	p.name, p.claims = "reads by interval", nil
	p.study.Factors = []study.Factor{images(fpwOn, pushdown), factor}

	p.summary = func(r *study.Result) compare.Table {
		t := compare.Table{
			Title: "Cache misses by checkpoint interval", Right: []int{0, 1, 2, 3, 4, 5, 6},
			Header: []string{"interval", "FPW on,\np99 deltas", "pushdown,\np99 deltas", "FPW on,\np99 ms", "pushdown,\np99 ms", "p99\nchange", "p50\nchange"},
		}
		for _, level := range factor.Levels {
			before, after := r.Arm(fpwOn.Label, level.Label), r.Arm(pushdown.Label, level.Label)
			row := []string{level.Label}
			for _, key := range []string{chainPercentile(99).Key, study.PageReadP99} {
				row = append(row, study.FormatNumber(before.Metrics[key].Median), study.FormatNumber(after.Metrics[key].Median))
			}
			for _, key := range []string{study.PageReadP99, study.PageReadP50} {
				row = append(row, fmt.Sprintf("%+.0f%%", percentChange(after.Ratio(before, key).Median)))
			}
			t.Rows = append(t.Rows, row)
		}
		return t
	}
	return p
}
