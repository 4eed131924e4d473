package isolation

import (
	"slices"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
)

// checkTimelines checks the transactions as they were just before each failover that lost commits, and at the end.
func (l *driver) checkTimelines() checkers.Verdict {
	history, rollbacks := &l.Env.Recorder.History, l.Env.Recorder.Rollbacks
	if len(rollbacks) == 0 {
		return check(&l.hist, history.Boots)
	}

	commits := newCommitLog(l.hist.Txns, history.Ops)
	var verdict checkers.Verdict
	for n := range len(rollbacks) + 1 {
		h := commits.timeline(l.hist.Txns, rollbacks, n)
		hasCommit := slices.ContainsFunc(h.Txns, func(t isolation.Txn) bool { return t.Outcome == checkers.Committed })
		if !hasCommit && n < len(rollbacks) { // the failover came before the first transaction
			continue
		}
		if verdict = check(h, history.Boots); !verdict.Green() {
			break
		}
	}
	return verdict
}

// commitLog has the commit of each transaction that wrote and did not abort.
type commitLog struct {
	byID    map[int64]*checkers.Access
	byValue map[uint64]*checkers.Access // values are unique
}

func isRead(op isolation.Op) bool { return op.Kind == isolation.Read || op.Kind == isolation.ReadList }

// valuesOf returns what an operation has read or written.
func valuesOf(op isolation.Op) []uint64 { return append(slices.Clip(op.List), op.Value) }

func newCommitLog(txns []isolation.Txn, ops []checkers.Op) commitLog {
	log := commitLog{map[int64]*checkers.Access{}, map[uint64]*checkers.Access{}}
	for _, t := range txns {
		commit := &checkers.Access{Token: checkers.UnknownToken, Call: t.Call, Return: t.Return, Writes: true}
		for _, op := range t.Ops {
			if !isRead(op) && t.Outcome != checkers.Aborted {
				log.byID[t.ID], log.byValue[op.Value] = commit, commit
			}
		}
	}
	for _, op := range ops {
		if commit := log.byID[op.ID]; commit != nil && op.Token != 0 {
			commit.Token = op.Token
		}
	}

	// A commit was visible once another transaction had read it. That dates those that were never acknowledged.
	for _, t := range txns {
		for _, op := range t.Ops {
			for _, value := range valuesOf(op) {
				if commit := log.byValue[value]; commit != nil {
					commit.Return = min(commit.Return, t.Return)
				}
			}
		}
	}
	return log
}

// timeline returns the transactions just before rollback n, or at the end if n is their number.
// Of a read that saw a commit which was lost afterwards, it keeps what precedes that commit. An earlier timeline has all of it.
func (log commitLog) timeline(txns []isolation.Txn, rollbacks checkers.Rollbacks, n int) *isolation.History {
	var kept isolation.History
	var lastID int64
	for _, t := range txns {
		lastID = max(lastID, t.ID)
	}

	// The start of a list proves that its elements had committed, and in which order. It may have been the
	// whole list only long before, so it becomes a transaction of its own, which may have begun at any time.
	dropReads := func(t *isolation.Txn, isAbsent func(*checkers.Access) bool) {
		var prefixes []isolation.Op
		t.Ops, prefixes = log.withoutReads(t.Ops, log.byID[t.ID], isAbsent)
		for _, read := range prefixes {
			lastID++
			kept.Txns = append(kept.Txns, isolation.Txn{ID: lastID, Session: -int(lastID), Level: isolation.ReadCommitted,
				Outcome: checkers.Committed, Ops: []isolation.Op{read}, Return: min(t.Return, checkers.Open-1)}) // check would end an open one at the first boot
		}
	}

	for _, t := range txns {
		commit, fate := log.byID[t.ID], checkers.Survived
		if commit != nil {
			fate = rollbacks[:n].Fate(*commit)
		}

		switch rollbacks.FateBefore(n, checkers.Access{Call: t.Call, Return: t.Return}) {
		case checkers.Lost: // it began later
			continue
		case checkers.InDoubt: // it may have read what began later
			dropReads(&t, func(c *checkers.Access) bool { return c.Call > rollbacks[n].Event })
		}

		// A commit that survives follows all that it has read in the WAL, so its reads need no excuse.
		if commit == nil || t.Outcome != checkers.Committed || fate != checkers.Survived {
			later := slices.DeleteFunc(slices.Clone(rollbacks[:n]), func(r checkers.Rollback) bool { return r.Event < t.Call })
			dropReads(&t, func(c *checkers.Access) bool { return later.Fate(*c) != checkers.Survived })
		}

		switch fate {
		case checkers.Lost:
			t.Outcome = checkers.Aborted
		case checkers.InDoubt: // a session does not continue after an unknown outcome
			t.Outcome, t.Session = checkers.Unknown, -int(t.ID)
		}
		kept.Txns = append(kept.Txns, t)
	}
	return &kept
}

// withoutReads returns a transaction's operations without the reads that saw an absent commit. Of those
// that read a list, it returns the part before the first element that is absent or the transaction's own.
func (log commitLog) withoutReads(ops []isolation.Op, own *checkers.Access, isAbsent func(*checkers.Access) bool) (kept, prefixes []isolation.Op) {
	showsAbsent := func(value uint64) bool { return log.byValue[value] != nil && isAbsent(log.byValue[value]) }
	endsPrefix := func(value uint64) bool { return showsAbsent(value) || log.byValue[value] == own }

	same := false // the last kept operation is of the current statement
	for _, op := range ops {
		same = same && op.Same
		if !isRead(op) || !slices.ContainsFunc(valuesOf(op), showsAbsent) {
			op.Same, same = same, true
			kept = append(kept, op)
		} else if end := slices.IndexFunc(op.List, endsPrefix); end > 0 {
			prefixes = append(prefixes, isolation.Op{Kind: isolation.ReadList, Key: op.Key, List: op.List[:end]})
		}
	}
	return kept, prefixes
}
