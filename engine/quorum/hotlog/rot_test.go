package hotlog_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/host"
	"tornpage/engine/quorum/hotlog"
	"tornpage/sim/simdisk"
)

// rotten is a log in which sectors rot while its node is down.
type rotten struct {
	cfg     hotlog.Config
	entries []entry
	found   []entry
	lost    []hotlog.Pos
	bad     []hotlog.Pos
}

// TestRot spoils sectors of a log that was synced, of its last write too. Exactly the
// chunks in them are missing then, at every later boot, and Scrub finds the same
// (rule HL6).
func TestRot(t *testing.T) {
	damaged := 0
	rapid.Check(t, func(t *rapid.T) {
		k := &rotten{cfg: hotlog.Config{FileSize: rapid.Int64Range(1, 9000).Draw(t, "file size"),
			Scrub: rapid.IntRange(1, 9000).Draw(t, "scrub")}}
		longest := rapid.SampledFrom([]uint64{1, 60, 700, 3000}).Draw(t, "longest chunk")
		writes := rapid.IntRange(1, 30).Draw(t, "writes")
		w := newWorld(t, rapid.Uint64().Draw(t, "seed"), simdisk.Config{}, func(m host.Machine) {
			l := k.open(m)
			if m.Boot() == 1 {
				k.fill(m, l, writes, longest)
			}
			k.scrub(l)
		})
		defer w.Close()
		w.BootAll()
		let(t, w, time.Second)

		d, err := w.Disk("m", "d")
		require.NoError(t, err)
		var spoilt []hotlog.Pos // begins of sectors
		for range rapid.IntRange(1, 4).Draw(t, "sectors") {
			e := k.entries[rapid.IntRange(0, len(k.entries)-1).Draw(t, "near chunk")]
			name, start := holder(d, e.at)
			sector := (e.at - start) / 512
			require.NoError(t, d.RotSector(name, int64(sector), rapid.Uint32Range(1, 100).Draw(t, "bits")))
			spoilt = append(spoilt, start+sector*512)
		}
		for range 2 {
			w.BootAll()
			let(t, w, time.Second)
			k.check(t, spoilt)
			w.PowerOff("m")
			w.PowerOn("m")
		}
		damaged += len(k.lost)
	})
	require.Positive(t, damaged)
}

// Chunks that a misdirected read has hidden from one Open do not return at the next (rule HL6).
func TestMisreadChunksStayLost(t *testing.T) {
	damaged := 0
	rapid.Check(t, func(t *rapid.T) {
		k := &rotten{cfg: hotlog.Config{FileSize: rapid.Int64Range(20_000, 90_000).Draw(t, "file size")}}
		w := newWorld(t, rapid.Uint64().Draw(t, "seed"), simdisk.Config{}, func(m host.Machine) {
			if l := k.open(m); m.Boot() == 1 {
				k.fill(m, l, 40, 3000)
			}
		})
		defer w.Close()
		d, err := w.Disk("m", "d")
		require.NoError(t, err)

		bootWith := func(misreads simdisk.Rate) {
			w.PowerOff("m")
			w.PowerOn("m")
			d.Set(simdisk.MisdirectRead, misreads)
			w.BootAll()
			let(t, w, time.Second)
		}
		bootWith(simdisk.Rate{})
		bootWith(simdisk.Rate{Next: rapid.Uint32Range(1, 8).Draw(t, "misreads")})
		found, lost := k.found, k.lost

		bootWith(simdisk.Rate{})
		require.Equal(t, found, k.found)
		require.Equal(t, len(lost) > 0, len(k.lost) > 0)
		damaged += len(lost)
	})
	require.Positive(t, damaged)
}

// holder is the file that a position is in, and where that begins.
func holder(d *simdisk.Disk, at hotlog.Pos) (name string, start hotlog.Pos) {
	for _, n := range d.List() {
		if p := place("0x" + n[4:]); p <= at {
			name, start = n, p
		}
	}
	return name, start
}

func (k *rotten) open(m host.Machine) *hotlog.Log {
	k.found = nil
	l, err := hotlog.Open(m, m.Disk("d"), k.cfg, func(at hotlog.Pos, b []byte) error {
		k.found = append(k.found, entry{at: at, data: bytes.Clone(b)})
		return nil
	})
	if err != nil {
		panic(err)
	}
	k.lost = l.Lost()
	return l
}

// fill makes a log of so many writes, all durable.
func (k *rotten) fill(m host.Machine, l *hotlog.Log, writes int, longest uint64) {
	m.Go("log", func() { m.Exit(l.Run()) })
	r := m.Rand("test.fill", 0)
	for range writes {
		for range 1 + r.N(5) {
			// Few different bytes: pages are full of zeros, and rule HL10 has to do
			// with blocks of one word.
			at, b := l.End(), bytes.Repeat([]byte{byte(r.N(3)), 0, 0, 0}, int(r.N(longest/4+1)))
			k.entries = append(k.entries, entry{at, l.Append(b), b})
		}
		if err := l.Wait(l.End()); err != nil {
			panic(err)
		}
	}
}

func (k *rotten) scrub(l *hotlog.Log) {
	k.bad = nil
	for next, again := hotlog.Pos(0), true; again; again = next != 0 {
		var bad []hotlog.Pos
		var err error
		if next, bad, err = l.Scrub(next); err != nil {
			panic(err)
		}
		k.bad = append(k.bad, bad...)
	}
}

func (k *rotten) check(t *rapid.T, spoilt []hotlog.Pos) {
	i := 0
	for _, e := range k.entries {
		if i < len(k.found) && k.found[i].at == e.at {
			require.Equal(t, e.data, k.found[i].data)
			i++
			continue
		}
		require.True(t, slices.ContainsFunc(spoilt, func(at hotlog.Pos) bool { return at < e.end && e.at < at+512 }),
			fmt.Sprintf("the chunk at %d is missing; spoilt are the sectors at %d", e.at, spoilt))
		require.NotEmpty(t, k.lost)
	}
	require.Len(t, k.found, i)
	require.Equal(t, k.lost, k.bad)
}

// A disk that is replaced just before a new file begins fails no write.
func TestDiskLostBetweenFiles(t *testing.T) {
	var runErr error
	k := &rotten{cfg: hotlog.Config{FileSize: 1}}
	w := newWorld(t, 1, simdisk.Config{}, func(m host.Machine) {
		l := k.open(m)
		m.Go("log", func() { runErr = l.Run() })
		for l.Wait(l.Append([]byte("chunk"))) == nil {
			m.Sleep(100 * time.Millisecond)
		}
	})
	defer w.Close()
	w.BootAll()
	let(t, w, 250*time.Millisecond)
	require.NoError(t, runErr)
	d, err := w.Disk("m", "d")
	require.NoError(t, err)
	d.Loss()
	let(t, w, time.Second)
	require.ErrorIs(t, runErr, host.ErrIO)
}
