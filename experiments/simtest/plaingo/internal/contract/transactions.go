package contract

import (
	"fmt"
	"regexp"
	"slices"

	"tornpage/checkers"
	"tornpage/checkers/isolation"
	"tornpage/engine/host"
	"tornpage/experiments/simtest/plaingo/internal/call"
)

// Transactions runs transactions on registers. Package isolation judges their history.
type Transactions struct{ isolation.Options }

// Methods implements Contract.
func (Transactions) Methods() []string { return []string{call.Execute} }

// Step implements Contract. A transaction reads up to three keys, and writes some of them. Reading a key
// before writing it reveals the order of its versions. A last read tests repeatable reads and own writes.
func (Transactions) Step(c *Client, r *host.Rand) error {
	var in call.Message
	add := func(key, value string) { in.Keys, in.Values = append(in.Keys, key), append(in.Values, value) }
	for range 1 + r.N(3) {
		if key := c.drawKey(r, "t"); !slices.Contains(in.Keys, key) {
			add(key, "")
		}
	}
	for _, key := range slices.Clone(in.Keys) {
		if c.drawWrite(r) {
			add(key, c.newValue())
		}
	}
	if r.Chance(1, 4) {
		add(in.Keys[0], "")
	}
	return c.execute(in).Err
}

func (c *Client) execute(in call.Message) *Op {
	o := c.call(call.Execute, in)
	reads := len(slices.DeleteFunc(slices.Clone(in.Values), func(v string) bool { return v != "" }))
	if o.Err == nil && len(o.Out.Values) != reads {
		o.Outcome = checkers.Unknown // so that Check does not look for the missing results
		panic(fmt.Sprintf("%s returned %d values for %d reads", call.Execute, len(o.Out.Values), reads))
	}
	return o
}

// Audit implements Contract.
func (Transactions) Audit(c *Client) {
	c.readKeys(keysOf(c.opsOf(call.Execute)))

	// A transaction of unknown outcome may commit during those reads, so only later ones must see all of it.
	if c.checksAtomicity() {
		c.readKeys(keysOf(observedCommits(c.opsOf(call.Execute), checkers.Open)))
	}
}

func (c *Client) readKeys(keys []string) {
	const size = 16 // a correct server may be too slow to read hundreds of keys within one timeout
	for part := range slices.Chunk(keys, size) {
		c.persist(func() error { return c.execute(call.Message{Keys: part, Values: make([]string, len(part))}).Err })
	}
}

// Probe implements Contract. It writes a new key and an old one, each with and without reading it first.
// The workload has no such blind writes, because too many of them would leave the order of versions open.
func (t Transactions) Probe(c *Client, r *host.Rand) {
	// A write that is applied twice shows only if another one has replaced it in between.
	replaced := probeTarget{key: c.unusedKey(), age: "a new key"}
	t.probeWrite(c, replaced, true)
	replaced.age = "an old key"
	t.probeWrite(c, replaced, true)
	t.probeWrite(c, replaced, false)

	for _, blind := range shuffled(r, []bool{false, true}) {
		// Each kind of write gets its own new key, or the second would hide that a crash loses the first.
		for _, target := range c.drawTargets(r, c.writtenKeys(call.Execute)) {
			t.probeWrite(c, target, blind)
		}
	}
}

// probeWrite writes a key and reads it back. Unless blind is set, the transaction reads the key first.
func (t Transactions) probeWrite(c *Client, target probeTarget, blind bool) {
	key := c.keyName("t", target.key)
	var write *Op
	committed := c.require("a transaction that writes "+target.age, func() error {
		in := call.Message{Keys: []string{key, key}, Values: []string{"", c.probeValue(target.longValue)}}
		if blind {
			in = call.Message{Keys: in.Keys[1:], Values: in.Values[1:]}
		}
		write = c.execute(in)
		return write.Err
	})
	if committed {
		t.readBack(c, write, target)
	}
}

// readBack waits until a read no longer returns a version from before a write. The isolation
// check alone would accept that for ever, unless the contract has real-time order.
func (Transactions) readBack(c *Client, write *Op, target probeTarget) {
	in := call.Message{Keys: write.In.Keys[:1], Values: []string{""}}
	var read *Op
	visible := c.eventually(c.deadline(), func() bool {
		answered := c.require("a transaction that reads "+target.age, func() error {
			read = c.execute(in)
			return read.Err
		})
		if !answered || !c.mustSurvive(write) || c.isEvicted(read.Out.Values[0]) {
			return true
		}
		writer := writers(c.opsOf(call.Execute))[read.Out.Values[0]]
		return writer != nil && (!writer.before(write) || c.SkewedClocks)
	})
	if !visible {
		c.Fail(broken("durable", []*Op{write, read}, "a committed write of key %s (op %d) was lost: reads still return %s after %v",
			in.Keys[0], write.ID, short(read.Out.Values[0]), c.RecoveryTime))
	}
}

// Check implements Contract.
func (t Transactions) Check(run *Run) []checkers.Verdict {
	ops := run.opsOf(call.Execute)
	return []checkers.Verdict{
		run.checkEpochs("durable", ops, run.checkFinalReads).WithCount(run.countAuditedWrites(ops), "write"),
		run.checkEpochs("isolation", ops, func(ops []*Op) checkers.Verdict {
			h := &isolation.History{}
			for _, o := range ops {
				isMiss := func(s isolation.Op) bool { return run.Evicts && s.Kind == isolation.Read && s.Value == 0 }
				h.Txns = append(h.Txns, transactionOf(o, t.deferWrites(slices.DeleteFunc(statementsOf(o), isMiss))))
			}
			return withContractNames(isolation.Check(h, t.Options))
		}),
	}
}

// How package isolation names transactions and keys.
var (
	checkedTransaction = regexp.MustCompile(`\bT(\d+)`)
	checkedKey         = regexp.MustCompile(`\bkey (\d+)`)
)

// withContractNames gives transactions the numbers of their operations, and keys the names that the server sees.
func withContractNames(v checkers.Verdict) checkers.Verdict {
	rename := func(text string) string {
		return checkedKey.ReplaceAllString(checkedTransaction.ReplaceAllString(text, "op $1"), "key t$1")
	}

	v.What = rename(v.What)
	for i, detail := range v.Details {
		v.Details[i] = rename(detail)
	}
	return v
}

func transactionOf(o *Op, statements []isolation.Op) isolation.Txn {
	txn := isolation.Txn{ID: o.ID, Session: int(o.ID), Outcome: o.Outcome, Ops: statements, Call: o.Call, Return: o.Return}
	if o.unknown() {
		txn.Return = checkers.Open
	}
	return txn
}

func statementsOf(o *Op) (statements []isolation.Op) {
	reads := o.Out.Values
	for i, key := range o.In.Keys {
		if value := o.In.Values[i]; value != "" {
			statements = append(statements, isolation.Op{Kind: isolation.Write, Key: keyNumber(key), Value: number(value)})
		} else if o.committed() {
			statements = append(statements, isolation.Op{Kind: isolation.Read, Key: keyNumber(key), Value: number(reads[0])})
			reads = reads[1:]
		}
	}
	return statements
}

// deferWrites moves the writes behind the reads of other keys. At read committed, package isolation
// takes a write to lock its row at once, as in PostgreSQL, but a server may buffer it until the commit.
func (t Transactions) deferWrites(statements []isolation.Op) []isolation.Op {
	if t.Level != isolation.ReadCommitted {
		return statements
	}

	var reads, deferred []isolation.Op
	for _, s := range statements {
		if s.Kind == isolation.Write || slices.ContainsFunc(deferred, func(w isolation.Op) bool { return w.Key == s.Key }) {
			deferred = append(deferred, s)
		} else {
			reads = append(reads, s)
		}
	}
	return append(reads, deferred...)
}

// checkFinalReads verifies that the audit saw no version that a committed transaction had replaced.
// Without real-time order the isolation check would accept that, as a read in the past.
func (run *Run) checkFinalReads(ops []*Op) checkers.Verdict {
	verdicts := []checkers.Verdict{holds("durable")}
	for i, o := range ops {
		if o.Final && o.committed() {
			verdicts = append(verdicts, run.checkFinalRead(o, ops[:i]), run.checkAtomicity(o, ops[:i]))
		}
	}
	return checkers.Worst(verdicts)
}

// countAuditedWrites counts the committed transactions that wrote a key which the audit read afterwards.
// With less than Full durability, a restart in between excuses a loss.
func (run *Run) countAuditedWrites(ops []*Op) (writes int) {
	finals := slices.DeleteFunc(slices.Clone(ops), func(o *Op) bool { return !o.Final || !o.committed() })
	for _, o := range ops {
		audits := func(final *Op) bool {
			first, last := run.epochs(o.Call, final.Return)
			mustSurvive := run.Durability == Full || first == last
			return o.before(final) && mustSurvive && slices.ContainsFunc(final.In.Keys, func(key string) bool { return writesKey(o, key) })
		}
		if slices.ContainsFunc(finals, audits) {
			writes++
		}
	}
	return writes
}

func (run *Run) checkFinalRead(final *Op, ops []*Op) checkers.Verdict {
	written := writers(ops)
	for i, key := range final.In.Keys {
		value := final.Out.Values[i]
		for _, o := range ops {
			read := slices.Index(o.In.Keys, key) // the reads come first, so this also indexes the results
			if !o.committed() || read < 0 || !writesKey(o, key) || run.isEvicted(value) {
				continue
			}
			blind := o.In.Values[read] != ""
			isOlder := written[value] != nil && written[value].before(o) && !(blind && run.SkewedClocks)
			if value == "" || isOlder || !blind && o.Out.Values[read] == value {
				return broken("durable", []*Op{o, final},
					"a committed write of key %s (op %d) was lost: the final read returned the older value %s", key, o.ID, short(value))
			}
		}
	}
	return holds("durable")
}

// checksAtomicity reports whether checkAtomicity applies. With weaker durability, a restart may undo a commit that was observed.
func (run *Run) checksAtomicity() bool { return run.Durability == Full }

// observedCommits returns the transactions of unknown outcome of which some write was read before an event.
func observedCommits(ops []*Op, event int64) (observed []*Op) {
	written := writers(ops)
	for _, reader := range ops {
		if !reader.committed() || reader.Return >= event {
			continue
		}
		for _, value := range reader.Out.Values {
			if writer := written[value]; writer != nil && writer.unknown() && !slices.Contains(observed, writer) {
				observed = append(observed, writer)
			}
		}
	}
	return observed
}

// checkAtomicity verifies that a final read misses no write of a transaction that is known to have
// committed only because it was read. At read committed, the isolation check would accept that as read skew.
func (run *Run) checkAtomicity(final *Op, ops []*Op) checkers.Verdict {
	if !run.checksAtomicity() {
		return holds("durable")
	}

	written := writers(ops)
	for _, o := range observedCommits(ops, final.Call) {
		for i, key := range final.In.Keys {
			value := final.Out.Values[i]
			isOlder := value == "" || written[value] != nil && written[value].before(o) && !run.SkewedClocks
			if isOlder && writesKey(o, key) && !run.isEvicted(value) {
				return broken("durable", []*Op{o, final},
					"a transaction (op %d) was read, but its write of key %s was lost: the final read returned %s", o.ID, key, short(value))
			}
		}
	}
	return holds("durable")
}

// isEvicted reports whether an eviction explains what a read has returned.
func (run *Run) isEvicted(value string) bool { return run.Evicts && value == "" }

func writesKey(o *Op, key string) bool {
	for i := range o.In.Keys {
		if o.In.Keys[i] == key && o.In.Values[i] != "" {
			return true
		}
	}
	return false
}
