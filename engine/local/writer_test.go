package local_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/local"
)

// TestWriterDelay: log is written when somebody waits for it, or room, and after
// the delay otherwise; without a delay the first record has it written.
func TestWriterDelay(t *testing.T) {
	for _, delay := range []time.Duration{0, 100 * time.Millisecond} {
		var flushes uint64
		cfg := local.Config{WriterDelay: delay, RedoPages: 4}
		w := newCells(t, 1, cfg, 16, 8, func(up *engineUp) {
			up.m.Sleep(time.Second)
			flushed := func(want uint64, why string) {
				t.Helper()
				require.Equal(t, flushes+want, up.store.Stats().Flushes, why)
				flushes += want
			}
			flushes = up.store.Stats().Flushes
			begun := up.m.Now()
			lsn, err := up.set([]cell{{1, 1}})
			require.NoError(t, err)
			up.m.Sleep(time.Millisecond)
			if delay == 0 {
				flushed(1, "nobody waits for it")
				require.Equal(t, lsn, up.store.Durable())
				return
			}
			flushed(0, "nobody waits for it")
			require.NoError(t, up.commit([]cell{{2, 1}}))
			flushed(1, "both records at once")
			require.Less(t, up.m.Now()-begun, delay)
			require.GreaterOrEqual(t, up.store.Durable(), lsn)

			lsn, err = up.set([]cell{{1, 1}})
			require.NoError(t, err)
			up.m.Sleep(delay - time.Millisecond)
			flushed(0, "not yet")
			up.m.Sleep(2 * time.Millisecond)
			flushed(1, "the delay is over")
			require.Equal(t, lsn, up.store.Durable())
		})
		w.world.Boot("pg")
		w.let(5 * time.Second)
		require.NotNil(t, w.up)
	}
}

// TestWriterDelayMakesRoom: whoever is held back because the buffer is full does
// not wait for the delay.
func TestWriterDelayMakesRoom(t *testing.T) {
	done := 0
	w := newCells(t, 2, local.Config{WriterDelay: time.Hour, WALBuffer: 8192, RedoPages: 4, FullPageWrites: true}, 16, 8, func(up *engineUp) {
		for i := range uint32(50) {
			_, err := up.set([]cell{{i % 8, 1}})
			require.NoError(t, err)
			if i%8 == 7 {
				up.store.Checkpoint() // images again
			}
			done++
		}
	})
	w.world.Boot("pg")
	w.let(10 * time.Second)
	require.Equal(t, 50, done)
	require.Positive(t, w.up.store.Stats().Held)
}

// TestFullBufferIsWrittenWithoutSync: making room in the buffer takes a write, and makes nothing durable.
func TestFullBufferIsWrittenWithoutSync(t *testing.T) {
	done := false
	w := newCells(t, 2, local.Config{WriterDelay: time.Hour, WALBuffer: 8192, RedoPages: 4}, 16, 8, func(up *engineUp) {
		before, durable := up.store.Stats(), up.store.Durable()
		for up.store.Stats().RecordBytes < before.RecordBytes+4*8192 {
			_, err := up.set([]cell{{1, 1}})
			require.NoError(t, err)
		}
		require.Equal(t, durable, up.store.Durable())
		require.Greater(t, up.store.Stats().LogBytes, before.LogBytes+2*8192)
		require.NoError(t, up.commit([]cell{{2, 1}}))
		require.Equal(t, before.Flushes+1, up.store.Stats().Flushes)
		done = true
	})
	w.world.Boot("pg")
	w.let(10 * time.Second)
	require.True(t, done)
}

func TestCommitDelayNeedsSiblings(t *testing.T) {
	const delay = 50 * time.Millisecond
	for _, c := range []struct {
		siblings, active int // active includes the committing transaction
		waits            bool
	}{{0, 1, true}, {1, 1, false}, {5, 5, false}, {5, 6, true}} {
		var latency time.Duration
		cfg := local.Config{WriterDelay: time.Second, CommitDelay: delay, CommitSiblings: c.siblings, RedoPages: 4}
		w := newCells(t, 1, cfg, 16, 8, func(up *engineUp) {
			up.store.CountActiveWith(func() int { return c.active })
			begun := up.m.Now()
			require.NoError(t, up.commit([]cell{{1, 1}}))
			latency = up.m.Now() - begun
		})
		w.world.Boot("pg")
		w.let(time.Second)
		require.Positive(t, latency)
		require.Equal(t, c.waits, latency >= delay, "%+v", c)
	}
}
