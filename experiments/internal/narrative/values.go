package narrative

import (
	"slices"

	"tornpage/checkers"
)

// valueIndex says who wrote and who read each value of a key.
type valueIndex struct {
	writers   map[checkers.KeyValue][]*checkers.Op
	read      map[checkers.KeyValue]bool
	initial   map[int64]uint64
	lastReads map[int64]auditRead // by key
}

// auditRead is what the final audit read from one key.
type auditRead struct {
	call  int64
	value uint64
}

func indexValues(h *checkers.History) valueIndex {
	x := valueIndex{map[checkers.KeyValue][]*checkers.Op{}, map[checkers.KeyValue]bool{}, map[int64]uint64{}, map[int64]auditRead{}}
	for _, kv := range h.Initial {
		x.initial[kv.Key] = kv.Value
	}

	for i := range h.Ops {
		op := &h.Ops[i]
		for n, key := range op.Keys {
			if op.Writes() && n < len(op.Values) {
				kv := checkers.KeyValue{Key: key, Value: op.Values[n]}
				x.writers[kv] = append(x.writers[kv], op)
			}
			if op.Outcome != checkers.Committed || op.Kind == checkers.Other {
				continue
			}

			if op.Kind == checkers.CAS && op.OK {
				x.read[checkers.KeyValue{Key: key, Value: op.Old}] = true
			} else if n < len(op.Results) {
				x.read[checkers.KeyValue{Key: key, Value: op.Results[n]}] = true
			}
			if op.Worker == 0 && op.Reads() && op.Kind != checkers.View && n < len(op.Results) {
				x.lastReads[key] = auditRead{op.Call, op.Results[n]}
			}
		}
	}
	return x
}

// trace reports whether anybody read a value that only this write wrote, and
// whether the final audit read an older value, which the write would have replaced.
func (x valueIndex) trace(write *checkers.Op) (seen, missing bool) {
	if !write.Writes() {
		return false, false
	}

	for n, key := range write.Keys[:min(len(write.Keys), len(write.Values))] {
		own := checkers.KeyValue{Key: key, Value: write.Values[n]}
		seen = seen || x.read[own] && len(x.writers[own]) == 1 && own.Value != x.initial[key]

		last, audited := x.lastReads[key]
		mayFollow := func(w *checkers.Op) bool { return w.Outcome != checkers.Committed || w.Return >= write.Call }
		isOlder := !slices.ContainsFunc(x.writers[checkers.KeyValue{Key: key, Value: last.value}], mayFollow)
		missing = missing || audited && last.call > write.Return && isOlder
	}
	return seen, missing
}
