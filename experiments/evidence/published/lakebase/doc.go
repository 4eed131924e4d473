// Package lakebase is the experiment that tests what Lakebase published about
// replacing full-page writes with image pushdown.
//
// This package is not supported API and may change in any release.
//
// # Reading the results
//
// The simulation has 32 warehouses of a thirtieth of the standard size, four clients per
// core and a checkpoint every 32 MiB. A vCPU is a full core here, and contention between
// cores is not modelled, so throughput per vCPU falls less than published. A shard ingests
// WAL at lake.ingest-rate, and back-pressure holds the writer to that. The article does not give
// the number of shards. One was assumed with its result known, and the case "article" shows two, four and
// eight as well. Nor does it say whether its safekeepers filtered the WAL for each shard, as these do.
//
// What pushdown saves on reads depends on the checkpoint interval, on how often the buffer pool
// misses hot pages, and on the image threshold. The source gives none of them. The case "reads"
// varies the interval. The case "article" has one of 500 ms, at which chains are too short for a gain.
//
// In the ingest case, random keys make almost every row log an index page, so the shard's
// ingest rate limits the run with FPW. With pushdown, the two assumed cores do.
package lakebase
