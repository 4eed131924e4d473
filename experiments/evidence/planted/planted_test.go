package planted

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
	"tornpage/experiments"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/search"
	"tornpage/faults/zoo"
	"tornpage/internal/testtier"
)

// TestZoo hunts the planted bugs that are required, once. "tornpage zoo" hunts
// all of them.
func TestZoo(t *testing.T) {
	testtier.FullOnly(t)
	root, err := zoo.Root(".")
	require.NoError(t, err)
	bugs, err := zoo.All(root)
	require.NoError(t, err)
	program := filepath.Join(t.TempDir(), "program")
	mutants := failingMutants()
	require.NoError(t, BuildServer(t.Context(), root, program, slices.Concat(bugs, mutants)))
	checkAnyFailure(t, program, mutants)

	// With no bug on, the overlay changes nothing (rule Z3).
	p, err := bugs[0].Plan(1, drawPlan)
	require.NoError(t, err)
	plain, err := experiments.Run(p, run.Options{})
	require.NoError(t, err)
	off := process{program: Program{Path: program}}
	a, _, err := off.ask(t.Context(), p, order{})
	require.NoError(t, err)
	require.Equal(t, plain.Hash, a.Hash, "the overlay without a bug is another engine")
	require.Zero(t, off.end())

	bugs = slices.DeleteFunc(bugs, func(b zoo.Bug) bool { return !b.Required })
	scores, err := Scoring{
		Bugs: bugs, Trials: 1, Jobs: 2, Without: Program{Path: program},
		With: func(b zoo.Bug) Program { return Program{Path: program, Bug: b.Name} },
	}.Run(t.Context())
	require.NoError(t, err)
	for _, s := range scores {
		require.Len(t, s.Trials, 1)
		require.Zero(t, s.Escaped(), "%s escaped: %s", s.Bug.Name, s.Bug.Breaks)
		require.Positive(t, s.Trials[0].Reached, "%s was caught without running its edit", s.Bug.Name)
		t.Logf("%s: %d seeds, %s", s.Bug.Name, s.Trials[0].Seeds, s.CaughtBy())
	}
}

// failingMutants are named after how their trial ends. Each edits a condition of a checkpoint.
func failingMutants() (bugs []zoo.Bug) {
	for kind, code := range map[zoo.Kind]string{zoo.Panic: `func() bool { panic("mutant") }()`, zoo.Green: `(s == nil) && false`} {
		bugs = append(bugs, zoo.Bug{Name: string(kind), Seeds: 2, Hunts: []zoo.Hunt{{Scenario: "local/register"}},
			Edits: []zoo.Edit{{File: "engine/local/checkpoint.go", Old: "s.epoch\n\tif why == shutdown {", New: "s.epoch\n\tif " + code + " || why == shutdown {"}}})
	}
	return bugs
}

// checkAnyFailure verifies that a panic catches a mutant, and that a disabled condition
// that is never true counts as not reached although its function runs.
func checkAnyFailure(t *testing.T, program string, mutants []zoo.Bug) {
	scores, err := Scoring{Bugs: mutants, Trials: 1, AnyFailure: true, Without: Program{Path: program},
		With: func(b zoo.Bug) Program { return Program{Path: program, Bug: b.Name} }}.Run(t.Context())
	require.NoError(t, err)
	for _, s := range scores {
		trial := s.Trials[0]
		require.EqualValues(t, s.Bug.Name, trial.Found.Kind)
		require.Equal(t, trial.Found.Kind == zoo.Panic, trial.Reached > 0)
	}
}

// TestSighting: only a verdict, in a run that neither panicked nor ran away,
// counts as caught (rule Z4).
func TestSighting(t *testing.T) {
	broken := []checkers.Verdict{{Check: "pages", Result: checkers.Undecided}, {Check: "linear", Result: checkers.Broken}}
	for _, c := range []struct {
		a    answer
		want zoo.Kind
	}{
		{answer{}, zoo.Green},
		{answer{Verdicts: broken}, zoo.Caught},
		{answer{Verdicts: broken[:1]}, zoo.Unsure},
		{answer{Failure: "L3 broken", Rule: true, Verdicts: broken}, zoo.Assert},
		{answer{Failure: "index out of range"}, zoo.Panic},
		{answer{Endless: true, Verdicts: broken}, zoo.Hang},
	} {
		s := c.a.sighting()
		require.Equal(t, c.want, s.Kind, "%+v", c.a)
		if s.Kind == zoo.Caught {
			require.Equal(t, []string{"linear"}, s.Checks)
		}
	}
}

// TestEdit: an edit may be anywhere in a file, is hunted without saying where,
// and comes back with a small plan.
func TestEdit(t *testing.T) {
	testtier.FullOnly(t) // builds two programs
	root, err := zoo.Root(".")
	require.NoError(t, err)
	b, err := zoo.Parse("fate.bug", `edit engine/heap/prune.go
<<<<
func (s versionState) gone() bool { return s >= dead }
====
func (s versionState) gone() bool { return s >= almost }

const almost = fading
>>>>
`)
	require.NoError(t, err)
	with, without, err := BuildEdit(t.Context(), root, t.TempDir(), b)
	require.NoError(t, err)
	scores, err := Scoring{Bugs: []zoo.Bug{b}, Trials: 1, Strategy: search.Swarm{}, Shrink: true, Without: without, With: func(zoo.Bug) Program { return with }}.Run(t.Context())
	require.NoError(t, err)
	require.Zero(t, scores[0].Escaped())
	small := scores[0].Small()
	require.NotNil(t, small)
	require.LessOrEqual(t, small.Operations, 12, "%+v", small)
}
