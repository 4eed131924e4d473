package validate

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"tornpage/experiments/study/compare"
	"tornpage/experiments/study/report"
	"tornpage/internal/format"
)

// Result is an experiment and what it found.
type Result struct {
	compare.Experiment
	Report *compare.Report // nil: nothing
	Err    error           // why there is no report
}

// The errors of experiments when a run is stopped.
var (
	ErrNotRun  = errors.New("not run") // its turn did not come
	ErrStopped = errors.New("interrupted")
)

// Run runs an experiment.
func Run(ctx context.Context, e compare.Experiment, job compare.Job) Result {
	r, err := e.Run(ctx, job)
	if ctx.Err() != nil {
		err = ErrStopped
	}
	if err == nil && r == nil {
		err = errors.New("the study produced no report")
	}
	if err != nil {
		return Result{Experiment: e, Err: err}
	}
	r.Study, r.Short = e.Name, job.Short
	return Result{Experiment: e, Report: r}
}

// Outcome is what a result comes to.
type Outcome int

// The outcomes.
const (
	Met Outcome = iota
	Missed
	Undecided
)

func (o Outcome) String() string { return [...]string{"met", "missed", "undecided"}[o] }

// Outcome judges the result (V1).
func (r Result) Outcome() Outcome {
	switch {
	case r.Report == nil || len(r.Report.Points) == 0 || len(r.Report.Goals) == 0:
		return Undecided
	case r.met() < len(r.Report.Goals):
		return Missed
	}
	return Met
}

// Together judges results as one.
func Together(all []Result) Outcome {
	worst := Met
	if len(all) == 0 {
		worst = Undecided
	}
	for _, r := range all {
		switch o := r.Outcome(); {
		case o == Missed:
			return Missed
		case o == Undecided:
			worst = Undecided
		}
	}
	return worst
}

// met counts the goals that are met.
func (r Result) met() (n int) {
	for _, g := range r.Report.Goals {
		if g.Met {
			n++
		}
	}
	return n
}

// Goals says how many goals are met.
func (r Result) Goals() string {
	switch {
	case r.Report == nil:
		return "undecided"
	case len(r.Report.Goals) == 0:
		return "none"
	}
	return fmt.Sprintf("%d of %d", r.met(), len(r.Report.Goals))
}

// Means says what can be concluded (V2).
func (r Result) Means() string {
	switch r.Outcome() {
	case Undecided:
		switch {
		case r.Err != nil:
			return fmt.Sprintf("No result: %v.", r.Err)
		case len(r.Report.Points) == 0:
			return "No result: no case was measured."
		}
		return "No result: the study has no goals."
	case Met:
		return fmt.Sprintf("Suitable for studying %s.", r.UsefulFor)
	}
	var missed []string
	for _, g := range r.Report.Goals {
		if !g.Met {
			missed = append(missed, strconv.Quote(g.Text))
		}
	}
	return fmt.Sprintf("Use with care for studying %s. Missed: %s.", r.UsefulFor, strings.Join(missed, " and "))
}

// Worst names the point that is farthest off; "" if all are exact.
func (r Result) Worst() string {
	if r.Report == nil {
		return ""
	}
	far := report.Farthest(r.Report.Points, 1)
	if len(far) == 0 {
		return ""
	}
	p := far[0]
	return fmt.Sprintf("%s, %s, %s: %s", p.Group, p.Case, p.What, format.Ratio(p.Ratio()))
}
