package sim

import (
	"tornpage/engine/host"
	"tornpage/sim/simdisk"
	"tornpage/sim/trace"
)

// InodeDisk is a host.Disk on which a POSIX file system can be built. Every disk of a World is one.
type InodeDisk interface {
	host.Disk
	NameSyncer
	// Link gives a file a further name, which must not exist. It blocks.
	Link(old, name string) error
	// Device returns the disk's state, for inodes and free space. Its methods take no simulated time.
	Device() *simdisk.Disk
	// WritePrefix stores the start of a write that has failed. It does not block, and no fault affects it.
	WritePrefix(f host.File, b []byte, off int64) error
}

var _ InodeDisk = volume{}

// Link implements InodeDisk.
func (v volume) Link(old, name string) error {
	v.group.PayDebt()
	v.ready(v.disk, host.WaitName)
	v.until(v.disk.d.NameDone(v.w.now), host.WaitName)
	if err := host.CheckFileName(name); err != nil {
		return v.disk.wrap("link", old, err)
	}
	v.note(1, name)
	return v.disk.wrap("link", old, v.disk.d.Link(old, name))
}

// Device implements InodeDisk.
func (v volume) Device() *simdisk.Disk { return v.disk.d }

// WritePrefix implements InodeDisk.
func (v volume) WritePrefix(open host.File, b []byte, off int64) error {
	f := open.(*file)
	digest, err := f.f.WriteWithoutFaults(b, off)
	f.noteAccess(off, len(b), err)
	v.w.log.Add(v.w.now, trace.Write, v.who(), f.id(), uint64(off), digest)
	return v.disk.wrap("write", f.f.Name(), err)
}
