package study

import (
	"context"
	"slices"

	"tornpage/experiments/study/internal/alternatives"
)

// furtherRun describes one kind of run that a study makes besides those of its arms. Each run is an
// Arm of its own with one seed, which the arm that it is about keeps in Arm.further.
type furtherRun struct {
	// plan says why and with which servers the runs are made. It returns nothing if the study needs none.
	plan func(d *description) []alternatives.Alternative
	// run gives the task's arm its points, unless the first runs show that it needs none.
	run func(q *queue, ctx context.Context, t task) error

	// The rest may be nil. supplier returns the run that gives a figure in place of the arm's own, or nil.
	supplier func(a *Arm, key string) *Arm
	// note says which figures those are.
	note func(a *Arm) string
	// withhold withholds the arm's figures that the runs show to be wrong, or could not confirm. arms are all of the study's.
	withhold func(a *Arm, arms []*Arm)
}

// furtherRuns returns every kind. The first that supplies or withholds a figure decides.
func furtherRuns() []furtherRun {
	return []furtherRun{
		{plan: planReruns, run: (*queue).runPoint}, // ranges.go compares them with the answer
		{planLargerSizes, (*queue).runLargerSize, (*Arm).tailSupplier, (*Arm).tailNote, (*Arm).withholdUnsettledTail},
		{plan: planHiddenLimits, run: (*queue).runPoint, withhold: (*Arm).withholdScaleDependent},
		{plan: planQuietServer, run: (*queue).runQuietServer, withhold: (*Arm).withholdUptimeDependent},
	}
}

// planReruns repeats the study with other values for what it had to choose.
func planReruns(d *description) []alternatives.Alternative {
	if d.SkipAlternatives {
		return nil
	}
	own, last := d.stated[0], d.stated[len(d.stated)-1]
	all := alternatives.For(own.plan)

	// At a fixed rate, the last batch decides the headroom and the advice, so its scale is checked too.
	if last.Role == alternatives.FullLoad && d.setup.FixedRate && len(own.arms) > 1 && !d.Estimate {
		all = append(all, alternatives.SmallerScale(last.plan, alternatives.FullLoadScale))
	}
	return all
}

// planForArms plans a run that the kind's function run sets up for each arm, if some arm needs it.
func (d *description) planForArms(role alternatives.Role, purpose string, isNeeded func(*Arm) bool) []alternatives.Alternative {
	own := d.stated[0]
	if d.Estimate || !slices.ContainsFunc(own.arms, isNeeded) {
		return nil
	}
	return []alternatives.Alternative{{Role: role, Input: purpose, Change: purpose, Servers: own.Servers, Choices: own.Choices}}
}

// firstPoint returns the arm that a further run is about, and its point with the first seed.
// It asks for that run itself, so the answer does not depend on which tasks have finished.
func (q *queue) firstPoint(ctx context.Context, t task) (*Arm, Point, error) {
	a := q.study.stated[0].arms[t.arm]
	point, err := q.simulate(ctx, a.run.WithFullSizePolicy(), q.study.FirstSeed, false)
	return a, point, err
}

// finished returns the arm's last further run with a role that has points, or nil.
func (a *Arm) finished(role alternatives.Role) *Arm {
	for _, run := range slices.Backward(a.further[role]) {
		if len(run.Points) > 0 {
			return run
		}
	}
	return nil
}

// source returns the arm whose points give a metric.
func (a *Arm) source(key string) *Arm {
	for _, kind := range furtherRuns() {
		if kind.supplier != nil && kind.supplier(a, key) != nil {
			return kind.supplier(a, key)
		}
	}
	return a
}

// sourceNotes say which figures come from further runs.
func (r *Result) sourceNotes() (notes []string) {
	for _, kind := range furtherRuns() {
		if kind.note != nil {
			notes = append(notes, r.groupArms(kind.note)...)
		}
	}
	return notes
}
