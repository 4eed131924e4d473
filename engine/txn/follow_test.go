package txn

import (
	"encoding/binary"
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/heap"
	"tornpage/engine/wal"
	"tornpage/internal/testtier"
)

func init() { testtier.Rapid(25) }

// followed is a log of transactions as a replica hears of it, and what is true
// of them.
type followed struct {
	t     *Manager
	runs  map[uint32]bool
	ends  map[uint32]wal.LSN // commits; 0: before the replica began
	used  uint32             // XIDs below it were given out by the writer
	lsn   wal.LSN
	snaps []*Snapshot
}

func xidList(xids ...uint32) (l wal.XIDList) {
	for _, x := range xids {
		l = binary.LittleEndian.AppendUint32(l, x)
	}
	return l
}

// some draws XIDs that run, ascending.
func (f *followed) some(t *rapid.T, most int) (xids []uint32) {
	all := slices.Sorted(maps.Keys(f.runs))
	for range rapid.IntRange(0, min(most, len(all))).Draw(t, "n") {
		x := rapid.SampledFrom(all).Draw(t, "xid")
		if !slices.Contains(xids, x) {
			xids = append(xids, x)
		}
	}
	slices.Sort(xids)
	return xids
}

// TestFollow: snapshots of a replica see exactly the commits up to their LSN,
// whichever XIDs the log speaks of first; of those that ended before it began,
// status pages decide. LastCommit and OldestXID agree with plain searches.
func TestFollow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		k := newTalk(t, setup{})
		defer k.w.Close()
		f := &followed{runs: map[uint32]bool{}, ends: map[uint32]wal.LSN{}, lsn: 1000}
		f.used = uint32(rapid.IntRange(3, 1200).Draw(t, "next"))
		var known []uint32
		for range rapid.IntRange(0, 8).Draw(t, "running") { // some have a record already, others will
			x := uint32(rapid.IntRange(3, int(f.used)).Draw(t, "runs"))
			if x < f.used && !f.runs[x] {
				f.runs[x] = true
				if rapid.Bool().Draw(t, "known") {
					known = append(known, x)
				}
			}
		}
		slices.Sort(known)
		f.t = Follow(k.m, NewStatus(k.m, k.pool, 64), known, f.used, f.lsn)
		t.Repeat(map[string]func(*rapid.T){
			"begin": func(t *rapid.T) {
				f.used += uint32(rapid.IntRange(1, 300).Draw(t, "skipped"))
				f.runs[f.used-1] = true
			},
			"record": func(t *rapid.T) {
				for _, x := range f.some(t, 2) {
					f.t.Logged(x)
				}
			},
			"end":     f.end,
			"restart": func(t *rapid.T) { f.restart(rapid.IntRange(0, 300).Draw(t, "unused")) },
			"take":    func(t *rapid.T) { f.snaps = append(f.snaps, f.t.Take()) },
			"give": func(t *rapid.T) {
				if n := len(f.snaps); n > 0 {
					i := rapid.IntRange(0, n-1).Draw(t, "which")
					f.t.Give(f.snaps[i])
					f.snaps = slices.Delete(f.snaps, i, i+1)
				}
			},
			"": f.check,
		})
	})
}

// A replica remembers an ended transaction for as long as an older one runs.
func TestTransactionThatEndsTwice(t *testing.T) {
	k := newTalk(t, setup{})
	defer k.w.Close()
	replica := Follow(k.m, NewStatus(k.m, k.pool, 64), []uint32{3, 4}, 5, 1000)

	require.NoError(t, replica.Committed(1008, 4, nil))
	require.ErrorIs(t, replica.RolledBack(4, nil), ErrDiverged)
}

func (f *followed) end(t *rapid.T) {
	xids := f.some(t, 3)
	if len(xids) == 0 {
		return
	}
	f.lsn += 8
	commit := rapid.Bool().Draw(t, "commit")
	if commit {
		require.NoError(t, f.t.Committed(f.lsn, xids[0], xidList(xids[1:]...)))
		f.t.Show(f.lsn)
	} else {
		require.NoError(t, f.t.RolledBack(xids[0], xidList(xids[1:]...)))
	}
	for _, x := range xids {
		delete(f.runs, x)
		if commit {
			f.ends[x] = f.lsn
		}
	}
}

func (f *followed) restart(unused int) {
	f.used += uint32(unused)
	f.t.Restarted(f.used)
	clear(f.runs)
}

// check holds every snapshot, and the present one, against the truth.
func (f *followed) check(t *rapid.T) {
	now := f.t.Take()
	defer f.t.Give(now)
	var v View
	v.Begin(f.t)
	needed := f.t.Next()
	for _, s := range append(slices.Clone(f.snaps), now) {
		v.Set(s)
		for x, at := range f.ends {
			saw := v.Sees(x)
			require.True(t, saw == heap.Yes == (at <= s.LSN) || saw == heap.Ask && at <= s.LSN, "XID %d committed at %v, snapshot at %v: %v", x, at, s.LSN, saw)
			if at > s.LSN {
				needed = min(needed, x)
			}
		}
		for x := range f.runs {
			if x < f.t.Next() && f.t.Running(x) {
				require.Equal(t, heap.No, v.Sees(x), "XID %d runs", x)
				needed = min(needed, x)
			}
		}
	}
	require.LessOrEqual(t, f.t.OldestXID(), needed)
	for _, x := range []uint32{2, 255, 256, 700, f.used} {
		last := wal.LSN(0)
		for y, at := range f.ends {
			if y <= x {
				last = max(last, at)
			}
		}
		got := f.t.LastCommit(x)
		require.LessOrEqual(t, got, last)
		for _, s := range f.snaps {
			require.Equal(t, s.LSN < last, s.LSN < got, "snapshot at %v, last commit up to XID %d at %v, found %v", s.LSN, x, last, got)
		}
	}
}
