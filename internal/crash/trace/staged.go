//go:build linux && (amd64 || arm64)

package trace

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
)

// Most files outside the tested directory never enter it, so their logs get a bounded effort.
const (
	maxStagedBytes = 128 << 20 // in all logs at one time
	maxCopiedBytes = 32 << 20  // of one file, summed over all the times that its log is started
	maxMappedFiles = 500       // each takes a descriptor
)

// staging tracks the unsynced changes to files outside the tested directory, because a rename or
// link may bring such a file in. An arrival then adds the changes to the recording.
type staging struct {
	staged      map[crash.FileKey]*stagedFile // a file without an entry is durable
	stagedBytes int64
	copiedBytes map[crash.FileKey]int64

	mappedOutside     map[uint64]*os.File    // by inode number, which is all that identifies a mapping's file
	untrackedMappings map[crash.FileKey]bool // mapped files that could not be added to mappedOutside

	inDiskCache map[crash.FileKey]bool          // files with an overwrite that only sync or syncfs has covered
	departed    map[crash.FileKey]crash.InodeID // files that have left the directory, and were not synced since
	lastSyncs   map[crash.FileKey]string        // the system call that last synced each file
	stagingGaps []string                        // for Result.BlindSpots
}

func newStaging() staging {
	return staging{
		staged:            map[crash.FileKey]*stagedFile{},
		copiedBytes:       map[crash.FileKey]int64{},
		mappedOutside:     map[uint64]*os.File{},
		untrackedMappings: map[crash.FileKey]bool{},
		inDiskCache:       map[crash.FileKey]bool{},
		departed:          map[crash.FileKey]crash.InodeID{},
		lastSyncs:         map[crash.FileKey]string{},
	}
}

// stagedFile is a file or directory outside the tested directory that may have unsynced changes.
type stagedFile struct {
	// log is a recording of this file alone. Its setup is the file as it was last synced. It is
	// nil if that state is unknown.
	log       *crash.Builder
	id        crash.InodeID // in log
	bytes     int64         // of data in log
	isPartial bool          // log lacks the later changes

	syncedSize        int64
	attributesChanged bool // so fdatasync is not enough

	changedNames map[string]bool // of a directory: true if the name existed at the last sync
	lostName     bool            // an entry was removed or replaced
}

func (f *stagedFile) isLogging() bool { return f.log != nil && !f.isPartial }

// hasOverwrite reports whether the log changes synced data in place. On XFS, sync and syncfs
// can leave such a write in the disk's cache.
func (f *stagedFile) hasOverwrite() bool {
	if f.log == nil {
		return f.syncedSize > 0
	}

	size, found := f.syncedSize, false
	for _, o := range f.log.Ops[f.log.SetupOps:] {
		switch o.Kind {
		case crash.OpTruncate:
			size, found = min(size, o.Offset), false
		case crash.OpWrite:
			found = found || o.Offset < size
		}
	}
	return found
}

// canEnter reports whether an outside file may be on the file system of the tested directory. Device
// numbers cannot tell, because those of files and directories differ on overlayfs.
func (r *recorder) canEnter(t target) bool {
	if t.key == r.stderrKey || t.key == r.acksKey {
		return false
	} else if t.key.Device == r.rootKey.Device {
		return true
	}
	var ours, theirs unix.Statfs_t
	return unix.Statfs(r.Dir, &ours) == nil && unix.Statfs(t.handle, &theirs) == nil && ours.Type == theirs.Type
}

// stage is called before an outside file changes. It returns nil if the file cannot enter the directory.
func (r *recorder) stage(t target) *stagedFile {
	if f := r.staged[t.key]; f != nil || t.mode == 0 || !r.canEnter(t) {
		return f
	}
	f := &stagedFile{log: crash.NewBuilder(), changedNames: map[string]bool{}}
	r.staged[t.key] = f

	attributes, size, err := r.readAttributes(t)
	if err != nil {
		f.log = nil
		return f
	}
	f.syncedSize = size
	f.id = f.log.Add(crash.Op{Kind: crash.OpCreate, Attributes: attributes})

	if t.isRegular() && size > 0 {
		r.copiedBytes[t.key] += size
		f.isPartial = r.copiedBytes[t.key] > maxCopiedBytes
		r.logContent(f, t.handle, "", wholeFile)
	}
	f.log.EndSetup()
	if f.isPartial {
		f.log = nil
	}
	return f
}

// unstage discards the log of a file.
func (r *recorder) unstage(key crash.FileKey) {
	if f := r.staged[key]; f != nil {
		r.stagedBytes -= f.bytes
		delete(r.staged, key)
	}
}

// reserve reports whether a log may grow by some bytes. If not, the log ends.
func (r *recorder) reserve(f *stagedFile, bytes int64) bool {
	if r.stagedBytes+bytes > maxStagedBytes || f.isLogging() && f.log.Len() > crash.MaxOps {
		f.isPartial = true
	}
	if f.isLogging() {
		r.stagedBytes, f.bytes = r.stagedBytes+bytes, f.bytes+bytes
	}
	return f.isLogging()
}

// logContent logs the size of a real file, and whatever differs within a range.
func (r *recorder) logContent(f *stagedFile, handle, call string, within crash.Range) {
	if !f.isLogging() {
		return
	}
	file, err := os.Open(handle)
	if err != nil {
		f.isPartial = true
		return
	}
	defer file.Close()

	info, err := file.Stat()
	if err == nil && r.reserve(f, max(0, min(within.End, info.Size())-within.Start)) {
		o := crash.Op{Inode: f.id, Call: call, Attributes: crash.Attributes{ModTime: crash.ModTimeOf(info)}}
		first := len(f.log.Ops)
		err = f.log.Reconcile(file, o, info.Size(), within)
		dropPresizing(f.log, first)
	}
	f.isPartial = f.isPartial || err != nil
}

// changeOutside is change for an outside file.
func (r *recorder) changeOutside(c *call, t target, within crash.Range) *action {
	r.publish(c, place{target: t})
	if t.id != 0 || !t.isRegular() || r.stage(t) == nil {
		return nil
	}
	f := r.staged[t.key]
	return &action{finish: func(int64) { r.logContent(f, t.handle, c.name, within) }}
}

// writeOutside logs a write to an outside file.
func (r *recorder) writeOutside(c *call, fd uint64, source offsetSource, t target) *action {
	if t.id != 0 || !t.isRegular() || !r.canEnter(t) {
		return nil
	}
	_, flags, _ := c.openFile(fd)
	isSynchronous := flags&unix.O_DSYNC != 0 || c.writeFlags()&(unix.RWF_DSYNC|unix.RWF_SYNC) != 0
	if isSynchronous && r.staged[t.key] == nil {
		return nil // the file stays durable
	}

	f := r.stage(t)
	return &action{concurrent: c.number == unix.SYS_SPLICE, finish: func(n int64) {
		if n <= 0 {
			return
		}
		// A sync may have discarded the log while a splice was waiting.
		if r.staged[t.key] != f {
			r.unstage(t.key)
			f = &stagedFile{changedNames: map[string]bool{}}
			r.staged[t.key] = f
		}
		sync, ok := r.logWrite(c, fd, source, f, n)
		f.isPartial = f.isPartial || !ok
		if isSynchronous {
			f.logSync(sync)
		}
	}}
}

// logWrite logs a write of n bytes, and returns the sync that follows it if it is synchronous.
func (r *recorder) logWrite(c *call, fd uint64, source offsetSource, f *stagedFile, n int64) (sync crash.Op, ok bool) {
	if n == unknown || !r.reserve(f, n) {
		return sync, false
	}
	file, err := os.Open(c.descriptor(fd))
	if err != nil {
		return sync, false
	}
	defer file.Close()

	offset, flags, ok := locate(c, fd, source, file, n)
	o := crash.Op{Kind: crash.OpWrite, Inode: f.id, Call: c.name, Offset: offset, Data: make([]byte, n)}
	if _, err := file.ReadAt(o.Data, offset); err != nil || !ok || offset+n > crash.MaxFileSize {
		return sync, false
	}
	o.ModTime = modificationTime(file).UnixNano()
	f.log.Add(o)
	return crash.Op{Call: c.name, Offset: offset, Length: n, DataOnly: flags&unix.O_SYNC != unix.O_SYNC}, true
}

// logSync logs a sync that may leave something unsynced.
func (f *stagedFile) logSync(o crash.Op) {
	if !f.isLogging() {
		f.log = nil // what the log lacks may now be durable
		return
	}
	o.Kind, o.Inode = crash.OpSync, f.id
	f.log.Add(o)
}

// syncOutside handles fsync and fdatasync of an outside file. No other call runs meanwhile.
func (r *recorder) syncOutside(c *call, t target) *action {
	r.noteOutsideSync(t)
	r.lastSyncs[t.key] = c.name
	if r.staged[t.key] == nil && r.departed[t.key] == 0 && r.Files[t.key] == 0 {
		return nil
	}
	return &action{finish: func(result int64) {
		if result != 0 {
			return
		}
		delete(r.departed, t.key)
		delete(r.Files, t.key)

		f := r.staged[t.key]
		if f == nil || c.number != unix.SYS_FDATASYNC || !f.attributesChanged {
			r.markDurable(t.key)
			return
		}
		if r.mappingOf(t.key) != nil {
			r.logContent(f, t.handle, "mmap", wholeFile)
		}
		clear(f.changedNames)
		f.lostName = false
		f.logSync(crash.Op{Call: c.name, DataOnly: true})
	}}
}

// markDurable discards a file's log. A mapped file gets a new one, because no call precedes its next store.
func (r *recorder) markDurable(key crash.FileKey) {
	r.unstage(key)
	if file := r.mappingOf(key); file != nil {
		r.stage(r.find(file.Name(), handleOf(file), 0))
	}
}

// mappingOf returns a reader of an outside file that a process may have mapped for writing, or nil.
func (r *recorder) mappingOf(key crash.FileKey) *os.File {
	if file := r.mappedOutside[key.Inode]; file != nil {
		if mapped, _, _ := identify(handleOf(file), 0); mapped == key {
			return file
		}
	}
	return nil
}

// mapOutside notes a shared mapping of an outside file that is writable, or could become so.
func (r *recorder) mapOutside(t target) {
	r.noteOutsideWrite(t)
	if !t.isRegular() || r.stage(t) == nil || r.mappingOf(t.key) != nil {
		return
	}

	if len(r.mappedOutside) < maxMappedFiles && r.mappedOutside[t.key.Inode] == nil {
		if file, err := os.Open(t.handle); err == nil {
			r.mappedOutside[t.key.Inode] = file
			return
		}
	}
	r.untrackedMappings[t.key] = true
	r.staged[t.key].log = nil
}

// msyncOutside logs the stores to a range of an outside file, and their sync.
func (r *recorder) msyncOutside(inode uint64, within crash.Range) {
	file := r.mappedOutside[inode]
	if file == nil {
		return
	}
	key, s, _ := identify(handleOf(file), 0)
	f := r.staged[key]
	switch {
	case f == nil:
	case within.Start == 0 && within.End >= s.Size && !f.attributesChanged:
		r.markDurable(key)
	default:
		r.logContent(f, handleOf(file), "mmap", within)
		f.logSync(crash.Op{Call: "msync", Offset: within.Start, Length: within.End - within.Start, DataOnly: true})
	}
}

func (r *recorder) parentOf(p place) target {
	parent := filepath.Dir(p.path)
	return r.find(parent, parent, 0)
}

// renamedOutside notes that a call may have changed a name in an outside directory. p is from before the call.
func (r *recorder) renamedOutside(p place) {
	if now, _, _ := identify(p.path, unix.AT_SYMLINK_NOFOLLOW); now == p.key {
		return
	}
	r.outsidePaths[p.path] = true

	f, name := r.stage(r.parentOf(p)), filepath.Base(p.path)
	if f == nil {
		return
	}

	existed := p.mode != 0
	if _, isChanged := f.changedNames[name]; !isChanged {
		f.changedNames[name] = existed
	}
	f.lostName = f.lostName || existed
}
