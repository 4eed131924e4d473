package sim

import (
	"maps"
	"slices"
)

// LogBytes returns how many bytes of log have been written to a machine's files of
// host.ClassWAL. A log page that is written again counts once, and zeros that only
// allocate a file do not count.
func (w *World) LogBytes(machine string) uint64 {
	return w.LogBytesOf(machine, func(string) bool { return true })
}

// LogBytesOf is LogBytes for the files whose names include accepts.
func (w *World) LogBytesOf(machine string, include func(name string) bool) (total uint64) {
	written := w.machine(machine).logBytes
	for _, name := range slices.Sorted(maps.Keys(written)) {
		if include(name) {
			total += written[name]
		}
	}
	return total
}

// Hints returns how often a machine's files were asked to start writeback, and to prefetch.
func (w *World) Hints(machine string) (writebacks, prefetches uint64) {
	m := w.machine(machine)
	return m.writebackHints, m.prefetchHints
}

// countLogWrite adds the part of a write that the file's previous write did not cover.
func (f *file) countLogWrite(b []byte, off int64) {
	if !slices.ContainsFunc(b, func(c byte) bool { return c != 0 }) {
		return
	}

	m := f.disk.m
	if m.logBytes == nil {
		m.logBytes = map[string]uint64{}
	}

	end := off + int64(len(b))
	repeated := max(min(end, f.lastWrite.to)-max(off, f.lastWrite.from), 0)
	m.logBytes[f.f.Name()] += uint64(int64(len(b)) - repeated)
	f.lastWrite.from, f.lastWrite.to = off, end
}
