package story

import (
	"cmp"
	"slices"

	"tornpage/checkers"
)

// keyHistory is what the clients wrote to one key and saw of it. It says which values are certainly older than others.
type keyHistory struct {
	key     int64
	initial uint64
	reads   []*checkers.Op // in the order of their returns
	writes  []*checkers.Op // those that may have taken effect

	readersOf, writersOf map[uint64][]*checkers.Op // by value
}

func newKeyHistory(h *checkers.History, key int64) *keyHistory {
	k := &keyHistory{key: key, readersOf: map[uint64][]*checkers.Op{}, writersOf: map[uint64][]*checkers.Op{}}
	for _, kv := range h.Initial {
		if kv.Key == key {
			k.initial = kv.Value
		}
	}

	for i := range h.Ops {
		o := &h.Ops[i]
		if _, ok := observed(o, key); ok {
			k.reads = append(k.reads, o)
		}
		if v, ok := stored(o, key); ok {
			k.writes, k.writersOf[v] = append(k.writes, o), append(k.writersOf[v], o)
		}
	}

	slices.SortStableFunc(k.reads, func(a, b *checkers.Op) int { return cmp.Compare(a.Return, b.Return) })
	for _, read := range k.reads {
		v, _ := observed(read, key)
		k.readersOf[v] = append(k.readersOf[v], read)
	}
	return k
}

// observed returns the value that an operation found at a key. A compare-and-set finds one too.
func observed(o *checkers.Op, key int64) (value uint64, ok bool) {
	n := slices.Index(o.Keys, key)
	switch {
	case n < 0 || o.Outcome != checkers.Committed:
		return 0, false
	case o.Kind == checkers.CAS && o.OK:
		return o.Old, true
	case n < len(o.Results):
		return o.Results[n], true
	}
	return 0, false
}

// stored returns the value that an operation gave a key, or may have given it.
func stored(o *checkers.Op, key int64) (value uint64, ok bool) {
	n := slices.Index(o.Keys, key)
	refused := o.Kind == checkers.CAS && o.Outcome == checkers.Committed && !o.OK
	if n < 0 || !o.Writes() || o.Outcome == checkers.Aborted || refused {
		return 0, false
	}
	return o.Values[n], true
}

// latestFirst returns the writes, the one that was called last first.
func (k *keyHistory) latestFirst() []*checkers.Op {
	return slices.SortedStableFunc(slices.Values(k.writes), func(a, b *checkers.Op) int { return cmp.Compare(b.Call, a.Call) })
}

// isUnique reports whether a value identifies its write.
func (k *keyHistory) isUnique(v uint64) bool { return v != k.initial && len(k.writersOf[v]) == 1 }

// readers returns the reads that certainly saw a write, in the order of their returns.
func (k *keyHistory) readers(write *checkers.Op) []*checkers.Op {
	if v, _ := stored(write, k.key); k.isUnique(v) {
		return k.readersOf[v]
	}
	return nil
}

// firstReader returns the first read that saw a write, or nil.
func (k *keyHistory) firstReader(write *checkers.Op) *checkers.Op {
	if readers := k.readers(write); len(readers) > 0 {
		return readers[0]
	}
	return nil
}

// lastSeen returns the call of the last read on the writer that saw a write, or 0.
func (k *keyHistory) lastSeen(write *checkers.Op) (event int64) {
	for _, read := range k.readers(write) {
		if read.Kind != checkers.View {
			event = max(event, read.Call)
		}
	}
	return event
}

// settledAt returns the event by which a write had certainly taken effect, or checkers.Open.
func (k *keyHistory) settledAt(write *checkers.Op) int64 {
	event := checkers.Open
	if write.Outcome == checkers.Committed {
		event = write.Return
	}
	if first := k.firstReader(write); first != nil {
		event = min(event, first.Return)
	}
	return event
}

// isOlder reports whether the value that a read saw is older than a write, whichever operation it came from.
func (k *keyHistory) isOlder(got uint64, read, write *checkers.Op) bool {
	hasSource := got == k.initial
	for _, source := range k.writersOf[got] {
		if source.Call > read.Return {
			continue
		}
		if !k.precedes(source, write) {
			return false
		}
		hasSource = true
	}
	return hasSource
}

// precedes reports whether write a certainly took effect before write b.
func (k *keyHistory) precedes(a, b *checkers.Op) bool {
	written, _ := stored(a, k.key)
	switch {
	case k.settledAt(a) < b.Call || a.Outcome == checkers.Committed && endsBefore(a, b):
		return true
	case k.settledAt(b) < a.Call: // time overrules LSNs, which a recovery can reuse
		return false
	case b.Kind == checkers.CAS && b.Old == written && k.isUnique(written):
		return true
	}
	return a.Token != 0 && a.Token < b.Token
}
