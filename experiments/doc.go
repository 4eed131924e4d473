// Package experiments runs plans of the built-in scenarios and checks the results.
//
// # Model
//
// A scenario is a name such as local/register, the settings that its plans may
// have, and a topology: machines, processes and their boot functions. Run takes
// a plan (or Scenario.Plan draws one), runs it in a simulated world, and gives a Result:
// verdicts, statistics, the history and the trace hash. The same boot functions
// run on real machines, one OS process each; see package dbrun/deploy.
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
// runs their plans (plans.go). Importing it links every design and SQL.
//
// docs/architecture.md lists the other folders, and follows one run through the code.
package experiments
