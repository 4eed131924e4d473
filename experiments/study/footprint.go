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

// fitMemory estimates each arm's footprint, and fills in the defaults of Workers and Memory.
func (r *scheduler) fitMemory() (err error) {
	r.Workers = cmp.Or(max(r.Workers, 0), runtime.GOMAXPROCS(0))
	for _, a := range r.result.Arms {
		if r.result.study.Estimate {
			break
		}
		a.footprint, err = a.run.Scenario.EstimateFootprint(a.run.Plan, experiments.Options{Datasets: r.Datasets, DiskMemory: r.DiskMemory})
		if err != nil {
			return fmt.Errorf("%s: %w", a.Name, err)
		}
	}
	limit := cmp.Or(r.Memory, sysmem.Available()/4*3)
	largest := slices.MaxFunc(r.result.Arms, byMemory)
	if largest.footprint.Memory > limit {
		return &MemoryError{largest.Name, largest.footprint.Memory, limit}
	}
	r.Memory = cmp.Or(r.Memory, min(limit, max(largest.footprint.Memory, int64(r.Workers)*memoryPerWorker)))
	return nil
}

func byMemory(a, b *Arm) int { return cmp.Compare(a.footprint.Memory, b.footprint.Memory) }

// fitDisk estimates the temporary files, and lowers Workers until they fit.
func (r *scheduler) fitDisk() error {
	byDataset, perRun, runs := map[string]int64{}, int64(0), 0
	for i, t := range r.tasks() {
		if t.memory > 0 && r.Shard.Owns(i) {
			byDataset[t.arm.run.Dataset()] = t.arm.footprint.LoadDisk
			perRun, runs = max(perRun, t.arm.footprint.RunDisk), runs+1
		}
	}
	loads := slices.Sorted(maps.Values(byDataset))
	slices.Reverse(loads)
	for workers := min(r.Workers, runs); workers > 0; workers-- {
		need := float64(workers) * float64(perRun)
		for _, load := range loads[:min(len(loads), workers+1)] { // the cache keeps one that is no longer in use
			need += float64(load)
		}
		if r.diskBytes = int64(min(need, 1<<62)); r.diskBytes == 0 {
			break
		}
		err := tempfile.Check(r.diskBytes)
		if err == nil {
			break
		} else if workers == 1 {
			return fmt.Errorf("%w: the study %w", ErrDiskSpace, err)
		}
		r.Workers = workers - 1
	}
	return nil
}
