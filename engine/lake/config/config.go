// Package config holds the configuration that all processes of a lake
// deployment share, and the events that they report.
package config

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/policy"
	"tornpage/engine/wal"
)

// TimelineID identifies a timeline: the main one (0) or a branch. IDs are never reused.
type TimelineID uint32

// Quorum says that a timeline has Members safekeepers, of which an election or a commit needs Size.
// If that is no majority, two quorums can miss each other, and commits get lost.
type Quorum struct{ Size, Members int }

// String returns a form such as 2/3.
func (q Quorum) String() string { return fmt.Sprintf("%d/%d", q.Size, q.Members) }

// RecordOverhead is what storing one page version costs a shard beyond its record,
// in bytes of Config.IngestRate. With it, a rate of 300 MB/s gives both figures of Neon's
// bench_ingest on an im4gn.2xlarge: 69 MiB/s of 100-byte values, and 278 MiB/s of 8 KiB values.
// That benchmark leaves out WAL decoding, and both figures are for sequential keys. Random keys give 47 MiB/s instead of 69.
const RecordOverhead = 320

// Config describes a deployment. A zero field selects the stated default.
type Config struct {
	// Safekeepers names at least Quorum.Members processes. A membership has that many slots, and the
	// i-th safekeeper can fill slot i mod Quorum.Members. Those after the first of each slot are spares.
	Safekeepers []string
	Quorum      Quorum         // fixed when the deployment is created; default 2 of 3
	Pageservers []string       // at least one process
	Controller  string         // the storage controller's process; default "controller"
	Objects     objects.Config // the object store
	Transfers   int            // layer files that a shard, or WAL segments that a safekeeper, transfers at a time; default 16
	Port        host.Port      // where all of them listen; default 51
	Disk        string         // the disk of each safekeeper and pageserver; default "data"

	// Shards and StripePages distribute pages over pageservers. They are fixed
	// when the deployment is created. Defaults: one shard per pageserver, 2,048 pages.
	Shards, StripePages int

	// Compute.
	FullPageWrites     bool          // the initial setting; see Writer.SetFullPageWrites
	CompressImages     bool          // compress full-page images
	ImageCodec         wal.Codec     // for CompressImages; default pglz
	CheckpointBytes    uint64        // WAL between redo points; 0: no limit
	CheckpointRecords  uint64        // records between redo points; 0: no limit
	CheckpointInterval time.Duration // time between redo points; 0: no limit
	MaxUncommitted     int           // WAL bytes that may await a quorum; default 16 MiB
	MaxIngestLag       uint64        // committed WAL bytes a shard has not ingested; default 16 MiB
	MaxFlushLag        uint64        // the same, not uploaded; default 8, and at least 2, flush distances
	WALRate            int64         // WAL bytes per second that the compute may write; 0: no limit
	WALBurst           time.Duration // how long unused WALRate is saved up; default 1 s

	// Safekeepers.
	SegmentBytes     int // size of a journal file and of an archived WAL object; default and maximum 4 MiB
	SafekeeperBuffer int // committed WAL bytes kept in memory, per timeline; default 8 MiB

	// Pageservers.
	ImageThreshold int           // image pushdown: deltas of a page before it gets an image; 0: off
	ImagePolicy    ImagePolicy   // if set, it replaces ImageThreshold
	IdleInterval   time.Duration // how often ImagePolicy is asked about idle pages; 0: never

	// NewPolicies, if set, is called at each start of a writer, which follows its CommitDelay.
	NewPolicies         func(host.Machine) policy.Set
	IngestRate          int64         // bytes per second that a shard stores, counting RecordOverhead; 0: no limit
	FlushDistance       uint64        // WAL bytes per in-memory layer; default 64 MiB
	LayerMemory         int64         // memory for the in-memory layers of a timeline, per shard; default 4 flush distances, and at least 16 MiB
	FlushInterval       time.Duration // longest time before WAL is flushed and archived; default 10 min
	LayerFileBytes      int           // target size of a layer file; default 4 MiB
	CompactionThreshold int           // L0 layers that are merged into an L1 layer; default 10
	ImageLayerThreshold int           // L1 layers before an image layer is due; default 3
	CacheBytes          int64         // layer files kept on local disk, per shard; default 16 GiB

	// Retention. History stays readable while any of the first three covers it.
	GCHorizon  uint64        // WAL bytes; default 64 MiB
	PITR       time.Duration // point-in-time recovery window; default none
	Lease      time.Duration // how long a silent replica holds back GC; default 1 min
	GCInterval time.Duration // how often the cutoff advances; default 10 s

	// Failure detection.
	Timeout   time.Duration // of a request; default 2 s
	Heartbeat time.Duration // between the controller's heartbeats; default Timeout/2
	Offline   time.Duration // silence after which a node's work is moved; default 3 Timeouts

	Events Events
}

// ImagePolicy reports whether a pageserver builds an image of a page now. It is asked for each
// delta that arrives, and after each read. It must not block, and may be asked twice about one delta.
//
// After a delta, a background task replays the chain. After a read, the page that was just built
// is stored, unless its LSN is in a layer that has been flushed, or Config.LayerMemory is used up.
//
// With Config.IdleInterval, it is also asked about each page that has deltas and has not changed for that long.
// It is asked again whenever the page's idle time has grown by an eighth.
type ImagePolicy func(PageChain) bool

// PageChain describes a page's history since its last image to an ImagePolicy.
// Its times begin anew when a shard restarts or moves.
type PageChain struct {
	ID     page.ID
	IsRead bool // the pageserver has just served the page
	Deltas int  // that this read replayed, or that have arrived
	Reads  int  // that this pageserver has served, including this one

	IsIdle bool          // neither a read nor a delta caused this call; see Config.IdleInterval
	Bytes  int           // of the WAL records of those deltas
	Age    time.Duration // since the oldest delta arrived
	Idle   time.Duration // since the newest delta arrived

	Record  wal.Kind // of the WAL record that is the new delta; zero with IsRead or IsIdle
	XID     uint32   // of that record's transaction, if it has one
	IsIndex bool     // the page belongs to a B-tree
}

// Events are optional callbacks for checks and metrics. They must not block or
// keep the slices that they are given.
type Events struct {
	// Elected reports that a compute won a term whose WAL begins at start.
	Elected func(timeline TimelineID, term uint64, start wal.LSN)
	// Committed reports WAL that reached a quorum, before any other process
	// learns of it. A new compute first reports its start LSN, with no records.
	Committed func(timeline TimelineID, term uint64, from wal.LSN, records []byte)
	// SafekeeperCommitted reports WAL that a safekeeper now regards as committed.
	SafekeeperCommitted func(node string, timeline TimelineID, from wal.LSN, records []byte)
	// SafekeeperReplied reports the state of a copy that a safekeeper's reply has just vouched for.
	SafekeeperReplied func(SafekeeperState)
	// SafekeeperRestarted reports a copy that a safekeeper has read from its journal.
	SafekeeperRestarted func(SafekeeperState)
	// PageRequested reports that a compute asks for a page, and says that it has not changed after an LSN.
	PageRequested func(timeline TimelineID, id page.ID, notModifiedSince, lsn wal.LSN)
	// PageServed reports a GetPage request and the deltas replayed for it.
	PageServed func(timeline TimelineID, id page.ID, deltas int)
	// VersionStored reports that a pageserver has stored a version of a page: a delta, or a
	// base such as an image. An image that pushdown builds replaces the delta at its LSN.
	VersionStored func(timeline TimelineID, id page.ID, lsn wal.LSN, isDelta bool)
	// Ingested reports what the change of one page has used of a shard's Config.IngestRate.
	Ingested func(shard uint32, bytes int)
	// ShardAttached reports that a pageserver has taken over a shard. progress may be called at any later time.
	ShardAttached func(shard uint32, progress func() ShardProgress)
	// ImageBuilt reports that pushdown has replaced a delta with an image.
	ImageBuilt func(bytes int)
	// LayerUploaded reports that an object of a layer file has been stored.
	LayerUploaded func(key string, bytes int)
	// IndexChanged reports the layer objects of an index that a shard has loaded or uploaded.
	IndexChanged func(shard uint32, generation uint64, keys []string)
	// IndexCovers follows IndexChanged, with the LSN up to which that index holds a timeline.
	IndexCovers func(shard uint32, generation uint64, timeline TimelineID, lsn wal.LSN)
	// UploadAccepted reports that the controller takes a shard's layers to be uploaded up to lsn.
	UploadAccepted func(shard uint32, timeline TimelineID, lsn wal.LSN)
	// ObjectDeleted reports that a shard has deleted an object.
	ObjectDeleted func(shard uint32, key string)
	// LeaseGranted reports that history from lsn on is retained for a holder.
	LeaseGranted func(timeline TimelineID, holder uint64, lsn wal.LSN)
	// CutoffChosen reports the GC cutoff that the controller is about to store.
	CutoffChosen func(timeline TimelineID, cutoff wal.LSN)
}

// ShardProgress is how far a shard has got with the main timeline.
type ShardProgress struct {
	IngestedLSN, UploadedLSN wal.LSN
	// DeltaBytes is the size of the layers above the newest image layer, with those in memory.
	DeltaBytes int64
}

// SafekeeperState is the durable state of one safekeeper's copy of a timeline.
type SafekeeperState struct {
	Node       string
	Timeline   TimelineID
	Copy       uint64  // differs after the node has lost the timeline and joined again
	Generation uint64  // of the membership
	Term       uint64  // the highest that it has voted in or seen
	LeaderTerm uint64  // of the compute whose WAL it follows
	StartLSN   wal.LSN // WAL below has been removed
	FlushLSN   wal.LSN
}

// Validate returns an error if no deployment can run with c.
func (c *Config) Validate() error {
	names, quorum := slices.Concat(c.Safekeepers, c.Pageservers), c.WithDefaults().Quorum
	switch {
	case quorum.Size < 1 || quorum.Size > quorum.Members:
		return fmt.Errorf("lake: Quorum is %v; its Size must be from 1 to its Members", quorum)
	case len(c.Safekeepers) < quorum.Members || len(c.Pageservers) == 0:
		return fmt.Errorf("lake: %d safekeepers and %d pageservers; name at least %d and 1", len(c.Safekeepers), len(c.Pageservers), quorum.Members)
	case len(slices.Compact(slices.Sorted(slices.Values(names)))) != len(names):
		return fmt.Errorf("lake: a name occurs twice in %q; each safekeeper and pageserver needs its own process", names)
	case c.Objects.Server == "":
		return errors.New("lake: Objects.Server is empty; name the object store's process")
	case c.ImageCodec > wal.Zstd:
		return fmt.Errorf("lake: ImageCodec is %d; use wal.PGLZ, wal.LZ4 or wal.Zstd", c.ImageCodec)
	case c.SegmentBytes > maxSegment:
		return fmt.Errorf("lake: SegmentBytes is %d; the maximum is %d", c.SegmentBytes, maxSegment)
	case min(c.Shards, c.Transfers, c.StripePages, c.MaxUncommitted, c.SegmentBytes, c.SafekeeperBuffer, c.ImageThreshold, c.LayerFileBytes, c.CompactionThreshold, c.ImageLayerThreshold) < 0,
		min(c.CheckpointInterval, c.FlushInterval, c.PITR, c.Lease, c.GCInterval, c.Timeout, c.Heartbeat, c.Offline, c.WALBurst, c.IdleInterval) < 0,
		min(c.CacheBytes, c.LayerMemory, c.WALRate, c.IngestRate) < 0:
		return errors.New("lake: a size or duration is negative; use 0 for the default")
	}
	return nil
}

const maxSegment = 4 << 20

// WithDefaults returns a copy of c with its defaults filled in.
func (c Config) WithDefaults() *Config {
	c.Quorum = cmp.Or(c.Quorum, Quorum{Size: 2, Members: 3})
	c.Controller = cmp.Or(c.Controller, "controller")
	c.Port = cmp.Or(c.Port, 51)
	c.Transfers = cmp.Or(c.Transfers, 16)
	c.Disk = cmp.Or(c.Disk, "data")
	c.Shards = cmp.Or(c.Shards, len(c.Pageservers))
	c.StripePages = cmp.Or(c.StripePages, 2048)
	c.MaxUncommitted = cmp.Or(c.MaxUncommitted, 16<<20)
	c.MaxIngestLag = cmp.Or(c.MaxIngestLag, 16<<20)
	c.WALBurst = cmp.Or(c.WALBurst, time.Second)
	c.SegmentBytes = cmp.Or(c.SegmentBytes, maxSegment)
	c.SafekeeperBuffer = cmp.Or(c.SafekeeperBuffer, 8<<20)
	c.FlushDistance = cmp.Or(c.FlushDistance, 64<<20)
	c.MaxFlushLag = max(cmp.Or(c.MaxFlushLag, 8*c.FlushDistance), 2*c.FlushDistance)
	c.LayerMemory = cmp.Or(c.LayerMemory, max(4*int64(c.FlushDistance), 16<<20))
	c.FlushInterval = cmp.Or(c.FlushInterval, 10*time.Minute)
	c.LayerFileBytes = cmp.Or(c.LayerFileBytes, 4<<20)
	c.CompactionThreshold = cmp.Or(c.CompactionThreshold, 10)
	c.ImageLayerThreshold = cmp.Or(c.ImageLayerThreshold, 3)
	c.CacheBytes = cmp.Or(c.CacheBytes, 16<<30)
	c.GCHorizon = cmp.Or(c.GCHorizon, 64<<20)
	c.Lease = cmp.Or(c.Lease, time.Minute)
	c.GCInterval = cmp.Or(c.GCInterval, 10*time.Second)
	c.Timeout = cmp.Or(c.Timeout, 2*time.Second)
	c.Heartbeat = cmp.Or(c.Heartbeat, c.Timeout/2)
	c.Offline = cmp.Or(c.Offline, 3*c.Timeout)
	return &c
}
