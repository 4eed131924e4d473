// Package encrypt encrypts a machine's disks, and so also an object store that runs on them.
//
// This package is not supported API and may change in any release.
//
// # Keys
//
// A database has one DataKey. Its owner stores it wrapped by a MasterKey (AES-256-GCM)
// outside the disks, so that no disk fault can destroy it. Each disk of each process
// has its own key, derived with HKDF.
//
// Simulated runs and "run --real" use a fixed, public data key, so that they replay. Failure
// reports and page views that read raw disks see ciphertext.
//
// # Format
//
// Files are encrypted in place with XTS-AES-256, tweaked by the offset.
//
//	E1  Every 16-byte block is encrypted on its own. A torn write therefore leaves the
//	    same mixture of old and new sectors as it does without encryption.
//	E2  A block of stored zeros is a hole, and reads as zeros.
//	E3  A write that covers part of a block preserves the rest of it.
//	E4  A file that ends inside a block is stored 16 bytes longer. Its last block is
//	    then whole, whichever of its sizes survives a power cut. Ciphertext stealing
//	    would make synced bytes depend on an unsynced size.
//	E5  Before a file is resized, whatever a lost append left in that padding is erased durably.
//
// # Not promised
//
//   - Integrity. Damage decrypts to garbage, for the engine's checksums to find.
//   - Hiding file names, sizes, holes, or that two blocks at the same offset of files
//     on one disk are equal.
//   - Encrypting memory, logs, memcached or the traffic between nodes.
//   - That a truncation inside a block is atomic. A crash may leave the old size, with
//     the first bytes after the new one zeroed.
//
// # Design decisions
//
//   - The wrapped data key is stored outside the encrypted disks. With a header in each
//     file, one bad sector would destroy the whole file.
//   - The cipher is not authenticated, because that would need a tag that is written
//     atomically with each sector.
package encrypt
