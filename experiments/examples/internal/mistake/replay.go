package mistake

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

var rewrite = flag.Bool("rewrite", false, "give each plan that no longer shows its mistake a seed that does")

// Replay checks that a mistake fails under its plan, and that the correct program passes the same plan.
func (r *Runner) Replay(t *testing.T, m Mistake) {
	source := r.WriteSource(t, m.Edits...)
	plan := r.path(r.program.PlanDir, m.Name+".plan")
	t.Logf("source with the mistake: %s", source)

	mistaken := r.runPlan(t, source, plan)
	if *rewrite && mistaken.Check != m.Check {
		r.reseed(t, source, plan, m.Check)
	} else {
		require.Equal(t, m.Check, mistaken.Check, "A changed program takes another schedule. Run this test with -rewrite.\n%s", mistaken.Output)
	}

	correct := r.runPlan(t, r.WriteSource(t), plan)
	require.Empty(t, correct.Check, "the correct program fails %s:\n%s", plan, correct.Output)
}

func (r *Runner) runPlan(t *testing.T, source, plan string) Outcome {
	return r.Run(t, source, "-tornpage.plan="+plan, "-tornpage.nearby=0")
}

var seedLine = regexp.MustCompile(`(?m)^seed +\d+$`)

// reseed tries a plan's faults with other seeds, and saves the first that breaks the check.
func (r *Runner) reseed(t *testing.T, source, plan, check string) {
	const seeds = 50
	text, err := os.ReadFile(plan)
	require.NoError(t, err)
	trial := filepath.Join(t.TempDir(), "trial.plan")

	for seed := 1; seed <= seeds; seed++ {
		text = seedLine.ReplaceAll(text, fmt.Append(nil, "seed ", seed))
		require.NoError(t, os.WriteFile(trial, text, 0o644))
		if r.runPlan(t, source, trial).Check == check {
			require.NoError(t, os.WriteFile(plan, text, 0o644))
			return
		}
	}
	t.Fatalf("none of %d seeds shows the mistake; the times in %s no longer fit the program", seeds, plan)
}
