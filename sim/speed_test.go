package sim_test

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"tornpage/engine/host"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// eachCard tests the sender's and the receiver's card, under both ways of sharing one.
func eachCard(t *testing.T, sender func(host.Machine), test func(t *testing.T, l *lab, machine string)) {
	for _, machine := range []string{"a-m", "b-m"} {
		for _, isFair := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/fair=%v", machine, isFair), func(t *testing.T) {
				cfg := configOf(1, node{"a", "z", sender}, node{"b", "z", stamp})
				cfg.Net.Fair = isFair
				test(t, newLab(t, cfg), machine)
			})
		}
	}
}

func sendBurst(count, bytes int) func(host.Machine) {
	return func(m host.Machine) {
		for range count {
			m.Send(m.Lookup("b"), 1, make([]byte, bytes))
		}
	}
}

func TestQueuedMessagesContinueAtThePresentSpeed(t *testing.T) {
	sender := func(m host.Machine) {
		sendBurst(100, 9000)(m) // each takes 10 µs of a healthy card
		m.Sleep(3 * time.Second)
		sendBurst(1, 9000)(m)
	}
	eachCard(t, sender, func(t *testing.T, l *lab, machine string) {
		l.SetNIC(machine, 10_000)
		l.BootAll()
		l.must(t, 1050*time.Millisecond)
		require.Len(t, l.said, 10)

		l.SetNIC(machine, 20_000)
		l.must(t, 2050*time.Millisecond)
		require.Len(t, l.said, 15)

		l.SetNIC(machine, 1)
		l.must(t, time.Minute)
		require.Len(t, l.said, 101)
		require.InDelta(t, 2050*time.Millisecond+845*time.Microsecond+100*time.Microsecond, l.when[99], float64(20*time.Microsecond))
		require.Equal(t, 3*time.Second+120*time.Microsecond, l.when[100])
	})
}

func TestFullCardLosesDatagrams(t *testing.T) {
	eachCard(t, sendBurst(200, 60_000), func(t *testing.T, l *lab, machine string) {
		l.SetNIC(machine, 1000)
		l.BootAll()
		l.must(t, time.Minute)
		require.InDelta(t, 4<<20/61_000, len(l.said), 1)
	})
}

func TestConnectionKeepsItsOrderWhileCardsChangeSpeed(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		const messages = 50
		cfg := configOf(rapid.Uint64().Draw(rt, "seed"), node{"b", "z", serveConn}, node{"a", "y", dialer("b", func(m host.Machine, c host.Conn) {
			for i := range messages {
				c.Send(fmt.Append(nil, i))
				m.Sleep(200 * time.Microsecond)
			}
		})})
		cfg.Net.Cross, cfg.Net.Fair = sim.Latency(time.Millisecond), rapid.Bool().Draw(rt, "fair")
		l := newLab(t, cfg)
		l.BootAll()

		for range 10 {
			l.must(t, l.Now()+time.Duration(rapid.IntRange(1, 3_000_000).Draw(rt, "pause")))
			l.SetNIC(rapid.SampledFrom([]string{"a-m", "b-m"}).Draw(rt, "machine"), rapid.SampledFrom([]uint32{1, 7, 100_000}).Draw(rt, "factor"))
		}
		l.SetNIC("a-m", 1)
		l.SetNIC("b-m", 1)
		l.must(t, l.Now()+50*time.Millisecond)

		want := []string{"b: accepted a", "a: connected"}
		for i := range messages {
			want = append(want, fmt.Sprint("b: got ", i))
		}
		require.Equal(rt, want, l.said)
	})
}

// syncTimes returns when two syncs end. The first begins at once and the second after ten seconds.
func syncTimes(t *testing.T, disk simdisk.Config, faults func(*lab)) []time.Duration {
	cfg := configOf(1, node{"a", "z", func(m host.Machine) {
		for _, name := range []string{"first", "second"} {
			f, err := m.Disk("data").Open(name, host.ClassWAL, true)
			require.NoError(t, err)
			_, err = f.WriteAt(make([]byte, 1<<20), 0)
			require.NoError(t, err)
			require.NoError(t, f.Sync())
			m.Logf("synced")
			m.Sleep(10*time.Second - m.Now())
		}
	}})
	cfg.Machines[0].Disks = []sim.Disk{{Name: "data", Config: disk}, {Name: "other", Config: disk}}

	l := newLab(t, cfg)
	l.BootAll()
	faults(l)
	l.must(t, time.Hour)
	require.Len(t, l.when, 2)
	return l.when
}

func TestQueuedDiskRequestsContinueAtThePresentSpeed(t *testing.T) {
	hdd, err := simdisk.ProfileByName("hdd")
	require.NoError(t, err)

	for name, c := range map[string]struct {
		disk simdisk.Config
		slow string
	}{
		"unbounded queue": {simdisk.Config{Profile: hdd, WholePages: true}, "data"},
		"bounded queue":   {simdisk.Config{Profile: hdd, WholePages: true, Queue: 2}, "data"},
		"small cache":     {simdisk.Config{Profile: hdd, WholePages: true, CachePages: 32}, "data"},
		"shared device":   {simdisk.Config{Profile: hdd, WholePages: true, SharesDevice: true}, "other"},
	} {
		t.Run(name, func(t *testing.T) {
			healthy := syncTimes(t, c.disk, func(*lab) {})

			// The device all but stops for a second, so the first sync ends a second later.
			slowed := syncTimes(t, c.disk, func(l *lab) {
				l.must(t, healthy[0]/2)
				l.SetSlowDisk("a-m", c.slow, 100_000)
				l.must(t, l.Now()+time.Second)
				l.SetSlowDisk("a-m", c.slow, 1)

				disk, err := l.Disk("a-m", c.slow)
				require.NoError(t, err)
				require.NotZero(t, disk.Stats().Struck[simdisk.Slow])
			})
			require.InDelta(t, healthy[0]+time.Second, slowed[0], float64(time.Millisecond))
			require.Equal(t, healthy[1], slowed[1])
		})
	}
}

func TestPausedProcessLosesDatagrams(t *testing.T) {
	l := start(t, 1, node{"a", "z", sendBurst(200, 60_000)}, node{"b", "z", stamp})
	l.must(t, time.Microsecond)
	l.SetPaused("b", true)
	require.EqualValues(t, 200*(60_000+64), l.BufferedBytes())

	l.must(t, time.Second)
	l.SetPaused("b", false)
	l.must(t, time.Minute)
	require.InDelta(t, 4<<20/60_000, len(l.said), 1)
	require.Zero(t, l.BufferedBytes())
}

func TestProcessKeepsFewRooms(t *testing.T) {
	const rooms, size = 2000, 128 << 10
	var live uint64
	l := start(t, 1, node{"a", "z", func(m host.Machine) {
		for range rooms {
			m.Room(size)
		}

		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		live = stats.HeapAlloc
	}})

	l.must(t, time.Second)
	require.NotZero(t, live)
	require.Less(t, live, uint64(rooms*size/2))
}
