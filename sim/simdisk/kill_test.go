package simdisk

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func tearLastWrite(f *File) (end int64, torn bool) {
	if write, ok := f.LastWrite(); ok {
		return write.Tear()
	}
	return 0, false
}

func TestWhichStacksAKillTears(t *testing.T) {
	for name, c := range map[string]struct {
		cfg   Config
		tears bool
	}{
		"ordinary disk":     {Config{}, true},
		"16 KiB sectors":    {Config{Sector: 16 << 10}, true},
		"atomic writes":     {Config{AtomicUnit: 16 << 10}, true},
		"direct I/O":        {Config{AtomicUnit: 16 << 10, Direct: true}, false},
		"btrfs":             {Config{CopyOnWrite: Btrfs()}, true},
		"ZFS":               {Config{CopyOnWrite: ZFS()}, false},
		"ZFS, 4 KiB record": {Config{CopyOnWrite: zfsWithRecord(4096)}, true},
	} {
		for _, enabled := range []bool{false, true} {
			c.cfg.KillTearsWrites = enabled
			_, f := syncedFile(t, c.cfg, 1, PageSize)
			fill(t, f, 'b', 0, PageSize)

			_, torn := tearLastWrite(f)
			assert.Equal(t, enabled && c.tears, torn, name)
			assert.Equal(t, torn, c.cfg.KillTearsPages(), name)
		}
	}
}

// D14: the file is that of a shorter write, and no power failure shows the rest.
func TestTornWriteIsAShorterWrite(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		cfg := Config{KillTearsWrites: true, Sector: rapid.SampledFrom([]int{512, 4096, 8192}).Draw(rt, "sector"),
			CachePages: rapid.SampledFrom([]int{0, 2, 32}).Draw(rt, "cache")}
		size := rapid.IntRange(1, 80_000).Draw(rt, "size")
		offset, length := rapid.IntRange(0, size).Draw(rt, "offset"), rapid.IntRange(1, 40_000).Draw(rt, "length")
		d, f := syncedFile(t, cfg, rapid.Uint64().Draw(rt, "key"), size)
		content := func(f *File) []byte {
			b := make([]byte, f.Size())
			f.copyOut(b, 0)
			return b
		}

		fill(t, f, 'b', int64(offset), length)
		end, torn := tearLastWrite(f)
		if crossesPage := offset/4096 < (offset+length-1)/4096; cfg.CachePages == 0 {
			require.Equal(rt, crossesPage, torn)
		}
		if !torn {
			end = int64(offset + length)
		} else {
			require.Zero(rt, end%4096)
		}

		want := bytes.Repeat([]byte("a"), max(size, int(end)))
		copy(want[offset:], bytes.Repeat([]byte("b"), int(end)-offset))
		require.Equal(rt, want, content(f))

		d.PowerOff()
		require.Less(rt, bytes.LastIndexByte(content(open(t, d, "f")), 'b'), int(end))
	})
}

func TestObservedWriteStaysWhole(t *testing.T) {
	for name, observe := range map[string]func(*File){
		"read":        func(f *File) { f.ReadAt(make([]byte, 1), 5000) },
		"sync begins": func(f *File) { f.SyncPoint() },
		"sync":        func(f *File) { f.Sync() },
		"later write": func(f *File) { fill(t, f, 'c', 5000, 1) },
	} {
		_, f := syncedFile(t, Config{KillTearsWrites: true}, 1, PageSize)
		fill(t, f, 'b', 0, PageSize)
		write, ok := f.LastWrite()
		require.True(t, ok)

		observe(f)
		_, torn := write.Tear()
		assert.False(t, torn, name)
	}
}
