package ledger

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

const noteKind = "ledger"

// entry is a real process's record of a transfer or an audit. The outcome is that
// of operation Op in the same process's history.
type entry struct {
	Op       int64
	Transfer int64              `json:",omitempty"`
	Postings []checkers.Posting `json:",omitempty"`
	Audit    *checkers.Audit    `json:",omitempty"`
}

func (b *recorder) note(e entry) {
	b.rec.Note(noteKind, func() string {
		text, _ := json.Marshal(e) // numbers always marshal
		return string(text)
	})
}

// Merge checks the transfers and audits of all processes as one ledger.
func (l *driver) Merge(logs []scenario.ProcessLog) ([]checkers.Verdict, error) {
	for _, log := range logs {
		if err := l.merge(log); err != nil {
			return nil, fmt.Errorf("ledger of %s: %w", log.Host, err)
		}
	}
	slices.SortFunc(l.ledger.Transfers, func(a, b checkers.Transfer) int { return cmp.Compare(a.Call, b.Call) })
	slices.SortStableFunc(l.ledger.Audits, func(a, b checkers.Audit) int { return cmp.Compare(a.Call, b.Call) })
	slices.Sort(l.ledger.Boots)
	for i := range l.ledger.Audits {
		l.ledger.Audits[i].ID = int64(i + 1)
	}
	l.ledger.VisibleOnWake = l.Env.LikePostgres
	return []checkers.Verdict{l.ledger.CheckAcross(l.rec.Rollbacks), session.MergeIntegrity(logs)}, nil
}

func (b *recorder) merge(log scenario.ProcessLog) error {
	entries := map[int64]entry{}
	for _, text := range log.Notes[noteKind] {
		var e entry
		if err := json.Unmarshal([]byte(text), &e); err != nil {
			return fmt.Errorf("%.60q: %w", text, err)
		}
		entries[e.Op] = e
	}
	for _, op := range log.History.Ops {
		switch e := entries[op.ID]; {
		case e.Transfer != 0:
			t := checkers.Transfer{ID: e.Transfer, Postings: e.Postings, Outcome: op.Outcome, Token: op.Token, Call: op.Call, Return: checkers.Open}
			if op.Outcome == checkers.Committed || op.Outcome == checkers.Aborted {
				t.Return = op.Return
			}
			b.ledger.Transfers = append(b.ledger.Transfers, t)
		case e.Audit != nil && op.Outcome == checkers.Committed:
			e.Audit.Return = op.Return
			b.ledger.Audits = append(b.ledger.Audits, *e.Audit)
		}
	}
	for _, boot := range log.History.Boots {
		if !boot.Follower {
			b.ledger.Boots = append(b.ledger.Boots, boot.OpenedAt)
		}
	}
	return nil
}
