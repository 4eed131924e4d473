//go:build linux && (amd64 || arm64)

package searchbench

import (
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/experiments/examples/internal/mistake"
	raftkv "tornpage/experiments/examples/raftkv/mistakes"
)

var replayAll = flag.Bool("all", false, "replay the plans of all mistakes, and not only the first of each program")

// TestReplay checks that each mistake fails under its plan, and that the correct program passes the same plan.
// Without -all it replays one plan of each program, and of the other mistakes checks only that their edits fit.
func TestReplay(t *testing.T) {
	for _, p := range selectedPrograms() {
		t.Run(p.name(), func(t *testing.T) {
			t.Parallel()
			runner := mistake.NewRunner(t, p.describe())

			for i, m := range p.mistakes {
				t.Run(m.Name, func(t *testing.T) {
					require.NotEmpty(t, m.Origin)
					if i > 0 && !*replayAll {
						runner.WriteSource(t, m.Edits...)
						t.Skip("the edits fit; -all also replays the plan")
					}
					runner.Replay(t, m)
				})
			}
		})
	}
}

// TestAdvice edits each mistaken server as its report advises, and checks that the failure is then gone.
// Without -all it tries only the first mistake of the first program.
func TestAdvice(t *testing.T) {
	var all []mistake.Program
	for _, p := range selectedPrograms() {
		all = append(all, p.describe())
	}
	all = append(all, raftkv.Program)
	if !*replayAll {
		all = all[:1]
		all[0].Mistakes = all[0].Mistakes[:1]
	}

	for _, p := range all {
		t.Run(p.Name, func(t *testing.T) {
			runner := mistake.NewRunner(t, p)
			for _, m := range p.Mistakes {
				if !m.Race {
					t.Run(m.Name, func(t *testing.T) { runner.FollowAdvice(t, m) })
				}
			}
		})
	}
}

// TestCorrect runs generated plans on each program without a mistake.
// TORNPAGE_SEED, TORNPAGE_SEEDS and TORNPAGE_STRATEGY choose other plans.
func TestCorrect(t *testing.T) {
	var flags []string
	if os.Getenv("TORNPAGE_SEED") == "" {
		flags = []string{"-tornpage.seed=1"} // which without TORNPAGE_SEEDS is the only one
	}

	correct := []mistake.Program{raftkv.Program}
	for _, p := range selectedPrograms() {
		correct = append(correct, p.describe())
	}

	for _, p := range correct {
		t.Run(p.Name, func(t *testing.T) {
			t.Parallel()
			runner := mistake.NewRunner(t, p)

			outcome := runner.Run(t, runner.WriteSource(t), flags...)
			t.Log(outcome.Output)
			require.Empty(t, outcome.Check, "the correct program fails")
		})
	}
}
