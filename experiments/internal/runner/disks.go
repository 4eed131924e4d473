package runner

import (
	"time"

	"tornpage/sim/simdisk"
)

// calmAt is when nothing suffers from a fault any more, asked when the last was
// lifted: a slow disk answers a call late, even if it is well again by then.
func (x *checkedRun) calmAt() time.Duration {
	at := max(x.quietAt, x.w.SyncsDelayedUntil())
	for _, d := range x.disks() {
		at = max(at, time.Duration(d.Stats().SlowUntil))
	}
	return at
}

// disks are those of all machines.
func (x *run) disks() (all []*simdisk.Disk) {
	for _, m := range x.w.Machines() {
		all = append(all, x.disksOf(m)...)
	}
	return all
}

func (x *run) disksOf(machine string) (all []*simdisk.Disk) {
	for _, name := range x.w.Disks(machine) {
		if d, err := x.w.Disk(machine, name); err == nil {
			all = append(all, d)
		}
	}
	return all
}

// struck gathers what faults really did.
func (x *run) struck() map[string]uint64 {
	out := x.w.Strikes()
	for _, d := range x.disks() {
		addDiskFaults(out, d)
	}
	for _, c := range x.w.Crashes() {
		out["power-off"]++
		out["torn-page"] += uint64(c.Torn())
	}
	return out
}

// addDiskFaults adds the faults that took effect on a disk to counts, by name.
func addDiskFaults(counts map[string]uint64, d *simdisk.Disk) {
	st := d.Stats()
	for k, c := range st.Struck {
		if c > 0 {
			counts["disk."+faultName(k)] += c
		}
	}
	if st.Losses > 0 {
		counts["disk.lost"] += st.Losses
	}
}
