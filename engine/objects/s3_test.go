package objects_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

func TestRanges(t *testing.T) {
	run(t, func(_ *sim.World, _ host.Machine, c *objects.Client) {
		require.NoError(t, c.Put("k", []byte("abcdef")))
		for _, offset := range []int64{-1, 6, 7, 1<<32 + 2, math.MaxInt64} {
			_, err := c.GetRange64("k", offset, 2)
			require.ErrorIs(t, err, objects.ErrRange, "offset %d", offset)
		}
		got, err := c.GetRange64("k", 2, 1<<32+1)
		require.NoError(t, err)
		require.Equal(t, "cdef", string(got))
		_, err = c.GetRange64("missing", 1<<40, 1)
		require.ErrorIs(t, err, objects.ErrNotFound)
	})
}

func TestPutsBeyondMaxPendingAreRefused(t *testing.T) {
	defer func(old objects.Config) { config = old }(config)
	config.MaxPending, config.Tries, config.Latency.Min = 2500, 1, 10*time.Millisecond
	run(t, func(_ *sim.World, m host.Machine, c *objects.Client) {
		for _, key := range []string{"a", "b", "c", "d"} {
			m.Go("put", func() {
				if err := c.Put(key, make([]byte, 1000)); err != nil {
					require.ErrorIs(t, err, objects.ErrUnavailable)
				}
			})
		}
		m.Sleep(time.Second)
		keys, err := c.List("", "")
		require.NoError(t, err)
		require.Len(t, keys, 2)
		require.NoError(t, c.Put("larger than the limit, but alone", make([]byte, 5000)))
	})
}

func TestConditionalPutHasOneWinner(t *testing.T) {
	run(t, func(_ *sim.World, m host.Machine, c *objects.Client) {
		race := func(put func(id byte) error) (winners []byte) {
			for id := range byte(8) {
				m.Go("racer", func() {
					if err := put(id); err == nil {
						winners = append(winners, id)
					} else {
						require.ErrorIs(t, err, objects.ErrPrecondition)
					}
				})
			}
			m.Sleep(time.Second)
			require.Len(t, winners, 1)
			return winners
		}
		require.ErrorIs(t, c.PutIfMatch("k", nil, objects.ETagOf(nil)), objects.ErrPrecondition)
		first := race(func(id byte) error { return c.PutIfAbsent("k", []byte{id}) })
		second := race(func(id byte) error { return c.PutIfMatch("k", []byte{id, 1}, objects.ETagOf(first)) })
		got, err := c.Get("k")
		require.NoError(t, err)
		require.Equal(t, append(second, 1), got)
	})
}

// A retry that finds its own first attempt must not claim that nothing was written.
func TestConditionalPutWithLostReply(t *testing.T) {
	inDoubt := 0
	for n := range uint64(40) {
		run(t, func(w *sim.World, _ host.Machine, c *objects.Client) {
			w.OnEvent(w.Event()+1+n, func() { w.Kill("s3"); w.Boot("s3") })
			if err := c.PutIfAbsent("k", nil); err != nil {
				require.ErrorIs(t, err, objects.ErrUnavailable)
				inDoubt++
			}
		})
	}
	require.Positive(t, inDoubt)
}

func TestDamagedLongKeyIsNotAMissingObject(t *testing.T) {
	run(t, func(w *sim.World, _ host.Machine, c *objects.Client) {
		key := strings.Repeat("é", objects.MaxKey/2)
		require.NoError(t, c.Put(key, []byte("v")))
		d, err := w.Disk("s3-m", "d")
		require.NoError(t, err)
		_, err = d.Rot("*=*", 1, 1)
		require.NoError(t, err)
		w.Kill("s3")
		w.Boot("s3")
		_, err = c.List("", "")
		require.ErrorIs(t, err, objects.ErrDamaged)
		require.ErrorIs(t, c.PutIfAbsent(key, nil), objects.ErrPrecondition)
		keys, err := c.List("", "")
		require.NoError(t, err)
		require.Equal(t, []string{key}, keys)
	})
}

func TestS3Latency(t *testing.T) {
	defer func(old objects.Config) { config = old }(config)
	config.Latency = objects.S3Latency()
	w := run(t, func(_ *sim.World, m host.Machine, c *objects.Client) {
		for range 50 {
			start := m.Now()
			require.NoError(t, c.Put("k", nil))
			require.InDelta(t, 155, (m.Now() - start).Milliseconds(), 55)
		}
	})
	require.Zero(t, w.Marks()["objects.retried"])
}

// A kill leaves a new version whose name is not durable. The next boot removes the old version, and the power fails just then.
func TestPowerFailureDuringCleanupKeepsAVersion(t *testing.T) {
	for seed := range uint64(40) {
		readErr := errors.New("not read")
		w := newWorld(t, seed, simdisk.Config{}, func(m host.Machine) {
			c := objects.NewClient(m, config)
			if m.Boot() == 1 {
				require.NoError(t, c.Put("key", []byte("old")))
				_ = c.Put("key", []byte("new")) // the client dies during it, or it would try again
			}

			m.Sleep(time.Second)
			_, readErr = c.Get("key")
			m.Sleep(time.Hour)
		})
		later := func(f func()) func() { return func() { w.At(w.Now()+time.Microsecond, f) } }
		w.OnMark(sim.MarkIORename, "s3", 2, later(func() {
			w.Kill("s3")
			w.Kill("client")
			w.BootAll()
		}))
		w.OnMark("objects.cleaned", "s3", 1, later(func() {
			w.PowerOff("s3-m")
			w.PowerOn("s3-m")
			w.Boot("s3")
		}))

		w.BootAll()
		let(t, w, time.Minute)
		require.Len(t, w.Crashes(), 1)
		require.NoError(t, readErr, "seed %d", seed)
		w.Close()
	}
}
