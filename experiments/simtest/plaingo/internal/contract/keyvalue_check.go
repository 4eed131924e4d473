package contract

import (
	"fmt"
	"slices"

	"tornpage/checkers"
)

// Check implements Contract.
func (KeyValue) Check(run *Run) []checkers.Verdict {
	return run.checkKeyValue(*run.Env.Recorder.History.Keyed())
}

// checkKeyValue checks a history, allowing the losses that Run.Durability allows.
func (run *Run) checkKeyValue(h checkers.History) []checkers.Verdict {
	passed := holds("linear")
	switch run.Durability {
	case Full:
		return checkPatiently(&h)
	case Prefix: // h.Boots lacks the restarts after SIGTERM, which can lose writes too
		h.Boots = nil
		for i, event := range slices.Compact(slices.Clone(run.Restarts)) {
			h.Boots = append(h.Boots, checkers.Boot{Host: "server", Boot: uint64(i + 1), OpenedAt: event})
		}
		passed = checkers.Prefix(&h)
		if !passed.Green() {
			return []checkers.Verdict{passed}
		}
	}

	// Prefix needs this too: it ignores a failed compare-and-set, and lets a lost delete take effect at any time.
	for epoch := range len(run.Restarts) + 1 {
		if v := checkers.Worst(checkPatiently(run.keyValueHistoryOf(h.Ops, epoch))); !v.Green() {
			return []checkers.Verdict{v}
		}
	}
	return []checkers.Verdict{passed}
}

// patientSteps bounds a second attempt at a history. It takes seconds, but an undecided check fails a correct server.
const patientSteps = 10_000_000

func checkPatiently(h *checkers.History) []checkers.Verdict {
	var checker checkers.Checker
	verdicts := checker.Check(h)
	if checkers.Worst(verdicts).Result != checkers.Undecided {
		return verdicts
	}
	checker.Options.Steps = patientSteps
	return checker.Check(h)
}

// keyValueHistoryOf is Run.historyOf for key-value operations without durability.
func (run *Run) keyValueHistoryOf(ops []checkers.Op, epoch int) *checkers.History {
	h, redundant := &checkers.History{}, run.redundantWrites(ops, epoch)
	read := run.valuesRead(ops, epoch)
	for i, o := range ops {
		first, last := run.epochs(o.Call, o.Return)
		failedSwap := o.Kind == checkers.CAS && o.Outcome == checkers.Committed && !o.OK
		switch {
		case first > epoch, redundant[i]:
			continue
		case first == epoch && last == epoch, o.Outcome == checkers.Aborted:
		case !o.Writes() || failedSwap:
			continue
		default:
			survived := o.Outcome == checkers.Committed && first < epoch &&
				slices.ContainsFunc(o.Values, func(value uint64) bool { return read[value] })
			if survived { // recovery may reorder the writes, but they do not take effect after it
				o.Return = max(o.Return, run.Restarts[epoch-1])
			} else {
				o.Outcome, o.Return = checkers.Unknown, checkers.Open
			}

			o.Client = -1 - i
			if o.Kind == checkers.CAS { // the value that it expected may be lost
				o.Kind, o.OK, o.Old = checkers.Put, false, 0
			}
		}
		h.Ops = append(h.Ops, o)
	}
	return h
}

// valuesRead returns the values that the operations within an epoch have certainly found.
func (run *Run) valuesRead(ops []checkers.Op, epoch int) map[uint64]bool {
	read := map[uint64]bool{}
	for _, o := range ops {
		if !run.committedIn(o, epoch) {
			continue
		}
		for _, value := range o.Results {
			read[value] = true
		}
		if o.Kind == checkers.CAS && o.OK {
			read[o.Old] = true
		}
	}

	delete(read, 0)
	return read
}

func (run *Run) committedIn(o checkers.Op, epoch int) bool {
	first, last := run.epochs(o.Call, o.Return)
	return o.Outcome == checkers.Committed && first == epoch && last == epoch
}

// applied reports whether an operation has certainly written its values.
func applied(o checkers.Op) bool {
	return o.Writes() && o.Outcome == checkers.Committed && (o.Kind != checkers.CAS || o.OK)
}

// ambiguousKeys returns the keys on which an answer may depend on a write of an earlier epoch without
// naming its value: a compare-and-set or a read of a missing key, before the epoch has overwritten the key.
func (run *Run) ambiguousKeys(ops []checkers.Op, epoch int) map[int64]bool {
	overwrittenAt := map[int64]int64{}
	for _, o := range ops {
		if !applied(o) || !run.committedIn(o, epoch) {
			continue
		}
		for _, key := range o.Keys {
			if at, known := overwrittenAt[key]; !known || o.Return < at {
				overwrittenAt[key] = o.Return
			}
		}
	}

	ambiguous := map[int64]bool{}
	for _, o := range ops {
		if first, last := run.epochs(o.Call, o.Return); first != epoch || last != epoch {
			continue
		}
		for i, key := range o.Keys {
			at, overwritten := overwrittenAt[key]
			missing := i < len(o.Results) && o.Results[i] == 0
			if (missing || o.Kind == checkers.CAS) && (!overwritten || o.Call <= at) {
				ambiguous[key] = true
			}
		}
	}
	return ambiguous
}

// redundantWrites marks the writes of earlier epochs that cannot explain anything in this one. Each
// write that may have been lost doubles the checker's work, and a long run would end undecided.
//
// Those writes only decide how the epoch begins. If it never meets their values, one write
// of some keys can stand for all writes of the same keys, and likewise one delete. The checker
// lets that write take effect at any time, where it could excuse a wrong answer, so only ambiguous keys keep it.
func (run *Run) redundantWrites(ops []checkers.Op, epoch int) []bool {
	met := map[uint64]bool{}
	for _, o := range ops {
		if first, last := run.epochs(o.Call, o.Return); first <= epoch && epoch <= last {
			for _, value := range append([]uint64{o.Old}, o.Results...) {
				met[value] = value != 0
			}
		}
	}

	ambiguous := run.ambiguousKeys(ops, epoch)
	redundant, kept := make([]bool, len(ops)), map[string]bool{}
	for i, o := range ops {
		_, last := run.epochs(o.Call, o.Return)
		if applied(o) && last < epoch && !slices.ContainsFunc(o.Values, func(value uint64) bool { return met[value] }) {
			effect := fmt.Sprint(slices.Sorted(slices.Values(o.Keys)), o.Values[0] == 0)
			redundant[i] = kept[effect] || !slices.ContainsFunc(o.Keys, func(key int64) bool { return ambiguous[key] })
			kept[effect] = true
		}
	}
	return redundant
}
