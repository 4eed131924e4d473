package bench

import (
	"cmp"
	"math"
	"time"

	"tornpage/experiments/dbrun"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/run"
	"tornpage/sim"
)

// Instruments are the database's run.Options.System. They change nothing in a run.
type Instruments struct {
	Witness *oracle.Witness // hears more than the trace says
	Load    time.Duration   // if not 0, what the writer waits for is sampled so often, in virtual time

	// These apply to measured and long runs.
	Tick       func(now time.Duration) // is called from time to time
	Row        func(*LongRow)          // is called after each interval of a long run
	Datasets   *DatasetCache           // if set, shares bulk loads between measured runs
	DiskMemory int64                   // bytes of a benchmark's disks that stay in memory; 0: DefaultDiskMemory
}

// IsSystemOptions implements run.SystemOptions.
func (Instruments) IsSystemOptions() {}

// InstrumentsOf returns the instruments of a run, which may have none.
func InstrumentsOf(opt run.Options) Instruments {
	instruments, _ := opt.System.(Instruments)
	return instruments
}

// StatsOf returns the database's figures in a run.Result.Stats. Those that the run lacks are zero.
func StatsOf(stats run.Stats) Stats {
	all, _ := stats.(Stats)
	if all.Stats == nil {
		all.Stats, _ = stats.(*dbrun.Stats)
	}
	all.Stats = cmp.Or(all.Stats, &dbrun.Stats{})
	return all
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
	opt Instruments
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
	why, _ := x.PowerCycle(func(time.Duration) time.Duration { return bound }, func() bool { return x.CrashLoop() != nil })
	return why
}
