package bundle

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// notes is the course of a world of n facts, of which one may be another.
func notes(t *testing.T, n, other uint64) *Course {
	t.Helper()
	w, err := sim.New(sim.Config{
		Machines: []sim.Machine{{Name: "m"}}, Hosts: []sim.Host{{Name: "p", Machine: "m", Boot: func(host.Machine) {}}},
	})
	require.NoError(t, err)
	defer w.Close()
	c := &Course{Every: 1}
	w.Trace().Full = func(e *trace.Event) { c.see(w, e) }
	for i := uint64(1); i <= n; i++ {
		if i == other {
			w.Boot("p")
		} else {
			w.Note(i, 0)
		}
	}
	return c
}

// A long run keeps fewer events, and a split is still enclosed.
func TestLongCourse(t *testing.T) {
	const n = 2*maxDigests + 7
	a := notes(t, n, 0)
	require.Equal(t, uint64(4), a.Every)
	require.Len(t, a.digests, n/4)
	text, err := parseCourse(&section{text: a.text()})
	require.NoError(t, err)
	require.Equal(t, a, text)
	for _, other := range []uint64{1, 4, 5, maxDigests, n - 1, n} {
		s, differs := a.Split(notes(t, n, other))
		require.True(t, differs)
		require.LessOrEqual(t, s.Event-s.Every+1, other)
		require.GreaterOrEqual(t, s.Event, min(other, n/4*4))
	}
	s, differs := a.Split(notes(t, 100, 50))
	require.True(t, differs)
	require.Equal(t, "events 49 to 52: world note in both, with different arguments", s.String())
	s, differs = notes(t, 90, 0).Split(notes(t, 100, 0))
	require.True(t, differs)
	require.Equal(t, "event 91: was the end of the run, is world note", s.String())
}

func TestSameCode(t *testing.T) {
	a := Environment{Module: "m", Tornpage: "v1", Commit: "c"}
	require.True(t, a.SameCode(a))
	require.False(t, Environment{}.SameCode(Environment{}), "nothing is known")
	b := a
	b.Modified = true
	require.False(t, a.SameCode(b))
	require.False(t, b.SameCode(b))
	b = a
	b.Commit = "d"
	require.False(t, a.SameCode(b))
	require.Equal(t, "commit 0123456789ab with changes, go1 on amd64", Environment{Commit: "0123456789abcdef", Modified: true, Go: "go1", Arch: "amd64"}.String())
}
