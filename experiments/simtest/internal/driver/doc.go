// Package driver runs a scenario from "go test", for packages kvtest and plaingo. It reads the
// -tornpage flags, replays saved plans, runs seeds, and shrinks, saves and explains a failure.
//
// A caller describes its scenario in a Config, and calls one method of New's result: Run,
// RunScript, ExpectFailure, Tally or Survey.
//
// The search goes on briefly after its first failure, which could otherwise hide a worse bug. It
// saves up to four failures with other messages, without shrinking them, in the subfolder "other".
// A nearby schedule that still fails is saved in the subfolder "nearby". Plans in subfolders do not
// run as regression tests. Package search says how many nearby schedules run.
//
// A seed may be a commit hash. It stands for the number that the hash's first seven hexadecimal digits
// spell, times 1,000,000. The shard I/N runs the I-th of N equal parts of the seeds: of
// -tornpage.seeds if that is set, and otherwise of 1,000,000.
//
// Reading route: config.go, run.go with flags.go and adapt.go; choices.go, settings.go and condition.go
// (a test's options); fixed.go,
// sweep.go, script.go and written.go (other sources of plans); plans.go, explain.go and report.go (a failure); regression.go
// (a saved failure); expect.go, known.go, survey.go, breakpoint.go, watchdog.go.
package driver
