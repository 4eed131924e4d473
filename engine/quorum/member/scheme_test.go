package member_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/quorum/member"
	"tornpage/engine/wal"
)

func TestEveryScheme(t *testing.T) {
	for size := 3; size <= 6; size++ {
		for n := range size * size {
			write, read := n/size+1, n%size+1
			s, err := member.NewScheme(size, write, read)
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

			if s.Repairable() {
				require.Greater(t, write+read, size)
				require.Greater(t, 2*write, size)
			}
		}
	}
}

func TestNewScheme(t *testing.T) {
	s, err := member.NewScheme(6, 4, 3)
	require.NoError(t, err)
	require.Equal(t, member.FourOfSix, s, "stored groups have this number")

	for _, sizes := range [][3]int{{7, 4, 4}, {2, 2, 1}, {6, 7, 1}, {6, 4, 0}} {
		_, err := member.NewScheme(sizes[0], sizes[1], sizes[2])
		require.Error(t, err, sizes)
	}
}
