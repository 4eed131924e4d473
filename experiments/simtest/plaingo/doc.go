// Package plaingo tests unmodified Go servers and libraries in the simulator, from "go test".
//
// A server is a main package or a function. It uses goroutines, sync, time, os and net as
// always. The client is two functions that use the server's usual client library:
//
//	func TestStore(t *testing.T) {
//		plaingo.Run(t, plaingo.Scenario{
//			Servers: []plaingo.Server{{Name: "store", Package: ".", Args: []string{"-listen", ":8080"}}},
//			Put:     func(ctx context.Context, key, value string) error { ... },
//			Get:     func(ctx context.Context, key string) (string, error) { ... },
//		})
//	}
//
// For a library, Scenario.Open replaces Servers. Put and Get test a linearizable key-value store.
// Scenario.Contracts adds transactions, logs, queues, change feeds, convergence and contracts of your own,
// and Scenario.Actions what an operator does meanwhile. Faults, shrinking, saved plans, reports and flags
// are those of package kvtest. The manual is docs/tools/plaingo.md and docs/tools/contracts.md. README.md in this
// folder describes the search and the rarer options.
//
// # How it works
//
// Run builds the servers and the calling test binary with an overlay of the standard library,
// which hands goroutine scheduling, clocks, randomness and system calls to the simulator. Each
// boot of a server and each client is a real process that runs only when the simulator lets it.
//
// To reach the scenario's functions, such a process runs the calling test again up to its call
// of Run. The code before that call, including TestMain, thus also runs inside the simulator,
// where it has no real files or network.
//
// It needs Linux on amd64 or arm64; elsewhere the test is skipped. With an unsupported series of Go it fails.
// The environment variable TORNPAGE_REQUIRE makes it fail (1) or skip (0) in both cases.
//
// # Design decisions
//
//   - A build overlay edits the stock runtime, and each boot is an OS process. Rejected: a
//     forked toolchain; source translation, which new Go releases break; goroutines in the
//     test's process, whose package variables survive a kill.
//   - The scheduler and the sockets run in the child, so a process switch happens per
//     simulated event, not per system call. They are in a package that only os imports,
//     because an edit of runtime rebuilds everything.
//   - Directories are flat names with a directory ID, so the simulated disk's crash model
//     covers them and renaming a directory is atomic.
//   - Limits on real time and memory stop a process at a turn that depends on the machine. The
//     test remembers that turn, so that the report's replays of the plan end at the same event.
//   - Generated plans are stretched to the servers' RecoveryTime. Scaling their clocks
//     instead would make plans and logs disagree.
//   - Faults find the leader through marks that its traffic gives rise to. A plan therefore names
//     every server for every election, and the steps that never fire are dropped in shrinking.
//     An alias such as "kill leader" would need a budget check that knows who leads.
//   - A goroutine is paused at a place chosen by how seldom the process has been there. Pausing
//     at a random moment would nearly always hit the few places that run all the time.
//   - Workloads and checks run in the test's process, and a client process only calls the
//     user's functions. A killed client therefore leaves an unknown outcome, not a gap.
//   - Weaker durability is one rule for all contracts: each time between two restarts is
//     checked by itself, with the earlier writes that may be lost as unknown outcomes.
//   - The sweep groups calls by their site, but its plans count them ("the 7th sync of
//     n1"). A mark for each site would need a stack in every run, and would break with each edit.
//   - A call is split, or waits for the simulator at a lock, only if a step starts at that very occurrence.
//     Every other call keeps its timing, so a plan repeats its recording up to the disturbance.
//   - Finalizers run only after a full collection that the plan asks for. When Go's own collections
//     happen depends on the real machine.
//   - Coverage counters and delays between statements are separate builds of the servers,
//     so that neither changes a saved schedule.
//   - A generated plan has random delays, because the statements that will run are not known in
//     advance. Once it has failed, each delay becomes a step, which shrinking and reports can treat as any fault.
//   - A race is shrunk by repeating the delays of a few statements. Removing delays one by one
//     loses a race that depends on the timing of all earlier ones.
//   - The strategy swarm is not used, because its faults are too short for real timeouts. Nor are
//     kvtest's fixed plans, because the sweep disturbs the same calls.
//   - Turns pass through a pipe and a socket, and runs are not pinned to a core. Pinning and GOGC=400
//     together saved 12% of raftkv's CPU time, too little for locking threads and changing the test's
//     collector.
//   - Operator actions run in a process that no fault is aimed at. A real operator finishes
//     a half-done membership change, and without that no server could be required to be up.
//
// # What is simulated
//
//   - Goroutines: One runs at a time. The seed decides their order, select, timers that are
//     due together, map order, math/rand and crypto/rand.
//   - Preemption: At channel operations, select, Lock, RLock and system calls. With the setting
//     statements.delay, also between the statements of the server's module and of Scenario.DelayPackages.
//   - Processes: Each boot is a new OS process, so a kill is real and package variables
//     start fresh. Standard output and standard error go to the log.
//   - Clocks: The date starts on 2030-01-01. Skew and drift change the wall clock, not the
//     monotonic one. A goroutine switch takes 0.5 µs and computing takes no time.
//   - Files and network: As on Linux with ext4; internal/kernel/README.md lists the
//     calls. At a power failure each unsynced sector and name change may be lost. TCP has
//     a window of 1 MiB.
//   - Signals: os/signal receives SIGTERM. SIGKILL follows after a fifth of RecoveryTime,
//     or later if SkipFaults has "kill" (see shutdown.go), and then a restart.
//
// Seeds vary these settings on a plan's config line:
//
//	Setting             Values
//	goroutines.order    fifo, random, or priority (random priorities that change at preemptions, after PCT)
//	goroutines.preempt  Mean number of preemption points between two preemptions; 0: only after 2,000
//	goroutines.stall    Longest time for which a preempted goroutine is occasionally held back
//	sigterm             When a rolling restart by SIGTERM begins; 0s: never
//	tcp.timeout         How long TCP retransmits before ETIMEDOUT; 0s: Linux's 15 minutes
//
// docs/settings.md lists all settings of plans.
//
// Further differences from Linux:
//
//   - Addresses, memory statistics, runtime.nanotime and CPU instructions for time or
//     randomness differ between runs. Logging them is harmless. The order of a map whose keys
//     point into memory mappings can differ too.
//   - Finalizers and cleanups run only with the setting gc.period. Weak pointers, sync.Pool and pointers used as map
//     keys keep their objects alive.
//   - msync and O_SYNC sync the whole file. A kill can lose stores to a mapping since the
//     program last blocked. SEEK_HOLE finds no holes.
//   - A power failure never undoes a change of a file's mode or times. Reading does not change
//     the access time. Every file belongs to the process's user, 1000.
//   - After a partition heals, TCP delivers the waiting data at once, without backing off. Only a
//     socket for which a goroutine waits in a read or a write sends keepalive probes.
//   - The backlog of a listener and the queue of a Unix datagram socket have no limit.
//     Nagle's algorithm is always off.
//
// Reading route: scenario.go and contracts.go (the API); run.go, plans.go, world.go, server.go,
// client.go and operator.go (a run); builder.go, dense.go, dense_faults.go, observe.go and leader.go
// (dense plans); delays.go and delays_report.go (delays between statements);
// statements.go and calls.go (saved plans after edits); errors.go (errors that no fault explains);
// losses.go, destroyed.go, promise.go and known.go (what a report advises);
// points.go, sweep.go, sweep_situations.go and sweep_disturbances.go (the sweep);
// guest.go (inside a client). Then in internal: contract (workloads and checks), overlay (the edits),
// kernel (the simulator's side of a process), vfs (files), and cover and instrument (the other builds).
package plaingo
