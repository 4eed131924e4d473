package experiments_test

import (
	"flag"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/simtest"
	"tornpage/internal/testtier"
)

// TestScenarios runs some seeds of every scenario; TORNPAGE_SEEDS=200 hunts through
// more. Plans that once failed run first: each stands for a defect that was
// fixed, and says which in its comment. The quick tier runs those plans and
// one seed for a few scenarios, and the full tier for all of them.
func TestScenarios(t *testing.T) {
	// A time of 0, which .ci/run sets, asks for fixed seeds and not for more of them.
	limit := flag.Lookup("tornpage.for").Value.String()
	defaults := limit == "" || limit == "0"
	for _, name := range []string{"seed", "seeds", "plan"} {
		defaults = defaults && flag.Lookup("tornpage."+name).Value.String() == ""
	}
	if defaults {
		require.NoError(t, flag.Set("tornpage.seeds", "1"))
		defer func() { require.NoError(t, flag.Set("tornpage.seeds", "")) }()
	}
	hasPlans := func(sc experiments.Scenario) bool {
		saved, _ := filepath.Glob(filepath.Join("testdata", "tornpage", t.Name(), sc.Name, "*.plan"))
		return len(saved) > 0
	}
	wrapped := slices.DeleteFunc(experiments.WrappedScenarios(), func(sc experiments.Scenario) bool {
		return sc.Workload().Name != "register" && !hasPlans(sc)
	})
	quick := []string{"local/register", "remote/bank", "mirrored/tpcb"} // TestPinned runs a seed of every design and workload
	for _, sc := range append(experiments.Scenarios(), wrapped...) {
		t.Run(sc.Name, func(t *testing.T) {
			if defaults && !slices.Contains(quick, sc.Name) {
				testtier.FullOnly(t)
			}
			simtest.Builtin(t, sc.Name)
		})
	}
}
