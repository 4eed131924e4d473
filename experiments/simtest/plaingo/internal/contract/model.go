package contract

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"tornpage/checkers"
)

const modelCheck = "model"

// modelSteps bounds one search by calls of the model, because a limit in seconds would make
// the verdict depend on the machine.
const modelSteps = 1_000_000

// linearization checks operations against a user's porcupine.Model. An operation of unknown
// outcome has a nil Output, and the Metadata of each is its *Op.
type linearization struct {
	name  string
	model porcupine.Model
	ops   []porcupine.Operation
	steps int // left in the current search

	panicked *checkers.Verdict // nil unless the model has panicked
}

func (l *linearization) check(run *Run) checkers.Verdict {
	partitions := [][]porcupine.Operation{l.ops}
	if l.model.Partition != nil {
		partitions = l.model.Partition(l.ops)
	}
	// Partition often iterates over a map, and the first failure must not depend on that order.
	partitions = slices.DeleteFunc(partitions, func(ops []porcupine.Operation) bool { return len(ops) == 0 })
	slices.SortFunc(partitions, func(a, b []porcupine.Operation) int { return cmp.Compare(opOf(a[0]).ID, opOf(b[0]).ID) })

	worst := holds(modelCheck)
	for _, ops := range partitions {
		if l.holdsWithin(ops, 1) || l.holdsWithin(ops, 8) {
			continue
		}

		v, picture := l.search(ops)
		if l.panicked != nil { // the model has given no answers since
			return *l.panicked
		}
		if isWorse(v, worst) {
			worst = v
			run.pictures = map[string]func() string{modelCheck: picture}
		}
		if worst.Result == checkers.Broken {
			break
		}
	}
	return worst
}

// notePanic recovers from a panic of the model, and keeps the first. Every call of the model must defer it,
// because porcupine makes them in a goroutine of its own, where a panic would end the test process.
func (l *linearization) notePanic(advice string) {
	value := recover()
	if value == nil || l.panicked != nil {
		return
	}

	l.panicked = new(describePanic(modelCheck, "the Model of "+l.name, value))
	if advice != "" {
		l.panicked.Details = append(l.panicked.Details, advice)
	}
}

func opOf(o porcupine.Operation) *Op { return o.Metadata.(*Op) }

// step calls the model, unless the search has used up its steps or the model has panicked.
func (l *linearization) step(state, input, output any) (bool, any) {
	l.steps--
	if l.steps < 0 || l.panicked != nil {
		return false, state
	}

	defer l.notePanic("")
	if output == nil {
		defer l.notePanic("Step must accept a nil output, which stands for an unknown outcome")
	}
	if l.model.Step == nil {
		return l.model.StepContext(context.Background(), state, input, output)
	}
	return l.model.Step(state, input, output)
}

func (l *linearization) equal(a, b any) bool {
	l.steps--
	if l.model.Equal == nil {
		defer l.notePanic("a state that == cannot compare needs Model.Equal")
		return a == b
	}
	defer l.notePanic("")
	return l.model.Equal(a, b)
}

func (l *linearization) initialState() any {
	defer l.notePanic("")
	return l.model.Init()
}

// holdsWithin is a shortcut for histories with unknown outcomes. It looks for a legal order in which
// each such operation had no effect, or took effect before n later operations had succeeded. The full
// search keeps them all open to the end, which takes exponential time. Only true proves anything.
func (l *linearization) holdsWithin(ops []porcupine.Operation, n int) bool {
	if !slices.ContainsFunc(ops, func(o porcupine.Operation) bool { return o.Output == nil }) {
		return false
	}
	ops = slices.Clone(ops)
	for i, o := range ops {
		if o.Output != nil {
			continue
		}
		from := o.Return
		if from == checkers.Open {
			from = o.Call
		}
		var later []int64
		for _, other := range ops {
			if other.Output != nil && other.Call > from {
				later = append(later, other.Return)
			}
		}
		slices.Sort(later)
		ops[i].Return = checkers.Open
		if len(later) >= n {
			ops[i].Return = later[n-1]
		}
	}
	l.steps = modelSteps
	optional := porcupine.NondeterministicModel{
		Init:  func() []any { return []any{l.initialState()} },
		Equal: l.equal,
		Step: func(state, input, output any) (states []any) {
			if ok, next := l.step(state, input, output); ok {
				states = append(states, next)
			}
			if output == nil && l.steps >= 0 {
				states = append(states, state)
			}
			return states
		},
	}
	return porcupine.CheckOperations(optional.ToModel(), ops) && l.panicked == nil
}

// search is the full search. An operation of unknown outcome stays open to the end of the
// history, where taking effect is the same as having none.
func (l *linearization) search(ops []porcupine.Operation) (_ checkers.Verdict, picture func() string) {
	ops = slices.Clone(ops)
	end, unknown, lanes := int64(0), 0, map[int]int{}
	for _, o := range ops {
		end = max(end, o.Call)
		if o.Output != nil {
			end = max(end, o.Return)
		}
	}
	recorded := make([]*Op, len(ops))
	for i, o := range ops {
		recorded[i] = opOf(o)
		if _, ok := lanes[recorded[i].Client]; !ok {
			lanes[recorded[i].Client] = len(lanes)
		}
		ops[i].ClientId, ops[i].Metadata = lanes[recorded[i].Client], nil
		if o.Output == nil {
			ops[i].Return = end + 1
			unknown++
		}
	}
	model := l.boundedModel()
	l.steps = modelSteps
	result, info := porcupine.CheckOperationsVerbose(model, ops, 0)
	if result == porcupine.Ok {
		return holds(modelCheck), nil
	}
	stuck := firstIllegal(recorded, info)
	isUnrelated := func(o *Op) bool { return o == stuck || !o.committed() || o.before(stuck) || stuck.before(o) }
	v := broken(modelCheck, append([]*Op{stuck}, slices.DeleteFunc(recorded, isUnrelated)...), "%s is not linearizable: no order explains the result of op %d", l.name, stuck.ID)
	if l.steps < 0 {
		v.Result = checkers.Undecided
		v.What = fmt.Sprintf("%s is probably not linearizable: no order was found that explains the result of op %d", l.name, stuck.ID)
		v.Details = []string{fmt.Sprintf("the search ended after %d steps, with %d unknown outcomes; "+
			"give the Model a Partition, and wrap ErrAborted where an operation had no effect", modelSteps, unknown)}
	}
	return v, func() string {
		defer l.notePanic("") // of a function that describes a state or an operation
		var html strings.Builder
		l.steps = modelSteps // the view replays the orders that were found
		if porcupine.Visualize(model, info, &html) != nil {
			return ""
		}
		return html.String()
	}
}

// boundedModel returns the user's model for one partition, with the limit of steps.
func (l *linearization) boundedModel() porcupine.Model {
	model := porcupine.Model{Init: l.initialState, Equal: l.equal, DescribeState: l.model.DescribeState}
	if l.model.Hash != nil {
		model.Hash = func(state any) uint64 {
			defer l.notePanic("")
			return l.model.Hash(state)
		}
	}
	model.Step = func(state, input, output any) (bool, any) {
		ok, next := l.step(state, input, output)
		if !ok && output == nil && l.steps >= 0 {
			return true, state
		}
		return ok, next
	}
	model.DescribeOperation = func(input, output any) string {
		switch {
		case output == nil:
			return fmt.Sprintf("%+v -> unknown", input)
		case l.model.DescribeOperation != nil:
			return l.model.DescribeOperation(input, output)
		}
		return fmt.Sprintf("%+v -> %+v", input, output)
	}
	return model
}

// firstIllegal returns the successful operation whose return no legal order gets past.
// Of two results that contradict each other, that is the later one.
func firstIllegal(ops []*Op, info porcupine.LinearizationInfo) *Op {
	byReturn := slices.DeleteFunc(slices.Clone(ops), func(o *Op) bool { return !o.committed() })
	slices.SortStableFunc(byReturn, func(a, b *Op) int { return cmp.Compare(a.Return, b.Return) })
	if len(byReturn) == 0 {
		return ops[len(ops)-1]
	}

	explained := 0
	for _, order := range slices.Concat(info.PartialLinearizations()...) {
		isMissing := func(o *Op) bool { return !slices.Contains(order, slices.Index(ops, o)) }
		explained = max(explained, slices.IndexFunc(byReturn, isMissing))
	}
	return byReturn[explained]
}
