package setting

import "time"

// GoServers are the settings that package plaingo adds to a plan's config line. They are declared here,
// and not in plaingo, so that the reference of settings can list them on every platform.
//
// Each is off by default, so a plan that was saved before a setting existed runs as it did then.
type GoServers struct {
	Order          string // of goroutines
	Preempt        int
	Stall          time.Duration
	StatementDelay time.Duration
	Delay          time.Duration
	DelayRate      int
	DelayOps       int
	CollectEvery   time.Duration

	Pause, HoldSyncs, HoldMessages time.Duration
	Sigterm                        time.Duration
	TCPTimeout                     time.Duration

	Start, Period time.Duration
	Burst         int
	Deletes       int
	ValueSize     int
	Verifies      bool

	Probes, AllProbes bool
	Short             bool
	ShutsDown         bool

	Ext4             bool
	Commit           string // the rule for the names that the sync of a file saves
	LosesUnsynced    bool
	SharedSyncErrors bool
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
	s.StatementDelay = duration("goroutines.statements",
		"like statements.delay, but one goroutine at a time, only in your own packages and only in the first 255 passes of a statement", time.Second)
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

	probes := v.Config("recovery.probes", "check after the faults, and after the final crash, that every kind of operation works; "+
		"on: without the sequences of writes, and without waiting for a queue's lost deliveries").Choice("off", "off", "on", "all")
	s.Probes, s.AllProbes = probes != "off", probes == "all"
	s.Short = v.Config("recovery.short",
		"save CPU time after the faults: drop the overdue operations of load.period, and do not read back keys that were never written").Bool(false)
	s.ShutsDown = v.Config("recovery.shutdown", "restart every server by SIGTERM before the final reads, where SkipFaults allows no final crash").Bool(false)

	s.Ext4 = v.Config("fs.ext4", "creates, renames and removes persist in order, and syncs save them as on ext4").Bool(false)
	s.Commit = v.Config("fs.commit", "with JournaledNames, the directory changes that the sync of a changed file saves; "+
		"all: every earlier one; inode: those up to the file's last change; metadata: the same, but an overwrite is no change, as on ext4").
		Choice("all", "all", "inode", "metadata")
	s.LosesUnsynced = v.Config("fs.unsynced", "what a power failure does to unsynced data; random: it loses a random part; lost: it loses all").
		Choice("random", "random", "lost") == "lost"
	s.SharedSyncErrors = v.Config("fs.sync-errors", "who learns of a failed fsync; call: only its caller; "+
		"file: every open description of the file, once, as on Linux").Choice("call", "call", "file") == "file"

	return s
}
