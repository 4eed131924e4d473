package member

import (
	"slices"

	"tornpage/engine/wal"
)

// Write reports whether the nodes that has names are a write quorum.
func (g *Group) Write(has func(Node) bool) bool {
	for _, set := range g.Sets {
		if !g.Scheme.canWrite(slotsOf(set, has)) {
			return false
		}
	}
	return len(g.Sets) > 0
}

// Read reports whether the nodes that has names are a read quorum: together
// they have everything that is durable in the group.
func (g *Group) Read(has func(Node) bool) bool {
	// Not any of the sets: see the departure in doc.go.
	return len(g.Sets) > 0 && g.read(g.Sets[0], has)
}

// Heard reports whether the nodes that has names include a read quorum of each set:
// then they know whether the group has changed since.
func (g *Group) Heard(has func(Node) bool) bool {
	return len(g.Sets) > 0 && !slices.ContainsFunc(g.Sets, func(set []Member) bool { return !g.read(set, has) })
}

func (g *Group) read(set []Member, has func(Node) bool) bool {
	return g.Scheme.canRead(slotsOf(set, has))
}

// slotsOf returns the slots of the set whose nodes has names.
func slotsOf(set []Member, has func(Node) bool) (slots Slots) {
	for slot, m := range set {
		if has(m.Node) {
			slots |= 1 << slot
		}
	}
	return slots
}

// Reached is the group's PGCL: the highest LSN up to which a write quorum has
// everything, where scl says how far one node has it (0: nothing). Called for
// every acknowledgement: it does not allocate.
func (g *Group) Reached(scl func(Node) wal.LSN) wal.LSN {
	if len(g.Sets) == 0 {
		return 0
	}

	reached := ^wal.LSN(0)
	for _, set := range g.Sets {
		reached = min(reached, g.reachedBy(set, scl))
	}
	return reached
}

// reachedBy is Reached for one set. The answer is the SCL of some member, so it tries each.
func (g *Group) reachedBy(set []Member, scl func(Node) wal.LSN) (reached wal.LSN) {
	var scls [MaxMembers]wal.LSN
	for slot, m := range set {
		scls[slot] = scl(m.Node)
	}

	for _, candidate := range scls[:len(set)] {
		if candidate <= reached {
			continue
		}

		var complete Slots
		for slot, lsn := range scls[:len(set)] {
			if lsn >= candidate {
				complete |= 1 << slot
			}
		}
		if g.Scheme.canWrite(complete) {
			reached = candidate
		}
	}
	return reached
}
