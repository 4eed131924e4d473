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
	if ops == nil {
		return Statement{}, false
	}

	verb := "ended with an unknown outcome"
	if timedOut == len(ops) {
		verb = "timed out"
	}
	whole := hull(spans)
	actions, during := t.faultsIn(spans...)
	text := fmt.Sprintf("%s %s %s%s", format.Plural(len(ops), t.noun), verb, describeSpan(whole), during)

	committed, absent := t.resolve(ops)
	undetermined := len(ops) - committed - absent
	var parts []string
	if committed > 0 {
		parts = append(parts, format.Count(committed)+" had committed")
	}
	if absent > 0 {
		parts = append(parts, format.Count(absent)+" had no effect")
	}
	if undetermined > 0 && parts != nil {
		parts = append(parts, "the history does not show the outcome of "+format.Count(undetermined))
	}
	if parts != nil {
		text += "; of these, " + format.List(parts)
	} else {
		text += "; the history does not show whether any committed"
	}

	return Statement{Kind: UnknownWrites, Text: text, From: whole.from, To: whole.to, Faults: actions, Numbers: Numbers{
		"unknown": int64(len(ops)), "committed": int64(committed), "no_effect": int64(absent), "undetermined": int64(undetermined),
	}}, true
}

// timedOut reports whether a client waited for its whole timeout, and no crash ended the wait.
func (t *teller) timedOut(op *checkers.Op) bool {
	waited := t.duration(op)
	crashed := slices.ContainsFunc(t.Log.outages, func(o processSpan) bool {
		return (o.process == op.Host || o.process == t.ClientName(op.Worker)) && waited.from <= o.from && o.from <= waited.to
	})
	return t.Timeout > 0 && waited.length() >= t.Timeout && !crashed
}

// resolve counts the writes that are known to have committed, and those that are known to have had no effect.
func (t *teller) resolve(ops []*checkers.Op) (committed, absent int) {
	if n, known := t.unacknowledgedCommits(ops); known {
		return n, len(ops) - n
	}

	var ledger *checkers.Ledger
	if t.Ledger != nil {
		ledger = t.Ledger()
	}
	values := indexValues(t.History)
	for _, op := range ops {
		seen, missing := values.trace(op)
		if op.Kind == checkers.Other {
			seen, missing = t.traceTransfer(ledger, op)
		}

		// A broken database can lack a write that committed, and so can one that may lose commits.
		if seen {
			committed++
		} else if missing && t.Passed && t.Rollbacks.Commits() == 0 {
			absent++
		}
	}
	return committed, absent
}

// unacknowledgedCommits counts the commits in the WAL that no client has heard of. Each belongs to one of the given writes.
func (t *teller) unacknowledgedCommits(unknown []*checkers.Op) (n int, known bool) {
	pending := slices.ContainsFunc(t.writes, func(op *checkers.Op) bool { return op.Outcome == checkers.Pending })
	if !t.CommitsAreOperations || !t.Passed || pending || len(t.Rollbacks) > 0 {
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
		missing = missing || !listed && audit.Whole && t.afterFinalCut(audit.Call) && audit.Call > op.Return
	}
	return seen, missing
}
