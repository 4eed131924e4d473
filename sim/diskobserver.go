package sim

import (
	"tornpage/sim/simdisk"
)

// DiskObserver sees what processes write and sync. It changes nothing in a run.
type DiskObserver interface {
	// Wrote is called when a write has taken effect. b is valid during the call.
	Wrote(f FileID, b []byte)
	// Synced is called when a sync has succeeded. It covers the writes up to the given event.
	Synced(f FileID, upTo uint64)
}

// FileID identifies a file, also across renames.
type FileID struct {
	Machine, Disk string
	Number        uint64
}

// ObserveDisks sets the world's one disk observer.
func (w *World) ObserveDisks(o DiskObserver) { w.diskObserver = o }

func (f *file) fileID() FileID { return FileID{f.disk.m.name, f.disk.name, f.f.ID()} }

// FileAccess describes the call behind a Read, Write or Sync event of the trace.
type FileAccess struct {
	Machine, Disk, File string
	Offset, Length      int64  // Length is 0 for a sync, a truncation and a call that failed
	Began               uint64 // a sync covers the writes up to this event

	file *simdisk.File
}

// LostSectors returns how many sectors of the file are now in the page cache only, after a sync that failed or lied.
func (a FileAccess) LostSectors() int {
	_, lost := a.file.AtRisk()
	return lost
}

// LastAccess describes the latest Read, Write or Sync event. There must have been one.
func (w *World) LastAccess() FileAccess {
	call, f := w.lastAccess, w.lastAccess.file
	return FileAccess{f.disk.m.name, f.disk.name, f.f.Name(), call.offset, call.length, call.began, f.f}
}

// fileCall is a FileAccess without its names, which most runs never ask for.
type fileCall struct {
	file           *file
	offset, length int64
	began          uint64
}

func (f *file) noteAccess(offset int64, length int, err error) {
	if err != nil {
		length = 0
	}
	f.w.lastAccess = fileCall{file: f, offset: offset, length: int64(length)}
}
