package bench

import (
	"cmp"
	"math"
	"time"

	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/run"
	"tornpage/sim"
)

// Options of one run. They change nothing in it.
type Options struct {
	Tick       func(now time.Duration) // is called from time to time
	Row        func(*LongRow)          // is called after each interval of a long run
	Datasets   *DatasetCache           // if set, shares bulk loads between measured runs
	DiskMemory int64                   // bytes of a benchmark's disks that stay in memory; 0: DefaultDiskMemory
}

// Stats are the figures of a measured or a long run.
type Stats struct {
	*dbrun.Stats
	Long        *Long
	Measurement *Measurement
}

// baseMode has what measured and long runs share.
type baseMode struct {
	dbrun.BaseMode
	opt Options
}

// build builds a run that has no limit on events, because it ends by its clock.
func (x baseMode) build(mode dbrun.Mode, procedure run.Procedure) error {
	x.Mode, x.Procedure = mode, procedure
	x.Options.MaxEvents = cmp.Or(x.Options.MaxEvents, math.MaxUint64)
	x.Recorder.SkipDurable = true
	return x.Build()
}

// audit ends a run. Its data is large, and a crash loop ends it at once.
func (x baseMode) audit(bound time.Duration) sim.Why {
	why, _ := x.PowerCycle(func() time.Duration { return bound }, func() bool { return x.CrashLoop() != nil })
	return why
}
