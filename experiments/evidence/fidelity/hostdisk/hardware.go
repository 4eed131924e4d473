package hostdisk

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"time"

	"tornpage/engine/host/oshost"
	"tornpage/engine/page"
	"tornpage/experiments/study/compare"
)

// The probe of the device writes to one preallocated file, as PostgreSQL does to a WAL segment.
const (
	probeFileSize  = 64 << 20
	largeWrite     = 512 << 10 // a flush of 64 page images
	scatteredPages = 128       // per sync, as in a checkpoint
)

// syncTimes holds the time of each sync of a probe, by what was written before it.
type syncTimes struct{ onePage, large, scattered times }

// probeDevice times syncs with direct system calls, for about the given time. The three
// kinds take turns, so that a change in the device's load affects them alike.
func probeDevice(ctx context.Context, dir string, duration time.Duration) (t syncTimes, err error) {
	file, err := os.CreateTemp(dir, "tornpage-host-disk-")
	if err != nil {
		return t, err
	}
	defer func() { err = errors.Join(err, file.Close(), os.Remove(file.Name())) }()
	p := &probeFile{File: file, data: make([]byte, largeWrite), random: rand.NewChaCha8([32]byte{})}
	// Page by page: larger writes get larger page cache folios, which are written back whole.
	for range probeFileSize / page.Size {
		p.append(page.Size)
	}
	p.sync()
	const turns = 4
	for range turns {
		repeat := func(into *times, share time.Duration, write func()) {
			for end, first := time.Now().Add(duration/turns/share), true; p.err == nil && ctx.Err() == nil && (first || time.Now().Before(end)); first = false {
				write()
				*into = append(*into, p.sync())
			}
		}
		repeat(&t.onePage, 2, func() { p.append(page.Size) })
		repeat(&t.large, 4, func() { p.append(largeWrite) })
		repeat(&t.scattered, 4, p.scatter)
	}
	return t, errors.Join(p.err, ctx.Err())
}

// probeFile keeps the first error of its methods in err.
type probeFile struct {
	*os.File
	data   []byte
	random *rand.ChaCha8
	offset int64
	err    error
}

// writeAt writes random bytes, which a device can neither compress nor deduplicate.
func (p *probeFile) writeAt(size int, offset int64) {
	if p.err == nil {
		_, _ = p.random.Read(p.data[:size]) // it never fails
		_, p.err = p.WriteAt(p.data[:size], offset)
	}
}

func (p *probeFile) append(size int) {
	if p.offset+int64(size) > probeFileSize {
		p.offset = 0
	}
	p.writeAt(size, p.offset)
	p.offset += int64(size)
}

func (p *probeFile) scatter() {
	for range scatteredPages {
		p.writeAt(page.Size, int64(p.random.Uint64()%(probeFileSize/page.Size))*page.Size)
	}
}

func (p *probeFile) sync() time.Duration {
	began := time.Now()
	if p.err == nil {
		p.err = oshost.SyncFile(p.File)
	}
	return time.Since(began)
}

func (t times) meanSeconds() float64 {
	var sum time.Duration
	for _, d := range t {
		sum += d
	}
	return sum.Seconds() / float64(len(t))
}

// device is the model of the settings disk.ROLE.*: a sync takes a latency plus its
// bytes over a throughput.
type device struct {
	sync       time.Duration
	tail, mbps float64
	iops       int64
}

// fitDevice draws a line through the mean times of the small and the large syncs. The
// results are limited to the ranges of the settings.
func fitDevice(t syncTimes) device {
	small := t.onePage.meanSeconds()
	mbps := min(max((largeWrite-page.Size)/max(t.large.meanSeconds()-small, 1e-9)/1e6, 0.001), 100_000)
	transfer := page.Size / (mbps * 1e6)
	latency := min(max(small-transfer, 1e-6), 10)
	return device{
		sync: time.Duration(latency * 1e9).Round(time.Microsecond), mbps: mbps,
		tail: min(max((t.onePage.sorted().at(990_000).Seconds()-transfer)/latency, 1), 10),
		iops: int64(min(max(scatteredPages/max(t.scattered.meanSeconds()-latency, 1e-9), 1), 10_000_000)),
	}
}

// isMemory reports whether syncs are too fast to have reached a device.
func (d device) isMemory() bool { return d.sync < 5*time.Microsecond }

func (d device) syncText() string { return fmt.Sprintf("%dus", d.sync.Microseconds()) }

func (d device) mbpsText() string {
	if d.mbps >= 100 {
		return fmt.Sprintf("%.0f", d.mbps)
	}
	return fmt.Sprintf("%.3f", d.mbps)
}

// hardware is the measured devices. They are equal if the layout is shared.
type hardware struct {
	layout
	wal, data device
}

// measureHardware probes each device of a layout for about the given time.
func measureHardware(ctx context.Context, l layout, duration time.Duration) (hardware, error) {
	syncs, err := probeDevice(ctx, l.dataDir, duration)
	if err != nil {
		return hardware{}, fmt.Errorf("%w; choose a writable directory with --dir", err)
	}
	h := hardware{l, fitDevice(syncs), fitDevice(syncs)}
	if l.shared {
		return h, nil
	}
	syncs, err = probeDevice(ctx, l.walDir, duration)
	if err != nil {
		return hardware{}, fmt.Errorf("%w; choose a writable directory with --wal-dir", err)
	}
	h.wal = fitDevice(syncs)
	return h, nil
}

// settings returns the name, value and meaning of each setting that describes the hardware.
func (h hardware) settings() [][]string {
	layoutName, dataDevice := "separate", "the data device"
	if h.shared {
		layoutName, dataDevice = "shared", "the same device"
	}
	return [][]string{
		{"disk.layout", layoutName, h.reason},
		{"disk.wal.sync", h.wal.syncText(), "mean fsync latency, without transfer time"},
		{"disk.wal.mbps", h.wal.mbpsText(), "MB/s of sequential writes"},
		{"disk.data.sync", h.data.syncText(), dataDevice},
		{"disk.data.mbps", h.data.mbpsText(), dataDevice + "; reads were not measured"},
		{"disk.data.iops", fmt.Sprint(h.data.iops), "random 8 KiB writes per second"},
		{"disk.sync-tail", fmt.Sprintf("%.2f", h.wal.tail), "99th percentile of fsync latency, divided by the mean"},
	}
}

// describe adds the hardware to a report, as a table and as a file for --config.
func (h hardware) describe(rep *compare.Report) {
	rep.Config = fmt.Sprintf("# The disk of %q, measured by tornpage experiment host-disk.\n", h.dataDir)
	if h.walDir != h.dataDir {
		rep.Config += fmt.Sprintf("# The WAL is in %q.\n", h.walDir)
	}
	for _, s := range h.settings() {
		rep.Config += fmt.Sprintf("%-26s # %s\n", s[0]+" = "+s[1], s[2])
	}
	rep.Tables = append(rep.Tables, compare.Table{Title: "Settings that describe the disk of " + h.dataDir,
		Header: []string{"setting", "value", "meaning"}, Right: []int{1}, Rows: h.settings()})
	if h.wal.isMemory() || h.data.isMemory() {
		warning := "Syncs returned at once, so a directory is probably in memory or ignores fsync. Choose another with --dir or --wal-dir."
		rep.Config += "# " + warning + "\n"
		rep.Notes = append([]string{warning}, rep.Notes...)
	}
}
