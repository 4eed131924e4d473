package oracle

import (
	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// Witness hears what a run's observers see and no event of the trace says in
// words. It changes nothing: a run has the same hash with it and without. What
// it is not interested in may be nil.
type Witness struct {
	// Position is a position in the writer's log: append, durable, visible, evict,
	// epoch, and redo whenever that has moved.
	Position func(checkers.Observation)
	// Logged is a mini-transaction that the log took, with its end. It is valid
	// until the call returns.
	Logged func(m *wal.MTR, end wal.LSN)
	// Wrong is the first page that storage gave otherwise than it was appended,
	// nil if it said that there is none.
	Wrong func(id page.ID, at wal.LSN, got *page.Page)
	// Faults stands between a plan and the world.
	Faults func(faults.World) faults.World
	// Built is called before the world exists. It may set Env.OnGauge and wrap
	// the topology's callbacks. An error ends the run before it starts.
	Built func(*scenario.Env, *scenario.Topology) error
	// Disks sees every write and sync.
	Disks sim.DiskObserver
	// Applied reports how far a replica has applied the WAL.
	Applied func(process string, lsn wal.LSN)
	// Recovered is the end of the WAL that a starting writer has found. It may be reported more than once.
	Recovered func(end wal.LSN)
}

// observeDisks attaches Disks to the world, beside the sync checker if there is one.
func (w *Witness) observeDisks(world *sim.World, checker *syncChecker) {
	switch {
	case w == nil || w.Disks == nil:
	case checker == nil:
		world.ObserveDisks(w.Disks)
	default:
		world.ObserveDisks(diskObservers{checker, w.Disks})
	}
}

type diskObservers []sim.DiskObserver

func (all diskObservers) Wrote(f sim.FileID, b []byte) {
	for _, o := range all {
		o.Wrote(f, b)
	}
}

func (all diskObservers) Synced(f sim.FileID, upTo uint64) {
	for _, o := range all {
		o.Synced(f, upTo)
	}
}

func (w *Witness) position(o checkers.Observation) {
	if w != nil && w.Position != nil {
		w.Position(o)
	}
}

func (w *Witness) logged(m *wal.MTR, end wal.LSN) {
	if w != nil && w.Logged != nil {
		w.Logged(m, end)
	}
}

func (w *Witness) wrong(id page.ID, at wal.LSN, got *page.Page) {
	if w != nil && w.Wrong != nil {
		w.Wrong(id, at, got)
	}
}

func (w *Witness) recovered(end wal.LSN) {
	if w != nil && w.Recovered != nil {
		w.Recovered(end)
	}
}
