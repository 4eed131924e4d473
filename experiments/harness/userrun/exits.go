package userrun

import (
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// serverBoot is what had already happened when a server's present boot began. None of it explains an exit of that boot.
type serverBoot struct {
	start       run.FaultCounts
	failedCalls uint64 // of its machine's disks
	isRestart   bool
	isOpen      bool // it listens, so it has recovered

	// recoveredWrites is unfinishedWrites when the server last began to listen, in this boot or an earlier one.
	recoveredWrites uint64
}

// noteBoot begins the record of a server's new process.
func (e *Env) noteBoot(process string) *serverBoot {
	b := &serverBoot{start: e.CountFaults(), failedCalls: e.failedCalls(e.World.MachineOf(process))}
	if previous := e.boots[process]; previous != nil {
		b.isRestart, b.recoveredWrites = true, previous.recoveredWrites
	}
	e.boots[process] = b
	return b
}

// ExplainsExit implements run.Subject. A user's server declares no errors, so an exit needs
// a fault that the process has met in this boot, or damage to its files. An earlier kill is neither.
func (e *Env) ExplainsExit(process string, _ error) bool {
	b, machine := e.boots[process], e.World.MachineOf(process)
	switch {
	case e.hasDamagedFiles(machine), e.failedCalls(machine) > b.failedCalls:
		return true
	case !b.isOpen && e.unfinishedWrites(machine) > b.recoveredWrites: // its recovery may have found a write half done
		return true
	case e.extension != nil && e.extension.Disturbed(process, b.start.Event):
		return true
	}

	affectsProcess := func(a faults.Action) bool { return e.affects(a, process) }
	return e.hasMissedPeer(process, b.start.Event) || slices.ContainsFunc(e.ActedSince(b.start), affectsProcess)
}

// hasDamagedFiles reports whether a machine's disks have ever lost or changed data without an error.
func (e *Env) hasDamagedFiles(machine string) bool {
	isRestore := func(s faults.Step) bool { return s.Action == faults.Restore{Machine: machine} }
	struck := run.CountDiskFaults(e.DisksOf(machine))
	if struck.Damaged || e.HasActed(isRestore, int64(e.World.Event())+1) {
		return true
	}

	// The data of a failed sync stays readable until it leaves the page cache.
	lostCachedData := func(f simdisk.FileReport) bool { return f.Lost > 0 }
	return struck.Reverted || slices.ContainsFunc(e.World.Crashes(), func(c sim.Crash) bool {
		return c.Machine == machine && slices.ContainsFunc(c.Files, lostCachedData)
	})
}

// failedCalls counts the calls for which a machine's disks have returned an error.
func (e *Env) failedCalls(machine string) uint64 {
	struck := run.CountDiskFaults(e.DisksOf(machine))
	return struck.IOErrors + struck.NoSpaceErrors
}

// unfinishedWrites counts the errors, kills and power failures that may have left a part of a write on a machine's disks.
func (e *Env) unfinishedWrites(machine string) uint64 {
	count := e.failedCalls(machine)
	for _, write := range e.World.TornWrites() {
		if write.Machine == machine {
			count++
		}
	}

	lostData := func(f simdisk.FileReport) bool { return f.Old+f.Between > 0 || f.Size != f.SizeBefore }
	for _, crash := range e.World.Crashes() {
		if crash.Machine == machine && (slices.ContainsFunc(crash.Files, lostData) || len(crash.Undone) > 0) {
			count++
		}
	}
	return count
}

// hasMissedPeer reports whether another server has been down or recovering since an event. Its first start does not count.
func (e *Env) hasMissedPeer(process string, since uint64) bool {
	return slices.ContainsFunc(e.spec.World.Hosts, func(peer sim.Host) bool {
		if peer.Name == process {
			return false
		}

		boot := e.boots[peer.Name]
		if boot == nil || !e.World.Up(peer.Name) {
			return e.FaultStruck()
		}
		openedSince := func(b checkers.Boot) bool { return b.Host == peer.Name && uint64(b.OpenedAt) >= since }
		return boot.isRestart && (!boot.isOpen || slices.ContainsFunc(e.Recorder.History.Boots, openedSince))
	})
}

// affects reports whether a running server can notice an action. Crashes and disk errors are left out, because ExplainsExit counts their results.
func (e *Env) affects(a faults.Action, process string) bool {
	info := faults.Describe(a)
	if _, isOperator := a.(faults.Operator); isOperator { // it may ask any server to leave
		return true
	}
	if _, isZone := a.(faults.Zone); isZone || info.Crashes || len(a.Kinds()) == 0 {
		return false
	}

	world := faults.OnSim{World: e.World}
	targets := slices.Concat(world.Under(faults.End(info.On)), world.Under(faults.End(info.Peer)))
	if slices.Contains(targets, process) {
		return true
	}

	// A peer that hangs, is cut off or has a wrong clock shows in its answers.
	isTarget := func(peer sim.Host) bool { return slices.Contains(targets, peer.Name) }
	onlyChangesFiles := info.Disk != "" && !slices.Contains(a.Kinds(), faults.KindStall) && !slices.Contains(a.Kinds(), faults.KindSlowDisk)
	return !onlyChangesFiles && slices.ContainsFunc(e.spec.World.Hosts, isTarget)
}
