package experiments_test

import (
	"flag"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/simtest"
	"tornpage/internal/testtier"
)

// TestScenarios runs some seeds of every scenario; TORNPAGE_SEEDS=200 hunts through
// more. Plans that once failed run first: each stands for a defect that was
// mended, and says which in its comment. The quick tier runs all those plans and
// one seed of a sample of the scenarios.
func TestScenarios(t *testing.T) {
	quick := !testtier.Full()
	for _, name := range []string{"seed", "seeds", "for", "plan"} {
		quick = quick && flag.Lookup("tornpage."+name).Value.String() == ""
	}
	if quick {
		require.NoError(t, flag.Set("tornpage.seeds", "1"))
		defer func() { require.NoError(t, flag.Set("tornpage.seeds", "")) }()
	}
	for _, sc := range experiments.Scenarios() {
		t.Run(sc.Name, func(t *testing.T) {
			saved, _ := filepath.Glob(filepath.Join("testdata", "tornpage", t.Name(), "*.plan"))
			if quick && !experiments.IsSampled(sc) && len(saved) == 0 {
				testtier.FullOnly(t)
			}
			simtest.Builtin(t, sc.Name)
		})
	}
}
