package setting

import (
	"slices"
	"sync"
	"time"

	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/simdisk"
)

// Basics are the settings that every run has, whatever its servers are.
type Basics struct {
	Clients int           // each is a process on a machine of its own
	Ops     int           // of all clients together
	Only    Selection     // those of them that are run
	Reroute bool          // some clients avoid an unreachable writer or replica
	After   int           // operations that each client commits once the faults have ended
	Keys    int64         // of the store, or rows of the main table
	Group   int64         // consecutive keys that are read and written together
	Think   time.Duration // longest pause of a client between two operations
	Writes  int64         // percent of operations that write
	Deletes int64         // among six written rows
	Groups  bool          // every write is of a group of keys
	Horizon time.Duration // when faults end at the latest
	Timeout time.Duration // how long a client waits for an answer
	Soak    bool          // a long run
	Rate    int64         // transactions per second of all clients; 0: unlimited
	Journal int64         // rows of the journal table that a long run keeps

	Schedule sim.Schedule
	Cores    int
	Disk     simdisk.Config
}

// ReadBasics reads the settings of the clients, the schedule, the cores and the disks.
func ReadBasics(v *Values) Basics {
	s := ReadClients(v)
	s.Schedule = ReadSchedule(v)
	s.Cores, _ = ReadCores(v)
	s.Disk = ReadDisk(v)
	return s
}

// Common declares the settings of this package. The result must not be changed.
var Common = sync.OnceValue(func() []Setting {
	return slices.Concat(Declare(ReadBasics), Declare(ReadWindow), Declare(ReadHardware), Declare(ReadSeedOffset), Declare(ReadFork))
})

// DefaultOps is the default of the setting ops.
const DefaultOps = 300

// Limits of a plan.
const (
	MaxClients = 4096
	longestRun = 1000 * time.Hour
)

const defaultClients = 4

func readClientCount(v *Values) int {
	return int(v.Param("clients", "concurrent client sessions").Measured("16").Runtime().Int(defaultClients, 1, MaxClients))
}

// ReadClients reads the part of Basics that is on the scenario line.
func ReadClients(v *Values) (s Basics) {
	const counted = Checked | Real
	s.Clients = readClientCount(v)
	s.Ops = int(v.Param("ops", "operations of all clients together; if unset, they go on until the plan's faults have ended").In(counted).Int(DefaultOps, 1, 1_000_000))
	s.Only = readField(v.Param("only", "the operations to run; shrinking sets it").In(counted),
		func(v *faults.Values, key string) Selection {
			clients := int(v.Int("clients", defaultClients, 1, MaxClients))
			return faults.Parsed(v, key, Selection{}, func(text string) (Selection, error) { return parseAmong(text, clients) })
		},
		func() (string, string) { return "all", "all, none, CLIENT:FROM-TO,..." })
	s.Reroute = Optional(v.Param("reroute", "while the writer or the replica is unreachable, half of the clients use the other one; off if the plan sets only")).
		In(Checked).Bool(!v.GivenParam("only"))
	s.After = int(v.Param("after", "operations each client must commit after the faults end; 0 also stops idle clients from probing").In(counted).Int(3, 0, 1000))
	s.Keys = Optional(v.Param("keys", "rows in the main table")).Int(48, 1, 400_000_000)
	s.Group = Optional(v.Param("group", "consecutive keys read and written together")).Int(3, 1, 64)
	s.Think = v.Param("think", "longest pause of a client between operations").In(^Long).Measured("0s").Runtime().Duration(40*time.Millisecond, 0, time.Minute)
	s.Writes = Optional(v.Param("writes", "percentage of operations that write")).Int(50, 0, 100)
	s.Deletes = Optional(v.Param("deletes", "deletes among every six row writes").Needs(Tables)).Int(1, 0, 6)
	s.Groups = Optional(v.Param("mix", "all: every kind of write; groups: multi-key puts only")).Choice("all", "all", "groups") == "groups"
	s.Horizon = v.Param("horizon", "when recovery starts if the plan fixes no end of its faults").In(^Measured).Duration(time.Second, 0, longestRun)
	s.Timeout = v.Param("timeout", "how long a client waits for a response").SoftTimeout().Measured("30s").Runtime().Duration(150*time.Millisecond, time.Millisecond, time.Minute)
	s.Soak = Optional(v.Param("soak", "long run: paced until the horizon, without faults or history")).In(^Measured).Bool(false)
	s.Rate = Optional(v.Param("rate", "transactions per second of all clients; 0: unlimited")).In(Long|Measured).Measured("0").Runtime().Int(50, 0, 1_000_000)
	s.Journal = Optional(v.Param("history.keep", "rows kept in the journal table during a long run")).In(Long).Int(10_000, 1, 1<<40)
	return s
}

// StressKey is the setting that ReadStress reads.
const StressKey = "stress"

// ReadStress reports whether a run with tables provokes rare paths, at the price of stalls without any fault.
func ReadStress(v *Values) bool {
	return v.Param(StressKey, "tiny pages and buffer pool, slow audits and impatient replicas, as in hunts; off by default in a written plan of over a second").
		Needs(Tables).In(Checked).Bool(true)
}

// The setting that ReadIndexedTable reads, and its values.
const (
	TableKey     = "table"
	ThinTable    = "thin"
	IndexedTable = "indexed"
)

// ReadIndexedTable reports whether a key-value workload runs on a table with indexes.
func ReadIndexedTable(v *Values) bool {
	return v.Param(TableKey, "thin: a key's page follows from its number; indexed: sessions on a heap table with B-trees, pruning and vacuum").
		In(Checked|Real).Choice(ThinTable, ThinTable, IndexedTable) == IndexedTable
}

// ReadSeedOffset returns what a run subtracts from its plan's seed.
func ReadSeedOffset(v *Values) uint64 {
	return uint64(v.Config("seed.offset", "subtracted from the seed; a hunt sets it to replay the start of an earlier seed's run").In(Checked).Int(0, 0, 1<<62))
}

// Fork is the point at which a run leaves its plan: the faults end, and the schedule takes another seed.
type Fork struct {
	Event uint64 // 0: never
	Seed  uint64
	// KeepsSteps says that the plan's steps go on all the same.
	KeepsSteps bool
}

// ReadFork reads the settings fork.event, fork.seed and fork.steps.
func ReadFork(v *Values) Fork {
	event := v.Config("fork.event", "event after which all faults end and the schedule follows fork.seed; 0: never").In(Checked)
	seed := v.Config("fork.seed", "seed of the schedule after fork.event").In(Checked)
	steps := v.Config("fork.steps", "the steps go on after fork.event").In(Checked)
	return Fork{Event: uint64(event.Int(0, 0, 1<<62)), Seed: uint64(seed.Int(1, 0, 1<<62)), KeepsSteps: steps.Bool(false)}
}

// RereadKey is the setting that keeps old snapshots open in the servers.
const RereadKey = "reread"

// ReadReread reads the mean pause between two scans of such a snapshot. It is 0 if there are none.
func ReadReread(v *Values) time.Duration {
	const help = "sessions inside the servers hold snapshots, and scan a table in each with pauses of about this length; 0: none"
	return v.Config(RereadKey, help).Needs(Tables).In(Checked).Duration(0, 0, time.Second)
}

// ReadSchedule reads the scheduling policy.
func ReadSchedule(v *Values) (s sim.Schedule) {
	policies := []sim.Policy{sim.Uniform, sim.Priorities, sim.Order}
	names := []string{policies[0].String(), policies[1].String(), policies[2].String()}
	name := v.Config("sched", "scheduling policy: random, by priorities (PCT) or in arrival order").Runtime().Choice(names[0], names...)
	s.Policy = policies[slices.Index(names, name)]
	s.Changes = int(v.Config("sched.changes", "priority changes under PCT").Unscaled().Int(3, 0, 64))
	s.Horizon = uint64(v.Config("sched.horizon", "events over which the priority changes are spread").Unscaled().Int(20_000, 1, 1<<62))
	s.Stall = v.Config("sched.stall", "longest time for which a task is descheduled at places that the seed selects; 0: never").Sometimes("500us").Unscaled().Duration(0, 0, time.Second)
	s.LongStall = v.Config("sched.long-stall", "length of up to six of the stalls of sched.stall, which then outlast many transactions; 0: none").Unscaled().Duration(0, 0, time.Second)
	s.Until = uint64(v.Config("sched.until", "event after which tasks run in arrival order; 0: never").Unscaled().Int(0, 0, 1<<62))
	return s
}

// DrainKey is the setting that gives a workload phases.
const DrainKey = "drain"

// ReadDrain reads how many operations lie between two times at which the clients empty the table.
func ReadDrain(v *Values) int64 {
	return v.Param(DrainKey, "operations after which the clients delete all rows and vacuum the table, again and again; 0: never").In(Checked).Int(0, 0, 1_000_000)
}
