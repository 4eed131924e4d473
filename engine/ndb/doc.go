// Package ndb is a shared-nothing in-memory cluster modelled on MySQL NDB Cluster.
//
// Data nodes hold hash-partitioned rows, replicated within node groups. SQL nodes
// implement db.Backend on top of them. Management nodes arbitrate.
// A commit is acknowledged once it is in the memory of every replica, and reaches
// disk with the next global checkpoint.
//
// This package is not supported API and may change in any release.
//
// # Rules
//
//	N1  Each row is linearizable, and nobody reads another's uncommitted write.
//	N2  A transaction commits on all replicas of all its rows, or on none.
//	N3  The active nodes of a group hold the same rows once no transaction is open.
//	N4  Once a view is activated, no node serves rows in an earlier or a rival view.
//	N5  Only a system restart loses acknowledged commits.
//	N6  A system restart keeps exactly the epochs up to some epoch, which is no older
//	    than the last complete global checkpoint. Lost epochs never return.
//	N7  A transaction never depends on one of a later epoch.
//	N8  An exhausted limit fails the statement and changes nothing.
//	N9  Every stored row decodes under its table's schema, and indexes match the rows.
//	N10 Whoever gets a lock on a table sees all writes of those that had locked it exclusively.
//
// A statement that reads several rows without locks may see only part of a concurrent
// commit. Isolation levels above read committed are refused.
//
// # Partitions
//
// A hash of the primary key selects a partition; each data node is the preferred primary of
// one partition per data thread. A table created without a primary key gets a hidden one. Unique
// index entries are partitioned by their own hash. Ordered indexes are local, so a scan goes to every
// data thread, which applies the filter and projection. The SQL node merges the results.
//
// # Transactions
//
//	prepare    SQL node -> coordinator -> primary (locks the row) -> backups -> coordinator
//	commit     coordinator (assigns the epoch) -> last backup -> ... -> primary (unlocks) -> coordinator -> SQL node
//	complete   coordinator -> last backup -> ... -> primary
//
// Reads go to the primary and take no lock. Deadlocks end by ndb.lock-timeout. DDL and
// VACUUM wait for a global checkpoint, so VACUUM makes all earlier commits durable.
//
// # Node failures
//
// Consecutive data nodes form a node group, whose members hold the same rows. A node has failed when
// its connection breaks, or when four heartbeat intervals pass in silence. The president, which is the
// most senior data node, then collects the open transactions of the survivors. A transaction commits
// if any replica has committed it, and aborts otherwise.
//
// The first rule that applies decides whether the survivors continue:
//
//	The survivors                                Result
//	lack a node group                            They shut down.
//	include a whole node group                   They continue.
//	have no management node configured           They continue, which can break every rule.
//	are fewer than half of the previous members  They shut down.
//	are more than half                           They continue.
//	are exactly half                             The first half to ask the arbitrator continues.
//	                                             Without an answer, they shut down.
//
// # Tables on disk
//
// With ndb.storage=disk, keys and indexes stay in memory, and rows live in pages behind ndb.page-buffer.
//
// # Durability and restarts
//
//   - Epoch (micro-GCP) (ndb.epoch): Groups commits so that none depends on a later epoch.
//     ndb.epoch-timeout removes a node that delays it.
//   - Global checkpoint (GCP) (ndb.gcp): All nodes sync their redo, then record the last
//     closed epoch as restorable.
//   - Local checkpoint (LCP) (after ndb.lcp of redo): A node writes all its rows, and drops
//     older redo once they are restorable.
//   - System restart (after all data nodes stopped): Restores the newest GCP. SQL nodes
//     restart too, which ends their sessions.
//
// A system restart waits for all data nodes. After ndb.partial-start, a whole node group and
// an up-to-date node of each other group suffice.
//
// A restarted node receives all new writes while it copies the older rows, and then becomes
// a primary again. ndb.add-group=1s adds a node group the same way and moves a share of
// every table to it. At the start and end of a copy, new transactions wait for open ones, at
// most one lock timeout.
//
// # Errors
//
//	NDB error      Cause                                                       Temporary
//	266            Lock wait timeout                                           Yes
//	410, 1221      Redo log full (ndb.redo), RedoBuffer full                   Yes
//	488            MaxNoOfConcurrentScans                                      Yes
//	233, 4006      MaxNoOfConcurrentOperations, MaxNoOfConcurrentTransactions  Yes
//	4010           A membership change aborted the transaction                 Yes
//	827, 625       Table full: DataMemory, IndexMemory                         No
//	826, 903, 640  Too many tables, ordered indexes, unique indexes            No
//	4009           No data node serves                                         No
//
// # Differences from MySQL
//
//   - A node failure aborts every uncommitted transaction that holds locks, not only those
//     that used the node.
//   - All data nodes exchange heartbeats, not only ring neighbours, and heartbeats are also
//     read leases. Studies and serve use MySQL's interval of 5 s. A plan with measure=on
//     defaults to 1.5 s, as NDB did before 7.2.
//   - Row locks are exclusive only, and backups serve no reads. Savepoints and table locks
//     are additions.
//   - A restarted node copies all its rows, not only changed ones. Nodes start their local
//     checkpoints independently, and write them to the redo log.
//   - Disk tables have no UNDO log. Checkpoints include their rows, and the tablespace is
//     rebuilt at each start.
//   - The setting ndb.storage puts all tables in memory or all on disk. In MySQL, disk tables
//     stand beside memory tables, mainly for large values.
//   - Joins are not pushed down to the data nodes.
//   - The scan limit is counted at the coordinator and gives 488. MySQL also has error 245
//     for it.
//   - MaxNoOfConcurrentOperations defaults to 4 million, so that pgbench -i fits in one
//     transaction. DataMemory is 20 GiB (MySQL: 98 MiB), and RedoBuffer is 64 MiB in
//     measured runs (MySQL: 32 MiB).
//   - Nodes get their configuration from the plan, not from a management node. A damaged
//     redo log stops its node until its disk is emptied.
//
// # Design decisions
//
//   - Every membership change resolves all open transactions. One mechanism covers
//     coordinator takeover, replica failure, joins and repartitioning, and gives the checker
//     a moment at which all nodes are comparable. The price is that a failure also aborts
//     transactions that did not involve the failed node.
//   - Heartbeats are read leases. Without them a partitioned primary serves stale rows until
//     it notices, and rows are not linearizable.
//   - Redo, local checkpoints and control records share one log of whole rows. Recovery
//     filters by epoch and never truncates, so an interrupted restart is harmless.
//   - Histories are checked once per timeline: as of just before each system restart, and at
//     the end. Dropping lost operations would leave them unchecked.
//
// Reading order, under internal: proto, transport, datanode, sqlnode, store, redo.
package ndb
