// Package hotlog is the durable log of one storage node, shared by all its
// segments: a sequence of opaque chunks on a disk. What comes while a write is
// synced is the next write.
//
// This package is not supported API and may change in any release.
//
// # Model
//
//	Append ──> buffer ──> Run: write, sync ──> OnSync, Wait
//	                        │
//	  hot-0000000000001000  hot-0000000000401018  ...    Drop, Read, Scrub
//
// A position is a byte of the log for ever. A file is named by its first one and
// holds whole chunks; the chunk that reaches Config.FileSize is its last. Files
// are created and deleted, never used again.
//
// A chunk has its place, a CRC-32C, the CRC of the chunk before, and where the
// write began that it was part of (chunk.go). A write begins only when all
// before it is synced. So after a crash the highest begin of a write that is
// found divides the log: what cannot be read below it was durable, and is damage;
// above it lies one write, of which a crash leaves any sectors. If one is missing,
// the log ends at the first chunk that is not whole; if none is, that chunk has
// rotted (torn.go).
//
// # Promises
//
//	HL1  Every chunk at or below Durable is handed out by every later Open, in
//	     order, until it is dropped, whatever kill or power-off comes between.
//	HL2  Durable moves only after the bytes, and the names of the files that
//	     they are in, are synced.
//	HL3  Of what was appended above Durable a prefix survives. What Open has cut
//	     off does not come back.
//	HL4  Bytes that were synced are only ever written over with the same bytes.
//	     So a power-off may leave any version of the sector that they share with
//	     newer ones.
//	HL5  What Open has handed out is durable when it returns, also what it found
//	     in the machine's cache after a failed sync: it writes that again.
//	HL6  Damage is told from the end: Open goes on behind it, and Lost and Scrub
//	     name it. Chunks that one Open has lost are lost for every later one.
//	HL7  A chunk has at most 1 GiB, and so has what waits to be written.
//	HL8  The newest file is never dropped, so that no durable place is given twice.
//	HL9  After an error of Run nothing more becomes durable.
//	HL10 No write has a block of 512 bytes, or its part of one, that is all zeros.
//	     So a sector that was never stored is seen.
//
// # Not promised
//
//   - That a last write of which the disk has lost whole sectors, after a sync that
//     it answered, is told from a torn one. It is cut off. The next Open, or the next
//     write, is a proof for all before it.
//   - That a write that was torn and has rotted too is told from one that was durable:
//     Lost names it, and chunks behind the damage may be handed out.
//   - That dropped chunks stay away: after a power-off the last file dropped may
//     be back.
//   - That Lost tells how much was lost, or whose it was.
//   - A bound on what waits: Append takes all; ask Full.
//
// Rejected: files used again under new names, as PostgreSQL's (their old bytes
// need more care than a new file costs); a hole-free rule "a later valid chunk
// means damage" without the begin of the write (a torn write leaves such holes);
// going on in a new file after each boot (a node that crashes often would have
// thousands); a mark behind each sync, written when the log is idle (between the
// acknowledgement and the mark nothing is proven, and one sector may have both).
//
// Reading route: chunk.go (format, walk), log.go (Append, Run), recover.go, torn.go,
// files.go (files, Drop), read.go (Read, Scrub).
package hotlog
