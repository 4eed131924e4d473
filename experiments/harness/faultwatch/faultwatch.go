// Package faultwatch turns the calls that a plan makes on its world back into
// actions, so that reports and recordings need no code for each kind of fault.
//
// This package is not supported API and may change in any release.
package faultwatch

import (
	"time"

	"tornpage/faults"
)

// World reports each fault to Notify, and then passes it on. Return it from Witness.Faults.
type World struct {
	faults.World
	// Notify gets the state of a lasting fault's slot, merged over overlapping steps, and
	// whether it is still active. Crashes and instantaneous actions are always active.
	Notify func(a faults.Action, active bool)
}

// Kill implements faults.World.
func (w World) Kill(host string) {
	w.Notify(faults.Kill{Host: host}, true)
	w.World.Kill(host)
}

// PowerOff implements faults.World.
func (w World) PowerOff(machine string) {
	w.Notify(faults.PowerOff{Machine: machine}, true)
	w.World.PowerOff(machine)
}

// SetPaused implements faults.World.
func (w World) SetPaused(host string, paused bool) {
	w.Notify(faults.Pause{Host: host}, paused)
	w.World.SetPaused(host, paused)
}

// SetZone implements faults.World.
func (w World) SetZone(zone string, up bool) {
	w.Notify(faults.Zone{Zone: zone}, !up)
	w.World.SetZone(zone, up)
}

// SetCut implements faults.World.
func (w World) SetCut(from, to faults.End, cut bool) {
	w.Notify(faults.Cut{Ends: faults.Ends{From: from, To: to}}, cut)
	w.World.SetCut(from, to, cut)
}

// SetLink implements faults.World.
func (w World) SetLink(from, to faults.End, f faults.LinkFaults) {
	w.Notify(faults.Link{Ends: faults.Ends{From: from, To: to}, Faults: f}, f != faults.LinkFaults{})
	w.World.SetLink(from, to, f)
}

// SetNIC implements faults.World.
func (w World) SetNIC(machine string, slow uint32) {
	w.Notify(faults.NIC{Machine: machine, Slow: slow}, slow > 1)
	w.World.SetNIC(machine, slow)
}

// SetDisk implements faults.World.
func (w World) SetDisk(disk faults.DiskName, f faults.DiskFaults) {
	w.Notify(faults.Disk{Disk: disk, Faults: f}, f != faults.DiskFaults{})
	w.World.SetDisk(disk, f)
}

// FailSync implements faults.World.
func (w World) FailSync(disk faults.DiskName, count uint32) {
	w.Notify(faults.FailSync{Disk: disk, Count: count}, true)
	w.World.FailSync(disk, count)
}

// Rot implements faults.World.
func (w World) Rot(disk faults.DiskName, sectors uint32) {
	w.Notify(faults.Rot{Disk: disk, Sectors: sectors}, true)
	w.World.Rot(disk, sectors)
}

// Lose implements faults.World.
func (w World) Lose(disk faults.DiskName) {
	w.Notify(faults.Lose{Disk: disk}, true)
	w.World.Lose(disk)
}

// SetClock implements faults.World.
func (w World) SetClock(name string, skew time.Duration, drift int64) {
	w.Notify(faults.Clock{Name: name, Skew: skew, Drift: drift}, skew != 0 || drift != 0)
	w.World.SetClock(name, skew, drift)
}

// Apply implements faults.World.
func (w World) Apply(a faults.Action, active bool) {
	w.Notify(a, active)
	w.World.Apply(a, active)
}
