package dbrun

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/scenario"
	"tornpage/internal/embedded"
	"tornpage/sim"
)

// TrackedFollower compares a replica's pages with the page oracle. It also notes how far a replica has applied the log: when it asks for a
// batch, it has applied the one before.
type TrackedFollower struct {
	engine.Follower
	received, applied wal.LSN
	receivedEarlier   wal.LSN // by earlier boots of the same replica
	process           string
	x                 *Run
}

func (f *TrackedFollower) Start() (wal.LSN, engine.Running, error) {
	at, running, err := f.Follower.Start()
	f.received = at
	return at, running, err
}

func (f *TrackedFollower) Next() (engine.Batch, error) {
	f.applied = f.received
	f.x.mostApplied = max(f.x.mostApplied, f.applied)
	if w := f.x.witness; w != nil && w.Applied != nil {
		w.Applied(f.process, f.applied)
	}
	b, err := f.Follower.Next()
	f.received = max(f.received, b.Durable)
	f.x.Observer.PollDurable()
	return b, err
}

func (f *TrackedFollower) ReadPage(id page.ID, at wal.LSN, p *page.Page) error {
	err := f.Follower.ReadPage(id, at, p)
	if err == nil {
		f.x.CheckPage(id, at, p)
	} else if errors.Is(err, engine.ErrNoPage) {
		f.x.CheckPage(id, at, nil)
	}
	return err
}

func (f *TrackedFollower) Size(rel page.Rel, at wal.LSN) (uint32, error) {
	blocks, err := f.Follower.Size(rel, at)
	if err == nil && f.x.Env.Mode == scenario.Checked {
		f.x.Observer.CheckReplicaSize(rel, at, blocks)
	}
	return blocks, err
}

// pageReplayer is a follower with pages of its own, which can be behind what it has given to readers.
type pageReplayer interface{ Replayed() wal.LSN }

// ReplayedLSN returns the LSN up to which a replica has finished with the WAL.
func (f *TrackedFollower) ReplayedLSN() wal.LSN {
	if replayer, ok := embedded.As[pageReplayer](f.Follower); ok {
		return replayer.Replayed()
	}
	return f.applied
}

// Follow implements scenario.Runner.
func (x *Run) Follow(m host.Machine, f engine.Follower) engine.Follower {
	if x.Replicas == nil {
		x.Replicas = map[string]*TrackedFollower{}
	}

	tracked := &TrackedFollower{Follower: f, process: m.Name(), x: x}
	if last := x.Replicas[m.Name()]; last != nil {
		tracked.receivedEarlier = max(last.receivedEarlier, last.received)
	}
	x.Replicas[m.Name()] = tracked
	return tracked
}

// storageCatchUp is how long a storage node may take to catch up. It may have to copy all pages.
const storageCatchUp = 10 * time.Second

// awaitReplicas gives every replica and storage node time to get the first commit after
// the faults ended, or the last one if there was none, and notes one that does not.
func (x *checkedRun) awaitReplicas() sim.Why {
	commits := x.Recorder.History.Commits
	if len(commits) == 0 {
		return sim.TimeUp
	}
	owed := min(x.check.CommitsBeforeQuiet+1, len(commits))
	target := commits[owed-1].LSN
	why := x.awaitCatchUp(target, x.Spec.Patience(), x.laggingReplica)
	if why == sim.TimeUp && x.lagging == nil && x.Topology.LaggingCopy != nil {
		why = x.awaitCatchUp(target, storageCatchUp, x.Topology.LaggingCopy)
	}

	if why == sim.TimeUp && (len(x.Replicas) > 0 || x.Topology.LaggingCopy != nil) {
		x.commitsCaughtUp = owed
	}
	return why
}

func (x *Run) laggingReplica(target wal.LSN) string {
	for _, name := range slices.Sorted(maps.Keys(x.Replicas)) {
		if applied := x.Replicas[name].applied; applied < target {
			return fmt.Sprintf("%s has applied the WAL up to %v, and", name, applied)
		}
	}
	return ""
}

// awaitCatchUp runs until lagging names nobody, and notes if that does not happen within the budget.
func (x *checkedRun) awaitCatchUp(target wal.LSN, budget time.Duration, lagging func(wal.LSN) string) sim.Why {
	who, limit, why := x.await(budget, func() string { return lagging(target) })
	if who != "" {
		x.lagging = x.timeoutNow("%s still lacks the commit at %v after %v to catch up", who, target, limit)
	}
	return why
}

// awaitRepairs runs until storage has stopped repairing itself, and notes if it does not.
func (x *checkedRun) awaitRepairs() sim.Why {
	repair, limit, why := x.await(storageCatchUp, x.Topology.Repairing)
	if repair != "" {
		x.restless = x.timeoutNow("after %v with no client running, %s", limit, repair)
	}

	if why == sim.TimeUp {
		x.idlePeriods++
	}
	return why
}

// await runs the world until pending returns "". If the budget is used up first, it returns that text and the time limit.
func (x *checkedRun) await(budget time.Duration, pending func() string) (overdue string, limit time.Duration, why sim.Why) {
	why = sim.TimeUp
	for start := x.World.Now(); why == sim.TimeUp; x.Revive() {
		text := pending()
		if limit = x.check.Limit(start, budget); text == "" || x.World.Now() >= start+limit {
			return text, limit, why
		}
		why = x.runFor(20 * time.Millisecond)
	}
	return "", limit, why
}

// runFor lets some time pass after the clients have finished. A server without timers may have nothing left to do by then.
func (x *checkedRun) runFor(pause time.Duration) sim.Why {
	until := x.World.Now() + pause
	if why := x.World.Run(until); why != sim.Idle {
		return why
	}

	x.World.At(until+1, func() {})
	return x.World.Run(until)
}

// timeoutNow returns the violation of a time limit that passes at the current event.
func (x *checkedRun) timeoutNow(format string, args ...any) error {
	return oracle.Violation{Err: fmt.Errorf(format, args...), Evidence: checkers.Evidence{Event: int64(x.World.Event()), TimedOut: true}}
}
