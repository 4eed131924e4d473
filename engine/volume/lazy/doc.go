// Package lazy is a disk that is restored from a snapshot in object storage and
// usable at once, like an EBS volume under RDS. A chunk is downloaded when it is
// first accessed, or when the background fill reaches it.
//
//	s, _ := old.Capture()              // point-in-time, also while old is loading
//	s.Upload(store)                    // only the chunks that changed
//	lazy.Restore(disk, s.Manifest)     // creates empty files of the right sizes
//	v, _ := lazy.Open(m, disk, store, lazy.Config{})
//
// Files keep their names and offsets on the backing disk. One more file, the chunk
// map, holds the manifest and a bit for each chunk that the backing disk has. A disk
// without a chunk map is a fully loaded volume.
//
// This package is not supported API and may change in any release.
//
// # Rules
//
//	Z1  A read returns the snapshot's bytes plus later writes. A missing or corrupt
//	    chunk is a ChunkError; while object storage is unavailable, the read waits.
//	Z2  A chunk has at most one fetch or overwrite in flight, and others wait for it.
//	    Fetches on demand never queue behind the background fill.
//	Z3  A partial write fetches its chunk first. A write of a whole chunk does not.
//	Z4  A chunk's bit is written after its data is synced, and Sync returns after the
//	    bit is synced. After a crash, a chunk without its bit is fetched again.
//	Z5  The chunk map finds files by name, so a name is never reused while its file
//	    lacks bits. Rename loads both files; Remove and Truncate discard chunks.
//	Z6  A failed sync ends the process. Otherwise the volume's own background sync
//	    could consume an error that the database has to see.
//	Z7  After a crash during Restore the disk has its old contents or the snapshot's.
//	Z8  The volume tears no page that its disk writes atomically. If the chunk size splits
//	    a page, all its chunks are fetched and get their bits before it is written.
//
// Unsynced writes may be lost when the process is killed, not only at a power
// failure. Chunks are never deleted from object storage.
//
// # Design decisions
//
//   - The chunk map finds files by name, so the backing disk stays an ordinary directory; a
//     rename must load its file first. Rejected: a header in every file. Chunks are named by
//     hash, which makes snapshots incremental and late uploads harmless.
package lazy
