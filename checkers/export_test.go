package checkers

import (
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"tornpage/model"
)

// Histories to test with come from package audit, which imports this one. So the
// tests that use them stand outside, and this file hands them what they need.

// SamplePage is a heap page with two tuples.
var SamplePage = samplePage

// Linearizable is the check without the one for values out of nowhere.
func (c *Checker) Linearizable(h *History) Verdict {
	if err := c.x.build(h); err != nil {
		panic(err)
	}
	c.s.build(&c.x)
	defer c.countAccepted()
	return c.linear()
}

// Untold reports whether some failed swap of the last history did not tell why.
func (c *Checker) Untold() bool { return slices.Contains(c.s.blind, true) }

// GroupAnswer is what each way to decide a key group says of it.
type GroupAnswer struct {
	Keys                  []int64
	Search                Result // porcupine on all of it
	Loose, Strict, Ranked Result // passes of the sweep; each can say one thing for certain
	Core                  int    // operations that have no legal order by themselves
	Confirmed             bool   // by porcupine
}

// Groups has each key group decided in every way.
func Groups(h *History) (answers []GroupAnswer) {
	c := &Checker{}
	if err := c.x.build(h); err != nil {
		panic(err)
	}
	c.s.build(&c.x)
	c.accepted = make([]bool, len(c.x.name))
	for _, g := range c.w.suspects(&c.s, true) {
		keys, ops := c.s.members(g.root)
		a := GroupAnswer{Search: c.search(g).Result}
		for _, k := range keys {
			a.Keys = append(a.Keys, c.x.name[k])
		}
		s := &c.sweep
		s.c, s.root = c, g.root
		at := int32(nobody)
		run := func(strict, ranked bool) Result {
			if at, spent := s.run(ops, strict, ranked, 10_000_000); at == nobody && !spent {
				return Holds
			} else if at != nobody {
				return Broken
			}
			return Undecided
		}
		a.Loose, a.Strict, a.Ranked = run(false, false), run(true, false), run(true, true)
		if at, _ = s.run(ops, false, false, 10_000_000); at != nobody {
			core := s.core(at)
			few, on, whole := s.operations(core)
			a.Core = len(core)
			a.Confirmed = !whole || c.runPorcupine(on, few, 1_000_000) == Broken
		}
		answers = append(answers, a)
	}
	return answers
}

// Plain is the naive twin of tighten.go: every unknown write stays, as an
// attempt without an end. It knows nothing of boots.
func Plain(h *History) Result {
	c := Checker{}
	if err := c.x.build(h); err != nil {
		panic(err)
	}
	c.s.build(&c.x)
	for i := range c.s.of {
		o, p := &h.Ops[i], &c.s.of[i]
		if o.Outcome != Unknown || !o.Writes() {
			continue
		}
		p.kept, p.end = true, Open
		p.verb = model.Write
		if o.Kind == CAS {
			p.verb = model.Try
		}
	}
	c.s.groups.build(&c.x, c.s.of)
	for k := range c.x.name {
		if c.s.groups.find(int32(k)) != int32(k) {
			continue
		}
		ops, keys := c.group(int32(k))
		b := &budget{left: defaultSteps}
		if !porcupine.CheckOperations(c.porcupine(keys, b), ops) {
			if b.spent() {
				return Undecided
			}
			return Broken
		}
	}
	return Holds
}

// String is the operation's line in the text of a history.
func (o *Op) String() string {
	var b strings.Builder
	printOp(&b, o)
	return strings.TrimSpace(b.String())
}
