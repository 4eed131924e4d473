package objects_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/sim"
)

func TestCalls(t *testing.T) {
	run(t, func(_ *sim.World, _ host.Machine, c *objects.Client) {
		long := bytes.Repeat([]byte("0123456789abcde"), 20_000) // ten blocks
		for key, content := range map[string][]byte{"a/b": []byte("one"), "a/b c+%/": long, "a": nil, "b": []byte("x")} {
			require.NoError(t, c.Put(key, content))
			got, err := c.Get(key)
			require.NoError(t, err)
			require.True(t, bytes.Equal(content, got))
		}
		got, err := c.GetRange("a/b c+%/", 32<<10-3, 7)
		require.NoError(t, err)
		require.Equal(t, long[32<<10-3:32<<10+4], got)
		got, err = c.GetRange("a/b", 2, 100)
		require.NoError(t, err)
		require.Equal(t, "e", string(got))

		keys, err := c.List("a/", "")
		require.NoError(t, err)
		require.Equal(t, []string{"a/b", "a/b c+%/"}, keys)
		keys, err = c.List("a", "a")
		require.NoError(t, err)
		require.Equal(t, []string{"a/b", "a/b c+%/"}, keys)

		require.NoError(t, c.Put("a/b", []byte("two")))
		require.NoError(t, c.Delete("b"))
		require.NoError(t, c.Delete("b"))
		got, err = c.Get("a/b")
		require.NoError(t, err)
		require.Equal(t, "two", string(got))
		_, err = c.Get("b")
		require.ErrorIs(t, err, objects.ErrNotFound)

		require.ErrorContains(t, c.Put("", nil), "is no key")
		require.ErrorContains(t, c.Put(strings.Repeat("x", objects.MaxKey+1), nil), "take a shorter one")
		require.ErrorContains(t, c.Put("big", make([]byte, objects.MaxObject+1)), "put it in parts")
	})
}

// TestListPages: a list has more keys than one answer.
func TestListPages(t *testing.T) {
	run(t, func(_ *sim.World, m host.Machine, c *objects.Client) {
		var want []string
		for i := range 2100 {
			want = append(want, fmt.Sprintf("k/%04d", i))
		}
		left := len(want)
		for i := range 30 {
			m.Go("puts", func() {
				for j := i; j < len(want); j += 30 {
					require.NoError(t, c.Put(want[j], nil))
					left--
				}
			})
		}
		for left > 0 {
			m.Sleep(time.Millisecond)
		}
		got, err := c.List("k/", "")
		require.NoError(t, err)
		require.Equal(t, want, got)
	})
}

// TestSilence: a service that cannot be reached is not one without the object
// (O3), and calls end (O5).
func TestSilence(t *testing.T) {
	w := run(t, func(w *sim.World, m host.Machine, c *objects.Client) {
		require.NoError(t, c.Put("k", []byte("v")))
		silence := func() {
			began := m.Now()
			_, err := c.Get("k")
			require.ErrorIs(t, err, objects.ErrUnavailable)
			require.NotErrorIs(t, err, objects.ErrNotFound)
			require.Less(t, m.Now()-began, 3*time.Second)
		}
		w.SetLink("s3", "client", false, false, sim.LinkFaults{Cut: true})
		silence()
		w.SetLink("s3", "client", false, false, sim.LinkFaults{})
		_, err := c.Get("k")
		require.NoError(t, err)
		w.Kill("s3")
		silence()
		w.Boot("s3")
		got, err := c.Get("k")
		require.NoError(t, err)
		require.Equal(t, "v", string(got))
	})
	require.Positive(t, w.Marks()["objects.unavailable"])
}

// TestRot: what is not as it was written is not given out, and not taken for
// something that was never there.
func TestRot(t *testing.T) {
	run(t, func(w *sim.World, _ host.Machine, c *objects.Client) {
		require.NoError(t, c.Put("k", make([]byte, 100<<10)))
		d, err := w.Disk("s3-m", "d")
		require.NoError(t, err)
		_, err = d.Rot("*-k", 1, 1)
		require.NoError(t, err)
		_, err = c.Get("k")
		require.ErrorIs(t, err, objects.ErrDamaged)
	})
}

// BenchmarkPut is small puts from 16 tasks, simulated disks and network included.
func BenchmarkPut(b *testing.B) {
	run(b, func(_ *sim.World, m host.Machine, c *objects.Client) {
		left, next, content := 16, 0, make([]byte, 200)
		b.ReportAllocs()
		b.ResetTimer()
		began := m.Now()
		for range 16 {
			m.Go("puts", func() {
				for next < b.N {
					next++
					require.NoError(b, c.Put(fmt.Sprint("k/", next), content))
				}
				left--
			})
		}
		for left > 0 {
			m.Sleep(time.Millisecond)
		}
		b.ReportMetric(float64(m.Now()-began)/float64(b.N), "virtual-ns/op")
	})
}
