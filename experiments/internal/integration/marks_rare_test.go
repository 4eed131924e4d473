package integration_test

// rareMarks are marks of the engine that no scenario on storage local must
// reach, with the reason.
func rareMarks() map[string]string {
	const (
		fullDisk = "only with a full disk, which few plans have"
		backup   = "a base backup, which only an asynchronous standby or a benchmark run takes"
		race     = "a race of two operations within one page visit"
		standbys = "a standby's disks, which storage local has none of: streaming/* must reach it"
		toggled  = "a setting that changes while the writer runs, which plans may ask for (fpw.toggle)"
		never    = "a defect, or a fault beyond the budget"
		given    = "damaged pages that are given up (zero-damaged), which no seed draws"
		lasting  = "a pool that outlives its process (pool.lasting), which seeds of storage quorum draw"
	)
	return map[string]string{
		"basebackup.images-forced":   "a base backup while full-page writes are off; TestRunningBackupForcesImages has one",
		"basebackup.read-begun":      backup,
		"basebackup.read-ended":      backup,
		"btree.deletion-raced":       race,
		"btree.half-dead-completed":  "a crash between the two records of a page's deletion",
		"btree.plant-raced":          race,
		"btree.scan-again":           race,
		"btree.split-left":           fullDisk,
		"buffer.inherited":           lasting,
		"buffer.left-by-another":     lasting,
		"buffer.left-in-change":      lasting,
		"buffer.left-too-new":        lasting,
		"buffer.refused":             fullDisk,
		"checkpoint.waits-for-space": fullDisk,
		"checkpoint.failed":          "only with sync-retry=on, which no seed draws",
		"commit.async":               "only with synchronous_commit=off, which no seed draws",
		"commit.grouped":             "two commits within one sync of the log, which a fast disk has few of",
		"commit.overtook":            "only with streaming.like=postgres, which no seed draws",
		"commit.unconfirmed":         "only with streaming.like=postgres, which no seed draws",
		"copy.begun":                 standbys,
		"copy.finished":              standbys,
		"copy.given-up":              standbys,
		"copy.log-flushed":           standbys,
		"copy.opened":                standbys,
		"copy.promoted":              standbys,
		"copy.restartpoint":          standbys,
		"fpw.changed":                toggled,
		"fpw.off-logged":             toggled,
		"fpw.on-logged":              toggled,
		"heap.page-full":             "the thin table's; its pages have room for every row's versions",
		"heap.prune-refused":         fullDisk,
		"heap.pruned":                "the thin table's: local/register must reach it",
		"local.cut-off-write":        race,
		"local.disk-full":            fullDisk,
		"local.space-returned":       fullDisk,
		"local.writeback-started":    "only with checkpoint.flush-after or writer.flush-after, which few plans have",
		"recovery.policy-repaired":   "a prototype's image policy; the tests of experiments/examples/ideas reach it",
		"page.written-without-image": "a prototype's image policy; the tests of engine/local and experiments/examples/ideas reach it",
		"wal.written-unsynced":       "only with wal.writer-delay, which few plans have",
		"local.waits-for-space":      fullDisk,
		"heap.blank":                 never,
		"page.torn":                  never,
		"page.zeroed":                given,
		"recovery.change-lost":       given,
		"recovery.doubt-settled":     "a torn page of a relation that the log cuts off later",
		"recovery.read-ahead":        "scenarios do not set local.Config.RedoAhead; storage local's crash tests do",
		"recovery.refused":           never,
		"replica.catalog-read":       "a replica's, which storage local has none of",
		"recovery.waits-for-space":   fullDisk,
		"table.unique-check-fetch":   "needs an index entry with the inserted key; the session tests of engine/compute pause there",
		"table.damage-found":         never,
		"txn.lock-upgrade-waited":    "two transactions that hold one table's lock and ask for a stronger one",
		"txn.xids-run-out":           "two thousand million transactions, or a test's first identifier",
		"vacuum.bypassed":            "vacuums of these scenarios bypass nothing, so that they clean indexes",
		"vacuum.cancelled":           "an autovacuum blocks a statement for a second",
		"vacuum.cut-interrupted":     "somebody waits for a table while its end is being cut",
		"vacuum.cut-refused":         "somebody holds a table for as long as vacuum waits",
		"vacuum.disk-full":           fullDisk,
		"vacuum.new-page":            "a crash between a relation's extension and the page's first record",
	}
}

// rareQuorumMarks are marks of what runs beside and below storage quorum, and of the
// baselines, that no scenario must reach, with the reason. Conversations and tests of
// the packages reach them.
func rareQuorumMarks() map[string]string {
	const (
		monitor      = "only with quorum.rebuild, which three plans in eight have; TestHuntsRebuild counts them"
		rot, lost    = "rot on a disk, which few plans have", "a lost disk, which few plans have"
		members      = "spare nodes and a silent or moved member, which few plans have together"
		two          = "two writers that open at a time, or one that dies while it does"
		long, region = "more time, or more log, than a run has", "a second region or object storage that is away, which few plans have"
		cancels      = "reads of tables on a replica: remote/* must reach it"
		standbys     = "a standby that is far behind or cut off at a bad time"
	)
	return map[string]string{
		"backup.copied":             region,
		"backup.gap":                region,
		"backup.log-read":           region,
		"backup.pin-expired":        long,
		"backup.snapshot-copied":    region,
		"backup.snapshot-disturbed": "a snapshot of a segment whose pages move on, which its own rules exclude",
		"backup.unavailable":        region,
		"blocks.damaged":            rot,
		"cluster.draining":          "a switchover, which only the correlated strategy draws",
		"cluster.released":          "a switchover, which only the correlated strategy draws",
		"cluster.proposed":          "cluster.monitors=3, which only the correlated strategy draws",
		"cluster.monitor-forgot":    lost,
		"feedback.expired":          "a replica that is silent for long",
		"feedback.too-long":         long,
		"hotlog.damaged":            rot,
		"hotlog.tail-cut":           "a power-off within a write of a node's log",
		"lazy.discard-resumed":      "a crash between a file's removal and the update of the chunk map",
		"lazy.discarded":            "a file is removed or truncated before it has loaded",
		"lazy.fetch-failed":         "a missing or corrupt chunk, which is beyond the budget",
		"lazy.fetch-retried":        "an object store outage during a fetch",
		"lazy.loaded-for-rename":    "a WAL segment is recycled before it has loaded",
		"lazy.restore-resumed":      "a crash while a restore creates its files",
		"objects.cleaned":           "a crash of the object service while it puts something",
		"objects.damaged":           rot,
		"objects.overloaded":        "puts of more than 96 MiB at once",
		"quorum.bad-datagram":       "damage on the network that a datagram's sum does not end at the host",
		"quorum.cut":                "a relation's end is cut off, which the thin table has not",
		"quorum.cut-refused":        two,
		"quorum.directory-damaged":  rot,
		"quorum.found-more":         long,
		"quorum.log-damaged":        rot,
		"quorum.log-lost":           lost,
		"quorum.member-filled":      members,
		"quorum.member-replaced":    members,
		"quorum.member-returned":    members,
		"quorum.member-suspected":   members,
		"quorum.page-damaged":       rot,
		"quorum.page-failed":        rot,
		"quorum.page-mended":        rot,
		"quorum.pages-gone-back":    rot,
		"quorum.pages-lost":         lost,
		"quorum.read-again":         "a page that no segment gives at once",
		"quorum.read-too-old":       "a replica that is far behind",
		"quorum.replacement-failed": members,
		"quorum.rival-forgotten":    two,
		"quorum.segment-moved":      members,
		"quorum.takeover-again":     two,
		"quorum.takeover-waits":     lost,
		"rebuild.filling":           monitor,
		"rebuild.moving-home":       monitor,
		"rebuild.published":         monitor,
		"rebuild.replacing":         monitor,
		"rebuild.reserved":          monitor,
		"rebuild.waiting":           monitor,
		"replica.behind":            "a client that has seen more than the replica, for as long as it waits",
		"replica.cancelled":         cancels,
		"replica.catalog-read":      cancels,
		"replica.cut":               "a relation's end is cut off, which the thin table has not",
		"replica.waited-for-reads":  cancels,
		"standby.broken-off":        standbys,
		"standby.stranded":          "only with standby.rebuild=off, which no seed draws",
		"standby.protected":         "only with standby.promote=on, which no seed draws",
		"standby.copy-interrupted":  standbys,
		"standby.log-gone":          standbys,
		"standby.page-made":         standbys,
		"volume.fenced":             "a second writer on one volume, which needs mirrored.failover=on",
	}
}
