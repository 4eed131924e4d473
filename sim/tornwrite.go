package sim

import (
	"slices"
	"time"

	"tornpage/sim/simdisk"
	"tornpage/sim/trace"
)

// TornWrite is a buffered write that a kill ended early; see simdisk.Config.KillTearsWrites.
type TornWrite struct {
	At                     time.Duration
	Event, Boot            uint64
	Process, Machine, Disk string
	File                   string
	Offset, Length         int64 // of the call
	End                    int64 // the offset in the file of the first byte that was not written
}

// Page returns the number of the 8 KiB page in which the write ended. ok is false if it ended between two pages.
func (t TornWrite) Page() (number int64, ok bool) {
	return t.End / simdisk.PageSize, t.End%simdisk.PageSize != 0
}

// TornWrites lists the writes that kills have torn so far.
func (w *World) TornWrites() []TornWrite { return w.tornWrites }

// pendingWrite is a call of WriteAt that has not returned, and that a kill can tear.
type pendingWrite struct {
	simdisk.PendingWrite
	file           *file
	offset, length int64
}

// beginWrite exposes the write that has just taken effect to a kill, until endWrite.
func (f *file) beginWrite(offset int64, length int) {
	if write, ok := f.f.LastWrite(); ok {
		f.writing = append(f.writing, pendingWrite{write, f, offset, int64(length)})
	}
}

func (f *file) endWrite(offset int64) {
	f.writing = slices.DeleteFunc(f.writing, func(p pendingWrite) bool { return p.file == f && p.offset == offset })
}

// tearWrites ends the pending writes of a process that is being killed.
func (m *incarnation) tearWrites() {
	w := m.w
	for _, p := range m.writing {
		end, torn := p.Tear()
		if !torn {
			continue
		}

		disk := p.file.disk
		w.log.Add(w.now, trace.Fault, m.who(), p.file.id(), uint64(end), 0)
		w.tornWrites = append(w.tornWrites, TornWrite{At: w.Now(), Event: w.Event(), Process: m.p.name, Boot: m.boot, Machine: disk.m.name,
			Disk: disk.name, File: p.file.f.Name(), Offset: p.offset, Length: p.length, End: end})
	}
}
