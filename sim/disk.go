package sim

import (
	"fmt"
	"io"
	"slices"

	"tornpage/engine/host"
	"tornpage/sim/draw"
	"tornpage/sim/sched"
	"tornpage/sim/simdisk"
	"tornpage/sim/trace"
)

// volume is a disk as one boot of a process sees it.
type volume struct {
	*incarnation
	disk *disk
}

// file is an open file of one boot of a process.
type file struct {
	*incarnation
	disk   *disk
	f      *simdisk.File
	class  host.FileClass
	closed bool

	lastWrite struct{ from, to int64 } // see countLogWrite
}

var (
	_ host.Disk = volume{}
	_ host.File = (*file)(nil)
)

// until parks the running task until a device is done.
func (m *incarnation) until(at int64, ev host.WaitEvent) {
	m.group.SleepUntil(max(at, m.w.now), ev)
}

// answered is until, for a call that may have asked the device: asked is what
// Disk.Asked gave before. Then a core has work with the answer.
func (m *incarnation) answered(d *disk, asked uint64, at int64, ev host.WaitEvent, work host.Work) {
	woken := asked != d.d.Asked()
	if m.w.cfg.Timeshare && !woken {
		m.group.Charge(at - m.w.now)
		return
	}
	if woken {
		m.w.reportDiskWork(d, at, ev)
		m.awaitDevice(d, at, ev)
	} else {
		m.until(at, ev)
	}
	if cost := m.w.cfg.Costs[work]; woken && cost > 0 {
		m.group.Charge(cost)
		m.group.PayDebt()
	}
}

// ready parks the running task while the device is stalled.
func (m *incarnation) ready(d *disk, ev host.WaitEvent) {
	for d.d.Stalled() {
		m.w.struck("disk.stall")
		t := m.group.Running()
		d.stalled.push(parked{t, t.Gen()})
		m.group.Park(ev)
	}
}

// SetStall makes a disk answer nothing, or answer again.
func (w *World) SetStall(machine, name string, on bool) {
	for _, d := range w.machine(machine).disks {
		switch {
		case d.name != name:
		case on:
			d.d.SetStall(simdisk.Forever)
		default:
			d.d.SetStall(0)
			w.wakeLater(&d.stalled)
		}
	}
}

// wrap names the place of an error.
func (d *disk) wrap(op, name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s/%s/%s: %w", op, d.m.name, d.name, name, err)
}

func (v volume) note(op uint64, name string) {
	v.w.log.Add(v.w.now, trace.Name, v.who(), op, v.disk.id, draw.Key(0, name))
}

// awaitNames parks the running task for as long as a call on the directory takes.
func (v volume) awaitNames(mayChange bool) {
	v.group.PayDebt()
	if mayChange {
		v.markIO(v.w.io.name)
		v.delayCall(v.disk.callDelay, host.WaitName)
	}

	v.ready(v.disk, host.WaitName)
	v.until(v.disk.d.NameDone(v.w.now), host.WaitName)
}

func (v volume) Open(name string, class host.FileClass, create bool) (host.File, error) {
	v.awaitNames(create)
	if err := host.CheckFileName(name); err != nil {
		return nil, v.disk.wrap("open", name, err)
	}
	v.note(1, name)
	f, err := v.disk.d.Open(name, create)
	if err != nil {
		return nil, v.disk.wrap("open", name, err)
	}

	opened := &file{incarnation: v.incarnation, disk: v.disk, f: f, class: class}
	v.files = append(v.files, opened)
	return opened, nil
}

func (v volume) Remove(name string) error {
	v.awaitNames(true)
	v.note(2, name)
	return v.disk.wrap("remove", name, v.disk.d.Remove(name))
}

func (v volume) Rename(old, name string) error {
	v.awaitNames(true)
	if err := host.CheckFileName(name); err != nil {
		return v.disk.wrap("rename", old, err)
	}
	v.note(3, old)
	v.note(4, name)
	err := v.disk.d.Rename(old, name)
	v.markIO(v.w.io.rename)
	return v.disk.wrap("rename", old, err)
}

func (v volume) List() ([]string, error) {
	v.awaitNames(false)
	return v.disk.d.List(), nil
}

func (v volume) SyncDir() error {
	v.group.PayDebt()
	v.markSync(v.disk, "")
	cut := v.disk.d.DirPoint()
	v.delayCall(v.disk.syncDelay, host.WaitDirSync)
	v.ready(v.disk, host.WaitDirSync)
	asked := v.disk.d.Asked()
	done := v.disk.d.SyncDirDone(v.w.now)
	v.answered(v.disk, asked, done, host.WaitDirSync, host.WorkWake)
	v.note(5, "")
	return v.disk.wrap("sync", "", v.disk.d.SyncDirTo(cut))
}

// ReadAt lets the device do its work first and copies then, so that what was
// written meanwhile is read.
func (f *file) ReadAt(b []byte, off int64) (int, error) {
	if err := f.usable("read"); err != nil {
		return 0, err
	}
	f.ready(f.disk, f.class.ReadEvent())
	asked, met := f.disk.d.Asked(), f.disk.d.Met()
	early := f.f.BeginRead(off, len(b))
	done := f.f.ReadDone(f.w.now, off, len(b))
	woken := asked != f.disk.d.Asked()
	if met != f.disk.d.Met() {
		f.w.reportDiskWork(f.disk, done, f.class.ReadEvent())
		f.awaitDevice(f.disk, done, f.class.ReadEvent()) // WillRead has paid for it
	} else {
		f.answered(f.disk, asked, done, f.class.ReadEvent(), host.WorkFetch)
	}
	if f.w.cfg.Timeshare && woken {
		f.group.Charge(f.disk.d.Copying(len(b)))
	}
	f.markRead()
	f.delayCall(f.disk.callDelay, f.class.ReadEvent())
	n, err := f.f.ReadAt(b, off)
	simdisk.TearRead(b[:n], early)
	f.noteAccess(off, n, nil)
	f.w.log.Add(f.w.now, trace.Read, f.who(), f.id(), uint64(off), uint64(n))
	if err != nil && err != io.EOF {
		return n, f.disk.wrap("read", f.f.Name(), err)
	}
	return n, err
}

// WillRead implements host.Adviser: asking the device is work of the caller,
// who does not wait for it.
func (f *file) WillRead(off int64, n int) {
	f.group.Alive()
	f.disk.m.prefetchHints++
	if !f.closed && !f.disk.d.Stalled() && f.f.FetchPage(f.w.now+f.group.Debt(), off) {
		f.group.Charge(f.w.cfg.Costs[host.WorkFetch])
	}
}

// WriteAt takes effect at once, at risk; then the caller waits.
func (f *file) WriteAt(b []byte, off int64) (int, error) {
	if err := f.usable("write"); err != nil {
		return 0, err
	}
	f.ready(f.disk, f.class.WriteEvent())
	digest, err := f.f.WriteAt(b, off)
	f.noteAccess(off, len(b), err)
	f.w.log.Add(f.w.now, trace.Write, f.who(), f.id(), uint64(off), digest)
	if o := f.w.diskObserver; o != nil && err == nil {
		o.Wrote(f.fileID(), b)
	}
	if err == nil && f.class == host.ClassWAL {
		f.countLogWrite(b, off)
	}
	if err == nil {
		f.beginWrite(off, len(b))
	}
	f.markWrite(b)
	f.delayCall(f.disk.callDelay, f.class.WriteEvent())
	asked := f.disk.d.Asked()
	done := f.f.WriteDone(f.w.now, len(b))
	if done >= simdisk.Forever { // the write needs the device, and a stall began at the mark above
		f.ready(f.disk, f.class.WriteEvent())
		done = f.w.now
	}
	f.w.scheduleWriteback(f.disk)
	f.answered(f.disk, asked, done, f.class.WriteEvent(), host.WorkWake)
	f.endWrite(off)
	if err != nil {
		return 0, f.disk.wrap("write", f.f.Name(), err)
	}
	return len(b), nil
}

// Sync covers what was written before the call, and only once it is done.
func (f *file) Sync() error {
	if err := f.usable("sync"); err != nil {
		return err
	}
	f.markSync(f.disk, f.f.Name())
	cut, began := f.f.SyncPoint(), f.w.Event()
	f.delayCall(f.disk.syncDelay, f.class.SyncEvent())
	f.ready(f.disk, f.class.SyncEvent())
	asked := f.disk.d.Asked()
	f.syncWrites()
	written, done := f.f.SyncFlush(f.w.now)
	if f.w.cfg.Costs[host.WorkWake] > 0 && written < done {
		speed := sched.SpeedChange{From: f.disk.d.Slowness()}
		f.answered(f.disk, asked, written, f.class.SyncEvent(), host.WorkWake)
		speed.To = f.disk.d.Slowness()
		done = f.w.now + speed.Scale(done-written) // the flush was asked for once the writes were seen
	}
	f.answered(f.disk, asked, done, f.class.SyncEvent(), host.WorkWake)
	f.w.lastAccess = fileCall{file: f, began: began}
	f.w.log.Add(f.w.now, trace.Sync, f.who(), f.id(), 0, uint64(cut))
	err := f.f.SyncTo(cut)
	if o := f.w.diskObserver; o != nil && err == nil {
		o.Synced(f.fileID(), began)
	}
	return f.disk.wrap("sync", f.f.Name(), err)
}

func (f *file) Truncate(size int64) error {
	if err := f.usable("truncate"); err != nil {
		return err
	}
	f.ready(f.disk, f.class.WriteEvent())
	digest, err := f.f.Truncate(size)
	f.noteAccess(size, 0, err)
	f.w.log.Add(f.w.now, trace.Write, f.who(), f.id(), uint64(size), digest)
	f.until(f.disk.d.NameDone(f.w.now), f.class.WriteEvent())
	return f.disk.wrap("truncate", f.f.Name(), err)
}

func (f *file) Size() (int64, error) {
	f.group.Alive()
	if f.closed {
		return 0, f.disk.wrap("size", f.f.Name(), host.ErrClosed)
	}
	if f.f.Gone() {
		return 0, f.disk.wrap("size", f.f.Name(), host.ErrIO)
	}
	return f.f.Size(), nil
}

func (f *file) Close() error {
	f.group.Alive()
	if f.closed {
		return f.disk.wrap("close", f.f.Name(), host.ErrClosed)
	}
	f.closed = true
	f.f.Close()
	i := slices.Index(f.files, f)
	f.files = slices.Delete(f.files, i, i+1)
	return nil
}

func (f *file) usable(op string) error {
	f.group.PayDebt()
	if f.closed {
		return f.disk.wrap(op, f.f.Name(), host.ErrClosed)
	}
	return nil
}

func (f *file) id() uint64 { return f.disk.id ^ f.f.ID() }
