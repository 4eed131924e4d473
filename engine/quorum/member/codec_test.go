package member_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/invariant"
	"tornpage/engine/quorum/member"
)

func TestRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := anyGroup(t)
		g.Epoch = rapid.Uint32Min(1).Draw(t, "epoch")
		b := g.Encode([]byte("before"))
		got, rest, err := member.Decode(append(b[6:], "behind"...))
		require.NoError(t, err)
		require.Equal(t, g, got)
		require.Equal(t, "behind", string(rest))
		for n := range len(b) - 6 {
			_, _, err = member.Decode(b[6 : 6+n])
			require.Error(t, err, "%d bytes of %d", n, len(b)-6)
		}
	})
}

// TestNoGroup: the zero value has no quorum, rather than one of nobody.
func TestNoGroup(t *testing.T) {
	var g member.Group
	all := func(member.Node) bool { return true }
	require.False(t, g.Write(all))
	require.False(t, g.Read(all))
	require.Zero(t, g.Reached(nil))
	require.Empty(t, g.Members())
	require.Equal(t, "no group", g.String())
	_, err := member.New(member.Scheme{}, nil)
	require.Error(t, err)
	defer func() { require.IsType(t, &invariant.Violation{}, recover()) }()
	g.Encode(nil)
}

// FuzzDecode holds Q6: what is accepted can be used, and has these bytes only.
func FuzzDecode(f *testing.F) {
	for _, s := range schemes {
		g := fresh(f, s)
		f.Add(g.Encode(nil))
	}
	two, _ := twoChanges(f)
	f.Add(two.Encode(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		g, rest, err := member.Decode(b)
		if err != nil {
			return
		}
		require.Equal(t, b[:len(b)-len(rest)], g.Encode(nil))
		all := func(member.Node) bool { return true }
		require.True(t, g.Write(all) && g.Read(all), "%v", &g)
		for _, c := range g.Changes() {
			_, err := g.Complete(c.Old.Node)
			require.NoError(t, err)
		}
	})
}
