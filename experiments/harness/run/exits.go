package run

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/errkind"
	"tornpage/faults"
	"tornpage/sim"
)

// CrashLoopExits is how many consecutive starts of a process must end in an exit,
// with no fault in effect, before the run stops restarting it.
const CrashLoopExits = 12

// damagedExits replaces CrashLoopExits for a server that refuses damaged data, if nothing can repair or replace it.
const damagedExits = 3

// RecentExits returns the exits since the faults ended, or since the final crash once that has happened.
func (x *Run) RecentExits() []checkers.Exit { return x.Recorder.History.Exits[x.exitsBeforeQuiet:] }

// CrashLoop returns an error if a process keeps exiting for the same reason.
func (x *Run) CrashLoop() error {
	first, count := x.repeatedExit()
	if count < CrashLoopExits && !x.refusesForGood() {
		return nil
	}
	return fmt.Errorf("%s exited on %d consecutive starts: %s", first.Host, count, first.Reason)
}

// repeatedExit counts how often in a row the process that exited last did so for one reason, and returns the first such exit.
func (x *Run) repeatedExit() (first checkers.Exit, count int) {
	exits := x.RecentExits()
	for _, e := range slices.Backward(exits) {
		last := exits[len(exits)-1]
		if e.Host != last.Host {
			continue
		}
		if e.Reason != last.Reason {
			break
		}
		first = e
		count++
	}
	return first, count
}

// repeatedDamage returns how many starts in a row have ended in the last exit, before the server opened. It is 0 unless that exit was for damaged data.
func (x *Run) repeatedDamage() int {
	first, count := x.repeatedExit()
	openedSince := func(b checkers.Boot) bool { return b.Host == first.Host && b.OpenedAt > first.Event }
	if count == 0 || !errkind.Is(x.Recorder.LastExit(), errkind.ErrDamaged) || slices.ContainsFunc(x.Recorder.History.Boots, openedSince) {
		return 0
	}
	return count
}

// refusesForGood reports whether the only server that clients can use will never start again.
func (x *Run) refusesForGood() bool {
	if x.System.IsSoleServer == nil || !x.Quiet() || x.repeatedDamage() < damagedExits {
		return false
	}

	lastStep, isScheduled := x.inj.LastDue() // it may restore a snapshot, or end a fault
	exits := x.RecentExits()
	return x.System.IsSoleServer(exits[len(exits)-1].Host) && !(isScheduled && lastStep > x.World.Now())
}

// stuckInCrashLoop reports whether a server keeps exiting and no longer commits operations in between.
// Those of an instance that replaces it count too: under a short lease, the instances take turns.
func (x *Checked) stuckInCrashLoop() bool {
	first, count := x.repeatedExit()
	if count < CrashLoopExits {
		return false
	}

	replaceable := slices.Contains(x.System.Instances, first.Host)
	for _, op := range slices.Backward(x.Recorder.History.Ops) {
		inLoop := op.Call > first.Event && (op.Host == first.Host || replaceable)
		if inLoop && op.Outcome == checkers.Committed {
			return x.World.Now() > op.End+x.Limit(op.End, LoadBound)
		}
	}
	return true
}

// storageDown reports whether a server with disks has exited since the final power cut and is still down.
func (x *Run) storageDown() bool {
	return slices.ContainsFunc(x.RecentExits(), func(e checkers.Exit) bool {
		return !x.World.Up(e.Host) && len(x.World.Disks(x.World.MachineOf(e.Host))) > 0
	})
}

// awaitStorageStarts restarts storage servers until they stay up or prove to be in a crash
// loop. The audit does not notice such a server if the others form a quorum.
func (x *Checked) awaitStorageStarts() {
	for range CrashLoopExits {
		x.Revive()
		if x.World.Run(x.World.Now() + 50*time.Millisecond); !x.storageDown() {
			return
		}
	}

	// A fault that began after the horizon may be what keeps the server from starting.
	if end, pending := x.pendingEnd(); pending && x.World.Run(end) == sim.TimeUp {
		x.awaitStorageStarts()
		return
	}
	x.failedStart = x.CrashLoop() != nil
}

// crashLoopEvents is how many events a checked run may spend on a crash loop.
// Below it the run continues to its time limit, with the pauses of restartBackoff.
const crashLoopEvents = 1_000_000

// givesUp reports whether restarting processes has become pointless.
func (x *Checked) givesUp() bool {
	if x.Subject.Hopeless() || x.refusesForGood() {
		return true
	}
	if x.CrashLoop() == nil {
		return false
	} else if x.Hardware.StopCrashLoop {
		return true
	}
	return int64(x.World.Event())-x.Recorder.History.Exits[x.exitsBeforeQuiet].Event > crashLoopEvents && x.stuckInCrashLoop()
}

// noteExit records that a process is down. If it has exited for a clean restart, it starts again.
func (x *Run) noteExit(process string) (isPlanned bool) {
	x.Health.Fell(process)

	isPlanned = errors.Is(x.Recorder.LastExit(), faults.ErrShutDown)
	if isPlanned {
		x.World.At(x.World.Now(), func() { x.inj.Restart(process) })
	}
	return isPlanned
}

// checkExit is called when a process exits, and notes the first exit that no fault explains.
func (x *Checked) checkExit(process string) {
	if isPlanned := x.noteExit(process); isPlanned {
		return
	}

	exit := x.Recorder.History.Exits[len(x.Recorder.History.Exits)-1]
	if x.exitVerdict.Green() && !x.Subject.ExplainsExit(exit.Host, x.Recorder.LastExit()) {
		what := fmt.Sprintf("%s exited at event %d with an error that no fault explains: %s", process, exit.Event, exit.Reason)
		x.exitVerdict = checkers.Verdict{Check: "exits", Result: checkers.Broken, What: what, Evidence: checkers.Evidence{Event: exit.Event}}
	}
	x.exitedAtPage = x.exitedAtPage || x.Quiet() && errkind.Is(x.Recorder.LastExit(), errkind.ErrBadPage)
	x.service.processExited(process)
	x.scheduleRestart(process)
	x.delayRestart(exit)
}

// scheduleRestart acts as a process supervisor while faults go on. Afterwards Revive does.
func (x *Checked) scheduleRestart(process string) {
	delay := x.Hardware.RestartDelay
	if delay == 0 || x.Quiet() {
		return
	}

	// A fault may have made the data look damaged, so the restarts go on, but ever more rarely.
	const maxDoublings = 12
	delay <<= min(2*max(x.repeatedDamage()-damagedExits+1, 0), maxDoublings)

	boots := x.World.Boots(process)
	x.World.At(x.World.Now()+delay, func() {
		if !x.World.Up(process) && x.World.Boots(process) == boots {
			x.inj.Restart(process)
		}
	})
}

// HasUnexplainedExit reports whether a process has exited without a fault that explains it.
func (x *Checked) HasUnexplainedExit() bool { return !x.exitVerdict.Green() }

// FaultStruck reports whether the final crash has happened, or a step of the plan other than "quiet" has acted.
func (x *Checked) FaultStruck() bool {
	if x.PoweredOff {
		return true
	}
	unfired := x.inj.Unfired()
	for i, step := range x.Plan.Steps {
		_, isQuiet := step.Action.(faults.Quiet)
		_, isDelay := step.Action.(faults.StatementDelay) // package plaingo knows which of them are long enough to count
		if !isQuiet && !isDelay && !slices.Contains(unfired, i) {
			return true
		}
	}
	return false
}

// ExitReasons returns the reasons for which processes ended by themselves, each once.
func (x *Run) ExitReasons() (lines []string) {
	seen := map[string]bool{}
	for _, e := range x.Recorder.History.Exits {
		if !seen[e.Reason] && len(lines) < 4 {
			seen[e.Reason] = true
			lines = append(lines, fmt.Sprintf("%s (boot %d) exited at event %d: %s", e.Host, e.Boot, e.Event, e.Reason))
		}
	}
	return lines
}
