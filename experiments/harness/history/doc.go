// Package history reads the histories that other tools record, checks them and draws
// counterexamples. It implements "tornpage check"; docs/tools/histories.md has an example.
//
// formats.go turns a file into events, whose fields value.go parses. times.go orders them
// and operations.go pairs them. registers.go builds the input of package checkers,
// transactions.go that of package isolation, and levels.go names the isolation levels.
//
// This package is not supported API and may change in any release.
//
// # Formats
//
// The format is detected from the content. Keys and values may be any JSON value, or
// anything that Clojure prints. In a log, time stamps before an event are ignored; other
// messages and error text are skipped, and a warning counts those lines.
//
// Jepsen EDN, as a sequence or one vector, and Jepsen's history.txt or log:
//
//	{:process 0, :type :invoke, :f :cas, :value [1 2]}
//	INFO jepsen.util - 0 :ok :read 3
//
// JSON Lines or one array, with a record per event, or per operation in any order:
//
//	{"process":0, "type":"invoke", "f":"write", "key":"x", "value":1}
//	{"process":0, "f":"read", "key":"x", "value":1, "call":10, "return":25}
//
// After the line "tornpage history 1" or "tornpage transactions 1", respectively:
//
//	op 1 c1 -/0 put k2=5 committed 1..2
//	T1 s1 r3=17 w3=18 a4=7 r4=[7] committed 1..2
//
// An event has these fields:
//
//   - type: invoke, then ok, fail (no effect) or info (may take effect at any later time). A
//     missing completion counts as info. A failed cas says nothing about the register.
//
//   - f: read or get; write, put or set; delete; cas with [old new]; txn with steps [r key
//     value], [w key value] and [append key element].
//
//   - value: For a read or a successful write, the completion's value counts. A read of nil
//     means that the register is empty; Knossos accepts it in any state.
//
//   - key: Optional. Values of the form [key value], from jepsen.independent, work too, with
//     a cas of [key [old new]] or [key old new]. If only the shape of the values suggests
//     that form, a warning says so.
//
//   - process: Runs one operation at a time. Events of nemesis are ignored. It may be left
//     out if each completion fits only one running operation.
//
//   - time, or else index: Events are in real-time order. If this field disagrees with the
//     order of the lines, events are sorted by it, with a warning.
//
// Only the type decides an operation's outcome. If another field reports a failure, such as
// "ok": false or "status": 503, and the type is not fail or info, the file is refused. An error or
// status beside an explicit type ok only gets a warning. Other unknown fields are named in a
// warning, unless their event has the type fail or info. A record that gives one field twice is refused.
//
// The file is UTF-8, or UTF-16 with a byte order mark. Strings are compared character by character.
//
// Transactions may be given as completions only, as in Elle's examples, for levels without
// real-time order.
//
// # Levels
//
// Each level forbids the anomalies below, by Adya's names. Four of the names mean something else
// in Elle. To get Elle's meaning, use the level in the last column.
//
//	Level                   Forbids                                       Order      Elle's
//	read-uncommitted, pl-1  G0 (write cycles)                             none
//	pl-2                    also G1a, G1b and G1c                         none
//	read-committed          also reads that go back in time               session    pl-2
//	snapshot-isolation      also G-single, G-nonadjacent, lost updates    session    pl-si
//	repeatable-read         the same; write skew is allowed               session    pl-2.99
//	serializable            also G2-item (write skew)                     session    pl-3
//	strict-serializable     the same                                      real time
//
// read-uncommitted, read-committed, snapshot-isolation and serializable take Elle's
// prefixes, with Elle's meaning: strong-session- adds session order and strong- adds
// real-time order. Elle's other levels, such as monotonic-atomic-view and read-atomic, are
// not checked themselves: they hold if pl-si does (pl-3 for update-serializable), are broken
// if pl-2 is or if the anomaly found is one that they forbid by name, and are otherwise
// undecided.
//
// # Search
//
// Before the search, each register gets two checks whose cost does not grow exponentially
// with timed-out writes. They find stale reads and most other anomalies of a few operations.
// The tests compare the verdicts on the 102 Jepsen etcd logs in the porcupine module with
// that module's own.
//
// # Limits
//
//   - Registers may repeat values. In transactions, each value must be written to a key only once.
//   - Histories of banks, sets, queues, counters and locks are refused, as are string appends and predicates.
//   - Both checks are NP-complete, so a search can end undecided. For registers with repeated
//     values, it does so after 50 million steps or about 1.5 GB for one key. A long history of them is
//     searched 1,000 operations at a time, and as a whole only if that finds no order. For transactions,
//     it can do so when many registers are written without being read first.
//   - A file has at most 128 MiB, and one event at most 8 MiB.
//
// # Speed
//
// A list-append history of 72 MB and 257,000 transactions takes 4.7 CPU-seconds and 450 MB
// (median of 3 runs on a 2-core AMD EPYC virtual machine). To repeat it:
//
//	$ TORNPAGE_BENCH_HISTORY=$PWD/big.edn go test ./experiments/harness/history -run - -bench ListAppend
//	$ /usr/bin/time -v tornpage check big.edn
//
// # Design decisions
//
//   - check has its own EDN scanner. Jepsen's files hold whatever Clojure prints, which EDN
//     libraries refuse, and value trees took most of the memory.
package history
