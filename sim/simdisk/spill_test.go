package simdisk

import (
	"bytes"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// memoryFile is a SpillFile that fails once err is set.
type memoryFile struct {
	b   []byte
	err error
}

func (f *memoryFile) ReadAt(b []byte, off int64) (int, error) {
	if f.err != nil {
		return 0, f.err
	}
	return bytes.NewReader(f.b).ReadAt(b, off)
}

func (f *memoryFile) WriteAt(b []byte, off int64) (int, error) {
	if f.err != nil {
		return 0, f.err
	}
	f.b = append(f.b, make([]byte, max(0, int(off)+len(b)-len(f.b)))...)
	return copy(f.b[off:], b), nil
}

// TestSpillingChangesNothing compares a disk that spills with one that does not, under
// faults and power cuts, and again after both were started from an image.
func TestSpillingChangesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cfg := Config{Sector: rapid.SampledFrom([]int{512, 8192}).Draw(t, "sector"), CachePages: rapid.IntRange(0, 3).Draw(t, "cache")}
		plain, spilling := New(cfg, 1), New(cfg, 1)
		for range 2 {
			spill := NewSpill(new(memoryFile), rapid.Int64Range(0, 2).Draw(t, "blocks")*chunkSize)
			spilling.SpillTo(spill)
			for range rapid.IntRange(1, 30).Draw(t, "steps") {
				disturb(t, plain, spilling)
				step(t, plain, spilling)
			}
			require.NoError(t, spill.Err())
			want, got := plain.Image(), spilling.Image()
			require.Equal(t, want.Digest(), got.Digest())
			defer func(image *Image) { require.Equal(t, want.Digest(), image.Digest(), "an image changed") }(got)
			step(t, plain, spilling)
			stored := bytes.NewBufferString("header")
			layout, err := got.Store(stored)
			require.NoError(t, err)
			require.EqualValues(t, got.StoredSize()+6, stored.Len())
			got, err = OpenImage(layout, bytes.NewReader(stored.Bytes()), 6)
			require.NoError(t, err)
			plain, _ = want.Start(cfg, 2)
			spilling, _ = got.Start(cfg, 2)
		}
	})
}

// disturb sometimes applies the same fault, or a removal, to two disks.
func disturb(t *rapid.T, disks ...*Disk) {
	kind := Fault(rapid.IntRange(0, 2*int(numFaults)).Draw(t, "fault"))
	for _, d := range disks {
		switch kind {
		case Rot:
			_, _ = d.Rot("*", 2, 3)
		case numFaults:
			_, _ = d.Remove("a"), d.SyncDir()
		default:
			d.Set(kind, Rate{Next: 1})
		}
	}
}

func TestSpillBoundsMemoryAndReusesItsFile(t *testing.T) {
	file := new(memoryFile)
	spill, d := NewSpill(file, 4*chunkSize), New(Config{}, 1)
	d.SpillTo(spill)
	for range 3 {
		f, err := d.Open("a", true)
		require.NoError(t, err)
		for _, b := range []byte{1, 2} { // the second pass leaves an old version of every sector
			_, err = f.WriteAt(bytes.Repeat([]byte{b}, 20*chunkSize), 0)
			require.NoError(t, errors.Join(err, f.Sync()))
			require.Len(t, spill.resident, 4)
		}
		require.Nil(t, f.chunks[0].pend)
		f.Close()
		require.NoError(t, errors.Join(d.Remove("a"), d.SyncDir()))
	}
	require.LessOrEqual(t, len(file.b), 42*chunkSize)
}

func TestSpillReportsErrorsOfItsFile(t *testing.T) {
	for _, operation := range []func(*File, []byte, int64){
		func(f *File, b []byte, off int64) { _, _ = f.ReadAt(b, off) },
		func(f *File, b []byte, off int64) { _, _ = f.WriteAt(b, off+chunkSize) },
	} {
		file := new(memoryFile)
		spill, d := NewSpill(file, 0), New(Config{}, 1)
		d.SpillTo(spill)
		f, _ := d.Open("a", true)
		_, _ = f.WriteAt([]byte{1}, 0)
		file.err = errors.New("broken")
		operation(f, []byte{2}, 0)
		require.Equal(t, file.err, spill.Err())
	}
}

func FuzzOpenImage(f *testing.F) {
	f.Add(int64(3*chunkSize), uint32(0), uint32(2))
	f.Add(int64(MaxFile), uint32(1<<31), uint32(1))
	f.Fuzz(func(t *testing.T, size int64, first, second uint32) {
		if m, err := OpenImage([]StoredFile{{"a", size, []uint32{first, second}}}, new(memoryFile), 0); err == nil {
			require.EqualValues(t, 2*chunkSize, m.StoredSize())
		}
	})
}
