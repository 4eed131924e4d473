package runner

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/experiments/internal/oracle"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// CrashLoopExits is how many consecutive starts of a process must end in an exit,
// with no fault in effect, before the run stops restarting it.
const CrashLoopExits = 12

// crashLoop returns an error if a process keeps exiting for the same reason.
func (x *run) crashLoop() error {
	first, count := x.repeatedExit()
	if count < CrashLoopExits {
		return nil
	}
	return fmt.Errorf("%s exited on %d consecutive starts: %s", first.Host, count, first.Reason)
}

// repeatedExit counts how often in a row the process that exited last did so for one reason, and returns the first such exit.
func (x *run) repeatedExit() (first checkers.Exit, count int) {
	exits := x.rec.History.Exits[x.exitsBeforeQuiet:]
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

// stuckInCrashLoop reports whether a server keeps exiting and no longer commits operations in between.
// Those of an instance that replaces it count too: under a short lease, the instances take turns.
func (x *checkedRun) stuckInCrashLoop() bool {
	first, count := x.repeatedExit()
	if count < CrashLoopExits {
		return false
	}

	replaceable := slices.Contains(x.topology.Instances, first.Host)
	lately := x.w.Now() - x.limit(LoadBound)
	for _, op := range slices.Backward(x.rec.History.Ops) {
		inLoop := op.Call > first.Event && (op.Host == first.Host || replaceable)
		if inLoop && op.Outcome == checkers.Committed && op.End >= lately {
			return false
		}
	}
	return true
}

// storageDown reports whether a server with disks has exited since the final power cut and is still down.
func (x *run) storageDown() bool {
	return slices.ContainsFunc(x.rec.History.Exits[x.exitsBeforeQuiet:], func(e checkers.Exit) bool {
		return !x.w.Up(e.Host) && len(x.w.Disks(x.w.MachineOf(e.Host))) > 0
	})
}

// awaitStorageStarts restarts storage servers until they stay up or prove to be in a crash
// loop. The audit does not notice such a server if the others form a quorum.
func (x *checkedRun) awaitStorageStarts() {
	for range CrashLoopExits {
		x.revive()
		if x.w.Run(x.w.Now() + 50*time.Millisecond); !x.storageDown() {
			return
		}
	}

	// A fault that began after the horizon may be what keeps the server from starting.
	if end, pending := x.pendingEnd(); pending && x.w.Run(end) == sim.TimeUp {
		x.awaitStorageStarts()
		return
	}
	x.failedStart = x.crashLoop() != nil
}

// crashLoopEvents is how many events a checked run may spend on a crash loop.
// Below it the run continues to its time limit, with the pauses of restartBackoff.
const crashLoopEvents = 1_000_000

// givesUp reports whether restarting processes has become pointless.
func (x *checkedRun) givesUp() bool {
	if x.outlastedRecovery() {
		return true
	}
	if x.crashLoop() == nil {
		return false
	} else if x.env.Hardware.StopCrashLoop {
		return true
	}
	return int64(x.w.Event())-x.rec.History.Exits[x.exitsBeforeQuiet].Event > crashLoopEvents && x.stuckInCrashLoop()
}

// recordExit records an exit of a server that did not go through Env.Server, such as
// one from a background task of its storage.
func (x *run) recordExit(m host.Machine, reason error) {
	if exits := x.rec.History.Exits; len(exits) > 0 && exits[len(exits)-1].Host == m.Name() && exits[len(exits)-1].Event == x.rec.Stamp() {
		return
	}
	if slices.ContainsFunc(x.topology.Nodes, func(n scenario.Node) bool { return n.Name == m.Name() }) {
		x.rec.Exit(m, reason)
	}
}

// checkExit is called when a process exits, and notes the first exit that no fault explains.
func (x *checkedRun) checkExit(process string) {
	exit := x.rec.History.Exits[len(x.rec.History.Exits)-1]
	if x.unexplained == nil && !x.explained(exit.Host, x.rec.LastExit()) {
		err := fmt.Errorf("%s exited at event %d, and no fault explains it: %s", process, exit.Event, exit.Reason)
		x.unexplained = oracle.Violation{Err: err, Evidence: checkers.Evidence{Event: exit.Event}}
	}
	x.env.Health.Fell(process)
	x.scheduleRestart(process)
	x.delayRestart(exit)
}

// scheduleRestart acts as a process supervisor while faults go on. Afterwards revive does.
func (x *checkedRun) scheduleRestart(process string) {
	delay := x.env.Hardware.RestartDelay
	if delay == 0 || x.Quiet() {
		return
	}
	boots := x.w.Boots(process)
	x.w.At(x.w.Now()+delay, func() {
		if !x.w.Up(process) && x.w.Boots(process) == boots {
			x.inj.Restart(process)
		}
	})
}

// explained reports whether a fault accounts for an exit. An I/O error needs an injected error
// since the process last exited, and damaged data explains only an exit that reports damage.
func (x *checkedRun) explained(process string, reason error) bool {
	t := &x.topology
	among := func(errs ...error) bool { return x.env.ErrorIs(reason, errs...) }
	if among(t.ExpectedExits...) {
		return true
	}
	if t.ExpectedExits == nil && t.FaultExits == nil || among(t.FaultExits...) {
		return x.poweredOff || x.faultStruck()
	}
	machine := x.w.MachineOf(process)
	disks, scope := x.disksOf(machine), process
	if len(disks) == 0 || among(objects.ErrDamaged) { // storage servers pass their errors on
		disks, scope = x.disks(), process+" on all disks"
	}
	struck := countDiskFaults(disks)
	newErrors := struck.ioErrors > x.ioErrorsAtExit[scope]
	x.ioErrorsAtExit[scope] = struck.ioErrors
	torn := func(c sim.Crash) bool { return c.Machine == machine && c.Torn() > 0 }
	switch {
	case among(host.ErrIO) && newErrors, among(host.ErrNoSpace, engine.ErrFull) && struck.full:
		return true
	case among(errkind.ErrBadPage):
		unprotected := !x.s.Local.FullPageWrites || x.s.Toggle > 0 // nothing can repair a torn page
		return struck.damaged || unprotected && slices.ContainsFunc(x.w.Crashes(), torn)
	}
	return struck.damaged && among(errkind.ErrDamaged, host.ErrNotExist)
}

// faultStruck reports whether a step of the plan other than "quiet" has acted.
func (x *checkedRun) faultStruck() bool {
	if e := x.extension(); e != nil && e.Disturbed() {
		return true
	}
	unfired := x.inj.Unfired()
	for i, step := range x.plan.Steps {
		if _, quiet := step.Action.(faults.Quiet); !quiet && !slices.Contains(unfired, i) {
			return true
		}
	}
	return false
}

// diskFaults sums up the faults that have struck some disks.
type diskFaults struct {
	ioErrors uint64 // failed reads, writes and syncs
	full     bool   // a disk was full, or has a size limit
	damaged  bool   // a disk lost or changed data without an error
}

func countDiskFaults(disks []*simdisk.Disk) (f diskFaults) {
	for _, d := range disks {
		stats := d.Stats()
		n := &stats.Struck
		f.ioErrors += n[simdisk.EIORead] + n[simdisk.EIOWrite] + n[simdisk.FailSync] + stats.Losses
		f.full = f.full || n[simdisk.Full] > 0 || d.Config().Size > 0
		f.damaged = f.damaged || stats.Losses+n[simdisk.LostSync]+n[simdisk.LostWrite]+n[simdisk.MisdirectRead]+n[simdisk.MisdirectWrite]+n[simdisk.Rot] > 0
	}
	return f
}
