package extent_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/invariant"
	"tornpage/engine/page"
	"tornpage/engine/quorum/extent"
	"tornpage/engine/wal"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(25) }

const table page.Rel = 16384

// logged is a log with the pages of the map that redo makes from it.
type logged struct {
	end     wal.LSN
	records []*wal.Record
	pages   []page.Page
}

// append does what a storage's Append does, and redo.
func (l *logged) append(t require.TestingT, m *wal.MTR, floor wal.LSN) {
	m.Build(floor)
	raw, _ := m.Finish(0, 0)
	r, _, err := wal.Decode(raw, l.end+8, 0)
	require.NoError(t, err)
	l.end = r.End
	l.records = append(l.records, r.Clone())
	m.Stamp(r.End)
	for _, ref := range r.Pages(nil) {
		require.Equal(t, extent.MapRel, ref.ID.Rel)
		if int(ref.ID.Block) == len(l.pages) {
			require.True(t, ref.Init, "a new page is built from nothing")
			l.pages = append(l.pages, page.Page{})
		}
		changed, err := wal.Apply(&r, ref.Block, &l.pages[ref.ID.Block])
		require.NoError(t, err)
		require.True(t, changed)
	}
}

func (l *logged) read(block uint32, p *page.Page) (bool, error) {
	if int(block) >= len(l.pages) {
		return false, nil
	}
	*p = l.pages[block]
	return true, nil
}

func (l *logged) load(t require.TestingT, cfg extent.Config) *extent.Map {
	x := extent.New(cfg)
	require.NoError(t, x.Load(l.read))
	return x
}

// model is the slow twin: a list of what was placed, in order.
type model struct {
	cfg    extent.Config
	placed []placement
}

type placement struct {
	rel          page.Rel
	first, group uint32
}

func (w *model) group(id page.ID) (uint32, bool) {
	for _, p := range w.placed {
		if p.rel == id.Rel && id.Block >= p.first && id.Block-p.first < w.cfg.Extent {
			return p.group, true
		}
	}
	return 0, id.Rel == extent.MapRel || id.Rel == page.StatusRel
}

// next: the first groups take turns until all are full, then each new one is
// filled by itself.
func (w *model) next() uint32 {
	n, room := uint32(len(w.placed)), max(1, w.cfg.GroupPages/w.cfg.Extent)
	if n < room*w.cfg.Groups {
		return n % w.cfg.Groups
	}
	return n / room
}

func (w *model) equal(t *rapid.T, x *extent.Map, id page.ID) {
	group, placed := x.Group(id)
	wantGroup, wantPlaced := w.group(id)
	require.Equal(t, wantPlaced, placed, "%v", id)
	require.Equal(t, wantGroup, group, "%v", id)
	groups, in, last, any := w.cfg.Groups, map[uint32]bool{}, placement{}, false
	for _, p := range w.placed {
		groups = max(groups, p.group+1)
		if p.rel == id.Rel {
			in[p.group] = true
			if !any || p.first > last.first {
				last, any = p, true
			}
		}
	}
	require.Equal(t, groups, x.Groups())
	first, group, ok := x.Last(id.Rel)
	require.Equal(t, any, ok)
	require.Equal(t, last, placement{rel: last.rel, first: first, group: group})
	if extents := x.Extents(id.Rel); id.Rel >= table {
		require.Len(t, extents, len(in))
		require.IsIncreasing(t, append([]uint32{0}, plusOne(extents)...))
		for _, g := range extents {
			require.True(t, in[g])
		}
	} else {
		require.Equal(t, []uint32{0}, extents)
	}
}

// plusOne makes room below group 0.
func plusOne(groups []uint32) (out []uint32) {
	for _, g := range groups {
		out = append(out, g+1)
	}
	return out
}

// Whatever is placed, given up and crashed, the writer's map, a replica's and
// one that is loaded from redo's pages are the model's.
func TestModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cfg := extent.Config{
			Extent:     uint32(rapid.SampledFrom([]int{1, 7, 128}).Draw(t, "extent")),
			GroupPages: uint32(rapid.IntRange(1, 1000).Draw(t, "group pages")),
			Groups:     uint32(rapid.IntRange(1, 5).Draw(t, "groups")),
		}
		w, l := &model{cfg: cfg}, &logged{}
		x, replica := extent.New(cfg), extent.New(cfg)
		var m wal.MTR
		id := func(t *rapid.T) page.ID {
			return page.ID{
				Rel:   rapid.SampledFrom([]page.Rel{page.StatusRel, extent.MapRel, table, table.VM(), table + 1}).Draw(t, "rel"),
				Block: rapid.OneOf(rapid.Uint32Range(0, 3000), rapid.Uint32Range(1<<32-200, 1<<32-1)).Draw(t, "block"),
			}
		}
		change := func(t *rapid.T, id page.ID, fails bool) {
			if _, placed := x.Group(id); placed {
				return
			}
			group := x.Place(&m, id)
			require.Equal(t, w.next(), group)
			if fails {
				_, placed := x.Group(id)
				require.False(t, placed, "not stamped")
				return
			}
			floor := rapid.SampledFrom([]wal.LSN{0, 1 << 40}).Draw(t, "floor")
			l.append(t, &m, floor)
			w.placed = append(w.placed, placement{id.Rel, id.Block / cfg.Extent * cfg.Extent, group})
			require.NoError(t, replica.Apply(l.records[len(l.records)-1]))
		}
		t.Repeat(map[string]func(*rapid.T){
			"change": func(t *rapid.T) { change(t, id(t), false) },
			"fail":   func(t *rapid.T) { change(t, id(t), true) },
			"grow": func(t *rapid.T) { // over the page's end now and then
				for i := range uint32(rapid.IntRange(1, 400).Draw(t, "extents")) {
					change(t, page.ID{Rel: table + 2, Block: (uint32(len(w.placed)) + i) * cfg.Extent}, false)
				}
			},
			"crash":   func(t *rapid.T) { x = l.load(t, cfg) },
			"promote": func(t *rapid.T) { x, replica = replica, l.load(t, cfg) },
			"": func(t *rapid.T) {
				id := id(t)
				w.equal(t, x, id)
				w.equal(t, replica, id)
			},
		})
	})
}

// A caller that places twice has not asked (E1).
func TestPlacedTwice(t *testing.T) {
	x, l := extent.New(extent.Config{}), &logged{}
	var m wal.MTR
	for i, id := range []page.ID{{Rel: table}, {Rel: table, Block: 127}, {Rel: page.StatusRel}} {
		func() {
			defer func() {
				v, broken := recover().(*invariant.Violation)
				require.Equal(t, i > 0, broken)
				require.True(t, !broken || v.Rule == "E1")
			}()
			x.Place(&m, id)
			l.append(t, &m, 0)
		}()
	}
	require.Len(t, l.records, 1)
}

// What the log has already is passed over, what is missing is told. A new page
// whose record was given up is built from nothing by the next one.
func TestApplyOrder(t *testing.T) {
	x, l := extent.New(extent.Config{}), &logged{}
	var m wal.MTR
	for i := range uint32(700) {
		if i == 680 {
			x.Place(&m, page.ID{Rel: table + 1})
		}
		x.Place(&m, page.ID{Rel: table, Block: i * 128})
		l.append(t, &m, 0)
	}
	require.Len(t, l.pages, 2)
	loaded := l.load(t, extent.Config{})
	for _, r := range l.records {
		require.NoError(t, loaded.Apply(r))
	}
	first, _, _ := loaded.Last(table)
	require.EqualValues(t, 699*128, first)
	_, placed := loaded.Group(page.ID{Rel: table + 1})
	require.False(t, placed)
	late := extent.New(extent.Config{})
	require.ErrorContains(t, late.Apply(l.records[680]), "the pages before it are not full; records were missed, load the map again")
	require.ErrorContains(t, late.Apply(l.records[1]), "load the map again")
	require.NoError(t, late.Apply(l.records[0]))
	require.ErrorContains(t, late.Apply(l.records[2]), "load the map again")
	require.NoError(t, late.Apply(l.records[1]))
	first, _, _ = late.Last(table)
	require.EqualValues(t, 128, first)
}

// Warm, asking costs no allocation.
func TestGroupAllocates(t *testing.T) {
	x, l := extent.New(extent.Config{}), &logged{}
	var m wal.MTR
	x.Place(&m, page.ID{Rel: table})
	l.append(t, &m, 0)
	require.Zero(t, testing.AllocsPerRun(100, func() {
		x.Group(page.ID{Rel: table, Block: 5})
		x.Group(page.ID{Rel: table, Block: 500})
	}))
}
