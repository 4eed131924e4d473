package quorum

import (
	"errors"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/quorum/internal/register"
	"tornpage/engine/quorum/member"
	"tornpage/engine/wal"
)

// Monitor is the storage monitor of a volume. It restores a lost write quorum, and replaces
// failed segments while no writer does. To do so it takes the volume over like a writer, but
// it appends nothing and announces no durable point. Any number of monitors may run.
//
// The caller sets all exported fields and calls Run.
type Monitor struct {
	Config Config             // with Rebuild and Node.Register
	Report func(RebuildEvent) // must not block

	patience time.Duration // how long an attempt may go on while no node stores anything
	backoff  time.Duration // how much longer than usual the register must stay unchanged before an attempt
}

// maxBackoffFactor bounds Monitor.backoff, as a multiple of the patience with which a monitor begins.
const maxBackoffFactor = 4

// RebuildEvent is a step in the rebuild of a write quorum, or the reason why it cannot begin.
type RebuildEvent struct {
	Step   RebuildStep
	Copies []member.Node // the members that answer and have the WAL, group after group
	Spares []member.Node // that are filled from them
	Err    error         // of AttemptFailed
}

// RebuildStep is the kind of a RebuildEvent.
type RebuildStep uint8

// The steps, and the obstacles.
const (
	RebuildBegun RebuildStep = iota + 1
	RebuildPublished
	TooFewCopies
	NoSpare
	RegisterUnreachable
	AttemptFailed
)

var errIdle = errors.New("quorum: the storage monitor has nothing more to copy")

// Run watches and repairs the volume. It does not return.
func (mon *Monitor) Run(m host.Machine) {
	cfg := mon.Config.withDefaults()
	mon.patience = cfg.Rebuild + cfg.Idle
	maxBackoff := maxBackoffFactor * mon.patience

	// By the time a monitor acts, the failed members have been silent for long enough.
	cfg.Idle, cfg.Suspect = cfg.probeInterval(), min(cfg.Suspect, cfg.Rebuild)
	cfg.Node.NewPolicies = nil

	// Each attempt builds on what the earlier ones have learned: how slow the register is, and which spares fail.
	store, failedFills := register.NewClient(m, cfg.Node.Register), make([]int, len(cfg.Node.Nodes))

	for ; ; cfg.Turn++ {
		w := NewWriter(m, cfg)
		w.register, w.failedFills = store, failedFills
		failedBefore, patience := countFailed(failedFills), mon.patience
		w.keepProbing()
		err := mon.watch(w)
		if err == nil {
			err = mon.repair(w)
			lostRace := errors.Is(err, errRival) || errors.Is(err, objects.ErrPrecondition) // another monitor repairs instead
			if !errors.Is(err, errIdle) && !lostRace {
				mon.Report(RebuildEvent{Step: AttemptFailed, Err: err})
			}
		}
		w.stop(err)
		w.register.Close()

		// With a slow register, two monitors would each take the other for dead, and fence it, for ever.
		mon.backoff = min(2*mon.backoff+cfg.Rebuild, maxBackoff)

		// A spare's first failure says nothing about the register or the other disks, and the next spare may do.
		if countFailed(failedFills) > failedBefore {
			mon.patience, mon.backoff = patience, 0
		}
	}
}

// countFailed returns how many nodes have failed to be filled at least once.
func countFailed(failedFills []int) (nodes int) {
	for _, failures := range failedFills {
		nodes += min(failures, 1)
	}
	return nodes
}

// watch blocks until the volume needs a repair that this monitor can make.
func (mon *Monitor) watch(w *Writer) error {
	wait := w.rebuildDelay()
	changedAt := w.m.Now()                                             // of the register
	durable, committedAt := map[int]wal.LSN{}, map[int]time.Duration{} // by group
	var reported RebuildEvent

	for {
		w.m.Sleep(w.probes.interval / 2)
		record, unreachable := w.register.Read()
		if unreachable == nil && record.Version != w.record.Version {
			w.record, changedAt = record, w.m.Now()
		}
		groups, err := w.assess()
		if err != nil {
			return err
		}

		// A group that still commits has a write quorum, even if this monitor cannot reach it.
		now, quorumLost, degraded := w.m.Now(), false, false
		for i, g := range groups {
			if g.durable > durable[i] {
				durable[i], committedAt[i] = g.durable, now
			}
			quorumLost = quorumLost || !g.members.Write(w.mayBeUp) && now-committedAt[i] >= wait
			degraded = degraded || w.isReplaceable(&g.members)
		}

		unattended := degraded && now-w.probes.writerAt >= wait
		isRecent := now-changedAt < wait+mon.backoff // another writer or monitor may be at work
		if !quorumLost && !unattended && !isRecent {
			mon.backoff = 0
		}
		if !quorumLost && !unattended || isRecent {
			reported = RebuildEvent{}
			continue
		}

		obstacle := w.findObstacle(groups)
		if unreachable != nil {
			obstacle = RebuildEvent{Step: RegisterUnreachable}
		}
		if obstacle.Step == 0 {
			return nil
		}
		if quorumLost && (obstacle.Step != reported.Step || !slices.Equal(obstacle.Copies, reported.Copies)) {
			reported = obstacle
			mon.Report(obstacle)
			w.m.Mark("rebuild.waiting")
		}
	}
}

// isReplaceable reports whether a group has a change to finish, or a failed member and a spare for it.
func (w *Writer) isReplaceable(members *member.Group) bool {
	for slot, m := range members.Sets[0] {
		if _, hasSpare := w.liveSpare(members, slot); hasSpare && !w.mayBeUp(m.Node) {
			return true
		}
	}
	return len(members.Sets) > 1
}

// findObstacle returns why a takeover could not repair the volume now, or the zero value.
func (w *Writer) findObstacle(groups []groupHealth) RebuildEvent {
	for _, g := range groups {
		if !g.readable {
			return RebuildEvent{Step: TooFewCopies, Copies: g.copies}
		}
		if _, ok := w.planRebuild(g.members); !ok {
			return RebuildEvent{Step: NoSpare, Copies: g.copies}
		}
	}
	return RebuildEvent{}
}

// repair makes one attempt, and returns why it has ended.
func (mon *Monitor) repair(w *Writer) error {
	// The reservation fails if the register has changed since watch read it, so only one of two monitors acts.
	w.reserve = func() error {
		if w.epoch != 0 {
			return errRival
		}
		return w.reserveNext()
	}
	w.m.Go("supervisor", func() { mon.supervise(w) })

	v, err := w.takeOver()
	if err != nil {
		return err
	}
	if len(v.history) == 0 {
		return errIdle // only a writer creates a volume
	}
	end, _, err := w.cut(&v)
	if err != nil {
		return err
	}

	if w.lacksWriteQuorum() {
		return mon.rebuild(w, &v, end)
	}

	// Every group has a write quorum, so the Writer replaces members as usual (rule V10), until supervise stops it.
	w.m.Mark("rebuild.replacing")
	for err = w.settleLog(&v, end); err == nil; err = w.lostTo() {
		w.answered.Wait()
	}
	return err
}

// supervise ends an attempt once the nodes have stopped storing anything: it has finished or is
// stuck. During a rebuild it keeps rewriting the register, which makes other monitors wait.
func (mon *Monitor) supervise(w *Writer) {
	defer w.register.Close()

	for begun := w.m.Now(); w.durable.Err() == nil; w.m.Sleep(w.probes.interval) {
		if w.m.Now()-max(begun, w.probes.storedAt) > mon.patience {
			if w.rebuilding || w.epoch == 0 {
				mon.patience += mon.patience / 2 // in case the disks or the register are merely slow
			}
			w.stop(errIdle)
		} else if w.rebuilding && errors.Is(w.rewrite(func(*register.Record) {}), errRival) {
			w.stop(errRival)
		}
	}
}
