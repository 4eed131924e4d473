//go:build linux && (amd64 || arm64)

package vfs

import (
	"path"
	"slices"
	"strings"

	"tornpage/sim/simdisk"
)

// History records which call made each change of one disk since its last power failure. It outlasts
// the processes that use the disk, and does not affect them. The zero value is ready to use.
type History struct {
	changes     []*Change
	unsynced    map[syncTarget][]*Change
	syncedLater map[origin]bool // of the changes that a sync has covered
	answered    int             // how many of the changes a message has followed
}

// origin identifies the changes of one sort from one call. An open can both create
// and truncate a file, and a sync of the file says nothing about its name.
type origin struct {
	stack  string
	isName bool
}

func (c *Change) origin() origin { return origin{c.Stack, c.target.file == nil} }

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

	target         syncTarget
	offset, length int64              // of a write
	name           simdisk.NameChange // of a directory change
	number         uint64             // among the disk's directory changes
}

// Loss is a Change that a power failure has undone. In a file, it is any
// of the unsynced changes, because the disk does not say which of them it has kept.
type Loss struct {
	Change
	OvertakenBy string // the What of the next rename or removal that persisted, or ""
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
	fs.History.add(&Change{
		What: action + " of " + strings.Join(paths, " to "), Stack: fs.namesCaller, Sync: "fsync of the directory " + fs.pathOf(dir),
		target: dir.syncTarget(), name: stored, number: fs.disk.Device().DirPoint() + 1,
	})
}

func (h *History) add(c *Change) {
	if h.unsynced == nil {
		h.unsynced, h.syncedLater = map[syncTarget][]*Change{}, map[origin]bool{}
	}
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

func (h *History) endSync(covered []*Change, err error) {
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

// WasSynced reports whether the program has synced any change of this sort from the same call.
func (h *History) WasSynced(c *Change) bool { return h.syncedLater[c.origin()] }

// NoteMessage records that the program has sent a message. It does nothing for a nil History.
func (h *History) NoteMessage() {
	if h != nil {
		h.answered = len(h.changes)
	}
}

// LostData reports whether a power failure has changed a file.
func LostData(f simdisk.FileReport) bool { return f.Old+f.Between > 0 || f.Size != f.SizeBefore }

// TakeLosses returns what a power failure has undone, oldest first, and forgets all changes.
// It must be called before the disk changes again.
func (h *History) TakeLosses(d *simdisk.Disk, report simdisk.Report) (losses []Loss) {
	damaged := map[*simdisk.Inode]bool{}
	for _, f := range report.Files {
		damaged[d.Inode(f.Name)] = LostData(f)
	}
	undone := map[simdisk.NameChange]int{}
	for _, name := range report.Undone {
		undone[name]++
	}

	overtakenBy, nextNumber := "", d.DirPoint()+1
	for i, c := range slices.Backward(h.changes) {
		var lost bool
		switch {
		case c.target.file != nil:
			lost = c.State != Synced && damaged[c.target.file]
		case c.number >= nextNumber: // the call failed, or was interrupted before it took effect
		default:
			nextNumber, lost = c.number, undone[c.name] > 0
			undone[c.name]--
			if !lost && c.name.Kind != "create" {
				overtakenBy = c.What
			}
		}
		if lost {
			losses = append(losses, Loss{Change: *c, OvertakenBy: overtakenBy, Answered: i < h.answered})
		}
	}
	slices.Reverse(losses)

	h.changes, h.answered = nil, 0
	clear(h.unsynced)
	return losses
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
			_ = d.SyncNamesTo(cut, func(flat string) bool { return flat == c.name.Name })
		}
	}

	for _, flat := range d.List() {
		if changes := byFile[d.Inode(flat)]; len(changes) > 0 {
			file, _ := d.Open(flat, false) // the name exists
			persistData(file, changes)
			file.Close()
		}
	}
}

// CommitBefore persists the directory changes that precede all those which another run of the plan has lost.
func (h *History) CommitBefore(d *simdisk.Disk, lost []Loss) {
	cut := d.DirPoint()
	for _, c := range h.changes {
		isSame := func(l Loss) bool { return l.number == c.number && l.name == c.name }
		if c.target.file == nil && slices.ContainsFunc(lost, isSame) {
			cut = min(cut, c.number-1)
		}
	}
	d.CommitNames(cut)
}

func persistData(file *simdisk.File, changes []*Change) {
	for _, c := range changes {
		if c.State == SyncFailed { // its sectors count as clean until they are written again
			data := make([]byte, c.length)
			n, _ := file.ReadAt(data, c.offset)
			_, _ = file.WriteWithoutFaults(data[:n], c.offset)
		}
	}
	_ = file.Sync()
}
