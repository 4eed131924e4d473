package lakebase

import (
	"fmt"
	"slices"

	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/study/compare"
)

const (
	claimWrites    = "lakebase-writes"
	claimWAL       = "lakebase-wal"
	claimBlowUp    = "lakebase-blow-up"
	claimWALBefore = "lakebase-wal-before"
	claimWALAfter  = "lakebase-wal-after"
	claimTail      = "lakebase-tail"
	claimReadP99   = "lakebase-read-p99"
	claimReadP50   = "lakebase-read-p50"
	claimIngest    = "lakebase-ingest"
	claimRollout   = "lakebase-rollout"
)

// computeSize is a row of the published table of new orders per minute (NOPM).
type computeSize struct {
	vCPUs               int
	fpw, pushdown, gain float64 // NOPM are rounded to thousands
}

var computeSizes = []computeSize{{4, 79e3, 95e3, 1.20}, {16, 96e3, 269e3, 2.81}, {32, 96e3, 439e3, 4.59}}

// claimName returns the name of the size's gain, or with a suffix that of one cell.
func (s computeSize) claimName(suffix string) string {
	return fmt.Sprintf("lakebase-%d-vcpu%s", s.vCPUs, suffix)
}

const fpwCell, pushdownCell = "-fpw", "-pushdown"

const (
	benchmarkSetup   = "HammerDB TPROC-C on 4, 16 and 32 vCPUs. Data size, clients, shards, checkpoint distance and image threshold are not stated."
	productionSetup  = "One production project on 56 vCPUs, which wrote 30 MB/s of WAL."
	regionSetup      = "All tenants of a region."
	benchmarkScaling = "TPC-C with one core and four clients per vCPU, on 32 warehouses of a thirtieth of the standard size; image threshold 32. " +
		"One shard ingests at the rate of Neon's own benchmark. The checkpoint distance is scaled to 32 MiB, and the lag limit to 4 MiB. "
	coresScaling = benchmarkScaling + "Repeated with twice the data, checkpoint distance and window."
	readsScaling = "TPC-C at 400 transactions a second on two small warehouses, with a 2 MiB buffer pool and image threshold 32. " +
		"A checkpoint every 18 s, as the default distance gives at 30 MB/s. Repeated at twice the size and rate."
	ingestScaling = "Batches of 100 rows with random keys into a table of 400,000 rows with two indexes, on 2 cores; a checkpoint every 4 MiB; " +
		"one shard. Repeated with twice the rows and checkpoint distance."
	rolloutScaling = "Client errors under TPC-B while full-page writes are switched every 100 ms."

	throughputReason = "With full-page writes, the pageserver's ingest limit caps throughput from 16 vCPUs on. Without them, it does only on 32. " +
		"A vCPU is a full core here, and contention between cores is not modelled."
	volumeReason = "Image volume depends on how many changes a page gets between two checkpoints."
	readsReason  = "The gain grows with the checkpoint interval, and depends on how often the compute reads pages that have many deltas. The source gives neither."
	ingestReason = "With full-page writes, most rows log an index page, and the pageserver's limit caps ingest. Without them the CPU does, and the source gives no compute size."

	assumedShards = "one shard, assumed with the published result known"
)

// measuredBy completes the claims that one part of the experiment measures.
func measuredBy(part, setup, scaling, explanation string, claims ...compare.Claim) []compare.Claim {
	for i := range claims {
		c := &claims[i]
		c.System, c.Source = "Lakebase", "Databricks blog: How Lakebase architecture delivers 5x faster Postgres writes"
		c.Case, c.Setup, c.Scaling, c.Explanation = part, setup, scaling, explanation
	}
	return claims
}

func throughputClaims() (all []compare.Claim) {
	for row, s := range computeSizes {
		cell := func(suffix, images string, published float64) compare.Claim {
			return claim.Figure(s.claimName(suffix), published, "NOPM", fmt.Sprintf("%d vCPUs make %.0f,000 new orders a minute with %s.", s.vCPUs, published/1000, images))
		}
		basis := claim.Fitted(assumedShards, "checkpoint distance")
		if row == 0 { // the CPU is the limit, with any number of shards
			basis = claim.Fitted("checkpoint distance")
		}
		gain := claim.Figure(s.claimName(""), s.gain, compare.Times,
			fmt.Sprintf("On %d vCPUs, image pushdown gives %.2f times the new orders per minute.", s.vCPUs, s.gain))
		all = append(all, claim.OneMeasurement(s.claimName(""), basis(gain),
			basis(cell(fpwCell, "full-page writes", s.fpw)), basis(cell(pushdownCell, "image pushdown", s.pushdown)))...)
	}
	headline := claim.Figure(claimWrites, 5, compare.Times,
		"Image pushdown raises write throughput fivefold (the gain on 32 vCPUs, rounded up).")
	headline.Measurement = all[len(all)-1].Measurement
	return append(measuredBy("cores", benchmarkSetup, coresScaling, throughputReason, all...),
		measuredBy(articleCase, benchmarkSetup, benchmarkScaling, throughputReason, claim.Fitted(assumedShards)(headline))...)
}

func claims() []compare.Claim {
	const times, percent = compare.Times, compare.PercentChange
	var (
		byDistance = claim.Fitted("checkpoint distance")
		byReads    = claim.Fitted("checkpoint interval", "buffer pool size", "image threshold")
		byIngest   = claim.Fitted(assumedShards, "cores", "index size")
		private    = claim.NotTestable("The figure depends on private production workloads that the source does not describe.")
	)
	return slices.Concat(
		throughputClaims(),
		measuredBy("cores", benchmarkSetup, coresScaling, volumeReason, claim.OneMeasurement(claimWAL,
			byDistance(claim.Figure(claimWAL, -94, percent, "WAL traffic falls by 94%.")),
			byDistance(claim.Figure(claimBlowUp, 15, times, "Full-page writes inflate the WAL by up to 15 times.")),
			byDistance(claim.Figure(claimWALBefore, 58, "kB", "With full-page writes, a transaction logs 58 kB.")))...),
		measuredBy("cores", benchmarkSetup, coresScaling, "What remains is heap and index records, whose volume depends on the transaction mix and the indexes.",
			claim.Predicted(claim.Between(claimWALAfter, 0, 4, "kB", "With pushdown, a transaction logs under 4 kB."))),
		measuredBy("reads", productionSetup, readsScaling, readsReason, claim.OneMeasurement(claimTail,
			byReads(claim.Figure(claimTail, 2, times, "Read tail latency improves twofold.")),
			byReads(claim.Between(claimReadP99, -50, -30, percent, "p99 read latency falls by 30% to 50%.")),
			byReads(claim.Figure(claimReadP50, -30, percent, "p50 read latency falls by about 30%.")))...),
		measuredBy("ingest", "One customer's synced tables.", ingestScaling, ingestReason,
			byIngest(claim.Figure(claimIngest, 62.0/17, times, "Ingest rises from 17,000 to 62,000 rows a second."))),
		measuredBy("rollout", "The whole fleet.", rolloutScaling, "",
			claim.ByConstruction(claim.Figure(claimRollout, 0, "errors/s", "The switch needs no restart and interrupts no client."))),
		measuredBy("", productionSetup, "", "", private(claim.Figure("lakebase-production-wal", 30, times, "WAL falls from 30 MB/s to 1 MB/s."))),
		measuredBy("", regionSetup, "", "",
			private(claim.Figure("lakebase-region-wal", 4, times, "A region's WAL falls by up to 4 times.")),
			private(claim.Figure("lakebase-region-p99", 3, times, "A region's p99 read latency improves by up to 3 times."))))
}
