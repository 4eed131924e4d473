package shrink

import (
	"context"
	"time"

	"tornpage/experiments/dbrun/runner"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/shrink"
	"tornpage/faults"
)

// "go doc -all tornpage/experiments/harness/shrink" has the fields and methods of these types.
type (
	Size        = shrink.Size        // how much there is to understand in a plan
	Chance      = shrink.Chance      // how likely a failure was at some events of its run
	ChancePoint = shrink.ChancePoint // the forks after one event that failed
)

// Options of a search.
type Options struct {
	// Tries bounds the search: about so many runs, one of more than 10,000 events counted as several. 0: 5,000.
	Tries int
	// Time, if set, also bounds the search, whose result then depends on the speed of the machine.
	Time time.Duration
	// Step, if set, is called whenever a smaller plan was found, with the tries until then.
	Step func(tries int, size Size)
	// Run carries out a plan; nil: the scenario does. An error counts as a plan that passes.
	Run func(faults.Plan) (*runner.Measured, error)
	// Keep names settings whose values must stay. The numbers of clients and operations shrink regardless.
	Keep []string
	// Found, if set, is called with the run of the given plan, and then with that of each smaller one.
	Found func(*runner.Measured)
	// Context, if set, ends the search early. The result is then the smallest plan so far, without counterfactuals.
	Context context.Context
}

func (o Options) core() shrink.Options {
	opt := shrink.Options{Tries: o.Tries, Time: o.Time, Step: o.Step, Keep: o.Keep, Context: o.Context}
	if o.Run != nil {
		opt.Run = func(p faults.Plan) (*run.Traced, error) {
			m, err := o.Run(p)
			return runner.TracedOf(m), err
		}
	}
	if o.Found != nil {
		opt.Found = func(t *run.Traced) { o.Found(runner.MeasuredOf(t)) }
	}
	return opt
}

// Result is what is left of a plan.
type Result struct {
	Plan        faults.Plan
	Measured    *runner.Measured // its run
	First, Last Size
	Tries       int
	Without     []run.Counterfactual
	Neighbour   uint64  // the nearest seed with which the plan passes; 0: none was found
	Chance      *Chance // when the failure became certain; nil: the tries did not suffice
}

// Shrink finds a small plan that fails the same check as p, for the same cause. The error is about
// p itself: it cannot run, or nothing fails.
func Shrink(sc runner.Scenario, p faults.Plan, opt Options) (*Result, error) {
	r, err := shrink.Shrink(runner.Core(sc), p, opt.core())
	if r == nil {
		return nil, err
	}
	return &Result{r.Plan, runner.MeasuredOf(r.Traced), r.First, r.Last, r.Tries, r.Without, r.Neighbour, r.Chance}, err
}

// NeededFaults reruns a failing plan without each of its faults, and changes nothing
// else. The faults that the failure needs come first; see Counterfactual.Decisive.
func NeededFaults(sc runner.Scenario, p faults.Plan, opt Options) ([]run.Counterfactual, error) {
	return shrink.NeededFaults(runner.Core(sc), p, opt.core())
}
