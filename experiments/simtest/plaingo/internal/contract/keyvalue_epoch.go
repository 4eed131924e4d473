package contract

import (
	"fmt"
	"maps"
	"slices"

	"tornpage/checkers"
)

// keyValueHistoryOf is Run.historyOf for key-value operations without durability.
//
// An acknowledged write of an earlier epoch must not get an unknown outcome: it could then take
// effect at any time, and excuse a wrong answer. If the epoch reads it, it has survived, and keeps
// its place. Otherwise its call moves to the start of the run, where an added operation deletes its
// keys. The write is lost if the checker orders it before that operation.
func (run *Run) keyValueHistoryOf(ops []checkers.Op, epoch int) *checkers.History {
	h, redundant := &checkers.History{}, run.redundantWrites(ops, epoch)
	read := run.valuesRead(ops, epoch)

	var doubtfulKeys []int64
	for i, o := range ops {
		first, last := run.epochs(o.Call, o.Return)
		switch {
		case first > epoch, redundant[i]:
			continue
		case first == epoch && last == epoch, o.Outcome == checkers.Aborted:
		case !o.Writes() || isRefused(o):
			continue
		case run.appliedBefore(o, epoch):
			o = blindWrite(o, -1-i)
			if slices.ContainsFunc(o.Values, func(value uint64) bool { return read[value] }) {
				break
			}

			o.Call = 0
			if o.Values[0] != 0 { // a delete that is ordered first is as good as lost
				doubtfulKeys = append(doubtfulKeys, o.Keys...)
			}
		default:
			o = blindWrite(o, -1-i)
			o.Outcome, o.Return = checkers.Unknown, checkers.Open
		}
		h.Ops = append(h.Ops, o)
	}

	h.Ops = append(h.Ops, initialDeletes(ops, doubtfulKeys)...)
	return h
}

// blindWrite moves a write to a client of its own. A compare-and-set becomes a put, because the value that it expected may be lost.
func blindWrite(o checkers.Op, client int) checkers.Op {
	o.Client = client
	if o.Kind == checkers.CAS {
		o.Kind, o.OK, o.Old = checkers.Put, false, 0
	}
	return o
}

// initialDeletes returns operations that delete the given keys at the start of the run.
// If ops has batches, each deletes a whole group of keys, so that no batch is lost in part.
func initialDeletes(ops []checkers.Op, keys []int64) (deletes []checkers.Op) {
	var lastID, width int64 = 0, 1
	for _, o := range ops {
		lastID = max(lastID, o.ID)
		if o.Kind == checkers.MultiPut {
			width = batchKeys
		}
	}

	groups := map[int64]bool{}
	for _, key := range keys {
		groups[key/width] = true
	}

	for i, group := range slices.Sorted(maps.Keys(groups)) {
		o := checkers.Op{ID: lastID + 1 + int64(i), Client: -1 - len(ops) - i, Kind: checkers.MultiPut}
		o.Outcome, o.Call, o.Return = checkers.Committed, 0, 1
		for offset := range width {
			o.Keys, o.Values = append(o.Keys, group*width+offset), append(o.Values, 0)
		}
		deletes = append(deletes, o)
	}
	return deletes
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

// appliedBefore reports whether an operation was called before an epoch, and has certainly written its values.
func (run *Run) appliedBefore(o checkers.Op, epoch int) bool {
	first, _ := run.epochs(o.Call, o.Return)
	return applied(o) && first < epoch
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
// Those writes only decide how the epoch begins. If it never meets their values, the last write
// of some keys can stand for all writes of the same keys, and likewise the last delete. Only ambiguous keys need it.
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
	redundant, latest := make([]bool, len(ops)), map[string]int{}
	for i, o := range ops {
		_, last := run.epochs(o.Call, o.Return)
		if !applied(o) || last >= epoch || slices.ContainsFunc(o.Values, func(value uint64) bool { return met[value] }) {
			continue
		}

		redundant[i] = true
		effect := fmt.Sprint(slices.Sorted(slices.Values(o.Keys)), o.Values[0] == 0)
		if other, found := latest[effect]; !found || ops[other].Return < o.Return {
			latest[effect] = i
		}
	}

	for _, i := range slices.Sorted(maps.Values(latest)) {
		redundant[i] = !slices.ContainsFunc(ops[i].Keys, func(key int64) bool { return ambiguous[key] })
	}
	return redundant
}
