package member_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/quorum/member"
	"tornpage/engine/wal"
)

func TestEveryScheme(t *testing.T) {
	for size := 3; size <= 9; size++ {
		for n := range size * size {
			write, read := n/size+1, n%size+1
			s, err := member.NewScheme(member.InTurn(size), 0, member.AtLeast(write), member.AtLeast(read))
			require.NoError(t, err)

			g := fresh(t, s)
			decoded, _, err := member.Decode(g.Encode(nil))
			require.NoError(t, err)
			require.Equal(t, g, decoded)

			// Node i has the WAL up to i+1.
			require.EqualValues(t, size-write+1, g.Reached(func(n member.Node) wal.LSN { return wal.LSN(n + 1) }))
			for up := range size + 1 {
				isUp := func(n member.Node) bool { return int(n) < up }
				require.Equal(t, up >= write, g.Write(isUp))
				require.Equal(t, up >= read, g.Read(isUp))
			}

			require.Equal(t, write+read > size && read <= write, s.Repairable())
			require.False(t, s.IsZoneAware())
		}
	}
}

// Storage nodes and registers have stored these numbers.
func TestStoredSchemeNumbers(t *testing.T) {
	threshold := func(size, write, read int) member.Scheme {
		s, err := member.NewScheme(member.InTurn(size), 0, member.AtLeast(write), member.AtLeast(read))
		require.NoError(t, err)
		return s
	}

	for number, s := range map[byte]member.Scheme{
		0: threshold(6, 4, 3), 1: threshold(4, 3, 2), 2: threshold(3, 3, 1), 3: threshold(3, 2, 2), 4: member.FullAndTail,
		100: threshold(3, 1, 1), 186: threshold(5, 3, 3), 233: threshold(6, 5, 2), 243: threshold(6, 6, 6),
	} {
		g := fresh(t, s)
		require.Equal(t, number, g.Encode(nil)[4], s)
	}
}

func TestInvalidSchemes(t *testing.T) {
	for _, c := range []struct {
		zones       string
		tails       member.Slots
		write, read int
		want        string
	}{
		{"ab", 0, 2, 1, "3 to 12 copies"},
		{"abcabcabcabca", 0, 7, 7, "3 to 12 copies"},
		{"abd", 0, 2, 2, "none left out"},
		{"abcdefg", 0, 4, 4, "at most 6"},
		{"abc", 0b111, 2, 2, "must have pages"},
		{"abc", 0, 4, 1, "1 to 3"},
		{"abc", 0, 2, 0, "1 to 3"},
	} {
		_, err := member.NewScheme(c.zones, c.tails, member.AtLeast(c.write), member.AtLeast(c.read))
		require.ErrorContains(t, err, c.want)
	}
}

func TestMembersBeginInTheirZones(t *testing.T) {
	s, err := member.NewScheme("aaabbcde", 0, member.AtLeast(5), member.AtLeast(4))
	require.NoError(t, err)

	for group := range 5 {
		members := s.FirstMembers(group, 15)
		_, err := member.New(s, members)
		require.NoError(t, err)
		for slot, m := range members {
			require.True(t, s.IsHome(m.Node, slot))
		}
	}
}
