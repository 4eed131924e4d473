package narrative

import (
	"slices"

	"tornpage/checkers"
	"tornpage/engine/page"
)

// unknownWrites are the writes whose clients never learned their outcome.
type unknownWrites struct {
	*Finding
	timedOut, committed, absent int
	example                     []int64 // a write and a read that saw it
}

func (d *detector) findUnknownWrites() *unknownWrites {
	ops := slices.DeleteFunc(slices.Clone(d.writes), func(op *checkers.Op) bool { return op.Outcome != checkers.Unknown })
	spans := d.durations(ops)

	// A proxy accepts writes before its server is up. In a run without faults, those alone are not worth a statement.
	if len(ops) == 0 || d.firstFault() == forever && d.commits != nil && hull(spans).to < d.commits[0].End {
		return nil
	}

	u := &unknownWrites{Finding: d.count("unknown", spans)}
	for _, op := range ops {
		if d.timedOut(op) {
			u.timedOut++
		}
	}
	u.committed, u.absent, u.example = d.findEffects(ops)
	if n, known := d.unacknowledgedCommits(ops); known {
		u.committed, u.absent = n, len(ops)-n
	}
	return u
}

// timedOut reports whether a client waited for its whole timeout, and no crash ended the wait.
func (d *facts) timedOut(op *checkers.Op) bool {
	waited := d.duration(op)
	crashed := slices.ContainsFunc(d.outages, func(o outage) bool {
		isOwn := o.Process == d.ClientName(op.Worker) && waited.contains(o.from)
		return isOwn || span{waited.to - longestPause, waited.to}.contains(o.from) && d.IsServer(o.Process)
	})
	return d.Timeout > 0 && waited.length() >= d.Timeout && !crashed
}

// findEffects counts the writes that somebody has seen, and those that the final audit shows to have had no effect.
// The example is the IDs of a write and of its reader, or nil.
func (d *detector) findEffects(ops []*checkers.Op) (seen, absent int, example []int64) {
	var ledger *checkers.Ledger
	if d.Ledger != nil {
		ledger = d.Ledger()
	}
	values := indexValues(d.History, d.Final.Event)

	for _, op := range ops {
		reader, missing := values.trace(op)
		if reader != nil && example == nil {
			example = []int64{op.ID, reader.ID}
		}
		listed, unlisted := d.traceTransfer(ledger, op)

		// A broken database can lack a write that committed, and so can one that may lose commits.
		if reader != nil || listed {
			seen++
		} else if (missing || unlisted) && d.lostNothing() {
			absent++
		}
	}
	return seen, absent, example
}

// unacknowledgedCommits counts the commits in the WAL that no client has heard of. Each belongs to one of the given writes.
func (d *detector) unacknowledgedCommits(unknown []*checkers.Op) (n int, known bool) {
	mayHideCommit := func(op checkers.Op) bool {
		return op.Kind == checkers.Other || op.Writes() && op.Outcome == checkers.Pending
	}
	if !d.CommitsAreOperations || !d.Passed || len(d.Rollbacks) > 0 || slices.ContainsFunc(d.History.Ops, mayHideCommit) {
		return 0, false
	}

	unclaimed := map[page.LSN]bool{}
	for _, c := range d.History.Commits {
		if c.Visible >= unknown[0].Call {
			unclaimed[c.LSN] = true
		}
	}
	for _, op := range d.commits {
		delete(unclaimed, op.Token)
	}
	return len(unclaimed), len(unclaimed) <= len(unknown)
}

// traceTransfer reports whether any audit lists a transaction, and whether one after the final power cut lacks it.
func (d *detector) traceTransfer(ledger *checkers.Ledger, op *checkers.Op) (seen, missing bool) {
	if ledger == nil {
		return false, false
	}
	i := slices.IndexFunc(ledger.Transfers, func(tr checkers.Transfer) bool { return tr.Call == op.Call })
	if i < 0 {
		return false, false
	}

	for _, audit := range ledger.Audits {
		listed := slices.Contains(audit.Journal, ledger.Transfers[i].ID)
		seen = seen || listed
		missing = missing || !listed && audit.Whole && d.AfterFinalCrash(audit.Call) && audit.Call > op.Return
	}
	return seen, missing
}
