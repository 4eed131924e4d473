// Package simdisk is the disk of a simulated machine: what its bytes are, what a
// power-off makes of them, and how long calls take. It is pure state: no task,
// no waiting, no clock. The world asks how long, lets the task wait, and calls.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A file is visible bytes, in chunks of 64 KiB, and for each sector that differs
// from what is persisted the list of its versions: the persisted one and every
// one since (MaxVersions of them). A page cache of 8 KiB pages lies above the
// device. What leaves it has been written, so eviction persists what no sync
// asked for. Size and names have versions too.
//
//	write      visible at once; each sector whose bytes changed gets a version
//	sync       the versions up to the sync's begin persist, the size with them
//	eviction   the newest version of the page's sectors persists
//	power-off  each sector becomes one of its versions, the size one of its
//	           sizes since the sync, each name operation is done or not; bytes
//	           behind the size are gone, a grown region that did not persist is
//	           zeros
//
// # Promises
//
//	D1  After a power-off a sector is one of its versions, never a mixture.
//	D2  Sectors choose alone and every combination can occur: this is what tears
//	    an 8 KiB page. Nothing, everything and every prefix of the writes are
//	    drawn on purpose (Mode), since coins would hardly give them.
//	D3  What was written before a sync began survives once SyncTo returned nil,
//	    unless a fault is switched on. Until then all of it is at risk.
//	D4  A failed sync marks the sectors clean without storing them: visible until
//	    evicted or until a power-off, then the old bytes are back. The next sync
//	    succeeds and proves nothing; writing again, the same bytes too, makes
//	    them dirty again (Rebello et al., "Can Applications Recover from fsync
//	    Failures?", ATC 2020). The size stays at risk.
//	D5  Faults are switches, and off until set. Switching off ends them; what
//	    they did to bytes stays. A power-off or a loss moves no switch.
//	D6  Every choice is its own keyed draw, of the disk's key, the file's name at
//	    creation, the power-off, the sector and the version. So one more choice,
//	    or file, moves no other.
//	D7  A name operation persists or not, in order; one that no longer applies
//	    to the file it was meant for is skipped. A rename is atomic. The bytes of
//	    a removed file stay until its removal is durable and its handles closed.
//	D8  The same calls give the same bytes, digests and times on any machine.
//	D14 With Config.KillTearsWrites, a kill ends a buffered write that has not
//	    returned at a 4 KiB boundary. The bytes behind it were never written, so no
//	    power-off shows them. A write that anyone may have read or synced stays whole.
//
// # Rules
//
// Every verdict rests on the disk, so a broken rule panics (package invariant). What a program can
// get wrong, such as an offset, a name or a closed descriptor, is an error instead.
//
//	D9   A handle is closed once. After a power-off, a file is opened again before it
//	     is read, changed or synced. A call that is under way may outlast its handle.
//	     This is checked only after CheckHandles.
//	D10  A sync ends at a cut that the disk has given out, for a file since the last
//	     power-off.
//	D11  A sector at risk is either dirty or a ghost (visible, but never to be stored).
//	     Its versions, and a file's sizes, are in the order of their writes.
//	D12  A file is freed only when no name, pending name operation or handle has it.
//	     Its blocks count against the capacity once.
//	D13  A misdirected call begins whole pages away, inside its file.
//
// # Not promised
//
//   - Order between unsynced writes, even to one file: the model is weaker than
//     any file system on purpose.
//   - That a file exists after a power-off before SyncDir, even if it was synced.
//   - That all of the versions of a sector beyond MaxVersions stay possible.
//   - Detection: rot and lost writes read back without an error.
//   - That a read error needs a cache miss: the read faults strike any read,
//     since no engine may count on the cache.
//   - Real milliseconds: profiles give shapes and limits.
//
// # Time
//
// What is at risk and what takes time are tracked apart. A changed sector is
// unwritten until a sync, WriteOut or the kernel's Writeback sends it
// to the device, merged with its neighbours; it is at risk until a sync or an
// eviction. The device serves requests in order of arrival. One sender keeps at most
// Config.Queue of them there, which bounds what a commit waits for on a shared
// device.
//
// A limited page cache works as Linux's does. Only pages that were sent are evicted, so
// nobody writes a page to get its frame. The flusher sends pages in file order once 10%
// of the cache is unwritten, and a writer that takes it beyond 15% waits for the flusher.
// In a cache of fewer than seven pages, every write therefore waits for the device.
// Not modelled: the file system's journal, Linux's gradual slowing of writers between 15%
// and 20%, its two LRU lists, and I/O schedulers that prefer reads.
//
// # Atomic writes and copy-on-write
//
// "Sector" in the rules above means Config.TearUnit. It follows from the device's atomic
// unit, direct I/O and the file system's record size, and holds for every file of the disk.
// atomic.go and cow.go have what these cost. Not modelled: misaligned partitions and
// extents, fragmentation, compression, and the order that a transaction group gives to
// unsynced writes.
//
// # Faults
//
// A torn write is no fault but D2.
//
//	eio-read, eio-write  the call fails, nothing is stored
//	fail-sync            D4; a directory sync fails, and nothing else happens
//	lost-sync            the sync answers and does nothing
//	lost-write           acknowledged, and what it changed never stored: visible
//	                     as after D4
//	misdirect-read       the bytes come from elsewhere in the file, whole pages
//	                     (8 KiB) away; zeros follow the end of the file
//	misdirect-write      lost-write, and the sectors land whole pages away
//	rot                  bits of a persisted sector flip
//	full                 nothing can grow
//	stall, slow          the device answers later, or not until told (SetStall)
//	loss                 an empty disk in its place
//
// # Use
//
// Read: ReadDone, wait, ReadAt. Write: WriteAt, WriteDone, wait. Sync: SyncPoint
// and SyncDone, wait, SyncTo. Directory sync: DirPoint and SyncDirDone, wait,
// SyncDirTo. A killed process needs its handles closed, and its PendingWrites torn.
//
// Reading route: file.go (read, write, truncate), pending.go (versions), sync.go,
// crash.go, kill.go; names.go; cache.go, writeback.go, flusher.go, device.go and profile.go for time;
// strike.go for what faults do; memory.go for what an ended disk leaves to later ones; spill.go
// and stored.go for bytes that are kept in a real file.
package simdisk
