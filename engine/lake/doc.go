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
// docs/designs/lake.md lists the protocol rules, the tolerated faults and the
// differences from Neon. The scripts in testdata show each rule at work.
package lake
