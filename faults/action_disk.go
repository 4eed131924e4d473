package faults

import (
	"fmt"
	"strings"
	"time"

	"tornpage/internal/faultinfo"
	"tornpage/internal/format"
)

// This file has the actions on disks.

// Disk makes a disk misbehave as long as the step lasts.
type Disk struct {
	Disk   DiskName
	Faults DiskFaults
}

// DiskFaults are lasting faults of a disk; zero is a healthy disk.
type DiskFaults struct {
	LostWrite      Rate   // writes acknowledged and never stored
	LostSync       Rate   // syncs that answer and do nothing
	EIORead        Rate   // reads that fail
	EIOWrite       Rate   // writes that fail, with nothing stored
	MisdirectRead  Rate   // reads that return another sector
	MisdirectWrite Rate   // writes that land on another sector
	Full           bool   // nothing can grow
	Stall          bool   // every call waits until the stall ends
	Slow           uint32 // service times are multiplied by this; 0: healthy
	// SyncDelay is how long each sync waits before it reaches the device. Other calls go ahead.
	SyncDelay time.Duration
	// CallDelay is the same for reads, writes, and calls that create, rename or remove a file.
	CallDelay time.Duration
}

var diskDescriptor = &descriptor[Disk]{
	kinds: []kindDescriptor{
		{kind: KindLostWrite, name: "lost-write", counters: []string{"disk.lost-write"}, damages: true},
		{kind: KindLostSync, name: "lost-sync", counters: []string{"disk.lost-sync"}, damages: true},
		{kind: KindEIORead, name: "eio-read", counters: []string{"disk.eio-read"}, tolerated: true},
		{kind: KindEIOWrite, name: "eio-write", counters: []string{"disk.eio-write"}, tolerated: true},
		{kind: KindMisdirectRead, name: "misdirect-read", counters: []string{"disk.misdirect-read"}, damages: true},
		{kind: KindMisdirectWrite, name: "misdirect-write", counters: []string{"disk.misdirect-write"}, damages: true},
		{kind: KindFull, name: "full", counters: []string{"disk.full"}, tolerated: true},
		{kind: KindStall, name: "stall", counters: []string{"disk.stall"}, tolerated: true},
		{kind: KindSlowDisk, name: "slow-disk", counters: []string{"disk.slow"}, tolerated: true},
	},
	verb:   "disk",
	target: func(d *Disk) target { return diskTarget{name: &d.Disk} },
	fields: func(d *Disk) []field {
		return []field{
			{kind: KindLostWrite, key: "lost-write", rate: &d.Faults.LostWrite},
			{kind: KindLostSync, key: "lost-sync", rate: &d.Faults.LostSync},
			{kind: KindEIORead, key: "eio-read", rate: &d.Faults.EIORead},
			{kind: KindEIOWrite, key: "eio-write", rate: &d.Faults.EIOWrite},
			{kind: KindMisdirectRead, key: "misdirect-read", rate: &d.Faults.MisdirectRead},
			{kind: KindMisdirectWrite, key: "misdirect-write", rate: &d.Faults.MisdirectWrite},
			{kind: KindFull, key: "full", flag: &d.Faults.Full},
			{kind: KindStall, key: "stall", flag: &d.Faults.Stall},
			{kind: KindSlowDisk, key: "slow", factor: &d.Faults.Slow},
			{kind: KindSlowDisk, key: "sync-delay", dur: &d.Faults.SyncDelay},
			{kind: KindSlowDisk, key: "call-delay", dur: &d.Faults.CallDelay},
		}
	},
	lasting: true,
	set:     func(w World, d Disk, _ bool) { w.SetDisk(d.Disk, d.Faults) },
	traits:  faultinfo.Traits{Hinders: true, FailsDiskCalls: true},
	endless: "disk %s never recovers",
	sentence: func(d Disk) string {
		return fmt.Sprintf("Disk %v %s.", d.Disk, strings.Join(diskWords(d.Faults), ", and "))
	},
}

// diskWords says what a disk does wrong.
func diskWords(f DiskFaults) (words []string) {
	add := func(is bool, text string) {
		if is {
			words = append(words, text)
		}
	}
	rate := func(r Rate, all, some string) {
		add(r >= Million, all)
		add(0 < r && r < Million, fmt.Sprintf(some, r))
	}

	rate(f.LostSync, "starts acknowledging every fsync without persisting anything", "starts ignoring %s of fsyncs while reporting success")
	rate(f.LostWrite, "starts dropping every write while reporting success", "starts dropping %s of writes while reporting success")
	rate(f.EIORead, "fails every read", "fails %s of all reads")
	rate(f.EIOWrite, "fails every write", "fails %s of all writes")
	rate(f.MisdirectRead, "returns the wrong sector for every read", "returns the wrong sector for %s of reads")
	rate(f.MisdirectWrite, "sends every write to the wrong sector", "sends %s of writes to the wrong sector")
	add(f.Full, "is full")
	add(f.Stall, "stalls")
	add(f.Slow > 1, fmt.Sprintf("becomes %d times slower", f.Slow))
	add(f.SyncDelay > 0, fmt.Sprintf("delays each new sync by %v", f.SyncDelay))
	add(f.CallDelay > 0, fmt.Sprintf("delays each new read, write and change of a name by %v", f.CallDelay))
	return words
}

// Kinds implements Action.
func (d Disk) Kinds() []Kind { return kindsOf(d) }

// String implements Action.
func (d Disk) String() string { return formatAction(d) }

func (Disk) descriptor() actionType { return diskDescriptor }

// FailSync makes the next Count syncs of a disk fail with an I/O error; the
// dirty pages are dropped and the sync after them succeeds.
type FailSync struct {
	Disk  DiskName
	Count uint32
}

var failSyncDescriptor = &descriptor[FailSync]{
	kinds: []kindDescriptor{
		{kind: KindFailSync, name: "fail-sync", counters: []string{"disk.fail-sync"}, tolerated: true, damages: true},
	},
	verb:   "disk",
	target: func(f *FailSync) target { return diskTarget{name: &f.Disk} },
	fields: func(f *FailSync) []field {
		return []field{{key: "fail-sync", count: &f.Count, unit: "syncs", usualMax: 10, required: true}}
	},
	start:  func(in *Injector, f FailSync) { in.world.FailSync(f.Disk, f.Count) },
	cancel: func(w World, f FailSync) { w.FailSync(f.Disk, 0) },
	traits: faultinfo.Traits{FailsDiskCalls: true},
	sentence: func(f FailSync) string {
		syncs := strings.TrimPrefix(format.Plural(int64(f.Count), "sync"), "1 ")
		return fmt.Sprintf("The next %s on disk %v will fail and drop the dirty data.", syncs, f.Disk)
	},
}

// Kinds implements Action.
func (f FailSync) Kinds() []Kind { return kindsOf(f) }

// String implements Action.
func (f FailSync) String() string { return formatAction(f) }

func (FailSync) descriptor() actionType { return failSyncDescriptor }

// Rot flips bits in so many persisted sectors of a disk.
type Rot struct {
	Disk    DiskName
	Sectors uint32
}

var rotDescriptor = &descriptor[Rot]{
	kinds:  []kindDescriptor{{kind: KindRot, name: "rot", counters: []string{"disk.rot"}, damages: true}},
	verb:   "disk",
	target: func(r *Rot) target { return diskTarget{name: &r.Disk} },
	fields: func(r *Rot) []field {
		return []field{{key: "rot", count: &r.Sectors, unit: "sectors", usualMax: 100, required: true}}
	},
	start: func(in *Injector, r Rot) { in.world.Rot(r.Disk, r.Sectors) },
	sentence: func(r Rot) string {
		return fmt.Sprintf("Bit rot corrupts %s on disk %v.", format.Plural(int64(r.Sectors), "sector"), r.Disk)
	},
	draw: func(d *drawer, r *Rot) { r.Sectors = 1 << d.N(2*d.level+1) }, // up to 64 sectors
}

// Kinds implements Action.
func (r Rot) Kinds() []Kind { return kindsOf(r) }

// String implements Action.
func (r Rot) String() string { return formatAction(r) }

func (Rot) descriptor() actionType { return rotDescriptor }

// Lose loses everything on a disk; an empty disk takes its place.
type Lose struct{ Disk DiskName }

var loseDescriptor = &descriptor[Lose]{
	kinds:    []kindDescriptor{{kind: KindLose, name: "lose", counters: []string{"disk.lost"}, damages: true}},
	verb:     "disk",
	target:   func(l *Lose) target { return diskTarget{name: &l.Disk} },
	fields:   func(*Lose) []field { return []field{{key: "lose", required: true}} },
	start:    func(in *Injector, l Lose) { in.world.Lose(l.Disk) },
	sentence: func(l Lose) string { return fmt.Sprintf("Disk %v is lost and replaced by an empty one.", l.Disk) },
}

// Kinds implements Action.
func (l Lose) Kinds() []Kind { return kindsOf(l) }

// String implements Action.
func (l Lose) String() string { return formatAction(l) }

func (Lose) descriptor() actionType { return loseDescriptor }
