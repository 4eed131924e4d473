package simdisk

import (
	"cmp"
	"fmt"
	"time"
)

// Sizes in bytes.
const (
	// PageSize is the unit of the page cache, of torn-page reports and of
	// misdirected I/O: the engine's page.
	PageSize = 8192
	// MaxFile bounds a file: a write beyond it finds no
	// space instead of eating the machine that simulates.
	MaxFile = 64 << 30

	chunkSize  = 64 << 10
	chunkShift = 16
	chunkPages = chunkSize / PageSize
)

// maxVersions is how many old versions of a sector are kept since its last
// sync, the persisted one included. A write beyond that makes a drawn one in
// between impossible, never the persisted or the newest.
const maxVersions = 8

// Config is one disk. Zero fields mean the defaults.
type Config struct {
	Sector     int     // bytes that every write keeps together: 512, 4,096, or 8 to 64 KiB (no page tears); 0: 512
	Size       int64   // capacity in bytes; 0: unlimited
	CachePages int     // capacity of the page cache in 8 KiB pages; 0: unlimited, nothing is evicted
	Profile    Profile // performance; zero: ProfileByName("fast")

	// AtomicUnit is the largest aligned request that the device writes all or nothing, up to
	// 64 KiB. It protects a page only with Direct; see TearUnit. 0: only Sector is known.
	AtomicUnit int
	// Direct opens every file with O_DIRECT: each read and write waits for the device, and
	// nothing is cached, read ahead or merged. A write still needs a sync to be durable.
	Direct bool
	// CopyOnWrite describes a file system that never overwrites in place, if its Record is not 0.
	CopyOnWrite CopyOnWrite
	// TornReads lets a read of several pages mix old and new halves of a page that is written
	// meanwhile, as on ext4, where reads take no lock.
	TornReads bool
	// KillTearsWrites lets a kill end a buffered write at a 4 KiB boundary of its file, as on
	// Linux, whatever Sector and AtomicUnit are. Otherwise only a power failure tears a write.
	KillTearsWrites bool

	// ReadAheadPages is how many pages sequential reads fetch ahead, merged into one request; 0: none.
	ReadAheadPages int

	// WholePages charges the device for all 8 KiB of each dirty page of a file that is
	// written in whole pages, as a kernel does, and for zeros that extend a file. Otherwise
	// only changed sectors cost time.
	WholePages bool

	// SharesDevice puts all disks of a machine that have it on one device; see Disk.ShareDevice.
	SharesDevice bool
	// MergeBytes is the largest request into which adjacent pages are merged, a multiple of
	// PageSize. 0: 64 KiB.
	MergeBytes int64
	// Queue is how many write requests syncs and writeback keep in the device at once, and
	// so how many another request may find ahead of it. 0: any number.
	Queue int
	// WritebackAge is how long after a file was dirtied the kernel sends its pages to the
	// device. 0: age does not count. It also sends them once a tenth of a limited page cache is dirty.
	WritebackAge time.Duration

	// RotOneFile confines each call of Rot to one file, chosen regardless of its size.
	// Otherwise small metadata files are rarely hit.
	RotOneFile bool
	// RotLastWrite confines it further, to the sectors of that file's last write, where
	// recovery can mistake damage for a torn write. It implies RotOneFile.
	RotLastWrite bool
}

// Check reports what is wrong with the configuration.
func (c Config) Check() error {
	if err := c.checkUnits(); err != nil {
		return err
	}
	if c.Size < 0 {
		return fmt.Errorf("disk size of %d bytes: use 0 for unlimited", c.Size)
	}
	if c.CachePages < 0 {
		return fmt.Errorf("page cache of %d pages: use 0 for unlimited", c.CachePages)
	}
	if c.MergeBytes < 0 || c.MergeBytes%PageSize != 0 {
		return fmt.Errorf("disk requests of up to %d bytes: use a multiple of 8KiB", c.MergeBytes)
	}
	if c.Queue < 0 || c.WritebackAge < 0 {
		return fmt.Errorf("disk queue of %d requests and writeback after %v: neither may be negative", c.Queue, c.WritebackAge)
	}
	if c.Profile.Name == "" {
		return nil
	}
	return c.Profile.Check()
}

func (c Config) withDefaults() Config {
	if c.Sector == 0 {
		c.Sector = 512
	}
	if c.Profile.Name == "" {
		c.Profile = fast
	}
	if c.Direct {
		c.CachePages, c.ReadAheadPages, c.WritebackAge = 0, 0, 0
	}
	if c.CopyOnWrite.IntentLog {
		c.WritebackAge = cmp.Or(c.CopyOnWrite.GroupTime, transactionGroupTime)
	}
	return c
}
