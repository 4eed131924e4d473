package faults

import (
	"fmt"
	"time"
)

// Clock falsifies the wall clock of a host or of a machine's hosts. Monotonic
// time stays right.
type Clock struct {
	Name  string
	Skew  time.Duration // added to the wall clock
	Drift int64         // parts per million by which it runs fast (or, negative, slow)
}

var clockDescriptor = &descriptor[Clock]{
	kinds: []kindDescriptor{
		{kind: KindSkew, name: "skew", tolerated: true},
		{kind: KindDrift, name: "drift", tolerated: true},
	},
	verb:   "clock",
	target: func(c *Clock) target { return nameTarget{hostOrMachineName, &c.Name} },
	fields: func(c *Clock) []field {
		return []field{
			{kind: KindSkew, key: "skew", dur: &c.Skew, signed: true},
			{kind: KindDrift, key: "drift", ppm: &c.Drift},
		}
	},
	lasting: true,
	set:     func(w World, c Clock, _ bool) { w.SetClock(c.Name, c.Skew, c.Drift) },
	endless: "the clock of %s is never corrected",
	sentence: func(c Clock) string {
		return fmt.Sprintf("The wall clock of %s is off by %v and gains %d ppm.", c.Name, c.Skew, c.Drift)
	},
}

// Kinds implements Action.
func (c Clock) Kinds() []Kind { return kindsOf(c) }

// String implements Action.
func (c Clock) String() string { return formatAction(c) }

func (Clock) descriptor() actionType { return clockDescriptor }
