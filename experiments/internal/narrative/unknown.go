package narrative

import (
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/page"
	"tornpage/internal/format"
)

// unknownWrites states what became of the writes whose clients never learned their outcome.
func (t *teller) unknownWrites() (Statement, bool) {
	var ops []*checkers.Op
	var spans []span
	timedOut := 0
	for _, op := range t.writes {
		if op.Outcome != checkers.Unknown {
			continue
		}
		ops, spans = append(ops, op), append(spans, t.duration(op))
		if t.timedOut(op) {
			timedOut++
		}
	}

	// A proxy accepts writes before its server is up. In a run without faults, those alone are not worth a statement.
	if ops == nil || t.firstFault() == forever && t.commits != nil && hull(spans).to < t.commits[0].End {
		return Statement{}, false
	}

	verb := "ended with an unknown outcome"
	if timedOut == len(ops) {
		verb = "timed out"
	}
	committed, absent, example := t.findEffects(ops)
	if n, known := t.unacknowledgedCommits(ops); known {
		committed, absent = n, len(ops)-n
	}

	s := Statement{Kind: UnknownWrites, Ops: example, Numbers: Numbers{
		"unknown": int64(len(ops)), "committed": int64(committed), "no_effect": int64(absent), "undetermined": int64(len(ops) - committed - absent),
	}}
	s.Text = fmt.Sprintf("%s %s %s"+nextLine+"%s", format.Plural(len(ops), t.noun), verb,
		t.locate(&s, t.observe("unknown", incidental, spans), spans), t.describeOutcomes(len(ops), committed, absent))
	return s, true
}

// describeOutcomes returns a clause such as "3 of them had committed and 1 had no effect".
func (t *teller) describeOutcomes(all, committed, absent int) string {
	visible := "had committed"
	if !t.Passed { // a broken database can show a write that did not commit
		visible = "became visible"
	}

	var parts []string
	add := func(n int, predicate string) {
		switch {
		case n == 0:
		case all == 1:
			parts = append(parts, "it "+predicate)
		case parts == nil:
			parts = append(parts, format.Count(n)+" of them "+predicate)
		default:
			parts = append(parts, format.Count(n)+" "+predicate)
		}
	}
	add(committed, visible)
	add(absent, "had no effect")
	add(all-committed-absent, "may or may not have committed")
	return format.List(parts)
}

// timedOut reports whether a client waited for its whole timeout, and no crash ended the wait.
func (t *teller) timedOut(op *checkers.Op) bool {
	waited := t.duration(op)
	crashed := slices.ContainsFunc(t.outages, func(o outage) bool {
		isOwn := o.Process == t.ClientName(op.Worker) && waited.contains(o.from)
		return isOwn || span{waited.to - longestPause, waited.to}.contains(o.from) && t.IsServer(o.Process)
	})
	return t.Timeout > 0 && waited.length() >= t.Timeout && !crashed
}

// findEffects counts the writes that somebody has seen, and those that the final audit shows to have had no effect.
// The example is the IDs of a write and of its reader, or nil.
func (t *teller) findEffects(ops []*checkers.Op) (seen, absent int, example []int64) {
	var ledger *checkers.Ledger
	if t.Ledger != nil {
		ledger = t.Ledger()
	}
	values := indexValues(t.History, t.Final.Event)

	for _, op := range ops {
		reader, missing := values.trace(op)
		if reader != nil && example == nil {
			example = []int64{op.ID, reader.ID}
		}
		listed, unlisted := t.traceTransfer(ledger, op)

		// A broken database can lack a write that committed, and so can one that may lose commits.
		if reader != nil || listed {
			seen++
		} else if (missing || unlisted) && t.lostNothing() {
			absent++
		}
	}
	return seen, absent, example
}

// unacknowledgedCommits counts the commits in the WAL that no client has heard of. Each belongs to one of the given writes.
func (t *teller) unacknowledgedCommits(unknown []*checkers.Op) (n int, known bool) {
	mayHideCommit := func(op checkers.Op) bool {
		return op.Kind == checkers.Other || op.Writes() && op.Outcome == checkers.Pending
	}
	if !t.CommitsAreOperations || !t.Passed || len(t.Rollbacks) > 0 || slices.ContainsFunc(t.History.Ops, mayHideCommit) {
		return 0, false
	}

	unclaimed := map[page.LSN]bool{}
	for _, c := range t.History.Commits {
		if c.Visible >= unknown[0].Call {
			unclaimed[c.LSN] = true
		}
	}
	for _, op := range t.commits {
		delete(unclaimed, op.Token)
	}
	return len(unclaimed), len(unclaimed) <= len(unknown)
}

// traceTransfer reports whether any audit lists a transaction, and whether one after the final power cut lacks it.
func (t *teller) traceTransfer(ledger *checkers.Ledger, op *checkers.Op) (seen, missing bool) {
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
		missing = missing || !listed && audit.Whole && t.AfterFinalCrash(audit.Call) && audit.Call > op.Return
	}
	return seen, missing
}
