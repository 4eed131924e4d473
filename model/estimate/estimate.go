// Package estimate predicts the throughput and WAL volume of a database of any size.
//
// Its functions are pure and take milliseconds. The caller describes a
// Workload and a System, usually from short simulations, and calls Predict. Times
// are in seconds, and pages are 8 KiB.
//
// WAL volume follows from the number of distinct pages that change between two
// checkpoints; see PageGroup. Throughput is that of a closed queueing network: each
// client waits in turn for the CPU, page reads, row locks and the WAL flush, and no
// Resource can be more than fully busy. Predict solves that network at each point of
// a checkpoint cycle, because page images are most frequent at its start. Checkpoints and
// the kernel's writeback fill the data disk's queue in bursts, so each point is a mean of
// the time with such a burst and the time without.
//
// This package is not supported API and may change in any release.
package estimate

// Workload describes an average transaction on a database of a given size.
type Workload struct {
	RecordBytes float64     // WAL without page images
	Records     float64     // WAL records, at each of which a session may have to queue for a core
	Commits     float64     // share of transactions that wait for a WAL flush
	NewPages    float64     // pages added to tables and indexes
	Files       float64     // of the tables and indexes that change; a checkpoint syncs each
	Changed     []PageGroup // existing pages that it changes
	Accessed    []PageGroup // existing pages that it reads or changes
	Locks       []Lock
}

// Lock is a set of equally popular rows that transactions lock until they commit.
type Lock struct {
	Name   string
	Rows   float64
	PerTxn float64 // locks taken by an average transaction
	Hold   float64 // time from the lock to the commit record, as a multiple of System.Latency
	Outer  bool    // its holder goes on to take the next lock of Workload.Locks
}

// Cost is a time that grows linearly with the work done.
type Cost struct {
	Txn   float64 // per transaction
	Byte  float64 // per byte of WAL
	Flush float64 // per WAL flush
	Read  float64 // per buffer pool miss
	Write float64 // per page that leaves the buffer pool dirty, or that a checkpoint writes
}

// Resource is anything besides the writer's CPU that limits throughput when it is fully busy.
type Resource struct {
	Name    string
	Servers float64 // how many requests it serves at once
	Cost    Cost
	// Replies is the number of a transaction's replies to its client that queue here behind
	// WAL, as do its page reads. It is for the writer's network card.
	Replies float64
}

// System describes the clients, servers and settings.
type System struct {
	Clients   float64
	Think     float64 // mean pause between two transactions of a client
	Rate      float64 // transactions per second that the clients offer; 0: unlimited
	Cores     float64 // of the writer
	PoolPages float64

	CPU     Cost // of the writer
	Latency Cost // of a transaction on an idle system, without its commit
	// Flush is the time of a WAL flush. One runs at a time and takes all waiting commits.
	Flush Cost
	// FlushNeedsCore says that a flush starts only once it gets a core, for which it competes
	// with the clients of the flush before.
	FlushNeedsCore bool
	// WALBuffer, if not 0, is the most bytes of one flush. Further transactions wait for room
	// before they change a page.
	WALBuffer float64 `json:",omitempty"`
	// Replication is the rest of a commit's latency, in which commits overlap.
	Replication Cost
	// SendAhead, if not 0, is the amount of WAL that is sent without waiting for a commit.
	// Replication.Byte then applies to at most that much, and is part of the flush.
	SendAhead float64
	Resources []Resource
	// Contention is the further wait of a transaction for latches, when the writer's CPU
	// has the utilization ContendedAt. It falls steeply below that.
	Contention, ContendedAt float64

	Checkpoint Checkpoint
	Data       DataDisk
}

// Inputs are the arguments of Predict that describe a database.
type Inputs struct {
	Workload Workload
	System   System
}

// Checkpoint says when a checkpoint starts. Zero Bytes and Time mean never.
type Checkpoint struct {
	Bytes, Time float64 // since the start of the last one
	Target      float64 // share of the cycle over which it spreads its writes
	// Hold slows transactions down so that each checkpoint ends within Bytes. It describes a
	// server whose achieved distance is known. Otherwise a slow checkpoint delays the next.
	Hold bool `json:",omitempty"`
}

// DataDisk holds the writer's data files. It is zero if the writer never writes pages.
type DataDisk struct {
	CachePages float64 // of the operating system; 0: unlimited
	Read       float64 // latency of a random page read
	Request    float64 // busy time per request, which covers adjacent pages
	Transfer   float64 // busy time per page
	// Batch is the number of pages in a double-write buffer, or 0. With one, each page is
	// transferred twice, and writes bypass the cache.
	Batch float64
	Sync  float64 // latency of a sync
	// Ring, if not 0, is the number of pages in all batches of the double-write buffer. Page
	// writes then continue during a flush, and the data files are synced twice per turn.
	Ring float64 `json:",omitempty"`

	// Serial says that the device serves one request at a time. Otherwise Request and Transfer
	// are independent limits, as on a cloud volume.
	Serial bool `json:",omitempty"`
	// Shared says that the WAL is on the same device.
	Shared bool `json:",omitempty"`
	// Queue is the number of background write requests that another request can find ahead of
	// it, and Merge the most pages in one. 0: any number.
	Queue, Merge float64 `json:",omitempty"`
	// FlushAfter is checkpoint_flush_after in pages. With 0, a checkpoint's pages stay in the
	// operating system's cache until its sync, or until the kernel writes them.
	FlushAfter float64 `json:",omitempty"`
	// Writeback is the time after which the kernel writes dirty pages; 0: their age does not count.
	Writeback float64 `json:",omitempty"`
}

// Window is the period to predict, counted from a checkpoint at startup. With a
// Duration of 0 it is a whole number of later checkpoint cycles.
type Window struct{ Warmup, Duration float64 }

// Prediction holds averages over a Window.
type Prediction struct {
	Throughput float64 // transactions per second
	WALBytes   float64 // per transaction
	ImageBytes float64 // the part of WALBytes that Changed adds
	PageReads  float64 // buffer pool misses per transaction
	Cycle      float64 // length of the last complete checkpoint cycle; 0: there was none
	// Distance is the WAL of that cycle. It exceeds Checkpoint.Bytes if checkpoints cannot keep up.
	Distance float64
	// DataWriteBytes is what the writer's data disk stores per transaction, including the
	// copies in a double-write buffer.
	DataWriteBytes float64
	AddedPages     float64 // by all transactions until the end of the window
	// Bottleneck names the limit that is nearly reached or, if there is none, what
	// transactions spend most time on.
	Bottleneck string
	Limits     []Limit // lowest first
}

// Limit is the throughput at which a resource or lock would be fully busy.
type Limit struct {
	Name       string
	Throughput float64
}

// The names of limits and bottlenecks, besides those of resources and locks.
const (
	CPU           = "CPU"
	WAL           = "WAL writes"
	Data          = "data disk"
	SharedDisk    = "disk shared by WAL and data"
	DoubleWrite   = "double-write buffer"
	Offered       = "offered load"
	CommitLatency = "commit latency"
	ReadLatency   = "page read latency"
	Clients       = "number of clients"
)

// work is what an average transaction does at one point of a checkpoint cycle.
type work struct {
	bytes, flushes, reads, writes float64
	deviceReads                   float64  // reads that miss the operating system's cache
	dataDisk                      diskLoad // of the data disk that transactions wait for
	stall                         float64  // time for which a double-write buffer or a sync blocks all transactions
	stored                        float64  // pages that the data disk writes, besides those of a checkpoint that is not held

	background float64    // busy time of the data disk that transactions do not wait for
	bounded    diskLoad   // the part of it that must keep up, because the cache is limited
	burst      pageWrites // the writes that make it up, as they are sent together
	ring       float64    // time for which a double-write ring is busy with evicted pages
	queued     float64    // wait of each request to the data disk behind background writes
}

func (c Cost) of(w work) float64 {
	return c.Txn + c.Byte*w.bytes + c.Flush*w.flushes + c.Read*w.reads + c.Write*w.writes
}
