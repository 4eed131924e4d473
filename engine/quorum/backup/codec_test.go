package backup_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/page"
	"tornpage/engine/quorum/backup"
	"tornpage/engine/quorum/wire"
	"tornpage/engine/wal"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(10) }

// slowReach goes from entry to entry as long as some stretch has the next one.
func slowReach(ends []wal.LSN, logs []backup.Log, from wal.LSN) (at wal.LSN) {
	at = from
	for _, end := range ends {
		if end <= at {
			continue
		}
		found := false
		for _, l := range logs {
			found = found || l.From <= at && l.To >= end
		}
		if !found {
			return at
		}
		at = end
	}
	return at
}

// TestCover: stretches that several segments have put lead as far as their
// entries do, over none that is missing.
func TestCover(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ends := []wal.LSN{0}
		for range rapid.IntRange(1, 20).Draw(t, "entries") {
			ends = append(ends, ends[len(ends)-1]+wal.LSN(rapid.IntRange(1, 9).Draw(t, "length")))
		}
		var logs []backup.Log
		for range rapid.IntRange(0, 12).Draw(t, "stretches") {
			from := rapid.IntRange(0, len(ends)-1).Draw(t, "from")
			to := rapid.IntRange(from, min(from+5, len(ends)-1)).Draw(t, "to")
			l := backup.Log{From: ends[from], To: ends[to], Upto: ends[to]}
			if to+1 < len(ends) {
				l.Upto = ends[to+1] - 1 // that much is known of what does not come
			}
			logs = append(logs, l)
		}
		from := rapid.SampledFrom(ends).Draw(t, "base")
		chain, reached := backup.Cover(logs, from, ^wal.LSN(0))
		at := from
		for _, l := range chain {
			require.LessOrEqual(t, l.From, at)
			at = l.To
		}
		require.Equal(t, at, backup.End(chain, from))
		require.Equal(t, slowReach(ends, logs, from), at)
		require.GreaterOrEqual(t, reached, at)
		for _, end := range ends { // nothing that is missing lies below
			require.False(t, end > at && end <= reached, "%v is not there, and %v is said to be reached", end, reached)
		}
		until := rapid.SampledFrom(ends).Draw(t, "until")
		some, enough := backup.Cover(logs, from, until)
		require.LessOrEqual(t, len(some), len(chain))
		require.Equal(t, min(until, reached) <= enough, true)
	})
}

// TestIndex: each page is found where it was put, and no other.
func TestIndex(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		type place struct {
			part uint64
			slot uint32
		}
		x := backup.Index{Next: rapid.Uint32().Draw(t, "next")}
		want := map[page.ID]place{}
		id := page.ID{Rel: 1}
		for i := range rapid.IntRange(0, 100).Draw(t, "pages") {
			if id.Block += uint32(rapid.IntRange(1, 3).Draw(t, "step")); rapid.IntRange(0, 9).Draw(t, "next relation") == 0 {
				id = page.ID{Rel: id.Rel + 1}
			}
			p := place{uint64(i / backup.PartPages), uint32(i % backup.PartPages)}
			want[id] = p
			require.False(t, x.Add(id, p.part, p.slot))
		}
		got, err := backup.DecodeIndex(x.Encode())
		require.NoError(t, err)
		require.Equal(t, x, got)
		for rel := range id.Rel + 2 {
			for block := range uint32(310) {
				id := page.ID{Rel: rel, Block: block}
				part, slot, ok := got.Find(id)
				p, there := want[id]
				require.Equal(t, there, ok, id)
				require.Equal(t, p, place{part, slot}, id)
			}
		}
	})
}

// FuzzDecode: other bytes give errors, and what is read is written the same.
func FuzzDecode(f *testing.F) {
	x := backup.Index{Next: 7, Runs: []backup.Run{{First: page.ID{Rel: 1, Block: 2}, Count: 3, Slot: 4, Part: 5}}}
	f.Add(x.Encode())
	f.Add(backup.EncodeHistory([]wire.Span{{Epoch: 1, End: 9}, {Epoch: 3}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if x, err := backup.DecodeIndex(b); err == nil {
			require.True(t, bytes.Equal(b, x.Encode()))
			x.Find(page.ID{Rel: 1, Block: 3})
		}
		if spans, err := backup.DecodeHistory(b); err == nil {
			require.True(t, bytes.Equal(b, backup.EncodeHistory(spans)))
		}
	})
}
