package rerun

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"tornpage/checkers"
	"tornpage/engine/invariant"
	"tornpage/experiments/harness/run"
)

// Failure identifies how a run failed, without what differs from seed to seed.
type Failure struct {
	run.Breach
	where string // the cause; of a panic the rule that was broken, or the function

	isLate bool // it showed only after the final power cut
	isTorn bool // it is due to a torn page
}

// FailureOf returns the failure of a run. Its Result is Holds if the run has passed.
func FailureOf(m *run.Traced) Failure {
	f := Failure{Breach: m.Breach(), isLate: failsLate(m), isTorn: m.Group().Cause == run.TornPageCause}
	if f.Check != "panic" || m.Failure == nil {
		f.where = causeOf(m)
		return f
	}
	if v, ok := m.Failure.Value.(*invariant.Violation); ok {
		f.where = v.Rule
	} else if v := m.Worst(); len(v.Details) > 0 {
		f.where = v.Details[0]
	}
	return f
}

// failsLate reports whether a run has failed, and nothing showed that before the final power cut.
func failsLate(m *run.Traced) bool {
	if m.Worst().Green() || m.FinalEvent == 0 {
		return false
	}
	if m.Breach().Check != "progress" {
		return run.ShownAt(m) > m.FinalEvent
	}

	// The clients may have finished before a server began to exit on every start.
	exits := m.Refusals
	early := len(exits) - int(m.Final.Exits)
	wasLooping := 0 < early && early < len(exits) && exits[early-1].Reason == exits[len(exits)-1].Reason
	return m.Stall.At == 0 && !wasLooping
}

// Equal reports whether two runs failed the same check for the same cause.
func (f Failure) Equal(o Failure) bool { return f.Same(o.Breach) && f.where == o.where }

// Postpones reports whether f shows only after the final power cut, although the original failure shows
// before it. That cut can stand in for almost any crash, but it did not cause what happened earlier.
func (f Failure) Postpones(original Failure) bool { return f.isLate && !original.isLate }

// AvoidsTear reports whether f has another cause than the torn page of the original failure.
func (f Failure) AvoidsTear(original Failure) bool { return original.isTorn && !f.isTorn }

var operationKind = regexp.MustCompile(`\b(m?get|m?put|cas)\b`)

// Failure returns the effect that a rerun fails as the original run did, for any kind of operation.
// ofStep says that a step is left out, and not a setting changed: a postponed failure is then another one.
func (r *Reruns) Failure(ofStep bool) Effect {
	want := FailureOf(r.original)
	e := r.EffectIf(func(o *Outcome) bool {
		// What the final power cut brought about reads differently if it comes earlier, so then the same check is enough.
		isEarlier := ofStep && want.isLate && !o.isLate
		isAlike := operationKind.ReplaceAllString(o.where, "") == operationKind.ReplaceAllString(want.where, "")
		return o.Same(want.Breach) && (isAlike || isEarlier) && !(ofStep && o.Postpones(want))
	})

	// One defect can show in many words, and each of them may be rare.
	broken := brokenChecks(r.original)
	e.loosely = r.EffectIf(func(o *Outcome) bool {
		return len(except(broken, o.BrokenChecks...)) < len(broken) && !(ofStep && o.Postpones(want))
	}).Share

	if e.mayFork = ofStep; ofStep {
		e.Seeds = min(e.Seeds, FewSeeds)
	}
	return e
}

// FewSeeds bounds the seeds of the tests that are made for each step or setting of a plan.
const FewSeeds = 30

func brokenChecks(m *run.Traced) (names []string) {
	for _, v := range m.Checks() {
		if v.Result == checkers.Broken {
			names = append(names, v.Check)
		}
	}
	return names
}

// EffectIf returns an effect that a rerun has or lacks as a whole. It may be rare, so it gets as many seeds as a few seconds allow.
func (r *Reruns) EffectIf(has func(*Outcome) bool) Effect {
	const events, fewestSeeds, mostSeeds = 4_000_000, 12, 150
	share := func(o *Outcome) float64 {
		if has(o) {
			return 1
		}
		return 0
	}
	return Effect{Share: share, Margin: 1, Seeds: min(max(events/int(r.original.Events+1), fewestSeeds), mostSeeds)}
}

// Fails reports whether a rerun did not pass.
func Fails(o *Outcome) bool { return o.Result != checkers.Holds }

// causeOf identifies why a run failed: the words of its verdict and, if a server
// ended in a crash loop, of that error.
func causeOf(m *run.Traced) string {
	cause := m.Breach().Cause
	if exits, n := m.Refusals, len(m.Refusals); m.Breach().Check == "progress" && n > 1 && exits[n-1].Reason == exits[n-2].Reason {
		cause += " " + exits[n-1].Reason
	}
	if check := m.Breach().Check; check == "custom" || check == run.InvariantCheck { // a user's message may list consequences, and quote random keys and values
		cause, _, _ = strings.Cut(cause, ";")
		cause = quotedData.ReplaceAllString(cause, "")
	}
	return strings.Join(slices.DeleteFunc(strings.Fields(cause), varies), " ")
}

// quotedData matches a quoted string or a pair KEY=VALUE.
var quotedData = regexp.MustCompile(`"[^"]*"|\S*=\S*`)

// varies reports whether a word differs between runs with the same cause: a
// number, a name such as an LSN or a record type, or the value of a key that has none.
func varies(word string) bool {
	word = strings.TrimFunc(word, unicode.IsPunct)
	return strings.ContainsAny(word, "0123456789#/") || strings.Trim(word, "abcdef") == "" || word == "absent"
}
