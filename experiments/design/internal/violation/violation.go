// Package violation turns what a design's check observes during a run into a verdict.
package violation

import (
	"fmt"

	"tornpage/checkers"
	"tornpage/experiments/scenario"
)

// First keeps the first violation of one check, and counts what the check has judged.
type First struct {
	env     *scenario.Env
	verdict checkers.Verdict
	judged  int
	unit    string
}

// NewFirst returns a check that holds so far. unit names what it counts, as in checkers.Judged.
func NewFirst(env *scenario.Env, check, unit string) *First {
	return &First{env: env, verdict: checkers.Verdict{Check: check, Result: checkers.Holds}, unit: unit}
}

// Count records that the check has judged n more things.
func (f *First) Count(n int) { f.judged += n }

// Fail records a violation at the current event, unless there was an earlier one.
func (f *First) Fail(format string, args ...any) { f.FailWith(checkers.Evidence{}, format, args...) }

// FailWith is like Fail, and keeps evidence with the verdict.
func (f *First) FailWith(evidence checkers.Evidence, format string, args ...any) {
	if f.verdict.Green() {
		f.verdict.Evidence = evidence
		f.verdict.Result, f.verdict.What = checkers.Broken, fmt.Sprintf("at event %d, %s", f.env.World.Event(), fmt.Sprintf(format, args...))
		f.verdict.Evidence.Event = int64(f.env.World.Event())
	}
}

// NoteException says what the check has excused, unless it has failed.
func (f *First) NoteException(text string) {
	if f.verdict.Green() {
		f.verdict.What = text
	}
}

// Verdict returns the result of the check.
func (f *First) Verdict() checkers.Verdict { return f.verdict.WithCount(f.judged, f.unit) }

// AddTo adds the check to those that a topology has so far.
func (f *First) AddTo(t *scenario.Topology) {
	others := t.Verdicts
	t.Verdicts = func() (all []checkers.Verdict) {
		if others != nil {
			all = others()
		}
		return append(all, f.Verdict())
	}
}
