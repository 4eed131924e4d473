package checkers

import (
	"fmt"
	"strings"

	"tornpage/engine/page"
)

// Result is what a check says of a run.
type Result uint8

// The zero Result is Undecided, so that a check that forgot to answer is not
// taken for one that passed.
const (
	Undecided Result = iota // the check met its bound, or lacked what it needs; never green
	Holds                   // nothing recorded breaks the check
	Broken                  // something recorded breaks the check, whatever else happened
)

func (r Result) String() string {
	switch r {
	case Holds:
		return "holds"
	case Broken:
		return "broken"
	}
	return "undecided"
}

// MarshalText gives the word, for files.
func (r Result) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText reads a word that MarshalText gave.
func (r *Result) UnmarshalText(word []byte) error {
	for _, known := range []Result{Undecided, Holds, Broken} {
		if known.String() == string(word) {
			*r = known
			return nil
		}
	}
	return fmt.Errorf("%q is no result of a check: want holds, broken or undecided", word)
}

// Verdict is the answer of one check.
type Verdict struct {
	Check   string   // the check's name: "linear", "views", "durable", ...
	Result  Result   // Holds, Broken or Undecided
	What    string   // in words: the operation that broke it, key, want, got, LSN, event
	Ops     []int64  // identities of the operations that show it, the guilty one first
	Details []string // further lines: what the others saw, when boots opened

	// Evidence has the facts in What as values, for reports and tools.
	Evidence Evidence `json:",omitzero"`
}

// Evidence says how much a check judged, and where it found a violation. A check sets the
// fields that apply. The operations are in Verdict.Ops.
type Evidence struct {
	// Judged is nil if the check does not count. Verdict.WithCount sets it.
	Judged *Judged `json:"judged,omitempty"`
	// Event is when the violation showed. If it is 0, that was when the last of
	// Verdict.Ops returned.
	Event int64 `json:"event,omitempty"`
	// Worker is the client that made no progress.
	Worker int      `json:"worker,omitempty"`
	Key    *int64   `json:"key,omitempty"`
	Page   *page.ID `json:"page,omitempty"`
	// LSN is the position that the check compared with: the LSN at which Page was
	// read, the durable LSN that a read view exceeded, or the end of the recovered WAL.
	LSN *page.LSN `json:"lsn,omitempty,string"`
	// Difference is the first byte of Page that is wrong.
	Difference *Difference `json:"difference,omitempty"`
	// Finding is what an audit found, as the rest of a sentence that starts with
	// "The audit". The audit returned at Event.
	Finding string `json:"finding,omitempty"`
	// Origin describes an earlier event that led to the violation, such as the WAL record that removed a row.
	Origin string `json:"origin,omitempty"`
	// CrashLoop is the error with which a server kept exiting while the clients waited for it.
	CrashLoop string `json:"crash_loop,omitempty"`
	// Anomaly is the class of an isolation anomaly, such as "G-single" or "lost update".
	Anomaly string `json:"anomaly,omitempty"`
	// LostWrite says that a check other than "durable" misses an acknowledged write.
	LostWrite bool `json:"lost,omitempty"`
	// Excused counts the anomalies that a passing check has accepted, because the contract allows them.
	Excused int `json:"excused,omitempty"`
	// HasException says that a passing check's message begins with what the design's promise has excused.
	HasException bool `json:"exception,omitempty"`
	// Malformed says that the check is undecided because no run can have produced the history.
	Malformed bool `json:"malformed,omitempty"`
	// TimedOut says that nothing wrong was seen, but that storage or a replica took too long after the faults.
	TimedOut bool `json:"timeout,omitempty"`
}

// Difference locates the first byte in which a page differs from the page that was written.
type Difference struct {
	Offset int    `json:"offset"` // in bytes from the start of the page
	Field  string `json:"field"`  // the header field or tuple that contains the byte
	Want   string `json:"want"`   // the field's bytes in hexadecimal
	Got    string `json:"got"`
}

func (v Verdict) malformed() Verdict {
	v.Evidence.Malformed = true
	return v
}

func (v Verdict) atEvent(event int64) Verdict {
	v.Evidence.Event = event
	return v
}

func (v Verdict) atLSN(lsn page.LSN) Verdict {
	v.Evidence.LSN = &lsn
	return v
}

func (v Verdict) onKey(key int64) Verdict {
	v.Evidence.Key = &key
	return v
}

func (v Verdict) onPage(id page.ID, lsn page.LSN) Verdict {
	v.Evidence.Page = &id
	return v.atLSN(lsn)
}

// Green reports whether the check passed. Undecided is never green.
func (v Verdict) Green() bool { return v.Result == Holds }

// String is one line, then one indented line for each detail.
func (v Verdict) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s", v.Check, v.Result)
	if v.What != "" {
		b.WriteString(": " + v.What)
	}
	for _, d := range v.Details {
		b.WriteString("\n  " + d)
	}
	return b.String()
}

// Worst returns the verdict that a summary line shows: the first Broken one,
// else the first Undecided one, else one that holds. Of nothing, nothing is
// known: it is Undecided.
func Worst(vs []Verdict) Verdict {
	worst := Verdict{Check: "none", What: "no check ran"}
	for i, v := range vs {
		if i == 0 || v.Result == Broken && worst.Result != Broken ||
			v.Result == Undecided && worst.Result == Holds {
			worst = v
		}
	}
	return worst
}

func holds(check string) Verdict { return Verdict{Check: check, Result: Holds} }

func broken(check string, ops []int64, format string, args ...any) Verdict {
	return Verdict{Check: check, Result: Broken, Ops: ops, What: fmt.Sprintf(format, args...)}
}

func undecided(check string, ops []int64, format string, args ...any) Verdict {
	return Verdict{Check: check, Result: Undecided, Ops: ops, What: fmt.Sprintf(format, args...)}
}
