package inspect_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/page"
	"tornpage/experiments/replay/inspect"
	"tornpage/experiments/replay/moment"
)

// A page that somebody looks at is often a damaged one.
func TestDamagedPagesAreShown(t *testing.T) {
	heap := func() (p page.Page) {
		p.Init(0)
		for xid := range uint32(5) {
			p.InsertTuple(3, uint16(xid+1), page.NewTuple(nil, xid+3, 0, 1, []byte("some data")))
		}
		return p
	}
	index := func() (p page.Page) {
		p.InitIndex(page.IndexOpaque{})
		return p
	}
	status := func() (p page.Page) {
		page.InitStatus(&p)
		page.SetStatus(&p, 7, page.Committed)
		return p
	}
	sound := heap()
	lines := inspect.PageLines(page.ID{Rel: 16384, Block: 3}, &sound, false)
	require.Len(t, lines, 6)
	require.Contains(t, lines[1], "xmin 3, xmax 0, ctid (3,1)")
	require.Equal(t, "================", moment.Sectors(page.ID{Rel: 16384}, &sound, &sound))
	rapid.Check(t, func(t *rapid.T) {
		p := rapid.SampledFrom([]func() page.Page{heap, index, status, func() page.Page { return page.Page{} }}).Draw(t, "page")()
		for range rapid.IntRange(1, 8).Draw(t, "flips") {
			at := rapid.OneOf(rapid.IntRange(0, 60), rapid.IntRange(0, page.Size-1)).Draw(t, "at")
			p[at] ^= rapid.ByteMin(1).Draw(t, "bits")
		}
		id := page.ID{Rel: rapid.SampledFrom([]page.Rel{page.StatusRel, 16384, page.Rel(16384).VM()}).Draw(t, "rel")}
		require.NotEmpty(t, inspect.PageLines(id, &p, false))
		require.Len(t, moment.Sectors(id, &sound, &p), page.Size/512)
	})
}

func TestOwnerPageIsNoDamagedIndex(t *testing.T) {
	var owner page.Page
	owner.Init(8)
	require.NotContains(t, inspect.PageLines(page.ID{Rel: 3}, &owner, false)[0], "INVALID")
	require.Contains(t, inspect.PageLines(page.ID{Rel: 16384, Block: 1}, &owner, false)[0], "INVALID")
}
