package checkers

import (
	"slices"

	"tornpage/internal/format"
)

// nothingToCheck is the message of a vacuous verdict. It is a message, and not a fourth Result,
// because bundles and JSON already carry messages, and their readers know only three results.
const nothingToCheck = "nothing to check"

// Judged is the number of things that a check examined, and that could have broken it.
type Judged struct {
	Count uint64 `json:"count"`
	// Unit is a singular noun whose plural ends in an added "s", such as "commit", "read" or "page".
	Unit string `json:"unit"`
}

// String returns the count with its unit, such as "1,204 reads".
func (j Judged) String() string { return format.Plural(j.Count, j.Unit) }

// WithCount returns the verdict with the number of things that its check judged, in place of
// any earlier count. A verdict that holds with a count of 0 is Vacuous.
func (v Verdict) WithCount(n int, unit string) Verdict {
	v.Evidence.Judged = &Judged{Count: uint64(n), Unit: unit}

	switch {
	case v.Result == Holds && n == 0:
		v.What = nothingToCheck
	case v.Vacuous():
		v.What = ""
	}
	return v
}

// Vacuous reports whether a check holds only because it judged nothing.
// Such a verdict does not fail a run, but a summary should not list it as passed.
func (v Verdict) Vacuous() bool { return v.Result == Holds && v.What == nothingToCheck }

// markVacuous marks those verdicts of a key-value history whose checks had no operation to judge.
func markVacuous(h *History, verdicts []Verdict) []Verdict {
	for i, v := range verdicts {
		hasInput := len(h.Ops) > 0
		if v.Check == viewsCheck {
			hasInput = h.hasSnapshotReads()
		}

		if v.Result == Holds && !hasInput {
			verdicts[i].What = nothingToCheck
		}
	}
	return verdicts
}

// hasSnapshotReads reports whether any read has an LSN, which the check of views needs.
func (h *History) hasSnapshotReads() bool {
	return slices.ContainsFunc(h.Ops, func(o Op) bool { return o.Kind == View || o.Reads() && o.Token+o.AtLeast != 0 })
}
