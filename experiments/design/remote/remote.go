// Package remote is the simplest disaggregated design: the writer sends its WAL
// to one log server and reads pages from one page server.
//
// This package is not supported API and may change in any release.
package remote

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/remote"
	"tornpage/experiments/scenario"
	"tornpage/faults"
)

// The processes besides the writer.
const (
	logName     = "log"
	pagesName   = "pages"
	replicaName = "replica"
)

// Design returns the design with one read replica.
func Design() scenario.Design { return design(true) }

// WithoutReplica returns the design without its replica.
func WithoutReplica() scenario.Design { return design(false) }

func design(withReplica bool) scenario.Design {
	return scenario.Design{
		Name: "remote", About: "a diskless writer with one log server and one page server",
		Offers: scenario.ComputeFeatures, ModelledOn: map[string]string{"remote": scenario.OwnVariant},
		Settings: slices.Concat(scenario.Declare(readSettings), scenario.ReplicaSettings(), scenario.Common("cores.storage"),
			scenario.RoleSettings(logName), scenario.Common("cpu.storage.speed")),
		ReadSettings: func(v *scenario.Values) any { return readSettings(v) },
		Faults:       func(uses scenario.Features) scenario.Faults { return targets(uses, withReplica) },
		Build:        func(env *scenario.Env) (scenario.Topology, error) { return build(env, withReplica), nil },
		Marks:        scenario.MarkMeanings{"remote.page-waited": {Event: scenario.Waited, Source: "WAL before it could serve a page"}},
	}
}

func readSettings(v *scenario.Values) remote.Config {
	size := func(key, help string) scenario.Field { return v.Config(key, help).Measured("16MiB").Runtime() }
	return remote.Config{
		Unacknowledged: int(size("remote.unacknowledged", "WAL that may await the log server's acknowledgement").Draw("4KiB", "64KiB", "1MiB").Unscaled().Bytes(64<<10, 1<<10, 1<<30)),
		Batch:          int(v.Config("remote.batch", "WAL gathered for one message while no commit waits for it").Measured("8KiB").Sometimes("8KiB").Runtime().Unscaled().Bytes(0, 0, 1<<20)),
		StreamWindow:   uint64(size("remote.window", "WAL in flight to each reader of the log").Draw("4KiB", "64KiB").Unscaled().Bytes(64<<10, 1<<10, 1<<30)),
		Buffer:         int(size("remote.buffer", "durable WAL that the log server keeps in memory; it reads older WAL from disk").Sometimes("2KiB").Unscaled().Bytes(16<<20, 1<<10, 1<<30)),
		History:        uint64(size("remote.history", "WAL distance for which old page versions stay readable").Draw("16KiB", "64KiB", "1MiB").Unscaled().Bytes(64<<10, 0, 1<<40)),
		Retry:          v.Config("remote.retry", "pause before reconnecting").Runtime().Unscaled().Duration(2*time.Millisecond, time.Microsecond, time.Second),
	}
}

func build(env *scenario.Env, withReplica bool) scenario.Topology {
	cfg := readSettings(env.Values)
	cfg.Heartbeat = cmp.Or(cfg.Heartbeat, env.Hardware.Heartbeat())
	cfg.Log, cfg.Pages, cfg.LogDisk, cfg.Synced = logName, pagesName, logName, env.Recorder.Durable
	t := scenario.Topology{Nodes: []scenario.Node{
		env.ComputeNode(scenario.WriterName, "a", func(m host.Machine) {
			env.Writer(m, "remote.took-over", func(m host.Machine, _ *compute.Engine) engine.Storage { return remote.NewWriter(m, cfg) })
		}),
		env.StorageNode(logName, "b", func(m host.Machine) { remote.RunLog(env.Server(m), cfg) }, logName),
		env.StorageNode(pagesName, "b", func(m host.Machine) { remote.RunPages(env.Server(m), cfg) }),
	}}
	t.WAL, t.ExpectedExits, t.FaultExits = scenario.SyncedOn(1, logName), []error{remote.ErrOld}, []error{engine.ErrFenced}
	t.Dependencies = []scenario.Dependency{{Role: "log server", Nodes: []string{logName}, Needed: 1, Copies: 1}}
	t.Guarantees = scenario.StandardGuarantees | scenario.MonotonicReplicas // the replica resumes at the end of the only log
	if withReplica {
		t.Nodes = append(t.Nodes, env.ComputeNode(replicaName, "a", func(m host.Machine) {
			env.Server(m).Exit(env.Replica(m, remote.NewFollower(m, cfg)))
		}))
		t.DoesWithout(replicaName)
		t.Endpoints = scenario.Endpoints{Replica: replicaName, ReplicaErrors: []error{remote.ErrOld}}
	}
	return t
}

func targets(uses scenario.Features, withReplica bool) (f scenario.Faults) {
	budget := faults.LocalBudget()
	budget.Storage = "remote"
	f.Budget, f.Kinds, f.Zones = &budget, scenario.ConnectionFaults(), []string{"a", "b", "c"}
	f.Profile = searchProfile()
	f.Target(scenario.WriterName)
	f.Target(logName, logName)
	f.Target(pagesName)
	if withReplica {
		f.Target(replicaName)
	}
	f.Markers = slices.Clone(f.Hosts)
	f.TargetClients()
	f.Config = scenario.Dims(scenario.Declare(readSettings), scenario.Common("disk.sector", "disk.profile"), scenario.ReplicaSettings())
	f.Marks = []string{"remote.log-synced", "remote.taken-over", "remote.took-over", "remote.reconnecting", "remote.resumed"}
	f.RequiredMarks = []string{"buffer.evicted", "remote.reconnected", "remote.taken-over", "remote.page-waited",
		"replica.applied", "replica.kept-for-fetch", "replica.view-moved", "feedback.begun"}
	if uses.Has(scenario.Tables) {
		f.Marks = append(f.Marks, "remote.page-waited", "remote.folded", "buffer.evicted", "commit.grouped",
			"replica.applied", "replica.cancelled", "replica.kept-for-fetch", "replica.view-moved", "replica.waited-for-reads")
		f.RequiredMarks = append(f.RequiredMarks, "btree.split", "replica.cancelled", "replica.catalog-read", "replica.waited-for-reads")
	} else {
		f.Marks = append(f.Marks, "replica.view-moved", "remote.page-waited", "remote.folded", "buffer.evicted", "heap.pruned", "commit.grouped")
		f.RequiredMarks = append(f.RequiredMarks, "heap.pruned")
	}
	if !withReplica {
		needsReplica := func(mark string) bool { return strings.HasPrefix(mark, "replica.") || mark == "feedback.begun" }
		f.Marks, f.RequiredMarks = slices.DeleteFunc(f.Marks, needsReplica), slices.DeleteFunc(f.RequiredMarks, needsReplica)
	}
	return f
}
