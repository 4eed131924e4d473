// Package crashtest checks that ordinary Go code recovers from any crash.
//
// A workload runs once on an FS, an in-memory file system with the methods of
// package os, and calls FS.Ack for each promise that it makes. It may use
// goroutines, mutexes and real time. From the recorded calls, Run builds crash
// images: the states in which a crash could have left the files. It passes each
// image, with the acknowledgements made before that crash, to a check function.
//
// Code that uses package os needs no FS. On Linux, Test.WorkloadDir is recorded with
// ptrace, and Test.CheckDir gets each image as a real directory.
//
// Run tries the models Kill, Ext4 and POSIX in that order. Each allows all images
// of the one before, so a failure is reported under the mildest model in which it
// was found. It is reduced to the earliest crash and the fewest lost operations,
// explained with their call sites and the missing sync, and saved in
// testdata/crashtest/TEST/. The manual is docs/tools/crash.md. internal/crash/README.md has the
// models' rules, the controls and the system calls that are recorded.
//
// # Failures
//
// Run checks up to 1,000 more images to reduce a failure. If a sync is missing, Run adds it to
// the recording, and checks up to 38 more images to see whether that is enough.
//
// Saved images are checked first. A new sync prevents an image without making it recoverable, so
// a saved image fails the test only while the workload makes the same calls. Otherwise it is logged.
//
// # Controls
//
// After a pass, Run gives the check images that it must reject. They are checked in a copy of the
// test process, so the check may also reject them with t.Error or log.Fatal. If the check fails
// there on the undamaged files, for example because the workload is random, a warning says that
// the controls did not run.
//
// # Flags
//
// Each can also be set in the environment, such as CRASHTEST_SEED=7.
//
//	-crashtest.images=N       check at most N images per model
//	-crashtest.seed=7         sample other images
//	-crashtest.complete=true  fail a test whose coverage is incomplete
//	-crashtest.replay=FILE    check only the image of a saved failure
//	-crashtest.export=DIR     write the failing image to DIR/TEST
//
// # Limits
//
// An FS has no symbolic links, memory maps or permission checks, and no image has
// timestamps. A lost append reads as zeros or is missing; it never exposes garbage.
// Only the goroutine schedule that was recorded is explored. The time to build an
// image grows with the amount of unsynced data, but not with the amount that is synced.
//
// # Design decisions
//
//   - crashtest saves recordings, not seeds, because goroutines make each run different. It
//     does not reuse simdisk, which draws one crash state at random; enumeration and
//     reduction need explicit pending effects with dependencies, over a copy-on-write base.
//
// # Speed
//
// An in-memory image is a copy-on-write clone of the synced state plus the unsynced
// operations, so its cost grows with the unsynced data. For 10,000 synced Pebble puts,
// building one of 2,000 images takes 33 µs of CPU time, and Pebble opens it in 750 µs; for
// 1,000 puts it takes 19 µs (one AMD EPYC core, go test ./pebble -bench Image -cpu 1
// -benchtime 1x in experiments/examples).
//
// Real directories cost more. Between images, the search rewrites only what differs. It must
// read each file that the check has modified, so the cost grows with the size of those
// files.
//
//   - 1,000 commits: 300 small files and a table of 4 MB that each check modifies. 2.5 ms.
//   - 10,000 commits: the same. 3.7 ms.
//   - 1,000 commits: 3,000 small files. 3.5 ms.
//   - 1,000 commits: a table of 40 MB. 13.5 ms.
//
// Measured on one AMD EPYC core with go test ./internal/crash -run - -bench Image -cpu 1
// -benchtime 1x. The benchmarks of ./internal/crash/shelltest compare pgbench with and
// without the recorder, and writing an image with PostgreSQL's check. If $TMPDIR is on
// tmpfs, a check's syncs cost nothing.
//
// Reading order: crashtest.go and search.go; fs.go, file.go and recording.go record an
// FS, and realdir.go a real directory. The models, the search and the explanations are
// in package internal/crash.
package crashtest
