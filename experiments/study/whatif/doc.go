// Package whatif predicts, from the WAL of a real PostgreSQL 14 to 18, what the same
// workload would write with full_page_writes off, with wal_compression, or with
// fewer checkpoints, and how long its delta chains would be on a page server.
//
// Analyze makes one pass over the log, with memory proportional to the number of
// distinct pages, plus a bounded sample of their changes. docs/tools/your-server.md is the manual.
//
// This package is not supported API and may change in any release.
//
// # Input
//
//   - pg_wal, a data directory, segment files: Any segment size and order. Recycled and
//     preallocated files are counted and skipped. On a standby, the old bytes after the last
//     record end the log.
//   - An archive: a plain directory, or that of pgBackRest, Barman or WAL-G: Give any level
//     of it that holds one cluster. Base backups are not read.
//   - A tar archive, or segments on standard input: Unpacked to a temporary file, which
//     needs as much space as the WAL.
//   - pg_waldump output, with or without -b: Unfiltered. Text has no page contents, so
//     compression is only bounded and row sizes are estimated.
//
// Files may be compressed with gzip, bzip2, xz, lzma, zstd, lz4, Brotli or Snappy. Encrypted
// and lzop files are refused. A warning names any other file that may hold WAL and was not
// read. Only little-endian servers with 8 KiB pages are supported.
//
// A compressed input may expand to 1 GiB plus 200 times its size, not counting its valid segments.
// A line of pg_waldump output may have 32 MiB, or 256 MiB for a logical message.
//
// --start and --end select an LSN range. whatif follows the newest timeline that has WAL in
// that range, back through its .history file, and warns about WAL on other timelines.
// --timeline chooses another.
//
// A bad checksum, a truncated file, a missing segment or zeros followed by more WAL is an
// error (exit code 2) that names the file and the offset or line. --stop-at-damage reports
// on the records before that point. A log whose last pages are all zeroed cannot be told
// from a shorter log.
//
// # Output
//
// Byte counts are sums of record lengths and equal those of pg_waldump --stats. Padding and
// page headers add a few percent on disk.
//
// The keys of --json are:
//
//   - records, wal_bytes, fpi_bytes: Totals. wal_bytes includes the full-page images.
//   - wal_bytes_fpw_off, wal_bytes_checkpoint_x2: The two main predictions.
//   - predictions: Each setting with wal_bytes, low, high, and why there is a range.
//   - activity: The time span, WAL per hour, the checkpoint interval, and the space left
//     unused by segment switches. Times come from commit, abort and checkpoint records.
//   - findings: Says if max_wal_size triggers the checkpoints, or if switches leave much of
//     the segments unused.
//   - relations, record_types, resource_managers: Totals for each.
//   - delta_chains: Chain lengths and image cost for each --image-threshold.
//
// # Method
//
//   - FPW off. Each image is replaced by the data its record omitted. Rows and index tuples
//     are measured in the image itself; compressed images are sampled after the first 512
//     per relation and record type. Other data is taken from similar records without an
//     image. Forced images remain (index builds, rewrites, GIN and hash splits), and on
//     PostgreSQL 14 so do hint-bit images. A base backup during a capture with FPW on is not
//     detected.
//
//   - Compression. A random sample of 512 images is compressed with each method.
//
//   - Checkpoints. Every second, fourth or eighth redo point is kept. An image disappears if
//     its page has already changed since the last one kept.
//
//   - Delta chains. WAL does not show reads, so each page is assumed to be read once after
//     every change. With threshold K, storage builds an 8 KiB image after K deltas. Chains
//     start at the beginning of the input.
//
//   - max_wal_size. The checkpoints that it triggers start at a segment boundary, a fixed
//     number of segments apart. If the input has that pattern, less WAL also means fewer
//     checkpoints. whatif then replays the page changes (a sample of the pages, beyond
//     262,144 changes) under each setting, and starts checkpoints by PostgreSQL's rule. It
//     assumes the default checkpoint_completion_target. It also assumes a checkpoint_timeout
//     of 5 minutes, unless the input shows another or you give --checkpoint-timeout.
//
// The workload and its speed are held constant. If the input has only timed checkpoints,
// whatif cannot tell whether more WAL would reach max_wal_size.
//
// # Accuracy
//
// experiments/study/whatif/testdata/twins.sh captures a single-client workload on a real server,
// then runs it again under each setting. go test ./experiments/study/whatif -run TwinRuns -v
// compares the predictions with those runs. The three smallest captures are in the
// repository; TORNPAGE_TWINS names a directory with more.
//
//	PostgreSQL, workload, rows  FPW off  FPW off, from text  Checkpoints x2  Compression, worst
//	14, rows, 300               0.0%     -10.3%              +0.2%
//	15, indexes, 200            -0.1%    -0.1%               +0.1%           -0.6%
//	18, bulk, 100               0.0%     -0.3%               0.0%            +0.4%
//	15, rows, 10,000            0.0%     -3.4%               0.0%            +2.3%
//	15, indexes, 10,000         0.0%     +0.6%               0.0%            +2.7%
//	15, bulk, 10,000            0.0%     0.0%                0.0%            -0.9%
//	18, rows, 5,000, zstd       +0.2%    -1.7%               0.0%            +1.8%
//
// Prefer segments when rows vary in width, as in rows. The real volume was inside the range
// reported from text.
//
// The next table is from one prediction for PostgreSQL 15 in which max_wal_size triggers the
// checkpoints, and the capture has 99.7 MB. Its parameters were not used in building the
// model: UPDATES=12000 ASSIGN='name = md5(name)' twins.sh BINDIR OUT random 60000
// max_wal_size=40MB min_wal_size=2MB wal_log_hints=on.
//
//	Setting               Real WAL  Error of the estimate  Printed range, relative to the real WAL
//	max_wal_size x2       57.9 MB   +1.6%                  -19% to +9%
//	max_wal_size x4       45.9 MB   0.0%                   -3% to +3%
//	wal_compression=pglz  14.7 MB   +0.7%                  -3% to +4%
//	wal_compression=lz4   14.2 MB   +2.5%                  -7% to +12%
//	wal_compression=zstd  11.4 MB   -0.5%                  -11% to +11%
//
// # Speed
//
// On 980 MB of segments with 2.8 million records and 31,000 pages, whatif took 0.44 s (0.67
// CPU-seconds, 38 MiB), and pg_waldump --stats 0.54 s (medians of 7 runs on a 2-core
// AMD EPYC virtual machine). whatif reads and verifies checksums on a second core if one is
// free. To compare elapsed times, with pg_waldump in PATH:
//
//	$ TORNPAGE_WAL=/path/to/pg_wal go test ./experiments/study/whatif -run - -bench Segments
//
// # Design decisions
//
//   - whatif has its own WAL reader. Recovery takes any invalid byte for the end of the log;
//     an analysis must report it, in five formats.
//   - max_wal_size feedback is replayed, not solved. Volume jumps when the working set fits
//     one checkpoint cycle, which a formula of averages misses.
package whatif
