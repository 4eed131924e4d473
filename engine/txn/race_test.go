package txn

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/engine/page"
)

// contendForRow has sessions update one row in a loop, and returns how long each update waited.
func contendForRow(t *testing.T, cfg Config, sessions, updates int, hold time.Duration) (waits []time.Duration) {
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

	assert.Less(t, slices.Max(contendForRow(t, Config{}, sessions, updates, hold)), sessions*hold)
	assert.Greater(t, slices.Max(contendForRow(t, Config{RowRace: true}, sessions, updates, hold)), 3*sessions*hold)
}
