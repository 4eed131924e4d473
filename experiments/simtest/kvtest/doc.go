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
// The manual is docs/tools/kvtest.md.
//
// # After the faults
//
// After the faults, and again after the final power failure of the machines that have disks, a
// client runs each kind of operation on a written key. It also uses an unwritten key if it draws
// one. An operation that keeps failing for 5 seconds is reported as "recovery broken". Operations
// of kind Other are left out.
//
// A server that exits after the faults is restarted every 50 ms. The pauses double once 12 starts
// in a row have ended with the same error, without a commit or a change in the number or size of
// the files. They become shorter again towards the time limit, so that a server which only waits
// for something still starts in time.
//
// The fixed plans that follow the generated ones cut the power at each of the first eight writes
// and syncs. With Scenario.DiskLosses, they also replace each disk with an empty one.
//
// # Detecting code that bypasses the simulator
//
//   - The plans of the first 300,000 events run twice, and then every eighth one.
//   - A task that blocks on a mutex or a channel for two seconds is reported with its stack.
//   - A plain goroutine that uses the machine is reported with the line of its go statement. Only
//     the first 5,000 events of one run without faults are checked for that. Later, such a call panics.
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
//	U3  A failure is a short report, and a small plan that fails the same check,
//	    in testdata/tornpage/TEST/. It runs first from then on. Keep it: green
//	    again, it is a regression test, which also runs nearby schedules once an
//	    edit has shifted its own. The report names every fault that took effect
//	    and that the failure needs.
//	U4  A pass is one line (go test -v), which names the faults that struck and
//	    warns of those that never did. What happened in the first seed follows it.
//
// # Flags
//
// Each has a twin in the environment, such as TORNPAGE_SEEDS=200, which works for
// "go test ./..." too, where some packages do not know the flags.
//
//	-tornpage.seeds=200   run so many seeds; default 50, or more if they are short
//	-tornpage.seed=7      run this one, or start there
//	-tornpage.for=5m      start seeds for this time
//	-tornpage.strategy=S  draw plans with these strategies; default swarm,windows
//	-tornpage.plan=FILE   run a plan or a bundle; with -v the processes' log is shown;
//	                      with seeds, seed, for or shard, run it under those seeds
//	-tornpage.shard=1/4   run one part of the seeds
//	-tornpage.shrink=0    do not shrink; else a number of runs, or a time for the whole report
//	-tornpage.nearby=200  run so many schedules near each saved plan; 0: none
//	-tornpage.report=DIR  write a failure's HTML report and bundle, or the report of a pass
//	-tornpage.shell       open that run in the shell, in package simtest only; Linux allows piped commands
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
// # Helpers
//
//   - ExpectFailure(t, s, regexp): In place of Run: passes once a run fails with a matching
//     message, within 1,000 seeds.
//   - Tally(t, s, seeds): In place of Run: runs all seeds and returns their failures.
//   - Cleanup(m, f): Calls f when the process dies, to free a library's resources.
//   - RandReader(m, site): A seeded io.Reader.
//   - c.AnyNode(): A random server for c.Call, so that clients also reach deposed leaders.
//
// # Requests between servers
//
// host.Caller sends a request and waits for the answer, at most for a timeout that includes
// connecting. host.Answer is the other end. After host.ErrNotSent the request had no effect;
// after any other error it may still take effect.
//
//	host.Answer(m, Port, func(request []byte) []byte { return apply(request) }) // in the backup; it may block
//
//	backup := host.NewCaller(m, "backup", Port, 100*time.Millisecond) // in the primary
//	answer, err := backup.Call(record)
//
// # Methods of a script
//
//   - At(time), AtMark(process, mark), Occurrence(n), Wait(delay): When the following
//     actions happen. A mark counts from the start of the run.
//   - Cut(a, b), Crash(process), Kill(process), Pause(process), Do(action): Partition, power
//     failure, process crash, pause, or any plan action.
//   - Operate(action, server): An operator action of a plaingo scenario.
//   - For(duration), Heal(): Undo the last action after that time; end all faults.
//   - Set(key, value): Fix a setting, such as clients.
//   - Plan(t, scenario, seed): The ordinary plan that a seed runs.
//
// # Design decisions
//
//   - kvtest records an operation before issuing it, so a killed client leaves an unknown
//     write rather than a gap. Its default budget is in events, so every machine runs the
//     same seeds. It saves a failing plan before shrinking, in case the test times out.
//
// Reading route: simtest.go, client.go, script.go, tally.go, process.go, random.go.
// Package simtest/internal/driver runs the plans.
package kvtest
