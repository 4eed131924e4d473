package contract

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

// KeyValue is a linearizable key-value store. Package checkers judges its history.
type KeyValue struct {
	// Optional lists the methods that the scenario has besides Put and Get.
	Optional []string
}

// Methods implements Contract.
func (kv KeyValue) Methods() []string { return append([]string{call.Put, call.Get}, kv.Optional...) }

func (kv KeyValue) has(method string) bool { return slices.Contains(kv.Optional, method) }

// batchKeys is the size of the groups of keys within which batches stay. Keys that are written
// together are checked together, and large groups exhaust the checker's budget.
const batchKeys = 3

// Vary turns some gets and puts into the optional operations. It is userrun.Spec.Next.
func (kv KeyValue) Vary(r *host.Rand, op *checkers.Op) {
	switch choice := r.N(6); {
	case op.Kind == checkers.Get && choice < 2 && kv.has(call.GetBatch):
		op.Kind = checkers.MultiGet
	case op.Kind == checkers.Get:
	case choice < 2 && kv.has(call.CompareAndSet):
		op.Kind = checkers.CAS
	case choice == 2 && kv.has(call.Delete):
		op.Values = []uint64{0}
	case (choice == 3 || choice == 4) && kv.has(call.PutBatch):
		op.Kind = checkers.MultiPut
	}
	if op.Kind == checkers.MultiGet || op.Kind == checkers.MultiPut {
		key := op.Keys[0]
		for i := range int64(1 + r.N(batchKeys-1)) {
			op.Keys = append(op.Keys, key-key%batchKeys+(key+i+1)%batchKeys)
		}
	}
}

// Step implements Contract.
func (kv KeyValue) Step(c *Client, r *host.Rand) error {
	op := c.Session.Draw(r)
	if op.Writes() && c.Deletes > 0 && kv.has(call.Delete) && r.Chance(uint64(c.Deletes), 100) {
		op.Kind, op.Keys, op.Values, op.Old = checkers.Put, op.Keys[:1], []uint64{0}, 0
	}

	// If all clients share one key, what a client last saw is nearly always outdated. A
	// compare-and-set that expected it would seldom get as far as its write.
	if op.Kind == checkers.CAS && c.Env.Settings.Keys == 1 && r.Chance(3, 4) {
		op.Old = c.latestWrite(op.Keys[0])
	}

	// A write would replace what a fault has left of an interrupted one, before anyone has seen it.
	if i := slices.IndexFunc(op.Keys, c.isInDoubt); op.Writes() && i >= 0 {
		op = checkers.Op{Kind: checkers.Get, Keys: op.Keys[i : i+1]}
	}
	return c.record(op, c.doKeyValue)
}

// isInDoubt reports whether a write of a key has ended with an unknown outcome, and no read has succeeded since.
func (run *Run) isInDoubt(key int64) bool {
	if !run.Verifies {
		return false
	}
	for _, o := range slices.Backward(run.Env.Recorder.History.Ops) {
		switch {
		case o.Kind == checkers.Other || !slices.Contains(o.Keys, key):
		case o.Reads() && o.Outcome == checkers.Committed:
			return false
		case o.Writes() && o.Outcome == checkers.Unknown:
			return true
		}
	}
	return false
}

// latestWrite returns the value that any client has last tried to write to a key.
// It skips aborted writes, and a compare-and-set that has not swapped yet.
func (run *Run) latestWrite(key int64) uint64 {
	for _, o := range slices.Backward(run.Env.Recorder.History.Ops) {
		mayApply := o.Writes() && o.Outcome != checkers.Aborted && (o.Kind != checkers.CAS || o.OK)
		if i := slices.Index(o.Keys, key); mayApply && i >= 0 {
			return o.Values[i]
		}
	}
	return 0
}

var keyValueMethods = map[checkers.Kind]string{
	checkers.Get: call.Get, checkers.Put: call.Put, checkers.CAS: call.CompareAndSet,
	checkers.MultiGet: call.GetBatch, checkers.MultiPut: call.PutBatch,
}

func (c *Client) doKeyValue(op *checkers.Op) error {
	method, in := keyValueMethods[op.Kind], call.Message{Old: c.encode(op.Old), Values: c.encodeAll(op.Values)}
	for _, key := range op.Keys {
		in.Keys = append(in.Keys, c.keyName("k", key))
	}
	if op.Kind == checkers.Put && op.Values[0] == 0 {
		method = call.Delete
	}
	// While the servers first start, a failed write would have an unknown outcome and use up an operation.
	if !c.answered && op.Writes() {
		if _, err := c.send(call.Get, call.Message{Keys: in.Keys[:1]}); err != nil {
			op.Kind, op.Keys, op.Values = checkers.Get, op.Keys[:1], nil // for reports
			return c.notSent(err)
		}
		c.answered = true
	}
	out, err := c.send(method, in)
	if err != nil && !c.answered {
		return c.notSent(err)
	} else if err != nil {
		return err
	}
	c.answered = true
	op.OK = op.Kind == checkers.CAS && !out.Empty
	if op.Reads() && len(out.Values) != len(op.Keys) {
		panic(fmt.Sprintf("%s returned %d values for %d keys", method, len(out.Values), len(op.Keys)))
	}
	for i, value := range out.Values {
		if !c.damaged(value) {
			op.Results = append(op.Results, number(value))
			continue
		}

		op.Results = append(op.Results, damagedNumber)
		v := broken("dirty", []*Op{{ID: op.ID}}, "%s of key %s returned a value that no Put wrote: %d bytes, starting with %.60q",
			method, in.Keys[i], len(value), value)
		if c.damage == nil {
			c.damage = run.Violation(v)
		}
	}
	return nil
}

// rejection is a server's error that counts as userrun.ErrNotSent, but does not blame the network.
type rejection struct{ error }

func (rejection) Is(target error) bool { return target == userrun.ErrNotSent }

// Reject returns such an error for a call that a library never got.
func Reject(reason string) error { return rejection{errors.New(reason)} }

// notSent keeps a failed operation out of the history.
func (c *Client) notSent(err error) error {
	if c.ReachedServer() {
		return rejection{err}
	}
	if errors.Is(err, userrun.ErrNotSent) {
		return err
	}
	return fmt.Errorf("%w: %v", userrun.ErrNotSent, err)
}

func (c *Client) get(key int64) (value string, err error) {
	err = c.record(checkers.Op{Kind: checkers.Get, Keys: []int64{key}}, func(op *checkers.Op) error {
		err := c.doKeyValue(op)
		if err == nil {
			value = c.encode(op.Results[0])
		}
		return err
	})
	return value, err
}

func (c *Client) usedKeys() (keys []int64) {
	for _, o := range c.Env.Recorder.History.Keyed().Ops {
		if o.Writes() || !c.SkipsUnwritten {
			keys = append(keys, o.Keys...)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// Audit implements Contract.
func (KeyValue) Audit(c *Client) {
	for _, key := range c.usedKeys() {
		c.persist(func() error {
			_, err := c.get(key)
			return err
		})
	}
}

// Replicated is a KeyValue whose servers can each be read with GetFrom.
type Replicated struct{ KeyValue }

// Methods implements Contract.
func (r Replicated) Methods() []string { return append(r.KeyValue.Methods(), call.GetFrom) }

// Settle implements Settler.
func (Replicated) Settle(c *Client) { c.compareReplicas(c.usedKeys()) }

// compareReplicas waits until every server's own copy of each key is what Get returns.
func (c *Client) compareReplicas(numbers []int64) {
	var keys []string
	for _, key := range numbers {
		keys = append(keys, c.keyName("k", key))
	}
	c.converge(call.GetFrom, keys, func(key, agreed string) (string, error) {
		// Get is repeated each time, because a write of unknown outcome may still take effect.
		switch value, err := c.get(keyNumber(key)); {
		case err != nil:
			return "", err
		case value != agreed:
			return "Get returns " + short(value), nil
		}
		return "", nil
	})
}

// Audit implements Contract.
func (r Replicated) Audit(c *Client) {
	r.KeyValue.Audit(c)
	r.Settle(c)
}
