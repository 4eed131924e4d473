package contract

import (
	"slices"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

// Probe implements Contract. Check finds a write that was acknowledged and dropped, because each is read back.
func (kv KeyValue) Probe(c *Client, r *host.Rand) { kv.probe(c, r) }

// Probe implements Contract. The new writes must also reach every replica.
func (kv Replicated) Probe(c *Client, r *host.Rand) {
	keys := kv.probe(c, r)
	if len(c.Failures) == 0 {
		c.compareReplicas(keys)
	}
}

// probe applies each kind of write to a new key and an old one, and returns those keys.
func (kv KeyValue) probe(c *Client, r *host.Rand) (keys []int64) {
	var written []int64
	for _, o := range c.Env.Recorder.History.Keyed().Ops {
		if o.Writes() && o.Outcome == checkers.Committed {
			written = append(written, o.Keys...)
		}
	}

	// The final crash could repair what a failed recovery has left in memory.
	if c.Verifies && len(c.Restarts) > 0 {
		for _, key := range slices.Compact(slices.Sorted(slices.Values(written))) {
			c.require(call.Get+" of an old key", func() error {
				_, err := c.get(key)
				return err
			})
		}
	}

	if kv.has(call.CompareAndSet) {
		c.probeRefusal()
	}

	// A write that is applied twice shows only if another one has replaced it in between. The workload
	// often replaces the first Put of a key, but seldom starts a key with one of these methods.
	for _, method := range []string{call.CompareAndSet, call.PutBatch} {
		if !kv.has(method) {
			continue
		}
		key := c.unusedKey()
		kv.probeWrite(c, r, method, probeTarget{key: key, age: "a new key"})
		kv.probeWrite(c, r, call.Put, probeTarget{key: key, age: "an old key"})
		keys = append(keys, key)
	}

	if sequences := kv.writeSequences(); len(sequences) > 0 {
		target := probeTarget{key: c.unusedKey(), age: "a new key"}
		for _, method := range sequences[r.N(uint64(len(sequences)))] {
			kv.probeWrite(c, r, method, target)
			target.age = "an old key"
		}
		keys = append(keys, target.key)
	}

	// The order varies, so that each kind of write is sometimes the last before the crash.
	for _, method := range shuffled(r, []string{call.Put, call.Delete, call.CompareAndSet, call.PutBatch}) {
		if method != call.Put && !kv.has(method) {
			continue
		}
		for _, target := range c.drawTargets(r, written) {
			kv.probeWrite(c, r, method, target)
			keys = append(keys, target.key)
		}

		// Both keys may have been missing already, and then a crash that undoes the deletes would not show.
		if method == call.Delete {
			target := probeTarget{key: keys[len(keys)-1], age: "a deleted key"}
			kv.probeWrite(c, r, call.Put, target)
			target.age = "an old key"
			kv.probeWrite(c, r, call.Delete, target)
		}
	}
	return keys
}

// refusedSwap is a method of probeWrite: a CompareAndSet that expects a value which was never written.
const refusedSwap = "a refused " + call.CompareAndSet

// writeSequences returns the writes to a new key that combine each prior state of the key with each method and each next write.
// All of them would cost more than the rest of a run, so a probe draws one. A store that has only Put gets none.
func (kv KeyValue) writeSequences() (sequences [][]string) {
	methods, priorStates := []string{call.Put}, [][]string{{}, {call.Put}}
	if kv.has(call.Delete) {
		methods, priorStates = append(methods, call.Delete), append(priorStates, []string{call.Put, call.Delete})
	}
	if kv.has(call.CompareAndSet) {
		methods = append(methods, call.CompareAndSet, refusedSwap)
	}
	if kv.has(call.PutBatch) {
		methods = append(methods, call.PutBatch)
	}
	if len(methods) == 1 {
		return nil
	}

	for _, prior := range priorStates {
		for _, method := range methods {
			for _, next := range methods {
				sequences = append(sequences, slices.Concat(prior, []string{method, next}))
			}
		}
	}
	return sequences
}

// probeRefusal expects a value in a key that was never written. Without Delete, the workload
// seldom does that, because its clients expect the value that they last saw.
func (c *Client) probeRefusal() {
	write := checkers.Op{Kind: checkers.CAS, Keys: []int64{c.unusedKey()}, Old: c.probeNumber(false)}
	c.require(call.CompareAndSet+" of a new key", func() error {
		write.Values = []uint64{c.probeNumber(false)}
		return c.record(write, c.doKeyValue)
	})
}

// probeWrite writes a key, which it may read first, and then reads it back.
func (kv KeyValue) probeWrite(c *Client, r *host.Rand, method string, target probeTarget) {
	keys := []int64{target.key}
	neighbor := target.key - target.key%batchKeys + (target.key+1)%batchKeys
	read := func(key int64) (value uint64) {
		op := checkers.Op{Kind: checkers.Get, Keys: []int64{key}}
		if kv.has(call.GetBatch) && r.Chance(1, 2) {
			op = checkers.Op{Kind: checkers.MultiGet, Keys: []int64{key, target.key + neighbor - key}}
		}
		c.require(keyValueMethods[op.Kind]+" of "+target.age, func() error {
			return c.record(op, func(op *checkers.Op) error {
				err := c.doKeyValue(op)
				if err == nil {
					value = op.Results[0]
				}
				return err
			})
		})
		return value
	}

	var old uint64
	if r.Chance(1, 2) {
		old = read(target.key)
	}

	write := checkers.Op{Kind: checkers.Put}
	switch method {
	case call.CompareAndSet:
		write = checkers.Op{Kind: checkers.CAS, Old: old}
	case refusedSwap:
		write = checkers.Op{Kind: checkers.CAS, Old: c.probeNumber(false)}
	case call.PutBatch:
		write.Kind, keys = checkers.MultiPut, append(keys, neighbor)
	}
	c.require(method+" of "+target.age, func() error {
		write.Keys, write.Values = keys, make([]uint64, len(keys))
		if method != call.Delete {
			for i := range keys { // each attempt needs new values, because an earlier one may still take effect
				write.Values[i] = c.probeNumber(target.longValue && i == 0)
			}
		}
		return c.record(write, c.doKeyValue)
	})

	for _, key := range keys {
		read(key)
	}
}
