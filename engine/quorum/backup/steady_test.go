package backup_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/quorum"
	"tornpage/engine/quorum/node"
	"tornpage/engine/wal"
	"tornpage/internal/testtier"
	"tornpage/sim"
)

// steady is a load that goes on as it began: 500 records a second, each on two of 100
// pages.
type steady struct {
	*lab
	commits []record
	lags    []time.Duration // of the copy in the other region
}

func newSteady(t *testing.T, keep time.Duration) *steady {
	l := &steady{lab: newLab(t, quorum.Config{Suspect: time.Hour, Node: node.Config{
		Backup: node.Backup{Every: 100 * time.Millisecond, Snapshot: 100 << 10, Keep: keep},
	}}, 2)}
	for _, near := range []string{store, "writer"} { // some 3,000 km
		l.w.SetLink(near, "copier", false, false, sim.LinkFaults{Delay: int64(35 * time.Millisecond)})
		l.w.SetLink("copier", near, false, false, sim.LinkFaults{Delay: int64(35 * time.Millisecond)})
	}
	l.w.BootAll()
	l.w.Kill("second")
	l.let(100 * time.Millisecond)
	w := l.writers["writer"]
	w.m.Go("load", func() {
		r := w.m.Rand("load", 0)
		for {
			a := uint32(r.N(99))
			_, err := w.append('a'+byte(r.N(26)), a, a+1+uint32(r.N(uint64(99-a))))
			require.NoError(t, err)
			end, err := w.end()
			require.NoError(t, err)
			l.commits = append(l.commits, record{end: end, at: w.m.Wall()})
			w.m.Sleep(2 * time.Millisecond)
		}
	})
	return l
}

// size is what the object service of a region holds.
func (l *steady) size(name string) int64 {
	d, err := l.w.Disk(name, "objects")
	require.NoError(l.t, err)
	return d.Used()
}

// lag adds how old the newest commit is that a restore from the other region has.
func (l *steady) lag() {
	now := l.op.Wall()
	var to wal.LSN
	require.True(l.t, l.do(l.op, time.Second, func() {
		w, err := quorum.Past(l.op, l.volumes["second"], "writer")
		require.NoError(l.t, err)
		to = w.To
	}))
	i := len(l.commits) - 1
	for l.commits[i].end > to {
		i--
	}
	l.lags = append(l.lags, now.Sub(l.commits[i].at))
}

// TestSteady: under a steady load what object storage holds grows without a window,
// and stops to grow with one, in both regions; and the other region is not far behind.
func TestSteady(t *testing.T) {
	testtier.FullOnly(t)
	const seconds = 12
	sizes := map[time.Duration][]int64{}
	for _, keep := range []time.Duration{0, time.Second} {
		l := newSteady(t, keep)
		line := ""
		for range seconds {
			l.let(time.Second)
			sizes[keep] = append(sizes[keep], l.size(store))
			line += fmt.Sprintf(" %d/%d", l.size(store)>>10, l.size("far")>>10)
			l.lag()
		}
		slices.Sort(l.lags)
		t.Logf("window %v: KiB here/there after each second:%s; the other region is behind by %v, at most %v",
			keep, line, l.lags[seconds/2], l.lags[seconds-1])
		require.Less(t, l.lags[seconds-1], time.Second)
		require.InEpsilon(t, l.size(store), l.size("far"), 0.5)
	}
	for i := 4; i < seconds; i++ {
		require.Greater(t, sizes[0][i], sizes[0][i-1])
		require.InEpsilon(t, sizes[time.Second][3], sizes[time.Second][i], 0.5)
	}
	require.Greater(t, sizes[0][seconds-1], 2*sizes[time.Second][seconds-1])
}
