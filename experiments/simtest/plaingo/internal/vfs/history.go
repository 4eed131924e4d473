//go:build linux && (amd64 || arm64)

package vfs

import (
	"path"
	"slices"
	"strings"
	"syscall"

	"tornpage/sim/simdisk"
)

// History records which call made each change of one disk since its last power failure. It outlasts
// the processes that use the disk. The zero value is ready to use, and does not affect them.
type History struct {
	// IsSynced, if set, selects by their stacks the calls after which the disk acts as if a sync followed.
	IsSynced func(stack string) bool
	// IsAtomic, if set, selects by their stacks the calls that SettleOverwrites applies to.
	IsAtomic func(stack string) bool
	// Overwrites are the calls that have truncated a file, and refilled and closed it before the next message.
	Overwrites []Change
	// OnChange, if set, is called before a process writes data to a range of a file, or with nil data before it erases one.
	OnChange func(process string, c *Change, r Range, data []byte)

	disk        *simdisk.Disk
	overwrites  map[*simdisk.Inode]*overwrite // the latest of each file
	changes     []*Change
	unsynced    map[syncTarget][]*Change
	syncedLater map[origin]bool // of the changes that a sync has covered
	messages    int             // that the program has sent
}

// origin identifies the changes from one call that need one sync. A call may write several
// files, and an open can both create and truncate one.
type origin struct{ stack, sync string }

func (c *Change) origin() origin { return origin{c.Stack, c.Sync} }

// syncTarget is the file or directory whose sync makes a change durable.
type syncTarget struct {
	file      *simdisk.Inode
	directory string // its ID, because built-in directories get a new inode at each mount
}

func (n *node) syncTarget() syncTarget {
	if n.isDir() {
		return syncTarget{directory: n.Target}
	}
	return syncTarget{file: n.Inode}
}

// SyncState says how far the sync of a Change has come.
type SyncState int

// The states of a sync.
const (
	NotSynced SyncState = iota
	SyncBegun
	SyncFailed
	Synced
)

// Change is a change of a file's data or of a directory.
type Change struct {
	What  string // such as "rename of /data/a to /data/b"
	Stack string // as the program reported it; for a store to a mapping, that of the mmap
	Sync  string // the call that makes it durable, such as "fsync of /data/a"
	State SyncState

	IsName, IsLost                  bool // it changes a directory; a power failure may have undone it
	SavedOnExt4, SavedBeforeMessage bool // there, a sync would have saved it: by now, and even before the next message

	Messages       int            // that precede it
	renamed        *simdisk.Inode // by a rename
	target         syncTarget
	offset, length int64              // of a write
	name           simdisk.NameChange // of a directory change
	number         uint64             // among the disk's directory changes
}

// Loss is a Change that a power failure has undone. In a file, it is any
// of the unsynced changes, because the disk does not say which of them it has kept.
type Loss struct {
	Change
	OvertakenBy string // the What of a later rename or removal that persisted and may rely on it, or ""
	IsRenamed   bool   // that is the rename of the changed file
	Answered    bool   // the program has sent a message since
}

// SharesBlock reports whether two changes touch one block of a file. A sync of either then persists part of the other.
func (c *Change) SharesBlock(other *Change) bool {
	const block = 4096
	startsBeforeEnd := func(a, b *Change) bool { return a.offset/block*block < b.offset+b.length }
	return c.target.file != nil && c.target.file == other.target.file && startsBeforeEnd(c, other) && startsBeforeEnd(other, c)
}

const mappedStore = "store to a mapping of"

// recordData notes a change of a file's contents or size that is about to be made.
func (fs *FS) recordData(n *node, action, stack string, offset, length int64) {
	if fs.History == nil {
		return
	}

	name, call := fs.pathOf(n), "fsync of "
	if action == mappedStore {
		call = "msync of "
	}
	fs.History.add(&Change{
		What: action + " " + name, Stack: stack, Sync: call + name, target: n.syncTarget(), offset: offset, length: length,
	})
}

// recordName notes a directory change that is about to be made. The caller holds fs.names.
func (fs *FS) recordName(stored simdisk.NameChange, action string, entries ...entry) {
	if fs.History == nil {
		return
	}

	var paths []string
	for _, e := range entries {
		paths = append(paths, path.Join(fs.pathOf(e.dir), e.name))
	}
	dir := entries[len(entries)-1].dir
	c := &Change{
		What: action + " of " + strings.Join(paths, " to "), Stack: fs.namesCaller, Sync: "fsync of the directory " + fs.pathOf(dir),
		target: dir.syncTarget(), IsName: true, name: stored, number: fs.disk.Device().DirPoint() + 1,
	}
	if stored.Kind == "rename" {
		c.renamed = entries[0].Inode
		delete(fs.History.overwrites, c.renamed) // it was a temporary file
	}
	fs.History.add(c)

	if replaced := entries[len(entries)-1].node; replaced != nil && replaced.links == 1 {
		fs.observe(replaced, 0, largestFile, nil)
	} else {
		fs.observe(dir, 0, 0, nil)
	}
}

// Range is a part of a file.
type Range struct {
	File       *simdisk.Inode
	Start, End int64
}

// Overlaps reports whether two ranges share a byte.
func (r Range) Overlaps(other Range) bool {
	return r.File == other.File && r.Start < other.End && other.Start < r.End
}

// observe passes the change that has just been recorded to History.OnChange.
func (fs *FS) observe(n *node, start, end int64, data []byte) {
	if h := fs.History; h != nil && h.OnChange != nil {
		h.OnChange(fs.m.Name(), h.changes[len(h.changes)-1], Range{n.Inode, start, end}, data)
	}
}

func (h *History) add(c *Change) {
	if h.unsynced == nil {
		h.unsynced, h.syncedLater = map[syncTarget][]*Change{}, map[origin]bool{}
	}
	h.addSync()
	c.Messages = h.messages
	h.changes = append(h.changes, c)
	h.unsynced[c.target] = append(h.unsynced[c.target], c)
}

// beginSync returns the changes that a sync covers. A nil History has none.
func (h *History) beginSync(n *node) []*Change {
	if h == nil || h.unsynced == nil {
		return nil
	}

	// No later sync writes the data that a failed one has dropped.
	isSettled := func(c *Change) bool { return c.State == Synced || c.State == SyncFailed && !n.isDir() }
	covered := slices.DeleteFunc(h.unsynced[n.syncTarget()], isSettled)
	h.unsynced[n.syncTarget()] = covered
	for _, c := range covered {
		c.State = SyncBegun
	}
	return slices.Clone(covered)
}

func (h *History) endSync(covered []*Change, ext4Commit uint64, err error) {
	if h != nil && err == nil {
		for _, c := range h.changes {
			if c.IsName && c.number <= ext4Commit && !c.SavedOnExt4 {
				c.SavedOnExt4, c.SavedBeforeMessage = true, c.Messages == h.messages
			}
		}
	}

	for _, c := range covered {
		switch {
		case c.State != SyncBegun: // a concurrent sync has ended first
		case err != nil:
			c.State = SyncFailed
		default:
			c.State, h.syncedLater[c.origin()] = Synced, true
		}
	}
}

// WasSynced reports whether the program has synced any change of this file or directory from the same call.
func (h *History) WasSynced(c *Change) bool { return h.syncedLater[c.origin()] }

// NoteMessage records that the program has sent a message. It does nothing for a nil History.
func (h *History) NoteMessage() {
	if h != nil {
		h.addSync()
		h.messages++
	}
}

// addSync carries out IsSynced just before the program's next step. A power failure can still precede it, as it can a real sync.
func (h *History) addSync() {
	if h.IsSynced != nil {
		h.Persist(h.disk, h.IsSynced)
	}
}

// TakeLosses returns what a power failure has undone, oldest first, and forgets all changes.
// It must be called before the disk changes again.
func (h *History) TakeLosses(d *simdisk.Disk, report simdisk.Report) (losses []Loss) {
	damaged := map[*simdisk.Inode]bool{}
	for _, f := range report.Files {
		damaged[d.Inode(f.Name)] = f.Old+f.Between > 0 || f.Size != f.SizeBefore
	}
	undone := map[simdisk.NameChange]int{}
	for _, name := range report.Undone {
		undone[name]++
	}

	var persisted []*Change // renames and removals, the latest first
	nextNumber := d.DirPoint() + 1
	for _, c := range slices.Backward(h.changes) {
		var lost bool
		switch {
		case c.target.file != nil:
			lost = c.State != Synced && damaged[c.target.file]
		case c.number >= nextNumber: // the call failed, or was interrupted before it took effect
		default:
			nextNumber, lost = c.number, undone[c.name] > 0
			undone[c.name]--
			if !lost && c.name.Kind != "create" {
				persisted = append(persisted, c)
			}
		}
		if lost {
			losses = append(losses, h.lossOf(c, persisted))
			c.IsLost = true
		}
	}
	slices.Reverse(losses)

	h.changes = nil
	clear(h.unsynced)
	return losses
}

// lossOf finds what first relied on a lost change. That is not a later change from the same call, or one after
// a message: a sync before either of those would come too late. The rename of the changed file always counts.
func (h *History) lossOf(c *Change, persisted []*Change) Loss {
	l := Loss{Change: *c, Answered: c.Messages < h.messages}
	for _, later := range persisted {
		if !c.IsName && later.renamed == c.target.file {
			l.OvertakenBy, l.IsRenamed = later.What, true
		} else if !l.IsRenamed && later.Stack != c.Stack && later.Messages == c.Messages {
			l.OvertakenBy = later.What
		}
	}
	return l
}

// Persist syncs the changes whose stack is selected, and takes no simulated time. Just before a power
// failure, that has the effect of an added sync, but leaves the schedule up to there as it was.
// A disk whose syncs fail at that moment loses the changes all the same.
func (h *History) Persist(d *simdisk.Disk, selected func(stack string) bool) {
	byFile := map[*simdisk.Inode][]*Change{}
	for _, c := range h.changes {
		switch {
		case c.State == Synced || !selected(c.Stack):
		case c.target.file != nil:
			byFile[c.target.file] = append(byFile[c.target.file], c)
		default:
			cut := min(c.number, d.DirPoint()) // a call that failed or was interrupted has taken no number
			if d.SyncNamesTo(cut, func(flat string) bool { return flat == c.name.Name }) == nil && cut == c.number {
				c.State = Synced
			}
		}
	}

	for _, flat := range d.List() {
		if changes := byFile[d.Inode(flat)]; len(changes) > 0 {
			withFile(d, flat, func(file *simdisk.File) { persistData(file, changes) })
		}
	}
}

// withFile gives access to a file that takes no simulated time, unless the name is gone.
func withFile(d *simdisk.Disk, flat string, use func(*simdisk.File)) {
	if file, err := d.Open(flat, false); err == nil {
		use(file)
		file.Close()
	}
}

func persistData(file *simdisk.File, changes []*Change) {
	for _, c := range changes {
		if c.State == SyncFailed { // its sectors count as clean until they are written again
			data := make([]byte, c.length)
			n, _ := file.ReadAt(data, c.offset)
			_, _ = file.WriteWithoutFaults(data[:n], c.offset)
		}
		c.State = Synced
	}
	_ = file.Sync()
}

// overwrite is an open with O_TRUNC.
type overwrite struct {
	Change          // its length is the former size
	old      []byte // the former contents; read only if IsAtomic selects the call
	isClosed bool   // with new contents
}

func (fs *FS) beginOverwrite(e entry, flags int64) {
	if h := fs.History; h != nil && flags&syscall.O_TRUNC != 0 {
		o := &overwrite{Change: Change{Stack: fs.namesCaller, Messages: h.messages, length: e.size()}}
		if h.IsAtomic != nil && h.IsAtomic(o.Stack) {
			o.old = make([]byte, o.length)
			withFile(h.disk, e.flatName(), func(f *simdisk.File) { _, _ = f.ReadAt(o.old, 0) })
		}
		h.overwrites[e.Inode] = o
	}
}

func (h *History) endOverwrite(n *node) {
	if h != nil && h.overwrites[n.Inode] != nil && n.size() > 0 {
		o := h.overwrites[n.Inode]
		if o.isClosed = true; o.length > 0 && o.Messages == h.messages { // a log that is reused stays open for longer
			h.Overwrites = append(h.Overwrites, o.Change)
		}
	}
}

// SettleOverwrites leaves the files of the selected calls as the synced rename of a temporary file would have: durable,
// and with their old contents unless the new ones are complete. It must be called before each process starts.
func (h *History) SettleOverwrites(d *simdisk.Disk) {
	for _, flat := range d.List() {
		o := h.overwrites[d.Inode(flat)]
		if o == nil || o.old == nil {
			continue
		}

		withFile(d, flat, func(f *simdisk.File) {
			if !o.isClosed {
				_, _ = f.Truncate(0)
				_, _ = f.WriteWithoutFaults(o.old, 0)
			}
			_ = f.Sync()
		})
		if !o.isClosed && o.length == 0 {
			_ = d.Remove(flat)
		}
		_ = d.SyncNamesTo(d.DirPoint(), func(name string) bool { return name == flat })
	}
	h.disk, h.overwrites = d, map[*simdisk.Inode]*overwrite{}
}
