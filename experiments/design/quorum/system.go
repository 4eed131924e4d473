package quorum

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tornpage/engine/quorum/member"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
)

// System is a quorum system: the members of a protection group, and which of them can write and read.
// Its methods return designs, whose checks, declared availability and aimed faults follow from it.
//
// A set that contains a quorum is one too. Reads need not meet writes: a hunt then shows what is lost.
type System struct {
	// Zones has the zone of each of 3 to 12 members, as a letter from a to f: "aabbcc" is Aurora's placement.
	Zones string
	// Write reports whether a commit is durable once these members have synced it.
	Write func(Members) bool
	// Read reports whether a new writer may recover from these members. By default, it may if they meet every write quorum.
	Read func(Members) bool
	// Tails optionally lists the members that keep only WAL, by their index in Zones. A read also needs a member with pages.
	Tails []int
}

// Members is a set of the members of a System.
type Members struct {
	slots member.Slots
	zones string
}

// Count returns the size of the set.
func (m Members) Count() int { return m.slots.Count() }

// Has reports whether the set includes the member with an index in System.Zones.
func (m Members) Has(index int) bool { return m.slots.Has(index) }

// In returns how many of the set lie in a zone, such as "a".
func (m Members) In(zone string) (count int) {
	for slot, z := range m.zones {
		if m.Has(slot) && string(z) == zone {
			count++
		}
	}
	return count
}

// ZonesWith returns the number of zones in which at least n of the set lie.
func (m Members) ZonesWith(n int) (count int) {
	for _, zone := range zoneNames(m.zones) {
		if m.In(zone) >= n {
			count++
		}
	}
	return count
}

func zoneNames(zones string) []string {
	return slices.Compact(slices.Sorted(strings.SplitSeq(zones, "")))
}

// Design returns the design quorum with this system in place of the setting quorum.scheme. Rename the result.
func (s System) Design() scenario.Design { return s.apply(singleWriterDesign) }

// Failover does the same for the design failover.
func (s System) Failover() scenario.Design { return s.apply(failoverDesign) }

// apply returns a design whose runs end with an error if the system is invalid.
func (s System) apply(design func(fixed *quorums) scenario.Design) scenario.Design {
	q, err := s.enumerate("its own")
	d := design(q)
	if err != nil {
		d.Build = func(*scenario.Env) (scenario.Topology, error) {
			return scenario.Topology{}, scenario.InputError{Err: fmt.Errorf("quorum.System: %w", err)}
		}
	}
	d.RealSystem, d.CellNotes = "", nil
	return d
}

const (
	schemeKey       = "quorum.scheme"
	fullAndTailName = "full+tail"
	schemeForms     = "W/N, W/N+readR, " + fullAndTailName
)

var (
	schemePattern = regexp.MustCompile(`^(\d\d?)/(\d\d?)(?:\+read(\d\d?))?$`)
	fourOfSix, _  = parseScheme("4/6")
)

func readScheme(v *scenario.Values) *quorums {
	field := v.Config(schemeKey, "W/N or W/N+readR: the write and read quorums of 3 to 12 copies; full+tail: three of six hold only WAL").
		Sometimes(fullAndTailName, "3/4", "2/3", "3/3", "5/6")
	return setting.Parsed(field, fourOfSix, schemeForms, parseScheme)
}

// parseScheme reads a value of quorum.scheme, such as 5/6 or 4/6+read2.
func parseScheme(text string) (*quorums, error) {
	atLeast := func(n int) func(Members) bool { return func(m Members) bool { return m.Count() >= n } }

	if text == fullAndTailName {
		write := func(m Members) bool { return m.Count() >= 4 || m.Has(0) && m.Has(1) && m.Has(2) }
		return System{Zones: member.InTurn(6), Write: write, Read: atLeast(3), Tails: []int{3, 4, 5}}.enumerate(text)
	}

	parts := schemePattern.FindStringSubmatch(text)
	if parts == nil {
		return nil, errors.New("want a write quorum such as 4/6, one with its read quorum such as 3/6+read4, or " + fullAndTailName)
	}

	write, _ := strconv.Atoi(parts[1])
	members, _ := strconv.Atoi(parts[2])
	read, err := strconv.Atoi(parts[3])
	if err != nil {
		// The smallest that meets every write quorum, unless a writer could then not restart on the nodes that it commits on.
		read = min(members-write+1, write)
	}

	return System{Zones: member.InTurn(members), Write: atLeast(write), Read: atLeast(read)}.enumerate(text)
}
