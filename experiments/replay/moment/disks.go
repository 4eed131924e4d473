package moment

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/sim/simdisk"
)

// File is a file of a machine.
type File struct {
	Name  string `json:"name"` // machine/disk/file
	Size  int64  `json:"bytes"`
	Dirty int    `json:"dirty_sectors"` // a sync would bring them down
	Lost  int    `json:"lost_sectors"`  // only the cache shows them, after a sync that failed or lied
}

// Files are all of the world.
func (m *Moment) Files() (all []File) {
	m.disks(func(machine, name string, d *simdisk.Disk) {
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

func (m *Moment) disks(f func(machine, name string, d *simdisk.Disk)) {
	for _, machine := range m.World.Machines() {
		for _, name := range m.World.Disks(machine) {
			if d, err := m.World.Disk(machine, name); err == nil {
				f(machine, name, d)
			}
		}
	}
}

// OnDisk gives a page as a file of storage local holds it, and the file's place.
// nil if no file has it.
func (m *Moment) OnDisk(id page.ID) (p *page.Page, place string) {
	m.EachOnDisk(id, func(stored *page.Page, file string) { p, place = stored, file })
	return p, place
}

// EachOnDisk is OnDisk for every server that has the page, such as a primary and its standby.
func (m *Moment) EachOnDisk(id page.ID, f func(p *page.Page, place string)) {
	name := "rel-" + strings.ReplaceAll(id.Rel.String(), " ", "_")
	m.disks(func(machine, disk string, d *simdisk.Disk) {
		var p page.Page
		if d.Peek(name, p[:], int64(id.Block)*page.Size) > 0 {
			f(&p, fmt.Sprintf("%s/%s/%s", machine, disk, name))
		}
	})
}

// LogOnDisk reads the log of storage local from the redo point on, as recovery
// would if every byte survived: its records, and why it ends where it does. ""
// if no machine has such a log.
func (m *Moment) LogOnDisk() (records []string, end string) {
	control, files := wal.Control{}, (*simdisk.Disk)(nil)
	m.disks(func(_, _ string, d *simdisk.Disk) {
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
	m.disks(func(_, _ string, d *simdisk.Disk) {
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
