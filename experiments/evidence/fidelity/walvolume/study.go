package walvolume

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"runtime/debug"
	"slices"

	"tornpage/experiments/evidence/measured"
	"tornpage/experiments/evidence/server"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
)

// Experiment is the comparison.
func Experiment() compare.Experiment {
	return compare.Experiment{
		Name:      "wal-volume",
		Title:     "WAL volume under pgbench",
		Asks:      "How much WAL does a pgbench transaction write, by checkpoint distance, data size and access pattern?",
		Compares:  "WAL bytes, records, full-page images and pages touched by pgbench, by checkpoint distance, scale, fill factor and skew",
		UsefulFor: "how full-page writes, checkpoints, fill factor and skew affect WAL volume",
		Run:       run,
	}
}

// short are the configurations of a short run: both distributions, with and
// without full-page writes, compressed or not, at the smallest scale.
func short(c *configuration) bool {
	return c.data.scale == 1 && (c.every == "500" || c.every == "2000" && !c.pglz)
}

// choose gives the configurations that a job asks for.
func choose(job compare.Job) (cs []*configuration) {
	for _, file := range [...]string{measured.WALVolume, measured.WALCurve} {
		for _, c := range configurations(file) {
			wanted := job.Selects(c.id)
			if wanted && (!job.Short || short(c)) {
				cs = append(cs, c)
			}
		}
	}
	return cs
}

func run(ctx context.Context, job compare.Job) (*compare.Report, error) {
	cs := choose(job)
	if len(cs) == 0 {
		return nil, fmt.Errorf("wal-volume: no configuration matches --only; names look like tpcb_s1_ff100_ck0_fpwon_off_hoff_avoff_N500")
	}
	job.Plan(len(cs) + 1)
	// Half of the memory of a large configuration comes while it runs: pages that
	// differ from the image. A heap that may double would take four times as much.
	defer debug.SetGCPercent(debug.SetGCPercent(20))
	h := holder{seed: job.Seed}
	here := map[string][]checkpointInterval{}
	for _, c := range inOrder(cs) {
		v, err := resume.Once(job.Journal, c.id, func() ([]checkpointInterval, error) { return h.run(ctx, c, job.Seed) })
		if err != nil {
			return nil, err
		}
		if len(v) != len(c.parts) {
			return nil, fmt.Errorf("wal-volume: %s has %d intervals in the journal, want %d; remove its line", c.id, len(v), len(c.parts))
		}
		here[c.id] = v
		job.Tell(c.id)
	}
	again, err := resume.Once(job.Journal, "again", func() (bool, error) { return h.repeats(ctx, cs, here, job.Seed) })
	if err != nil {
		return nil, err
	}
	job.Tell("repeat run")
	return report(job, cs, here, again), nil
}

// inOrder has configurations of one data set together, the small ones first.
func inOrder(cs []*configuration) []*configuration {
	key := func(k dataSet) int64 {
		n := k.scale*1000 + 100 - k.fill
		if k.checksums {
			n += 500
		}
		return n
	}
	cs = slices.Clone(cs)
	slices.SortStableFunc(cs, func(a, b *configuration) int { return cmp.Compare(key(a.data), key(b.data)) })
	return cs
}

// holder has the image of the last data set that was used: one is loaded once,
// and the largest takes a gigabyte.
type holder struct {
	seed  uint64
	data  dataSet
	image *server.Image
}

func (h *holder) run(ctx context.Context, c *configuration, seed uint64) ([]checkpointInterval, error) {
	if h.image == nil || h.data != c.data {
		h.image = nil
		img, err := c.data.load(h.seed)
		if err != nil {
			return nil, fmt.Errorf("wal-volume: data set of %s: %w", c.id, err)
		}
		h.image, h.data = img, c.data
	}
	return c.run(ctx, seed, h.image)
}

// repeats runs the smallest configuration once more, from another load.
func (h *holder) repeats(ctx context.Context, cs []*configuration, here map[string][]checkpointInterval, seed uint64) (bool, error) {
	size := func(c *configuration) (n int64) {
		for _, p := range c.parts {
			n += p.since + p.txns
		}
		return c.data.scale*pagesWorth + n
	}
	c := slices.MinFunc(cs, func(a, b *configuration) int { return cmp.Compare(size(a), size(b)) })
	h.image = nil
	v, err := h.run(ctx, c, seed)
	return reflect.DeepEqual(v, here[c.id]), err
}

// pagesWorth is what loading a branch weighs, in transactions.
const pagesWorth = 10_000
