package planted

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"tornpage/faults"
	"tornpage/faults/zoo"
)

// BuildMutants builds one program that has all the mutants, as BuildServer does for bugs.
// It leaves out those that do not compile, and returns the others.
func BuildMutants(ctx context.Context, root, program string, mutants []zoo.Mutant) ([]zoo.Mutant, error) {
	for {
		var bugs []zoo.Bug
		for _, m := range mutants {
			bugs = append(bugs, m.Bug)
		}
		err := BuildServer(ctx, root, program, bugs)
		if err == nil {
			return mutants, nil
		}
		// The compiler's messages name a bug in brackets after its file.
		valid := slices.DeleteFunc(slices.Clone(mutants), func(m zoo.Mutant) bool { return strings.Contains(err.Error(), "["+m.Name+"]") })
		if len(valid) == len(mutants) || len(valid) == 0 {
			return nil, err
		}
		mutants = valid
	}
}

// loopCPU is the CPU time after which a mutant's run is taken for an endless loop.
const loopCPU = 10 * time.Second

// isFailure reports whether a hunt would report a run of this kind as a failure.
func isFailure(k zoo.Kind) bool {
	return slices.Contains([]zoo.Kind{zoo.Caught, zoo.Assert, zoo.Panic, zoo.Hang, zoo.Memory}, k)
}

// compareAny is compare for Scoring.AnyFailure. A failure of any kind stands if the plan
// passes without the bug, and a hang only if that run is also far from the limits.
func (h *hunter) compareAny(ctx context.Context, p faults.Plan, o order) (zoo.Sighting, answer, error) {
	o.MaxCPU = loopCPU
	s, a, err := h.with.sight(ctx, p, o)
	if err != nil && ctx.Err() == nil && a.Events > 0 { // the program started, and refused the plan or crashed
		s, err = zoo.Sighting{Kind: zoo.Panic, Seed: p.Seed, What: err.Error(), Plan: faults.Print(p)}, nil
	}
	if err != nil || !isFailure(s.Kind) {
		return s, a, err
	}
	plain, control, err := h.without.sight(ctx, p, order{MaxCPU: loopCPU})
	if plain.Kind != zoo.Green || s.Kind == zoo.Hang && (control.Events > maxEvents/3 || control.CPU > loopCPU/3) {
		s.Kind, s.What = zoo.Tainted, cmp.Or(plain.What, "the run is long without the bug too")
	}
	return s, a, err
}
