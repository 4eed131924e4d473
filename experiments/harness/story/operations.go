package story

import (
	"fmt"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/run"
)

// Operations has the times of the clients' operations, by how they ended.
type Operations struct {
	Reads   Intervals `json:"reads,omitempty"`   // answered, and known to have changed nothing
	Commits Intervals `json:"commits,omitempty"` // all others that were answered with success
	Aborted Intervals `json:"aborted,omitempty"`
	Unknown Intervals `json:"unknown,omitempty"` // including those that never returned
}

// Interval is the time from an operation's call to its return.
type Interval struct{ From, To time.Duration }

// Intervals are one string in JSON, so that they take one line of a bundle.
type Intervals []Interval

// MarshalText writes "FROM-TO" in nanoseconds for each interval, separated by spaces.
func (all Intervals) MarshalText() (text []byte, err error) {
	for _, in := range all {
		text = fmt.Appendf(text, "%d-%d ", in.From, in.To)
	}
	return text, nil
}

// UnmarshalText is the inverse of MarshalText.
func (all *Intervals) UnmarshalText(text []byte) error {
	*all = nil
	for word := range strings.FieldsSeq(string(text)) {
		var in Interval
		if _, err := fmt.Sscanf(word, "%d-%d", &in.From, &in.To); err != nil {
			return fmt.Errorf("interval %q: %w", word, err)
		}
		*all = append(*all, in)
	}
	return nil
}

func operationsOf(m *run.Traced) (all Operations) {
	for i := range m.History.Ops {
		o := &m.History.Ops[i]
		in := Interval{o.Start, o.End}
		switch {
		case o.Worker == 0: // the audit is not part of the workload
		case o.Outcome == checkers.Pending:
			all.Unknown = append(all.Unknown, Interval{o.Start, m.Virtual})
		case o.Outcome == checkers.Unknown:
			all.Unknown = append(all.Unknown, in)
		case o.Outcome == checkers.Aborted:
			all.Aborted = append(all.Aborted, in)
		case !m.Record().IsCommit(o):
			all.Reads = append(all.Reads, in)
		default:
			all.Commits = append(all.Commits, in)
		}
	}
	return all
}
