package member_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/quorum/member"
	"tornpage/engine/wal"
)

var fiveOfSix, _ = member.NewScheme(member.InTurn(6), 0, member.AtLeast(5), member.AtLeast(2))

// twoZones writes to both copies in each of two zones, and reads from any two zones.
var twoZones, _ = member.NewScheme("aabbcc", 0,
	func(s member.Slots) bool { return (s & (s >> 1) & 0b10101).Count() >= 2 },
	func(s member.Slots) bool { return ((s | s>>1) & 0b10101).Count() >= 2 })

var schemes = []member.Scheme{member.FourOfSix, member.ThreeOfFour, member.ThreeOfThree, member.TwoOfThree, member.FullAndTail, fiveOfSix, twoZones}

// fresh makes a group on nodes 0 and up.
func fresh(t require.TestingT, s member.Scheme) member.Group {
	members := make([]member.Member, s.Size())
	for i := range members {
		members[i] = member.Member{Node: member.Node(i), Tail: s.Tails().Has(i)}
	}
	g, err := member.New(s, members)
	require.NoError(t, err)
	return g
}

// nodes is a set of the nodes 0 to 7: as many as two changes of six members need.
type nodes uint8

func (s nodes) has(n member.Node) bool { return s>>n&1 != 0 }

// quorums enumerates the sets of nodes that is accepts.
func quorums(is func(func(member.Node) bool) bool) []nodes {
	var all []nodes
	for s := range 256 {
		if is(nodes(s).has) {
			all = append(all, nodes(s))
		}
	}
	return all
}

// edges calls f for every change of every group that can be made, up to the
// names of the nodes: none, one or two changes under way.
func edges(t *testing.T, s member.Scheme, f func(before, after member.Group)) {
	ok := func(g member.Group, err error) member.Group {
		require.NoError(t, err)
		return g
	}
	end := func(g member.Group) {
		for _, c := range g.Changes() {
			f(g, ok(g.Revert(c.Fresh.Node)))
			f(g, ok(g.Complete(c.Old.Node)))
		}
	}
	spare := member.Node(s.Size())
	none := fresh(t, s)
	for _, a := range none.Members() {
		one := ok(none.Suspect(a.Node, member.Member{Node: spare, Tail: a.Tail}))
		f(none, one)
		end(one)
		for _, b := range none.Members() {
			if a != b {
				two := ok(one.Suspect(b.Node, member.Member{Node: spare + 1, Tail: b.Tail}))
				f(one, two)
				end(two)
			}
		}
	}
}

func requireMeet(t *testing.T, what string, as, bs []nodes, groups ...member.Group) {
	require.NotEmpty(t, as, what)
	require.NotEmpty(t, bs, what)
	for _, a := range as {
		for _, b := range bs {
			if a&b == 0 {
				t.Fatalf("%s: %08b and %08b (lowest bit: node 0) share no node: %+v", what, a, b, groups)
			}
		}
	}
}

// TestQuorumsMeet holds Q1, Q2 and Q7 by enumeration.
func TestQuorumsMeet(t *testing.T) {
	for _, s := range schemes {
		edges(t, s, func(before, after member.Group) {
			require.Equal(t, before.Epoch+1, after.Epoch)
			oldWrites, writes, reads := quorums(before.Write), quorums(after.Write), quorums(after.Read)
			requireMeet(t, "write, read", writes, reads, after)
			requireMeet(t, "write, write", writes, writes, after)
			requireMeet(t, "write before, read after a change", oldWrites, reads, before, after)
			requireMeet(t, "write before, write after a change", oldWrites, writes, before, after)
			requireMeet(t, "write after a change, heard before", writes, quorums(before.Heard), before, after)
		})
	}
}

// TestChangesStopNoWrites holds Q3: whoever nobody suspects goes on alone.
func TestChangesStopNoWrites(t *testing.T) {
	for _, s := range schemes {
		edges(t, s, func(before, after member.Group) {
			var suspects nodes
			for _, c := range slices.Concat(before.Changes(), after.Changes()) {
				suspects |= 1<<c.Old.Node | 1<<c.Fresh.Node
			}
			for _, q := range quorums(before.Write) {
				if q&suspects == 0 {
					require.True(t, after.Write(q.has), "%v, then %v: %08b", &before, &after, q)
				}
			}
			if s == member.FourOfSix && len(after.Changes()) > 0 {
				require.True(t, after.Write((0b111111 &^ suspects).has), "%v: who is left suffices", &after)
			}
		})
	}
}

// TestSchemes holds the one rule of quorum.go against each scheme's own words.
func TestSchemes(t *testing.T) {
	words := map[member.Scheme]struct{ write, read func(full, tail int) bool }{
		member.FourOfSix:    {func(f, _ int) bool { return f >= 4 }, func(f, _ int) bool { return f >= 3 }},
		fiveOfSix:           {func(f, _ int) bool { return f >= 5 }, func(f, _ int) bool { return f >= 2 }},
		member.ThreeOfFour:  {func(f, _ int) bool { return f >= 3 }, func(f, _ int) bool { return f >= 2 }},
		member.ThreeOfThree: {func(f, _ int) bool { return f == 3 }, func(f, _ int) bool { return f >= 1 }},
		member.TwoOfThree:   {func(f, _ int) bool { return f >= 2 }, func(f, _ int) bool { return f >= 2 }},
		member.FullAndTail: {func(f, t int) bool { return f+t >= 4 || f == 3 },
			func(f, t int) bool { return f+t >= 3 && f >= 1 }},
	}
	for s := range words {
		g := fresh(t, s)
		for i := range 256 {
			full, tail := 0, 0
			for _, m := range g.Members() {
				switch {
				case nodes(i).has(m.Node) && m.Tail:
					tail++
				case nodes(i).has(m.Node):
					full++
				}
			}
			require.Equal(t, words[s].write(full, tail), g.Write(nodes(i).has), "%v: write by %08b", &g, i)
			require.Equal(t, words[s].read(full, tail), g.Read(nodes(i).has), "%v: read by %08b", &g, i)
		}
	}
}

// anyGroup draws a scheme and up to two changes.
func anyGroup(t *rapid.T) member.Group {
	g := fresh(t, rapid.SampledFrom(schemes).Draw(t, "scheme"))
	suspects := rapid.Permutation(g.Members()).Draw(t, "suspects")
	for i := range rapid.IntRange(0, 2).Draw(t, "changes") {
		var err error
		g, err = g.Suspect(suspects[i].Node, member.Member{Node: member.Node(g.Scheme.Size() + i), Tail: suspects[i].Tail})
		require.NoError(t, err)
	}
	return g
}

// TestReached holds Q5: the definition, tried for every LSN that a node has.
func TestReached(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := anyGroup(t)
		lsn := rapid.OneOf(rapid.Uint64Range(0, 8), rapid.Uint64())
		scls := rapid.SliceOfN(lsn, 8, 8).Draw(t, "scls")
		var want wal.LSN
		for _, l := range scls {
			if g.Write(func(n member.Node) bool { return scls[n] >= l }) {
				want = max(want, wal.LSN(l))
			}
		}
		require.Equal(t, want, g.Reached(func(n member.Node) wal.LSN { return wal.LSN(scls[n]) }), "%v", &g)
	})
}

func TestReachedAllocatesNothing(t *testing.T) {
	g, scls := twoChanges(t)
	require.Zero(t, testing.AllocsPerRun(100, func() {
		g.Reached(func(n member.Node) wal.LSN { return scls[n] })
	}))
}

func twoChanges(t require.TestingT) (member.Group, []wal.LSN) {
	g := fresh(t, member.FourOfSix)
	for i := range member.Node(2) {
		var err error
		g, err = g.Suspect(i, member.Member{Node: 6 + i})
		require.NoError(t, err)
	}
	return g, []wal.LSN{130, 120, 140, 110, 140, 130, 90, 100}
}

// BenchmarkReached is what an acknowledgement costs: in one set, in four.
func BenchmarkReached(b *testing.B) {
	two, scls := twoChanges(b)
	none := fresh(b, member.FourOfSix)
	for _, c := range []struct {
		name string
		g    member.Group
	}{{"sets=1", none}, {"sets=4", two}} {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				scls[i%6]++
				c.g.Reached(func(n member.Node) wal.LSN { return scls[n] })
			}
		})
	}
}
