package node

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/page"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
)

// TestLastChange compares the index with a search of the chain, while entries are added, applied and annulled.
func TestLastChange(t *testing.T) {
	pages := rapid.Custom(func(t *rapid.T) page.ID {
		blocks := rapid.SampledFrom([]uint32{0, 1, 2, 3, wire.Cut})
		return page.ID{Rel: page.Rel(rapid.IntRange(1, 2).Draw(t, "relation")), Block: blocks.Draw(t, "block")}
	})

	rapid.Check(t, func(t *rapid.T) {
		s := segment{history: []wire.Span{{Epoch: 1}}}
		next := First(1)
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				var refs []wire.Ref
				for _, id := range rapid.SliceOfN(pages, 0, 3).Draw(t, "pages") {
					refs = append(refs, wire.Ref{Page: id})
				}
				e := wire.Entry(wire.AppendEntry(nil, next, s.end(), refs, make([]byte, wal.RecordHeader)))
				require.True(t, s.add(e, 0))
				next = e.End()
			},
			"apply": func(t *rapid.T) {
				if count := rapid.IntRange(0, len(s.chain)).Draw(t, "count"); count > 0 {
					s.applied = s.chain[count-1].End()
					s.shed(count)
				}
			},
			"annul": func(t *rapid.T) {
				if len(s.chain) == 0 {
					t.Skip()
				}
				epoch := Epoch(next)
				history := append([]wire.Span{}, s.history...)
				history[len(history)-1].End = max(rapid.SampledFrom(s.chain).Draw(t, "last").End(), First(epoch))
				require.NoError(t, s.install(append(history, wire.Span{Epoch: epoch + 1})))
				next = First(epoch + 1)
			},
			"read": func(t *rapid.T) {
				id := pages.Draw(t, "page")
				want := s.applied
				for _, h := range s.chain {
					if _, _, touches := find(h.Entry, id); touches {
						want = h.End()
					}
				}
				require.Equal(t, want, max(s.changes.lastChange(s.chain, id), s.applied))
			},
		})
	})
}

func TestChangeIndexForgetsAppliedEntries(t *testing.T) {
	s := segment{applied: First(1)}
	for block := range uint32(10_000) {
		id := page.ID{Rel: 1, Block: block}
		s.add(wire.AppendEntry(nil, s.end(), s.end(), []wire.Ref{{Page: id}}, make([]byte, wal.RecordHeader)), 0)
		require.Equal(t, s.end(), s.changes.lastChange(s.chain, id))

		s.applied = s.end()
		s.shed(1)
	}
	require.Less(t, len(s.changes.last), 2000)
}
