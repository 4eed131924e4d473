package blocks_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum/blocks"
	"tornpage/sim/simdisk"
)

// write makes version n of some pages durable.
func write(s *blocks.Store, pages int, n uint64) error {
	var p page.Page
	for i := range pages {
		fill(&p, key(1, i), n)
		s.Put(key(1, i), &p)
	}
	return s.Flush()
}

// damaged reads all pages and lists those that are reported. Others must be
// version n.
func damaged(t require.TestingT, s *blocks.Store, pages int, n uint64) (bad []blocks.Key) {
	var p page.Page
	for i := range pages {
		exists, err := s.Get(key(1, i), &p)
		if errors.Is(err, blocks.ErrDamaged) {
			bad = append(bad, key(1, i))
			continue
		}
		require.NoError(t, err)
		v, ok := version(&p, key(1, i))
		require.True(t, exists && ok && v == n, "page %d is served as version %d (%v), want %d", i, v, ok, n)
	}
	return bad
}

// scrubbed lists what a whole pass finds.
func scrubbed(t require.TestingT, s *blocks.Store) (all []blocks.Key) {
	for next := (blocks.Key{}); ; {
		var bad []blocks.Key
		var err error
		next, bad, err = s.Scrub(next)
		require.NoError(t, err)
		all = append(all, bad...)
		if next == (blocks.Key{}) {
			return all
		}
	}
}

// Pages that rot are found by Scrub and by Get, and mended by a good copy.
func TestRot(t *testing.T) {
	const pages = 50
	l := newLab(t, 1, simdisk.Config{})
	l.run(func(m host.Machine) { require.NoError(t, write(open(m, blocks.Config{}), pages, 1)) })
	l.w.PowerOff("m")
	_, err := l.disk.Rot(blocks.PagesName, 5, 3)
	require.NoError(t, err)
	l.run(func(m host.Machine) {
		s := open(m, blocks.Config{})
		bad := scrubbed(t, s)
		require.NotEmpty(t, bad)
		require.Equal(t, bad, damaged(t, s, pages, 1))
		for _, k := range bad {
			p := new(page.Page)
			fill(p, k, 1)
			s.Put(k, p)
		}
		require.NoError(t, s.Flush())
		require.Empty(t, scrubbed(t, s))
	})
	l.w.PowerOff("m")
	l.run(func(m host.Machine) { require.Empty(t, damaged(t, open(m, blocks.Config{}), pages, 1)) })
	require.NotZero(t, l.w.Marks()["blocks.damaged"])
}

// What memory still holds needs no peer.
func TestRotUnderTheCache(t *testing.T) {
	l := newLab(t, 1, simdisk.Config{})
	l.run(func(m host.Machine) {
		s := open(m, blocks.Config{})
		require.NoError(t, write(s, 3, 1))
		require.NoError(t, l.disk.RotSector(blocks.PagesName, 20, 3))
		require.Empty(t, scrubbed(t, s))
		require.Equal(t, 1, s.Dirty())
		require.NoError(t, s.Flush())
	})
	l.w.PowerOff("m")
	l.run(func(m host.Machine) { require.Empty(t, damaged(t, open(m, blocks.Config{}), 3, 1)) })
}

// Either copy of a batch is enough, whichever sector of the directory rots.
func TestDirectorySurvivesOneBadSector(t *testing.T) {
	for sector := int64(0); ; sector++ {
		l := newLab(t, 1, simdisk.Config{})
		var size int64
		l.run(func(m host.Machine) {
			s := open(m, blocks.Config{})
			for n := range uint64(3) {
				require.NoError(t, write(s, 40, n+1))
			}
			size = s.DirectoryBytes()
		})
		if sector*512 >= size {
			require.Greater(t, sector, int64(40))
			return
		}
		l.w.PowerOff("m")
		if l.disk.RotSector(blocks.DirectoryName, sector, 5) != nil {
			continue // behind the end of the last copy
		}
		l.run(func(m host.Machine) { require.Empty(t, damaged(t, open(m, blocks.Config{}), 40, 3)) })
	}
}

// With both copies of a batch bad, Open refuses; the node wipes and begins anew.
func TestDirectoryWithBothCopiesBad(t *testing.T) {
	l := newLab(t, 1, simdisk.Config{})
	l.run(func(m host.Machine) {
		s := open(m, blocks.Config{})
		require.NoError(t, write(s, 3, 1))
		require.NoError(t, write(s, 3, 2))
	})
	l.w.PowerOff("m")
	for _, at := range []int64{8192, 12288} { // the second batch, of version 1
		require.NoError(t, l.disk.RotSector(blocks.DirectoryName, at/512, 5))
	}
	l.run(func(m host.Machine) {
		_, err := blocks.Open(m, m.Disk("d"), blocks.Config{})
		require.ErrorIs(t, err, blocks.ErrDamaged)
		require.NoError(t, blocks.Wipe(m.Disk("d")))
		s := open(m, blocks.Config{})
		require.Empty(t, s.Keys(1))
		require.NoError(t, write(s, 3, 3))
	})
	l.w.PowerOff("m")
	l.run(func(m host.Machine) { require.Empty(t, damaged(t, open(m, blocks.Config{}), 3, 3)) })
}

// A directory that was rewritten on a replaced disk must not pass for a full copy.
func TestDirectoryWithoutPages(t *testing.T) {
	l := newLab(t, 1, simdisk.Config{})
	l.run(func(m host.Machine) { require.NoError(t, write(open(m, blocks.Config{}), 3, 1)) })
	require.NoError(t, l.disk.Remove(blocks.PagesName))
	l.run(func(m host.Machine) {
		_, err := blocks.Open(m, m.Disk("d"), blocks.Config{})
		require.ErrorIs(t, err, blocks.ErrDamaged)
	})
}

// Open fails if a sync does, and loses nothing.
func TestOpenWithFailingSyncs(t *testing.T) {
	l := newLab(t, 1, simdisk.Config{})
	l.run(func(m host.Machine) { require.NoError(t, write(open(m, blocks.Config{}), 3, 1)) })
	for _, powerOff := range []bool{false, true, true} {
		l.crash(powerOff)
		l.disk.Set(simdisk.FailSync, simdisk.Rate{Next: 1})
		l.run(func(m host.Machine) {
			_, err := blocks.Open(m, m.Disk("d"), blocks.Config{})
			require.ErrorIs(t, err, host.ErrIO)
		})
	}
	l.crash(true)
	l.run(func(m host.Machine) { require.Empty(t, damaged(t, open(m, blocks.Config{}), 3, 1)) })
}

// A lost write is found, though the page's older version may still be on the disk.
func TestLostWrite(t *testing.T) {
	l := newLab(t, 1, simdisk.Config{})
	l.run(func(m host.Machine) {
		s := open(m, blocks.Config{})
		for n := range uint64(3) {
			require.NoError(t, write(s, 3, n))
		}
		l.disk.Set(simdisk.LostWrite, simdisk.Rate{Next: 1})
		require.NoError(t, write(s, 3, 3)) // in one write
	})
	l.crash(true)
	l.run(func(m host.Machine) { require.Len(t, damaged(t, open(m, blocks.Config{}), 3, 3), 3) })
}

// A disk that loses or misdirects one write or read, at any time, never makes an
// old page be served: all is there, or reported.
func TestLies(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		l := newLab(t, rapid.Uint64().Draw(rt, "seed"), simdisk.Config{CachePages: rapid.SampledFrom([]int{0, 2}).Draw(rt, "cached")})
		pages := rapid.IntRange(1, 70).Draw(rt, "pages")
		fault := rapid.SampledFrom([]simdisk.Fault{simdisk.LostWrite, simdisk.MisdirectWrite, simdisk.MisdirectRead}).Draw(rt, "fault")
		at := time.Duration(rapid.IntRange(0, 120).Draw(rt, "at")) * time.Microsecond
		strike := func(m host.Machine) { m.After(at, func() { l.disk.Set(fault, simdisk.Rate{Next: 1}) }) }
		l.run(func(m host.Machine) {
			s := open(m, blocks.Config{})
			require.NoError(rt, write(s, pages, 1))
			strike(m)
			for n := range uint64(4) {
				require.NoError(rt, write(s, pages, n+2))
			}
		})
		l.w.PowerOff("m")
		l.run(func(m host.Machine) {
			if fault == simdisk.MisdirectRead {
				strike(m)
			}
			s, err := blocks.Open(m, m.Disk("d"), blocks.Config{Cache: 4})
			if err != nil {
				require.ErrorIs(rt, err, blocks.ErrDamaged)
				return
			}
			bad := damaged(rt, s, pages, 5)
			for _, k := range scrubbed(rt, s) {
				require.True(rt, slices.Contains(bad, k))
			}
		})
	})
}

// If both copies of the last batch are bad, the pages go back to the Flush before, and
// its number says so. It goes on over boots that change nothing.
func TestGoneBack(t *testing.T) {
	l := newLab(t, 1, simdisk.Config{})
	var before, last uint64
	var from, to int64
	l.run(func(m host.Machine) {
		s := open(m, blocks.Config{})
		require.NoError(t, write(s, 3, 1))
		before, from = s.Flushed(), s.DirectoryBytes()
		require.NoError(t, write(s, 3, 2))
		last, to = s.Flushed(), s.DirectoryBytes()
	})
	require.Greater(t, last, before)
	l.w.PowerOff("m")
	for sector := from / 512; sector < to/512; sector += 8 { // each copy begins a block
		require.NoError(t, l.disk.RotSector(blocks.DirectoryName, sector, 200))
	}
	for range 2 {
		l.run(func(m host.Machine) {
			s := open(m, blocks.Config{})
			require.Equal(t, before, s.Flushed())
			require.Empty(t, damaged(t, s, 3, 1))
		})
		l.w.PowerOff("m")
	}
}
