package member

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"tornpage/engine/errkind"
	"tornpage/engine/invariant"
)

// A group's bytes, little endian: epoch (4), scheme (1), number of changes (1),
// the first eight tails (1, bit n for member n), the scheme if it is spelledOut, the first
// set's nodes (4 each), and for each change the place in the first set (1) and the fresh
// node (4). The other sets follow from these, so bytes cannot name sets that do not fit together.
const headSize, nodeSize, changeSize = 7, 4, 5

// spelledOut stands for a scheme without a number. It is followed by the number of members (1),
// their zones (1 each), the tails (2), and a bit for each set of members, for writes and then for reads.
const spelledOut = 255

// The schemes of the papers are stored as their index in named. The other thresholds of up to six members
// are stored as firstThreshold plus a number whose digits, in base 6, are the size and the two quorums.
const firstThreshold = 100

func named() [5]Scheme {
	return [...]Scheme{FourOfSix, ThreeOfFour, ThreeOfThree, TwoOfThree, FullAndTail}
}

func (s Scheme) number() byte {
	all := named()
	if i := slices.Index(all[:], s); i >= 0 {
		return byte(i)
	}

	size, write, read := s.Size(), s.writes.threshold(), s.reads.threshold()
	if size > 6 || s != threshold(size, write, read) {
		return spelledOut
	}
	return byte(firstThreshold + ((size-MinMembers)*6+write-1)*6 + read - 1)
}

var errShort = errors.New("a group's bytes end early: fetch them again from another node")

// Encode appends the group's bytes to dst.
func (g *Group) Encode(dst []byte) []byte {
	if len(g.Sets) == 0 {
		invariant.Broken("Q6", "a group without members is encoded: make groups with New")
	}
	first, changes := g.Sets[0], g.Changes()
	number := g.Scheme.number()
	dst = binary.LittleEndian.AppendUint32(dst, g.Epoch)
	dst = append(dst, number, byte(len(changes)), byte(g.Scheme.tails))
	if s := g.Scheme; number == spelledOut {
		dst = append(append(dst, byte(s.Size())), s.zones...)
		dst = binary.LittleEndian.AppendUint16(dst, uint16(s.tails))
		dst = append(append(dst, s.writes...), s.reads...)
	}
	for _, m := range first {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(m.Node))
	}
	for _, c := range changes {
		dst = append(dst, byte(slices.Index(first, c.Old)))
		dst = binary.LittleEndian.AppendUint32(dst, uint32(c.Fresh.Node))
	}
	return dst
}

// Decode reads a group that Encode wrote and returns the bytes behind it.
func Decode(b []byte) (g Group, rest []byte, err error) {
	if len(b) < headSize {
		return Group{}, nil, errShort
	}
	epoch, number, changes, tails := binary.LittleEndian.Uint32(b), b[4], int(b[5]), b[6]
	scheme, b, err := decodeScheme(number, b[headSize:])
	if err != nil {
		return Group{}, nil, err
	}

	size := scheme.Size()
	if len(b) < size*nodeSize+changes*changeSize {
		return Group{}, nil, errShort
	}
	if epoch == 0 || tails != byte(scheme.tails) || number != scheme.number() {
		return Group{}, nil, errkind.Damagedf(
			"a group's bytes with epoch %d and tails %#x of %d members are damaged: fetch them again from another node",
			epoch, tails, size)
	}
	members := make([]Member, size)
	for i := range members {
		members[i] = Member{Node: Node(binary.LittleEndian.Uint32(b)), Tail: scheme.tails.Has(i)}
		b = b[nodeSize:]
	}
	if g, err = New(scheme, members); err != nil {
		return Group{}, nil, errkind.Damagedf("a group's bytes are damaged: %w", err)
	}
	for range changes {
		slot := int(b[0])
		if slot >= size {
			return Group{}, nil, fmt.Errorf("a group's bytes replace member %d of %d: fetch them again from another node", slot, size)
		}
		fresh := Member{Node: Node(binary.LittleEndian.Uint32(b[1:])), Tail: members[slot].Tail}
		if g, err = g.Suspect(members[slot].Node, fresh); err != nil {
			return Group{}, nil, errkind.Damagedf("a group's bytes are damaged: %w", err)
		}
		b = b[changeSize:]
	}
	g.Epoch = epoch
	return g, b, nil
}

// decodeScheme returns the scheme with a number, and the bytes behind it if it is spelled out.
func decodeScheme(number byte, b []byte) (s Scheme, rest []byte, err error) {
	if int(number) < len(named()) {
		return named()[number], b, nil
	}
	if digits := int(number) - firstThreshold; digits >= 0 && number != spelledOut {
		if s = threshold(digits/36+MinMembers, digits/6%6+1, digits%6+1); s.Size() > 0 {
			return s, b, nil
		}
	}
	if len(b) == 0 {
		return Scheme{}, nil, errShort
	}

	size := int(b[0])
	if number != spelledOut || size < MinMembers || size > MaxMembers {
		return Scheme{}, nil, errkind.Damagedf("a group's bytes with scheme %d are damaged: fetch them again from another node", number)
	}
	tableSize := 1 << size / 8
	if len(b) < 1+size+2+2*tableSize {
		return Scheme{}, nil, errShort
	}

	zones, tails, tables := string(b[1:1+size]), Slots(binary.LittleEndian.Uint16(b[1+size:])), b[1+size+2:]
	writes, reads := family(tables[:tableSize]), family(tables[tableSize:2*tableSize])
	if s, err = NewScheme(zones, tails, writes.has, reads.has); err != nil {
		return Scheme{}, nil, errkind.Damagedf("a group's bytes are damaged: %w", err)
	}
	return s, tables[2*tableSize:], nil
}
