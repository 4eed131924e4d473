// Package search draws plans from seeds and runs many of them. It knows a scenario only as a
// run.Scenario, so it serves the built-in designs and users' servers alike.
//
// A Strategy draws the plan of a seed, and a Hunt runs seeds on several cores and adds up their rows.
// Nearby decides whether the bug of a saved plan is fixed.
//
// This package is not supported API and may change in any release.
//
// # Strategies
//
// The commands hunt, run and "plan print" draw the same plan from the same seed, strategy and
// settings. A resumed hunt keeps the strategy of its file. Swarm is what Scenario.Plan draws, and
// the default of search.Hunt. The plans of Correlated and Windows change with the design;
// package faults lists their episodes.
//
// If the user sets a slow network, such as net.cross=15ms, Correlated and Windows draw longer
// leases and timeouts and larger replication windows to match. They never change a setting that
// the user has given. Every setting that a design accepts is drawn in some plans;
// experiments/internal/integration/drawn_test.go lists the exceptions. Lost writes, and bit rot on a single copy, are
// never drawn, because they fail a correct engine. The only drawn fault that a design does not
// tolerate is a misdirected read, under the workload register on local and the designs derived
// from it. Checksums must detect that fault.
//
// On the database, Correlated and Windows also combine what races need: hot keys, many deletes, old
// snapshots on the writer and on replicas (the setting reread), slow clients and long stalls. If the WAL
// may lack a page's image, three plans in four crash within the disk writes that hold such a page
// (the mark io.unprotected).
//
// Under every strategy, a seed that passes although it wrote such pages is repeated for each server, with crashes within
// its first 16 such writes. A hunt in which no such crash tore a write is inconclusive. A written plan gets no further crashes, so its own must tear a page.
//
// A hunt of 50 or more seeds is inconclusive if it misses a mark that the scenario requires.
// With fpw=off, wal.compression=off or standby.sync=off, the marks of the disabled code are not required.
//
// # Drills
//
// Under Correlated and Windows, the odd seeds take the transitions of the scenario in turn (faults.Drill), without
// windows. A hunt of 50 or more seeds is inconclusive if eight or more seeds of a drill have completed no round,
// unless the user has given one of that drill's settings.
//
// # Windows
//
// Many protocol bugs need one message to arrive late while a node restarts. A window delays one
// type of message or sync during a disturbance: a process restarts, loses its disk or is replaced,
// or timeouts expire and garbage is collected. The simulator distinguishes messages by port and type
// byte, and syncs by file name, so windows need no marks in the engine. This window delays the
// controller's second message of type 3 on port 51, and kills a pageserver meanwhile:
//
//	after 2 send.51.3 on controller for 1us           link controller -> ps1 delay=150ms
//	after 2 send.51.3 on controller +400us for 2ms    kill ps2
//
// # How windows are drawn
//
// Under the strategy Windows, the first 16 of every 128 seeds only count how often each type
// of message and sync occurs. Most of the other seeds without a drill delay one of the rarer types, and up to
// ten further types. Successive seeds pair each type with each disturbance. If a type occurred
// in only a few of the counted runs, the plan repeats one of those runs up to the window (the
// setting seed.offset). A single seed first repeats the 16 counting runs of its block, so its
// plan depends neither on the number of jobs nor on shards. A written list of types would go stale,
// and could not serve other people's engines.
//
// # Nearby schedules
//
// A saved plan records its trace hash, and how often nearby schedules failed the same check. If
// the plan later passes with another hash, nearby schedules run again. Their number depends on the plan:
//
//   - While a plan is saved, at least 20 run, and more until five have failed.
//   - A plan that records a rate gets at least 20. It gets enough to find the bug with a
//     probability of 99%, even at half of that rate.
//   - A plan without a rate gets 500. It has none if it was not shrunk, or if a command wrote it.
//   - A plan without a comment such as "# expect: durable broken" gets none.
//
// Each plan gets at most 1,000 runs. After four runs, they also stop at a limit on events: a million
// in kvtest and 200,000 in plaingo. For "tornpage replay" the limit is ten million, or 40 times the
// plan's own events if that is more. A warning follows if the runs had more than a 10% chance of
// missing the bug, or if a plan without a rate got fewer than 20. The flag -tornpage.nearby lifts the limits.
//
// Reading route: hunt.go, row.go, strategy*.go, windows_*.go; nearby.go, rate.go.
package search
