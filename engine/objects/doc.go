// Package objects is an object storage service like S3, and its client: blobs
// under keys, in another building than the machines that write them.
//
// # Model
//
//	Client ──connection──> Run ──> one file for each object, on a disk
//
// An object is put whole, read whole or in part, listed by the beginning of its
// key, deleted. A file is written and synced under a temporary name, then gets
// its own, which has a number and the key: of several versions of a key the
// highest number counts. Puts that wait at the same time share the sync of the
// directory. On a real machine the disk is a folder, in which keys can be read:
//
//	000000000000002a-backup+log+1     the key backup/log/1, put number 42
//
// # Promises
//
//	O1  An acknowledged Put or Delete survives kill and power-off. One that was
//	    not acknowledged is done whole or not at all.
//	O2  Get gives the bytes that were put, or an error; never a part, never
//	    others (CRC-32C for each 32 KiB).
//	O3  ErrNotFound says that there is no such object now. Silence, a damaged
//	    disk and a dead server are ErrUnavailable or ErrDamaged instead: whoever
//	    takes one for the other deletes live data (Neon #11924).
//	O4  Get and List show what O1 protects, and every acknowledged Put.
//	O5  Every call of a client ends: after Config.Tries tries, each bounded by
//	    a timeout and the time that the machine takes to dial. The timeout begins at
//	    Config.Timeout, and doubles each time it expires, up to eight times that.
//	O6  A conditional put tests its condition and writes in one atomic step. After
//	    ErrPrecondition it has changed nothing and never will.
//
// # Not promised
//
//   - That a Put or Delete that ended in ErrUnavailable did nothing, or will do
//     nothing later. So give each content a key of its own, and put the same again
//     if in doubt.
//   - Order between calls on one key that overlap.
//   - Copies: one disk has everything. Its loss is the loss of the service, which
//     S3's eleven nines let an experiment leave out.
//   - More than some 100,000 objects at speed: keys are a sorted slice.
//
// # Marks
//
//	objects.put          an object is durable
//	objects.replaced     an older version was removed
//	objects.cleaned      a boot has removed what a crash had left unfinished
//	objects.damaged      an object is not as it was written
//	objects.overloaded   a put was refused because of Config.MaxPending
//	objects.retried      a client tries again
//	objects.unavailable  a client gave up
//
// Reading route: client.go, server.go, conditional.go; index.go, file.go, name.go, longkey.go; message.go.
package objects
