package setting

import (
	"cmp"
	"time"
)

// GoServers are the settings that package plaingo adds to a plan's config line. They are declared here,
// and not in plaingo, so that the reference of settings can list them on every platform.
type GoServers struct {
	Order        string // of goroutines
	Preempt      int
	Stall        time.Duration
	Delay        time.Duration
	DelayRate    int
	DelayOps     int
	CollectEvery time.Duration

	Pause, HoldSyncs, HoldMessages time.Duration
	Sigterm                        time.Duration
	TCPTimeout                     time.Duration

	Start, Period time.Duration
	Burst         int
	Deletes       int
	ValueSize     int
	Verifies      bool

	Short bool

	Ext4          bool
	LosesUnsynced bool
}

// ReadGoServers reads the settings of a plaingo run.
func ReadGoServers(v *Values) (s GoServers) {
	duration := func(key, help string, most time.Duration) time.Duration {
		return v.Config(key, help).Duration(0, 0, most)
	}

	s.Order = v.Config("goroutines.order", "which runnable goroutine runs next; priority: by random priorities that change at preemptions (PCT)").
		Choice("fifo", "fifo", "random", "priority")
	s.Preempt = int(v.Config("goroutines.preempt", "mean number of locks, channel operations and system calls between two preemptions; 0: only after 2,000").
		Int(0, 0, 1023))
	s.Stall = duration("goroutines.stall", "longest time for which a preempted goroutine is occasionally delayed", longestRun)
	s.Delay = duration("statements.delay", "longest delay of a goroutine between two statements, from load.start until the faults end; 0: none", time.Minute)
	s.DelayRate = int(v.Config("statements.rate", "about how many of those delays begin in a server within each statements.delay").Int(1, 1, 100))
	s.DelayOps = int(v.Config("statements.ops", "number of operations of other clients for which such a delay goes on, if it does not block them").Int(0, 0, 1_000_000))
	s.Delay = cmp.Or(s.Delay, duration("goroutines.statements", "another name for statements.delay", time.Minute))
	s.Pause = duration("goroutines.pause", "longest pause of one goroutine, at a lock or channel operation that is seldom reached; 0: none", time.Minute)
	s.CollectEvery = duration("gc.period", "interval between garbage collections that run finalizers and cleanups; 0: none of them ever runs", time.Hour)

	s.HoldSyncs = duration("hold.syncs", "longest delay of one fsync, most likely of a kind of file that is seldom synced; 0: none", time.Minute)
	s.HoldMessages = duration("hold.messages",
		"longest delay of one TCP connection between servers, most likely at a message of an unusual size; 0: none", time.Minute)
	s.Sigterm = duration("sigterm", "time at which a rolling restart by SIGTERM begins; 0: never", longestRun)
	s.TCPTimeout = duration("tcp.timeout", "time for which TCP retransmits before the connection fails; 0: 15 minutes, as on Linux", time.Hour)

	s.Start = duration("load.start", "time at which the first load.period begins; 0: at the first answer to a client", longestRun)
	s.Period = duration("load.period", "each client starts load.burst operations in each period of this length; 0: it does not wait", 24*time.Hour)
	s.Burst = int(v.Config("load.burst", "operations that a client starts in each load.period").Int(1, 1, 1_000_000))
	s.Deletes = int(v.Config("load.deletes", "percentage of the writes that are deletes, if the scenario has Delete").Int(0, 0, 100))
	s.ValueSize = int(v.Config("load.value-size", "every value has up to so many bytes, and at least three quarters of them; 0: most are short").Int(0, 0, 128<<10))
	s.Verifies = v.Config("load.verify",
		"read a key after a write with an unknown outcome and, if a server has restarted, read all keys before the final crash").Bool(false)

	s.Short = v.Config("recovery.short",
		"save CPU time after the faults: drop the overdue operations of load.period, and do not read back keys that were never written").Bool(false)

	s.Ext4 = v.Config("fs.ext4", "creates, renames and removes persist in order, and syncs save them as on ext4").Bool(false)
	s.LosesUnsynced = v.Config("fs.unsynced", "what a power failure does to unsynced data; random: it loses a random part; lost: it loses all").
		Choice("random", "random", "lost") == "lost"

	return s
}
