package member

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strings"
)

// Limits of a scheme. Its quorums are stored as one bit for each set of members.
const (
	MinMembers, MaxMembers = 3, 12
	MaxZones               = 6
)

// Slots is a set of positions in a protection group, with bit i for the i-th member.
// A replacement takes the slot of the member that it replaces.
type Slots uint16

// Has reports whether the set includes a slot.
func (s Slots) Has(slot int) bool { return s>>slot&1 != 0 }

// Count returns the size of the set.
func (s Slots) Count() int { return bits.OnesCount16(uint16(s)) }

// Scheme is a quorum system: the members of a protection group, their zones, and the sets of
// them that can write and read. Schemes are immutable, and can be compared with ==.
type Scheme struct {
	zones         string // a letter for each slot, from a on
	tails         Slots  // these keep only WAL, and no pages
	writes, reads family

	// The remaining fields follow from those above.
	isRepairable bool
	isZoneAware  bool
}

// family is a set of Slots: bit s says whether s belongs to it.
type family string

func newFamily(members int, includes func(Slots) bool) family {
	table := make([]byte, 1<<members/8)
	for s := range Slots(1 << members) {
		if includes(s) {
			table[s/8] |= 1 << (s % 8)
		}
	}
	return family(table)
}

func (f family) has(s Slots) bool { return f[s/8]>>(s%8)&1 != 0 }

// threshold returns how many of the first members it takes to be in the family.
func (f family) threshold() (n int) {
	for !f.has(1<<n - 1) {
		n++
	}
	return n
}

// The schemes of the Aurora papers.
var (
	FourOfSix    = threshold(6, 4, 3)
	ThreeOfFour  = threshold(4, 3, 2)
	ThreeOfThree = threshold(3, 3, 1)
	TwoOfThree   = threshold(3, 2, 2)
	// FullAndTail has a full segment and a tail in each zone. A write needs any four, or all full ones.
	FullAndTail, _ = NewScheme(InTurn(6), 0b111000, func(s Slots) bool { return s.Count() >= 4 || s&0b111 == 0b111 }, AtLeast(3))
)

// InTurn returns the zones of members that take the zones a, b and c in turn.
func InTurn(members int) string { return strings.Repeat("abc", members/3+1)[:members] }

// AtLeast returns the rule that any n members are a quorum.
func AtLeast(n int) func(Slots) bool { return func(s Slots) bool { return s.Count() >= n } }

func threshold(members, write, read int) Scheme {
	s, _ := NewScheme(InTurn(members), 0, AtLeast(write), AtLeast(read)) // invalid sizes give the scheme without members
	return s
}

// NewScheme returns the scheme whose i-th member lies in the zone zones[i]. A rule that accepts a set
// must accept its supersets. Reads need not meet writes, so that a run can show what is lost then.
func NewScheme(zones string, tails Slots, write, read func(Slots) bool) (Scheme, error) {
	members := len(zones)
	if members < MinMembers || members > MaxMembers {
		return Scheme{}, fmt.Errorf("a group has %d to %d copies, not %d", MinMembers, MaxMembers, members)
	}

	used := slices.Compact(slices.Sorted(slices.Values([]byte(zones))))
	if len(used) > MaxZones || used[0] != 'a' || int(used[len(used)-1]-'a') != len(used)-1 {
		return Scheme{}, fmt.Errorf("the zones are %q; name at most %d, with the letters from a on and none left out", zones, MaxZones)
	}

	all := Slots(1<<members - 1)
	if tails >= all {
		return Scheme{}, errors.New("the tails must be members, and at least one member must have pages")
	}

	s := Scheme{zones: zones, tails: tails, writes: newFamily(members, write), reads: newFamily(members, read), isRepairable: true}
	if !s.canWrite(all) || !s.canRead(all) || s.canWrite(0) || s.reads.has(0) {
		return Scheme{}, fmt.Errorf("a write and a read must each need 1 to %d of the %[1]d copies", members)
	}

	for set := range all {
		// A read quorum must meet every write quorum (rule Q1). A write quorum must also
		// suffice for the read with which a takeover begins, so that writes meet each other.
		if s.canWrite(set) && (s.canRead(all&^set) || !s.canRead(set)) {
			s.isRepairable = false
		}

		first := Slots(1<<set.Count() - 1) // as many members, but the first ones
		if s.canWrite(set) != s.canWrite(first) || s.canRead(set) != s.canRead(first) {
			s.isZoneAware = true
		}
	}
	return s, nil
}

func (s Scheme) canWrite(up Slots) bool { return s.writes.has(up) }

// canRead needs a full segment too, because tails have no pages.
func (s Scheme) canRead(up Slots) bool { return s.reads.has(up) && up&^s.tails != 0 }

// Size returns the number of members of a group.
func (s Scheme) Size() int { return len(s.zones) }

// Tails returns the members that keep only WAL.
func (s Scheme) Tails() Slots { return s.tails }

// Repairable reports whether members can be replaced safely.
func (s Scheme) Repairable() bool { return s.isRepairable }

// Zones returns the number of zones. Storage nodes take them in turn: see ZoneOf.
func (s Scheme) Zones() int { return int(slices.Max([]byte(s.zones))-'a') + 1 }

// ZoneOf returns the zone of a storage node.
func (s Scheme) ZoneOf(n Node) string { return string(rune('a' + int(n)%s.Zones())) }

// IsHome reports whether a node lies in the zone of a slot.
func (s Scheme) IsHome(n Node, slot int) bool { return s.ZoneOf(n) == s.zones[slot:slot+1] }

// IsZoneAware reports whether it matters which members answer, and not only how many.
// Such a rule would lose its meaning if a member were replaced by a node of another zone.
// FullAndTail distinguishes its members by their pages only, which a replacement copies.
func (s Scheme) IsZoneAware() bool { return s.isZoneAware && s != FullAndTail }

// FirstMembers returns the members with which a group begins on so many nodes. Each zone needs
// a node for each of its slots. Consecutive groups begin at consecutive nodes of a zone.
func (s Scheme) FirstMembers(group, nodes int) []Member {
	zones := s.Zones()
	perZone := max(1, nodes/zones)

	members := make([]Member, s.Size())
	for slot, zone := range s.zones {
		rank := strings.Count(s.zones[:slot], string(zone))
		node := int(zone-'a') + zones*((group+rank)%perZone)
		members[slot] = Member{Node: Node(node), Tail: s.tails.Has(slot)}
	}
	return members
}

// String names the scheme by its write quorum, if any so many members are one.
func (s Scheme) String() string {
	if s == FullAndTail {
		return "4/6 with 3 tails"
	}
	if s.Size() == 0 || s.isZoneAware {
		return fmt.Sprintf("quorums in the zones %q", s.zones)
	}
	return fmt.Sprintf("%d/%d", s.writes.threshold(), s.Size())
}

// Quorums names the write and the read quorum.
func (s Scheme) Quorums() string {
	if s.IsZoneAware() {
		return s.String()
	}
	return fmt.Sprintf("write quorum %v, read quorum %d/%d", s, s.reads.threshold(), s.Size())
}
