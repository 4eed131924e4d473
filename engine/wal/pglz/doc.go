// Package pglz compresses as PostgreSQL's own LZ does, to the byte: what
// wal_compression = pglz makes of a page's image. Pure code.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// Compressed data is groups of a control byte and up to eight items, the lowest
// bit first. A clear bit is a literal byte. A set bit is a match: bytes that
// stand 1 to 4,094 bytes before, of which 3 to 273 are repeated, and which may
// overlap what is being written.
//
//	two bytes    oooo nnnn  oooo oooo              length n + 3, up to 17
//	three bytes  oooo 1111  oooo oooo  nnnn nnnn   length n + 18
//
// The compressor looks for the longest match among the positions whose next
// four bytes have the same hash, the newest first, and is content with less the
// longer it looks. It gives up if nothing was found in the first 1,024 bytes of
// output, or if less than a quarter is saved.
//
// # Promises
//
//   - Compress gives PostgreSQL's bytes (PGLZ_strategy_default, on a processor
//     whose char is signed, as on x86-64: that enters the hash). testdata has
//     images of a real server's log.
//   - Decompress takes any bytes, gives back what was compressed or an error
//     with the place, and writes nowhere else.
//   - No allocation.
//
// Sources: PostgreSQL 15 common/pg_lzcompress.c (format, search and limits).
package pglz
