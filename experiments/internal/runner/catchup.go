package runner

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/internal/oracle"
	"tornpage/sim"
)

// trackedFollower compares a replica's pages with the page oracle. It also notes how far a replica has applied the log: when it asks for a
// batch, it has applied the one before.
type trackedFollower struct {
	engine.Follower
	received, applied wal.LSN
	process           string
	x                 *run
}

func (f *trackedFollower) Start() (wal.LSN, engine.Running, error) {
	at, running, err := f.Follower.Start()
	f.received = at
	return at, running, err
}

func (f *trackedFollower) Next() (engine.Batch, error) {
	f.applied = f.received
	if w := f.x.opt.Witness; w != nil && w.Applied != nil {
		w.Applied(f.process, f.applied)
	}
	b, err := f.Follower.Next()
	f.received = max(f.received, b.Durable)
	return b, err
}

func (f *trackedFollower) ReadPage(id page.ID, at wal.LSN, p *page.Page) error {
	err := f.Follower.ReadPage(id, at, p)
	if err == nil {
		f.x.CheckPage(id, at, p)
	} else if isNoPage(err) {
		f.x.CheckPage(id, at, nil)
	}
	return err
}

// Follow implements scenario.Runner.
func (x *run) Follow(m host.Machine, f engine.Follower) engine.Follower {
	if x.replicas == nil {
		x.replicas = map[string]*trackedFollower{}
	}
	x.replicas[m.Name()] = &trackedFollower{Follower: f, process: m.Name(), x: x}
	return x.replicas[m.Name()]
}

// storageCatchUp is how long a storage node may take to catch up. It may have to copy all pages.
const storageCatchUp = 10 * time.Second

// awaitReplicas gives every replica and storage node time to get the first commit after
// the faults ended, or the last one if there was none, and notes one that does not.
func (x *checkedRun) awaitReplicas(commitsBeforeQuiet int) sim.Why {
	commits := x.rec.History.Commits
	if len(commits) == 0 {
		return sim.TimeUp
	}
	target := commits[min(commitsBeforeQuiet, len(commits)-1)].LSN
	why := x.awaitCatchUp(target, x.sc.patience(), x.laggingReplica)
	if why == sim.TimeUp && x.lagging == nil && x.topology.LaggingCopy != nil {
		why = x.awaitCatchUp(target, storageCatchUp, x.topology.LaggingCopy)
	}
	return why
}

func (x *run) laggingReplica(target wal.LSN) string {
	for _, name := range slices.Sorted(maps.Keys(x.replicas)) {
		if applied := x.replicas[name].applied; applied < target {
			return fmt.Sprintf("%s has applied the WAL up to %v, and", name, applied)
		}
	}
	return ""
}

// awaitCatchUp runs until lagging names nobody, for at most bound.
func (x *checkedRun) awaitCatchUp(target wal.LSN, bound time.Duration, lagging func(wal.LSN) string) sim.Why {
	why := sim.TimeUp
	for end := x.w.Now() + x.limit(bound); why == sim.TimeUp; x.revive() {
		who := lagging(target)
		if who == "" {
			break
		}
		if x.w.Now() >= end {
			x.lagging = x.timeoutNow("%s still lacks the commit at %v after %v to catch up", who, target, x.limit(bound))
			break
		}
		why = x.w.Run(x.w.Now() + 20*time.Millisecond)
	}
	return why
}

// awaitRepairs runs until storage has stopped repairing itself, and notes if it does not.
func (x *checkedRun) awaitRepairs() sim.Why {
	why := sim.TimeUp
	for end := x.w.Now() + x.limit(storageCatchUp); why == sim.TimeUp; x.revive() {
		repair := x.topology.Repairing()
		if repair == "" {
			break
		}
		if x.w.Now() >= end {
			x.restless = x.timeoutNow("after %v with no client running, %s", x.limit(storageCatchUp), repair)
			break
		}
		why = x.w.Run(x.w.Now() + 20*time.Millisecond)
	}
	return why
}

// timeoutNow returns the violation of a time limit that passes at the current event.
func (x *checkedRun) timeoutNow(format string, args ...any) error {
	return oracle.Violation{Err: fmt.Errorf(format, args...), Evidence: checkers.Evidence{Event: int64(x.w.Event()), TimedOut: true}}
}
