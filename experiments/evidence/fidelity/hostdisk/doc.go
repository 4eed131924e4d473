// Package hostdisk asks how well the simulated disk stands for this machine's:
// the same engine under the same load, once on files of this machine and once on
// a simulated disk that was fitted to it.
//
// This package is not supported API and may change in any release.
//
// # Model
//
// A process of engine/host/oshost, in a directory for temporary files that is
// gone afterwards, does all that is real: it times writes, syncs and reads of
// 8 KiB, then runs clients without and with a sync for each commit. The
// simulated disk repeats the quantiles of the times of writes and syncs, and the
// simulated processor what a transaction took without syncs, which is all that
// is fitted. What is compared is the latency of commits, by percentiles and
// numbers of clients.
//
// A separate probe, with direct system calls as PostgreSQL makes them, gives the
// settings disk.wal.* and disk.data.* that describe the disk to a study. It measures
// only writes. If the WAL and the data are on different disks, it measures both and
// writes disk.layout=separate. On Linux, partitions and logical volumes of one disk
// count as shared.
//
// # Not promised
//
//   - Equal results of two runs: it measures this machine, and whatever else
//     runs on it.
//   - Reads from a cold cache: files cannot be taken out of the cache without
//     rights that a program should not need. Reads are those that the cache
//     serves.
package hostdisk
