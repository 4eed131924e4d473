package simdisk

import (
	"fmt"

	"tornpage/engine/host"
)

// Inode is what a POSIX file system on the disk records about a file besides its bytes and names.
// The disk only stores it. It follows the file through renames and links, and a power-off does not change it.
//
// The file system decides which blocks of such a file are allocated, so SetFull does not keep the file from growing.
type Inode struct {
	Number                      uint64 // no two existing files have the same
	Mode                        uint32 // file type and permissions
	Accessed, Modified, Changed int64  // nanoseconds since 1970
	Target                      string // of a symbolic link, or the ID of a directory
	Allocated                   []Extent

	// LastChange is the DirPoint at the latest change of the file or its inode. LastResize is
	// that at its creation, or at the latest change of its size or allocated blocks.
	LastChange, LastResize uint64
}

// Extent is a range of file offsets, from Start up to End.
type Extent struct{ Start, End int64 }

// Inode returns the inode of a file, which it adds on first use. It returns nil if the name does not exist.
func (d *Disk) Inode(name string) *Inode {
	f := lookup(d.names, name)
	if f == nil {
		return nil
	}
	if f.inode == nil {
		f.inode = &Inode{Number: f.id >> 16}
	}
	return f.inode
}

// Link gives a file a further name, which must not exist. Until a directory sync, a power-off may
// undo it. Error: host.ErrNotExist.
func (d *Disk) Link(name, to string) error {
	f := lookup(d.names, name)
	if f == nil || lookup(d.names, to) != nil {
		return fmt.Errorf("disk: link %q to %q: %w", name, to, host.ErrNotExist)
	}
	f.extraLinks++
	link(&d.names, to, f)
	d.record(nameOp{kind: opCreate, name: to, file: f})
	return nil
}

// Full reports whether SetFull is on.
func (d *Disk) Full() bool { return d.faults.full }

// RefuseSpace counts an allocation that failed because the disk is full, and returns host.ErrNoSpace.
func (d *Disk) RefuseSpace() error {
	d.stats.Struck[Full]++
	return host.ErrNoSpace
}

// Key returns a number that depends only on the seed and on which disk this is.
func (d *Disk) Key() uint64 { return d.key }

// StoredBytes returns the size of the files' data without their holes, including files whose removal is not yet durable.
func (d *Disk) StoredBytes() (n int64) {
	for _, f := range d.files {
		for _, c := range f.chunks {
			if c != nil {
				n += chunkSize
			}
		}
	}
	return n
}

// WriteWithoutFaults is WriteAt for the part of a failed write that came before the error.
func (f *File) WriteWithoutFaults(b []byte, off int64) (digest uint64, err error) {
	active := f.d.faults.active
	f.d.faults.active = false
	defer func() { f.d.faults.active = active }()
	return f.WriteAt(b, off)
}
