package contract

import (
	"slices"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

const logCheck = "log"

// Log is an append-only list.
type Log struct{ AllowDuplicates bool }

// Methods implements Contract.
func (Log) Methods() []string { return []string{call.LogAppend, call.LogRead} }

// Limit implements Limiter. Each read returns the whole log, so the cost grows with the square of the operations.
func (Log) Limit(clients, ops int) (int, int) { return clients, min(ops, 300) }

// Step implements Contract.
func (Log) Step(c *Client, r *host.Rand) error {
	if c.drawWrite(r) {
		return c.call(call.LogAppend, call.Message{Values: []string{c.newValue()}}).Err
	}
	return c.call(call.LogRead, call.Message{}).Err
}

// Audit implements Contract.
func (Log) Audit(c *Client) {
	c.persist(func() error { return c.call(call.LogRead, call.Message{}).Err })
}

// Probe implements Contract.
func (Log) Probe(c *Client, r *host.Rand) {
	for _, long := range shuffled(r, []bool{false, true}) {
		c.require(call.LogAppend, func() error {
			return c.call(call.LogAppend, call.Message{Values: []string{c.probeValue(long)}}).Err
		})
	}
	c.require(call.LogRead, func() error { return c.call(call.LogRead, call.Message{}).Err })
}

// Check implements Contract.
func (l Log) Check(run *Run) []checkers.Verdict {
	ops := run.opsOf(l.Methods()...)
	return []checkers.Verdict{checkSources(ops), run.checkEpochs(logCheck, ops, l.check)}
}

// check finds lost and repeated entries itself, for a plainer message. For the order, each
// operation is a strictly serializable transaction on one list.
func (l Log) check(ops []*Op) checkers.Verdict {
	appends, h := filter(ops, call.LogAppend), &isolation.History{}
	for _, o := range appends {
		h.Txns = append(h.Txns, transactionOf(o, []isolation.Op{{Kind: isolation.Append, Value: number(o.In.Values[0])}}))
	}
	for _, read := range filter(ops, call.LogRead) {
		if !read.committed() {
			continue
		}
		var entries []uint64
		for _, value := range read.Out.Values {
			if !slices.Contains(entries, number(value)) {
				entries = append(entries, number(value))
			} else if !l.AllowDuplicates {
				return broken(logCheck, []*Op{read}, "entry %s appears twice", short(value))
			}
		}
		for _, o := range appends {
			if o.before(read) && !slices.Contains(entries, number(o.In.Values[0])) {
				return lostWrite(logCheck, []*Op{read, o}, "entry %s was acknowledged, but a later read lacks it", short(o.In.Values[0]))
			}
		}
		h.Txns = append(h.Txns, transactionOf(read, []isolation.Op{{Kind: isolation.ReadList, List: entries}}))
	}
	if !slices.ContainsFunc(h.Txns, func(t isolation.Txn) bool { return t.Outcome == checkers.Committed }) {
		return holds(logCheck)
	}
	v := isolation.Check(h, isolation.Options{Order: isolation.RealTime, LevelName: "the log"})
	if v.Result == checkers.Broken {
		return explainDisorder(ops, v.Ops)
	}
	v.Check = logCheck
	return v
}
