// Package sim is the simulated world: processes on machines in zones, with a
// clock, a network and disks that belong to a seed.
//
// # Model
//
// The world is one loop over a queue of events in time order. Events of the
// same time form the ready set, from which the next is drawn, unless a Schedule
// says otherwise. Processes run the same boot functions as on a real machine, on
// the task core of engine/host/coop; what needs no stack (deliveries,
// completions, time-outs) is a callback of the loop.
//
// # Promises
//
//	W1  The same Config and the same calls give the same events: the same
//	    Hash on any GOMAXPROCS, GOGC, GOARCH, with and without the race
//	    detector.
//	W2  Every event goes through the hash, with its payload.
//	W3  Time moves only between events. Work takes time only where it is
//	    charged, and waits for a core of its machine.
//	W4  No float decides anything.
//	W5  Draws are keyed: the network's by sender and receiver, a disk's by
//	    sector and version, a process's by site; adding one moves no other.
//	W6  A process that is dead changes nothing more. What it had sent still
//	    arrives; what it was writing stays at risk.
//	W7  A panic in a task ends the run with the task, process, virtual time,
//	    event number and the task's own stack.
//
// # Not promised
//
//   - That a Hash stays the same from one version of the project to the next.
//   - TCP's arithmetic: a connection keeps order, repeats what a link loses
//     after a fixed time, and gives up after another.
//   - Memory pressure, CPU caches apart from Contention, or any cost that nobody charges.
//   - A way back: to look at an earlier moment, run again up to it.
//
// # Design decisions
//
//   - One event loop over a radix heap of pointer-free items. Tasks are named by index and
//     generation, so a stale wake-up costs one comparison.
//   - A switch is skipped when the same task would run next. A test compares every event
//     with and without this optimization.
//   - Only changed sectors enter the trace hash and get a new version. Comparing 8 KiB is
//     several times cheaper than hashing it.
//   - The receiving NIC is charged before link latency. Otherwise one slow message delays
//     all later ones and datagrams never overtake each other.
//   - Net.Fair shares a NIC by a fluid model, not packet by packet, so a message stays one event.
//   - Completion times are computed when work is queued. A change of a card's or a disk's speed, which is
//     rare, moves them. A delay is no speed: it holds each message or call that begins during it in full.
//   - A kill undoes the end of a write that has taken effect; writes are not stored in pieces. Other
//     tasks then never see half a write, and a run in which nothing tears has the same events.
//   - Priority scheduling (PCT) also delays the tasks that it demotes, because simulated time,
//     not the run queue, decides most orderings.
//   - Rejected after measuring: a sorted list in front of the heap (slower from 20 items),
//     no garbage collection (slower than GOGC=400), huge pages, profile-guided builds (4 to
//     8% for a CPU-minute per build), prefetching pages before redo on storage nodes.
//
// Reading route: config.go, world.go, loop.go, process.go (host.Machine),
// crash.go, cores.go, contention.go, schedule.go, net.go, card.go, conn.go, disk.go, tornwrite.go, faults.go.
package sim
