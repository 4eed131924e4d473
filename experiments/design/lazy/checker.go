package lazy

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/host"
)

// volumeChecker verifies that a volume equals its snapshot plus the later writes. It
// records every write, and knows nothing of chunks or restores: across all of them, each
// byte read must come from the last write, or from an earlier one if a crash may
// have lost the later ones. Bytes past the end of a file count as zeros.
type volumeChecker struct {
	files         map[string]*fileHistory
	unsyncedNames map[string]int64 // when each was last created, renamed or removed
	clock, bootAt int64
	checkedBytes  int64
	violation     string
	onSynced      func(name string, start, end int64) // optional: a sync has covered a write
	onWritten     func(name string, start, end int64) // optional: a write has succeeded
}

const (
	blockSize = 4096
	never     = math.MaxInt64
)

type fileHistory struct {
	blocks   [][]*write // the writes that overlap each block, oldest first
	unsynced []*write
	readers  int
	// unknown says that a crash interrupted a change of the name, so the file may be
	// missing or be another one. Only what is written afterwards is checked.
	unknown bool
}

type write struct {
	start, end int64
	data       []byte // nil for the zeros of a truncation
	returned   int64  // never, while in progress or after an error
	synced     bool
}

func newVolumeChecker() *volumeChecker {
	return &volumeChecker{files: map[string]*fileHistory{}, unsyncedNames: map[string]int64{}}
}

func (c *volumeChecker) tick() int64 { c.clock++; return c.clock }

func (c *volumeChecker) fail(format string, args ...any) {
	if c.violation == "" {
		c.violation = fmt.Sprintf(format, args...)
	}
}

func (c *volumeChecker) verdicts() []checkers.Verdict {
	v := checkers.Verdict{Check: "volume", Result: checkers.Holds}
	if c.violation != "" {
		v.Result, v.What = checkers.Broken, c.violation
	}
	return []checkers.Verdict{v.WithCount(int(c.checkedBytes), "byte")}
}

// attach returns the disk under the checker. Every call but the first follows a crash.
func (c *volumeChecker) attach(d host.Disk) host.Disk {
	c.bootAt = c.tick()
	for name := range c.unsyncedNames {
		c.files[name] = &fileHistory{unknown: true}
	}
	clear(c.unsyncedNames)
	for _, f := range c.files {
		f.unsynced, f.readers = nil, 0 // after a failed sync, a later one proves nothing
	}
	return checkedDisk{d, c}
}

type checkedDisk struct {
	host.Disk
	c *volumeChecker
}

// changeNames marks names as unsynced from before the change until the next SyncDir.
func (d checkedDisk) changeNames(change func() error, names ...string) error {
	for _, name := range names {
		d.c.unsyncedNames[name] = never
	}
	err := change()
	for _, name := range names {
		d.c.unsyncedNames[name] = d.c.tick()
	}
	return err
}

func (d checkedDisk) Open(name string, class host.FileClass, create bool) (f host.File, err error) {
	open := func() (err error) { f, err = d.Disk.Open(name, class, create); return err }
	if h := d.c.files[name]; create && (h == nil || h.unknown) {
		err = d.changeNames(open, name)
	} else {
		err = open()
	}
	switch h := d.c.files[name]; {
	case errors.Is(err, host.ErrNotExist) && h != nil && !h.unknown:
		d.c.fail("file %s is missing from the volume", name)
	case err == nil && h == nil:
		if !create && d.c.unsyncedNames[name] != never {
			d.c.fail("file %s exists although it was removed", name)
		}
		d.c.files[name] = &fileHistory{}
	}
	if err != nil {
		return nil, err
	}
	return checkedFile{f, d.c, name, d.c.files[name]}, nil
}

func (d checkedDisk) Remove(name string) error {
	err := d.changeNames(func() error { return d.Disk.Remove(name) }, name)
	if err == nil {
		delete(d.c.files, name)
	}
	return err
}

func (d checkedDisk) Rename(from, to string) error {
	err := d.changeNames(func() error { return d.Disk.Rename(from, to) }, from, to)
	if h := d.c.files[from]; err == nil && h != nil {
		delete(d.c.files, from)
		d.c.files[to] = h
	}
	return err
}

func (d checkedDisk) SyncDir() error {
	began, err := d.c.tick(), d.Disk.SyncDir()
	for name, changed := range d.c.unsyncedNames {
		if err == nil && changed < began {
			delete(d.c.unsyncedNames, name)
		}
	}
	return err
}

type checkedFile struct {
	host.File
	c    *volumeChecker
	name string
	*fileHistory
}

func (f checkedFile) record(w *write, apply func() error) error {
	w.returned = never
	for i := int(w.start / blockSize); int64(i)*blockSize < w.end; i++ {
		f.blocks = append(f.blocks, make([][]*write, max(0, i+1-len(f.blocks)))...)
		f.blocks[i] = append(f.blocks[i], w)
	}
	err := apply()
	if err == nil {
		w.returned, f.unsynced = f.c.tick(), append(f.unsynced, w)
	}
	return err
}

func (f checkedFile) WriteAt(b []byte, off int64) (n int, err error) {
	w := &write{start: off, end: off + int64(len(b)), data: slices.Clone(b)}
	err = f.record(w, func() (err error) { n, err = f.File.WriteAt(b, off); return err })
	if err == nil && f.c.onWritten != nil {
		f.c.onWritten(f.name, w.start, w.end)
	}
	return n, err
}

func (f checkedFile) Truncate(size int64) error {
	return f.record(&write{start: size, end: int64(len(f.blocks)) * blockSize}, func() error { return f.File.Truncate(size) })
}

// StartWriteback implements host.Flusher.
func (f checkedFile) StartWriteback(off int64, n int) { host.StartWriteback(f.File, off, n) }

func (f checkedFile) WillRead(off int64, n int) { f.File.(host.Adviser).WillRead(off, n) }

func (f checkedFile) Sync() error {
	began, err := f.c.tick(), f.File.Sync()
	for ; err == nil && len(f.unsynced) > 0 && f.unsynced[0].returned < began; f.unsynced = f.unsynced[1:] {
		w := f.unsynced[0]
		if w.synced = true; w.data != nil && f.c.onSynced != nil {
			f.c.onSynced(f.name, w.start, w.end)
		}
		for i := (w.start + blockSize - 1) / blockSize; f.readers == 0 && i < w.end/blockSize; i++ {
			f.blocks[i] = slices.Delete(f.blocks[i], 0, max(0, slices.Index(f.blocks[i], w)))
		}
	}
	return err
}

func (f checkedFile) ReadAt(b []byte, off int64) (int, error) {
	began := f.c.tick()
	f.readers++
	n, err := f.File.ReadAt(b, off)
	f.readers--
	if err == nil || errors.Is(err, io.EOF) {
		f.c.checkedBytes += int64(n)
		for at, end := off, off+int64(len(b)); at < end; {
			stop, got := min(end, at-at%blockSize+blockSize), zeros[:]
			if at < off+int64(n) {
				stop, got = min(stop, off+int64(n)), b[at-off:]
			}
			f.checkBlock(got[:stop-at], at, began)
			at = stop
		}
	}
	return n, err
}

var zeros [blockSize]byte

func (w *write) bytes(start int64, n int) []byte {
	if w.data == nil {
		return zeros[:n]
	}
	return w.data[start-w.start:][:n]
}

// checkBlock checks bytes of one block, bisecting until each part matches one write.
func (f checkedFile) checkBlock(got []byte, start, began int64) {
	want, ok := f.explain(got, start, began)
	switch half := len(got) / 2; {
	case ok || f.c.violation != "":
	case half == 0:
		f.c.fail("%s at offset %d: the volume returned 0x%02x, but the snapshot plus later writes has 0x%02x", f.name, start, got[0], want)
	default:
		f.checkBlock(got[:half], start, began)
		f.checkBlock(got[half:], start+int64(half), began)
	}
}

// explain reports whether a read may return got. If not, want is the first byte expected.
func (f checkedFile) explain(got []byte, start, began int64) (want byte, ok bool) {
	var writes []*write
	if i := start / blockSize; i < int64(len(f.blocks)) {
		writes = f.blocks[i]
	}
	end := start + int64(len(got))
	for _, w := range slices.Backward(writes) {
		if w.end <= start || end <= w.start {
			continue
		}
		if w.start <= start && end <= w.end && bytes.Equal(got, w.bytes(start, len(got))) {
			return 0, true
		}
		if w.returned < began && (w.synced || w.returned > f.c.bootAt) { // it hides all older writes
			return w.bytes(max(start, w.start), 1)[0], false
		}
	}
	return 0, f.unknown || bytes.Equal(got, zeros[:len(got)])
}
