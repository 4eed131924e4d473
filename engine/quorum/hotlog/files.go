package hotlog

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
)

// first is where a log begins, so that 0 is no place in any.
const first Pos = 4096

const prefix = "hot-"

// logFile is a file of the log. Its name is the place of its first byte.
type logFile struct {
	start Pos
	f     host.File
	users int  // tasks that read it
	gone  bool // removed: the last user closes it
}

func fileName(start Pos) string { return fmt.Sprintf("%s%016x", prefix, uint64(start)) }

// startOf is the place that a file's name tells, if it is one of ours.
func startOf(name string) (Pos, bool) {
	digits, ours := strings.CutPrefix(name, prefix)
	n, err := strconv.ParseUint(digits, 16, 64)
	return Pos(n), ours && err == nil && fileName(Pos(n)) == name
}

// create makes the file that begins at start, the newest.
func (l *Log) create(start Pos) error {
	f, err := l.disk.Open(fileName(start), host.ClassWAL, true)
	if err != nil {
		return fmt.Errorf("create %s: %w", fileName(start), err)
	}
	if n := len(l.files); n > 0 {
		// If the disk was replaced, the log must not go on there: the next Open
		// would take the missing files for dropped ones.
		previous := l.files[n-1]
		if _, err := previous.f.Size(); err != nil {
			return errkind.Damagedf("%s is gone: %w", fileName(previous.start), err)
		}
	}
	l.files = append(l.files, &logFile{start: start, f: f})
	l.m.Mark("hotlog.file-created")
	return nil
}

// put writes a stretch of log and syncs the file.
//
// The first sector may hold the end of what was synced before. It is written
// again with the same bytes there, so whichever version of it a power-off
// leaves, they are in it.
func (f *logFile) put(b []byte, at Pos) error {
	if _, err := f.f.WriteAt(b, int64(at-f.start)); err != nil {
		return fmt.Errorf("write %d bytes at byte %d of %s: %w", len(b), at-f.start, fileName(f.start), err)
	}
	if err := f.f.Sync(); err != nil {
		return fmt.Errorf("sync %s: %w", fileName(f.start), err)
	}
	return nil
}

// load reads the file's bytes from at on, up to end, into b. Fewer are there if
// the file is shorter.
func (f *logFile) load(b []byte, at, end Pos) ([]byte, error) {
	size, err := f.f.Size()
	if err != nil {
		return nil, fmt.Errorf("size of %s: %w", fileName(f.start), err)
	}
	n := int64(min(end, f.start+Pos(size))) - int64(at)
	b = slices.Grow(b[:0], int(max(n, 0)))[:max(n, 0)]
	if n <= 0 {
		return b, nil
	}
	if got, err := f.f.ReadAt(b, int64(at-f.start)); got < len(b) {
		if err == nil || err == io.EOF {
			err = host.ErrIO
		}
		return nil, fmt.Errorf("read %d bytes at byte %d of %s, got %d: %w", n, at-f.start, fileName(f.start), got, err)
	}
	return b, nil
}

// limit is where the i-th file ends, or its synced part.
func (l *Log) limit(i int) Pos {
	if i+1 < len(l.files) {
		return min(l.files[i+1].start, l.durable)
	}
	return l.durable
}

// release ends a use of a file.
func (l *Log) release(f *logFile) error {
	f.users--
	if f.gone && f.users == 0 {
		return f.f.Close()
	}
	return nil
}

// Drop says that nobody needs chunks below a position: whole files of them are
// removed, never the newest. After a crash the last of them may be back; what is
// there has no hole. It blocks. An error is final, as Run's is: one more removal
// behind one that may not last could leave a hole.
func (l *Log) Drop(below Pos) error {
	l.dropping.Lock()
	defer l.dropping.Unlock()
	// A file goes only when something in the next one is durable, and with it
	// that file's name: else the log could be gone, and its places given again.
	for len(l.files) > 1 && l.files[1].start <= below && l.files[1].start < l.durable {
		old := l.files[0]
		l.files = slices.Delete(l.files, 0, 1)
		old.gone = true
		old.users++
		if err := l.disk.Remove(fileName(old.start)); err != nil {
			return fmt.Errorf("hotlog: remove %s: %w", fileName(old.start), err)
		}
		// One at a time: a power-off may undo any removal that is not synced,
		// also the first of two, and that would look like a file lost.
		if err := l.disk.SyncDir(); err != nil {
			return fmt.Errorf("hotlog: sync the directory after the removal of %s: %w", fileName(old.start), err)
		}
		if err := l.release(old); err != nil {
			return fmt.Errorf("hotlog: close %s: %w", fileName(old.start), err)
		}
		l.m.Mark("hotlog.file-dropped")
	}
	return nil
}

// Size is how many bytes of log are on the disk.
func (l *Log) Size() int64 {
	return int64(l.durable - l.files[0].start)
}
