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
// was found. It is reduced to the fewest lost operations, explained with their call
// sites and saved in testdata/crashtest/TEST/.
//
// # Flags
//
// Each can also be set in the environment, such as CRASHTEST_SEED=7.
//
//	-crashtest.images=N     check at most N images per model
//	-crashtest.seed=7       sample other images
//	-crashtest.replay=FILE  check only the image of a saved failure
//	-crashtest.export=DIR   write the failing image to DIR/TEST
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
// Reading order: crashtest.go and search.go; fs.go, file.go and recording.go record an
// FS, and realdir.go a real directory. The models, the search and the explanations are
// in package internal/crash.
package crashtest
