// Package blocks is where a storage node keeps the pages that its segments made
// from the log: one version of each page, on a disk, safe against torn writes,
// with a bounded cache in memory.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// Two files. blocks.pages is slots of 8 KiB that hold pages and nothing else.
// blocks.directory says which page lies in which slot, with its CRC-32C: a log of
// batches, one for each Flush. No page is ever overwritten. Flush writes changed
// pages into slots that nothing refers to, syncs, appends a batch to the
// directory, syncs, and only then may the slots of the older versions be used
// again. When most of the directory is dead, it is written anew under another
// name, which then takes its place.
//
//	Put, Edit ──> cache, dirty ── Flush ──> free slots ──> directory
//	Cached <──── cache <──── Get ──── the slot that the directory names
//
// What the directory says is in memory too: some 45 bytes for each page on the
// disk, and for a moment 20 to 40 more when it is read or written anew.
//
// # Promises
//
//	K1  After Flush has returned nil, everything that was changed or removed
//	    before the call survives kill and power-off.
//	K2  A crash at any time leaves for each page a version that was there at or
//	    after the last such Flush, whole. Pages choose alone: what belongs together
//	    is for the caller's log to say.
//	K3  A page whose bytes on the disk are not those that were written is never
//	    given out. Get says ErrDamaged; a Put of a good copy and a Flush mend it.
//	    That holds for older versions too: a lost write is no old page.
//	K4  Each batch is written twice, by two writes, and either copy is enough. If
//	    both are bad and a later batch is there, Open says ErrDamaged.
//	K5  Cached, Edit, Create, Put, Remove, Drop, Dirty and Keys never block, and
//	    what they do is seen by the next call. Once warm they do not allocate, Keys
//	    excepted.
//	K6  Memory holds at most Config.Cache pages, or as many as are dirty or being
//	    written and one more, if that is more. So it stays bounded if the caller
//	    begins a Flush once Dirty exceeds, say, half of Config.Cache, and holds
//	    changes back while Dirty exceeds a limit of its own.
//	    Only Create and Put of pages that are not in memory, and Get, add pages.
//	    Up to 1 MiB of freed pages is kept for reuse.
//	K7  Flush may be called again after an error. Until one has returned nil, Dirty
//	    is not 0 and nothing that an older Flush covered is lost.
//
// # Use
//
// A *page.Page that this package gives out is the cached page itself, valid until
// the next call of the package or until the task blocks, whichever comes first. A
// change by Edit must be whole by then: Flush copies the page as it finds it.
//
// A node finds a page by Edit; if it is on the disk only, a task fetches it by Get
// and the change waits. What begins with a whole page (an image, a new page) needs
// no Get: Create or Put it. On a full disk Open and Flush fail and lose nothing.
//
// Processor time is charged for copies, checksums and the directory; finding a
// page is the caller's to charge, with the redo that it does there.
//
// # Not promised
//
//   - That damage to both copies of the last batch is told from a batch that a
//     power-off tore: the pages of that Flush are then as of the one before. So
//     it is with a disk that acknowledges a sync and does nothing. Who keeps Flushed
//     elsewhere can tell.
//   - That the file of pages ever shrinks: slots are used again.
//   - That a slot on a bad spot of the medium is avoided later.
//   - Several stores on one disk: the names of the files are fixed.
//
// # Rejected
//
// Two slots for each page, written in turn: twice the space, and if the newer one
// rots the older one is valid in itself and would be served. Trailers behind the
// pages: slots would no longer lie on sectors of their own. One sync for both
// files: a directory that names pages which may be torn has to be checked against
// them on every boot.
//
// # Marks
//
//	blocks.flushed              a Flush that had something to do is durable
//	blocks.read                 a page was read from the disk and is good
//	blocks.damaged              a page was read and is not
//	blocks.directory-compacted  the directory was written anew, being mostly dead
//
// Reading route: store.go (what callers use), cache.go, index.go, read.go;
// flush.go, space.go; record.go (the directory's codec), directory.go.
package blocks
