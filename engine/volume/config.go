package volume

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
)

// Sizes in bytes.
const (
	// maxBlockSize is the size of a database page.
	maxBlockSize = 8192
	// maxFile bounds a file, so that no message can ask for more.
	maxFile = 1 << 40
)

// Config is of a server, a standby or the machine that a volume is attached to:
// each says what it needs. Zero values mean the documented defaults.
type Config struct {
	// Volume is the process of the server: of the machine that Attach gives, or
	// behind a standby. Default "volume".
	Volume string
	// Mirror is, of a server, the process of the server that has the same, and
	// without which it acknowledges nothing. Empty: none.
	Mirror string
	// Standby is, of Attach, the process in another zone to which everything
	// goes that Volume has acknowledged. Empty: one zone only.
	Standby string
	// StandbyVolume is, of Attach, the server behind Standby. It is dialled directly while Standby is down.
	StandbyVolume string
	// Register is, of Attach, the object store that records which zones are current.
	// Without a Server, the writer always waits for both zones.
	Register objects.Config
	// Acknowledged, if set, is told of each position that the writer reports as durable. It must not block.
	Acknowledged func(Position)
	// Disks are, of Attach, the disks that are on the volume; all others are the
	// machine's. Empty: all disks.
	Disks []string
	// Port is where servers and standbys listen. Default 24.
	Port host.Port
	// Disk is the disk of a server. Default "volume".
	Disk string

	// Journal is how many bytes of changes a server writes to its journal before
	// it syncs the files and begins a new one. Default 16 MiB.
	Journal int
	// History is how many bytes of changes a server keeps in memory for a mirror, and a
	// writer for a zone, that was away: one that lacks more is copied whole. Default 4 MiB.
	History int

	// Cache is how many bytes of files the machine keeps that are not dirty.
	// Default 64 MiB.
	Cache int
	// BlockSize is what the volume writes atomically, and the unit of the cache.
	// Default 4 KiB, as on Linux, so that a page can tear. At most 8 KiB.
	BlockSize int
	// Dirty is how many bytes may be dirty before a write waits until the volume
	// has them (vm.dirty_bytes). Default 64 MiB.
	Dirty int
	// Writeback is how often what is dirty goes to the volume though nobody
	// syncs. Default 5 s (vm.dirty_writeback_centisecs).
	Writeback time.Duration

	// Retry is the pause before a connection is dialled again. Default 2 ms.
	Retry time.Duration
	// Heartbeat is how often the side that dialled a connection asks whether
	// the other is there. Default 50 ms.
	Heartbeat time.Duration
	// Silence is how long a side hears nothing before it gives a connection up.
	// Default four heartbeats.
	Silence time.Duration
	// Degrade is how long the other zone may make no progress before a writer
	// continues without it. Default Silence.
	Degrade time.Duration
}

func (c Config) withDefaults() Config {
	text := func(s *string, def string) {
		if *s == "" {
			*s = def
		}
	}
	size := func(n *int, def int) {
		if *n <= 0 {
			*n = def
		}
	}
	span := func(d *time.Duration, def time.Duration) {
		if *d <= 0 {
			*d = def
		}
	}
	text(&c.Volume, "volume")
	text(&c.Disk, "volume")
	if c.Port == 0 {
		c.Port = 24
	}
	size(&c.BlockSize, 4096)
	c.BlockSize = min(c.BlockSize, maxBlockSize)
	size(&c.Journal, 16<<20)
	size(&c.History, 4<<20)
	size(&c.Cache, 64<<20)
	size(&c.Dirty, 64<<20)
	span(&c.Writeback, 5*time.Second)
	span(&c.Retry, 2*time.Millisecond)
	span(&c.Heartbeat, 50*time.Millisecond)
	span(&c.Silence, 4*c.Heartbeat)
	span(&c.Degrade, c.Silence)
	return c
}
