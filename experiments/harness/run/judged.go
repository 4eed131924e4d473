package run

import (
	"slices"

	"tornpage/checkers"
)

// serverStarts counts what the check "exits" judges: each start can end in an exit that no fault explains.
func (x *Checked) serverStarts() (starts int) {
	for _, process := range x.World.Processes() {
		if IsServer(process) {
			starts += int(x.World.Boots(process))
		}
	}
	return starts
}

// committedAfterFaults counts the clients' operations that are evidence for the check "progress".
func (x *Checked) committedAfterFaults() (operations int) {
	for i := range x.Recorder.History.Ops {
		if o := &x.Recorder.History.Ops[i]; o.Worker > 0 && o.Outcome == checkers.Committed && o.End >= x.QuietAt {
			operations++
		}
	}
	return operations
}

const unaudited = "the final audit did not finish, so the data was not read back after the last crash"
const unreadable = "a server stopped at a damaged page, so that page was not compared"

// IsUnaudited reports whether a check is undecided only because it could not read the data.
// Another check then says why it could not.
func IsUnaudited(v checkers.Verdict) bool {
	return v.Result == checkers.Undecided && (v.What == unaudited || v.What == unreadable)
}

// withholdUnaudited makes the checks of stored data undecided, whatever earlier recoveries have shown.
func (x *Checked) withholdUnaudited(r *Result) {
	acknowledged := slices.ContainsFunc(r.History.Ops, func(o checkers.Op) bool { return x.System.Narrative.IsCommit(&o) })
	for i := range r.Verdicts {
		v := &r.Verdicts[i]
		check := LookUpCheck(v.Check)
		hasNothingToFind := check.Class == Data && !acknowledged
		if check.Is(needsAudit) && v.Green() && !hasNothingToFind {
			v.Result, v.What = checkers.Undecided, unaudited
		}
	}
}

// withholdPages makes the check of pages undecided. The final power cut can discard a damaged page from the page cache, so that the audit succeeds.
func withholdPages(r *Result) {
	for i := range r.Verdicts {
		if v := &r.Verdicts[i]; v.Check == "pages" && v.Green() {
			v.Result, v.What = checkers.Undecided, unreadable
		}
	}
}
