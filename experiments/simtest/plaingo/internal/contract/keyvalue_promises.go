package contract

import (
	"slices"

	"tornpage/checkers"
)

// withoutMisses removes from the history of a cache all that an eviction can explain.
func withoutMisses(ops []checkers.Op) []checkers.Op {
	ops = withoutAnswers(ops, func(o checkers.Op, i int) bool {
		return o.Kind == checkers.CAS && o.Old != 0 || o.Reads() && o.Results[i] == 0
	})
	for i, o := range ops {
		if o.Kind == checkers.CAS && o.Old == 0 && !isRefused(o) {
			ops[i] = blindWrite(o, o.Client)
		}
	}
	return ops
}

// checkWithUnsyncedWrites checks a history in which a restart may lose unacknowledged writes that clients have seen.
// It checks the history up to the end of each epoch, without the earlier answers that may rest on such a write.
func (run *Run) checkWithUnsyncedWrites(h checkers.History) (verdicts []checkers.Verdict) {
	all := h.Ops
	for epoch := range len(run.Restarts) + 1 {
		ops := run.upToEndOf(epoch, all)
		survivors := run.valuesRead(ops, epoch)
		h.Ops = withoutAnswers(ops, func(o checkers.Op, i int) bool {
			return !run.committedIn(o, epoch) && run.mayShowLostWrite(o, i, ops, survivors)
		})

		latest := slices.DeleteFunc(checkPatiently(&h), lacksFinalRead)
		if checkers.Worst(latest).Result == checkers.Broken {
			return latest
		}
		if epoch == 0 || checkers.Worst(verdicts).Green() { // an undecided epoch stays, unless a later one is broken
			verdicts = latest
		}
	}
	return verdicts
}

// upToEndOf returns the operations as the clients knew them at the end of an epoch.
func (run *Run) upToEndOf(epoch int, ops []checkers.Op) (known []checkers.Op) {
	for _, o := range ops {
		first, last := run.epochs(o.Call, o.Return)
		if last > epoch && o.Outcome == checkers.Committed {
			o.Outcome, o.Return, o.Results, o.OK, o.Boot = checkers.Pending, checkers.Open, nil, false, 0
		}
		if first <= epoch {
			known = append(known, o)
		}
	}
	return known
}

// mayShowLostWrite reports whether the answer for a reader's key i may come from a write that was still unacknowledged at the next restart.
//
// An answer must stay if its write was not lost, because it proves that later writes are newer. Otherwise
// the unacknowledged write could be ordered after an acknowledged one, and so hide the loss of that.
func (run *Run) mayShowLostWrite(reader checkers.Op, i int, ops []checkers.Op, survivors map[uint64]bool) (mayShow bool) {
	epoch, _ := run.epochs(reader.Call, reader.Return)
	foundNothing := reader.Reads() && reader.Results[i] == 0
	for _, w := range ops {
		k := slices.Index(w.Keys, reader.Keys[i])
		if k < 0 || !w.Writes() || w.Outcome == checkers.Aborted {
			continue
		}

		_, last := run.epochs(w.Call, w.Return)
		isAnswered := w.Outcome == checkers.Committed && last <= epoch
		switch {
		case foundNothing && isAnswered && applied(w) && w.Call > reader.Return:
			return false // any delete was overwritten before the restart
		case isAnswered || w.Call > reader.Return:
		case isRefused(reader):
			mayShow = true
		case w.Values[k] == reader.Results[i]:
			// A client may have repeated a write that was acknowledged after the restart.
			mayShow = !survivors[w.Values[k]] || w.Outcome == checkers.Committed
		}
	}
	return mayShow
}

// withoutAnswers removes the keys that are excused from the reads and the refused compare-and-sets of a history.
func withoutAnswers(ops []checkers.Op, isExcused func(o checkers.Op, keyIndex int) bool) (kept []checkers.Op) {
	for _, o := range ops {
		rest := o
		if o.Reads() && o.Outcome == checkers.Committed {
			rest.Keys, rest.Results = nil, nil
			for i, key := range o.Keys {
				if !isExcused(o, i) {
					rest.Keys, rest.Results = append(rest.Keys, key), append(rest.Results, o.Results[i])
				}
			}
		}
		if len(rest.Keys) > 0 && !(isRefused(o) && isExcused(o, 0)) {
			kept = append(kept, rest)
		}
	}
	return kept
}

func isRefused(o checkers.Op) bool {
	return o.Kind == checkers.CAS && o.Outcome == checkers.Committed && !o.OK
}

// lacksFinalRead reports whether a verdict says only that a key was not read after the last restart, as happens once reads are removed.
func lacksFinalRead(v checkers.Verdict) bool {
	return v.Check == "durable" && v.Result == checkers.Undecided
}
