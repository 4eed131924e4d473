package oracle

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/page"
	"tornpage/engine/wal"
	"tornpage/experiments/scenario"
)

// oneFile is a storage with pages in memory that can be changed behind its back.
type oneFile struct {
	engine.Storage
	pages map[page.ID]page.Page
}

func (f *oneFile) ReadPage(id page.ID, _, _ wal.LSN, p *page.Page) error {
	got, ok := f.pages[id]
	if !ok {
		return engine.ErrNoPage
	}
	*p = got
	return nil
}

// TestLeanPages: a page that is not as it was appended last is found when it is
// read; what no log record holds may differ.
func TestLeanPages(t *testing.T) {
	var want page.Page
	want.Init(0)
	want.SetLSN(100)
	_, ok := want.AddItem(make([]byte, 40))
	require.True(t, ok)
	id, absent := page.ID{Rel: 20000, Block: 3}, page.ID{Rel: 20000, Block: 4}
	read := func(id page.ID, damage func(f *oneFile)) checkers.Verdict {
		rec := &scenario.Recorder{Stamp: func() int64 { return 7 }}
		f := &oneFile{pages: map[page.ID]page.Page{}}
		f.pages[page.ID{Rel: 20000, Block: 3}] = want
		w := &lean{Storage: f, o: New(rec, &checkers.Checker{}, nil), s: NewSight()}
		copied := want
		w.s.newest[page.ID{Rel: 20000, Block: 3}] = &copied
		damage(f)
		var p page.Page
		_ = w.ReadPage(id, 0, 0, &p)
		return w.o.pages
	}
	change := func(at int) func(f *oneFile) {
		return func(f *oneFile) { p := f.pages[id]; p[at] ^= 1; f.pages[id] = p }
	}
	require.Equal(t, checkers.Holds, read(id, func(*oneFile) {}).Result)
	require.Equal(t, checkers.Holds, read(absent, func(*oneFile) {}).Result)
	require.Equal(t, checkers.Holds, read(id, change(8)).Result, "the checksum")
	require.Equal(t, checkers.Holds, read(id, change(want.Lower()+100)).Result, "the hole")

	require.Equal(t, checkers.Broken, read(id, change(page.Size-5)).Result, "the item")
	require.Contains(t, read(id, change(page.Size-5)).What, "at event 7, rel 20000 block 3")
	require.Equal(t, checkers.Broken, read(id, change(0)).Result, "the LSN")
	require.Equal(t, checkers.Broken, read(id, func(f *oneFile) { delete(f.pages, id) }).Result)
	require.Equal(t, checkers.Broken, read(absent, func(f *oneFile) { f.pages[absent] = want }).Result)
}

// TestSightCounts: what pruning and vacuum took is counted from the pages.
func TestSightCounts(t *testing.T) {
	var before page.Page
	before.Init(0)
	for range 5 {
		_, ok := before.AddItem(make([]byte, 40))
		require.True(t, ok)
	}
	pruned := before
	pruned.SetItemID(2, page.MakeItemID(0, page.Dead, 0))
	pruned.SetItemID(4, page.MakeItemID(0, page.Dead, 0))
	pruned.SetItemID(5, 0)
	clean := pruned
	clean.SetItemID(2, 0)
	clean.SetItemID(4, 0)
	s := NewSight()
	s.cleaned(wal.InfoHeap2Prune, journalRel, &before, &pruned)
	s.cleaned(wal.InfoHeap2Vacuum, journalRel, &pruned, &clean)
	s.cleaned(wal.InfoHeap2Vacuum, journalRel+1, &pruned, &clean)
	s.cleaned(wal.InfoHeap2Visible, journalRel, &clean, &clean)
	require.EqualValues(t, 3, s.Removed)
	require.EqualValues(t, 4, s.Reclaimed)
	require.EqualValues(t, 2, s.Journal)
}
