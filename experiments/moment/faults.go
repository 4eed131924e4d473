package moment

import (
	"slices"
	"time"

	"tornpage/faults"
)

// acting stands between a plan and the world and knows which lasting faults act.
// The world holds one state for each slot, and is told of each change.
type acting struct {
	faults.World
	now   map[string]int // for each slot with an active fault, its index in spans
	spans []FaultSpan
}

// Faults are the lasting faults that act now, as a plan writes them. What is down
// or off is among Processes.
func (m *Moment) Faults() []string {
	var active []string
	for _, i := range m.faults.now {
		active = append(active, m.faults.spans[i].Action.String())
	}
	slices.Sort(active)
	return active
}

func (a *acting) set(slot string, f faults.Action, on bool) {
	if i, active := a.now[slot]; active {
		if on && a.spans[i].Action == f {
			return
		}
		a.spans[i].To = a.Now()
		delete(a.now, slot)
	}
	if on {
		a.now[slot] = len(a.spans)
		a.record(f)
	}
}

func (a *acting) SetPaused(host string, paused bool) {
	a.set("pause "+host, faults.Pause{Host: host}, paused)
	a.World.SetPaused(host, paused)
}

func (a *acting) SetZone(zone string, up bool) {
	a.set("zone "+zone, faults.Zone{Zone: zone}, !up)
	a.World.SetZone(zone, up)
}

func (a *acting) SetCut(from, to faults.End, cut bool) {
	a.set("cut "+from.String()+" "+to.String(), faults.Cut{Ends: faults.Ends{From: from, To: to}}, cut)
	a.World.SetCut(from, to, cut)
}

func (a *acting) SetLink(from, to faults.End, f faults.LinkFaults) {
	a.set("link "+from.String()+" "+to.String(), faults.Link{Ends: faults.Ends{From: from, To: to}, Faults: f}, f != faults.LinkFaults{})
	a.World.SetLink(from, to, f)
}

func (a *acting) SetNIC(machine string, slow uint32) {
	a.set("nic "+machine, faults.NIC{Machine: machine, Slow: slow}, slow > 1)
	a.World.SetNIC(machine, slow)
}

func (a *acting) SetDisk(disk faults.DiskName, f faults.DiskFaults) {
	a.set("disk "+disk.String(), faults.Disk{Disk: disk, Faults: f}, f != faults.DiskFaults{})
	a.World.SetDisk(disk, f)
}

func (a *acting) SetClock(name string, skew time.Duration, drift int64) {
	a.set("clock "+name, faults.Clock{Name: name, Skew: skew, Drift: drift}, skew != 0 || drift != 0)
	a.World.SetClock(name, skew, drift)
}
