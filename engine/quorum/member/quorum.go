package member

import (
	"slices"

	"tornpage/engine/wal"
)

// One rule serves every scheme: a write needs enough members or all full ones,
// a read enough members with a full one among them. Without tails the second
// halves say nothing new.

// Write reports whether the nodes that has names are a write quorum.
func (g *Group) Write(has func(Node) bool) bool {
	_, _, write, _ := g.Scheme.sizes()
	for _, set := range g.Sets {
		if all, full, fulls := count(set, has); all < write && full < fulls {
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
	_, _, _, read := g.Scheme.sizes()
	all, full, _ := count(set, has)
	return all >= read && full > 0
}

// count says how many members of the set has names, how many of these are full,
// and how many full ones the set has.
func count(set []Member, has func(Node) bool) (all, full, fulls int) {
	for _, m := range set {
		in := has(m.Node)
		if in {
			all++
		}
		if !m.Tail {
			fulls++
			if in {
				full++
			}
		}
	}
	return all, full, fulls
}

// Reached is the group's PGCL: the highest LSN up to which a write quorum has
// everything, where scl says how far one node has it (0: nothing). Called for
// every acknowledgement: it does not allocate.
func (g *Group) Reached(scl func(Node) wal.LSN) wal.LSN {
	if len(g.Sets) == 0 {
		return 0
	}
	members, _, write, _ := g.Scheme.sizes()
	reached := ^wal.LSN(0)
	for _, set := range g.Sets {
		reached = min(reached, reachedBy(set, members-write, scl))
	}
	return reached
}

// reachedBy is Reached for one set, of which spare members may lag behind.
func reachedBy(set []Member, spare int, scl func(Node) wal.LSN) wal.LSN {
	var lowest [maxMembers]wal.LSN // ascending
	full := ^wal.LSN(0)            // the lowest of the full members
	for n, m := range set {
		l := scl(m.Node)
		if !m.Tail {
			full = min(full, l)
		}
		for i := range n {
			lowest[i], l = min(lowest[i], l), max(lowest[i], l)
		}
		lowest[n] = l
	}
	return max(lowest[spare], full)
}
