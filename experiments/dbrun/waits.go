package dbrun

import (
	"maps"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/dbrun/internal/activity"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/scenario"
	"tornpage/sim/trace"
)

const (
	// waitSampleTime is the least time between two samples of what sessions wait for.
	waitSampleTime = 2 * time.Millisecond
	// sessionSampleTime is that time for each busy session. Without it, sampling would take most of a long, crowded run.
	sessionSampleTime = 250 * time.Microsecond
)

// waitSampler shows the waits of the servers' sessions to a run's statements. It only observes.
type waitSampler struct {
	*Run
	at       time.Duration
	busy     int                      // sessions in the last sample
	walWaits map[string]time.Duration // by process: its tasks' time in writes and syncs of WAL, at the last sample
}

// sampleWaits samples at events, as sampleLoad does. No session changes its state between two of them.
func (x *Run) sampleWaits() {
	s := &waitSampler{Run: x, walWaits: map[string]time.Duration{}}
	also := x.World.Trace().Full
	x.World.Trace().Full = func(e *trace.Event) {
		if now := x.World.Now(); now >= s.at+max(waitSampleTime, time.Duration(s.busy)*sessionSampleTime) {
			s.busy = 0
			for _, process := range slices.Sorted(maps.Keys(x.Sessions)) {
				s.sample(process, now-s.at)
			}
			s.at = now
		}
		also(e)
	}
}

func (s *waitSampler) sample(process string, elapsed time.Duration) {
	walWaits := s.World.Waited(process, host.WaitWALWrite) + s.World.Waited(process, host.WaitWALSync)
	isWALDiskBusy := walWaits-s.walWaits[process] >= elapsed/2
	s.walWaits[process] = walWaits

	// Both sequences list the same sessions in the same order.
	var roots []host.WaitEvent
	for event := range s.Sessions[process].RootWaits {
		roots = append(roots, event)
	}
	s.busy += len(roots)

	for i, session := range slices.Collect(s.Sessions[process].Active) {
		if wait, isKnown := s.describeWait(session, roots[i], isWALDiskBusy); isKnown {
			wait.Process = process
			s.Recorder.Narrative.SessionWaited(wait, s.at)
		}
	}
}

// describeWait says what a session waits for. If the holder of its lock waits for storage too, it says that instead.
func (s *waitSampler) describeWait(session activity.Session, root host.WaitEvent, isWALDiskBusy bool) (narrative.SessionWait, bool) {
	resource := s.resourceOf(root, isWALDiskBusy)
	switch {
	case resource != "":
		return narrative.SessionWait{Resource: resource}, true
	case session.Blocker != nil:
		return narrative.SessionWait{Event: host.EventName(session.Wait), Statement: session.Statement, Holder: session.Blocker.Statement}, true
	}
	return narrative.SessionWait{}, false
}

// resourceOf returns what a wait event stands for in the run's design, or "" if it is not a wait for storage.
func (s *waitSampler) resourceOf(event host.WaitEvent, isWALDiskBusy bool) string {
	switch event {
	case host.WaitDataRead, host.WaitDataWrite, host.WaitDataSync:
		return "the data disk"
	case host.WaitPageServer:
		return "the storage servers"
	case host.WaitFetch:
		return "blocks from the snapshot"
	case host.WaitSpace:
		return "disk space"
	case host.WaitDurable, host.WaitCommitQueue, host.WaitWALBuffer, host.WaitLogServer:
	default:
		return ""
	}

	switch {
	case isWALDiskBusy:
		return "the WAL disk"
	case slices.ContainsFunc(s.Topology.Dependencies, func(d scenario.Dependency) bool { return 1 < d.Needed && d.Needed < d.Copies }):
		return "a write quorum"
	case !s.Env.AsyncStandby && s.Spec.Design.Marks["wal.flushed"].Event == narrative.LogFlushed:
		return "the standby"
	}
	return "their WAL to become durable"
}
