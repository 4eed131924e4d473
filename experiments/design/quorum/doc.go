// Package quorum has three designs on the Aurora-style volume of engine/quorum:
// a single writer (Design), a cluster with automatic failover (Failover), and
// continuous backup with point-in-time restore (Restore).
//
// System gives the first two other quorums, and scenario.WithPolicies other policies: see docs/protocols.md.
//
// # Slow nodes
//
// Reads go to the segment that has answered fastest, so a slow node in the writer's zone sends them
// to another zone. With quorum.rebalance, the writer moves one segment at a time off a node whose
// reads or appends take over twice as long as those of the other zones. The segment goes to a spare
// in the same zone. quorum.move moves segments at random, to test that protocol. This study congests
// both nodes of the writer's zone:
//
//	tornpage study quorum/sysbench --vary quorum.rebalance=0s,100ms \
//		--set keys=20000 --set pool.pages=256 --set clients=4 --duration 3s \
//		--fault 'at 0s nic s1-m slow=500x' --fault 'at 0s nic s4-m slow=500x'
//
// # The storage monitor
//
// Unless quorum.rebuild is 0, there are two storage monitors, repair and repair2, and the object store metadata,
// all in the zone control. A monitor waits for at least 40 ms, whatever the setting. Unless the plan sets
// them, restart.delay becomes 20 ms, and the horizon moves past the repair of storage faults that never end.
//
// # Replicas and failover
//
// A replica's feedback (feedback.every) does not protect reads that are older than the writer's last
// restart.
//
// With three or more instances, the check "promotion" fails if a monitor passes over an instance that
// it has heard steadily. Plans default to one monitor, and while it is down the writer stops when its
// lease ends. Studies and serve default to three, of which any one may fail.
//
// cluster.beat must exceed a round trip, because clients wait only that long for the writer's address.
// cluster.lease must exceed cluster.beat by more than the network's jitter, which is up to nine times
// net.cross. Otherwise one late heartbeat causes a failover, and long transactions may never commit.
// The defaults of both grow with the latency.
//
// # Checks of the storage protocol
//
//   - quorums: WAL counts as durable only on a write quorum. A new writer reads a read
//     quorum of nodes that may vote. Every read quorum has all durable WAL, also while
//     members change. With a storage monitor, every epoch is reserved in the register, and
//     new members are filled before they are published.
//   - segments: A storage node refuses older writers, acknowledges only what it has synced,
//     drops no WAL that is still needed, and does not vote without WAL that it has
//     acknowledged. When it has copied a peer's pages, it has all of them, and none that was truncated.
//   - copies: At the end, every storage node has every page as it was written.
//   - backup: The backup gets only durable WAL, without gaps, and loses nothing that its
//     window or a pin needs.
//   - restore, restored pages: A point-in-time restore equals the database at that point.
//   - leases: A term has one writer and begins after earlier leases have ended. Every answer
//     needs a lease from a majority of monitors. A faulty minority neither stalls nor
//     deposes the writer.
package quorum
