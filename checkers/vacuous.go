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
// any earlier count. A verdict that holds with a count of 0 is Vacuous, and its message becomes a detail.
func (v Verdict) WithCount(n int, unit string) Verdict {
	v.Evidence.Judged = &Judged{Count: uint64(n), Unit: unit}

	if v.Vacuous() {
		v.What = ""
	}
	if v.Result != Holds || n > 0 {
		return v
	}

	if v.What != "" {
		v.Details = append([]string{v.What}, v.Details...)
	}
	v.What = nothingToCheck
	return v
}

// Vacuous reports whether a check holds only because it judged nothing.
// Such a verdict does not fail a run, but a summary should not list it as passed.
func (v Verdict) Vacuous() bool { return v.Result == Holds && v.What == nothingToCheck }

// withCounts adds to the verdicts of a key-value history how many operations each check judged.
// Only committed operations count: no result of the others can be wrong.
func withCounts(h *History, verdicts ...Verdict) []Verdict {
	var operations, reads, snapshots, multiKey int
	observed := false
	for i := range h.Ops {
		o := &h.Ops[i]
		if o.Outcome != Committed {
			continue
		}

		operations++
		observed = observed || o.Reads() || o.Kind == CAS
		if len(o.Results) > 0 || o.Kind == CAS && o.OK {
			reads++
		}
		if o.Kind == View || o.Reads() && o.Token != 0 {
			snapshots++
		}
		if len(o.Keys) > 1 {
			multiKey++
		}
	}
	if !observed { // writes that nobody reads are legal in any order
		operations, multiKey = 0, 0
	}

	for i, v := range verdicts {
		switch v.Check {
		case "dirty":
			verdicts[i] = v.WithCount(reads, "read")
		case "linear", "prefix":
			verdicts[i] = v.WithCount(operations, "operation")
		case "atomic":
			verdicts[i] = v.WithCount(multiKey, "multi-key transaction")
		case viewsCheck:
			verdicts[i] = v.WithCount(snapshots, "snapshot")
		}
	}
	return verdicts
}

// hasSnapshotReads reports whether any read has an LSN, which the check of views needs.
func (h *History) hasSnapshotReads() bool {
	return slices.ContainsFunc(h.Ops, func(o Op) bool { return o.Kind == View || o.Reads() && o.Token+o.AtLeast != 0 })
}
