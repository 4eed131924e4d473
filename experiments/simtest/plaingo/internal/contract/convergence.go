package contract

import (
	"errors"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

const convergenceCheck = "convergence"

// Convergence is an eventually consistent store whose servers are read and written one by one.
type Convergence struct{}

// Methods implements Contract.
func (Convergence) Methods() []string { return []string{call.ReplicaPut, call.ReplicaGet} }

// Step implements Contract.
func (Convergence) Step(c *Client, r *host.Rand) error {
	method, in := call.ReplicaGet, call.Message{Keys: []string{c.drawKey(r, "g")}}
	if c.drawWrite(r) {
		method, in.Values = call.ReplicaPut, []string{c.newValue()}
	}
	servers, first := c.Servers(), r.N(1<<16)
	err := fmt.Errorf("%w: all servers are stopped", userrun.ErrNotSent)
	for i := range uint64(len(servers)) { // as a client does, try the next server if one is down
		in.Server = servers[(first+i)%uint64(len(servers))]
		err = c.call(method, in).Err
		if !errors.Is(err, userrun.ErrNotSent) && !errors.Is(err, errors.ErrUnsupported) {
			break
		}
		if method == call.ReplicaPut {
			in.Values = []string{c.newValue()}
		}
	}
	return err
}

// Settle implements Settler.
func (v Convergence) Settle(c *Client) { v.Audit(c) }

// Audit implements Contract. It compares the old keys first, because new writes could set off
// a repair. It then writes a new key through each server twice: servers that lost everything
// or keep their first value also agree.
func (Convergence) Audit(c *Client) {
	c.converge(call.ReplicaGet, keysOf(c.opsOf(call.ReplicaPut)), c.objectTo)
	servers := c.Servers()
	firstKey := c.auditedKeys // small numbers fit every limit on the size of keys
	c.auditedKeys += len(servers)
	for range 2 {
		var keys []string
		for i, server := range servers {
			key := fmt.Sprint("n", firstKey+i)
			if c.putTo(server, key, false) != nil {
				keys = append(keys, key)
			}
		}
		c.converge(call.ReplicaGet, keys, c.objectTo)
	}
}

// Probe implements Contract. It overwrites old keys twice, so that a value which comes back shows too.
func (Convergence) Probe(c *Client, r *host.Rand) {
	old := slices.DeleteFunc(keysOf(c.opsOf(call.ReplicaPut)), func(key string) bool { return key[0] == 'n' })
	old = shuffled(r, old)
	c.overwrite(r, old)
	c.overwrite(r, old)
}

// overwrite writes one of the old keys through each server. All servers have agreed
// on its value by then, so the write is not concurrent with the one that it replaces.
func (c *Client) overwrite(r *host.Rand, old []string) {
	var keys []string
	writes, replaced := map[string]*Op{}, map[string]string{}
	for _, server := range shuffled(r, c.Servers()) {
		if len(keys) == len(old) {
			break
		}
		key := old[len(keys)]
		c.converge(call.ReplicaGet, []string{key}, func(_, agreed string) (string, error) {
			replaced[key] = agreed
			return "", nil
		})
		if writes[key] = c.putTo(server, key, r.Chance(1, 2)); writes[key] != nil {
			keys = append(keys, key)
		}
	}

	c.converge(call.ReplicaGet, keys, func(key, agreed string) (string, error) {
		// Under the rule that the last writer wins, a value from a clock that was ahead may rightly stay.
		if agreed != replaced[key] || c.SkewedClocks || !c.mustSurvive(writes[key]) {
			return "", nil
		}
		return acknowledged(writes[key]) + ", after all servers had agreed on the old value", nil
	})
}

func acknowledged(write *Op) string {
	return fmt.Sprintf("%s acknowledged a write of %s (op %d)", write.In.Server, short(write.In.Values[0]), write.ID)
}

// putTo writes a key through one server. It returns the write, or nil if that server takes none.
func (c *Client) putTo(server, key string, longValue bool) *Op {
	var o *Op
	answered := c.Failed(convergenceCheck) || c.eventually(c.deadline(), func() bool {
		value := c.newValue()
		if longValue {
			value = c.probeValue(true)
		}
		o = c.call(call.ReplicaPut, call.Message{Server: server, Keys: []string{key}, Values: []string{value}})
		return o.Err == nil || errors.Is(o.Err, errors.ErrUnsupported) || c.Damaged(server)
	})
	if !answered {
		v := broken(convergenceCheck, nil, "server %s accepts no write for %v after the faults", server, c.RecoveryTime)
		v.Details = []string{o.Err.Error()}
		c.FailUnanswered(v)
	}
	if o == nil || o.Err != nil {
		return nil
	}
	return o
}

// objectTo is the expectation that the servers have the acknowledged writes of a key.
func (c *Client) objectTo(key, agreed string) (string, error) {
	var last *Op // acknowledged, and not followed by a restart that may have lost it
	certain := true
	for _, o := range c.opsOf(call.ReplicaPut) {
		if o.In.Keys[0] != key {
			continue
		}
		certain = certain && o.Final && !o.unknown() // only the audit has written the key, one write after the other
		if o.committed() && c.mustSurvive(o) {
			last = o
		}
	}
	if last == nil || agreed == last.In.Values[0] || agreed != "" && !certain {
		return "", nil
	}
	return acknowledged(last), nil
}

// expectation returns why the servers must not agree on a value, or "". After an error, it is called again.
type expectation func(key, agreed string) (objection string, err error)

// converge waits until all servers return the same value for each key, and expected has no
// objection to it. It fails the run if that takes longer than RecoveryTime.
func (c *Client) converge(method string, keys []string, expected expectation) {
	deadline := c.deadline()
	for _, key := range keys {
		if c.Failed(convergenceCheck) {
			return
		}

		// Reading many keys can outlast the deadline. A wrong value is then final, but a read that fails is still repeated.
		var v checkers.Verdict
		var answered bool
		c.eventually(c.deadline(), func() bool {
			overdue := c.Machine.Now() > deadline
			v, answered = c.compareServers(method, key, expected)
			return v.Green() || overdue && answered
		})

		if v.Green() {
			continue
		}
		v.What += fmt.Sprintf(", even after %v without faults", c.RecoveryTime)
		if answered {
			c.Fail(v)
		} else {
			c.FailUnanswered(v)
		}
	}
}

func (c *Client) compareServers(method, key string, expected expectation) (v checkers.Verdict, answered bool) {
	var reads []*Op
	var details, values []string
	for _, server := range c.Servers() {
		o := c.call(method, call.Message{Server: server, Keys: []string{key}})
		if errors.Is(o.Err, errors.ErrUnsupported) || o.Err != nil && c.Damaged(server) {
			continue
		}
		if o.Err != nil {
			v = broken(convergenceCheck, nil, "server %s does not answer %s", server, method)
			v.Details = []string{o.Err.Error()}
			return v, false
		}
		reads, values = append(reads, o), append(values, o.Out.Values[0])
		details = append(details, fmt.Sprintf("%s returns %s", server, short(o.Out.Values[0])))
	}
	v = holds(convergenceCheck)
	switch values = slices.Compact(values); len(values) {
	case 0:
		v = broken(convergenceCheck, nil, "%s supports none of the running servers", method)
	case 1:
		objection, err := expected(key, values[0])
		if err != nil {
			return broken(convergenceCheck, nil, "key %s cannot be read: %v", key, err), false
		}
		if objection != "" {
			v = broken(convergenceCheck, reads, "the servers lack a write of key %s", key)
			v.Details = append(details, objection)
		}
	default:
		v = broken(convergenceCheck, reads, "the servers disagree on key %s", key)
		v.Details = details
	}
	return v, true
}

// Check implements Contract.
func (v Convergence) Check(run *Run) []checkers.Verdict {
	return []checkers.Verdict{checkSources(run.opsOf(v.Methods()...))}
}
