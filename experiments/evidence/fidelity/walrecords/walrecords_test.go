package walrecords_test

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/evidence/fidelity/walrecords"
	"tornpage/experiments/harness/resume"
	"tornpage/experiments/study/compare"
)

func study(t *testing.T, j compare.Job) *compare.Report {
	j.Seed = 1
	r, err := walrecords.Experiment().Run(context.Background(), j)
	require.NoError(t, err)
	return r
}

// exactTypes are those of which every record must be exact.
var exactTypes = []string{
	"Heap/INSERT", "Heap/INSERT+INIT", "Heap/HOT_UPDATE", "Heap/UPDATE", "Heap/UPDATE+INIT", "Heap/LOCK",
	"Heap2/PRUNE", "Heap2/VACUUM", "Btree/NEWROOT", "Btree/VACUUM", "Transaction/COMMIT", "Transaction/ABORT",
	"XLOG/CHECKPOINT_ONLINE", "XLOG/CHECKPOINT_SHUTDOWN", "XLOG/FPI", "XLOG/FPW_CHANGE",
}

// TestShortPart: the types that are exact stay so, and whatever differs does so
// by a mechanism that is known.
func TestShortPart(t *testing.T) {
	r := study(t, compare.Job{Short: true})
	require.Equal(t, "wal-records", r.Study)
	require.Len(t, r.Goals, 4)
	require.True(t, r.Goals[3].Met, "compressed images: %s", r.Goals[3].Reached)
	for _, n := range r.Notes {
		require.NotContains(t, n, "not known")
	}
	types := r.Tables[0]
	require.Equal(t, "Record types", types.Title)
	seen := 0
	for _, row := range types.Rows {
		if slices.Contains(exactTypes, row[0]) {
			seen++
			require.NotEqual(t, "0", row[3], "%s: none was compared", row[0])
			require.Equal(t, row[3], row[4], "%s: all that were compared are exact", row[0])
		}
	}
	require.Equal(t, len(exactTypes), seen)
	for _, p := range r.Points {
		require.GreaterOrEqual(t, p.There, 0.0)
		require.NotEmpty(t, p.Group)
	}
	require.NotEmpty(t, r.Charts[0].Series)
}

// TestSame: the same seed gives the same report, and a journal as well.
func TestSame(t *testing.T) {
	only := []string{"narrow", "transactions"}
	path := filepath.Join(t.TempDir(), "j")
	var done []string
	first := study(t, compare.Job{Only: only, Done: func(name string) { done = append(done, name) }})
	require.Equal(t, []string{"narrow", "transactions", "narrow, checksums", "transactions, checksums"}, done)
	for range 2 {
		j, err := resume.Open(path, "x")
		require.NoError(t, err)
		require.Equal(t, first, study(t, compare.Job{Only: only, Journal: j}))
		require.NoError(t, j.Close())
	}
	for _, p := range first.Points {
		require.True(t, slices.ContainsFunc([]string{"narrow/", "txn/", "ckpt/", "cfg/", "ddl/", "nofpw/"}, func(s string) bool {
			return strings.HasPrefix(p.Group, s)
		}), p.Group)
	}
}

func TestStopped(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	planned := 0
	_, err := walrecords.Experiment().Run(ctx, compare.Job{Planned: func(n int) { planned = n }})
	require.ErrorIs(t, err, context.Canceled)
	require.Equal(t, 22, planned)
}
