package node

import (
	"time"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/policy"
	"tornpage/engine/quorum/blocks"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/quorum/member"
	"tornpage/engine/wal"
)

// Config is every size, name and interval of a storage node. A zero means the
// default named at the field.
type Config struct {
	// Nodes are the processes of all storage nodes; a node's number is its
	// place here.
	Nodes []string
	// Port is where nodes listen, and writers and replicas too. Default 31.
	Port host.Port
	// LogDisk has the hot log, PageDisk the pages. Default "hotlog" and "pages".
	LogDisk, PageDisk string
	HotLog            hotlog.Config
	Blocks            blocks.Config

	// Gossip is how often a node asks a peer for what its segments lack, and
	// Keep how often it looks for background work: pages to make, to write, log
	// to give up. Default 10 ms each.
	Gossip, Keep time.Duration
	// CopyTimeout is how long a node waits for pages that it has requested from a peer. Default 20 ms.
	CopyTimeout time.Duration
	// Scrub is how often a node verifies a part of what lies on its disks: 16 pages
	// and HotLog.Scrub bytes of log. Default 1 s.
	Scrub time.Duration
	// Batch bounds the entries that background work takes at once, before it
	// gives way to the foreground. Default 256.
	Batch int
	// Busy is how much unsynced log, in bytes, makes background work wait, as
	// long as less than Retain entries are kept. Default 64 KiB and 65,536.
	Busy, Retain int
	// Past is how much log, in bytes, a segment remembers for its peers when its pages
	// have it. Who stages remembers up to Retain entries that the backup has not got.
	// Default 256 KiB.
	Past int
	// Dirty is how many changed pages make a node write them, before its log has
	// four files. Default half of Blocks.Cache.
	Dirty int
	// Backup is the volume's continuous backup. Default none.
	Backup Backup
	// Register is the object store that has the register of a volume with a storage monitor. Default none.
	Register objects.Config

	// Redo replays records. Default wal.StandardRedo().
	Redo *wal.Redo
	// NewPolicies, if set, is called at each start of a node, a writer or a replica. Policies
	// that choose a copy must return one of those that they were given.
	NewPolicies func(host.Machine) policy.Set
	// Observe, if set, is called at each start of a node. It may change that boot's
	// configuration, and returns the machine through which the node acts.
	Observe func(host.Machine, *Config) host.Machine
	// Observer sees the segments of the node's present boot. Default nobody.
	Observer *Observer
	// VersionStored, if set, is called when a segment holds a new record of a page, or
	// has made the page as of an LSN. It must not block.
	VersionStored func(node string, id page.ID, lsn wal.LSN, isDelta bool)
}

const (
	// maxFound bounds the entries, in bytes, that a new writer gets at once, unless one
	// is longer.
	maxFound = 256 << 10
	// stateEvery is how much log, in bytes, may come before a segment writes down how
	// far the volume is: a new writer looks at what lies above.
	stateEvery = 1 << 20
)

// maxFill bounds the entries of one message between nodes, in bytes, unless one
// entry is longer.
const maxFill = 48 << 10

// WithDefaults fills in what is not set.
func (c Config) WithDefaults() Config {
	set(&c.Port, 31)
	set(&c.LogDisk, "hotlog")
	set(&c.PageDisk, "pages")
	set(&c.Gossip, 10*time.Millisecond)
	set(&c.Keep, 10*time.Millisecond)
	set(&c.CopyTimeout, 20*time.Millisecond)
	set(&c.Scrub, time.Second)
	set(&c.HotLog.FileSize, 4<<20)
	set(&c.Blocks.Cache, 4096)
	set(&c.Batch, 256)
	set(&c.Busy, 64<<10)
	set(&c.Past, 256<<10)
	set(&c.Retain, 1<<16)
	set(&c.Dirty, max(1, c.Blocks.Cache/2))
	set(&c.Backup.Every, time.Second)
	set(&c.Backup.Snapshot, 64<<20)
	if c.Redo == nil {
		redo := wal.StandardRedo()
		c.Redo = &redo
	}
	return c
}

// Policies returns the policies of the process on m, with the defaults for those that it leaves out.
func (c *Config) Policies(m host.Machine, defaults policy.Set) policy.Set {
	if c.NewPolicies == nil {
		return defaults
	}
	return c.NewPolicies(m).Or(defaults)
}

// Describe returns a storage node as the policies of the process on m see it.
func (c *Config) Describe(m host.Machine, scheme member.Scheme, n member.Node) policy.Copy {
	zone := scheme.ZoneOf(n)
	return policy.Copy{Node: c.Nodes[n], Zone: zone, IsLocal: zone == m.Zone()}
}

func set[T comparable](v *T, to T) {
	var zero T
	if *v == zero {
		*v = to
	}
}
