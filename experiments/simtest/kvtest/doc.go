// Package kvtest tests a storage engine of your own in the simulated world: from
// "go test", with seeds, crashes, power cuts and failing disks.
//
// # Model
//
// An engine is a boot function on host.Machine, which gives it time, tasks,
// network and disks. A Scenario says on which machines it runs, and how a client
// asks it for one operation:
//
//	func TestStore(t *testing.T) {
//		kvtest.Run(t, kvtest.Scenario{
//			World: sim.Config{
//				Machines: []sim.Machine{{Name: "server", Disks: []sim.Disk{{Name: "disk"}}}},
//				Hosts:    []sim.Host{{Name: "store", Machine: "server", Boot: store.Boot}},
//			},
//			Do: func(c *kvtest.Client, op *checkers.Op) error { ... },
//		})
//	}
//
// The example of Run is a whole engine with its scenario, and testdata/toy a module
// to copy. Each seed draws sizes, a load of gets and puts of a few keys, and
// faults. After a second they end; the engine must answer again; power fails once
// more, and every key is read. Each seed runs under two strategies. Fixed plans then
// cut the power at each of the first boot's first writes and syncs, and make each
// disk fail a write and a sync. With Scenario.DiskLosses, disks are also lost.
//
// Importing it links no storage design and no SQL. Package simtest adds the built-in scenarios.
//
// RunScript runs faults written by hand. ExpectFailure documents a known bug, and Tally counts failures over all seeds.
// Cleanup, RandReader and Scenario.SeedCryptoRand help to run libraries that were
// not written for the simulator. For code with goroutines see packages plaingo and crashtest.
//
// # Promises
//
//	U1  What clients were told is linearizable, nothing that was acknowledged is
//	    lost, and clients get on once the faults are over; or the test fails. A
//	    check that cannot decide fails it too.
//	U2  A seed gives the same run everywhere. An engine that breaks this is told
//	    of the first event that differs: a plain go test runs every plan twice. A
//	    task that blocks on a mutex or channel, and a goroutine that uses the
//	    machine, are reported with their stacks.
//	U3  A failure is at most 28 lines, and a small plan that fails the same check,
//	    in testdata/tornpage/TEST/. It runs first from then on. Keep it: green
//	    again, it is a regression test. The report names every fault that took
//	    effect and that the failure needs.
//	U4  A pass is one line (go test -v), which names the faults that struck and
//	    warns of those that never did.
//
// # Flags
//
// Each has a twin in the environment, such as TORNPAGE_SEEDS=200, which works for
// "go test ./..." too, where some packages do not know the flags.
//
//	-tornpage.seeds=200   run so many seeds
//	-tornpage.seed=7      run this one, or start there
//	-tornpage.for=5m      run as many as fit into this time
//	-tornpage.strategy=S  draw plans with these strategies; default swarm,windows
//	-tornpage.plan=FILE   run a plan or a bundle; with -v the processes' log is shown
//	-tornpage.shrink=0    leave a failing plan as it is; else the runs to spend on it
//	-tornpage.report=DIR  of a failure, write a page to read and a bundle to hand on
//
// # Not promised
//
//   - That seeds find a bug: a pass says what was tried.
//   - Anything of an engine that uses the operating system past its machine.
//   - Several servers that answer for each other get weaker checks: an unknown
//     write may then take effect after any reboot.
//   - A server that listens and takes requests as datagrams too can do late what
//     an earlier boot was asked, which the checks take for a lost write that came
//     back.
//
// Reading route: simtest.go, client.go, run.go, sweep.go, watchdog.go, plans.go,
// report.go, flags.go; tally.go, process.go, random.go.
package kvtest
