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
// tails (1, bit n for member n), the first set's nodes (4 each), and for each
// change the place in the first set (1) and the fresh node (4). The other sets
// follow from these, so bytes cannot name sets that do not fit together.
const headSize, nodeSize, changeSize = 7, 4, 5

var errShort = errors.New("a group's bytes end early: fetch them again from another node")

// Encode appends the group's bytes to dst.
func (g *Group) Encode(dst []byte) []byte {
	if len(g.Sets) == 0 {
		invariant.Broken("Q6", "a group without members is encoded: make groups with New")
	}
	first, changes := g.Sets[0], g.Changes()
	var tails byte
	for i, m := range first {
		if m.Tail {
			tails |= 1 << i
		}
	}
	dst = binary.LittleEndian.AppendUint32(dst, g.Epoch)
	dst = append(dst, byte(g.Scheme), byte(len(changes)), tails)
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
	epoch, scheme, changes, tails := binary.LittleEndian.Uint32(b), Scheme(b[4]), int(b[5]), b[6]
	size := scheme.Size()
	b = b[headSize:]
	if len(b) < size*nodeSize+changes*changeSize {
		return Group{}, nil, errShort
	}
	if epoch == 0 || tails>>size != 0 {
		return Group{}, nil, errkind.Damagedf(
			"a group's bytes with epoch %d and tails %#x of %d members are damaged: fetch them again from another node",
			epoch, tails, size)
	}
	members := make([]Member, size)
	for i := range members {
		members[i] = Member{Node: Node(binary.LittleEndian.Uint32(b)), Tail: tails>>i&1 != 0}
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
