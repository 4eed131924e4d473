package simdisk

import (
	"bytes"
	"errors"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// TestSyncKeepsItsCut: what a file held, and how long it was, when a sync began
// survives the power-off after it, however often the file is written before the
// sync ends. (More versions than are kept used to push out the one that the
// sync was about to persist.)
func TestSyncKeepsItsCut(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := New(Config{Sector: 512}, rapid.Uint64().Draw(t, "key"))
		f, err := d.Open("f", true)
		require.NoError(t, err)
		require.NoError(t, d.SyncDir())
		write := func(n byte) {
			b := make([]byte, 512)
			for i := range b {
				b[i] = n
			}
			_, err := f.WriteAt(b, 0)
			require.NoError(t, err)
			_, err = f.WriteAt(b, 512*int64(n)) // longer each time
			require.NoError(t, err)
		}
		n := byte(0)
		some := func(what string, most int) {
			for range rapid.IntRange(0, most).Draw(t, what) {
				n++
				write(n)
			}
		}
		some("before", 30)
		type sync struct {
			cut  Version
			n    byte
			size int64
		}
		var under []sync
		for range rapid.IntRange(1, 4).Draw(t, "syncs") {
			under = append(under, sync{f.SyncPoint(), n, f.Size()})
			some("meanwhile", 30)
		}
		var last sync
		for range rapid.IntRange(1, len(under)).Draw(t, "ended") {
			k := rapid.IntRange(0, len(under)-1).Draw(t, "which")
			require.NoError(t, f.SyncTo(under[k].cut))
			if under[k].cut > last.cut {
				last = under[k]
			}
			under = append(under[:k], under[k+1:]...)
			some("between", 10)
		}
		d.PowerOff()
		require.GreaterOrEqual(t, f.Size(), last.size)
		if last.n > 0 {
			b := make([]byte, 512)
			_, err = f.ReadAt(b, 0)
			require.NoError(t, err)
			require.GreaterOrEqual(t, b[0], last.n)
		}
	})
}

// A failed sync drops data, not the truncation before it. Once a later sync has made
// the truncation durable, the old contents cannot return.
func TestTruncatedDataStaysGoneAfterAFailedSync(t *testing.T) {
	fill := func(f *File, b byte) {
		_, err := f.WriteAt(bytes.Repeat([]byte{b}, 2048), 0)
		require.NoError(t, err)
	}

	for key := range uint64(40) {
		d := New(Config{Sector: 512}, key)
		f := open(t, d, "f")
		fill(f, 'o')
		require.NoError(t, errors.Join(f.Sync(), d.SyncDir()))

		_, err := f.Truncate(0)
		require.NoError(t, err)
		d.Set(FailSync, Rate{Next: 1})
		require.Error(t, f.Sync())
		require.NoError(t, f.Sync())

		fill(f, 'n')
		d.PowerOff()
		require.NotContains(t, string(all(t, f)), "o")
	}
}

// A sync that makes a truncation durable also covers what was written after it, even if that has left the cache.
func TestSyncKeepsWhatWasWrittenBackAfterATruncation(t *testing.T) {
	for key := range uint64(40) {
		d := New(Config{Sector: 512}, key)
		f := open(t, d, "f")
		fill(t, f, 'o', 0, 2048)
		require.NoError(t, errors.Join(f.Sync(), d.SyncDir()))

		_, err := f.Truncate(0)
		require.NoError(t, err)
		fill(t, f, 'a', 0, 2048)
		f.Evict()

		cut := f.SyncPoint()
		fill(t, f, 'b', 0, 2048)
		require.NoError(t, f.SyncTo(cut))

		d.PowerOff()
		require.Len(t, all(t, f), 2048)
		require.Regexp(t, "^[ab]+$", string(all(t, f)))
	}
}
