package ledger

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
	"tornpage/engine/wal"
	"tornpage/experiments/harness/journal"
	"tornpage/experiments/scenario"
)

// TestLedgerThroughJournals: the ledger that is read from journals is the one
// that was kept.
func TestLedgerThroughJournals(t *testing.T) {
	dir := t.TempDir()
	rapid.Check(t, func(rt *rapid.T) {
		path := filepath.Join(dir, "c1.1.journal")
		require.NoError(rt, os.RemoveAll(path))
		j, err := journal.Create(path)
		require.NoError(rt, err)
		event := int64(0)
		rec := &scenario.Recorder{Stamp: func() int64 { event++; return event }, Journal: j}
		rec.Now = func() time.Duration { return 0 }
		b := &recorder{rec: rec}
		for range rapid.IntRange(0, 12).Draw(rt, "operations") {
			op := checkers.Op{Client: 1, Worker: 1, Host: "db"}
			outcome := rapid.SampledFrom([]checkers.Outcome{checkers.Committed, checkers.Aborted, checkers.Unknown, checkers.Pending}).Draw(rt, "outcome")
			if rapid.Bool().Draw(rt, "audit") {
				i, a := b.beginAudit(op)
				if rapid.Bool().Draw(rt, "on a replica") {
					a.Call = 0
				}
				a.LSN, a.Whole, a.All = wal.LSN(rapid.Uint32().Draw(rt, "lsn")), true, true
				a.Journal = rapid.SliceOf(rapid.Int64Min(1)).Draw(rt, "journal")
				for _, n := range rapid.SliceOf(rapid.Int64()).Draw(rt, "balances") {
					a.Balances = append(a.Balances, checkers.Balance{Account: n >> 3, Amount: n})
				}
				if outcome == checkers.Committed {
					b.endAudit(i, a)
				} else if outcome != checkers.Pending {
					rec.End(i, outcome, 0)
				}
				continue
			}
			x := b.begin(op, checkers.Posting{Account: rapid.Int64().Draw(rt, "account"), Amount: -3}, checkers.Posting{Account: 2, Amount: 3})
			if outcome != checkers.Pending {
				b.end(x, outcome, wal.LSN(rapid.Uint32().Draw(rt, "token")))
			}
		}
		require.NoError(rt, j.Close())
		text, err := os.ReadFile(path)
		require.NoError(rt, err)
		log := scenario.ProcessLog{History: &rec.History, Notes: map[string][]string{}}
		for line := range strings.Lines(string(text)) {
			var note string
			if _, err := fmt.Sscanf(line, "note ledger %q", &note); err == nil {
				log.Notes[noteKind] = append(log.Notes[noteKind], note)
			}
		}
		var merged recorder
		require.NoError(rt, merged.merge(log))
		l := merged.ledger
		require.Len(rt, l.Transfers, len(b.ledger.Transfers))
		for i, want := range b.ledger.Transfers {
			require.Equal(rt, want, l.Transfers[i])
		}
		require.Len(rt, l.Audits, len(b.ledger.Audits))
		for i, want := range b.ledger.Audits {
			got := l.Audits[i]
			require.True(rt, slices.Equal(want.Journal, got.Journal) && slices.Equal(want.Balances, got.Balances), "%v %v", want, got)
			require.Equal(rt, []any{want.LSN, want.Call, want.Return, want.Whole, want.All}, []any{got.LSN, got.Call, got.Return, got.Whole, got.All})
		}
	})
}

func TestMergeRejectsDamagedNotes(t *testing.T) {
	_, err := (&driver{}).Merge([]scenario.ProcessLog{{Host: "c1", Notes: map[string][]string{noteKind: {"{x"}}}})
	require.ErrorContains(t, err, `ledger of c1: "{x"`)
}
