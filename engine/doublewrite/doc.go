// Package doublewrite protects data pages from torn writes with a double-write
// buffer, as InnoDB does, instead of with full-page images in the WAL. It wraps the
// data disk of package local.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// The buffer file is a header and a ring of slots. Each slot holds one batch of
// pages. A page write passes through four stages:
//
//  1. It is copied into the open batch in memory, and the caller continues.
//  2. When that batch is full, a background task writes it to the next slot and
//     syncs the buffer file. A second batch takes page writes meanwhile.
//  3. The task writes each page in place, without a sync.
//  4. When half of the ring is in use, another task syncs the data files and then
//     advances the header's tail. This retires the batches and frees their slots.
//
// A sync of a data file, which a checkpoint asks for, takes that file's pages through
// all stages at once. Page writes wait only while both batches in memory are full.
//
// OpenRing replays the batches from the tail on, oldest first, until one fails its
// checksum. WAL replay then sees only whole pages, with or without page checksums.
//
// # Rules
//
//	B1  A page is written in place only after its batch is durable. This includes
//	    recovery: after a process crash the last batch may be in the OS cache only.
//	B2  A batch is retired only after the data files that hold its pages were synced.
//	B3  A slot is reused only after a header that retires its batch is durable.
//	B4  A batch's checksum covers its sequence number, and no sequence number is
//	    used twice. So a batch from an earlier lap of the ring is never replayed.
//	B5  A file's batches are retired before it is truncated, removed or renamed, or
//	    recovery would bring its pages back; and before its Sync returns, so that
//	    even a damaged ring cannot take a page back to before a checkpoint.
//	B6  An I/O error in any stage ends the process, and so does a full disk. Syncs of
//	    one file never overlap, since only one of them might see the error.
//
// # Other implementations
//
// MariaDB (storage/innobase/buf/buf0dblwr.cc) also fills one batch while it writes
// another, but has a single slot of 128 pages, and so syncs the data files after every
// batch: that is Config.Batches = 1. It bypasses the OS cache, and restores only pages
// that fail their checksum. This package replays every batch that is not retired, and so
// works without page checksums. InnoDB's purge and page cleaner are not modelled.
//
// Earlier releases kept one batch at the start of the buffer file, without a header.
// OpenRing replays that batch and converts the file.
//
// Read ring.go and batch.go for the format, then buffer.go, restore.go and file.go.
package doublewrite
