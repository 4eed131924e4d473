package study

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"

	"tornpage/experiments/dbrun/bench"
	"tornpage/internal/sysmem"
	"tornpage/internal/tempfile"
)

const memoryPerWorker = 3 << 29

// ErrDiskSpace is wrapped by the refusal of a study whose temporary files do not fit.
var ErrDiskSpace = errors.New("not enough disk space")

// fit estimates what each run needs, and limits the workers and their memory so that all fit. It returns the most bytes
// that temporary files take. Only the surveys show how large the alternatives are; one that does not fit is skipped.
func (q *queue) fit(asked Options) (diskBytes int64, err error) {
	limit, largest := cmp.Or(asked.Memory, sysmem.Available()/4*3), int64(0)
	for _, b := range q.study.stated {
		need, err := q.estimateFootprints(b, limit)
		if err != nil {
			return 0, b.explain(err)
		}
		largest = max(largest, need.Memory)
	}

	derived := q.study.derived
	if len(q.surveyTasks()) > 0 {
		derived = nil
	}
	for _, b := range derived {
		need, err := q.estimateFootprints(b, limit)
		if disk := need.LoadDisk + need.RunDisk; err == nil && disk > 0 {
			err = tempfile.Check(disk)
		}
		if err != nil {
			b.Skipped, b.arms, need = true, nil, bench.Footprint{}
			q.study.setup.Warnings = append(q.study.setup.Warnings, fmt.Sprintf("the study was not repeated with %s: %v", b.Change, err))
		}
		largest = max(largest, need.Memory)
	}

	q.Workers = cmp.Or(max(asked.Workers, 0), runtime.GOMAXPROCS(0))
	q.Memory = cmp.Or(asked.Memory, min(limit, max(largest, int64(q.Workers)*memoryPerWorker)))
	return q.fitDisk()
}

// estimateFootprints gives each arm of a batch its footprint, and returns that with the most memory.
func (q *queue) estimateFootprints(b *batch, limit int64) (bench.Footprint, error) {
	if b.Choices.Estimate {
		return bench.Footprint{}, nil
	}

	largest := &Arm{}
	for _, a := range b.arms {
		var err error
		a.footprint, err = a.run.Scenario.EstimateFootprint(a.run.Plan, bench.Instruments{Datasets: q.Datasets, DiskMemory: q.DiskMemory})
		if err != nil {
			return a.footprint, fmt.Errorf("%s: %w", a.Name, err)
		}
		if a.footprint.Memory > largest.footprint.Memory {
			largest = a
		}
	}

	if largest.footprint.Memory > limit {
		return largest.footprint, &MemoryError{largest.Name, largest.footprint.Memory, limit}
	}
	return largest.footprint, nil
}

// fitDisk estimates the temporary files, and lowers Workers until they fit.
func (q *queue) fitDisk() (bytes int64, err error) {
	byDataset, perRun, runs := map[string]int64{}, int64(0), 0
	for _, t := range q.tasks() {
		if t.kind == pointTask {
			a := t.batch.arms[t.arm]
			byDataset[a.run.Dataset()] = max(byDataset[a.run.Dataset()], a.footprint.LoadDisk)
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
