package integration_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/internal/reseed"
	"tornpage/internal/testtier"
)

// TestPlansOfBrokenCells checks that each plan to which docs/guarantees.md links still breaks its check.
// With -rewrite, it finds new seeds. If none will do, hunt for new plans:
//
//	go test ./docs -timeout 0 -run TestFigures/guarantees.md -slow -rewrite
func TestPlansOfBrokenCells(t *testing.T) {
	testtier.FullOnly(t)
	files, err := filepath.Glob("../../../docs/guarantees/*.plan")
	require.NoError(t, err)
	require.NotEmpty(t, files)

	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			reseed.File(t, file, func(text string) bool {
				plan, err := faults.Parse(file, text)
				require.NoError(t, err)
				result, err := experiments.Run(plan, run.Options{})
				require.NoError(t, err)

				return slices.ContainsFunc(result.Verdicts, func(v checkers.Verdict) bool {
					return !v.Green() && strings.Contains(text, fmt.Sprintf("# expect: %s %v", v.Check, v.Result))
				})
			})
		})
	}
}
