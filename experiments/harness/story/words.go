package story

import (
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/internal/format"
)

// clientOf is the process of an operation's client; auditor for the one that
// reads everything at the end.
func clientOf(o *checkers.Op) string {
	if o.Worker == 0 {
		return auditor
	}
	return fmt.Sprintf("c%d", o.Worker)
}

// auditor is the process that reads everything at the end of a run.
const auditor = "audit"

// isClient reports whether a process is a client: c1, c2, ... or the audit.
func isClient(process string) bool { return process == auditor || run.IsClient(process) }

func whoAsks(o *checkers.Op) string {
	if o.Worker == 0 {
		return "the final check"
	}
	return fmt.Sprintf("client %d", o.Worker)
}

// corruptValue is what a history has for a value that no client wrote.
const corruptValue = ^uint64(0)

// value is a value of a key; 0 stands for none.
func value(v uint64) string {
	switch v {
	case 0:
		return "nothing"
	case corruptValue:
		return "a corrupt value"
	}
	return fmt.Sprint(v)
}

// list prints "4", "4 and 5", "4, 5 and 6".
func list[T any](all []T, text func(T) string) string {
	var words []string
	for _, v := range all {
		words = append(words, text(v))
	}
	return format.List(words)
}

// asks says what an operation is for, without who: "writes 8 to key 4".
func (w *watch) asks(o *checkers.Op) string {
	keys := "key " + list(o.Keys, func(k int64) string { return fmt.Sprint(k) })
	if len(o.Keys) > 1 {
		keys = "keys" + strings.TrimPrefix(keys, "key")
	}
	switch o.Kind {
	case checkers.Get, checkers.MultiGet:
		return "reads " + keys
	case checkers.View:
		return "reads " + keys + " on the replica"
	case checkers.CAS:
		return fmt.Sprintf("writes %s to %s if it holds %s", value(o.Values[0]), keys, value(o.Old))
	case checkers.Put, checkers.MultiPut:
		if len(o.Values) == 0 {
			return "commits an empty transaction"
		}
		if slices.Max(o.Values) == 0 {
			return "deletes " + keys
		}
		text := fmt.Sprintf("writes %s to %s", list(o.Values, value), keys)
		if len(o.Keys) > 1 {
			text += ", in one transaction"
		}
		return text
	}
	return w.moves(o)
}

// transferOf returns the ledger's transfer that an operation made, or nil.
func (w *watch) transferOf(o *checkers.Op) *checkers.Transfer {
	if l := w.first.Ledger; l != nil {
		if i := slices.IndexFunc(l.Transfers, func(t checkers.Transfer) bool { return t.Call == o.Call && t.Outcome == o.Outcome }); i >= 0 {
			return &l.Transfers[i]
		}
	}
	return nil
}

// moves says what an operation on a ledger is for.
func (w *watch) moves(o *checkers.Op) string {
	t := w.transferOf(o)
	call, _, described := w.first.Evidence.Describe(o)
	switch {
	case described:
		return "calls " + call
	case w.first.Ledger == nil:
		return "runs a transaction"
	case t == nil:
		return "adds up all accounts"
	}
	var parts []string
	for _, p := range t.Postings {
		parts = append(parts, fmt.Sprintf("%+d to account %d", p.Amount, p.Account))
	}
	return fmt.Sprintf("makes transfer %d: %s", t.ID, strings.Join(parts, ", "))
}

// got says how an operation ended, for whom it did.
func (w *watch) got(o *checkers.Op) string {
	failure := "no response"
	if w.first.Evidence.ErrorOf(o) != "" { // the server may have sent it
		failure = "an error"
	}

	_, result, described := w.first.Evidence.Describe(o)
	switch {
	case described && result != "":
		return "gets " + result
	case o.Outcome == checkers.Aborted:
		return "receives an abort"
	case o.Outcome != checkers.Committed && o.Reads():
		return "gets " + failure
	case o.Outcome != checkers.Committed:
		return "gets " + failure + ", so the outcome is unknown"
	case described:
		return "succeeds"
	case o.Kind == checkers.CAS && !o.OK:
		return "learns that the comparison failed"
	case o.Reads():
		return "sees " + list(o.Results, value)
	}
	text := "receives a commit acknowledgement"
	if o.Token != 0 && o.Kind != checkers.Other {
		text += fmt.Sprintf(" (LSN %v)", o.Token)
	}
	return text
}

// short is an operation for a diagram: "k4 := 8", "k4 = 6", "transfer 3".
func (w *watch) short(o *checkers.Op) string {
	if o.Kind == checkers.Other {
		if t := w.transferOf(o); t != nil {
			return fmt.Sprintf("transfer %d", t.ID)
		}
		return w.moves(o)
	}
	var parts []string
	for i, k := range o.Keys {
		switch {
		case o.Writes() && i < len(o.Values):
			parts = append(parts, fmt.Sprintf("k%d := %s", k, brief(o.Values[i])))
		case o.Reads() && i < len(o.Results):
			parts = append(parts, fmt.Sprintf("k%d = %s", k, brief(o.Results[i])))
		default:
			parts = append(parts, fmt.Sprintf("k%d", k))
		}
	}
	const few = 2
	if len(parts) > few {
		parts = append(parts[:few], "...")
	}
	return strings.Join(parts, ", ")
}

func brief(v uint64) string {
	switch v {
	case 0:
		return "none"
	case corruptValue:
		return "damaged"
	}
	return fmt.Sprint(v)
}
