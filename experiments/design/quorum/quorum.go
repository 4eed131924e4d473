package quorum

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/cluster"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/objects"
	"tornpage/engine/quorum"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/quorum/member"
	"tornpage/engine/quorum/node"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// zones are assigned to database instances in turn.
var zones = []string{"a", "b", "c"}

const (
	hotlogDisk    = "hotlog"
	pagesDisk     = "pages"
	replicaName   = "replica" // the one that clients read from
	recoveredMark = "quorum.took-over"
)

func nodeName(i int) string { return fmt.Sprintf("s%d", i) }

// Design returns a single writer with replicas on a quorum volume.
func Design() scenario.Design { return singleWriterDesign(nil) }

func singleWriterDesign(fixed *quorums) scenario.Design {
	return volumeDesign(scenario.Design{
		Name: "quorum", About: "a writer that sends its WAL to a quorum of storage nodes in several zones (Aurora)",
		Faults:     func(uses scenario.Features) scenario.Faults { return singleWriterFaults(uses, fixed) },
		RealSystem: longForkNote.Text,
		ModelledOn: map[string]string{"quorum": "Aurora's storage"}, CellNotes: singleWriterNotes(),
		Build: func(env *scenario.Env) (scenario.Topology, error) {
			return newVolume(env, readSettings(env.Values, fixed)).singleWriter(), checkRebuild(env)
		},
		Estimate: scenario.EstimateTerms{
			Design: "quorum", Commit: scenario.PipelinedFlush, Roles: map[string]string{"s": "storage node", "store": "object store"},
		},
	}, fixed, readBackup)
}

var longForkNote = scenario.CellNote{Guarantees: scenario.ConsistentPrefix,
	Text: "As in Aurora's papers. Aurora PostgreSQL's writer may show commits in another order than a replica (a long fork)."}

// singleWriterNotes returns the notes of the designs that have Aurora's storage without its cluster.
func singleWriterNotes() []scenario.CellNote {
	return []scenario.CellNote{longForkNote, {Guarantees: scenario.DurableAfterFailover | scenario.MonotonicReplicas,
		Text: "Aurora does fail over, and its clients move between replicas. It is the design failover."}}
}

// volume is the state that the three designs share during one run.
type volume struct {
	env            *scenario.Env
	settings       *settings
	service        *service         // nil: latency is not checked
	protocol       *protocolChecker // nil outside checked runs
	isSingleWriter bool
	writer         *quorum.Writer            // of the single writer's current boot
	settling       bool                      // the check "quiet" is waiting, so no segment is moved
	inspected      bool                      // the final audit of all copies has begun
	copies         *checkers.Verdict         // its result
	observers      map[string]*node.Observer // of each storage node's latest boot
}

// newVolume puts the checks into the volume's configuration, so that they
// follow every writer and storage node that is made from it.
func newVolume(env *scenario.Env, s *settings) *volume {
	fitTimeouts(env, &s.quorum)
	v := scenario.Shared[volume](env)
	*v = volume{env: env, settings: s, service: newService(env, s), protocol: newProtocolChecker(env, s), observers: map[string]*node.Observer{}}

	s.quorum.Observe, s.quorum.Node.Observe, s.quorum.Node.NewPolicies = v.observeWriter, v.observeNode, env.NewPolicies
	if v.service != nil {
		env.StorageWrappers = append(env.StorageWrappers, v.service.storage)
	}
	return v
}

func (v *volume) observeWriter(m host.Machine, w *quorum.Writer, cfg *quorum.Config) host.Machine {
	if v.isSingleWriter && m.Name() == scenario.WriterName {
		v.writer = w
	}

	synced := cfg.Synced
	cfg.Synced = func(vdl wal.LSN) {
		v.env.Recorder.Durable(vdl)
		if synced != nil {
			synced(vdl)
		}
	}
	return v.protocol.watchWriter(m, w, cfg)
}

func (v *volume) observeNode(m host.Machine, cfg *node.Config) host.Machine {
	cfg.Observer = new(node.Observer)
	v.observers[m.Name()] = cfg.Observer
	return v.protocol.watchNode(v.service.node(m), cfg)
}

// VolumeConfig returns the configuration of the volume that a design of this package has built for the run.
// It serves those who boot a writer or a storage node themselves, which then keeps its checks and policies.
func VolumeConfig(env *scenario.Env) quorum.Config {
	return scenario.Shared[volume](env).settings.quorum
}

// fitTimeouts adapts the volume's timeouts to the mode and the hardware.
func fitTimeouts(env *scenario.Env, q *quorum.Config) {
	if env.Mode == scenario.Served || env.BulkLoad { // they have no storage monitor
		q.Rebuild, q.Node.Register = 0, objects.Config{}
	}
	if env.Mode == scenario.Served {
		// Real processes share cores and a disk. With the defaults they would resend
		// WAL that is merely queued, and drop replicas that are merely slow.
		const interval = 100 * time.Millisecond
		q.Beat, q.Hedge, q.Retry, q.Node.Gossip, q.Alive = interval, interval, interval, interval, time.Second
	}
	if slowdown := time.Duration(env.Hardware.TimeoutFactor()); slowdown > 1 && env.Mode != scenario.Served {
		// These have no settings, and their defaults would expire within one round trip.
		interval := slowdown * 10 * time.Millisecond
		q.Beat, q.Hedge, q.Node.Gossip = interval, interval, interval
		q.Node.CopyTimeout = 2 * interval
		q.Alive = 5 * interval
	}
	if slowdown := timing.DiskFactor(env); slowdown > 1 && env.Mode != scenario.Served {
		// A peer reads a whole batch of pages before it answers, and each read can queue.
		q.Node.CopyTimeout += slowdown * 100 * time.Millisecond
	}
	fitRetry(env, q)
	timing.FitObjectTimeout(env, &q.Node.Backup.Service)
	timing.FitObjectTimeout(env, &q.Node.Register)
}

// fitRetry keeps a new writer from asking again for WAL that is still on its way, faster than the copies can drain.
// If the nodes share its network card fairly, nothing arrives until each of them has sent a whole datagram.
func fitRetry(env *scenario.Env, q *quorum.Config) {
	const datagram, defaultRetry = 64 << 10, 10 * time.Millisecond

	net := env.Hardware.Net
	if !net.Fair {
		return
	}

	silence := time.Duration(len(q.Node.Nodes)) * datagram * time.Second / time.Duration(net.Bandwidth)
	if retry := silence / 2; retry > max(q.Retry, defaultRetry) { // the writer asks again after a silence of 4*Retry
		q.Retry = retry
	}
}

// topology returns the writers followed by the storage nodes.
func (v *volume) topology(replica string, writers ...scenario.Node) scenario.Topology {
	env, cfg, scheme, quorums := v.env, v.settings.quorum.Node, v.settings.quorum.Scheme, v.settings.quorums
	t := scenario.Topology{
		Nodes: writers, WorkloadEnded: v.workloadEnded, Audit: v.auditCopies, Verdicts: v.verdicts, Availability: v.availability(),
		Endpoints: scenario.Endpoints{Replica: replica, ClientZone: "app",
			ReplicaErrors: []error{quorum.ErrOld, quorum.ErrCutOff, cluster.ErrAnotherRole}},
	}
	t.DescribeMessage, t.Backlogs = v.describeMessage, v.backlogs()
	t.Guarantees = scenario.StandardGuarantees
	if quorums.survivesLostDisk() {
		t.Guarantees |= scenario.DurableAfterDiskLoss
	}
	t.DataCopies = scheme.Size() // spares are empty
	if v.protocol != nil {
		t.LaggingCopy = v.protocol.laggingMember
		if len(cfg.Nodes) > scheme.Size() {
			t.Repairing = v.repairing
		}
	} else if env.Mode == scenario.Measured {
		t.LaggingCopy = func(lsn wal.LSN) string { return v.writer.LaggingNode(lsn) }
	}
	t.WAL = scenario.SyncedOn(quorums.writes.smallest, hotlogDisk)
	t.WAL.Decode = hotlog.AppendBodies
	t.ExpectedExits, t.FaultExits = t.Endpoints.ReplicaErrors, []error{engine.ErrFenced, quorum.ErrStranded}
	// A read quorum suffices, because the other nodes are refilled from it.
	t.Dependencies = []scenario.Dependency{{Role: "storage node", Nodes: cfg.Nodes, Needed: quorums.reads.smallest, Copies: scheme.Size(),
		Unused: cfg.Nodes[len(cfg.Nodes)-v.settings.quorum.Spares:], Needs: v.settings.lacksReadQuorum}}
	for i, name := range cfg.Nodes {
		t.Nodes = append(t.Nodes, env.StorageNode(name, scheme.ZoneOf(member.Node(i)), func(m host.Machine) { node.Run(env.Server(m), cfg) }, hotlogDisk, pagesDisk))
	}
	v.addStorageMonitors(&t)
	return t
}

func (v *volume) singleWriter() scenario.Topology {
	env, s := v.env, v.settings
	v.isSingleWriter = true
	t := v.topology(replicaName, env.ComputeNode(scenario.WriterName, "a", v.bootWriter))
	t.Guarantees |= scenario.MonotonicReplicas // clients use one replica, which resumes at the writer's durable point
	if s.backup {
		t.Nodes = append(t.Nodes, objectStore(env, storeName, "store", func(m host.Machine) { v.protocol.runStore(m, s.quorum.Node.Backup.Service) }))
		t.DoesWithout(storeName)
	}
	for i := range s.replicas {
		name := replicaName
		if i > 0 {
			name += strconv.Itoa(i + 1)
		}
		t.Nodes = append(t.Nodes, env.ComputeNode(name, zones[(i+1)%len(zones)], v.bootReplica))
		t.DoesWithout(name)
	}
	return t
}

// objectStore returns a node whose disk does not depend on the plan's settings.
func objectStore(env *scenario.Env, name, zone string, boot func(host.Machine)) scenario.Node {
	n := env.StorageNode(name, zone, boot)
	n.Disks = []sim.Disk{{Name: storeDisk}}
	return n
}

func (v *volume) bootWriter(m host.Machine) {
	v.env.Writer(m, recoveredMark, func(m host.Machine, e *compute.Engine) engine.Storage {
		w := quorum.NewWriter(m, v.settings.quorum)
		if v.settings.quorum.Rebuild > 0 {
			w.OnStop(e.Stop)
		}
		if v.settings.move > 0 {
			m.Go("mover", func() { v.moveSegments(m, w) })
		}
		if v.settings.rebalance > 0 {
			m.Go("rebalancer", func() { v.rebalance(m, w) })
		}
		return w
	})
}

// moveSegments keeps moving segments between nodes until the final audit, which
// needs complete copies. A move is refused without a spare node or during another move.
func (v *volume) moveSegments(m host.Machine, w *quorum.Writer) {
	s, r := v.settings, m.Rand("mover", 0)
	for !v.inspected {
		m.Sleep(s.move)
		if v.settling {
			continue
		}
		group, from := uint32(r.N(4)), s.quorum.Node.Nodes[r.N(uint64(len(s.quorum.Node.Nodes)))]
		if err := w.Move(group, from, ""); err == nil {
			m.Logf("group %d leaves %s", group, from)
		}
	}
}

// rebalance keeps moving segments off slow nodes, and pauses when moveSegments does.
func (v *volume) rebalance(m host.Machine, w *quorum.Writer) {
	for m.Sleep(v.settings.rebalance); !v.inspected; m.Sleep(v.settings.rebalance) {
		if v.settling {
			continue
		}
		if from := w.Rebalance(); from != "" {
			m.Logf("a segment leaves the slow node %s", from)
			m.Mark("quorum.rebalanced")
			v.env.Metrics.Add("segment moves", 1)
		}
	}
}

// repairing implements Topology.Repairing.
func (v *volume) repairing() string {
	v.settling = true
	return v.protocol.recentChange()
}

func (v *volume) workloadEnded() {
	v.settling = false
	v.service.end()
}

func (v *volume) bootReplica(m host.Machine) {
	f := quorum.NewFollower(m, v.settings.quorum)
	v.env.Server(m).Exit(v.env.Replica(m, v.service.follower(m, f)))
}

func singleWriterFaults(uses scenario.Features, fixed *quorums) scenario.Faults {
	f := volumeFaults(uses, fixed, singleWriterProfile(fixed), scenario.WriterName, replicaName)
	if uses.Has(scenario.Tables) {
		f.Marks = slices.DeleteFunc(f.Marks, func(m string) bool { return m == "heap.pruned" })
	} else {
		f.RequiredMarks = append(f.RequiredMarks, "heap.pruned")
	}
	return f
}

// volumeFaults targets the given servers, the clients and the storage nodes that are no spares.
func volumeFaults(uses scenario.Features, fixed *quorums, profile faults.Profile, servers ...string) (f scenario.Faults) {
	budget := faults.QuorumBudget()
	for _, store := range []string{storeName, farStoreName, metadataName} {
		budget.Reliable = append(budget.Reliable, scenario.MachineOf(store)+"/"+storeDisk)
	}
	f.Budget, f.Kinds, f.Hub = &budget, faults.Kinds(), scenario.WriterName
	f.Profile, f.Markers = profile, slices.Clone(servers)
	for _, name := range servers {
		f.Target(name)
	}
	f.TargetClients()
	targetMembers(cmp.Or(fixed, fourOfSix), &f)

	f.Layouts = []faults.Dim{faults.Vary("quorum.spares", "0", "3", "3", "3", "3", "6"), rebuildLayout}
	if fixed == nil {
		f.Layouts = append(f.Layouts, faults.Dim{Key: schemeKey})
	}
	f.Extend = func(layout *scenario.Values, f *scenario.Faults) { extendVolume(layout, fixed, f) }
	f.Config = scenario.Dims(scenario.Common("pool.lasting"), declare(fixed, readVolume),
		scenario.Common("disk.sector", "disk.profile"), scenario.ReplicaSettings())
	f.Marks = []string{"quorum.promised", "quorum.installed", "quorum.coalesced", "quorum.log-dropped", "quorum.gap", "quorum.gossip-filled",
		recoveredMark, "buffer.evicted", "heap.pruned", "commit.grouped"}
	f.RequiredMarks = []string{
		"buffer.evicted", "blocks.directory-compacted", "blocks.flushed", "blocks.read", "hotlog.file-created",
		"hotlog.file-dropped", "hotlog.synced", "quorum.coalesced", "quorum.filled", "quorum.filling", "quorum.gap",
		"quorum.gossip-filled", "quorum.installed", "quorum.log-dropped", "quorum.log-gone", "quorum.promised",
		"quorum.read-behind", "quorum.read-hedged", "quorum.recalled", "quorum.refused", "quorum.replica-began",
		"quorum.replica-refused", "quorum.resent", "quorum.segment-empty", "quorum.segment-filled", "quorum.stream-broken",
		"quorum.takeover-retried", "quorum.took-over", "quorum.volume-grown", "feedback.begun", "replica.applied",
		"replica.kept-for-fetch", "replica.view-moved",
	}
	if uses.Has(scenario.Tables) {
		f.RequiredMarks = append(f.RequiredMarks, "btree.split")
	}
	return f
}

// volumeChecks describes the checks of every design on a quorum volume.
var volumeChecks = []scenario.Check{
	{Name: "quorums", Rule: "every read quorum has all durable WAL, also while members change", Violation: "A rule of the quorum protocol was violated."},
	{Name: "segments", Rule: "a storage node keeps its promises and what it has acknowledged", Violation: "A storage node violated a rule of the quorum protocol."},
	{Name: "backup", Rule: "the backup holds only durable WAL and keeps what a restore needs", Violation: "The backup was changed in a way that could break a restore."},
	{Name: "copies", Rule: "every storage node has every page as it was written", Violation: "A storage node has a wrong copy of a page, or does not return it."},
}
