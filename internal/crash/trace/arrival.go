//go:build linux && (amd64 || arm64)

package trace

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"tornpage/internal/crash"
)

// arrival adds a file or tree from outside the tested directory to the recording: first its
// synced state with a sync, and then the changes that staging has logged since.
type arrival struct {
	*recorder
	call *call
	// unsynced holds the steps that add those changes. They run after the synced state of the whole tree is added.
	unsynced []func() error
	mapped   []string // paths of the files that a process may still have mapped
}

// arrive records that a rename or link has brought the file or tree at origin to a place.
func (r *recorder) arrive(c *call, p place, origin string) {
	first := len(r.Ops)
	a := &arrival{recorder: r, call: c}
	r.Call = "" // earlier calls made the content
	id, err := a.importStaged(p.path, origin, crash.Entry{})
	for i := 0; i < len(a.unsynced) && err == nil; i++ {
		err = a.unsynced[i]()
	}
	if err != nil {
		r.fail(fmt.Errorf("recording %s: %w", c.name, err))
		return
	}

	for i := first; i < len(r.Ops); i++ {
		r.Ops[i].Process = c.process
	}
	o := c.op(crash.OpLink, origin+" to "+r.label(p.path), id)
	o.To = p.entry
	r.Add(o)
	r.Join(first)

	for _, path := range a.mapped {
		r.watchArrived(c, r.find(path, path, 0))
	}
}

// importStaged adds the real file or tree at path under the entry to, which may be zero. origin is its former path.
func (a *arrival) importStaged(path, origin string, to crash.Entry) (crash.InodeID, error) {
	key, s, err := identify(path, unix.AT_SYMLINK_NOFOLLOW)
	if err != nil {
		return 0, &os.PathError{Op: "stat", Path: path, Err: err}
	}
	t := target{key: key, mode: s.Mode, path: path, handle: path}
	isDir := s.Mode&unix.S_IFMT == unix.S_IFDIR
	if id := a.Files[key]; to.Dir != 0 && a.State.Inode(id).Links > 0 && s.Nlink > 1 && !isDir {
		return a.Add(crash.Op{Kind: crash.OpLink, Path: crash.Name(origin), Inode: id, To: to}), nil
	}

	f := cmp.Or(a.staged[key], &stagedFile{})
	a.noteGaps(key, origin)
	a.unstage(key)
	delete(a.departed, key)
	if file := a.mappingOf(key); file != nil {
		a.mapped = append(a.mapped, path)
		file.Close()
		delete(a.mappedOutside, key.Inode)
	} else if a.untrackedMappings[key] {
		a.mapped = append(a.mapped, path)
	}

	current, _, err := a.readAttributes(t)
	if err != nil {
		return 0, err
	}
	attributes := current
	if f.log != nil {
		attributes = f.log.Ops[0].Attributes
	}
	o := crash.Op{Path: crash.Name(origin)}
	o.Inode = a.Add(crash.Op{Kind: crash.OpCreate, Path: o.Path, To: to, Attributes: attributes})
	a.Files[key] = o.Inode

	first := len(a.Ops)
	switch {
	case isDir:
		err = a.importEntries(f, path, origin, o.Inode, current.ModTime)
	case f.log != nil:
		a.replay(f.log.Ops[1:f.log.SetupOps], o)
	case t.isRegular():
		err = a.importContent(path, o)
	}
	if !isDir || f.attributesChanged { // otherwise a directory has the time of its entries
		a.setTime(o, attributes.ModTime)
	}
	// Advice must know of a real sync that came before the last changes.
	if call := a.lastSyncs[key]; len(a.Ops) > first || call != "" && f.log != nil {
		a.Add(crash.Op{Kind: crash.OpSync, Path: o.Path, Inode: o.Inode, Call: call})
	}
	for i := first; i < len(a.Ops); i++ {
		a.Ops[i].Durable = true
	}

	if f.log != nil {
		a.unsynced = append(a.unsynced, func() error { return a.importChanges(f, t, o) })
	}
	return o.Inode, cmp.Or(err, a.CheckLimits(0))
}

func (a *arrival) importEntries(f *stagedFile, path, origin string, dir crash.InodeID, modTime int64) error {
	entries, err := os.ReadDir(path)
	for i := 0; i < len(entries) && err == nil; i++ {
		name := entries[i].Name()
		importEntry := func() error {
			first, entry := len(a.Ops), crash.Entry{Dir: dir, Name: crash.Name(name)}
			_, err := a.importStaged(filepath.Join(path, name), filepath.Join(origin, name), entry)
			a.SetDirectoryTime(first, entry, modTime)
			return err
		}

		if existed, isChanged := f.changedNames[name]; isChanged && !existed {
			a.unsynced = append(a.unsynced, importEntry)
		} else {
			err = importEntry()
		}
	}
	return err
}

// importChanges adds the logged changes of a file, and then the data that its log lacks.
func (a *arrival) importChanges(f *stagedFile, t target, o crash.Op) error {
	a.replay(f.log.Ops[f.log.SetupOps:], o)

	if t.isRegular() {
		logged := len(a.Ops)
		if err := a.importContent(t.path, o); err != nil {
			return err
		} else if len(a.Ops) > logged && !f.isPartial {
			a.noteGap(o.Path, "unsynced stores to a mapping, of which only the result is known")
		}
	}

	info, err := t.stat()
	if err == nil {
		a.setTime(o, crash.ModTimeOf(info))
	}
	return err
}

// setTime gives the file that o names a modification time, unless it has that already.
func (a *arrival) setTime(o crash.Op, modTime int64) {
	if a.State.Inode(o.Inode).ModTime != modTime {
		o.Kind, o.ModTime = crash.OpSetTime, modTime
		a.Add(o)
	}
}

// replay adds the operations of a log as those of the file that o names.
func (a *arrival) replay(ops []crash.Op, o crash.Op) {
	for _, logged := range ops {
		logged.Inode, logged.Path = o.Inode, o.Path
		a.Add(logged)
	}
}

// importContent adds the operations that give the file that o names the content of a real one.
func (a *arrival) importContent(path string, o crash.Op) error {
	file, err := openForReading(path)
	if err != nil {
		return err
	}
	defer file.Close()

	first := len(a.Ops)
	a.reconcile(file, o, wholeFile)
	dropPresizing(a.Builder, first)
	return nil
}

// dropPresizing removes the truncation at an index, with which Reconcile has sized a file, if the
// writes after it extend the file anyway. The program never made it, so no report may blame it.
func dropPresizing(b *crash.Builder, first int) {
	if len(b.Ops) < first+2 || b.Ops[first].Kind != crash.OpTruncate {
		return
	}
	if last := b.Ops[len(b.Ops)-1]; last.Offset+int64(len(last.Data)) == b.Ops[first].Offset {
		b.Ops = slices.Delete(b.Ops, first, first+1)
	}
}

// noteGaps reports the unsynced changes of an arriving file that its log cannot reproduce.
func (a *arrival) noteGaps(key crash.FileKey, origin string) {
	f, name := a.staged[key], crash.Name(origin)
	switch {
	case a.endsUnsynced(cmp.Or(a.departed[key], a.Files[key])):
		a.noteGap(name, "unsynced changes from before it left the directory")
	case a.untrackedMappings[key]:
		a.noteGap(name, "a mapping whose stores could not be followed")
	case a.inDiskCache[key]:
		a.noteGap(name, "an overwrite that sync or syncfs can leave in the disk's cache on XFS")
	case f == nil:
	case !f.isLogging():
		a.noteGap(name, "changes that may be unsynced, and were unreadable or too large to keep")
	case f.lostName:
		a.noteGap(name, "an unsynced removal or rename of one of its entries")
	}
}

func (a *arrival) noteGap(origin crash.Name, what string) {
	const maxGaps = 3
	if len(a.stagingGaps) < maxGaps {
		a.stagingGaps = append(a.stagingGaps, fmt.Sprintf("%v entered the directory with %s, so some of its crash states "+
			"are missing; fsync it first, or prepare it inside $TORNPAGE_DIR", origin, what))
	}
}

// endsUnsynced reports whether the last recorded change of a file has no fsync after it. id may be 0.
func (r *recorder) endsUnsynced(id crash.InodeID) bool {
	if id == 0 {
		return false
	}
	for _, o := range slices.Backward(r.Ops[r.SetupOps:]) {
		isWholeSync := o.Kind == crash.OpSync && o.Length == 0 && !o.Failed && !o.DataOnly
		isAboutNames := o.From.Dir != 0 || o.To.Dir != 0
		switch {
		case isWholeSync && (o.Inode == id || o.Inode == 0):
			return false
		case o.From.Dir == id, o.To.Dir == id, o.Inode == id && !isAboutNames:
			return true
		}
	}
	return false
}

// watchArrived starts to record the stores to a file that was mapped before it entered the directory.
func (r *recorder) watchArrived(c *call, t target) {
	r.readOnly = true // so that mprotect looks for it

	var mappers []int
	for tid := range r.threads {
		if r.processOf(tid).pid != tid {
			continue
		}
		mapsFile := func(m mapping) bool { return m.inode == t.key.Inode && m.writable }
		if slices.ContainsFunc(sharedMappings(r.liveThread(tid), 0, math.MaxUint64), mapsFile) {
			mappers = append(mappers, tid)
		}
	}
	if len(mappers) == 0 || r.toChange(c, t) == nil {
		return
	}

	r.watch(c, t)
	for _, pid := range mappers {
		r.refreshViews(r.spaceOf(pid))
	}
}
