package bench

import (
	"cmp"
	"fmt"
	"time"

	"tornpage/experiments/scenario"
	"tornpage/internal/tempfile"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// defaultDiskMemory is Options.DiskMemory if that is 0.
const defaultDiskMemory = 512 << 20

// spiller moves the disk contents of a benchmark to a temporary file. Other runs have none.
type spiller struct {
	*simdisk.Spill
	file *tempfile.File
}

// startSpilling limits the memory of the world's disks.
func (m *meter) startSpilling() {
	if _, bulk := m.Driver.(*benchmarkDriver); !bulk {
		return
	}
	file := new(tempfile.File)
	m.spill = &spiller{simdisk.NewSpill(file, cmp.Or(m.opt.DiskMemory, defaultDiskMemory)), file}
	for _, d := range m.Disks() {
		d.SpillTo(m.spill.Spill)
	}
}

// poll stops the world once the run is cancelled or a real file has failed. It also times the copies.
func (m *meter) poll() {
	m.timeCopies(false)
	if m.Options.Context != nil {
		m.PollContext()
	}
	if m.spill != nil && m.spill.Err() != nil {
		m.World.Stop()
	}
	if m.loading != nil {
		m.loading.advance(m.loadedBytes())
	}
}

// loadedBytes returns the size of the tables and indexes that a bulk load has written so far.
func (m *meter) loadedBytes() (n int64) {
	for _, blocks := range m.sizes {
		n += int64(blocks) * simdisk.PageSize
	}
	if m.Spec.OwnEngine() {
		for _, d := range m.Disks() {
			n += d.Used() / int64(max(m.Topology.DataCopies, 1))
		}
	}
	return n
}

// end frees the file unless an image needs it, and returns an error if the run is invalid
// because a real file failed. s may be nil.
func (s *spiller) end() error {
	if s == nil {
		return nil
	}
	if !s.Imaged() {
		s.file.Close()
	}
	if s.Err() != nil {
		return fmt.Errorf("the real file behind the simulated disks failed after %d MiB: %w", s.Size()>>20, s.Err())
	}
	return nil
}

// scaled extends a timeout for work that reads or writes all data, by its length per GiB.
func (m *meter) scaled(timeout time.Duration) time.Duration {
	if b, bulk := m.Driver.(*benchmarkDriver); bulk {
		return timeout * time.Duration(1+min(b.Bytes>>30, 10_000))
	}
	return timeout
}

func (m *meter) Final() sim.Why { return m.audit(m.scaled(scenario.LongAuditTimeout)) }
