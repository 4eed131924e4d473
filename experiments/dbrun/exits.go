package dbrun

import (
	"slices"

	"tornpage/engine"
	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/standby"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// recordExit records an exit of a server that did not go through Env.Server, such as
// one from a background task of its storage.
func (x *Run) recordExit(m host.Machine, reason error) {
	if x.Recorder.HasRecordedExit(m.Name()) {
		return
	}
	if slices.ContainsFunc(x.Topology.Nodes, func(n scenario.Node) bool { return n.Name == m.Name() }) {
		x.Recorder.Exit(m, reason)
	}
}

// ExplainsExit implements run.Subject. It reports whether a fault accounts for an exit. An I/O error needs an injected error
// since the process last exited, and damaged data explains only an exit that reports damage.
func (x *checkedRun) ExplainsExit(process string, reason error) bool {
	t := &x.Topology
	among := func(errs ...error) bool { return scenario.ErrorIs(reason, errs...) }
	if among(t.ExpectedExits...) {
		return true
	}
	if among(t.FaultExits...) {
		return x.check.FaultStruck()
	}
	if among(standby.ErrOther) { // the writer has misread its own WAL, and so has turned the standby away
		return x.hasNewMisreads(process)
	}

	machine := x.World.MachineOf(process)
	disks, scope := x.DisksOf(machine), process
	isDiskless := len(disks) == 0
	if isDiskless || among(objects.ErrDamaged) { // storage servers pass their errors on
		disks, scope = x.Disks(), process+" on all disks"
	}
	struck := run.CountDiskFaults(disks)
	newErrors := struck.IOErrors > x.ioErrorsAtExit[scope]
	x.ioErrorsAtExit[scope] = struck.IOErrors
	torn := func(c sim.Crash) bool { return (isDiskless || c.Machine == machine) && c.Torn() > 0 }
	tornByKill := func(t sim.TornWrite) bool { return isDiskless || t.Machine == machine }
	switch {
	case among(host.ErrIO) && newErrors, among(host.ErrNoSpace, engine.ErrFull) && struck.Full:
		return true
	case among(errkind.ErrBadPage):
		unprotected := !x.Settings.Local.FullPageWrites || x.Settings.Toggle > 0 // nothing can repair a torn page
		return struck.Damaged || unprotected && (slices.ContainsFunc(x.World.Crashes(), torn) || slices.ContainsFunc(x.World.TornWrites(), tornByKill))
	}
	return struck.Damaged && among(errkind.ErrDamaged, host.ErrNotExist)
}

// hasNewMisreads reports whether a disk of another machine has misdirected a read since a process last asked.
func (x *checkedRun) hasNewMisreads(process string) bool {
	own, scope := x.DisksOf(x.World.MachineOf(process)), process+" misread"
	var misreads uint64
	for _, d := range x.Disks() {
		if !slices.Contains(own, d) {
			misreads += d.Stats().Struck[simdisk.MisdirectRead]
		}
	}

	isNew := misreads > x.ioErrorsAtExit[scope]
	x.ioErrorsAtExit[scope] = misreads
	return isNew
}
