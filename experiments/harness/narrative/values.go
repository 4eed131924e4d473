package narrative

import (
	"cmp"
	"slices"

	"tornpage/checkers"
)

// valueIndex says who wrote and who read each value of a key.
type valueIndex struct {
	writers   map[checkers.KeyValue][]*checkers.Op
	readers   map[checkers.KeyValue]*checkers.Op // the first
	initial   map[int64]uint64
	lastReads map[int64]auditRead // by key
}

// auditRead is what the final audit read from one key.
type auditRead struct {
	call  int64
	value uint64
}

// indexValues indexes a history whose final power cut followed the given event.
func indexValues(h *checkers.History, finalEvent int64) valueIndex {
	x := valueIndex{map[checkers.KeyValue][]*checkers.Op{}, map[checkers.KeyValue]*checkers.Op{}, map[int64]uint64{}, map[int64]auditRead{}}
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
				x.addReader(key, op.Old, op)
			} else if n < len(op.Results) {
				x.addReader(key, op.Results[n], op)
			}
			if op.Call > finalEvent && op.Reads() && op.Kind != checkers.View && n < len(op.Results) {
				x.lastReads[key] = auditRead{op.Call, op.Results[n]}
			}
		}
	}
	return x
}

func (x valueIndex) addReader(key int64, value uint64, op *checkers.Op) {
	kv := checkers.KeyValue{Key: key, Value: value}
	x.readers[kv] = cmp.Or(x.readers[kv], op)
}

// trace returns an operation that read a value which only this write wrote, or nil. It also reports
// whether the final audit read an older value, which the write would have replaced.
func (x valueIndex) trace(write *checkers.Op) (reader *checkers.Op, missing bool) {
	if !write.Writes() {
		return nil, false
	}

	for n, key := range write.Keys[:min(len(write.Keys), len(write.Values))] {
		own := checkers.KeyValue{Key: key, Value: write.Values[n]}
		if len(x.writers[own]) == 1 && own.Value != x.initial[key] {
			reader = cmp.Or(reader, x.readers[own])
		}

		last, audited := x.lastReads[key]
		mayFollow := func(w *checkers.Op) bool { return w.Outcome != checkers.Committed || w.Return >= write.Call }
		isOlder := !slices.ContainsFunc(x.writers[checkers.KeyValue{Key: key, Value: last.value}], mayFollow)
		missing = missing || audited && last.call > write.Return && isOlder
	}
	return reader, missing
}
