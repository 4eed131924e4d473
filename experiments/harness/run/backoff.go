package run

import (
	"time"

	"tornpage/checkers"
)

// restartBackoff spaces out the restarts of servers that are in a crash loop after the faults.
//
// It must not change a verdict. A start can succeed where the earlier ones failed because they made
// progress, or because time has passed. The pauses therefore begin only after CrashLoopExits starts
// that changed nothing visible, and they shrink again towards the time limit of the progress check.
// A nil *restartBackoff allows every restart.
type restartBackoff struct {
	deadline time.Duration
	loops    map[string]exitStreak // by process
}

// exitStreak is the latest consecutive exits of a process that left the same state.
type exitStreak struct {
	state     exitState
	count     int
	since     time.Duration
	restartAt time.Duration
}

// exitState is what shows whether a start has made progress.
type exitState struct {
	reason    string
	opened    int    // boots of all servers that began to accept clients
	committed uint64 // operations
	files     int    // on all disks
	bytes     int64  // likewise
}

// resetBackoff begins a phase of the run in which servers must be up by a deadline.
func (x *Checked) resetBackoff(deadline time.Duration) {
	if !x.NoBackoff {
		x.backoff = &restartBackoff{deadline: deadline, loops: map[string]exitStreak{}}
	}
}

// delayRestart notes an exit, and decides when the process may start again.
func (x *Run) delayRestart(exit checkers.Exit) {
	if x.backoff == nil {
		return
	}

	h := &x.Recorder.History
	state := exitState{reason: exit.Reason, committed: OutcomesOf(h).Committed}
	for _, d := range x.Disks() {
		state.files += len(d.List())
		state.bytes += d.Used()
	}

	// A server that opens may exit only on some requests, and clients draw new ones. The audit repeats the same.
	if x.finalEvent == 0 && x.World.Now() < x.backoff.deadline {
		state.opened = len(h.Boots)
	}
	x.backoff.noteExit(exit.Host, state, x.World.Now())
}

func (b *restartBackoff) noteExit(process string, state exitState, now time.Duration) {
	streak, known := b.loops[process]
	if !known || streak.state != state {
		streak = exitStreak{state: state, since: now}
	}

	streak.count++
	if streak.count >= CrashLoopExits {
		pause := now - streak.since
		if now < b.deadline {
			pause = min(pause, (b.deadline-now)/2)
		}
		streak.restartAt = now + pause
	}
	b.loops[process] = streak
}

func (b *restartBackoff) allows(process string, now time.Duration) bool {
	return b == nil || now >= b.loops[process].restartAt
}
