// Package local is the design of one writer on its machine's disks, with WAL,
// checkpoints and full-page writes as in PostgreSQL.
//
// # Checks of the storage protocol
//
//   - checkpoints: Every page change before a completed checkpoint's redo point is synced,
//     and each page write has an image in case it tears.
package local
