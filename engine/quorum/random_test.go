package quorum_test

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/extent"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/quorum/node"
	"tornpage/engine/wal"
	"tornpage/internal/testtier"
	"tornpage/sim/simdisk"
)

func init() { testtier.Rapid(25) }

// pages is how many pages the random load changes.
const pages = 12

// model is what was ever appended, by whatever writer.
type model struct {
	l       *lab
	quiet   bool       // nobody appends any more
	records []appended // each writer's in order
	boots   []*writer  // those that opened the volume
	rotten  string     // the only node whose disks rot: nobody knows until it reads
	opens   int
	reads   int
	follows int // reads by replicas
}

type appended struct {
	number uint32
	end    wal.LSN // 0: Append has not returned, and may never do
	before wal.LSN // the LSN of its first page before
	blocks []uint32
	trims  bool // it changes no page, but ends the table before blocks[0]
	by     *writer
}

// touches reports that a record changes page b, or takes it away.
func (r *appended) touches(b uint32) bool {
	return r.trims && b >= r.blocks[0] || !r.trims && slices.Contains(r.blocks, b)
}

// known is where a record ends that is in the log: its pages are stamped then.
func (r *appended) known() (end wal.LSN, ok bool) {
	if r.end != 0 || r.trims {
		return r.end, r.end != 0
	}
	p := r.by.pages[r.blocks[0]]
	if p == nil {
		return 0, false
	}
	return p.LSN(), p.LSN() != r.before
}

// TestRandom has writers append to several groups while messages are lost, late,
// doubled and out of order, processes die, machines lose power, a node loses its
// disks, members are replaced, and writers take over from each other, dead or
// alive. After each takeover everything is there that was durable, and pages are
// what the records that live make of them; at the end every segment gives the same
// pages.
func TestRandom(t *testing.T) {
	marks := map[string]uint64{}
	worlds, opens, reads, follows, records := 0, 0, 0, 0, 0
	rapid.Check(t, func(t *rapid.T) {
		m := random(t)
		for k, n := range m.l.w.Marks() {
			marks[k] += n
		}
		worlds, opens, reads, follows, records = worlds+1, opens+m.opens, reads+m.reads, follows+m.follows, records+len(m.records)
	})
	t.Logf("%d worlds, %d openings, %d reads, %d of replicas, %d records; marks %v", worlds, opens, reads, follows, records, marks)
	if worlds < 100 {
		return // by a flag
	}
	for _, rare := range []string{"gap", "gossip-filled", "resent", "takeover-retried", "stopped", "segment-filled", "filled", "log-dropped", "volume-grown"} {
		require.Positive(t, marks["quorum."+rare], rare)
	}
}

func random(t *rapid.T) *model {
	draw := func(name string, of ...int) int { return rapid.SampledFrom(of).Draw(t, name) }
	cfg := quorum.Config{
		Extent:         extent.Config{Extent: uint32(draw("extent", 1, 3)), Groups: uint32(draw("groups", 1, 2, 3)), GroupPages: uint32(draw("full", 3, 100))},
		Node:           node.Config{Dirty: draw("dirty", 1, 20, 1000), Batch: draw("batch", 1, 256), HotLog: hotlog.Config{FileSize: int64(draw("file", 4<<10, 1<<20))}},
		Unacknowledged: draw("unacknowledged", 2<<10, 1<<20),
		Suspect:        time.Duration(draw("suspect", 20, 1e6)) * time.Millisecond,
		Idle:           20 * time.Millisecond,
	}
	disk := simdisk.Config{}
	if draw("disk", 0, 1) == 1 {
		disk.Profile, _ = simdisk.ProfileByName("gp3") // slow syncs: power-off hits them
	}
	m := &model{}
	m.l = newLab(t, rapid.Uint64().Draw(t, "seed"), draw("nodes", 6, 9), cfg, disk, m.follow)
	m.l.opened = m.load
	m.l.w.BootAll() // both writers: they race
	m.l.let(20 * time.Millisecond)
	for range rapid.IntRange(1, 25).Draw(t, "steps") {
		m.fault(t)
		m.l.let(time.Duration(rapid.IntRange(0, 15_000).Draw(t, "for")) * time.Microsecond)
	}
	m.end(t)
	return m
}

// end ends all faults, has one more writer take over, and looks at everything.
func (m *model) end(t *rapid.T) {
	m.heal()
	m.bootNodes()
	opens := m.opens
	m.l.w.Kill("writer")
	m.l.w.Kill("second")
	m.l.let(100 * time.Millisecond) // what they have said on their way has arrived
	m.l.w.Boot("writer")
	for i := 0; i < 20 && m.opens == opens; i++ {
		m.l.let(50 * time.Millisecond)
	}
	last := m.l.writers["writer"]
	if m.opens == opens {
		t.Fatalf("no writer could open the volume again: %v\n%s", last.err, m.segments())
	}
	before := last.s.Durable()
	for i := 0; i < 20 && last.s.Durable() == before; i++ {
		m.l.let(20 * time.Millisecond)
	}
	require.Greater(t, last.s.Durable(), before, "nothing becomes durable any more\n%s", m.segments())
	m.durable(last)
	m.quiet = true
	m.l.let(100 * time.Millisecond)
	m.copies(t, last)
}

// copies compares every segment's pages with the model's.
func (m *model) copies(t *rapid.T, w *writer) {
	i := quorum.NewInspector(m.l.watcher, w.s)
	done := false
	m.l.watcher.Go("copies", func() {
		for b := range uint32(pages) {
			want := m.versions(w, b, w.s.Durable(), w.s.Durable())[0]
			err := i.Copies(page.ID{Rel: table, Block: b}, time.Second, func(node string, _ wal.LSN, p *page.Page) {
				var got []uint32
				if p != nil {
					got = list(p)
				}
				if !slices.Equal(got, want) {
					panic(fmt.Sprintf("page %d on %s has records %v, want %v\n%s", b, node, got, want, m.segments()))
				}
			})
			if err != nil {
				panic(fmt.Sprintf("%v\n%s", err, m.segments()))
			}
		}
		done = true
		m.l.w.Stop()
	})
	m.l.let(2 * time.Second)
	require.True(t, done)
}

// durable checks that the volume of a writer has what any writer before knew to be
// durable. One that was paused may learn late that there are newer ones.
func (m *model) durable(w *writer) {
	now := w.s.Look()
	for _, r := range m.records {
		if end, ok := r.known(); ok && r.by.state.Epoch <= w.state.Epoch && end <= r.by.s.Durable() && !lives(now.History, end) {
			panic(fmt.Sprintf("record %d at %v was durable in epoch %d, and is annulled in epoch %d: %v",
				r.number, end, r.by.state.Epoch, now.Epoch, now.History))
		}
	}
}

// versions are what page b may hold for a writer from low to at.
func (m *model) versions(w *writer, b uint32, low, at wal.LSN) (versions [][]uint32) {
	history := w.s.Look().History
	var all []appended
	for _, r := range m.records {
		if end, ok := r.known(); ok && r.touches(b) && end <= at && lives(history, end) {
			r.end = end
			all = append(all, r)
		}
	}
	slices.SortStableFunc(all, func(a, b appended) int { return cmp.Compare(a.end, b.end) })
	versions = [][]uint32{nil}
	for _, r := range all {
		var next []uint32
		if !r.trims {
			last := versions[len(versions)-1]
			next = append(last[:len(last):len(last)], r.number)
		}
		if r.end <= low {
			versions = versions[:0]
		}
		versions = append(versions, next)
	}
	for i, v := range versions {
		versions[i] = v[max(0, len(v)-listed):]
	}
	return versions
}

// read reads a page and compares it with the model's.
func (m *model) read(w *writer, b uint32) error {
	var p page.Page
	low := w.s.Durable()
	err := w.s.ReadPage(page.ID{Rel: table, Block: b}, 0, 0, &p)
	var got []uint32
	if err == nil {
		got = list(&p)
	} else if !errors.Is(err, engine.ErrNoPage) {
		return err
	}
	m.reads++
	want := m.versions(w, b, low, w.s.Durable())
	if w.ended > low {
		want = append(want, nil) // a writer knows at once which pages it has taken away
	}
	if slices.ContainsFunc(want, func(v []uint32) bool { return slices.Equal(got, v) }) {
		return nil
	}
	panic(fmt.Sprintf("epoch %d: page %d has records %v; want one of %v\n%s", w.state.Epoch, b, got, want, m.segments()))
}

// segments says what every segment has, and where records end.
func (m *model) segments() string {
	var out strings.Builder
	for _, n := range m.l.cfg.Node.Nodes {
		for _, x := range m.l.seen[n].Segments() {
			fmt.Fprintf(&out, "%s: group %d: SCL %v, pages as of %v, VDL %v, behind gaps %v, history %v, partial %t, mixed %t\n",
				n, x.Group, x.SCL, x.Applied, x.VDL, x.Loose, x.History, x.Partial, x.Mixed)
		}
	}
	for _, r := range m.records {
		end, ok := r.known()
		fmt.Fprintf(&out, "record %d of epoch %d ends at %v %t, changes %v, trims %t\n", r.number, r.by.state.Epoch, end, ok, r.blocks, r.trims)
	}
	return out.String()
}

// load is what a writer does: it looks at everything, and appends.
func (m *model) load(w *writer) {
	m.opens++
	m.boots = append(m.boots, w)
	m.durable(w)
	for b := range uint32(pages) {
		if m.read(w, b) != nil {
			return
		}
	}
	w.m.Go("reader", func() {
		r := w.m.Rand("test.read", 0)
		for m.read(w, uint32(r.N(pages))) == nil {
			w.m.Sleep(time.Duration(r.N(uint64(time.Millisecond))))
		}
	})
	w.m.Go("appender", func() { m.append(w) })
}

// follow is what a replica does: it reads pages as of the last point that it has heard
// of.
func (m *model) follow(h host.Machine) {
	cfg := m.l.cfg
	cfg.Writers = writerNames
	f := quorum.NewFollower(h, cfg)
	at, _, err := f.Start()
	if err != nil {
		h.Exit(err)
	}
	h.Go("reader", func() {
		r := h.Rand("test.follow", 0)
		for {
			at := at
			f.Hold(at, 0)
			if err := m.followed(f, uint32(r.N(pages)), at); err != nil {
				h.Exit(err)
			}
			h.Sleep(time.Duration(r.N(uint64(time.Millisecond))))
		}
	})
	for {
		b, err := f.Next()
		if err != nil {
			h.Exit(err)
		}
		at = b.Durable
	}
}

// followed reads a page on a replica, and compares it with the model's.
func (m *model) followed(f *quorum.Follower, b uint32, at wal.LSN) error {
	var p page.Page
	var got []uint32
	switch err := f.ReadPage(page.ID{Rel: table, Block: b}, at, &p); {
	case err == nil:
		got = list(&p)
	case errors.Is(err, quorum.ErrOld):
		return nil
	case !errors.Is(err, engine.ErrNoPage):
		return err
	}
	i := slices.IndexFunc(m.boots, func(w *writer) bool { return w.state.Epoch == node.Epoch(at) })
	if i < 0 {
		return nil // that writer is still opening
	}
	m.follows++
	if want := m.versions(m.boots[i], b, at, at)[0]; !slices.Equal(got, want) {
		panic(fmt.Sprintf("replica: page %d as of %v has records %v; want %v\n%s", b, at, got, want, m.segments()))
	}
	return nil
}

func (m *model) append(w *writer) {
	r := w.m.Rand("test.append", 0)
	for !m.quiet {
		if r.Chance(1, 30) {
			i, from := len(m.records), uint32(r.N(pages))
			m.records = append(m.records, appended{number: uint32(i + 1), blocks: []uint32{from}, trims: true, by: w})
			end, err := w.trim(from)
			if err != nil {
				return
			}
			m.records[i].end = end
		}
		var blocks []uint32
		for range 1 + r.N(3) {
			if b := uint32(r.N(pages)); !slices.Contains(blocks, b) {
				blocks = append(blocks, b)
			}
		}
		for _, b := range blocks {
			if _, err := w.page(b); err != nil {
				return
			}
		}
		before := wal.LSN(0)
		if p := w.pages[blocks[0]]; p != nil {
			before = p.LSN()
		}
		number := uint32(len(m.records) + 1) // only now: another writer may append meanwhile
		m.records = append(m.records, appended{number: number, blocks: blocks, by: w, before: before})
		end, err := w.append(number, blocks...)
		if err != nil {
			return
		}
		m.records[number-1].end = end
		if r.Chance(1, 4) && w.s.WaitDurable(end) != nil {
			return
		}
		if r.Chance(1, 4) {
			w.m.Sleep(time.Duration(r.N(uint64(2 * time.Millisecond))))
		}
		if b := uint32(r.N(pages)); w.pages[b] != nil && w.pages[b].LSN() <= w.s.Durable() {
			delete(w.pages, b) // evicted
		}
	}
}
