// Package experiments runs plans of the built-in scenarios and checks the results.
//
// # Model
//
// A scenario is a name such as local/register, the settings that its plans may
// have, and a topology: machines, processes and their boot functions. Run takes
// a plan (or Scenario.Plan draws one), runs it in a simulated world, and gives a Result:
// verdicts, statistics, the history and the trace hash. The same boot functions
// run on real machines, one OS process each; see Deploy.
//
// # Promises
//
//	X1  A Result depends on the plan alone.
//	X2  Within the scenario's budget a Result is green, or the engine has a bug.
//	X3  Beyond it, whatever was lost is reported by some verdict or by a process
//	    that refused to go on; nothing that was acknowledged vanishes unseen.
//	X4  Every run ends with power-off and recovery, and a read of every key, or
//	    of every row, with a check of every table and index.
//	X5  A long run (soak) has no faults and keeps no history: memory does not
//	    grow with its length. In exchange every outcome is known, so that audits
//	    compare every balance to the unit.
//
// Simulated time says nothing about a real machine's, unless an experiment says
// how it was calibrated.
//
// # Folders
//
// This package holds the lists of built-in designs and workloads (registry.go) and
// exports the runner (api.go, plans.go). Importing it links every design and SQL.
//
// What a run is made of:
//
//	scenario           the contract between designs, workloads and the runner
//	design/*           storage designs
//	workload/*         workloads
//
// How it runs. The first five link no database:
//
//	internal/setting   declares and reads settings
//	internal/run       a plan in a world: faults, clients, the final crash, verdicts
//	internal/narrative what happened in a run, in a few sentences
//	internal/search    plans from seeds: strategies, hunts, nearby schedules
//	internal/triage    from a failure to its report
//	internal/userrun   what a user's servers add to a run
//	internal/dbrun     what the database adds; internal/oracle checks its pages, WAL and syncs
//	internal/bench     measured and long runs, bulk loads
//	internal/deploy    real processes
//	internal/runner    the types that this package exports; it imports no design
//
// Testing your own code:
//
//	simtest/kvtest     go test for an engine written against host.Machine
//	simtest/plaingo    go test for unmodified Go servers
//	simtest            the same as kvtest, plus the built-in scenarios
//	crashtest          crash states of ordinary Go code
//	examples           adapters for SQLite, Pebble, goleveldb and etcd raft; scripts for "tornpage crash"
//
// Failures:
//
//	shrink             reduces a failing plan
//	story, bundle      the failure report, and the file that carries a failure
//	moment, convert    the state at an event, and exports
//	planted            runs the planted bugs of faults/zoo
//
// Measurement:
//
//	study              compares settings and designs; study/claims lists published claims
//	validate           lists the comparisons with real servers
//	internal/claims    experiments for the published claims
//	internal/fidelity  experiments against real servers, driven by server and pgbench
//	rig                measures real servers on emulated disks; a module of its own
//	calibration        fits the cost model to the data in measured
//	compare, report    tables and HTML reports of experiments; stats has their statistics
//
// Users' files and servers:
//
//	history, whatif    Jepsen histories and PostgreSQL WAL
//	serve              any design as a real server
//
// Teaching:
//
//	demo, playground   recorded demos, and the simulator in a browser
//	internal/torndemo  the torn-page demo as text
//	labs               programming labs
//
// The other folders forward the import paths of earlier releases.
package experiments
