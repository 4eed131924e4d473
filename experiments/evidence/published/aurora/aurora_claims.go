package aurora

import (
	"slices"

	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/study/compare"
)

const (
	machineSetup   = " 64 vCPUs; PostgreSQL in one zone on EBS with 45,000 IOPS."
	machineScaling = "The machine divided by 32: two cores at the fitted speed, and that share of the clients, the disk and the network. " +
		"Data, checkpoint distance and every other scaled size are divided by 1,024. Autovacuum is off on both sides. Repeated at twice the scale, and with other values of each input that the slides omit."
	transferScaling = "1,000 bank transfers a second per core, on two cores (short form: one). Repeated with twice the cores."
)

const fittedInput = "CPU speed, fitted to aurora-sustained"

// fromSlides completes a claim of the slides.
func fromSlides(c compare.Claim, explanation string) compare.Claim {
	c.Name, c.Explanation = claimPrefix+c.Name, explanation
	c.System, c.Source = "Aurora", "Mark Porter, AWS: slides on Amazon Aurora PostgreSQL, 31 May 2017 (Japanese edition)"
	return c
}

func absolute(name string, published float64, unit compare.ClaimUnit, text, explanation string) compare.Claim {
	return fromSlides(claim.Figure(name, published, unit, text), explanation)
}

func ratio(name string, published float64, text, explanation string) compare.Claim {
	return absolute(name, published, compare.Times, text, explanation)
}

func atLeast(name string, published float64, text, explanation string) compare.Claim {
	return claim.AtLeast(ratio(name, published, text, explanation))
}

func untestable(name, text, reason string) compare.Claim {
	return claim.NotTestable(reason)(absolute(name, 0, "", text, ""))
}

func measuredBy(part, setup, scaling string, claims ...compare.Claim) []compare.Claim {
	for i := range claims {
		claims[i].Case, claims[i].Setup, claims[i].Scaling = part, setup, scaling
	}
	return claims
}

var (
	// The benchmarks share one fitted input. The range of each figure covers the assumed ones.
	fromTheFit = claim.PredictedFrom(fittedInput, "assumed: checkpoint distance, EBS speed, clients, key distribution, protocol, WAL compression")
	timers     = claim.NotTestable("The figure reflects timers and process starts, which AWS does not publish and the testbed does not model.")
)

func auroraClaims() []compare.Claim {
	return slices.Concat(throughputClaims(), benchmarkClaims(), architectureClaims())
}

// Why the benchmarks have the values that they have.
const (
	diskBound  = "Page images and checkpoint writes fill PostgreSQL's disk, while quorum storage is limited by the writer's CPU."
	flushBound = "PostgreSQL waits for WAL flushes, but not much longer than quorum storage waits for the writer's CPU."
	cpuBound   = "The writer's CPU limits both sides, so PostgreSQL's page images cost it little."
	shortGap   = "A shorter distance logs and writes more pages per transaction. Here the saturated disk makes checkpoints overrun the shortest one fourfold."
)

// throughputClaims come from closed loops of clients on the scaled machine.
func throughputClaims() []compare.Claim {
	const perSecond = "writes/s"
	simulated := func(part, setup string, claims ...compare.Claim) []compare.Claim {
		for i := range claims {
			if claims[i].Kind == "" {
				claims[i] = fromTheFit(claims[i])
			}
		}
		return measuredBy(fullSize+part, setup+machineSetup, machineScaling, claims...)
	}
	return slices.Concat(
		simulated("pgbench", "pgbench at scale 2,000 (30 GiB) for an hour.",
			atLeast("pgbench", 2, "Peak throughput on pgbench is at least twice that of PostgreSQL.", flushBound),
			atLeast("jitter", 3, "Throughput is at least three times steadier, with 1,280 clients against 512 (read as the coefficient of variation).",
				"The baseline varies over its checkpoint cycle. Commits complete in bursts, which adds sampling noise to both sides.")),
		simulated("sysbench", "sysbench write-only on 30 GB.", claim.OneMeasurement("sysbench",
			fromSlides(claim.Between("sysbench", 2, 3, compare.Times, "Throughput on sysbench is two to three times that of PostgreSQL (here: peak against peak)."), diskBound),
			ratio("connections", 3, "With many connections, throughput is three times that of PostgreSQL.", flushBound))...),
		simulated("response", "sysbench write-only on 23 GiB.",
			atLeast("latency", 2, "Responses are more than twice as fast.", "With a fixed number of clients, mean latency is the inverse of throughput. "+diskBound),
			atLeast("latency-spread", 10, "Response times are at least ten times steadier (read as the standard deviation).",
				"Queueing for the CPU spreads both sides. A scaled checkpoint is too small to stall commits for seconds.")),
		simulated("sizes", "sysbench write-only on 10 GiB.",
			ratio("10gb", 112_390.0/75_666, "On 10 GiB, Aurora makes 112,390 writes a second and PostgreSQL 75,666.", cpuBound)),
		simulated("sizes", "sysbench write-only on 100 GiB.", claim.OneMeasurement("100gb",
			absolute("postgres-100gb", 27_491, perSecond, "On 100 GiB, PostgreSQL makes 27,491 writes a second.", ""),
			ratio("100gb", 82_714.0/27_491, "On 100 GiB, Aurora makes 82,714 writes a second and PostgreSQL 27,491.", diskBound))...),
		simulated("sizes", "sysbench write-only on 10 GiB with 3,076 clients.",
			claim.Fitted("CPU speed")(absolute("sustained", sustainedWrites, perSecond, "Aurora sustains 120,212 writes in 30,045 transactions a second on 64 vCPUs.",
				"The writer's CPU is the limit. Its fitted speed also stands for contention among 64 hyperthreads of 2016, which is not modelled."))),
		simulated(errorsCase, "sysbench write-only with 3,076 clients, on 250 tables of \"25,00\" rows.",
			claim.Fitted("assumed: 25,000 rows in each table")(absolute("errors", 10.95/30.04473, "per 1,000",
				"The sustained run ignores 10.95 errors a second, here counted per 1,000 commits.",
				"Conflicts grow with the clients per row. The scaled setup has 32 times as many, so its count is divided by 32."))),
		simulated("sizes", "sysbench write-only on 10 GiB.", claim.OneMeasurement("checkpoints",
			absolute("checkpoint-2gb", 16_075, perSecond, "PostgreSQL makes 16,075 writes a second with 2.1 GB checkpoints.", shortGap),
			ratio("checkpoint-8gb", 32_765.0/16_075, "PostgreSQL makes 32,765 writes a second with 8.3 GB checkpoints, and 16,075 with 2.1 GB.", shortGap),
			ratio("checkpoint-12gb", 69_620.0/16_075, "PostgreSQL makes 69,620 writes a second with 12.5 GB checkpoints, and 16,075 with 2.1 GB.", shortGap),
			ratio("no-checkpoints", 92_415.0/69_620,
				"Aurora makes 92,415 writes a second without checkpoints, and PostgreSQL 69,620 with 12.5 GB ones.", cpuBound))...))
}

// benchmarkClaims time the work of one process, which gets the whole disk and network.
func benchmarkClaims() []compare.Claim {
	const redo = "Replay grows with the WAL since the last checkpoint, but reading and flushing the data does not."
	byCrash := claim.PredictedFrom(fittedInput, "assumed: kind and moment of the crash, EBS speed, key distribution")
	processStart := claim.NotTestable("Most of Aurora's recovery is probably the start of a process, which is not simulated.")
	return slices.Concat(
		measuredBy("load", "pgbench -i -s 2000 -F 90."+machineSetup, "The tables and indexes divided by 1,024, and loaded inside the server: "+
			"COPY without FREEZE, vacuum, and then the primary keys. Each row has a WAL record, where PostgreSQL has one for each page.",
			fromTheFit(ratio("load", 3, "Loading pgbench's tables is three times faster.",
				"One session's CPU limits both sides, because the load leaves the disk room. The slides do not say where PostgreSQL spent its time."))),
		measuredBy("recovery", "sysbench write-only on 10 GiB."+machineSetup,
			"Data and distances divided by 1,024 and by 256. The line through both recovery times is extended to the full size, so that no fixed cost is scaled up. "+
				"PostgreSQL is killed under a paced load, as a checkpoint completes, and so replays about one distance.",
			claim.OneMeasurement("recovery",
				byCrash(absolute("redo-2gb", 13, "s", "PostgreSQL recovers in 13 s with 2.1 GB checkpoints.", redo)),
				byCrash(ratio("redo-8gb", 52.0/13, "PostgreSQL recovers in 52 s with 8.3 GB checkpoints, and in 13 s with 2.1 GB.", redo)),
				byCrash(ratio("redo-12gb", 102.0/13,
					"PostgreSQL recovers in 102 s with 12.5 GB checkpoints, and in 13 s with 2.1 GB.", redo)))...),
		[]compare.Claim{
			processStart(ratio("recovery", 85, "Crash recovery is up to 85 times faster.", "")),
			processStart(absolute("recovery-time", 1200, "ms", "Aurora recovers in 1.2 s.", "")),
		})
}

func architectureClaims() []compare.Claim {
	const diagram = "A diagram, without a workload."
	const diagramLabel = "The figure is the label of a diagram, and no measurement of bytes."
	modelled := claim.ByConstruction(absolute("loss-rate", 1000*auroraGroup(acceleratedMTTF).ZoneLoss(1), "per 1,000",
		"A destroyed zone loses data only if two other copies are under repair.",
		"The reference is the closed-form model at an MTTF of 300 s and repairs of 10 s; AWS publishes no rate."))
	modelled.Source = "Derived from the published quorums by model.Durability"
	return slices.Concat(
		measuredBy(failoverGroup, diagram+" The baseline is RDS Multi-AZ.", "The writer loses power under two probing clients. Both designs have the same monitors and timers.",
			timers(ratio("failover", 2, "Failover takes under 30 s instead of about 60 s.",
				"Detection and DNS take equally long in both designs. They differ in WAL replay, and the probes leave little to replay; see aurora-redo-2gb.")),
			timers(fromSlides(claim.Between("failover-time", 0, 30, "s", "Failover takes under 30 s."), "")),
			timers(fromSlides(claim.Between("failover-detection", 15, 20, "s", "The first phase takes 15 to 20 s (read as failure detection)."), "")),
			timers(fromSlides(claim.Between("failover-recovery", 3, 10, "s", "The second takes 3 to 10 s (read as the rest, for a replica-aware client)."), ""))),
		measuredBy("traffic", diagram+" The baseline is RDS Multi-AZ.", "The scaled 10 GiB sysbench data at 2,500 transactions a second per core; bytes between servers, without replicas.",
			claim.Fitted("workload", "checkpoint distance")(ratio("traffic", 9, "Network traffic is a ninth of that of Multi-AZ.", "Mirrored traffic follows the pages dirtied per checkpoint, for which the slide names no workload. Quorum traffic is six copies of the WAL with framing."))),
		measuredBy("lag", "Not stated.", transferScaling+" The p99 from durable to visible, over 15 replicas.",
			claim.Fitted("network latency")(fromSlides(claim.Between("replica-lag", 0, 10, "ms", "Up to 15 replicas lag by single-digit milliseconds (under 25 ms in the roadmap)."), ""))),
		measuredBy("standby", diagram+" The baseline is streaming replication.", transferScaling,
			claim.ByConstruction(absolute("replica-writes", 0, "bytes/txn", "An Aurora replica writes nothing to storage.", "This holds by construction: a replica has no disk."))),
		measuredBy("commit", diagram, transferScaling,
			claim.ByConstruction(ratio("group-commit", 1, "Group commit has no timer (read as: a lone commit takes as long as one under load).", "")),
			claim.ByConstruction(ratio("foreground", 1, "Only receiving and syncing WAL delays a commit (read as: page disks 100 times slower do not).", "")),
			claim.ByConstruction(ratio("zone-loss", 1, "With a 4/6 quorum, writes continue when a zone fails (read as: at the same rate).", ""))),
		measuredBy(durabilityCase, "Six copies in three zones, 4/6 writes, 3/6 reads and 10 GB segments.",
			"The engine loses the disks of one zone and of each subset of the other nodes. A Monte Carlo simulation of failures and repairs samples those outcomes.",
			claim.ByConstruction(absolute("durability", 3, "copies", "Data survives the loss of a zone and one more copy.", "")), modelled),
		[]compare.Claim{
			untestable("log-copies", "The writer sends its log six times.", diagramLabel),
			untestable("standby-writes", "A PostgreSQL standby has the same write load as its primary (70% of each).", diagramLabel),
			untestable("64tb", "A volume grows to 64 TB.", "That is too much data to simulate."),
			untestable("s3", "Backups in S3 have eleven nines of durability.", "The redundancy inside the object store is not modelled."),
		})
}
