package member

import (
	"fmt"
	"slices"
	"strings"
)

// Node is the number of a storage node in the deployment's list.
type Node uint32

// Member is a node's part in a group.
type Member struct {
	Node Node
	Tail bool // keeps the log only, no pages
}

// String is the node's number, with a t behind it for a tail.
func (m Member) String() string {
	if m.Tail {
		return fmt.Sprintf("%dt", m.Node)
	}
	return fmt.Sprint(uint32(m.Node))
}

// Group is the membership of a protection group at one epoch. New, Decode and
// the changes make groups; nobody edits one, so copies may share Sets.
type Group struct {
	Epoch  uint32 // 1 more with every change
	Scheme Scheme
	// Sets has one set of members. With a change under way it has two, with two
	// changes four: all must agree to a write. The first has no replacements in
	// it, and decides reads.
	Sets [][]Member
}

// New makes a group at epoch 1.
func New(scheme Scheme, members []Member) (Group, error) {
	if size := scheme.Size(); size == 0 || len(members) != size {
		return Group{}, fmt.Errorf("a group of %v has %d members, not %d: name as many", scheme, size, len(members))
	}

	for slot, m := range members {
		if slices.ContainsFunc(members[:slot], func(o Member) bool { return o.Node == m.Node }) {
			return Group{}, fmt.Errorf("node %d is named twice in a group: each member needs a node of its own", m.Node)
		}
		if m.Tail != scheme.tails.Has(slot) {
			return Group{}, fmt.Errorf("member %v does not fit slot %d of %v: change which members are tails", m, slot, scheme)
		}
	}
	return arrange(1, scheme, slices.Clone(members), nil), nil
}

// Members lists everybody who gets the group's log: the first set in its order,
// then replacements in the order in which they joined. Nobody edits the list.
func (g *Group) Members() []Member {
	switch len(g.Sets) {
	case 0:
		return nil
	case 1:
		return g.Sets[0]
	}
	all := slices.Clone(g.Sets[0])
	for _, c := range g.Changes() {
		all = append(all, c.Fresh)
	}
	return all
}

// String is one line: epoch 2, 4/6 of 0 1 2 3 4 5, 6 for 5.
func (g *Group) String() string {
	if len(g.Sets) == 0 {
		return "no group"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "epoch %d, %v of", g.Epoch, g.Scheme)
	for _, m := range g.Sets[0] {
		fmt.Fprintf(&b, " %v", m)
	}
	for _, c := range g.Changes() {
		fmt.Fprintf(&b, ", %v for %v", c.Fresh, c.Old)
	}
	return b.String()
}
