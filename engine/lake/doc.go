// Package lake is storage in the style of Neon and Lakebase: a stateless compute
// commits WAL to a quorum of safekeepers, and pageservers turn that WAL into
// page versions kept in an object store.
//
//	compute ──WAL──> safekeepers (2 of 3) ──committed WAL──> pageservers, replicas
//	   ^                  │ archive                            │    │ layers
//	   │                  └────────────> object store <────────│────┘
//	   └──────────────────────GetPage@LSN──────────────────────┘
//
// Start RunController, RunSafekeeper, RunPageserver and objects.Run as processes.
// Give a Writer to compute.Open and a Follower to replica.Run. Admin creates
// branches and moves shards and safekeepers.
//
// docs/designs/lake.md lists the tolerated faults and the differences from Neon. The
// scripts in testdata show each rule at work.
//
// # Rules
//
//	L1  A safekeeper votes once per term, and never in an older membership generation.
//	    Its replies report only synced state, which never goes back.
//	L2  A safekeeper accepts WAL only from the leader that it follows, in its own term
//	    and generation, and without gaps.
//	L3  A compute leads a term only with the votes of a quorum, and continues the most
//	    advanced log among them. In a joint membership a quorum is a majority of each set.
//	L4  WAL is committed once a quorum has synced it in the leader's term and in one generation.
//	L5  Committed WAL never changes. Readers and the archive get no other.
//	L6  Members change through a joint membership. It ends once a majority of the old
//	    members has entered it, and a majority of the new ones has all earlier commits.
//	L7  A safekeeper removes WAL only once it is archived, and the current owner of every
//	    shard has uploaded its layers.
//	L8  A shard's index names only uploaded layers. A layer is deleted only after an index
//	    without it is uploaded, and the owner's generation is confirmed.
//	L9  The controller publishes a cluster map only after storing it. Each attachment of a
//	    shard has a higher generation.
//	L10 GC keeps the byte horizon, the PITR window, leases and branch points. Reads and
//	    branches below the cutoff are refused.
//	L11 A read waits for the page's last-written LSN. A branch sees its ancestors as of
//	    its branch point.
//	L12 With an image threshold of K, a read replays fewer than 2K deltas.
package lake
