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
	"tornpage/internal/testtier"
	"tornpage/sim/simdisk"
)

// entry is a chunk that was appended.
type entry struct {
	at, end hotlog.Pos
	data    []byte
}

// model is what is known of a log from outside, over all boots of its node.
type model struct {
	cfg     hotlog.Config
	longest uint64
	entries []entry
	durable hotlog.Pos
	dropped hotlog.Pos // nothing below need be there
	opens   int
	eager   bool // drop all that can be dropped, all the time
}

// TestModel kills and powers off a node that appends, reads, drops and scrubs,
// between any two events, also within Open; syncs may fail. Rules HL1, HL3, HL5.
func TestModel(t *testing.T) {
	marks := map[string]uint64{}
	opens := 0
	rapid.Check(t, func(t *rapid.T) {
		k := &model{
			cfg:     hotlog.Config{FileSize: rapid.Int64Range(1, 9000).Draw(t, "file size")},
			longest: rapid.SampledFrom([]uint64{1, 60, 700, 9000}).Draw(t, "longest chunk"),
		}
		disk := simdisk.Config{Sector: rapid.SampledFrom([]int{512, 4096}).Draw(t, "sector")}
		if rapid.Bool().Draw(t, "small cache") {
			disk.CachePages = 2
		}
		w := newWorld(t, rapid.Uint64().Draw(t, "seed"), disk, k.boot)
		defer w.Close()
		d, err := w.Disk("m", "d")
		require.NoError(t, err)
		d.Set(simdisk.FailSync, simdisk.Rate{PPM: rapid.SampledFrom([]uint32{0, 20_000}).Draw(t, "failed syncs")})
		fills := rapid.Bool().Draw(t, "disk fills")
		for boot := range rapid.IntRange(1, 12).Draw(t, "boots") {
			d.SetFull(fills && rapid.Bool().Draw(t, "full"))
			w.BootAll()
			off := rapid.Bool().Draw(t, "power-off")
			w.OnEvent(w.Event()+rapid.Uint64Range(1, 400).Draw(t, "events"), func() {
				switch {
				case w.Boots("node") != uint64(boot+1): // that one had ended by itself
					return
				case off:
					w.PowerOff("m")
				default:
					w.Kill("node")
				}
				w.Stop()
			})
			let(t, w, time.Second)
			w.PowerOn("m")
		}
		d.Set(simdisk.FailSync, simdisk.Rate{})
		d.SetFull(false)
		before := k.opens
		w.BootAll()
		let(t, w, 10*time.Millisecond)
		require.Greater(t, k.opens, before, "%v", w.LastExit("node"))
		opens += k.opens
		for name, n := range w.Marks() {
			marks[name] += n
		}
	})
	require.Positive(t, opens)
	for _, name := range []string{"hotlog.tail-cut", "hotlog.file-created", "hotlog.file-dropped", "hotlog.synced"} {
		require.Positive(t, marks[name], name)
	}
	require.Zero(t, marks["hotlog.damaged"])
}

// TestSweep cuts the power after every event of a short life in which each chunk
// gets a file of its own and old ones are dropped at once.
func TestSweep(t *testing.T) {
	for seed := range testtier.Pick[uint64](1, 8) {
		for n := uint64(1); n < 200; n++ {
			k := &model{cfg: hotlog.Config{FileSize: 1}, longest: 10, eager: true}
			w := newWorld(t, seed, simdisk.Config{}, k.boot)
			w.BootAll()
			w.OnEvent(n, func() { w.PowerOff("m"); w.Stop() })
			let(t, w, time.Second)
			w.PowerOn("m")
			let(t, w, time.Millisecond)
			require.Positive(t, k.opens, "seed %d, event %d", seed, n)
			w.Close()
		}
	}
}

func (k *model) boot(m host.Machine) {
	var found []entry
	l, err := hotlog.Open(m, m.Disk("d"), k.cfg, func(at hotlog.Pos, b []byte) error {
		found = append(found, entry{at: at, data: bytes.Clone(b)})
		return nil
	})
	if err != nil {
		m.Exit(err)
	}
	k.opened(found, l)
	l.OnSync(func(p hotlog.Pos) { k.durable = p })
	m.Go("log", func() { m.Exit(l.Run()) })
	m.Go("reader", func() { k.read(m, l) })
	r := m.Rand("test.append", 0)
	for n := uint64(0); ; n++ {
		for range r.N(6) {
			b := make([]byte, r.N(k.longest+1))
			for i := range b {
				b[i] = byte(r.Uint64())
			}
			cut := r.N(uint64(len(b) + 1))
			at := l.End()
			k.entries = append(k.entries, entry{at, l.Append(b[:cut], b[cut:]), b})
		}
		if r.Chance(1, 3) {
			if err := l.Wait(l.End()); err != nil {
				m.Exit(err)
			}
		}
		m.Sleep(time.Duration(r.N(uint64(50 * time.Microsecond))))
	}
}

// opened compares what Open found: all that was durable and not dropped, and of
// the rest a prefix.
func (k *model) opened(found []entry, l *hotlog.Log) {
	begin := slices.IndexFunc(k.entries, func(e entry) bool {
		if len(found) > 0 {
			return e.at == found[0].at
		}
		return e.end > k.dropped
	})
	if begin < 0 {
		begin = len(k.entries)
	}
	rest := k.entries[begin:]
	if begin > 0 && k.entries[begin-1].end > k.dropped {
		panic(fmt.Sprintf("the chunk at %d is gone from the begin of the log; dropped was below %d", k.entries[begin-1].at, k.dropped))
	}
	for i, e := range found {
		if i >= len(rest) || rest[i].at != e.at || !bytes.Equal(rest[i].data, e.data) {
			panic(fmt.Sprintf("chunk %d at %d of %d bytes was not appended there", i, e.at, len(e.data)))
		}
	}
	if n := len(found); n < len(rest) && rest[n].end <= k.durable {
		panic(fmt.Sprintf("the chunk at %d is gone; durable was %d, is %d", rest[n].at, k.durable, l.Durable()))
	}
	if len(l.Lost()) > 0 || l.Durable() < k.durable {
		panic(fmt.Sprintf("lost %v; durable was %d, is %d", l.Lost(), k.durable, l.Durable()))
	}
	k.entries, k.durable = rest[:len(found):len(found)], l.Durable()
	k.opens++
}

// read reads, scrubs and drops.
func (k *model) read(m host.Machine, l *hotlog.Log) {
	r := m.Rand("test.read", 0)
	var b []byte
	for next := hotlog.Pos(0); ; m.Sleep(time.Duration(r.N(uint64(100 * time.Microsecond)))) {
		if len(k.entries) > 0 {
			e := k.entries[r.N(uint64(len(k.entries)))]
			got, err := l.Read(e.at, b)
			if err == nil && !bytes.Equal(got, e.data) || err != nil && e.at >= k.dropped && e.end <= k.durable {
				panic(fmt.Sprintf("read at %d: %d bytes, want %d; %v", e.at, len(got), len(e.data), err))
			}
			if b = got; k.eager || r.Chance(1, 4) {
				below := e.at
				if k.eager || r.Chance(1, 2) {
					below = l.End() // not even durable
				}
				k.dropped = max(k.dropped, below)
				if err := l.Drop(below); err != nil {
					m.Exit(err)
				}
			}
		}
		var bad []hotlog.Pos
		var err error
		if next, bad, err = l.Scrub(next); err != nil || len(bad) > 0 {
			panic(fmt.Sprintf("scrub: damage at %v; %v", bad, err))
		}
	}
}
