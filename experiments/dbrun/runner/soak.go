package runner

import (
	"slices"
	"time"

	"tornpage/faults"
)

// LongPlan is the plan of a long run: a load at a pace, without faults, with
// the geometry of a small server in place of the tiny ones of hunts. All of it
// is said in the plan.
func (s Scenario) LongPlan(seed uint64, length time.Duration) (faults.Plan, error) {
	p := faults.Plan{Scenario: s.Name, Seed: seed}
	p.Params = []faults.KV{
		{Key: "soak", Value: "on"}, {Key: "horizon", Value: faults.FormatDuration(length)}, {Key: "clients", Value: "8"},
		{Key: "keys", Value: "100000"}, {Key: "rate", Value: "50"}, {Key: "history.keep", Value: "10000"},
		// Nothing fails, and a client whose answer never comes ends the run.
		{Key: "timeout", Value: "30s"},
	}
	p.Config = slices.Clone(longConfig)
	return p, s.CheckPlan(p)
}

// longConfig has PostgreSQL 15's defaults, but for a pool of 16 MiB, so that the pages
// written and read are a part of the run, and log for a checkpoint at 64 MiB.
var longConfig = []faults.KV{
	{Key: "pool.pages", Value: "2048"}, {Key: "heap.lines", Value: "0"}, {Key: "tree.items", Value: "0"},
	{Key: "xid.batch", Value: "1024"}, {Key: "status.cache", Value: "65536"},
	{Key: "vacuum.numbers", Value: "postgres"}, {Key: "vacuum.nap", Value: "1m"}, {Key: "vacuum.threshold", Value: "50"},
	{Key: "vacuum.inserts", Value: "1000"}, {Key: "vacuum.dead", Value: "0"}, {Key: "vacuum.delay", Value: "2ms"},
	{Key: "vacuum.limit", Value: "200"}, {Key: "writer.delay", Value: "200ms"}, {Key: "writer.pages", Value: "100"},
	{Key: "wal.buffer", Value: "16MiB"}, {Key: "wal.segment", Value: "16MiB"}, {Key: "wal.kept", Value: "5"},
	{Key: "checkpoint.records", Value: "0"}, {Key: "checkpoint.bytes", Value: "64MiB"}, {Key: "checkpoint.time", Value: "5m"},
	{Key: "redo.pages", Value: "1024"}, {Key: "disk.profile", Value: "nvme"},
	{Key: "remote.unacknowledged", Value: "16MiB"}, {Key: "remote.window", Value: "16MiB"}, {Key: "remote.history", Value: "16MiB"},
	// As in Aurora, but for smaller extents of 1 MiB and a log of 4 MiB files.
	{Key: "quorum.unacknowledged", Value: "16MiB"}, {Key: "quorum.suspect", Value: "10s"}, {Key: "quorum.extent", Value: "128"},
	{Key: "quorum.groups", Value: "1"}, {Key: "quorum.group-pages", Value: "1310720"}, {Key: "quorum.log-file", Value: "4MiB"},
	{Key: "quorum.cache", Value: "4096"}, {Key: "quorum.dirty", Value: "2048"}, {Key: "quorum.past", Value: "256KiB"},
	{Key: "quorum.scrub", Value: "1s"}, {Key: "backup.every", Value: "1s"}, {Key: "backup.snapshot", Value: "64MiB"},
	{Key: "backup.keep", Value: "1m"},
	// With the tiny layers and lag limits of hunts, loading the tables would take a minute.
	{Key: "lake.uncommitted", Value: "16MiB"}, {Key: "lake.ingest-lag", Value: "16MiB"}, {Key: "lake.flush-lag", Value: "1GiB"},
	{Key: "lake.segment", Value: "4MiB"}, {Key: "lake.flush", Value: "4MiB"}, {Key: "lake.flush-interval", Value: "10s"},
	{Key: "lake.layer-file", Value: "4MiB"}, {Key: "lake.cache", Value: "1GiB"}, {Key: "lake.timeout", Value: "2s"}, {Key: "lake.offline", Value: "6s"},
}
