package sim_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"tornpage/engine/host"
	"tornpage/sim"
)

func TestContentionSlowsWorkWhileOthersQueue(t *testing.T) {
	end := func(cores int) time.Duration {
		l := shared(t, 1, func(c *sim.Config) {
			c.Timeshare, c.Machines[0].Cores, c.Machines[0].Contention = true, cores, sim.Contention{Percent: 50}
		})
		return l.when[1]
	}

	require.Equal(t, 100*time.Microsecond, end(2), "nobody queues")
	require.Equal(t, (10+9*15+100)*time.Microsecond, end(1), "the first task's payments while the second queues")
}

func TestContentionChargesWaits(t *testing.T) {
	const work, wait, recheck = 100 * time.Microsecond, 30 * time.Microsecond, 7 * time.Microsecond
	for _, c := range []struct {
		event   host.WaitEvent
		waiters int
		want    time.Duration
	}{
		{host.WaitDurable, 2, 2 * work}, // the second is the first to queue
		{host.WaitDurable, 4, 4*work + 2*wait},
		{host.WaitTuple, 1, work + recheck},
		{host.WaitTuple, 4, 4*(work+recheck) + 2*wait},
		{host.WaitClient, 4, 4 * work},
	} {
		cfg := configOf(1, node{"a", "z", func(m host.Machine) {
			ready := m.NewCond(c.event)
			for range c.waiters {
				m.Go("session", func() {
					ready.Wait()
					m.Charge(host.WorkTuple, 1)
					m.Pay()
				})
			}
			m.Sleep(time.Millisecond)
			ready.Broadcast()
			idle(m)
		}})
		cfg.Costs[host.WorkTuple] = int64(work)
		cfg.Machines[0].Cores, cfg.Machines[0].Contention = 1, sim.Contention{Wait: int64(wait), Recheck: int64(recheck)}

		l := newLab(t, cfg)
		l.BootAll()
		l.must(t, time.Second)
		require.Equal(t, c.want, l.CPUTime("a"), c)
	}
}

// Sixteen sessions share two cores, and each holds one latch for a tenth of its work.
func TestInsertAtOnceEndsConvoys(t *testing.T) {
	const sessions, records = 16, 200
	run := func(contention sim.Contention) (waits int) {
		var end time.Duration
		cfg := configOf(1, node{"a", "z", func(m host.Machine) {
			insertion := host.NewLatch(m, host.WaitWALInsert)
			for session := range sessions {
				m.Go("session", func() {
					for record := range records {
						m.Charge(host.WorkTuple, 50+(31*session+17*record)%80)
						m.Pay()

						if !insertion.TryLock() {
							waits++
							insertion.Lock()
						}
						m.Charge(host.WorkTuple, 10)
						m.Pay()
						insertion.Unlock()
					}
					end = m.Now()
				})
			}
			idle(m)
		}})
		cfg.Costs[host.WorkTuple], cfg.Timeshare = 100, true
		cfg.Machines[0].Cores, cfg.Machines[0].Contention = 2, contention

		l := newLab(t, cfg)
		l.BootAll()
		l.must(t, time.Second)
		require.GreaterOrEqual(t, 2*end, l.CPUTime("a"), "all work takes the time of a core")
		return waits
	}

	inConvoy := run(sim.Contention{})
	atOnce := run(sim.Contention{InsertAtOnce: true})
	require.Greater(t, inConvoy, sessions*records/2)
	require.Less(t, atOnce, inConvoy/2)
}
