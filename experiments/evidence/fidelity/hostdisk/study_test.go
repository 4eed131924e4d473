package hostdisk

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/study/compare"
	"tornpage/internal/testtier"
)

// TestStudy: it completes, its figures are positive and belong together, and it
// leaves nothing behind. How large they are is the machine's.
func TestStudy(t *testing.T) {
	testtier.FullOnly(t)
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	var told []string
	rep, err := Experiment().Run(context.Background(), compare.Job{Short: true, Seed: 1, Done: func(name string) { told = append(told, name) }})
	require.NoError(t, err)
	require.Equal(t, []string{"this machine", "simulated"}, told)
	left, err := filepath.Glob(filepath.Join(dir, "*"))
	require.NoError(t, err)
	require.Empty(t, left)
	require.Len(t, rep.Points, len(short.clients)*(2+len(percentiles)))
	last := compare.Point{}
	for _, p := range rep.Points {
		t.Logf("%-12s %-20s %10.3f %10.3f %.3f", p.Case, p.What, p.There, p.Here, p.Ratio())
		require.Positive(t, p.There, p.What)
		require.Positive(t, p.Here, p.What)
		if p.Case == last.Case && len(p.What) > 7 && p.What[:7] == "latency" && last.What[:7] == "latency" {
			require.GreaterOrEqual(t, p.There, last.There, "percentiles rise")
			require.GreaterOrEqual(t, p.Here, last.Here, "percentiles rise")
		}
		last = p
	}
	require.Len(t, rep.Goals, 1)
	require.True(t, rep.Goals[0].Met)
	require.Len(t, rep.Tables[0].Rows, 4)
}

func TestCannotWrite(t *testing.T) {
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	_, err := Experiment().Run(context.Background(), compare.Job{Short: true})
	require.ErrorIs(t, err, os.ErrNotExist)
}
