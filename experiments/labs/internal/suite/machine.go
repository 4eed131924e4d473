package suite

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/engine/host"
	"tornpage/experiments/labs/kit"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

var (
	errStopped     = errors.New("stopped")
	errUnavailable = errors.New("connections and Machine.Memory are not available in the labs")
)

func readBitFlips(v *scenario.Values) bool {
	return v.Config("lab.bit-flips", "flip a bit in some reads of the data disk during the first boots").Bool(false)
}

// machine is the host.Machine that a solution gets. It counts I/O and hides the
// clients' connections and the simulator's own methods.
type machine struct {
	host.Machine
	run      *labRun
	random   host.Rand
	bitFlips bool
	ioFailed bool // a disk returned an injected error during this boot
	disks    map[string]*meteredDisk
	// sinceCheckpoint is the bytes that any task has written to the data disk since
	// recovery ended or the last checkpoint started.
	sinceCheckpoint int64
}

func newMachine(r *labRun, m host.Machine) *machine {
	return &machine{
		Machine: m, run: r, random: m.Rand("lab", 0), disks: map[string]*meteredDisk{},
		bitFlips: readBitFlips(r.env.Values) && m.Boot() <= 4,
	}
}

func (*machine) Listen(host.Port, func(host.Conn))            { panic(errUnavailable) }
func (*machine) Dial(host.Addr, host.Port) (host.Conn, error) { panic(errUnavailable) }
func (*machine) Memory(string, int) ([]byte, error)           { panic(errUnavailable) }

// Mark does nothing: a solution could otherwise use up the triggers of a plan.
func (*machine) Mark(string) {}

// Exit ends the process. That fails the run unless a disk fault justifies it.
func (m *machine) Exit(reason error) {
	if !m.ioFailed && !(errors.Is(reason, kit.ErrCorrupt) && m.corruptsReads()) {
		m.fail("integrity", "%s stopped with an error on boot %d: %v", m.Name(), m.Boot(), reason)
	}
	m.Machine.Exit(fmt.Errorf("%w: %w", errStopped, reason))
}

func (m *machine) corruptsReads() bool {
	for _, step := range m.run.env.Plan.Steps {
		if slices.Contains(step.Action.Kinds(), faults.KindMisdirectRead) {
			return true
		}
	}
	return m.bitFlips
}

func (m *machine) exitOnError(operation string, err error) {
	if err != nil {
		m.Exit(fmt.Errorf("%s: %w", operation, err))
	}
}

func (m *machine) fail(check, format string, args ...any) {
	m.run.fail(m.Machine, check, format, args...)
}

func (m *machine) Send(to host.Addr, port host.Port, b []byte) {
	m.run.total.networkBytes += int64(len(b)) // also before and after the workload
	if m.run.deliver == nil || m.run.deliver(m, m.NameOf(to), b) {
		m.Machine.Send(to, port, b)
	}
}

func (m *machine) Disk(name string) host.Disk {
	if m.disks[name] == nil {
		m.disks[name] = &meteredDisk{Disk: m.Machine.Disk(name), m: m, isData: name == "data", sizes: map[string]*int64{}}
	}
	return m.disks[name]
}

type meteredDisk struct {
	host.Disk
	m      *machine
	isData bool
	sizes  map[string]*int64 // of the files written during this boot
}

func (d *meteredDisk) cost() *diskCost {
	if d.isData {
		return &d.m.run.cost.data
	}
	return &d.m.run.cost.wal
}

// observe notes an injected error and returns it.
func (d *meteredDisk) observe(err error) error {
	if errors.Is(err, host.ErrIO) || errors.Is(err, host.ErrNoSpace) {
		d.m.ioFailed = true
	}
	return err
}

func (d *meteredDisk) Open(name string, class host.FileClass, create bool) (host.File, error) {
	f, err := d.Disk.Open(name, class, create)
	if err != nil {
		return nil, d.observe(err)
	}
	if d.sizes[name] == nil {
		d.sizes[name] = new(int64)
	}
	return &meteredFile{File: f, disk: d, size: d.sizes[name]}, nil
}

func (d *meteredDisk) Remove(name string) error {
	delete(d.sizes, name)
	return d.observe(d.Disk.Remove(name))
}

func (d *meteredDisk) Rename(from, to string) error {
	d.cost().renames++
	err := d.Disk.Rename(from, to)
	if size := d.sizes[from]; err == nil && size != nil {
		delete(d.sizes, from)
		d.sizes[to] = size
	}
	return d.observe(err)
}

func (d *meteredDisk) SyncDir() error {
	d.cost().syncs++
	return d.observe(d.Disk.SyncDir())
}

type meteredFile struct {
	host.File
	disk *meteredDisk
	size *int64
}

func (f *meteredFile) WriteAt(b []byte, off int64) (int, error) {
	*f.size = max(*f.size, off+int64(len(b)))
	var used int64
	for _, size := range f.disk.sizes {
		used += *size
	}
	c := f.disk.cost()
	c.written += int64(len(b))
	c.peakSize = max(c.peakSize, used)
	if m := f.disk.m; f.disk.isData {
		m.sinceCheckpoint += int64(len(b))
		m.run.cost.largestCheckpoint = max(m.run.cost.largestCheckpoint, m.sinceCheckpoint)
	}
	n, err := f.File.WriteAt(b, off)
	return n, f.disk.observe(err)
}

func (f *meteredFile) Truncate(size int64) error {
	*f.size = size
	return f.disk.observe(f.File.Truncate(size))
}

func (f *meteredFile) Sync() error {
	f.disk.cost().syncs++
	return f.disk.observe(f.File.Sync())
}

func (f *meteredFile) ReadAt(b []byte, off int64) (int, error) {
	n, err := f.File.ReadAt(b, off)
	f.disk.cost().read += int64(n)
	if m := f.disk.m; m.bitFlips && f.disk.isData && m.random.Chance(1, 20) {
		// Most of a page is unused, so look for a byte that holds data.
		for i := int(m.random.N(uint64(n))); i < n; i++ {
			if b[i] != 0 {
				b[i] ^= 1 << m.random.N(8)
				m.Logf("flipped a bit while reading offset %d", off+int64(i))
				break
			}
		}
	}
	return n, f.disk.observe(err)
}
