// Package watch lets a design's checks see the disk calls and messages of a server.
// It changes nothing in a run.
package watch

import (
	"slices"

	"tornpage/engine/host"
	"tornpage/experiments/scenario"
	"tornpage/sim/simdisk"
)

// Disk tracks which writes to one disk are durable, across the boots of its server.
// A write is durable once a later sync of its file has succeeded in the same boot,
// with no failed sync in between, and the file's name has been synced too.
//
// Set the callbacks, all optional, and call Attach at each boot.
type Disk struct {
	// Writing is called before a write. The function that it returns, if not nil, is
	// called once the write is durable. b is valid only during the call.
	Writing func(f *File, b []byte, off int64) (durable func())
	// Removing, Renaming and Truncating are called before the operation.
	Removing   func(f *File)
	Renaming   func(f *File, to string)
	Truncating func(f *File, size int64)
	// Reappeared is called when the server opens an existing file that is not tracked,
	// such as one whose removal a crash has undone.
	Reappeared func(f *File)
	// SyncFailed is called when the sync of a file returns an error.
	SyncFailed func(f *File)
	// Replaced is called when the server finds an empty disk in place of a lost one.
	Replaced func()
	// NamesInCache makes the names of existing files count as unsynced until the directory is synced.
	NamesInCache bool

	files    []*File
	clock    uint64
	bootedAt uint64 // on clock
	losses   uint64
}

// File is the state of one file of a Disk.
type File struct {
	Name string

	unsynced  []write  // oldest first
	failed    bool     // a sync has failed in this boot
	namedAt   uint64   // when it was created or renamed; 0 once the directory has been synced
	awaitName []func() // of synced writes
}

type write struct {
	returned uint64
	durable  func()
}

// Synced reports whether every completed write of this boot has been synced.
func (f *File) Synced() bool { return len(f.unsynced) == 0 && !f.failed }

// NameSynced reports whether the file would keep its name after a power failure.
func (f *File) NameSynced() bool { return f.namedAt == 0 }

// Find returns the file of a name, or nil.
func (d *Disk) Find(name string) *File {
	if i := slices.IndexFunc(d.files, func(f *File) bool { return f.Name == name }); i >= 0 {
		return d.files[i]
	}
	return nil
}

// Files returns all files that the server has opened and not removed.
func (d *Disk) Files() []*File { return d.files }

// Attach returns a machine whose disk of the given name is tracked.
func (d *Disk) Attach(env *scenario.Env, m host.Machine, name string) host.Machine {
	losses := func() uint64 {
		if disk, err := env.World.Disk(env.World.MachineOf(m.Name()), name); err == nil {
			return disk.Stats().Losses
		}
		return 0
	}
	return scenario.WithDisk(m, name, d.Wrap(m.Disk(name), losses))
}

// Wrap is Attach for a disk. losses counts how often it has been replaced by an empty one.
func (d *Disk) Wrap(disk host.Disk, losses func() uint64) host.Disk {
	for _, f := range d.files {
		f.unsynced, f.awaitName, f.failed = nil, nil, false
	}
	d.bootedAt = d.clock
	return trackedDisk{disk, d, losses}
}

func (d *Disk) tick() uint64 { d.clock++; return d.clock }

func (d *Disk) forget(name string) {
	d.files = slices.DeleteFunc(d.files, func(f *File) bool { return f.Name == name })
}

type trackedDisk struct {
	host.Disk
	state  *Disk
	losses func() uint64
}

func (t trackedDisk) Open(name string, class host.FileClass, create bool) (host.File, error) {
	d := t.state
	file, err := t.Disk.Open(name, class, create)
	if losses := t.losses(); losses != d.losses {
		if d.losses, d.files = losses, nil; d.Replaced != nil {
			d.Replaced()
		}
	}
	if err != nil {
		return nil, err
	}
	f := d.Find(name)
	if f == nil {
		f = &File{Name: name}
		if d.files = append(d.files, f); create || d.NamesInCache {
			f.namedAt = d.tick()
		} else if d.Reappeared != nil {
			d.Reappeared(f)
		}
	}
	return trackedFile{file, d, f}, nil
}

// List starts to track the files that it finds while NamesInCache is set. Otherwise a later Open
// that may create its file could not tell that the name has been synced since.
func (t trackedDisk) List() ([]string, error) {
	d := t.state
	names, err := t.Disk.List()

	// A crash can undo a name that was not synced. A later file of that name must not inherit its state.
	d.files = slices.DeleteFunc(d.files, func(f *File) bool {
		return err == nil && !f.NameSynced() && f.namedAt <= d.bootedAt && !slices.Contains(names, f.Name)
	})

	for _, name := range names {
		if d.NamesInCache && d.Find(name) == nil {
			d.files = append(d.files, &File{Name: name, namedAt: d.tick()})
		}
	}
	return names, err
}

func (t trackedDisk) Remove(name string) error {
	if f := t.state.Find(name); f != nil && t.state.Removing != nil {
		t.state.Removing(f)
	}
	t.state.forget(name)
	return t.Disk.Remove(name)
}

func (t trackedDisk) Rename(from, to string) error {
	d := t.state
	f := d.Find(from)
	if f != nil && d.Renaming != nil {
		d.Renaming(f, to)
	}
	err := t.Disk.Rename(from, to)
	if f != nil && err == nil {
		d.forget(to)
		f.Name, f.namedAt = to, d.tick()
	}
	return err
}

func (t trackedDisk) SyncDir() error {
	began, err := t.state.tick(), t.Disk.SyncDir()
	if err == nil {
		t.state.NamesInCache = false
	}
	for _, f := range t.state.files {
		if err == nil && f.namedAt < began {
			for _, durable := range f.awaitName {
				durable()
			}
			f.namedAt, f.awaitName = 0, nil
		}
	}
	return err
}

type trackedFile struct {
	host.File
	disk  *Disk
	state *File
}

func (t trackedFile) WriteAt(b []byte, off int64) (int, error) {
	var durable func()
	if t.disk.Writing != nil {
		durable = t.disk.Writing(t.state, b, off)
	}
	n, err := t.File.WriteAt(b, off)
	if err == nil {
		t.state.unsynced = append(t.state.unsynced, write{t.disk.tick(), durable})
	}
	return n, err
}

func (t trackedFile) Truncate(size int64) error {
	if t.disk.Truncating != nil {
		t.disk.Truncating(t.state, size)
	}
	err := t.File.Truncate(size)
	if err == nil {
		t.state.unsynced = append(t.state.unsynced, write{returned: t.disk.tick()})
	}
	return err
}

func (t trackedFile) Sync() error {
	f := t.state
	began, err := t.disk.tick(), t.File.Sync()
	if err != nil {
		if f.unsynced, f.failed = nil, true; t.disk.SyncFailed != nil {
			t.disk.SyncFailed(f)
		}
		return err
	}
	n := 0
	for ; n < len(f.unsynced) && f.unsynced[n].returned < began; n++ {
		switch durable := f.unsynced[n].durable; {
		case durable == nil:
		case f.NameSynced():
			durable()
		default:
			f.awaitName = append(f.awaitName, durable)
		}
	}
	f.unsynced = slices.Delete(f.unsynced, 0, n)
	return nil
}

// StartWriteback implements host.Flusher.
func (t trackedFile) StartWriteback(off int64, n int) { host.StartWriteback(t.File, off, n) }

// WillRead implements host.Adviser.
func (t trackedFile) WillRead(off int64, n int) {
	host.WillRead(t.File, off, n)
}

// Rotted reports whether a fault has changed data on a server's disk without an error.
func Rotted(env *scenario.Env, server, name string) bool {
	disk, err := env.World.Disk(env.World.MachineOf(server), name)
	if err != nil {
		return false
	}
	n := disk.Stats().Struck
	return n[simdisk.Rot]+n[simdisk.LostSync]+n[simdisk.LostWrite]+n[simdisk.MisdirectRead]+n[simdisk.MisdirectWrite] > 0
}
