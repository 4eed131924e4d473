//go:build linux && (amd64 || arm64)

package trace

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
)

// target is a file that a call refers to.
type target struct {
	id     crash.InodeID // 0 outside the tested directory
	key    crash.FileKey
	mode   uint32
	path   string // its current name
	handle string // a path that leads to it during the call, even if it has no name
}

func (t target) isRegular() bool { return t.mode&unix.S_IFMT == unix.S_IFREG }

// byDescriptor returns the zero target for a socket, a pipe or an invalid descriptor.
func (r *recorder) byDescriptor(c *call, fd uint64) target {
	handle := c.descriptor(fd)
	path, err := os.Readlink(handle)
	if r.checkAccess(c, err); !strings.HasPrefix(path, "/") {
		return target{}
	}
	return r.find(path, handle, 0)
}

// find identifies a file. One with a known inode number is another file if it lies
// outside the directory and the known one has been deleted.
func (r *recorder) find(path, handle string, flags int) target {
	key, s, err := identify(handle, flags)
	if err != nil {
		return target{}
	}
	t := target{key: key, mode: s.Mode, path: path, handle: handle}
	if _, inside := crash.Inside(r.Dir, path); inside || r.State.Inode(r.Files[key]).Links > 0 {
		t.id = r.Files[key]
	}
	return t
}

// toChange prepares a call that changes the content of a file, and returns a reader
// of that file. It returns nil if the call need not be recorded.
func (r *recorder) toChange(c *call, t target) *os.File {
	if !t.isRegular() {
		return nil
	} else if t.id == 0 {
		r.protect(c, t.path)
		return nil
	}
	r.prepare(c)
	if r.readers[t.id] == nil {
		const maxReaders = 200
		if len(r.readers) >= maxReaders && r.splices == 0 {
			for id, f := range r.readers {
				f.Close()
				delete(r.readers, id)
			}
		}
		f, err := openForReading(t.handle)
		if err != nil {
			if !errors.Is(err, fs.ErrNotExist) && !c.isExiting() {
				r.fail(fmt.Errorf("cannot read %v: %w", crash.Name(r.label(t.path)), err))
			}
			return nil
		}
		r.readers[t.id] = f
	}
	return r.readers[t.id]
}

// reconcile records the size of a real file, and whatever differs within a range.
func (r *recorder) reconcile(f *os.File, o crash.Op, within crash.Range) {
	info, err := f.Stat()
	if err == nil {
		o.ModTime = crash.ModTimeOf(info)
		err = r.Reconcile(f, o, info.Size(), within)
	}
	if err != nil {
		r.fail(fmt.Errorf("recording %s: %w", o.Call, err))
	}
}

var wholeFile = crash.Range{End: crash.MaxFileSize}

// offsetSource says where a write call takes its offset from.
type offsetSource int

const (
	atPosition offsetSource = iota // of the open file
	atArgument                     // argument 3, unless it is -1
	atPointer                      // what argument 3 points to, unless it is NULL
)

// writes returns the handler of a call that writes to the descriptor in an argument.
// The data is read back from the file, because a program may change its buffer during
// the call.
func writes(descriptorArg int, source offsetSource) handler {
	return func(r *recorder, c *call) *action {
		fd := c.args[descriptorArg]
		t := r.byDescriptor(c, fd)
		received := r.copyFrom(c)
		if t.key == r.acksKey {
			r.describe(c)
			r.current(c)
			return &action{concurrent: c.number == unix.SYS_SPLICE, finish: func(n int64) {
				if received != nil {
					received(n)
				}
				r.printed(c, fd, source, n)
			}}
		}
		f := r.toChange(c, t)
		if f == nil {
			r.send(c, fd, t)
			if fd != 2 {
				r.noteOutsideWrite(t)
			}
			return r.writeOutside(c, fd, source, t)
		}
		o := c.op(crash.OpWrite, r.label(t.path), t.id)
		if r.Injector.Fails(r.Builder, o) {
			return &action{errno: r.Injector.Errno}
		}
		if restore := r.shorten(c, o); restore != nil {
			o.Failed = true
			return &action{finish: func(n int64) {
				restore()
				r.wrote(c, fd, source, f, o, n)
			}}
		}
		if c.number != unix.SYS_SPLICE {
			return &action{finish: func(n int64) { r.wrote(c, fd, source, f, o, n) }}
		}
		r.splices++ // it may wait for a process that needs to make another call first
		return &action{concurrent: true, finish: func(n int64) { r.splices--; r.wrote(c, fd, source, f, o, n) }}
	}
}

// writeFlags returns the RWF_ flags of a write.
func (c *call) writeFlags() uint64 {
	if c.number == unix.SYS_PWRITEV2 {
		return c.args[5]
	}
	return 0
}

// locate returns where a call has written n bytes, and the flags of open that applied to it.
func locate(c *call, fd uint64, source offsetSource, f *os.File, n int64) (offset int64, flags int, ok bool) {
	position, flags, ok := c.openFile(fd)
	callFlags := c.writeFlags()
	switch offset = position - n; {
	case flags&unix.O_APPEND != 0 && callFlags&unix.RWF_NOAPPEND == 0 || callFlags&unix.RWF_APPEND != 0:
		size, _ := f.Seek(0, io.SeekEnd)
		offset = size - n
	case source == atArgument && int64(c.args[3]) >= 0:
		offset = int64(c.args[3])
	case source == atPointer && c.args[3] != 0:
		offset = int64(c.word(c.args[3])) - n
	}
	if callFlags&unix.RWF_DSYNC != 0 {
		flags |= unix.O_DSYNC
	}
	if callFlags&unix.RWF_SYNC != 0 {
		flags |= unix.O_SYNC
	}
	return offset, flags, ok && offset >= 0
}

func (r *recorder) wrote(c *call, fd uint64, source offsetSource, f *os.File, o crash.Op, n int64) {
	if n <= 0 {
		return
	}
	offset, flags, ok := locate(c, fd, source, f, n)
	if n == unknown || !ok {
		r.reconcile(f, o, wholeFile)
		return
	}
	if err := r.CheckLimits(n); err != nil {
		r.fail(fmt.Errorf("the workload wrote %w; use a shorter one", err))
		return
	} else if offset+n > crash.MaxFileSize {
		r.reconcile(f, o, crash.Range{}) // reports the limit
		return
	}
	o.Offset, o.Data = offset, make([]byte, n)
	if _, err := f.ReadAt(o.Data, offset); err != nil {
		r.fail(fmt.Errorf("cannot read back the %v: %w", &o, err))
	}
	if info, err := f.Stat(); err == nil {
		o.ModTime = crash.ModTimeOf(info)
	}
	o.Direct, o.Atomic = flags&unix.O_DIRECT != 0, c.writeFlags()&unix.RWF_ATOMIC != 0
	r.Add(o)
	if flags&unix.O_DSYNC == 0 { // O_SYNC includes this bit
		return
	}
	o.Kind, o.Data, o.Length, o.Direct, o.Atomic, o.Failed = crash.OpSync, nil, n, false, false, false
	o.DataOnly = flags&unix.O_SYNC != unix.O_SYNC
	if r.Injector.Fails(r.Builder, o) {
		_ = setResult(c.tid, r.Injector.Errno)
		r.spreadSyncError(c, fd)
	} else if !r.reportSyncError(c, fd, o) {
		r.Add(o)
	}
}

// printed records the lines that a write to the file of acknowledgements completes.
func (r *recorder) printed(c *call, fd uint64, source offsetSource, n int64) {
	if n <= 0 || n == unknown {
		return
	} else if err := r.CheckLimits(int64(len(r.acksLine)) + n); err != nil {
		r.fail(fmt.Errorf("the workload printed and wrote %w; use a shorter one", err))
	} else if offset, _, ok := locate(c, fd, source, r.acks, n); ok {
		text := make([]byte, n)
		k, _ := r.acks.ReadAt(text, offset)
		r.acknowledge(c, text[:k])
	}
}

func (r *recorder) acknowledge(c *call, text []byte) {
	first, p := len(r.Ops), r.describePrinting(c, text)
	for {
		part, rest, complete := bytes.Cut(text, []byte("\n"))
		r.noteLinePart(c, part, complete)
		if r.acksLine, text = append(r.acksLine, part...), rest; !complete || r.Len() > crash.MaxOps {
			break
		}
		if r.DecodeAck != nil {
			r.acksLine = []byte(r.DecodeAck(string(r.acksLine)))
		}
		r.notePrinted(c, r.acksLine, p)
		r.Add(crash.Op{Kind: crash.OpAck, Data: r.acksLine, Process: c.process, Stack: c.stack})
		r.acksLine = nil
	}
	r.Join(first)
}

// change records a call by comparing a range of the file afterwards.
func (r *recorder) change(c *call, t target, within crash.Range) *action {
	f := r.toChange(c, t)
	if f == nil {
		return r.changeOutside(c, t, within)
	}
	o := c.op(crash.OpWrite, r.label(t.path), t.id)
	if c.number == unix.SYS_FALLOCATE && r.Injector.Fails(r.Builder, o) {
		return &action{errno: r.Injector.Errno}
	}
	return &action{finish: func(result int64) {
		first := len(r.Ops)
		r.reconcile(f, o, within)

		// A truncation to the same size changes nothing but the time, as ": > stamp" does.
		if len(r.Ops) == first && result >= 0 {
			o.Kind, o.ModTime = crash.OpSetTime, modificationTime(f).UnixNano()
			r.Add(o)
		}
		r.Join(first)
	}}
}

func (r *recorder) ftruncate(c *call) *action {
	return r.change(c, r.byDescriptor(c, c.args[0]), crash.Range{})
}

func (r *recorder) truncate(c *call) *action {
	return r.change(c, r.place(c, cwd, c.args[0], true).target, crash.Range{})
}

func (r *recorder) fallocate(c *call) *action {
	t, mode := r.byDescriptor(c, c.args[0]), uint32(c.args[1])
	if t.id != 0 && mode&(unix.FALLOC_FL_COLLAPSE_RANGE|unix.FALLOC_FL_INSERT_RANGE) != 0 {
		return r.refuse(c, "calls fallocate with FALLOC_FL_COLLAPSE_RANGE or FALLOC_FL_INSERT_RANGE on %v, which cannot be recorded", crash.Name(r.label(t.path)))
	}
	var zeroed crash.Range
	if start := min(c.args[2], crash.MaxFileSize); mode&^unix.FALLOC_FL_KEEP_SIZE != 0 {
		end := start + min(c.args[3], crash.MaxFileSize) + crash.DefaultSectorSize - 1
		zeroed = crash.Range{Start: int64(start), End: int64(end - end%crash.DefaultSectorSize)}
	}
	return r.change(c, t, zeroed)
}

// sync records syncs when their call returns. Other calls run meanwhile, as they would
// without the recorder, and are not covered.
func (r *recorder) sync(c *call, ops ...crash.Op) *action {
	r.prepare(c)
	for i := range ops {
		ops[i].Site, ops[i].Process, ops[i].Stack = c.site, c.process, c.stack
		ops[i].DataOnly = c.number == unix.SYS_FDATASYNC || c.number == unix.SYS_MSYNC
	}

	hasDescriptor := c.number == unix.SYS_FSYNC || c.number == unix.SYS_FDATASYNC
	if ops[0].Inode != 0 && r.Injector.Fails(r.Builder, ops[0]) {
		if hasDescriptor {
			r.spreadSyncError(c, c.args[0])
		}
		return &action{errno: r.Injector.Errno}
	}

	began := len(r.Ops)
	return &action{concurrent: true, finish: func(result int64) {
		// Linux looks for an error at the end of the call, so one from a concurrent sync counts.
		if result == 0 && hasDescriptor && r.reportSyncError(c, c.args[0], ops[0]) {
			return
		}
		for _, o := range ops {
			if o.Overlap = len(r.Ops) - began; result == 0 {
				r.Add(o)
			}
		}
	}}
}

func (r *recorder) fsync(c *call) *action {
	t := r.byDescriptor(c, c.args[0])
	if t.isRegular() && r.canEnter(t) {
		clear(r.inDiskCache)
	}
	if t.id == 0 {
		return r.syncOutside(c, t)
	}
	return r.sync(c, c.op(crash.OpSync, cmp.Or(r.label(t.path), "."), t.id))
}

// syncFileRange records sync_file_range. No other call runs meanwhile, so it covers exactly the
// writes before it.
func (r *recorder) syncFileRange(c *call) *action {
	t, flags := r.byDescriptor(c, c.args[0]), c.args[3]
	if t.id == 0 || !t.isRegular() || c.args[1] >= crash.MaxFileSize {
		return nil
	}
	r.prepare(c)
	o := c.op(crash.OpWriteback, r.label(t.path), t.id)
	o.Offset, o.Length = int64(c.args[1]), int64(min(c.args[2], crash.MaxFileSize))
	o.Starts = flags&unix.SYNC_FILE_RANGE_WRITE != 0
	o.Waits = flags&unix.SYNC_FILE_RANGE_WAIT_AFTER != 0 || !o.Starts && flags&unix.SYNC_FILE_RANGE_WAIT_BEFORE != 0
	return &action{finish: func(result int64) {
		waits := flags&^unix.SYNC_FILE_RANGE_WRITE != 0
		if result == 0 && waits && r.reportSyncError(c, c.args[0], o) {
			return
		}
		if result == 0 && (o.Starts || o.Waits) {
			r.Add(o)
		}
	}}
}

func (r *recorder) syncAll(c *call) *action {
	for _, key := range slices.Collect(maps.Keys(r.staged)) {
		if r.staged[key].hasOverwrite() {
			r.inDiskCache[key] = true
		}
		r.markDurable(key)
	}
	return r.sync(c, c.op(crash.OpSync, "all files", 0))
}

func (r *recorder) syncfs(c *call) *action {
	if r.byDescriptor(c, c.args[0]).key.Device != r.rootKey.Device {
		return nil
	}
	return r.syncAll(c)
}
