package blocks_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum/blocks"
	"tornpage/sim/simdisk"
)

// A caller that flushes when half of the cache is dirty needs no more memory
// than the cache, however many pages there are; and slots are used again.
func TestBounds(t *testing.T) {
	const cache, pages = 64, 3000
	l := newLab(t, 1, simdisk.Config{})
	l.run(func(m host.Machine) {
		s := open(m, blocks.Config{Cache: cache, Slack: 1})
		var p page.Page
		for n := range uint64(4) {
			for i := range pages {
				if s.Dirty() > cache/2 {
					require.NoError(t, s.Flush())
				}
				fill(&p, key(uint32(i%2), i), n)
				s.Put(key(uint32(i%2), i), &p)
				require.LessOrEqual(t, s.Held(), cache)
			}
		}
		require.NoError(t, s.Flush())
		require.LessOrEqual(t, s.SlotsTaken(), pages)
		require.Less(t, s.DirectoryBytes(), int64(8*20*pages))
		require.Len(t, s.Keys(0), pages/2)
		s.Drop(0)
		require.Empty(t, s.Keys(0))
		require.NoError(t, s.Flush())
		require.Equal(t, pages/2, s.SlotsTaken())
		for i := 1; i < pages; i += 2 {
			exists, err := s.Get(key(1, i), &p)
			require.NoError(t, err)
			n, ok := version(&p, key(1, i))
			require.True(t, exists && ok && n == 3, "page %d", i)
			require.LessOrEqual(t, s.Held(), cache)
		}
	})
}

// Rule K5: once warm, nothing allocates that runs for each change.
func TestNoAllocations(t *testing.T) {
	l := newLab(t, 1, simdisk.Config{})
	l.run(func(m host.Machine) {
		s := open(m, blocks.Config{Cache: 64})
		var p page.Page
		round := func() {
			for i := range 100 { // more than fit: frames change hands
				s.Put(key(1, i), &p)
				s.Edit(key(1, i))
				s.Cached(key(1, 99-i))
				s.Create(key(2, i))
				s.Remove(key(2, i))
			}
		}
		flushed := func() {
			round()
			require.NoError(t, s.Flush())
		}
		flushed()
		flushed()
		require.Zero(t, testing.AllocsPerRun(100, func() {
			for i := range 20 {
				s.Put(key(1, i), &p)
				s.Edit(key(1, i))
				s.Cached(key(1, 99-i))
				s.Create(key(2, i))
				s.Remove(key(2, i))
			}
		}))
	})
}
