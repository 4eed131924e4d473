package demo

import (
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/demo/recording"
	"tornpage/experiments/harness/narrative"
)

// exampleOps returns the write and the read that show a run's statement of some kind, or nil if it has none.
func exampleOps(r *recording.Recording, kind narrative.Kind) (write, read *checkers.Op) {
	s, _ := r.Statements.Find(kind)
	if len(s.Ops) != 2 {
		return nil, nil
	}

	ops := r.Result.History.Ops
	find := func(id int64) *checkers.Op {
		return &ops[slices.IndexFunc(ops, func(op checkers.Op) bool { return op.ID == id })]
	}
	return find(s.Ops[0]), find(s.Ops[1])
}
