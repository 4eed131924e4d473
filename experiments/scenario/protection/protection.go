// Package protection implements the setting "protection", which chooses how the servers of the
// designs local and streaming survive a torn page.
//
// A protection has two halves. What the WAL contains is common to all servers, and
// Config.SetImages decides it. What lies between a server and its device can differ from one
// server to the next, and Config.Protect adds it to a node.
//
// This package is not supported API and may change in any release.
package protection

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/doublewrite"
	"tornpage/engine/host"
	"tornpage/engine/local"
	"tornpage/engine/page"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim/simdisk"
)

// Key is the name of the setting.
const Key = "protection"

// The values of the setting.
const (
	FPW           = "fpw"
	CompressedFPW = "compressed-fpw"
	DoubleWrite   = "double-write"
	AtomicWrite   = "atomic-write"
	CopyOnWrite   = "copy-on-write"
	None          = "none"
)

// Names returns the values of the setting.
func Names() []string {
	return []string{FPW, CompressedFPW, DoubleWrite, AtomicWrite, CopyOnWrite, None}
}

// assumedAtomicUnit is the largest unit of Amazon EBS's torn write prevention.
const assumedAtomicUnit = 16 << 10

// Config is the protection of one server.
type Config struct {
	Name       string
	AtomicUnit int                 // of the device; 0: not stated
	FileSystem simdisk.CopyOnWrite // used by CopyOnWrite only
	Ring       doublewrite.Config  // used by DoubleWrite only
}

// Settings returns the settings of this package.
func Settings() []scenario.Setting {
	return append(scenario.Declare(Read), scenario.Declare(readBackupRate)...)
}

// Read reads the protection of a plan.
func Read(v *scenario.Values) Config {
	field := func(key, help string) scenario.Field { return v.Config(key, help).Runtime() }
	c := Config{
		Name: field(Key, "protection against torn pages; the last four turn full-page writes off unless fpw is given").
			Choice(FPW, Names()...),
		AtomicUnit: int(field("disk.atomic", "largest aligned direct write that the device keeps whole; 0: 16KiB under atomic-write").
			Unscaled().Bytes(0, 0, 64<<10)),
		FileSystem: simdisk.ZFS(),
	}

	if field("cow.fs", "file system of protection=copy-on-write").Choice("zfs", "zfs", "btrfs") == "btrfs" {
		c.FileSystem = simdisk.Btrfs()
	}
	record := field("cow.record", "its record size; 0: 8KiB for zfs, 4KiB for btrfs").Unscaled().Bytes(0, 0, 1<<20)
	c.FileSystem.Record = cmp.Or(record, c.FileSystem.Record)
	c.FileSystem.GroupTime = field("cow.interval", "time between two transaction groups of zfs (zfs_txg_timeout)").
		In(scenario.Measured).ScaledInterval().Duration(5*time.Second, time.Millisecond, time.Hour)

	c.Ring.BatchPages = int(field("doublewrite.pages", "pages per batch of the double-write buffer").Measured("128").Unscaled().Int(4, 1, 1024))
	c.Ring.Batches = int(field("doublewrite.batches", "batches in the double-write ring; data files are synced when half are in use").
		Measured("64").ScaledTo(2).Int(4, 1, 4096))
	return c
}

// usesImages reports whether a protection relies on full-page images.
func usesImages(name string) bool { return name == FPW || name == CompressedFPW }

// ImagesOff reports whether a plan's config line turns full-page writes off, and by which setting.
func ImagesOff(config []faults.KV) (by faults.KV, off bool) {
	if value, given := faults.Lookup(config, "fpw"); given {
		return faults.KV{Key: "fpw", Value: value}, !faults.NewValues("", config).Bool("fpw", true)
	}
	name, given := faults.Lookup(config, Key)
	return faults.KV{Key: Key, Value: name}, given && !usesImages(name)
}

// Guarantees returns the standard guarantees, less those that a damaged page breaks if the plan turns a safeguard off.
func Guarantees(env *scenario.Env) scenario.Guarantees {
	_, lacksImages := ImagesOff(env.Plan.Config)
	chosen := Read(env.Values)
	disk, _ := chosen.Disk("data", env.Settings.Disk) // Protect reports the error
	hasAtomicPages := disk.TearUnit() >= page.Size && !disk.KillTearsPages()
	hasOtherProtection := chosen.Name == DoubleWrite || hasAtomicPages

	switch storage := &env.Settings.Local; {
	case storage.TrustCache: // any page can then lose changes, and nothing detects that
	case !lacksImages && env.Settings.Toggle == 0, hasOtherProtection:
		return scenario.StandardGuarantees
	case storage.Checksums && !storage.ZeroDamaged: // the server then refuses a torn page instead of returning its rows
		return scenario.StandardGuarantees &^ (scenario.DurableAfterCrash | scenario.DurableAfterFailover)
	}
	return scenario.MonotonicReads
}

// SetImages decides what the writers of a run put into their WAL.
func (c Config) SetImages(env *scenario.Env) {
	storage := &env.Settings.Local
	if _, off := ImagesOff(env.Plan.Config); off {
		storage.FullPageWrites = false
	}
	if c.Name == CompressedFPW && storage.Compression == local.Plain {
		storage.Compression = local.LZ4
	}
}

// Disk returns the configuration of one of a server's disks, "wal" or "data", under the protection.
func (c Config) Disk(name string, disk simdisk.Config) (simdisk.Config, error) {
	disk.AtomicUnit = c.AtomicUnit

	switch {
	case c.Name == CopyOnWrite:
		disk.CopyOnWrite = c.FileSystem
	case c.Name == AtomicWrite && name == "data": // as with debug_io_direct = data
		disk.Direct, disk.AtomicUnit = true, cmp.Or(c.AtomicUnit, assumedAtomicUnit)
		if disk.AtomicUnit < page.Size {
			const format = "protection=atomic-write needs a device that writes a whole 8 KiB page atomically, " +
				"but disk.atomic is %d bytes; use fpw or double-write on this device"
			return disk, fmt.Errorf(format, disk.AtomicUnit)
		}
	}
	return disk, disk.Check()
}

// Protect puts the protection between a server and its disks.
func (c Config) Protect(env *scenario.Env, n *scenario.Node) (err error) {
	simulated := env.Mode&(scenario.Real|scenario.Served) == 0
	if !simulated && slices.Contains([]string{AtomicWrite, CopyOnWrite}, c.Name) {
		return fmt.Errorf("protection=%s needs simulated disks, and would leave real files unprotected; use fpw or double-write", c.Name)
	}

	for i, d := range n.Disks {
		if n.Disks[i].Config, err = c.Disk(d.Name, d.Config); err != nil {
			return scenario.InputError{Err: err}
		}
	}

	if c.Name == DoubleWrite {
		env.WrapNodeDisk(n, "data", func(_ *scenario.Env, m host.Machine, data host.Disk) (host.Disk, error) {
			return doublewrite.OpenRing(m, data, c.Ring)
		})
	}
	return nil
}

// HasImages reports whether the settings promise a page image for the first change after every checkpoint.
func HasImages(s *scenario.Settings) bool {
	return s.Local.FullPageWrites && s.Toggle == 0 && s.Local.NewImagePolicy == nil
}
