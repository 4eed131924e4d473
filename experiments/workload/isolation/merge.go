package isolation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/session"
)

const noteKind = "txn"

// note records a real process's transaction before its commit is sent. The
// operation with the same ID has its outcome.
func (l *driver) note(t *isolation.Txn) { l.Env.Recorder.Note(noteKind, t.String) }

// Merge checks the transactions of all processes as one history.
func (l *driver) Merge(logs []scenario.ProcessLog) ([]checkers.Verdict, error) {
	h, boots, err := mergeTransactions(logs)
	if err != nil {
		return nil, err
	}
	return []checkers.Verdict{check(h, boots), session.MergeIntegrity(logs)}, nil
}

func mergeTransactions(logs []scenario.ProcessLog) (h *isolation.History, boots []checkers.Boot, err error) {
	h = &isolation.History{}
	sessions := 0
	for _, log := range logs {
		noted, err := isolation.Parse((&isolation.History{}).String() + strings.Join(log.Notes[noteKind], "\n"))
		if err != nil {
			return nil, nil, fmt.Errorf("transactions of %s: %w", log.Host, err)
		}
		boots = append(boots, log.History.Boots...)
		numbers := map[int]int{}
		for _, t := range noted.Txns {
			i := slices.IndexFunc(log.History.Ops, func(o checkers.Op) bool { return o.ID == t.ID })
			if i < 0 {
				continue
			}
			if op := &log.History.Ops[i]; op.Outcome == checkers.Committed || op.Outcome == checkers.Aborted {
				t.Outcome, t.Return = op.Outcome, op.Return
			}
			if numbers[t.Session] == 0 {
				sessions++
				numbers[t.Session] = sessions
			}
			t.Session = numbers[t.Session]
			h.Txns = append(h.Txns, t)
		}
	}
	slices.SortFunc(h.Txns, func(a, b isolation.Txn) int { return cmp.Compare(a.Call, b.Call) })
	for i := range h.Txns {
		h.Txns[i].ID = int64(i + 1)
	}
	slices.SortFunc(boots, func(a, b checkers.Boot) int { return cmp.Compare(a.OpenedAt, b.OpenedAt) })
	return h, boots, nil
}
