package sim

import "tornpage/engine/host"

// NameSyncer is a host.Disk that can sync some of its names. Every disk of a World is one.
type NameSyncer interface {
	// SyncNames is SyncDir for only the names that match, and for the earlier name
	// operations that theirs depend on. It lets one disk hold a tree of directories.
	SyncNames(match func(name string) bool) error
}

// SyncNames implements NameSyncer.
func (v volume) SyncNames(match func(name string) bool) error {
	v.group.PayDebt()
	v.markSync(v.disk, "")
	cut := v.disk.d.DirPoint()
	v.delayCall(v.disk.syncDelay, host.WaitDirSync)
	v.ready(v.disk, host.WaitDirSync)
	asked := v.disk.d.Asked()
	v.answered(v.disk, asked, v.disk.d.SyncDirDone(v.w.now), host.WaitDirSync, host.WorkWake)
	v.note(5, "")
	return v.disk.wrap("sync", "", v.disk.d.SyncNamesTo(cut, match))
}
