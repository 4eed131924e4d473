package selftest

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"tornpage/cmd/tornpage/internal/app"
	"tornpage/experiments/evidence/planted"
	"tornpage/faults/zoo"
	"tornpage/internal/format"
	"tornpage/internal/outfile"
)

// maxMutants bounds the functions that one program gets a copy of.
const maxMutants = 5000

// checkMutate validates --mutate, which implies --blind.
func (f *zooFlags) checkMutate(c *cobra.Command) error {
	given := c.Flags().Changed
	if !given("mutate") {
		if given("out") {
			return app.Usage(errors.New("--out saves mutants, so it needs --mutate"), "to save the plans of planted bugs, use --plans DIR")
		}
		return nil
	}
	if f.mutate < 1 || f.mutate > maxMutants {
		return app.Usage(fmt.Errorf("--mutate %d: must be between 1 and %d", f.mutate, maxMutants), "try: --mutate 50")
	}
	for _, name := range []string{"edit", "program", "trials"} {
		if given(name) {
			return app.Usage(fmt.Errorf("--mutate cannot be combined with --%s", name), "leave out --"+name)
		}
	}
	f.blind = true
	return nil
}

// sampleMutants draws the mutants of the named packages.
func (f *zooFlags) sampleMutants(a *app.App, root string, packages []string) error {
	population, err := zoo.FindMutants(root, packages...)
	if err != nil {
		return app.Usage(err, "try: tornpage zoo --mutate 20 engine/btree")
	}
	f.population, f.mutants = population, population.Sample(f.mutate, f.from)
	if len(f.mutants) == 0 {
		return app.Usage(errors.New("no mutation applies to this code"), "name a larger package, or none")
	} else if len(f.mutants) < f.mutate {
		a.Warn("this code has only %s", format.Plural(len(f.mutants), "mutant"))
	}
	return nil
}

func (f *zooFlags) buildMutants(ctx context.Context, a *app.App, s *planted.Scoring, root, dir string) error {
	program := filepath.Join(dir, "tornpage-mutants")
	built, err := planted.BuildMutants(ctx, root, program, f.mutants)
	if err != nil {
		return app.Unknown(err, "check that the source compiles: go build ./engine/...")
	} else if n := len(f.mutants) - len(built); n > 0 {
		a.Warn("leaving out %s that did not compile", format.Plural(n, "mutant"))
	}
	f.mutants, s.AnyFailure, s.Without.Path = built, true, program
	for _, m := range built {
		s.Bugs = append(s.Bugs, m.Bug)
	}
	s.With = func(b zoo.Bug) planted.Program { return planted.Program{Path: program, Bug: b.Name} }
	return nil
}

// listMutants prints the sample without hunting it.
func listMutants(a *app.App, mutants []zoo.Mutant) error {
	var all []mutantJSON
	for _, m := range mutants {
		all = append(all, describeMutant(m))
	}
	if a.JSON {
		return a.PrintJSON(map[string][]mutantJSON{"mutants": all})
	}
	for _, m := range all {
		fmt.Fprintf(a.Out, "%s\n  %s\n", m.Name, m.change())
	}
	return nil
}

// reportMutants prints and saves the outcomes of the mutants that were hunted.
func reportMutants(a *app.App, f *zooFlags, scores []zoo.Score) error {
	var mutants []mutantJSON
	var err error
	save := func(dir string, m zoo.Mutant, plan outfile.Content) (bugFile string) {
		stem, saveErr := outfile.WriteNew(filepath.Join(dir, m.Name),
			outfile.Part{Extension: ".bug", Content: outfile.Text(m.BugFile())}, outfile.Part{Extension: ".plan", Content: plan})
		if saveErr != nil {
			err = saveErr
			return ""
		}
		return stem + ".bug"
	}
	for _, s := range scores {
		m := f.mutants[slices.IndexFunc(f.mutants, func(m zoo.Mutant) bool { return m.Name == s.Bug.Name })]
		j := describeMutant(m)
		if j.record(s.Trials[0]); j.Outcome == survived || j.Outcome == neverReached {
			j.BugFile = save(f.out, m, nil)
		} else if f.plans != "" {
			save(f.plans, m, outfile.Text(j.Plan))
		}
		mutants = append(mutants, j)
	}
	if len(mutants) == 0 {
		return nil
	}
	r := summarizeMutants(f, mutants)
	if f.csv != "" {
		err = errors.Join(err, outfile.Write(f.csv, r.writeCSV))
	}
	if a.JSON {
		err = errors.Join(err, a.PrintJSON(r))
	} else {
		r.print(a)
	}
	if err != nil {
		return app.Unknown(err, "choose another place for the output")
	}
	return nil
}
