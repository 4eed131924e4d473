package member

import "fmt"

// Scheme is a quorum design: how many members there are, how many of them a
// write needs and how many a read.
type Scheme uint8

// The named schemes. NewScheme makes the others.
const (
	FourOfSix    Scheme = iota // writes 4/6, reads 3/6
	ThreeOfFour                // writes 3/4, reads 2/4
	ThreeOfThree               // writes 3/3, reads 1/3
	TwoOfThree                 // writes 2/3, reads 2/3
	FullAndTail                // 3 full, 3 tail; writes 4/6 or all full, reads 3/6 with one full
)

// The sizes that a group can have.
const minMembers, maxMembers = 3, 6

// firstUnnamed is the first scheme without a name. Its distance from there has the number of members,
// the write quorum and the read quorum as digits in base maxMembers. Storage nodes store that number.
const firstUnnamed = 100

// NewScheme returns the scheme without tails that has the given quorums. They need not overlap.
func NewScheme(members, write, read int) (Scheme, error) {
	if members < minMembers || members > maxMembers {
		return 0, fmt.Errorf("a group has %d to %d copies, not %d", minMembers, maxMembers, members)
	}
	if min(write, read) < 1 || max(write, read) > members {
		return 0, fmt.Errorf("a quorum of %d copies has 1 to %[1]d of them, but a write would need %d and a read %d", members, write, read)
	}

	for s := range FullAndTail {
		if n, _, w, r := s.sizes(); n == members && w == write && r == read {
			return s, nil
		}
	}
	return Scheme(firstUnnamed + ((members-minMembers)*maxMembers+write-1)*maxMembers + read - 1), nil
}

// sizes says how many members there are, tails among them, and how many of
// them a write and a read need. A scheme that does not exist has no members.
func (s Scheme) sizes() (members, tails, write, read int) {
	switch s {
	case FourOfSix:
		return 6, 0, 4, 3
	case ThreeOfFour:
		return 4, 0, 3, 2
	case ThreeOfThree:
		return 3, 0, 3, 1
	case TwoOfThree:
		return 3, 0, 2, 2
	case FullAndTail:
		return 6, 3, 4, 3
	}

	digits := int(s) - firstUnnamed
	members, write, read = digits/maxMembers/maxMembers+minMembers, digits/maxMembers%maxMembers+1, digits%maxMembers+1
	if digits < 0 || members > maxMembers || max(write, read) > members {
		return 0, 0, 0, 0
	}
	return members, 0, write, read
}

// Quorums returns how many members a write needs, and how many a read.
func (s Scheme) Quorums() (write, read int) {
	_, _, write, read = s.sizes()
	return write, read
}

// Repairable reports whether members may be replaced. For that, a write quorum must meet
// every other quorum (rule Q1), and must suffice for the read with which a takeover begins.
func (s Scheme) Repairable() bool {
	members, _, write, read := s.sizes()
	return write+read > members && read <= write
}

// Size is the number of members of a group; 0 for a scheme that does not exist.
func (s Scheme) Size() int {
	members, _, _, _ := s.sizes()
	return members
}

// Spare is how many members a write can do without.
func (s Scheme) Spare() int {
	members, _, write, _ := s.sizes()
	return members - write
}

// String names the scheme by its write quorum.
func (s Scheme) String() string {
	members, tails, write, _ := s.sizes()
	switch {
	case members == 0:
		return fmt.Sprintf("scheme %d", uint8(s))
	case tails > 0:
		return fmt.Sprintf("%d/%d with %d tails", write, members, tails)
	}
	return fmt.Sprintf("%d/%d", write, members)
}
