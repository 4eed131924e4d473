package faults

import (
	"fmt"
	"strings"
	"time"

	"tornpage/internal/faultinfo"
)

// This file has the actions on links and network cards.

// Cut loses every message between the ends.
type Cut struct{ Ends Ends }

var cutDescriptor = &descriptor[Cut]{
	kinds: []kindDescriptor{
		{kind: KindCut, name: "cut", counters: []string{"net.held", "net.lost"}, tolerated: true},
	},
	verb:     "cut",
	target:   func(c *Cut) target { return linkTarget{&c.Ends} },
	lasting:  true,
	set:      func(w World, c Cut, active bool) { w.SetCut(c.Ends.From, c.Ends.To, active) },
	cure:     func(c Cut) Action { return Heal(c) },
	traits:   faultinfo.Traits{Hinders: true, BreaksConnections: true},
	endless:  "%s is never healed",
	sentence: func(c Cut) string { return fmt.Sprintf("A partition blocks the link %v.", c.Ends) },
}

// Kinds implements Action.
func (c Cut) Kinds() []Kind { return kindsOf(c) }

// String implements Action.
func (c Cut) String() string { return formatAction(c) }

func (Cut) descriptor() actionType { return cutDescriptor }

// Heal undoes all that Cut and Link did to these very ends, in the directions
// named.
type Heal struct{ Ends Ends }

var healDescriptor = &descriptor[Heal]{
	verb:   "heal",
	target: func(h *Heal) target { return linkTarget{&h.Ends} },
	start:  func(in *Injector, h Heal) { in.lift(curedBy(h)) },
}

// Kinds implements Action.
func (h Heal) Kinds() []Kind { return kindsOf(h) }

// String implements Action.
func (h Heal) String() string { return formatAction(h) }

func (Heal) descriptor() actionType { return healDescriptor }

// Link disturbs the messages between the ends.
type Link struct {
	Ends   Ends
	Faults LinkFaults
}

// LinkFaults disturb a link in one direction; zero is a healthy link.
type LinkFaults struct {
	Drop    Rate          // messages lost
	Delay   time.Duration // added to the latency of each message
	Dup     Rate          // datagrams that arrive twice
	Reorder Rate          // datagrams held back behind later ones
	Corrupt Rate          // messages in which bits flip
}

var linkDescriptor = &descriptor[Link]{
	kinds: []kindDescriptor{
		{kind: KindDrop, name: "drop", counters: []string{"net.lost", "net.resent"}, tolerated: true},
		{kind: KindDelay, name: "delay", tolerated: true},
		{kind: KindDup, name: "dup", counters: []string{"net.doubled"}, tolerated: true},
		{kind: KindReorder, name: "reorder", counters: []string{"net.reordered"}, tolerated: true},
		{kind: KindCorrupt, name: "corrupt", counters: []string{"net.corrupted", "net.resent"}, tolerated: true},
	},
	verb:   "link",
	target: func(l *Link) target { return linkTarget{&l.Ends} },
	fields: func(l *Link) []field {
		return []field{
			{kind: KindDrop, key: "drop", rate: &l.Faults.Drop},
			{kind: KindDelay, key: "delay", dur: &l.Faults.Delay},
			{kind: KindDup, key: "dup", rate: &l.Faults.Dup},
			{kind: KindReorder, key: "reorder", rate: &l.Faults.Reorder},
			{kind: KindCorrupt, key: "corrupt", rate: &l.Faults.Corrupt},
		}
	},
	lasting: true,
	set:     func(w World, l Link, _ bool) { w.SetLink(l.Ends.From, l.Ends.To, l.Faults) },
	cure:    func(l Link) Action { return Heal{l.Ends} },
	traits:  faultinfo.Traits{Hinders: true, BreaksConnections: true},
	endless: "%s is never healed",
	sentence: func(l Link) string {
		return fmt.Sprintf("The link %v degrades: %s.", l.Ends, strings.TrimPrefix(l.String(), "link "+l.Ends.String()+" "))
	},
}

// Kinds implements Action.
func (l Link) Kinds() []Kind { return kindsOf(l) }

// String implements Action.
func (l Link) String() string { return formatAction(l) }

func (Link) descriptor() actionType { return linkDescriptor }

// NIC slows a machine's network card: bandwidth is divided, and the cost of a
// message multiplied, by Slow.
type NIC struct {
	Machine string
	Slow    uint32
}

var nicDescriptor = &descriptor[NIC]{
	kinds:   []kindDescriptor{{kind: KindSlowNIC, name: "slow-nic", tolerated: true}},
	verb:    "nic",
	target:  func(n *NIC) target { return nameTarget{machineName, &n.Machine} },
	fields:  func(n *NIC) []field { return []field{{key: "slow", factor: &n.Slow, required: true}} },
	lasting: true,
	set:     func(w World, n NIC, _ bool) { w.SetNIC(n.Machine, max(1, n.Slow)) },
	traits:  faultinfo.Traits{Hinders: true},
	endless: "the network card of %s stays slow forever",
	sentence: func(n NIC) string {
		return fmt.Sprintf("The network card of %s becomes %d times slower.", n.Machine, n.Slow)
	},
	simpler: func(NIC, Names) []Action { return nil }, // the shrinker keeps the factor
}

// Kinds implements Action.
func (n NIC) Kinds() []Kind { return kindsOf(n) }

// String implements Action.
func (n NIC) String() string { return formatAction(n) }

func (NIC) descriptor() actionType { return nicDescriptor }
