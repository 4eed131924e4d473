package quorum

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"tornpage/engine/quorum/member"
	"tornpage/experiments/scenario"
	"tornpage/internal/format"
)

// quorums is a System with all its quorums enumerated. The checks take their answers
// from it, and not from the engine's scheme, so that they notice when the engine miscounts.
type quorums struct {
	name   string
	zones  string
	scheme member.Scheme // for the engine

	overlap       bool // every read quorum meets every write quorum
	writes, reads family
	// The sets whose failure leaves no write quorum, no read quorum, or lacks either.
	stopsWrites, stopsReads, stopsService family
}

// family is a set of sets of members, which includes the supersets of each.
type family struct {
	includes []bool         // by set
	minimal  []member.Slots // those that contain no other
	smallest int            // the size of the smallest
}

// newFamily returns the sets that contain one for which rule holds.
func newFamily(members int, rule func(member.Slots) bool) family {
	f := family{includes: make([]bool, 1<<members), smallest: math.MaxInt}
	for set := range member.Slots(1 << members) {
		for slot := range members {
			f.includes[set] = f.includes[set] || f.includes[set&^(1<<slot)]
		}
		if !f.includes[set] && rule(set) {
			f.includes[set], f.minimal, f.smallest = true, append(f.minimal, set), min(f.smallest, set.Count())
		}
	}
	return f
}

func (f family) has(set member.Slots) bool { return f.includes[set] }

func (s System) enumerate(name string) (*quorums, error) {
	n := len(s.Zones)
	if n < member.MinMembers || n > member.MaxMembers {
		return nil, fmt.Errorf("a group has %d to %d copies, not %d", member.MinMembers, member.MaxMembers, n)
	}
	if s.Write == nil {
		return nil, errors.New("the rule Write is nil; give it one for a write quorum")
	}

	var tails member.Slots
	for _, index := range s.Tails {
		if index < 0 || index >= n {
			return nil, fmt.Errorf("the list Tails has %d, but the members are 0 to %d", index, n-1)
		}
		tails |= 1 << index
	}

	all := member.Slots(1<<n - 1)
	q := &quorums{name: name, zones: s.Zones}
	q.writes = newFamily(n, func(set member.Slots) bool { return s.Write(Members{set, s.Zones}) })
	q.stopsWrites = newFamily(n, func(down member.Slots) bool { return !q.writes.has(all &^ down) })

	answers := q.stopsWrites
	if s.Read != nil {
		answers = newFamily(n, func(set member.Slots) bool { return s.Read(Members{set, s.Zones}) })
	}
	q.reads = newFamily(n, func(set member.Slots) bool { return answers.has(set) && set&^tails != 0 })
	q.stopsReads = newFamily(n, func(down member.Slots) bool { return !q.reads.has(all &^ down) })
	q.stopsService = newFamily(n, func(down member.Slots) bool { return q.stopsWrites.has(down) || q.stopsReads.has(down) })
	q.overlap = !slices.ContainsFunc(q.reads.minimal, func(read member.Slots) bool { return !q.stopsWrites.has(read) })

	var err error
	if q.scheme, err = member.NewScheme(s.Zones, tails, q.writes.has, answers.has); err != nil {
		return nil, err
	}
	return q, nil
}

func (q *quorums) String() string { return q.name }

// isRead reports whether the members of a set for which has holds are a read quorum.
func (q *quorums) isRead(set []member.Member, has func(member.Node) bool) bool {
	var slots member.Slots
	for slot, m := range set {
		if has(m.Node) {
			slots |= 1 << slot
		}
	}
	return q.reads.has(slots)
}

// shortfall returns how many more nodes it takes until some membership of them is in the family. It
// needs no particular membership, because a node can hold any slot, or any of its zone in a zone-aware system.
func (q *quorums) shortfall(f family, nodes nodeSet) int {
	if !q.scheme.IsZoneAware() {
		return max(0, f.smallest-nodes.count())
	}

	var available [member.MaxZones]int
	for n := member.Node(0); nodes>>n != 0; n++ {
		if nodes.has(n) {
			available[q.scheme.ZoneOf(n)[0]-'a']++
		}
	}

	least := math.MaxInt
	for _, set := range f.minimal {
		left, missing := available, 0
		for slot, zone := range q.zones {
			if set.Has(slot) && left[zone-'a'] == 0 {
				missing++
			} else if set.Has(slot) {
				left[zone-'a']--
			}
		}
		least = min(least, missing)
	}
	return least
}

func (q *quorums) canWrite(nodes nodeSet) bool { return q.shortfall(q.writes, nodes) == 0 }

// tooFew describes nodes that are no write quorum.
func (q *quorums) tooFew(nodes nodeSet) string {
	return fmt.Sprintf("%d of the %d required nodes", nodes.count(), nodes.count()+q.shortfall(q.writes, nodes))
}

// survivesLostDisk reports whether the other members are a read quorum, from which any one can be refilled.
func (q *quorums) survivesLostDisk() bool { return q.stopsReads.smallest > 1 }

// isRebuildable reports whether a storage monitor must restore the write quorum after so many members are lost.
func (q *quorums) isRebuildable(lost int) bool {
	// A rebuild fills at most two spares. Tails cannot fill one, and a zone-aware system needs particular ones.
	needed := lost - (q.stopsWrites.smallest - 1)
	return needed <= 0 || needed <= 2 && lost < q.stopsReads.smallest && q.scheme.Tails() == 0 && !q.scheme.IsZoneAware()
}

// startNodes returns how many nodes hold segments when a volume begins. Every zone has as many.
func (q *quorums) startNodes() int {
	nodes, zones := 6, zoneNames(q.zones)
	for _, zone := range zones {
		nodes = max(nodes, len(zones)*strings.Count(q.zones, zone))
	}
	return nodes
}

// slotOf returns the slot that the rank-th node of a zone holds in the first group that uses it.
func (q *quorums) slotOf(zone string, rank int) int {
	var slots []int
	for slot, z := range q.zones {
		if string(z) == zone {
			slots = append(slots, slot)
		}
	}
	return slots[rank%len(slots)]
}

func (s *settings) firstMembers() []member.Member {
	return s.quorums.scheme.FirstMembers(0, len(s.quorum.Node.Nodes)-s.quorum.Spares)
}

// lacksReadQuorum reports whether the first group has no read quorum without some nodes.
func (s *settings) lacksReadQuorum(lost []string) bool {
	return !s.quorums.isRead(s.firstMembers(), func(n member.Node) bool { return !slices.Contains(lost, s.quorum.Node.Nodes[n]) })
}

// usableSpares counts the spares outside the zones in which all members are down.
func (s *settings) usableSpares(down member.Slots) (spares int) {
	q, nodes := s.quorums, len(s.quorum.Node.Nodes)
	for n := nodes - s.quorum.Spares; n < nodes; n++ {
		if zone := q.scheme.ZoneOf(member.Node(n)); (Members{down, q.zones}).In(zone) < strings.Count(q.zones, zone) {
			spares++
		}
	}
	return spares
}

// facts implements Design.Facts.
func (s *settings) facts() []scenario.Fact {
	q := s.quorums
	overlap := "yes"
	if !q.overlap {
		overlap = "no, so a recovery can lose acknowledged commits"
	}

	var members []string
	for _, m := range s.firstMembers() {
		members = append(members, fmt.Sprintf("%s (%s)", nodeName(int(m.Node)+1), q.scheme.ZoneOf(m.Node)))
	}

	// A transaction also reads pages, which tails do not have.
	withPages := member.Slots(1<<len(q.zones)-1) &^ q.scheme.Tails()
	commits := func(down member.Slots) bool { return !q.stopsWrites.has(down) && withPages&^down != 0 }
	repairs := func(down member.Slots) bool {
		needed := down.Count() - (q.stopsWrites.smallest - 1)
		return commits(down) || s.quorum.Rebuild > 0 && q.isRebuildable(down.Count()) && needed <= s.usableSpares(down) && !q.stopsReads.has(down)
	}

	repair := q.survives(repairs)
	switch {
	case !q.scheme.Repairable():
		repair = "none, because members cannot be replaced safely"
	case s.quorum.Spares == 0:
		repair = "none, because there are no spares"
	case q.scheme.IsZoneAware():
		repair = "whatever new commits go on without; more only with a read quorum, and spares in the right zones"
	}

	sizes := q.scheme.Quorums()
	if s.quorum.Rebuild == 0 || !q.scheme.Repairable() {
		sizes += ", no storage monitor"
	}

	return []scenario.Fact{
		{Name: "quorums", Value: sizes},
		{Name: "members of the first group", Value: strings.Join(members, ", ")},
		{Name: "every read meets every write", Value: overlap},
		{Name: "new commits go on without", Value: q.survives(commits)},
		{Name: "recovery survives the loss of", Value: q.survives(func(down member.Slots) bool { return !q.stopsService.has(down) })},
		{Name: "repair survives the loss of", Value: repair},
	}
}

// survives describes the failures of which every instance is tolerated.
func (q *quorums) survives(tolerates func(down member.Slots) bool) string {
	zones := zoneNames(q.zones)

	// For each number of failed zones, find the fewest further copies with which a failure is fatal.
	fatal := slices.Repeat([]int{math.MaxInt}, len(zones)+1)
	for down := range member.Slots(1 << len(q.zones)) {
		if tolerates(down) {
			continue
		}

		var perZone []int
		for _, zone := range zones {
			perZone = append(perZone, Members{down, q.zones}.In(zone))
		}
		slices.Sort(perZone)

		left := down.Count()
		for failed := range zones {
			fatal[failed] = min(fatal[failed], left)
			left -= perZone[len(zones)-1-failed]
		}
		fatal[len(zones)] = 0
	}

	if fatal[0] == 1 {
		return "not even one node"
	}
	all := []string{"any " + format.Plural(fatal[0]-1, "node")}
	for failed := 1; fatal[failed] > 0; failed++ {
		text := "any " + format.Plural(failed, "zone")
		if more := fatal[failed] - 1; more > 0 {
			text += " and " + format.Plural(more, "more node")
		}
		all = append(all, text)
	}
	return strings.Join(all, "; ")
}
