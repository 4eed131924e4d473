package txn

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/engine/page"
)

// contendForRow has sessions lock one row in a loop, and returns how long each waited.
// A holder writes a new version with the XID updater, unless that is 0, and then commits the XID committed.
func contendForRow(t *testing.T, cfg Config, updater, committed uint32, sessions, updates int, hold time.Duration) (waits []time.Duration) {
	k := newTalk(t, setup{batch: 1 << 20, cfg: cfg})
	defer k.w.Close()

	row, holders := RowLock(1, page.TID{}), 0
	for range sessions {
		k.m.Go("session", func() {
			o := k.table.NewOwner("session")
			for range updates {
				asked := k.m.Now()
				assert.NoError(t, k.table.Acquire(o, row, Exclusive))
				waits = append(waits, k.m.Now()-asked)

				holders++
				k.m.Sleep(hold)
				assert.Equal(t, 1, holders)
				holders--
				k.table.NoteUpdate(row, updater)
				k.table.noteCommit(o, []uint32{committed})
				k.table.ReleaseAll(o)
			}
		})
	}

	k.w.Run(k.w.Now() + time.Minute)
	require.Nil(t, k.w.Failure())
	require.Len(t, waits, sessions*updates, "a waiter was never woken")
	return waits
}

// In a queue, nobody waits for more than one turn of the others. In a race, some lose many times.
func TestRowRaceLengthensTheLongestWaits(t *testing.T) {
	const sessions, updates, hold = 8, 100, time.Millisecond

	longestWait := func(cfg Config, updater, committed uint32) time.Duration {
		return slices.Max(contendForRow(t, cfg, updater, committed, sessions, updates, hold))
	}

	assert.Less(t, longestWait(Config{}, 7, 7), sessions*hold)
	assert.Greater(t, longestWait(Config{RowRace: true}, 7, 7), 3*sessions*hold)
	assert.Less(t, longestWait(Config{RowRace: true}, 0, 7), sessions*hold, "FOR UPDATE keeps the queue")
	assert.Less(t, longestWait(Config{RowRace: true}, 8, 7), sessions*hold, "so does an update that is rolled back")
}
