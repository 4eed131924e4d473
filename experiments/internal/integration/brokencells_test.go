package integration_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/testtier"
)

// TestPlansOfBrokenCells checks that each plan to which docs/guarantees.md links still fails.
func TestPlansOfBrokenCells(t *testing.T) {
	testtier.FullOnly(t)
	files, err := filepath.Glob("../../../docs/guarantees/*.plan")
	require.NoError(t, err)
	require.NotEmpty(t, files)

	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		plan, err := faults.Parse(file, string(text))
		require.NoError(t, err)
		result, err := experiments.Run(plan, run.Options{})
		require.NoError(t, err)
		assert.False(t, result.Green(), "%s passes. Run go test ./docs -timeout 0 -run TestFigures/guarantees.md -slow -rewrite", file)
	}
}
