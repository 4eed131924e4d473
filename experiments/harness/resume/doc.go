// Package resume keeps the results of a long job in a journal file, so that the job can
// continue after an interruption or be divided into shards. Studies, experiments, the
// planted-bug scoreboard and the shards of a hunt use it.
//
// A job opens a [Journal] with [Open] or [OpenShard], and wraps each unit of work in [Once].
// [MergeShards] combines the journals of all shards. Running the job again on the combined
// journal then gives the whole result without repeating any work.
//
// This package is not a supported API, and may change.
//
// This package is not supported API and may change in any release.
package resume
