// Package lazyrestore is the experiment "lazy-restore": how long a volume restored
// from a snapshot takes to load under each warm-up strategy. It runs engine/volume/lazy
// with generated chunks, beside model.Restore and a published measurement of RDS.
//
// This package is not supported API and may change in any release.
//
// # Method
//
// The run uses the real volume code with generated chunks and no application traffic.
// Snapshots above 2 TiB (up to 64 TiB), and all with --short, are simulated at a reduced
// scale.
//
// Each fitted parameter is followed by the published figure that it was fitted to:
//
//   - Background fill of 1.08 MB/s, 3.5 GiB read at startup: The idle instance at minutes 20
//     and 440.
//   - 5 concurrent fetches: The 110 minutes of the first scan, which also fix its IOPS and
//     throughput.
//   - 10 outstanding reads per scan: The latency of the second scan.
//   - Status updates every 15 minutes; the fill takes tables last: The steps in the table,
//     and its plateau.
package lazyrestore
