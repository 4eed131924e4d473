package crash

import (
	"encoding/hex"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// OpKind is the type of a recorded operation.
type OpKind string

const (
	OpCreate   OpKind = "create" // of a file, directory or symbolic link; without To it has no name yet
	OpLink     OpKind = "link"
	OpRemove   OpKind = "remove"
	OpRename   OpKind = "rename"
	OpChmod    OpKind = "chmod" // sets Mode and Owner
	OpWrite    OpKind = "write"
	OpTruncate OpKind = "truncate"
	OpSync     OpKind = "sync" // of all files if Inode is 0
	OpAck      OpKind = "ack"

	OpSetTime   OpKind = "utimes" // sets ModTime
	OpSetXattrs OpKind = "xattrs" // replaces Xattrs

	// OpWriteback is sync_file_range. It sends data to the disk, but flushes no cache.
	OpWriteback OpKind = "writeback"
)

// Op is a recorded operation. It is immutable once added to a recording.
type Op struct {
	Kind  OpKind  `json:"op"`
	Path  Name    `json:"path,omitzero"` // for messages; "OLD to NEW" for a rename or link
	Inode InodeID `json:"inode,omitzero"`
	From  Entry   `json:"from,omitzero"` // the entry that it removes
	To    Entry   `json:"to,omitzero"`   // the entry that it adds or replaces
	Attributes
	Exchanged InodeID `json:"exchanged,omitzero"` // of a rename: the inode that moves from To to From

	// FromTime and ToTime are the modification times that the operation gave the directories of
	// From and To. If one is 0, ModTime stands for it.
	FromTime int64 `json:"from_mtime,omitzero"`
	ToTime   int64 `json:"to_mtime,omitzero"`

	Offset int64  `json:"offset,omitzero"` // of a write or ranged sync; the new size of a truncate
	Length int64  `json:"length,omitzero"` // of a ranged sync
	Data   []byte `json:"data,omitempty"`  // of a write; the text of an ack

	// Overlap is the number of preceding operations that ran while a sync was in
	// progress. The sync does not cover them.
	Overlap int `json:"overlap,omitzero"`
	// Failed marks a sync that returned an error, or a write that stored only Data and not all
	// that the program had asked for.
	Failed bool `json:"failed,omitzero"`
	// DataOnly marks a sync that skips metadata which is not needed to read the data, as
	// fdatasync, O_DSYNC and msync do.
	DataOnly bool `json:"data_only,omitzero"`
	// Direct marks a write with O_DIRECT, which reaches the disk's cache before it returns.
	Direct bool `json:"direct,omitzero"`
	// Atomic marks a write with RWF_ATOMIC that the kernel accepted. A crash keeps all of it or none.
	Atomic bool `json:"atomic,omitzero"`
	// Starts and Waits say what a writeback does: it starts writing the dirty data in its
	// range, and then waits for all that has been started there.
	Starts bool `json:"starts,omitzero"`
	Waits  bool `json:"waits,omitzero"`
	// Durable marks an operation that rebuilds the synced state of a file from outside the directory. It
	// persisted before the file arrived, so no crash loses it, and it persists nothing else.
	Durable bool `json:"durable,omitzero"`
	// Joined means that the process cannot stop between this operation and the next.
	Joined bool `json:"joined,omitzero"`

	Call string `json:"call,omitzero"` // the system call, if a real program was traced
	Site string `json:"site"`          // source lines, if known

	Process string `json:"process,omitzero"` // name and number of the traced process
	Stack   string `json:"stack,omitzero"`   // of a traced program with symbols: one frame per line, innermost first

	firstTruncatesTo int64 // of a truncation that a model made up, if not 0
	ifStillThere     bool  // of a removal or rename that a model made up: it does nothing unless From is a name of Inode
	unlessNamed      Entry // of such a rename: it also does nothing if this is a name of Inode

	unlinked string // "replaced" or "removed", if the file had lost its last name before the operation
}

// Attributes holds the properties of an inode other than its content.
type Attributes struct {
	Mode   fs.FileMode `json:"mode,omitzero"`
	UID    uint32      `json:"uid,omitzero"`
	GID    uint32      `json:"gid,omitzero"`
	Target Name        `json:"target,omitzero"` // of a symbolic link
	// Rooted means that Target follows the absolute path of the tested directory,
	// which differs in every copy.
	Rooted bool `json:"rooted,omitzero"`
	// ModTime is in nanoseconds since 1970, or 0 if it is unknown. In a write or truncation it is
	// the time that the operation gave its file.
	ModTime int64  `json:"mtime,omitzero"`
	Xattrs  Xattrs `json:"xattrs,omitzero"`
}

// Name is a file name or path. It can hold any bytes except NUL, so JSON stores a
// name that is not UTF-8 as a NUL followed by hexadecimal digits.
type Name string

// MarshalText implements encoding.TextMarshaler.
func (n Name) MarshalText() ([]byte, error) {
	if utf8.ValidString(string(n)) {
		return []byte(n), nil
	}
	return hex.AppendEncode([]byte{0}, []byte(n)), nil
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (n *Name) UnmarshalText(text []byte) (err error) {
	if len(text) > 0 && text[0] == 0 {
		text, err = hex.AppendDecode(nil, text[1:])
	}
	if *n = Name(text); strings.ContainsRune(string(text), 0) {
		return fmt.Errorf("the name %.40q contains a NUL", text)
	}
	return err
}

// String returns the name, quoted if it has characters that a terminal would not show.
func (n Name) String() string {
	if s := string(n); utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl) {
		return s
	}
	return strconv.Quote(string(n))
}

func (o *Op) end() int64 { return o.Offset + int64(len(o.Data)) }

// onlyPersists reports whether the operation changes no file, but persists earlier changes.
func (o *Op) onlyPersists() bool { return o.Kind == OpSync || o.Kind == OpWriteback }

func (o *Op) changesNames() bool { return o.From.Dir != 0 || o.To.Dir != 0 }

func (o *Op) changesAttributes() bool {
	return o.Kind == OpChmod || o.Kind == OpSetTime || o.Kind == OpSetXattrs
}

func (o *Op) empties() bool { return o.Kind == OpTruncate && o.Offset == 0 }

// unixMode returns the number that chmod takes for a mode.
func unixMode(mode fs.FileMode) uint32 {
	bits := uint32(mode.Perm())
	for i, flag := range []fs.FileMode{fs.ModeSticky, fs.ModeSetgid, fs.ModeSetuid} {
		if mode&flag != 0 {
			bits |= 0o1000 << i
		}
	}
	return bits
}

func countBytes(n int64) string {
	if n == 1 {
		return "1 byte"
	}
	return fmt.Sprintf("%d bytes", n)
}

func (o *Op) String() string {
	path := o.Path.String()
	if o.unlinked != "" {
		path = fmt.Sprintf("the %s file that used to be %s", o.unlinked, path)
	}

	switch {
	case o.Kind == OpWrite && o.Failed && len(o.Data) == 0:
		return "failed write of " + path
	case o.Kind == OpWrite && o.Failed:
		return fmt.Sprintf("short write of %s at offset %d of %s", countBytes(int64(len(o.Data))), o.Offset, path)
	case o.Kind == OpWrite && o.Atomic:
		return fmt.Sprintf("atomic write of %s at offset %d of %s", countBytes(int64(len(o.Data))), o.Offset, path)
	case o.Kind == OpWrite:
		return fmt.Sprintf("write of %s at offset %d of %s", countBytes(int64(len(o.Data))), o.Offset, path)
	case o.Kind == OpTruncate && o.Call == "fallocate":
		return fmt.Sprintf("extension of %s to %s", path, countBytes(o.Offset))
	case o.Kind == OpTruncate:
		return fmt.Sprintf("truncation of %s to %s", path, countBytes(o.Offset))
	case o.Kind == OpAck:
		return fmt.Sprintf("acknowledgement %.40q", o.Data)
	case o.Kind == OpCreate:
		return "creation of " + path
	case o.Kind == OpRemove && strings.HasPrefix(o.Call, "rename"):
		return "rename of " + path + " out of the directory"
	case o.Kind == OpRemove:
		return "removal of " + path
	case o.Kind == OpChmod && strings.Contains(o.Call, "chown"):
		return fmt.Sprintf("change of %s to owner %d:%d", path, o.UID, o.GID)
	case o.Kind == OpChmod:
		return fmt.Sprintf("change of %s to mode %04o", path, unixMode(o.Mode))
	case o.Kind == OpSetTime:
		return "change of the modification time of " + path
	case o.Kind == OpSetXattrs:
		return "change of the extended attributes of " + path
	case o.Kind == OpLink && strings.HasPrefix(o.Call, "rename"): // from outside the directory
		return "rename of " + path
	case o.Kind == OpWriteback && !o.Waits:
		return "start of writeback of " + path
	case o.Failed:
		return "failed sync of " + path
	case o.Length > 0:
		return fmt.Sprintf("%s of %s at offset %d of %s", o.Kind, countBytes(o.Length), o.Offset, path)
	}
	return string(o.Kind) + " of " + path
}
