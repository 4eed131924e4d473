package crash

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Limits on a real directory and on the recording of a real program, both of which
// are kept in memory.
const (
	MaxBytes = 1 << 30   // of data in the directory, and again of data written
	MaxOps   = 1_000_000 // files in the directory, and again operations
)

// DefaultSectorSize is the number of bytes that a disk writes atomically, unless a
// recording says otherwise.
const DefaultSectorSize = 512

// CheckSectorSize returns an error unless the models support the size.
func CheckSectorSize(size int64) error {
	if size < 512 || size > 1<<20 || size&(size-1) != 0 {
		return fmt.Errorf("the sector size must be a power of two from 512 bytes to 1 MiB, not %d bytes", size)
	}
	return nil
}

// Compatibility selects the crash models of the release that saved a recording, under which its
// crash gives the same image as it did then. The zero value selects the current models.
type Compatibility struct {
	// OldRules leaves out the rules that were added after format 2 of saved files.
	OldRules bool
	// BeforeFormat4 leaves out those that were added after format 3.
	BeforeFormat4 bool
	// BeforeFormat5 leaves out writes that a kill cuts short, and new modification times with old content.
	BeforeFormat5 bool
	// BeforeFormat6 lets a ranged sync after a truncation persist the whole size of a write that it overlaps.
	BeforeFormat6 bool
	// BeforeFormat7 lets a kill end a write only between two sectors, if those are larger than 4 KiB.
	BeforeFormat7 bool
}

// Recording is the sequence of file operations and acknowledgements of one workload.
// Once complete it is safe for concurrent use.
type Recording struct {
	Ops        []Op
	SetupOps   int    // the first operations, which are durable before any crash
	SectorSize int64  // 0 means DefaultSectorSize
	Context    string // a sentence about an injected error or an earlier crash, or ""
	Compatibility
	// TimedOut means that the workload was killed, and did not end by itself.
	TimedOut bool
	// DroppedXattrs lists the extended attributes of imported files that images lack, each with one such file.
	DroppedXattrs map[string]Name

	// addedSyncs holds, by operation, the files to sync before it. It stands for a change to the
	// workload; see withFixes.
	addedSyncs map[int][]InodeID
	original   *Recording // that withOps made it from, or nil
	// endsInRewrite is isRewritten for the last operation of a saved recording, which lacks the later ones.
	endsInRewrite bool
	// savedCorrection is what findCorrection returned before the recording was saved.
	savedCorrection *correction
	doubtfulAcks    []doubtfulAck // see BackdateAcks
	heldAcks        []int         // ascending indexes; see AckTime.MayBeHeld
	replies         []int         // the points of the program's replies to its clients, ascending

	mu        sync.Mutex
	base      *State   // after the setup
	baseAcked []string // acknowledgements in the setup
	classes   []string // see classOf
}

// Len returns the number of operations that the workload made.
func (r *Recording) Len() int { return len(r.Ops) - r.SetupOps }

// ChangesFiles reports whether the workload did more than acknowledge.
func (r *Recording) ChangesFiles() bool {
	return slices.ContainsFunc(r.Ops[r.SetupOps:], func(o Op) bool { return o.Kind != OpAck })
}

// IsReal reports whether system calls were recorded, so that the permissions of the
// files are ones with which the program worked.
func (r *Recording) IsReal() bool {
	return slices.ContainsFunc(r.Ops, func(o Op) bool { return o.Call != "" })
}

func (r *Recording) sectorSize() int64 { return cmp.Or(r.SectorSize, DefaultSectorSize) }

// afterSetup returns a copy of the initial state, and the initial acknowledgements.
func (r *Recording) afterSetup() (*State, []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.base == nil {
		r.base = NewState()
		for i := range r.SetupOps {
			r.base.Execute(&r.Ops[i])
		}
	}
	if r.baseAcked == nil {
		r.baseAcked = []string{}
		for i := range r.SetupOps {
			if o := &r.Ops[i]; o.Kind == OpAck {
				r.baseAcked = append(r.baseAcked, string(o.Data))
			}
		}
	}
	return r.base.Clone(), slices.Clip(r.baseAcked)
}

// Initial returns the image before the workload's first operation.
func (r *Recording) Initial() Image { return r.Image(Crash{Model: Kill, Point: r.SetupOps}) }

// Final returns the image after the workload's last operation, with nothing lost.
func (r *Recording) Final() Image { return r.Image(Crash{Model: Kill, Point: len(r.Ops)}) }

// BeginsWith reports whether the recording starts with the calls of an older one.
// Call sites may have moved.
func (r *Recording) BeginsWith(old *Recording) bool {
	setup, workload := r.comparableOps()
	oldSetup, oldWorkload := old.comparableOps()
	return len(setup) == len(oldSetup) && r.sectorSize() == old.sectorSize() &&
		slices.EqualFunc(append(setup, workload[:min(len(workload), len(oldWorkload))]...), append(oldSetup, oldWorkload...), func(a, b Op) bool {
			return a.Kind == b.Kind && a.Inode == b.Inode && a.From == b.From && a.To == b.To && a.Offset == b.Offset &&
				a.Length == b.Length && a.Failed == b.Failed && a.Atomic == b.Atomic &&
				(old.OldRules || a.DataOnly == b.DataOnly) && bytes.Equal(a.Data, b.Data)
		})
}

// comparableOps leaves out the changes of times. Whether a copy needs one depends on the clock,
// and earlier releases recorded none.
func (r *Recording) comparableOps() (setup, workload []Op) {
	setsTime := func(o Op) bool { return o.Kind == OpSetTime }
	return slices.DeleteFunc(slices.Clone(r.Ops[:r.SetupOps]), setsTime), slices.DeleteFunc(slices.Clone(r.Ops[r.SetupOps:]), setsTime)
}

// variableWord matches numbers, hashes and the random parts of temporary names.
var variableWord = regexp.MustCompile(`[[:alnum:]]*([0-9]|[a-z][A-Z]|[A-Z][A-Z][a-z])[[:alnum:]]*|\b[a-f]{2}/`)

func generalize(text string) string {
	return strings.ReplaceAll(variableWord.ReplaceAllString(text, "#"), "#/", "#") // "3f/" and "fa/" are both parts of hashes
}

// classOf returns a string that is equal for operations that probably come from the
// same code: the call site, or else the system call and the pattern of the file name.
func (r *Recording) classOf(index int) string {
	if r.original != nil {
		return r.original.classOf(index)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.classes == nil {
		type key struct {
			kind OpKind
			call string
			path Name
		}
		known := map[key]string{}
		r.classes = make([]string, len(r.Ops))
		for i := max(0, r.SetupOps-1); i < len(r.Ops); i++ {
			o := &r.Ops[i]
			if r.classes[i] = o.Site; o.Site == "" {
				k := key{o.Kind, o.Call, o.Path}
				if known[k] == "" {
					known[k] = fmt.Sprint(o.Kind, " ", o.Call, " ", generalize(string(o.Path)))
				}
				r.classes[i] = known[k]
			}
		}
	}
	if index < 0 {
		return ""
	}
	return r.classes[index]
}

// Builder appends operations to a recording and keeps the state that they produce.
// Operations belong to the setup until EndSetup is called.
type Builder struct {
	*Recording
	State *State
	bytes int64 // of data added since the start or the end of the setup

	lostNames map[InodeID]string // how each file last lost a name; see Op.unlinked
}

// NewBuilder starts a recording with an empty directory.
func NewBuilder() *Builder { return &Builder{Recording: &Recording{}, State: NewState()} }

// Restart returns a builder for another workload on the same initial directory.
func (r *Recording) Restart() *Builder {
	state, _ := r.afterSetup()
	again := &Recording{Ops: r.Ops[:r.SetupOps:r.SetupOps], SectorSize: r.SectorSize, Context: r.Context}
	b := &Builder{Recording: again, State: state}
	b.EndSetup()
	return b
}

// Add applies and records an operation, and returns its inode. It keeps o.Data.
func (b *Builder) Add(o Op) InodeID {
	b.noteLostName(&o)
	b.State.Execute(&o)
	b.Ops, b.bytes = append(b.Ops, o), b.bytes+int64(len(o.Data))
	return o.Inode
}

// noteLostName sets o.unlinked, so that messages do not confuse its file with one that has the same path now.
func (b *Builder) noteLostName(o *Op) {
	if b.lostNames == nil {
		b.lostNames = map[InodeID]string{}
	}

	switch {
	case o.Kind == OpRemove && strings.HasPrefix(o.Call, "rename"): // the file lives on outside the directory
		delete(b.lostNames, o.Inode)
	case o.Kind == OpRemove:
		b.lostNames[o.Inode] = "removed"
	case o.changesNames():
		if replaced := b.State.Lookup(o.To); replaced != 0 {
			b.lostNames[replaced] = "replaced"
		}
	case b.lostNames[o.Inode] != "" && b.State.Inode(o.Inode).Links == 0:
		o.unlinked = b.lostNames[o.Inode]
	}
}

// restoreModTime sets the time of a copied file, if filling the copy has changed it. o names the file.
func (b *Builder) restoreModTime(o Op, modTime int64) {
	if b.State.Inode(o.Inode).ModTime != modTime {
		b.Add(Op{Kind: OpSetTime, Path: o.Path, Inode: o.Inode, Call: o.Call, Attributes: Attributes{ModTime: modTime}})
	}
}

// SetDirectoryTime says which modification time the operations from index first on have given a
// directory by changing an entry.
func (b *Builder) SetDirectoryTime(first int, changed Entry, modTime int64) {
	for i := first; i < len(b.Ops); i++ {
		o := &b.Ops[i]
		if o.From == changed {
			o.FromTime = modTime
		} else if o.To == changed {
			o.ToTime = modTime
		} else {
			continue
		}
		b.State.noteDirectoryTimes(o)
	}
}

// restoreRoot gives the top directory the attributes that no OpChmod sets.
func (b *Builder) restoreRoot(a Attributes) {
	if a.Xattrs != "" {
		b.Add(Op{Kind: OpSetXattrs, Path: ".", Inode: Root, Attributes: Attributes{Xattrs: a.Xattrs}})
	}
	b.restoreModTime(Op{Path: ".", Inode: Root}, a.ModTime)
}

// EndSetup declares all operations so far durable.
func (b *Builder) EndSetup() { b.SetupOps, b.base, b.bytes = len(b.Ops), b.State.Clone(), 0 }

// Join makes the operations from index first on a single step of the process.
func (b *Builder) Join(first int) {
	for i := first; i < len(b.Ops)-1; i++ {
		b.Ops[i].Joined = true
	}
}

// CheckLimits returns an error if adding more bytes would exceed MaxBytes, or if the
// operations exceed MaxOps.
func (b *Builder) CheckLimits(more int64) error {
	if b.bytes+more > MaxBytes {
		return fmt.Errorf("more than %d GiB of data, which is the limit", MaxBytes>>30)
	} else if b.Len() > MaxOps {
		return fmt.Errorf("more than %d million file operations, which is the limit", MaxOps/1_000_000)
	}
	return nil
}

// Snapshot returns a recording whose setup creates the files and acknowledgements of
// an image. Restart it to record the recovery from that image.
func Snapshot(img Image) *Recording {
	b, copies := NewBuilder(), map[InodeID]InodeID{}
	var copyDir func(from, to InodeID)
	copyDir = func(from, to InodeID) {
		for name, id := range img.State.List(from) {
			n, entry := img.State.Inode(id), Entry{to, name}
			if copies[id] != 0 {
				b.Add(Op{Kind: OpLink, Inode: copies[id], To: entry})
				continue
			}
			copies[id] = b.Add(Op{Kind: OpCreate, To: entry, Attributes: n.Attributes})
			if n.Mode.IsDir() {
				copyDir(id, copies[id])
			} else if n.Size > 0 {
				b.Add(Op{Kind: OpTruncate, Inode: copies[id], Offset: n.Size})
			}
			for offset := range img.State.chunksOf(id, 0) {
				data := make([]byte, chunkSize)
				b.Add(Op{Kind: OpWrite, Inode: copies[id], Offset: offset, Data: data[:img.State.Read(id, offset, data)]})
			}
			b.restoreModTime(Op{Inode: copies[id]}, n.ModTime)
		}
	}
	b.Add(Op{Kind: OpChmod, Inode: Root, Attributes: img.State.Inode(Root).Attributes})
	copyDir(Root, Root)
	b.restoreRoot(img.State.Inode(Root).Attributes)
	for _, note := range img.Acked {
		b.Add(Op{Kind: OpAck, Data: []byte(note)})
	}
	b.EndSetup()
	b.SectorSize = img.Recording.SectorSize
	b.Context = fmt.Sprintf("This is a second crash, during recovery from a first one after operation %d of the workload (model %s).",
		img.Point-img.Recording.SetupOps, img.Model)
	return b.Recording
}
