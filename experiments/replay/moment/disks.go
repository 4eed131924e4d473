package moment

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/harness/run"
	"tornpage/sim"
	"tornpage/sim/simdisk"
	"tornpage/sim/trace"
)

// Disks are the disks of all machines at a Moment.
type Disks struct{ world *sim.World }

// Disks runs the plan again up to the moment, and calls look. Its argument is valid only during that call.
func (m *Moment) Disks(look func(Disks)) error {
	// A sync or a disk fault takes effect after its event, but a write or a rename before its own.
	stop := m.Through
	if stop < m.Run.Events && m.Events[stop].Kind != trace.Write && m.Events[stop].Kind != trace.Name {
		stop++
	}

	hasLooked := false
	_, err := m.Scenario.Trace(m.Run.Plan, run.Options{SkipStatements: true, Trace: func(w *sim.World, e *trace.Event) {
		if e.N == stop && time.Duration(e.At) == m.Events[stop-1].At {
			look(Disks{w})
			hasLooked = true
		} else if e.N > stop {
			w.Stop() // each phase of the run ends at its first event
		}
	}})
	if err == nil && !hasLooked {
		err = fmt.Errorf("a second run of the plan differs from the first before event %d", stop)
	}
	return err
}

// File is a file of a machine.
type File struct {
	Name  string `json:"name"` // machine/disk/file
	Size  int64  `json:"bytes"`
	Dirty int    `json:"dirty_sectors"` // a sync would bring them down
	Lost  int    `json:"lost_sectors"`  // only the cache shows them, after a sync that failed or lied
}

// Files are all of the world.
func (m Disks) Files() (all []File) {
	m.each(func(machine, name string, d *simdisk.Disk) {
		for _, file := range d.List() {
			f, err := d.Open(file, false)
			if err != nil {
				continue // the list has just named it
			}
			dirty, lost := f.AtRisk()
			all = append(all, File{machine + "/" + name + "/" + file, f.Size(), dirty, lost})
			f.Close()
		}
	})
	return all
}

func (m Disks) each(f func(machine, name string, d *simdisk.Disk)) {
	for _, machine := range m.world.Machines() {
		for _, name := range m.world.Disks(machine) {
			if d, err := m.world.Disk(machine, name); err == nil {
				f(machine, name, d)
			}
		}
	}
}

// Page gives a page as a file of storage local holds it, and the file's place.
// nil if no file has it.
func (m Disks) Page(id page.ID) (p *page.Page, place string) {
	m.EachPage(id, func(stored *page.Page, file string) { p, place = stored, file })
	return p, place
}

// EachPage is Page for every server that has the page, such as a primary and its standby.
func (m Disks) EachPage(id page.ID, f func(p *page.Page, place string)) {
	name := "rel-" + strings.ReplaceAll(id.Rel.String(), " ", "_")
	m.each(func(machine, disk string, d *simdisk.Disk) {
		var p page.Page
		if d.Peek(name, p[:], int64(id.Block)*page.Size) > 0 {
			f(&p, fmt.Sprintf("%s/%s/%s", machine, disk, name))
		}
	})
}

// Log reads the log of storage local from the redo point on, as recovery
// would if every byte survived: its records, and why it ends where it does. ""
// if no machine has such a log.
func (m Disks) Log() (records []string, end string) {
	control, files := wal.Control{}, (*simdisk.Disk)(nil)
	m.each(func(_, _ string, d *simdisk.Disk) {
		var b [wal.ControlSpacing + wal.ControlSlot]byte
		if n := d.Peek("control", b[:], 0); n > 0 {
			if c, _, err := wal.ChooseControl(b[:wal.ControlSlot], b[wal.ControlSpacing:]); err == nil {
				control = c
			}
		}
	})
	if control.SegSize == 0 {
		return nil, ""
	}
	layout := control.Layout()
	m.each(func(_, _ string, d *simdisk.Disk) {
		if f, err := d.Open(layout.SegmentName(layout.Segment(control.Redo)), false); err == nil {
			f.Close()
			files = d
		}
	})
	if files == nil {
		return nil, fmt.Sprintf("log ends before the redo point %v: its segment file is missing", control.Redo)
	}
	source := func(b []byte, at wal.LSN) (int, error) {
		n := files.Peek(layout.SegmentName(layout.Segment(at)), b, layout.Offset(at))
		if n < len(b) {
			return n, io.EOF
		}
		return n, nil
	}
	r := wal.NewReader(layout, source, control.RedoPosition())
	for {
		record, err := r.Next()
		var over *wal.EndOfLog
		if errors.As(err, &over) || err != nil {
			return records, err.Error()
		}
		records = append(records, record.String())
	}
}
