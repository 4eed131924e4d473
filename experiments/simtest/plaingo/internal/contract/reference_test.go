package contract

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/checkers"
)

// referenceState holds the value of each key, or 0 if it is missing.
type referenceState [batchKeys]uint64

// referenceOp is an operation of the exhaustive search. An optional one may have no effect.
type referenceOp struct {
	checkers.Op
	optional bool
}

// apply returns the states that the operation can leave. There are none if its answer is wrong.
func (o referenceOp) apply(state referenceState) (next []referenceState) {
	if o.optional {
		next = append(next, state)
	}

	if o.Kind == checkers.CAS {
		matches := state[o.Keys[0]] == o.Old
		if !o.optional && matches != o.OK {
			return nil
		}
		if !matches {
			return []referenceState{state}
		}
	}

	for i, key := range o.Keys {
		if o.Writes() {
			state[key] = o.Values[i]
		} else if state[key] != o.Results[i] {
			return nil
		}
	}
	return append(next, state)
}

// searchNode is the state after some of the operations.
type searchNode struct {
	ordered uint64 // one bit for each operation
	state   referenceState
}

// hasLegalOrder tries every order of the remaining operations that real time allows.
func hasLegalOrder(ops []referenceOp, node searchNode, visited map[searchNode]bool) bool {
	if visited[node] {
		return false
	}
	visited[node] = true

	var firstReturn int64 = checkers.Open
	for i, o := range ops {
		if node.ordered&(1<<i) == 0 {
			firstReturn = min(firstReturn, o.Return)
		}
	}
	if firstReturn == checkers.Open {
		return true
	}

	for i, o := range ops {
		if node.ordered&(1<<i) != 0 || o.Call > firstReturn {
			continue
		}
		for _, state := range o.apply(node.state) {
			if hasLegalOrder(ops, searchNode{node.ordered | 1<<i, state}, visited) {
				return true
			}
		}
	}
	return false
}

// isLegalWithoutDurability decides by exhaustive search what None allows: each epoch is
// linearizable, and begins with any of the earlier writes. With earlyBatches, it also allows what the
// check cannot rule out: that a batch which the epoch never reads took effect before its call.
func (s *modelServer) isLegalWithoutDurability(earlyBatches bool) bool {
	var start int64
	for epoch, end := range s.Restarts {
		read := s.valuesRead(s.history.Ops, epoch)
		var ops []referenceOp
		for _, o := range s.history.Ops {
			earlier, unknown := o.Call < start, o.Outcome == checkers.Unknown
			mayWrite := o.Writes() && (o.Kind != checkers.CAS || o.OK || unknown)
			if o.Call > end || (earlier || unknown) && !mayWrite {
				continue
			}

			if earlier {
				o.Kind = checkers.MultiPut
			}
			if earlier && earlyBatches && len(o.Keys) > 1 && !slices.ContainsFunc(o.Values, func(v uint64) bool { return read[v] }) {
				o.Call = 0
			}
			if unknown {
				o.Return = checkers.Open
			}
			ops = append(ops, referenceOp{o, earlier || unknown})
		}

		if !hasLegalOrder(ops, searchNode{}, map[searchNode]bool{}) {
			return false
		}
		start = end
	}
	return true
}

// otherAnswers returns an operation with each of the answers that differ from its own in one place.
func (s *modelServer) otherAnswers(o checkers.Op) (changed []checkers.Op) {
	if o.Kind == checkers.CAS && o.Outcome == checkers.Committed {
		o.OK = !o.OK
		return []checkers.Op{o}
	}

	for i, result := range o.Results {
		values := []uint64{0}
		for _, writer := range s.history.Ops {
			if at := slices.Index(writer.Keys, o.Keys[i]); at >= 0 && writer.Writes() && writer.Values[at] != 0 {
				values = append(values, writer.Values[at])
			}
		}

		for _, value := range slices.DeleteFunc(values, func(value uint64) bool { return value == result }) {
			other := o
			other.Results = slices.Clone(o.Results)
			other.Results[i] = value
			changed = append(changed, other)
		}
	}
	return changed
}

// Each answer of a short history is changed in turn, which may or may not make the history illegal.
func TestVerdictsMatchExhaustiveSearch(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawServer(t, workloadSize{clients: 3, epochs: 3, steps: []int{12, 18}})
		s.Durability = None

		for i, o := range s.history.Ops {
			for _, s.history.Ops[i] = range s.otherAnswers(o) {
				v := s.verdict()
				require.Equal(t, s.isLegalWithoutDurability(v.Green()), v.Green(), "%v\nrestarts at %v\n%v", v, s.Restarts, &s.history)
			}
			s.history.Ops[i] = o
		}
	})
}
