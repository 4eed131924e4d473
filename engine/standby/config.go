package standby

import (
	"cmp"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/wal"
)

// DefaultPort is the default of Config.Port.
const DefaultPort host.Port = 26

// Config is every size, name and interval, for the writer and its standbys. A zero
// means the default named at the field.
type Config struct {
	// Writer is the process that a standby follows.
	Writer string
	// Standbys are the processes that may follow a writer. Log is kept for each of
	// them, up to Local.HeldLog.
	Standbys []string
	// Port is where the writer listens to them. Default DefaultPort.
	Port host.Port

	// Local is the storage of either side. SegmentSize and Checksums must be equal.
	// HeldLog has a default here: 64 segments.
	Local local.Config
	// Synchronous is how many standbys must have synced a commit before it is
	// acknowledged, or read by others (synchronous_standby_names = ANY n). 0: none,
	// as with synchronous_commit = local; a failover then loses what was on its way.
	Synchronous int
	// Apply makes a commit also wait until those standbys show it to their readers,
	// as synchronous_commit = remote_apply does. Both sides must have the same value.
	Apply bool
	// Write lets a commit end once those standbys have written it, before they sync it, as
	// synchronous_commit = remote_write does. Both sides must have the same value.
	Write bool
	// LikePostgres chooses PostgreSQL's behaviour where the default is stricter; see the package comment.
	// Only commits then wait for the standbys, so pass the Writer to compute.Engine.WaitForStandbys.
	LikePostgres bool
	// Rebuild asks the operator whether a standby that has fallen behind the writer's retained WAL gets a new base
	// backup. Until then it serves what it has, and retries. It is used only with LikePostgres, and must not block.
	Rebuild func() bool
	// Alone suspends Synchronous until a standby follows, so that a promoted writer can serve without its
	// former writer. No standby may be promoted before Protected is called (rule Y12).
	Alone bool
	// Protected, if set, is called once the standbys have all that was committed Alone. It must not block.
	Protected func()

	// Window is how much, in bytes, is on its way to a standby before the writer
	// waits for it. Default 1 MiB.
	Window int
	// Ahead is how much log, in bytes, a standby's reads may be ahead of its pages: it
	// is kept in memory. Default 1 MiB.
	Ahead int
	// Prewarm makes a standby fill its buffer pool before it replays.
	Prewarm bool
	// Retry is the least time between two attempts to stream again (wal_retrieve_retry_interval). Default 5 s.
	Retry time.Duration
	// Heartbeat is how often a standby asks whether the writer is there. Default 50 ms.
	Heartbeat time.Duration
	// ReceiverTimeout and SenderTimeout are how long the standby and the writer keep a silent connection
	// (wal_receiver_timeout, wal_sender_timeout). Default four heartbeats: three may be lost or late.
	ReceiverTimeout, SenderTimeout time.Duration

	// Synced, if set, is told of each new point of the log that survives what the
	// configuration promises, before anybody else is: by the writer, or with
	// Synchronous by its standby. It must not block.
	Synced func(wal.LSN)
	// Stats, if set, is kept up to date by a standby.
	Stats *Stats
}

// Stats counts what a standby did since its boot.
type Stats struct {
	Written, Flushed, Replayed wal.LSN     // how far its log was written, was synced, and is in its pages
	Messages                   uint64      // that brought log
	Local                      local.Stats // of its disks
}

func (c Config) withDefaults() Config {
	if c.Port == 0 {
		c.Port = DefaultPort
	}
	if c.Local.SegmentSize == 0 {
		c.Local.SegmentSize = wal.DefaultSegment
	}
	if c.Local.HeldLog == 0 {
		c.Local.HeldLog = 64 * uint64(c.Local.SegmentSize)
	}
	if c.Window <= 0 {
		c.Window = 1 << 20
	}
	if c.Ahead <= 0 {
		c.Ahead = 1 << 20
	}
	if c.Retry <= 0 {
		c.Retry = 5 * time.Second
	}
	if c.Heartbeat <= 0 {
		c.Heartbeat = 50 * time.Millisecond
	}
	c.ReceiverTimeout = cmp.Or(c.ReceiverTimeout, 4*c.Heartbeat)
	c.SenderTimeout = cmp.Or(c.SenderTimeout, 4*c.Heartbeat)
	if c.Stats == nil {
		c.Stats = &Stats{}
	}
	return c
}
