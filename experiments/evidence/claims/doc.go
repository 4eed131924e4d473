// Package claims compares published figures with what the testbed measures.
//
// The registry is the list of experiments: each compare.Experiment declares its Claims
// and reports their measured values. All but RDS run on the same cost model. Only the speed
// of the CPU differs, and never from claim to claim, so "not-reproduced" is a result and not a failure.
//
// This package is not supported API and may change in any release.
//
// # Adding a claim
//
// List a compare.Claim with its Kind in an experiment's Claims, and put its measured value
// in Report.Claims, as experiments/evidence/published/fpw does. An experiment is one line in
// experiments/evidence/validate/experiments.go.
//
// # Design decisions
//
//   - merge runs the shards' command again on their combined journals, so there is one code
//     path to a result. A hunt's shard keeps every seed's hash, because the hash of a set
//     depends on order.
//   - Claims are sharded by case, not by run. An experiment never sees a partial result, and
//     a case's runs share their bulk load.
//   - Only predicted claims test the model. A figure counts as fitted if an input was fitted to its
//     measurement, or if it rests on an assumed input for which the experiment gives no range.
//   - Sensitivity scales three groups of costs with plan settings. Varying each parameter
//     alone would multiply the runs.
package claims
