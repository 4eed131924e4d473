package dbrun

import (
	"maps"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/experiments/harness/narrative"
)

const (
	// waitSampleTime is the least time between two samples of what sessions wait for.
	waitSampleTime = 2 * time.Millisecond
	// sessionSampleTime is that time for each busy session. Without it, sampling would take most of a long, crowded run.
	sessionSampleTime = 250 * time.Microsecond
)

// taskSampleTime is the least time between two samples of the servers' other tasks.
const taskSampleTime = 10 * time.Millisecond

// waitKinds classifies the wait events that lead beyond a server's own tasks.
var waitKinds = map[host.WaitEvent]narrative.WaitKind{
	host.WaitDataRead: narrative.DiskWait, host.WaitDataWrite: narrative.DiskWait, host.WaitDataSync: narrative.DiskWait,
	host.WaitWALWrite: narrative.DiskWait, host.WaitWALSync: narrative.DiskWait, host.WaitSpace: narrative.DiskWait,
	host.WaitDurable: narrative.CommitWait, host.WaitCommitQueue: narrative.CommitWait, host.WaitWALBuffer: narrative.CommitWait,
	host.WaitLogServer: narrative.PeerWait, host.WaitPageServer: narrative.PeerWait, host.WaitFetch: narrative.PeerWait,
}

// taskWaits are the wait events in which any task of a server waits for storage. A background task can hold what the requests need.
var taskWaits = [...]struct {
	event host.WaitEvent
	kind  narrative.WaitKind
}{
	{host.WaitWALWrite, narrative.WALDiskBusy}, {host.WaitWALSync, narrative.WALDiskBusy},
	{host.WaitDataRead, narrative.DataDiskBusy}, {host.WaitDataWrite, narrative.DataDiskBusy}, {host.WaitDataSync, narrative.DataDiskBusy},
	{host.WaitPageServer, narrative.PeerBusy}, {host.WaitFetch, narrative.PeerBusy},
}

// waitSampler shows the waits of the servers to a run's statements. It only observes.
type waitSampler struct {
	*Run
	sessionsAt, tasksAt time.Duration                            // of the latest samples
	busy                int                                      // sessions in the latest sample
	waited              map[string][len(taskWaits)]time.Duration // by server, at the latest sample
}

// sampleWaits samples at events, as sampleLoad does. No session changes its state between two of them.
func (x *Run) sampleWaits() {
	s := &waitSampler{Run: x, waited: map[string][len(taskWaits)]time.Duration{}}
	x.Recorder.Narrative.Sample = func() {
		now := x.World.Now()
		if now >= s.sessionsAt+max(waitSampleTime, time.Duration(s.busy)*sessionSampleTime) {
			s.busy = 0
			for _, process := range slices.Sorted(maps.Keys(x.Sessions)) {
				s.sampleSessions(process)
			}
			s.sessionsAt = now
		}

		if now >= s.tasksAt+taskSampleTime {
			for _, node := range x.Topology.Nodes {
				s.sampleTasks(node.Name, now-s.tasksAt)
			}
			s.tasksAt = now
		}
	}
}

func (s *waitSampler) sampleSessions(process string) {
	// Both sequences list the same sessions in the same order.
	var roots []host.WaitEvent
	for event := range s.Sessions[process].RootWaits {
		roots = append(roots, event)
	}
	s.busy += len(roots)

	for i, session := range slices.Collect(s.Sessions[process].Active) {
		// A session that waits for a lock follows the holder, if that waits for storage.
		wait := narrative.Wait{Process: process, Kind: waitKinds[roots[i]], Event: s.label(roots[i]), IsRead: session.IsRead}
		if wait.Kind == narrative.InternalWait && session.Blocker != nil {
			wait.Kind, wait.Event, wait.Statement, wait.Holder = narrative.LockWait, s.label(session.Wait), session.Statement, session.Blocker.Statement
		} else if roots[i] == host.WaitCPU || Idle(roots[i]) {
			continue
		}
		s.Recorder.Narrative.Waits(wait, s.sessionsAt)
	}
}

// sampleTasks records the waits for storage that have taken nearly all the time since the latest sample.
func (s *waitSampler) sampleTasks(process string, elapsed time.Duration) {
	previous := s.waited[process]
	var total [len(taskWaits)]time.Duration
	for i, w := range taskWaits {
		total[i] = s.World.Waited(process, w.event)
		if total[i]-previous[i] >= elapsed*3/4 {
			s.Recorder.Narrative.Waits(narrative.Wait{Process: process, Kind: w.kind, Event: s.label(w.event)}, s.tasksAt)
		}
	}
	s.waited[process] = total
}

func (s *waitSampler) label(event host.WaitEvent) string {
	return s.Spec.Design.WaitLabels.Label(host.EventName(event))
}
