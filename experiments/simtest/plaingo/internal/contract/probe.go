package contract

import (
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/host"
)

const probeCheck = "recovery"

// probeAttempts is how often an operation that fails at once is tried within RecoveryTime. A client
// may pick a random server for each attempt, and only one in five may be the leader.
const probeAttempts = 80

// Probes try the declared limits of keys and values only up to these sizes in bytes, to keep runs cheap.
const (
	largestProbeKey  = 256
	LargestValueSize = 128 << 10
)

// earlyProber is a Contract whose final reads must come after its last write.
type earlyProber interface{ probesBeforeReading() }

// Settle checks the servers between the end of the faults and the final crash.
func (c *Client) Settle(contracts []Contract) {
	c.probeAround(contracts, "before the final crash", func(each Contract) {
		if settler, ok := each.(Settler); ok {
			settler.Settle(c)
		}
	})
}

// Audit checks the servers after the final crash.
func (c *Client) Audit(contracts []Contract) {
	c.auditing = true
	c.probeAround(contracts, "at the end of the run", func(each Contract) { each.Audit(c) })
	c.Audited = true
}

// probeAround calls read for each contract, and runs the probes. Those come last wherever
// possible, because a write can replace a lost value or repair a replica.
func (c *Client) probeAround(contracts []Contract, phase string, read func(Contract)) {
	r := c.Machine.Rand("probes", 0)
	probe := func(early bool) {
		c.probePhase = phase
		for _, each := range shuffled(&r, contracts) {
			_, isEarly := each.(earlyProber)
			if !c.SkipsProbes && isEarly == early {
				each.Probe(c, &r)
			}
		}
		c.probePhase = ""
	}

	probe(true)
	for _, each := range contracts {
		read(each)
	}
	probe(false)
}

func (c *Client) probing() bool { return c.probePhase != "" }

// require repeats an operation until it succeeds, and reports whether it did. It fails the run after RecoveryTime.
func (c *Client) require(what string, attempt func() error) bool {
	for deadline := c.deadline(); len(c.Failures) == 0; {
		last := c.Machine.Now() > deadline
		c.backoff, c.longestSent = 0, 0
		err := attempt()
		if err == nil {
			return true
		}

		if last {
			v := broken(probeCheck, nil, "%s does not work for %v without faults, %s", what, c.RecoveryTime, c.probePhase)
			v.Details = []string{err.Error()}
			if c.longestSent > LongValueSize/2 {
				hint := fmt.Sprintf("the value had %d bytes; if that is too long, set Scenario.MaxValueSize", c.longestSent)
				v.Details = append(v.Details, hint)
			}
			c.FailUnanswered(v)
		}
		c.keepAuditAlive()
		c.Machine.Sleep(c.RecoveryTime / probeAttempts)
	}
	return false
}

// probeNumber returns the number of a new value, which has the greatest size if long is set.
func (c *Client) probeNumber(long bool) uint64 {
	for {
		n := c.Env.Recorder.NewValue()
		if long != (paddingOf(n) == LongValueSize) {
			continue
		}

		if long && c.MaxValueSize > 0 {
			c.largestValues = append(c.largestValues, n)
		}
		return n
	}
}

// keyName returns the key with a number. Those of unusedKey fill MaxKeySize with leading
// zeros, so a server that truncates keys confuses them.
func (c *Client) keyName(letter string, key int64) string {
	isProbeKey := key/batchKeys > c.Env.Settings.Keys/batchKeys
	if !isProbeKey || c.MaxKeySize == 0 {
		return fmt.Sprint(letter, key)
	}
	return fmt.Sprintf("%s%0*d", letter, min(c.MaxKeySize, largestProbeKey)-len(letter), key)
}

func (c *Client) probeValue(long bool) string { return c.encode(c.probeNumber(long)) }

// unusedKey returns the number of a key that no operation has named. It is the first of a group of batchKeys such keys.
func (run *Run) unusedKey() int64 {
	run.probedGroups++
	return (run.Env.Settings.Keys/batchKeys + run.probedGroups) * batchKeys
}

// probeTarget is a key that a probe writes.
type probeTarget struct {
	key       int64
	age       string // "a new key" or "an old key", for messages
	longValue bool
}

// drawTargets returns an unused key and one of the written keys, in random order. One of them gets a long value.
func (c *Client) drawTargets(r *host.Rand, written []int64) []probeTarget {
	targets := []probeTarget{{key: c.unusedKey(), age: "a new key"}}
	if len(written) > 0 {
		targets = append(targets, probeTarget{key: written[r.N(uint64(len(written)))], age: "an old key"})
	}
	targets[r.N(uint64(len(targets)))].longValue = true
	return shuffled(r, targets)
}

// writtenKeys returns the number of the key of each acknowledged write of a method.
func (run *Run) writtenKeys(method string) (keys []int64) {
	for _, o := range run.opsOf(method) {
		for i, value := range o.In.Values {
			if value != "" && o.Outcome == checkers.Committed {
				keys = append(keys, keyNumber(o.In.Keys[i]))
			}
		}
	}
	return keys
}

// mustSurvive reports whether no restart since an acknowledged write was allowed to lose it.
func (run *Run) mustSurvive(write *Op) bool {
	epoch, _ := run.epochs(write.Call, write.Return)
	return run.Durability == Full || epoch == len(run.Restarts)
}

func shuffled[T any](r *host.Rand, list []T) []T {
	list = slices.Clone(list)
	for i := range list {
		j := r.N(uint64(i + 1))
		list[i], list[j] = list[j], list[i]
	}
	return list
}
