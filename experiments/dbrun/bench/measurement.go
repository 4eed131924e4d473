package bench

import (
	"time"

	hdrhistogram "github.com/HdrHistogram/hdrhistogram-go"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/sim"
)

// Measurement is the performance of a plan with measure=on during its window.
// Times are simulated; histograms of latency are in nanoseconds.
type Measurement struct {
	Duration time.Duration
	Commits  uint64            // completed transactions, read-only ones included
	Aborts   uint64            // deadlocks, serialization failures and other conflicts
	Errors   uint64            // broken connections, timeouts and storage errors
	ByType   map[string]uint64 // Commits by transaction type
	Writes   run.Writes        // only of a workload whose writes can miss their rows, such as a script

	TransactionLatency *hdrhistogram.Histogram // at the client; with a rate, from the scheduled start
	CommitLatency      *hdrhistogram.Histogram // at the writer, from the commit record to its acknowledgement
	PageReadLatency    *hdrhistogram.Histogram // of the writer's buffer pool misses

	LongestStall time.Duration // in which transactions were under way and none committed
	// CatchUp is the longest time until every copy had a commit. It covers only the time after the last start or end
	// of a fault. CaughtUp is false if the design has no Topology.LaggingCopy, or a copy stayed behind.
	CatchUp  time.Duration
	CaughtUp bool

	WALBytes, WALRecords uint64 // sum of record lengths, and their number
	ImageBytes, Images   uint64 // full-page images within them
	StorageWALBytes      uint64 // the part of WALBytes that storage logged by itself, without compute
	// WALDiffers says why PostgreSQL would write another volume of WAL, and is empty if it would not.
	// The reasons are sorted and distinct, and each reads well after "because".
	WALDiffers []string
	// NetworkBytes and Messages count traffic between servers. WriterBytes is the part that writers sent, and
	// CrossZoneBytes the part between zones. ClientBytes counts traffic to and from clients.
	NetworkBytes, Messages                   uint64
	WriterBytes, CrossZoneBytes, ClientBytes uint64
	// Disk counters are of file system calls, summed over all servers.
	DiskReadBytes, DiskWriteBytes, DiskSyncs uint64
	Checkpoints                              uint64 // completed

	DiskSpace uint64 // bytes in the files of all servers, at the end of the window
	DataBytes uint64 // of tables and indexes after the bulk load

	Traffic    []sim.Traffic     // between servers, by sender and receiver
	CrossZone  []sim.Traffic     // the part of it between zones, without that of object stores
	DiskWrites map[string]uint64 // DiskWriteBytes by server

	// Recovery is the time from the power cut at the end of the window until a
	// writer had opened. It is 0 if Recovered is false.
	Recovery  time.Duration
	Recovered bool
	// Rollbacks is what restarts lost in a design with scenario.EpochCommits, that power cut included.
	Rollbacks checkers.Rollbacks

	// These are set if the engine gave such hints, and none reached the writer's data disk.
	LostWriteback, LostPrefetch bool
	// LostStorageMethods is set if the writer's storage wraps one with Stats or Checkpoint, and hides it.
	LostStorageMethods bool

	Waits [host.AllWaitEvents]time.Duration // of the writer's tasks; see Idle
	// RootWaits is the sampled time of the writer's active sessions, by the name of a wait event.
	// A session that waits for a lock counts for the event that the lock's holder waits for.
	RootWaits    map[string]time.Duration
	LockWaits    time.Duration // the part of RootWaits that sessions spent waiting for locks
	Backpressure time.Duration // that sessions waited for storage to accept more WAL

	Writer      string            // the server whose waits these are
	Devices     []DeviceUse       // of all servers, busiest first
	Cycles      []CheckpointCycle // that ended in the window
	WholeCycles bool              // with window=cycles: the window began and ended with a checkpoint, or no WAL was written

	Lag []ReplayLag // at the start of the window and after each interval; empty without a replica
	// CheckpointStarts are the times since the start of the window at which the writer began a checkpoint.
	CheckpointStarts []time.Duration
	// RedoCycles is the number of the design's cycles that ended in the window. One ends with the first checkpoint
	// after the start of redo has moved. CycleCheckpoints is the most checkpoints in one of them, or 0 if each had only one.
	RedoCycles, CycleCheckpoints int
	// Unsettled says why the figures are not long-run averages of the design, in words that read well after "because".
	// Only window=cycles and window.settle can set it.
	Unsettled string
	// Unsteady has the backlogs that were not at about the same level at both ends of the window. They have no Bytes.
	Unsteady []scenario.Backlog
	// HiddenRedo is set if the figures repeat after several checkpoints, and it is not known where redo starts.
	// Recovery is then that of an arbitrary point of the design's cycle.
	HiddenRedo bool
	// DeviceWriteBytes is what reached the servers' devices, with the writes of a copy-on-write file system.
	DeviceWriteBytes uint64

	Series     []Interval
	Counters   map[string]uint64 // the design's and workload's own
	Histograms map[string]*hdrhistogram.Histogram
}

// Interval is one step of a measurement's time series.
type Interval struct {
	From, To          time.Duration // since the start of the window
	Commits, WALBytes uint64
	P50, P99          time.Duration // transaction latency
}
