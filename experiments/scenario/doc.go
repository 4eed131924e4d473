// Package scenario is the contract between storage designs, workloads and the
// runner in experiments/dbrun.
//
// A Design describes servers: their machines, boot functions, settings and the
// faults they tolerate. A Workload describes clients: their transactions and
// the checks of what they saw. experiments.Compose joins any design with any
// workload whose required Features it offers. Neither side imports the other or
// the runner; both receive an Env for each run.
//
// A setting is declared by reading it, in one place:
//
//	func read(v *scenario.Values) int64 {
//		return v.Config("batch.pages", "pages per write").Draw("2", "16").Measured("128").Int(4, 1, 1024)
//	}
//
// Declare(read) lists the settings for help and validation, Dims turns that
// list into the values seeds draw, and read(env.Values) gives a run its values.
//
// Trace hashes depend on the order of nodes, and a seed's plan on the order of
// fault targets, crash marks and drawn settings. Append to these lists; do not
// sort them.
//
// # Designs with checks or an engine of their own
//
// A design also describes itself to users:
//
//   - Checks: For each check that Topology.Verdicts returns, the rule and the sentence that
//     a failure report shows.
//   - Marks: What its marks mean, such as "the pages just written came from the double-write buffer".
//     A run then says how torn pages were repaired, and who filled a gap in a log.
//   - Aliases: Other names for its settings, such as the parameters of the system that it
//     models. They work in plans, --set and --vary.
//   - Variants, ModelledOn, CellNotes and RealSystem: The rows and notes of "tornpage guarantees".
//     Topology.Guarantees has each row's promises.
//   - Notes: Text that a study prints below its tables.
//   - WaitLabels: What reports call a wait event whose usual name would mislead.
//
// A design that implements db.Backend without package compute offers scenario.OwnEngine. If
// it acknowledges commits before they are durable, it also offers scenario.EpochCommits and
// reports each loss to Recorder.Rollback. design/ndb does both.
package scenario
