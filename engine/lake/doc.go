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
// The scripts in testdata show each rule at work.
//
// # Tolerated faults
//
// The design tolerates any crashes, partitions and I/O errors that end, plus the loss or decay of
// one safekeeper's or pageserver's disk. It assumes that the object store loses nothing, and that no
// disk acknowledges a sync that it did not do. Config.Quorum must be a majority, and at least two.
//
// # Image pushdown
//
// A read replays a page's deltas on its last image. Full-page writes supply an image after each
// checkpoint. Without them, a chain of deltas grows until the next image layer. With an image
// threshold of K, a background task in the pageserver replaces a page's K-th delta with an image.
// Ingest waits only if the same page is due another image first, so a read replays fewer than 2K
// deltas. The default of 32 is a choice, since Lakebase has not published its value.
//
// Config.ImagePolicy replaces the threshold. It can also keep the page that a read has built, and build images of idle pages.
//
// # Rules
//
//	L1  A safekeeper votes once per term, and never in an older membership generation.
//	    Its replies report only synced state, which never goes back.
//	L2  A safekeeper accepts WAL only from the leader that it follows, in its own term
//	    and generation, and without gaps.
//	L3  A compute leads a term only with the votes of a quorum, and continues the most
//	    advanced log among them. A joint membership needs a quorum of each set.
//	L4  WAL is committed once a quorum has synced it in the leader's term and in one generation.
//	L5  Committed WAL never changes. Readers and the archive get no other.
//	L6  Members change through a joint membership. It ends once the old members that have
//	    not entered it are no quorum, and a quorum of the new ones has all earlier commits.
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
//	L13 A shard receives the records that change its pages or no page, and shard 0 also
//	    the ends of transactions with subtransactions. Of any other record it gets only a stub,
//	    with the pages that the record initializes and, for shard 0, its transaction and
//	    whether that ends. An empty stub is left out.
//	    A heap record does not go to the shard of its visibility map page for that page's
//	    sake. The stub has a note of the blocks and bits to clear, like Neon's ClearVmBits.
//
// # Memory
//
// What the servers hold in memory, and its bound:
//
//   - WAL and page images that a shard has not flushed: lake.layer-memory per timeline, by
//     default four times lake.flush. A flush starts at half of it, also during a compaction.
//     At the limit ingest waits, and with it reads of newer pages.
//   - Compaction and image layers: One lake.layer-file for each of the lake.compaction
//     inputs, and the file being built.
//   - Files in transit: lake.transfers per shard and direction, and per safekeeper.
//   - Directories of layer files: A quarter of lake.layer-memory.
//   - A safekeeper's WAL: Uncommitted WAL and the last lake.safekeeper-buffer bytes. It
//     reads the rest from disk.
//   - Object store: Keys, and requests in progress. On real processes it refuses puts beyond
//     96 MiB, and clients retry.
//
// A pageserver also keeps a delta counter for each changed page. lake.cache bounds its local
// disk at every download and flush. Once that cache is full, a miss fetches only the bytes
// it needs, and a file displaces others at its eighth miss.
//
// # Departures from Neon
//
//   - A member is a safekeeper's copy, with a random ID. Disk loss needs no protocol of its
//     own. Any journal damage or missing WAL discards all of that safekeeper's copies.
//   - The controller chooses GC cutoffs, in the same object as the branch list. Branch
//     creation cannot race with GC. Without the controller, running computes go on but new
//     ones cannot start.
//   - Lagging safekeepers recover from peers, also after an election. A compute never
//     downloads WAL to start.
//   - A compute keeps its term across a membership change. No election is needed, but
//     commits wait until a quorum of the new set has caught up.
//   - Local layer files are an unsynced cache. There is no disk-consistent LSN, and a
//     restarted pageserver is cold.
//   - Every shard tracks the sizes of all relations, where in Neon only shard 0 does. A
//     shard needs them to hide its pages after a truncation.
//   - A safekeeper decodes the WAL anew for each shard. A single shard gets it undecoded.
//   - Shards receive less than Neon's do before compression, in three ways. Neon tells shard 0
//     the key and LSN of every block of other shards, where a stub names only initialized pages.
//     Neon sends a copy of a record for each of its blocks, and expands a record that is only an
//     image to 8 KiB, where a shard here gets the record once, as it is. Neon sends commits and
//     most other metadata to every shard, where a commit goes only to the shard of its status page,
//     and as a stub to shard 0.
//   - A shard that gets a heap record anyway files it, and not a note, under the visibility map's page.
//   - Redo runs inside the pageserver. Long chains cost less than with a separate redo
//     process.
//   - An image layer covers a shard's whole timeline. It waits until the deltas above the
//     last one reach a quarter of its size.
//   - In measured runs lake.flush is 64 MiB, lake.layer-file 4 MiB and lake.stripe 256
//     pages; Neon has 256 MiB, 128 MiB and 2,048 pages. Simulated databases, which are
//     small, still have several layers and use every shard.
//   - The number of L0 layers causes no backpressure; Neon's begins at 30. Slow compaction
//     lengthens reads but does not slow writes.
//
// # Limits
//
//   - There is one database and one controller, and at most 256 timelines. The shard count is fixed
//     at creation. A new timeline needs a safekeeper in each slot of its membership.
//   - No proxy wakes a suspended compute, and no monitor promotes a replica. A fenced compute can
//     serve stale reads until it reaches a safekeeper.
//   - Branches and reads in the past take an LSN, not a timestamp.
//   - Uncommitted WAL of a crashed compute keeps the safekeepers' journal files until that
//     timeline is opened again or deleted.
//   - A restarted controller holds the GC cutoff for one whole PITR window.
//
// # Design decisions
//
//   - A lake shard flushes between the steps of a compaction, in the same task, and uploads
//     its index afterwards. Memory stays bounded, layers have one writer, and compaction
//     debt still stalls writes.
package lake
