package simdisk

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/invariant"
)

// diskWithFile returns a disk with one open file, whose name is durable and whose one page is not.
func diskWithFile(t *testing.T) (*Disk, *File) {
	d := New(Config{}, 1)
	d.CheckHandles()
	f, err := d.Open("a", true)
	require.NoError(t, err)
	require.NoError(t, d.SyncDir())
	_, err = f.WriteAt(append(make([]byte, PageSize-1), 1), 0)
	require.NoError(t, err)
	return d, f
}

func TestBrokenRulesPanic(t *testing.T) {
	data := []byte{2}
	for name, c := range map[string]struct {
		rule   string
		misuse func(*Disk, *File)
	}{
		"close twice":              {"D9", func(_ *Disk, f *File) { f.Close(); f.Close() }},
		"read after power-off":     {"D9", func(d *Disk, f *File) { d.PowerOff(); _, _ = f.ReadAt(data, 0) }},
		"write after power-off":    {"D9", func(d *Disk, f *File) { d.PowerOff(); _, _ = f.WriteAt(data, 0) }},
		"truncate after power-off": {"D9", func(d *Disk, f *File) { d.PowerOff(); _, _ = f.Truncate(0) }},
		"sync after power-off":     {"D9", func(d *Disk, f *File) { d.PowerOff(); _ = f.Sync() }},

		"sync of future writes": {"D10", func(_ *Disk, f *File) { _ = f.SyncTo(f.SyncPoint() + 1) }},
		"sync of future names":  {"D10", func(d *Disk, _ *File) { _ = d.SyncDirTo(d.DirPoint() + 1) }},
		"sync across a power-off": {"D10", func(d *Disk, f *File) {
			cut := f.SyncPoint()
			_, _ = f.WriteAt(data, 0)
			d.PowerOff()
			f, _ = d.Open("a", false)
			_ = f.SyncTo(cut)
		}},

		"writes out of order": {"D11", func(_ *Disk, f *File) {
			_, _ = f.WriteAt(data, 0)
			f.version = 0
			_, _ = f.WriteAt([]byte{3}, 0)
		}},
		"dirty ghost":         {"D11", func(_ *Disk, f *File) { f.chunks[0].ghost = f.chunks[0].dirty; f.Evict() }},
		"miscounted sectors":  {"D11", func(d *Disk, f *File) { f.dirty.n++; d.PowerOff() }},
		"freed with a name":   {"D12", func(_ *Disk, f *File) { f.refs = 1; f.Close() }},
		"unaligned misdirect": {"D13", func(_ *Disk, f *File) { f.strikeWrite(0, 1, writeStrike{misplaced: true, victim: 512}) }},
	} {
		t.Run(name, func(t *testing.T) {
			d, f := diskWithFile(t)
			defer func() {
				violation, ok := recover().(*invariant.Violation)
				require.True(t, ok, "no rule was broken")
				require.Equal(t, c.rule, violation.Rule, violation.Text)
			}()
			c.misuse(d, f)
		})
	}
}

func TestMistakesOfAProgramAreErrors(t *testing.T) {
	d, f := diskWithFile(t)
	for offset, want := range map[int64]error{-1: host.ErrIO, MaxFile: host.ErrNoSpace, math.MaxInt64: host.ErrNoSpace} {
		_, err := f.WriteAt([]byte{2}, offset)
		require.ErrorIs(t, err, want, "offset %d", offset)
	}

	// One task closes the file while another waits for its sync.
	cut := f.SyncPoint()
	f.Close()
	require.NoError(t, f.SyncTo(cut))

	d.PowerOff()
	f.Close()
	d.Loss()
	require.ErrorIs(t, f.Sync(), host.ErrIO)
}
