package study

import (
	"fmt"
	"slices"

	"tornpage/experiments/study/internal/describe"
)

// This file finds the settings that had no chance to act, so that no result is credited to them.

// triggerSeconds returns after how long checkpoint_timeout and max_wal_size would each
// start a checkpoint. Both are 0 unless the arm has both, and its long-run WAL rate is known.
func (a *Arm) triggerSeconds() (byTime, bySize float64) {
	timeout, distance := a.server.Duration("checkpoint.time").Seconds(), a.server.Number("checkpoint.bytes")
	walRate := a.Metrics[Throughput].Median * a.Metrics[WALBytes].Median
	if interval := a.Metrics[CheckpointInterval]; interval.N > 0 {
		walRate = a.Metrics[CheckpointDistance].Median * mebibyte / interval.Median
	} else if a.missesCycles() {
		return 0, 0
	}

	if timeout == 0 || distance == 0 || walRate == 0 {
		return 0, 0
	}
	return timeout, distance / walRate
}

// preemptedTriggers says where one trigger of checkpoints came before the other, which the user chose.
func (r *Result) preemptedTriggers() (sentences []string) {
	const clearlySooner = 0.9
	varies := func(key string) bool {
		return slices.ContainsFunc(r.Arms, func(a *Arm) bool { return a.server.Has(key) && a.server.Lookup(key) != r.Arms[0].server.Lookup(key) })
	}

	var timeoutIdle, sizeIdle []*Arm
	var intervals []float64
	for _, a := range r.Arms {
		byTime, bySize := a.triggerSeconds()
		ownTimeout := !describe.SameValue(a.server.Value("checkpoint.time"), a.server.Setting("checkpoint.time").Measured)
		switch {
		case bySize < clearlySooner*byTime && (ownTimeout || varies("checkpoint.time")):
			timeoutIdle, intervals = append(timeoutIdle, a), append(intervals, describe.Round(1000*bySize, 3))
		case byTime < clearlySooner*bySize && varies("checkpoint.bytes"):
			sizeIdle = append(sizeIdle, a)
		}
	}

	if len(timeoutIdle) > 0 {
		sentences = append(sentences, fmt.Sprintf("checkpoint_timeout is not reached%s: max_wal_size asks for a checkpoint every %s.",
			r.nameArms(timeoutIdle), describe.FormatRange(intervals, formatMillis)))
	}
	if len(sizeIdle) > 0 {
		sentences = append(sentences, "max_wal_size is not reached"+r.nameArms(sizeIdle)+": checkpoint_timeout comes first.")
	}
	return sentences
}

// idleFactors names each factor that changed nothing under some levels of the others, as
// wal_compression does without page images. One that never changed anything gets a warning instead.
func (r *Result) idleFactors() (sentences []string) {
	for i, f := range r.study.Factors {
		idle := r.armsWhere(func(a *Arm) bool {
			others := r.study.nameLevels(a.levels, i)
			return !slices.ContainsFunc(r.Arms, func(b *Arm) bool { return r.study.nameLevels(b.levels, i) == others && !sameMeasurements(a, b) })
		})
		if r.Complete && len(idle) > 0 && len(idle) < len(r.Arms) {
			sentences = append(sentences, f.Name+" has no effect"+r.nameArms(idle)+".")
		}
	}
	return sentences
}
