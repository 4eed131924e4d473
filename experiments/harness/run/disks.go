package run

import (
	"time"

	"tornpage/sim/simdisk"
)

// calmAt is when nothing suffers from a fault any more, asked when the last was
// lifted: a call that a disk has begun to delay waits for the whole delay.
func (x *Checked) calmAt() time.Duration { return max(x.QuietAt, x.World.SyncsDelayedUntil()) }

// Disks returns those of all machines.
func (x *Run) Disks() (all []*simdisk.Disk) {
	for _, m := range x.World.Machines() {
		all = append(all, x.DisksOf(m)...)
	}
	return all
}

// DisksOf returns the disks of one machine.
func (x *Run) DisksOf(machine string) (all []*simdisk.Disk) {
	for _, name := range x.World.Disks(machine) {
		if d, err := x.World.Disk(machine, name); err == nil {
			all = append(all, d)
		}
	}
	return all
}

// DiskFaults sums up the faults that have struck some disks.
type DiskFaults struct {
	IOErrors      uint64 // failed reads, writes and syncs
	NoSpaceErrors uint64
	Full          bool // a disk was full, or has a size limit
	Damaged       bool // a disk lost or changed data without an error
	Reverted      bool // the page cache has dropped data that a failed sync did not store
}

// CountDiskFaults returns the totals of some disks since the run began.
func CountDiskFaults(disks []*simdisk.Disk) (f DiskFaults) {
	for _, d := range disks {
		stats := d.Stats()
		n := &stats.Struck
		f.IOErrors += n[simdisk.EIORead] + n[simdisk.EIOWrite] + n[simdisk.FailSync] + stats.Losses
		f.NoSpaceErrors += n[simdisk.Full] + stats.Overflows
		f.Full = f.Full || n[simdisk.Full] > 0 || d.Config().Size > 0
		f.Damaged = f.Damaged || stats.Losses+n[simdisk.LostSync]+n[simdisk.LostWrite]+n[simdisk.MisdirectRead]+n[simdisk.MisdirectWrite]+n[simdisk.Rot] > 0
		f.Reverted = f.Reverted || stats.Reverted > 0
	}
	return f
}

// struck gathers what faults really did.
func (x *Run) struck() map[string]uint64 {
	out := x.World.Strikes()
	for _, d := range x.Disks() {
		addDiskFaults(out, d)
	}
	for _, c := range x.World.Crashes() {
		out["power-off"]++
		out[tornPage] += 0 // it is listed after every power cut
		for _, file := range c.Files {
			for range file.Torn {
				out[x.tearKind(file.Name)]++
			}
		}
	}
	for _, write := range x.World.TornWrites() {
		if _, isInPage := write.Page(); isInPage {
			out[x.tearKind(write.File)]++
		}
	}
	return out
}

// The names of tears in Result.Struck.
const tornPage, tornBlock = "torn-page", "torn-block"

func (x *Run) tearKind(file string) string {
	if x.System.Narrative.PageAt.HoldsPages(file) {
		return tornPage
	}
	return tornBlock
}

// addDiskFaults adds the faults that took effect on a disk to counts, by name.
func addDiskFaults(counts map[string]uint64, d *simdisk.Disk) {
	st := d.Stats()
	for k, c := range st.Struck {
		if c > 0 {
			counts["disk."+simdisk.Fault(k).String()] += c
		}
	}
	if st.Losses > 0 {
		counts["disk.lost"] += st.Losses
	}
}
