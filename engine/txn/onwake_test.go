package txn

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/heap"
	"tornpage/engine/wal"
)

// In whatever order sessions wake, each snapshot keeps seeing exactly the commits that were published
// before it, and its LSN says which is the newest of them and how many it lacks.
func TestSessionsPublishTheirOwnCommits(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		k, log := newBench(t, 0)
		delays := rapid.SliceOfN(rapid.IntRange(0, 50), 1, 20).Draw(rt, "delays")

		var published []uint32
		var snapshots []*Snapshot
		lsnOf := map[uint32]wal.LSN{}
		k.q = NewQueue(k.m, k.t, log, func(xid uint32, _ wal.LSN) {
			published, snapshots = append(published, xid), append(snapshots, k.t.Take())
		})
		k.q.OnWake = func() {}

		for _, delay := range delays {
			k.m.Go("session", func() {
				xid, _ := k.t.Begin()
				k.q.Lock()
				log.lsn += 8
				c := k.q.Enter(xid, log.lsn)
				lsnOf[xid] = c.LSN
				k.q.Unlock()

				k.m.Sleep(time.Duration(1+delay) * time.Millisecond)
				_ = k.q.Wait(c) // a failure shows as a commit that is not published
			})
		}
		k.w.Run(k.w.Now() + time.Second)
		require.Nil(rt, k.w.Failure())
		require.Len(rt, published, len(delays))

		for i, s := range snapshots {
			var view View
			view.Begin(k.t)
			view.Set(s)

			newest, overtaken := s.LSN.SplitSnapshot()
			highest, lacked := wal.LSN(0), 0
			for j, xid := range published {
				require.Equal(rt, j <= i, view.Sees(xid) == heap.Yes)
				if j <= i {
					highest = max(highest, lsnOf[xid])
				} else if lsnOf[xid] < newest {
					lacked++
				}
			}
			require.Equal(rt, highest, newest)
			require.Equal(rt, lacked, overtaken)
		}
	})
}
