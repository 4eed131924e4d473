package checkers

import "slices"

// nothingToCheck is the message of a vacuous verdict. It is a message, and not a fourth Result,
// because bundles and JSON already carry messages, and their readers know only three results.
const nothingToCheck = "nothing to check"

// Vacuous reports whether a check holds only because the history has no operation that it judges.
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
