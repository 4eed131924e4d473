package study

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"

	"tornpage/experiments"
	"tornpage/internal/sysmem"
	"tornpage/internal/tempfile"
)

const memoryPerWorker = 3 << 29

// ErrDiskSpace is wrapped by the refusal of a study whose temporary files do not fit.
var ErrDiskSpace = errors.New("not enough disk space")

// fit estimates what each run needs, and limits the workers and their memory so that all fit.
// It returns the most bytes that temporary files take.
func (q *queue) fit(asked Options) (diskBytes int64, err error) {
	limit, largest := cmp.Or(asked.Memory, sysmem.Available()/4*3), &Arm{}
	for _, b := range q.study.batches() {
		for _, a := range b.arms {
			if b.Choices.Estimate {
				break
			}
			a.footprint, err = a.run.Scenario.EstimateFootprint(a.run.Plan, experiments.Options{Datasets: q.Datasets, DiskMemory: q.DiskMemory})
			if err != nil {
				return 0, b.explain(fmt.Errorf("%s: %w", a.Name, err))
			}
			if a.footprint.Memory > largest.footprint.Memory {
				largest = a
			}
		}
		if largest.footprint.Memory > limit {
			return 0, b.explain(&MemoryError{largest.Name, largest.footprint.Memory, limit})
		}
	}

	q.Workers = cmp.Or(max(asked.Workers, 0), runtime.GOMAXPROCS(0))
	q.Memory = cmp.Or(asked.Memory, min(limit, max(largest.footprint.Memory, int64(q.Workers)*memoryPerWorker)))
	return q.fitDisk()
}

// fitDisk estimates the temporary files, and lowers Workers until they fit.
func (q *queue) fitDisk() (bytes int64, err error) {
	byDataset, perRun, runs := map[string]int64{}, int64(0), 0
	for _, t := range q.tasks() {
		if t.kind == pointTask {
			a := t.batch.arms[t.arm]
			byDataset[a.run.Dataset()] = a.footprint.LoadDisk
			perRun, runs = max(perRun, a.footprint.RunDisk), runs+1
		}
	}
	loads := slices.Sorted(maps.Values(byDataset))
	slices.Reverse(loads)

	_, share := q.Shard.Range(uint64(runs))
	for workers := min(q.Workers, int(share)); workers > 0; workers-- {
		need := float64(workers) * float64(perRun)
		for _, load := range loads[:min(len(loads), workers+1)] { // the cache keeps one that is no longer in use
			need += float64(load)
		}
		if bytes = int64(min(need, 1<<62)); bytes == 0 {
			break
		}
		if err = tempfile.Check(bytes); err == nil {
			break
		} else if workers == 1 {
			return 0, fmt.Errorf("%w: the study %w", ErrDiskSpace, err)
		}
		q.Workers = workers - 1
	}
	return bytes, nil
}
