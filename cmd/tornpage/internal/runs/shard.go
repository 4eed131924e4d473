package runs

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/harness/search"
)

// checkRange refuses flags that do not describe a range of seeds to run.
func (f *huntFlags) checkRange(sc experiments.Scenario) error {
	switch {
	case f.watch.any():
		return app.Usage(errors.New("--log, --trace, --html and --load are for one seed"),
			"try: tornpage run "+f.argument(sc)+f.again()+" --seed N without --seeds and --csv")
	case f.seeds == 0 || f.seed+f.seeds < f.seed:
		return app.Usage(fmt.Errorf("--seed %d --seeds %d: want at least one seed, and none above 2^64-1", f.seed, f.seeds), "try: --seeds 100")
	case f.jobs < 1:
		return app.Usage(fmt.Errorf("--jobs %d: want at least 1", f.jobs), "the default is one per core")
	}
	return nil
}

// huntShard hunts in the shard's range of seeds, or reports a merged hunt.
func huntShard(a *app.App, c *cobra.Command, sc experiments.Scenario, f *huntFlags) error {
	if f.limit > 0 {
		return app.Usage(errors.New("--shard divides a fixed number of seeds and cannot be combined with --for"), "use --seeds, and the scheduler's time limit")
	}
	err := f.checkRange(sc)
	if err == nil { // before the file is tied to these flags
		_, err = f.firstPlan(c.Context(), sc)
	}
	if f.journal = cmp.Or(a.Merged, &resume.Journal{}); err == nil && f.resume != "" {
		f.journal, err = app.OpenShard(c, f.shard, f.resume)
	}
	if err != nil {
		return err
	}
	if f.resume == "" && a.Merged == nil {
		a.Warn("without --resume FILE, this shard saves no results for tornpage merge")
	}

	first, seeds := f.shard.Range(f.seeds)
	if f.seed, f.seeds = f.seed+first, seeds; seeds == 0 {
		return a.FinishShard(f.shard, f.journal, nil)
	}
	return cmp.Or(hunt(c.Context(), a, sc, f), f.journal.Close())
}

// huntBatch is the result of consecutive seeds. A journal stores it under the plan of
// its first seed, so batches may have any length.
type huntBatch struct {
	Totals search.Totals
	Hashes []uint64
}

// runBatches runs the seeds that the journal lacks, and adds up all batches.
func (f *huntFlags) runBatches(ctx context.Context, a *app.App, h search.Hunt) (*search.Totals, error) {
	const seedsPerWorker = 50
	total := &search.Totals{Marks: map[string]uint64{}}
	for total.Seeds < f.seeds {
		h.From, h.Seeds = f.seed+total.Seeds, min(f.seeds-total.Seeds, uint64(seedsPerWorker*h.Jobs))
		plan, err := h.Plan(h.From)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return total, err
		}
		name := plan.String()
		batch, err := resume.Once(f.journal, name, func() (huntBatch, error) { return f.runBatch(ctx, a, h, name) })
		if err != nil {
			return total, err
		} else if n := batch.Totals.Seeds; n == 0 || n != uint64(len(batch.Hashes)) || n > f.seeds-total.Seeds {
			return total, fmt.Errorf("the stored results from seed %d on are damaged", h.From)
		}
		if total = h.Merge(total, &batch.Totals, batch.Hashes); f.shard.Count > 1 {
			total.Missed = nil // another shard may reach them
		}
	}
	if f.shard.Count > 1 {
		total.Evidence.Needs, total.Gaps = nil, nil // another shard may meet them, and merging checks that
	}
	return total, f.journal.FinishShard()
}

// runBatch returns a shorter batch if it is interrupted. In case it is killed, it also stores shorter ones under the batch's name.
func (f *huntFlags) runBatch(ctx context.Context, a *app.App, h search.Hunt, name string) (huntBatch, error) {
	var hashes []uint64
	each := h.Each
	h.Each = func(r *search.Row) error {
		hashes = append(hashes, r.Hash)
		return each(r)
	}
	h.Progress = periodically(a, func(t *search.Totals) error {
		if t.Seeds == h.Seeds {
			return nil // the caller stores the whole batch
		}
		return f.journal.Store(name, huntBatch{*t, hashes})
	})

	t, err := h.Run(ctx)
	if ctx.Err() != nil && t.Seeds > 0 {
		err = nil
	}
	return huntBatch{*t, hashes}, err
}
