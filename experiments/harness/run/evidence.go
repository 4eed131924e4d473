package run

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/internal/format"
	"tornpage/sim/simdisk"
)

// Evidence is what a system knows about its run beyond the history and the trace. Failure reports use it.
type Evidence interface {
	// ServerOf returns the server whose message ended an operation. If there was none,
	// it returns the last server that the client sent to, or "", and answered is false.
	ServerOf(*checkers.Op) (server string, answered bool)
	// Describe returns the call and the result of an operation that only the system understands.
	Describe(*checkers.Op) (call, result string, ok bool)
	// ErrorOf returns the error that a client got for an operation, or "".
	ErrorOf(*checkers.Op) string
	// LastError returns the latest error of a client. Worker 0 is the audit.
	LastError(worker int) ClientError
	// Withdrawn returns the failed operations that the history leaves out, because they cannot have had an effect.
	Withdrawn() []checkers.Op
	// Notes returns what the servers marked and logged up to an event, the most telling first.
	// reached is Result.Marks.
	Notes(reached map[string]uint64, until int64) (marks, logs []Note)
	// Shutdowns returns the signals that servers got and their exits after those, in order. The trace has neither.
	Shutdowns() []Note
	// FileName returns the name by which a server knows a file of its disk.
	FileName(stored string) string
	// ListsFiles says that the reader knows those names, so that reports list the files that a crash damaged.
	ListsFiles() bool
	// Picture returns an HTML view of a failed check, or "".
	Picture(check string) string
	// Interpret may reorder the sorted verdicts, and add to their evidence. complete is false if a panic has ended the run.
	Interpret(verdicts []checkers.Verdict, complete bool) []checkers.Verdict
	// LineWidth is the length in bytes beyond which Explain truncates a line.
	LineWidth() int
}

// NoEvidence is the Evidence of a system that adds nothing to its history.
type NoEvidence struct{}

func (NoEvidence) ServerOf(o *checkers.Op) (string, bool) {
	return o.Host, o.Outcome == checkers.Committed
}
func (NoEvidence) Describe(*checkers.Op) (string, string, bool)              { return "", "", false }
func (NoEvidence) ErrorOf(*checkers.Op) string                               { return "" }
func (NoEvidence) LastError(int) ClientError                                 { return ClientError{} }
func (NoEvidence) Notes(map[string]uint64, int64) (marks, logs []Note)       { return nil, nil }
func (NoEvidence) Withdrawn() []checkers.Op                                  { return nil }
func (NoEvidence) Shutdowns() []Note                                         { return nil }
func (NoEvidence) FileName(stored string) string                             { return stored }
func (NoEvidence) ListsFiles() bool                                          { return false }
func (NoEvidence) Picture(string) string                                     { return "" }
func (NoEvidence) Interpret(v []checkers.Verdict, _ bool) []checkers.Verdict { return v }
func (NoEvidence) LineWidth() int                                            { return LineWidth }

// ClientError is an error that a client got.
type ClientError struct {
	Text    string
	Count   int  // how often it got this error; 0: it got none
	NotSent bool // the request never left the client
}

// Note is a mark that a server reached, a line that it logged,
// or a disk call that a fault made fail. An engine that ignores that error leaves no other sign of it.
type Note struct {
	Event   int64
	At      time.Duration
	Process string
	Mark    string // "" for a log line
	Count   uint64 // how often the process had reached the mark, this time included
	Log     string
	// FailedSync is the name of the disk; Process is then empty.
	FailedSync string
	// Disk is the name of a disk on which a call of any kind has failed, and Fault is the reason.
	Disk  string
	Fault simdisk.Fault
}

// OpsOf returns the operations that a verdict names, in its order. A write that was
// never acknowledged counts only because somebody read it, so its first reader follows it.
func (m *Traced) OpsOf(v checkers.Verdict) (ops []*checkers.Op) {
	add := func(o *checkers.Op) {
		if o != nil && !slices.Contains(ops, o) {
			ops = append(ops, o)
		}
	}
	for _, id := range v.Ops {
		if i := slices.IndexFunc(m.History.Ops, func(o checkers.Op) bool { return o.ID == id }); i >= 0 {
			o := &m.History.Ops[i]
			if add(o); o.Writes() && (o.Outcome == checkers.Unknown || o.Outcome == checkers.Pending) {
				add(firstReader(m.History, o))
			}
		}
	}
	return ops
}

// ShownAt returns the event at which a run's violation showed, or else its last one.
func ShownAt(failed *Traced) uint64 {
	v := failed.Worst()
	event := v.Evidence.Event
	for _, op := range failed.OpsOf(v) {
		event = max(event, op.Return)
	}
	return cmp.Or(uint64(event), failed.Events)
}

// firstReader returns the read that first returned a value of the write, or nil.
func firstReader(h *checkers.History, write *checkers.Op) (first *checkers.Op) {
	for i := range h.Ops {
		o := &h.Ops[i]
		if !o.Reads() || o.Outcome != checkers.Committed || first != nil && first.Return <= o.Return {
			continue
		}
		for n, value := range o.Results {
			if k := slices.Index(write.Keys, o.Keys[n]); k >= 0 && k < len(write.Values) && value != 0 && value == write.Values[k] {
				first = o
			}
		}
	}
	return first
}

// withContext adds to a failed verdict what only the whole run knows: the error that
// a client without progress got, and what the servers were waiting for.
func (m *Traced) withContext(v checkers.Verdict) checkers.Verdict {
	if v.Green() {
		return v
	}

	v.Details = slices.Clip(v.Details)
	if e := m.Evidence.LastError(v.Evidence.Worker); v.Check == "progress" && v.Result == checkers.Broken && e.Count > 0 {
		v.Details = append(v.Details, fmt.Sprintf("the client got this error %s: %s", format.Plural(e.Count, "time"), e.Text))
	}
	if text := m.Stall.String(); v.Check == "progress" && text != "" {
		lead := "the database stalls: "
		if m.Stall.Endless != "" && m.Stall.Unmet == "" { // the endless fault may be the only cause
			lead = "it may also matter that "
		}
		v.Details = append([]string{lead + text}, v.Details...)
	}
	return v
}
