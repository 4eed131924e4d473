package ndb

import (
	"slices"

	"tornpage/experiments/evidence/published/claim"
	"tornpage/experiments/study/compare"
)

// Names that end in a hyphen take a sysbench mode or a query type.
const (
	claimReplicas       = "ndb-replicas-"
	claimSSD            = "ndb-ssd-"
	claimDiskSSD        = "ndb-disk-ssd-"
	claimDiskHDD        = "ndb-disk-hdd-"
	claimQuery          = "ndb-query-"
	claimNetwork        = "ndb-network"
	claimTenGbit        = "ndb-10-gbit"
	claimSQLCPU         = "ndb-sql-cpu"
	claimScaling        = "ndb-scaling"
	claimSublinear      = "ndb-scan-fan-out"
	claimProduction     = "ndb-production"
	claimFailover       = "ndb-failover"
	claimSilentFailover = "ndb-failover-silent"
	claimGCPStop        = "ndb-gcp-stop"
	claimLoss           = "ndb-gcp-loss"
	claimScans          = "ndb-scan-limit"
)

const (
	moonshot = "Moonshot m300: 8 Atom cores, 32 GB, 1 Gbit/s, HDD or SSD; DataMemory 20G, IndexMemory 4G, RedoBuffer 64M, 8 threads, connection pool 8. "
	profile  = "The same cores, network and parameters, with PostgreSQL's CPU costs at an assumed fifth of the calibrated core's speed. "

	sysbenchSetup   = "sysbench OLTP complex (10 key reads and 4 range reads; read-write adds 2 updates, a delete and an insert) on 1 million rows."
	sysbenchScaling = "The same statements on 20,000 uniformly drawn rows, 56 clients per SQL node with pauses of up to 25 ms, a global checkpoint every 50 ms. "
	replicaCost     = "A third replica adds two data nodes. " +
		"Each range scan then has 24 partitions instead of 16, and the SQL node receives a reply from each."
	byAtom = "The assumed speed of the Atom decides whether an SQL node's CPU or its network fills first."
)

// unreadable is a claim whose chart is illegible. direction is any value with the stated effect.
func unreadable(name string, direction float64, unit compare.ClaimUnit, text string) compare.Claim {
	c := claim.Figure(name, direction, unit, text)
	c.Unreadable = true
	return c
}

func group(part, setup, scaling, explanation string, claims ...compare.Claim) []compare.Claim {
	for i := range claims {
		c := &claims[i]
		c.System, c.Source = "NDB", "HPE slides on MySQL Cluster at JR East Information Systems (December 2015, in Japanese; transcript without charts)"
		c.Case, c.Setup, c.Scaling, c.Explanation = part, moonshot+setup, profile+scaling, explanation
	}
	return claims
}

func claims() []compare.Claim {
	return slices.Concat(throughputClaims(), failureClaims(), queryClaims())
}

func throughputClaims() []compare.Claim {
	const percent = compare.PercentChange
	assumed := claim.Fitted("CPU speed")
	return slices.Concat(
		group("replicas", sysbenchSetup, sysbenchScaling, replicaCost,
			assumed(claim.Figure(claimReplicas+readOnly, -10, percent, "Three replicas instead of two cost about 10% of read-only throughput.")),
			assumed(claim.Figure(claimReplicas+readWrite, -10, percent,
				"Three replicas instead of two cost about 10% of read-write throughput."))),
		group("replicas", sysbenchSetup, sysbenchScaling, byAtom,
			assumed(claim.Between(claimSQLCPU, 90, 100, "% busy", "With three replicas, SQL nodes are at least 90% busy.")),
			assumed(claim.Figure(claimNetwork, 117, "MB/s", "With two replicas, SQL nodes fill their 1 Gbit/s link.")),
			unreadable(claimTenGbit, 1, percent, "A 10 Gbit/s network raises throughput (a recommendation, without a figure).")),
		group("scaling", sysbenchSetup, sysbenchScaling, "",
			unreadable(claimScaling, 2, compare.Times, "Throughput rises from 2 data and 2 SQL nodes to 10 and 14."),
			unreadable(claimSublinear, 0.5, compare.Times, "Throughput per data node falls from 2 to 10 of them, presumably because of range scans.")),
		group("replicas", sysbenchSetup, sysbenchScaling, "No commit waits for the disk while the redo buffer has room. "+
			"The slide compares two different clusters, and has no error bars.",
			claim.ByConstruction(claim.Between(claimSSD+readOnly, -2, 2, percent, "With memory tables, an SSD hardly changes read-only throughput (read here as within 2%).")),
			assumed(claim.Figure(claimSSD+readWrite, 5, percent, "With memory tables, an SSD adds about 5% of read-write throughput."))),
		group("disk-tables", "sysbench on 10 million rows with a 64 MB page buffer.", sysbenchScaling+"The page buffer holds three quarters of the pages.",
			"The size of the effect depends on the page buffer's hit rate.",
			unreadable(claimDiskSSD+readOnly, 0, percent, "Disk tables on SSD read about as fast as memory tables."),
			unreadable(claimDiskSSD+readWrite, -1, percent, "Disk tables on SSD are slower than memory tables under writes."),
			unreadable(claimDiskHDD+readOnly, -1, percent, "Disk tables on HDD are extremely slow to read."),
			unreadable(claimDiskHDD+readWrite, -1, percent, "Disk tables on HDD are slower than memory tables under writes.")))
}

func failureClaims() []compare.Claim {
	const setup, scaling = "3 SQL, 6 data and 2 management nodes, 3 replicas.", "The same layout under a paced TPC-B. Outages are upper bounds."
	timers := claim.NotTestable("The figure only reflects configured timers; tornpage experiment ndb shows ours.")
	return slices.Concat(
		group("failures", setup, scaling, "",
			claim.ByConstruction(claim.Figure(claimProduction, 2, "failures", "The production layout survives two node failures in one group, but not three.")),
			timers(claim.Between(claimFailover, 0, 1, "s", "Failover usually takes under a second (here: the process crashes).")),
			timers(claim.Figure(claimGCPStop, 4, "s", "With TimeBetweenEpochsTimeout=4000, a node that delays an epoch is removed after 4 s.")),
			timers(claim.Figure(claimLoss, 2, "s", "Redo reaches disk every 2 s (here: the commits lost by a power failure just before that)."))),
		group("failures", setup, scaling, "A silent failure is found only after four heartbeats of 5 s.",
			timers(claim.Between(claimSilentFailover, 0, 1, "s", "Failover usually takes under a second (here: the machine goes silent)."))),
		group("scan-limit", "MaxNoOfConcurrentScans is at most 500.", "64 scanning clients against a limit of 4.", "",
			claim.ByConstruction(claim.Figure(claimScans, 488, "(error code)", "Too many concurrent scans give temporary error 488."))))
}

func queryClaims() []compare.Claim {
	query := func(name, what string) compare.Claim {
		return unreadable(claimQuery+name, 1, compare.Times, "Time on the cluster relative to a single node: "+what+".")
	}
	large := unreadable(claimQuery+"large", 1, compare.Times, "On 100 million rows, which exceed InnoDB's buffer pool, two queries take about 14 s and 27 s.")
	large.NotTestable = "Only the leading digits are readable, none of InnoDB's, and the table does not fit in a simulation."
	return group("queries", "One table of 1 million rows, against InnoDB.",
		"20,000 rows, against the design local with a warm buffer pool. An index supplies the sort order, and an equality filter stands in for LIKE.", "",
		query(byKey, "one row by primary key"), query(byIndex, "1% of the rows by index"),
		query(sorted, "the same rows, sorted"), query(filtered, "a filter on a column without an index"), large)
}
