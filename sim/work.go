package sim

import (
	"time"

	"tornpage/engine/host"
)

// Resource is a kind of hardware. Its value is the plural that messages use.
type Resource string

// The resources.
const (
	Disks Resource = "disks"
	Links Resource = "links"
	CPUs  Resource = "CPUs"
)

// Work is a wait for hardware that begins now: a request that the page cache cannot serve,
// a message between two machines, or a time in which a task is ready and has no core.
type Work struct {
	On      Resource
	Machine string
	Peer    string         // the machine that receives a message
	Event   host.WaitEvent // of a disk request
	Length  time.Duration  // with the time in queues, and without the delay of a faulty link

	Factor int64 // by which a fault slows the disk or a network card; at most 1 on healthy hardware
}

// OnWork adds a function that is called with each Work. It must not change the run.
func (w *World) OnWork(f func(Work)) { w.onWork = append(w.onWork, f) }

// ReportWork calls the functions of OnWork. Models of hardware outside this package call it too.
func (w *World) ReportWork(work Work) {
	for _, f := range w.onWork {
		f(work)
	}
}

func (w *World) reportDiskWork(d *disk, done int64, ev host.WaitEvent) {
	if w.onWork != nil {
		w.ReportWork(Work{On: Disks, Machine: d.m.name, Event: ev, Length: time.Duration(done - w.now), Factor: d.d.Slowness()})
	}
}

func (w *World) reportMessage(from, to *machine, arrives int64) {
	if w.onWork != nil {
		w.ReportWork(Work{On: Links, Machine: from.name, Peer: to.name, Length: time.Duration(arrives - w.now), Factor: max(from.slow, to.slow)})
	}
}

func (w *World) reportCoreWait(m *machine, length int64) {
	w.ReportWork(Work{On: CPUs, Machine: m.name, Length: time.Duration(length)})
}
