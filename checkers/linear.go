package checkers

import (
	"errors"
	"fmt"
	"slices"
)

// Options bound the work of checks.
type Options struct {
	// Steps is the number of model steps that porcupine may take for one key
	// group before the answer is Undecided. 0: 200,000; each new state costs
	// porcupine one bit per operation and a map entry. A sweep may take as many,
	// and 500 more for each operation of the group. Steps, not time: a verdict
	// must not hang on the speed of the machine. With repeated values the default is 50 million.
	// Unless Steps is below the default, a group that is still undecided gets a last sweep of 100 million.
	Steps int
	// SearchOnly uses porcupine alone, without the linear-time check.
	SearchOnly bool
}

const defaultSteps = 200_000

// stepsPerOp is what a sweep may take besides, for each operation of the group.
const stepsPerOp = 500

func (o Options) steps() int {
	if o.Steps <= 0 {
		return defaultSteps
	}
	return o.Steps
}

// Checker runs checks and keeps its buffers between runs. The zero value is
// ready. It is not for concurrent use.
type Checker struct {
	Options Options

	x     index
	s     spans
	w     witness
	z     zones
	fin   finals
	sweep sweep
	pre   viewReplay
	pages *Oracle

	accepted     []bool // by group root: porcupine found a linearization
	porcupineOps uint64
}

// checkTimeline is Check for a history in which no commit may be lost.
func (c *Checker) checkTimeline(h *History) []Verdict {
	if err := c.x.build(h); errors.As(err, new(repeatedValueError)) {
		return c.checkRepeated(err)
	} else if err != nil {
		return []Verdict{undecided("history", nil, "malformed: %v", err).malformed()}
	}
	c.s.build(&c.x)
	verdicts := []Verdict{c.dirty(), c.linear()}
	c.countAccepted()
	verdicts = append(verdicts, c.views(), c.durable())
	if h.Contract.ReadYourWrites {
		verdicts = append(verdicts, c.ownWrites())
	}
	if h.Contract.MonotonicReplicas {
		verdicts = append(verdicts, c.monotonicReplicas())
	}
	return withCounts(h, verdicts...)
}

// Linear checks that committed operations took effect one at a time, each
// between its call and its return.
func Linear(h *History, opt Options) Verdict {
	return one(h, opt, "linear", func(c *Checker) Verdict {
		if v := c.dirty(); v.Result != Holds {
			return v
		}
		return c.linear()
	})
}

// Views checks that every read view is the state after one prefix of commits.
func Views(h *History) Verdict {
	return one(h, Options{}, "views", (*Checker).views)
}

// Durable checks that recovery kept what was acknowledged.
func Durable(h *History) Verdict {
	return one(h, Options{}, "durable", (*Checker).durable)
}

func one(h *History, opt Options, name string, f func(*Checker) Verdict) Verdict {
	c := Checker{Options: opt}
	if err := c.x.build(h); name == "linear" && errors.As(err, new(repeatedValueError)) {
		return withCounts(h, c.linearRepeated())[0]
	} else if err != nil {
		return undecided(name, nil, "malformed history: %v", err).malformed()
	}
	c.s.build(&c.x)
	return withCounts(h, f(&c))[0]
}

// dirty checks that what was read had been written, by an operation that did
// not abort.
func (c *Checker) dirty() Verdict {
	const check = "dirty"
	for _, i := range c.x.byCall {
		o := &c.x.h.Ops[i]
		if o.Outcome != Committed {
			continue
		}
		saw := o.Results
		if o.Kind == CAS && o.OK {
			saw = []uint64{o.Old}
		}
		for n, val := range saw {
			k := c.x.keysOf(i)[n]
			switch by := c.x.writerOf(k, val); {
			case by == nobody && c.refusedSwap(k, val) != nobody:
				return broken(check, c.identities(i, c.refusedSwap(k, val)), "%s read %d from key %d, the value of %s",
					c.describe(i), val, c.x.name[k], c.describeSource(k, val)).onKey(c.x.name[k])
			case by == nobody && o.Kind == CAS && o.OK:
				return broken(check, []int64{o.ID}, "%s succeeded, although no operation wrote the expected value %d to key %d",
					c.describe(i), val, c.x.name[k]).onKey(c.x.name[k])
			case by == nobody:
				return broken(check, []int64{o.ID}, "%s read %d from key %d, but no operation wrote that value",
					c.describe(i), val, c.x.name[k]).onKey(c.x.name[k])
			case by >= 0 && c.x.h.Ops[by].Outcome == Aborted:
				return broken(check, []int64{o.ID, c.x.h.Ops[by].ID},
					"%s read %d from key %d, an uncommitted value written by %s",
					c.describe(i), val, c.x.name[k], c.describe(by)).onKey(c.x.name[k])
			}
		}
	}
	return holds(check)
}

// linear checks every key group twice: in linear time, and with porcupine.
func (c *Checker) linear() Verdict {
	suspects := c.w.suspects(&c.s, c.Options.SearchOnly)
	c.accepted = append(c.accepted[:0], make([]bool, len(c.x.name))...)
	open := holds("linear")
	for root := range int32(len(c.x.name)) {
		var v Verdict
		switch {
		case c.s.groups.find(root) != root:
			continue
		case len(suspects) == 0 || suspects[0].root != root:
			v = c.crossCheck(root, holds("linear"), true)
		case c.Options.SearchOnly:
			v, suspects = c.search(suspects[0]), suspects[1:]
		default:
			v, suspects = c.crossCheck(root, c.decide(suspects[0]), false), suspects[1:]
		}
		switch v.Result {
		case Broken:
			return v
		case Undecided:
			open = v
		}
	}
	return open
}

// small is the number of operations that porcupine is given at most: it keeps
// one bit for each in each state that it has been in.
const small = 2000

// decide sweeps over a group that the witness does not clear. If there is no
// legal order, the zones of single keys say so with an explanation; where they
// see nothing, porcupine confirms it on the few operations that matter. If some
// answers of the group are vague, a legal order is looked for too, first near
// that of the commits; if nothing is found either way, the group goes to
// porcupine as a whole, unless it is too long for that.
func (c *Checker) decide(g suspect) Verdict {
	keys, ops := c.s.members(g.root)
	s, steps := &c.sweep, c.Options.steps()+stepsPerOp*len(ops)
	s.c, s.root = c, g.root
	stuck := nobody // the latest operation at which a strict pass found no way on
	accepts := func(ranked bool) bool {
		at, spent := s.run(ops, true, ranked, steps)
		if at != nobody && (stuck == nobody || c.s.of[stuck].end < c.s.of[at].end) {
			stuck = at
		}
		return at == nobody && !spent
	}
	vague := slices.ContainsFunc(keys, func(k int32) bool { return c.s.gone[k] || c.s.blind[k] })
	if vague && accepts(true) {
		return holds("linear")
	}
	at, spent := s.run(ops, false, false, steps)
	if at != nobody {
		if v := c.z.refute(c, g.root); v.Result == Broken {
			return v
		}
		return c.refuted(ops, keys, at)
	}
	if !vague && !spent || accepts(false) || !vague && accepts(true) {
		return holds("linear")
	}

	v := undecided("linear", nil, "keys %s: could not decide whether the %d operations are linearizable; try a shorter run or fewer clients",
		c.keyList(keys), len(ops))
	if len(ops) <= small {
		v = c.search(g)
	}
	if v.Result == Broken && len(v.Ops) == 0 && stuck != nobody {
		v.Ops = c.identities(stuck)
		v.Details = append(v.Details, "the longest legal order that was found ends at the return of "+c.describe(stuck), c.opText(stuck))
	}
	if v.Result == Undecided && c.acceptsWide(ops) {
		return holds("linear")
	}
	return v
}

// wideSteps bounds the wide pass. It can take seconds, but an undecided check fails a correct system.
const wideSteps = 100_000_000

// acceptsWide reports whether a strict pass that follows many configurations finds a legal order.
func (c *Checker) acceptsWide(ops []int32) bool {
	if c.Options.steps() < defaultSteps { // the caller wants a quick answer
		return false
	}

	c.sweep.wide = true
	at, spent := c.sweep.run(ops, true, false, wideSteps)
	c.sweep.wide = false

	return at == nobody && !spent
}

// describe names an operation in words.
func (c *Checker) describe(i int32) string {
	switch i {
	case fromStart:
		return "the initial state"
	case nobody:
		return "no operation"
	}
	o := &c.x.h.Ops[i]
	kind := o.Kind.String()
	if o.Kind == Put && o.Values[0] == 0 {
		kind = "delete"
	}

	// A client takes a new number in the history after an unknown outcome. Plans and reports use that of its task.
	client, role := o.Client, ""
	if c.x.h.hasWorkers() {
		if client = o.Worker; client == 0 {
			role = ", the final check"
		}
	}

	s := fmt.Sprintf("%s of client %d (op %d%s, events %s", kind, client, o.ID, role, interval(o.Call, o.Return))
	lsn := o.Token
	if o.Writes() && c.x.lsnOf[i] != 0 {
		lsn = c.x.lsnOf[i]
	}
	switch {
	case lsn == 0:
	case o.Kind == View:
		s += fmt.Sprintf(", view %v", lsn)
	case o.Reads() || o.Kind == CAS && !o.OK && o.Outcome == Committed:
		s += fmt.Sprintf(", snapshot %v", lsn)
	default:
		s += fmt.Sprintf(", commit LSN %v", lsn)
	}
	if o.Outcome != Committed {
		s += ", " + o.Outcome.String()
	}
	return s + ")"
}

// describeSource says in words where a key's value comes from.
func (c *Checker) describeSource(k int32, val uint64) string {
	writer := c.x.writerOf(k, val)
	switch {
	case val == 0 && c.s.gone[k]:
		return "a delete or the initial state"
	case writer == nobody && c.refusedSwap(k, val) != nobody:
		return "the refused " + c.describe(c.refusedSwap(k, val))
	}
	return c.describe(writer)
}

// refusedSwap returns a compare-and-set that offered a value for a key and did not swap, or nobody.
func (c *Checker) refusedSwap(k int32, val uint64) int32 {
	for _, i := range c.x.touch.of(k) {
		o := &c.x.h.Ops[i]
		if o.Kind == CAS && o.Outcome == Committed && !o.OK && o.Values[0] == val {
			return i
		}
	}
	return nobody
}

// identities returns the numbers of operations, each once, in order given.
func (c *Checker) identities(ops ...int32) []int64 {
	var ids []int64
	for _, i := range ops {
		if i >= 0 && !slices.Contains(ids, c.x.h.Ops[i].ID) {
			ids = append(ids, c.x.h.Ops[i].ID)
		}
	}
	return ids
}
