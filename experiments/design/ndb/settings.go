package ndb

import (
	"strconv"
	"time"

	"tornpage/engine/ndb"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

type settings struct {
	cfg          ndb.Config
	zones        int
	growAfter    time.Duration
	restartDelay time.Duration
	churnPause   time.Duration
}

const (
	day         = 24 * time.Hour
	millisecond = time.Millisecond
	heartbeat   = 20 * millisecond // in checked runs
)

func numbered(prefix string, n int) (names []string) {
	for i := range n {
		names = append(names, prefix+strconv.Itoa(i+1))
	}
	return names
}

func sqlNodes(n int) []string {
	return append([]string{scenario.WriterName}, numbered("sql", n)[1:]...)
}

// valuesFor gives long runs and real processes the production defaults of measured runs.
// The timeouts of checked runs are shorter than real scheduling delays.
func valuesFor(env *scenario.Env) *scenario.Values {
	if env.Mode&(scenario.Long|scenario.Real) == 0 {
		return env.Values
	}
	p := env.Plan
	p.Params = faults.WithValues(p.Params, faults.KV{Key: "measure", Value: "on"})
	return scenario.NewValues(p, nil)
}

// readSettings names the MySQL parameter of a setting in parentheses.
func readSettings(v *scenario.Values) (s settings) {
	c := &s.cfg
	c.Replicas = int(v.Config("ndb.replicas", "data nodes per node group (NoOfReplicas)").Draw("2", "3", "1", "4").Unscaled().Int(2, 1, ndb.MaxReplicas))
	c.Groups = int(v.Config("ndb.groups", "node groups at the start").Draw("2", "1", "3").Unscaled().Int(2, 1, ndb.MaxDataNodes))
	s.growAfter = v.Config("ndb.add-group", "add a node group and repartition this long after the management nodes (if none, the SQL nodes) start; 0: never").
		Draw("0s", "100ms", "400ms").Runtime().Unscaled().Duration(0, 0, day)
	groups := c.Groups
	if s.growAfter > 0 {
		groups++
	}
	c.DataNodes = numbered("d", groups*c.Replicas)
	c.SQLNodes = sqlNodes(int(v.Config("ndb.sql-nodes", "SQL nodes: db, sql2, sql3, ...").Sometimes("3").Runtime().Unscaled().Int(2, 1, 64)))
	c.ManagementNodes = numbered("mgm", int(v.Config("ndb.mgm-nodes", "management nodes, one of which arbitrates; 0 allows a split brain").Draw("2", "1").Runtime().Unscaled().Int(1, 0, 4)))
	s.zones = int(v.Config("ndb.zones", "zones that the replicas of a group are spread over").Sometimes("1", "2").Measured("1").Runtime().Unscaled().Int(3, 1, 3))
	s.restartDelay = v.Config("ndb.restart", "delay before a node that shut itself down starts again; 0: only when the faults end").
		In(scenario.Checked).Draw("10ms", "100ms", "0s").Duration(0, 0, day)
	s.churnPause = v.Config("ndb.churn", "longest pause between the inserts, deletes and DDL that SQL nodes add to the workload; 0: none").
		In(scenario.Checked).Draw("20ms", "0s").Duration(0, 0, day)
	c.Threads = int(tuning(v, "ndb.threads", "execution threads of a data node; half of them have a partition each (MaxNoOfExecutionThreads)", "8").Unscaled().Int(1, 1, 72))
	c.ReceiveThreads = int(tuning(v, "ndb.connection-pool", "receive threads of an SQL node (ndb-cluster-connection-pool)", "8").Sometimes("4").Unscaled().Int(1, 1, 63))
	readTimers(v, c)
	readStorage(v, c)
	readLimits(v, c)
	return s
}

func tuning(v *scenario.Values, key, help, measured string) scenario.Field {
	return v.Config(key, help).Measured(measured).Runtime()
}

func readTimers(v *scenario.Values, c *ndb.Config) {
	c.Heartbeat = tuning(v, "ndb.heartbeat", "heartbeat interval; four missed ones mean failure (HeartbeatIntervalDbDb)", "5s").
		NetworkTimeout().Unscaled().Duration(heartbeat, 10*millisecond, time.Minute)
	c.ArbitrationTimeout = tuning(v, "ndb.arbitration-timeout", "how long half a cluster waits for the arbitrator (ArbitrationTimeout)", "7500ms").
		NetworkTimeout().Sometimes("30ms", "400ms").
		Unscaled().Duration(100*millisecond, 10*millisecond, day)
	c.StartPartialTimeout = tuning(v, "ndb.partial-start", "how long a system restart waits for all data nodes; 0: forever (StartPartialTimeout)", "30s").Sometimes("0s", "10ms", "300ms").
		Unscaled().Duration(50*millisecond, 0, day)
	c.LockTimeout = tuning(v, "ndb.lock-timeout", "lock wait after which a transaction aborts (TransactionDeadlockDetectionTimeout)", "1200ms").
		NetworkTimeout().Draw("50ms", "20ms").Unscaled().Duration(50*millisecond, millisecond, day)
	c.EpochInterval = tuning(v, "ndb.epoch", "length of an epoch, or micro-GCP (TimeBetweenEpochs)", "100ms").
		Draw("20ms", "5ms").Unscaled().Duration(20*millisecond, millisecond, 32*time.Second)
	c.EpochTimeout = tuning(v, "ndb.epoch-timeout", "a node that delays an epoch this long is shut down; 0: never (TimeBetweenEpochsTimeout)", "").
		NetworkTimeout().GrowsWithLatency().Unscaled().Duration(0, 0, 256*time.Second)
	c.GCPInterval = tuning(v, "ndb.gcp", "time between global checkpoints, which make epochs durable (TimeBetweenGlobalCheckpoints)", "2s").
		Draw("100ms", "20ms", "400ms").Unscaled().Duration(100*millisecond, 20*millisecond, 32*time.Second)
}

func readStorage(v *scenario.Values, c *ndb.Config) {
	c.RedoDisk = redoDisk
	c.LCPBytes = tuning(v, "ndb.lcp", "redo between local checkpoints (TimeBetweenLocalCheckpoints, as log2 of 4-byte words)", "4MiB").
		Draw("2KiB", "16KiB").ScaledTo(64<<10).Bytes(8<<10, 4, 8<<30)
	c.CheckpointSpeed = tuning(v, "ndb.checkpoint-speed", "bytes per second that a local checkpoint writes (DiskCheckpointSpeed)", "").
		Draw("10MiB", "256KiB").Unscaled().Bytes(10<<20, 1<<10, 4<<30)
	c.RedoBytes = tuning(v, "ndb.redo", "capacity of the redo log; beyond it writes fail with error 410", "").ScaledLag(256<<20).Bytes(1<<30, 4<<10, 1<<40)
	c.RedoBuffer = tuning(v, "ndb.redo-buffer", "redo that may wait for the disk; beyond it writes fail with error 1221 (RedoBuffer)", "64MiB").
		Draw("1MiB", "8KiB").Unscaled().Bytes(1<<20, 4<<10, 512<<20)
	if tuning(v, "ndb.storage", "where tables keep their rows", "").Draw("memory", "disk").Choice("memory", "memory", "disk") == "disk" {
		c.TablespaceDisk = tablespaceDisk
	}
	c.PageSize = int(tuning(v, "ndb.page", "page size of disk tables", "32KiB").Sometimes("4KiB").Unscaled().Bytes(512, 512, 32<<10))
	c.PageBuffer = tuning(v, "ndb.page-buffer", "cache for the pages of disk tables (DiskPageBufferMemory)", "64MiB").
		Draw("8KiB", "2KiB").ScaledCache(1, 1<<20).Bytes(8<<10, 512, 1<<40)
	c.BatchRows = int(tuning(v, "ndb.batch", "rows per step of a scan, a copy or a checkpoint (BatchSizePerLocalScan)", "256").Draw("16", "4").Unscaled().Int(16, 1, 992))
}

func readLimits(v *scenario.Values, c *ndb.Config) {
	const most = 1<<31 - 1
	c.DataMemory = v.Config("ndb.data-memory", "memory of a data node for rows and ordered indexes; error 827 (DataMemory)").ScaledTo(256<<20).Bytes(20<<30, 1<<10, 1<<44)
	c.IndexMemory = v.Config("ndb.index-memory", "memory of a data node for hash indexes; error 625 (IndexMemory)").ScaledTo(64<<20).Bytes(4<<30, 1<<10, 1<<40)
	c.MaxTables = int(v.Config("ndb.max-tables", "tables; error 826 (MaxNoOfTables)").Unscaled().Int(128, 8, 20320))
	c.MaxOrderedIndexes = int(v.Config("ndb.max-ordered-indexes", "ordered indexes; error 903 (MaxNoOfOrderedIndexes)").Unscaled().Int(128, 0, most))
	c.MaxUniqueIndexes = int(v.Config("ndb.max-unique-indexes", "unique indexes; error 640 (MaxNoOfUniqueHashIndexes)").Unscaled().Int(64, 0, most))
	c.MaxScans = int(tuning(v, "ndb.max-scans", "concurrent scans per data node; error 488 (MaxNoOfConcurrentScans)", "").
		GrowsWithLatency().Unscaled().Int(256, 2, 500))
	c.MaxTransactions = int(tuning(v, "ndb.max-transactions", "open transactions per data node; error 4006 (MaxNoOfConcurrentTransactions)", "").Sometimes("8").Unscaled().Int(4096, 1, most))
	c.MaxOperations = int(tuning(v, "ndb.max-operations", "operations of open transactions per data node; error 233 (MaxNoOfConcurrentOperations)", "").Sometimes("256").Unscaled().Int(4<<20, 32, most))
}
