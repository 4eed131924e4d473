package lake

import (
	"cmp"
	"slices"
	"time"

	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/engine/lake"
	"tornpage/engine/lake/config"
	"tornpage/engine/objects"
	"tornpage/engine/page"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/fullsize"
	"tornpage/experiments/design/internal/timing"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

const (
	replicaName    = "replica"
	controllerName = "controller"
	storeName      = "store"
	dataDisk       = "data"
	storeDisk      = "objects"
	recoveredMark  = "lake.took-over"
)

// Names of the design's own figures in a measured run.
const (
	ChainLength   = "chain_length"       // histogram: deltas replayed per GetPage
	UploadedBytes = "layer_upload_bytes" // counter: layer files written, including by compaction
)

var (
	zones       = []string{"a", "b", "c"}
	branchHosts = []string{"branch1", "branch2"}
)

// Design returns the design.
func Design() scenario.Design {
	const longFork = "Neon runs PostgreSQL, so its writer can probably show commits in another order than a replica (a long fork)."
	return scenario.Design{
		Name: "lake", About: "a stateless writer over safekeepers, sharded pageservers and an object store (Neon, Lakebase)",
		Checks: checkDescriptions, Notes: notes,
		Marks: scenario.MarkMeanings{
			"safekeeper.recovered":   {Event: scenario.LogGapFilled, Source: "a peer"},
			"lake.backpressure":      {Event: scenario.Waited, Source: "a lagging pageserver (back-pressure)"},
			"pageserver.read-waited": {Event: scenario.Waited, Source: "WAL before it could serve a page"},
		},
		// Neon has neither checksums nor wal_log_hints, so hint bits log no images.
		Measured: []faults.KV{{Key: "checksums", Value: "off"}},
		Offers:   scenario.ComputeFeatures,
		Settings: slices.Concat(scenario.Declare(readSettings), scenario.ReplicaSettings(), scenario.Common("cores.storage", "fpw.toggle"),
			scenario.RoleSettings("storage", "safekeeper", "pageserver")),
		Faults: targets, Build: func(env *scenario.Env) (scenario.Topology, error) { return build(env, nil, 0) },
		RealSystem: longFork, CanMissCommits: canMissCommits, CycleBytes: cycleBytes,
		ModelledOn: map[string]string{"lake": "Neon"},
		CellNotes: []scenario.CellNote{
			{Guarantees: scenario.DurableAfterFailover, Text: "Neon can promote a replica, which is not modelled."},
			{Guarantees: scenario.Linearizable, Text: "Tested without a failover. A writer that has been replaced can serve stale reads."},
			{Guarantees: scenario.ConsistentPrefix, Text: longFork},
		},
		Estimate: scenario.EstimateTerms{
			Design: "lake", Commit: scenario.PipelinedFlush,
			Roles: map[string]string{"sk": "safekeeper", "ps": "pageserver", "store": "object store"},
			RateLimits: []scenario.RateLimit{
				{Name: "WAL rate limit", Setting: "lake.wal-rate"},
				{Name: "pageserver ingest", Setting: "lake.ingest-rate", Servers: "lake.shards", BytesPerPageChange: config.RecordOverhead},
			},
		},
	}
}

// WithImagePolicy returns the design with a policy in place of lake.image-threshold. Rename the
// result. newPolicy is called once per run. Every check applies except "chains", the threshold's bound.
//
// In a scaled-down study, the policy sees the pages and times of the full-size server.
func WithImagePolicy(newPolicy func(*scenario.Env) lake.ImagePolicy) scenario.Design {
	return withPolicy(newPolicy, func(*scenario.Values) time.Duration { return 0 })
}

// WithIdleImagePolicy is WithImagePolicy for a policy that is also asked about idle pages, with PageChain.IsIdle.
func WithIdleImagePolicy(newPolicy func(*scenario.Env) lake.ImagePolicy) scenario.Design {
	return withPolicy(newPolicy, func(v *scenario.Values) time.Duration {
		return v.Config("lake.idle-check", "how often a pageserver asks its image policy about idle pages").
			Runtime().ScaledTo(int64(time.Microsecond)).Measured("100ms").Duration(10*time.Millisecond, time.Microsecond, day)
	})
}

func withPolicy(newPolicy func(*scenario.Env) lake.ImagePolicy, readIdleInterval func(*scenario.Values) time.Duration) scenario.Design {
	d := Design()
	d.Settings = slices.Concat(d.Settings, scenario.Declare(readIdleInterval), scenario.Declare(fullsize.ReadFactors))
	d.Build = func(env *scenario.Env) (scenario.Topology, error) {
		return build(env, fullsize.NewLakePolicy(env, newPolicy), readIdleInterval(env.Values))
	}
	return d
}

// deployment is the state of one run.
type deployment struct {
	settings
	env    *scenario.Env
	check  *checker // nil outside checked runs
	prober *prober  // nil outside measured runs, and with lake.probe=0

	committed wal.LSN // of the main timeline
}

func build(env *scenario.Env, policy lake.ImagePolicy, idleInterval time.Duration) (scenario.Topology, error) {
	d := &deployment{settings: readSettings(env.Values), env: env}
	d.cfg.FullPageWrites = d.cfg.FullPageWrites && env.Settings.Local.FullPageWrites // a variant may have turned them off
	if policy != nil {
		d.cfg.ImagePolicy, d.cfg.ImageThreshold, d.cfg.IdleInterval = policy, 0, idleInterval
	}
	if env.NewPolicies != nil {
		d.cfg.NewPolicies = d.newPolicies
	}
	if env.Mode == scenario.Measured { // the engine's default has a lower limit, which would not scale
		d.cfg.LayerMemory = cmp.Or(d.cfg.LayerMemory, 4*int64(d.cfg.FlushDistance))
	}
	useRealDefaults(&d.cfg, env)
	timing.FitObjectTimeout(env, &d.cfg.Objects)
	if env.Mode == scenario.Checked {
		d.check = newChecker(env, d.cfg)
		d.cfg.Events = d.check.events()
		if d.storeErrors > 0 {
			d.cfg.Objects.Tries = 1 // the client's retries would hide nearly all errors from the engine
		}
	} else {
		ingestCounters := numbered("ingest_bytes_shard", int64(d.cfg.Shards))
		d.cfg.Events.Ingested = func(shard uint32, bytes int) { env.Metrics.Add(ingestCounters[shard], uint64(bytes)) }
		d.cfg.Events.PageServed = d.recordChain
		d.cfg.Events.ImageBuilt = func(bytes int) { env.Metrics.Add(pushdownBytes, uint64(bytes)) }
		d.cfg.Events.LayerUploaded = func(_ string, bytes int) { env.Metrics.Add(UploadedBytes, uint64(bytes)) }
	}
	quorum := d.cfg.Quorum
	t := scenario.Topology{Nodes: d.servers(), Endpoints: scenario.Endpoints{Replica: replicaName, ClientZone: "app", ReplicaErrors: []error{lake.ErrTooOld}}}
	t.DescribeMessage = (&describer{&d.cfg, map[pendingCall]lake.Call{}}).describe
	t.Endpoints.Branches, t.Backlogs = d.newServedBranches, d.backlogs()
	t.WAL, t.FaultExits = scenario.SyncedOn(quorum.Size, dataDisk), []error{lake.ErrTooOld} // a replica whose lease expired
	t.Guarantees = scenario.StandardGuarantees
	if quorum.Size > 1 {
		t.Guarantees |= scenario.DurableAfterDiskLoss
	}
	t.WAL.Decode = hotlog.AppendBodies
	t.Dependencies = []scenario.Dependency{
		{Role: "safekeeper", Nodes: d.cfg.Safekeepers, Needed: quorum.Size, Copies: quorum.Members},
		{Role: "pageserver", Nodes: d.cfg.Pageservers, Needed: 1, Copies: 1, Needs: func([]string) bool { return false }}, // their disks are caches
		{Role: "object store", Nodes: []string{storeName}, Needed: 1, Copies: 1},
	}

	// The controller moves the shards of a pageserver only if that misses its heartbeats.
	t.Availability = faults.Availability{
		{Servers: d.cfg.Safekeepers, Of: faults.AnyImpairment &^ faults.SlowDisk, AtOnce: quorum.Members - quorum.Size},
		{Servers: d.cfg.Pageservers, Of: faults.Stopped | faults.Paused, AtOnce: len(d.cfg.Pageservers) - 1},
	}
	t.DoesWithout(append([]string{replicaName}, branchHosts...)...)

	t.Timers = 4*d.cfg.Timeout + d.cfg.Offline // retries, and the replacement of a node
	if env.Mode == scenario.Measured && d.probeEvery > 0 {
		d.prober = &prober{metrics: env.Metrics, every: d.probeEvery}
		t.Nodes = append(t.Nodes, env.ComputeNode("probe", "a", d.bootProber))
	}
	if env.Mode == scenario.Measured {
		flushed := map[string]wal.LSN{} // there is only the main timeline
		d.cfg.Events.SafekeeperReplied = func(s config.SafekeeperState) { flushed[s.Node] = s.FlushLSN }
		t.LaggingCopy = func(lsn wal.LSN) string { return laggingMember(&d.cfg, flushed, lsn) }
	}
	bootBranchHost := idle
	if d.check != nil {
		b := newBrancher(d)
		bootBranchHost, t.Audit, t.LaggingCopy = b.boot, b.audit, b.check.laggingSafekeeper
		t.Verdicts = d.check.finish
	}
	if env.Mode&(scenario.Checked|scenario.Real) != 0 { // drawn plans name these hosts
		for i, name := range branchHosts {
			t.Nodes = append(t.Nodes, env.ComputeNode(name, zones[i+1], bootBranchHost))
		}
	}
	return t, d.cfg.Validate()
}

func idle(m host.Machine) {
	for never := m.NewCond(host.WaitWork); ; {
		never.Wait()
	}
}

func (d *deployment) servers() []scenario.Node {
	env := d.env
	nodes := []scenario.Node{env.ComputeNode(scenario.WriterName, "a", d.bootWriter), env.ComputeNode(replicaName, "b", d.bootReplica)}
	for i, name := range d.cfg.Safekeepers {
		zone := zones[i%d.cfg.Quorum.Members%len(zones)] // a spare is in the zone of the member that it can replace
		n := env.StorageNode(name, zone, func(m host.Machine) { lake.RunSafekeeper(d.check.watchSafekeeper(env.Server(m)), d.cfg) }, dataDisk)
		nodes = append(nodes, env.WithRole("safekeeper", n))
	}
	for i, name := range d.cfg.Pageservers {
		n := env.StorageNode(name, zones[i%d.pageserverZones], func(m host.Machine) { lake.RunPageserver(env.Server(m), withPageHistory(env, name, d.cfg)) }, dataDisk)
		nodes = append(nodes, env.WithRole("pageserver", n))
	}
	store := env.StorageNode(storeName, "store", d.bootStore)
	store.Disks = []sim.Disk{{Name: storeDisk}}
	return append(nodes, store, env.StorageNode(controllerName, "control", d.bootController))
}

func (d *deployment) bootStore(m host.Machine) {
	if d.check != nil && d.storeErrors > 0 {
		r := m.Rand("lake.store-errors", 0)
		m = flakyMachine{m, func() bool { return !d.env.Quiet() && r.Chance(d.storeErrors, 100) }}
	}
	objects.Run(timing.ObjectStore(d.env, d.check.watchStore(d.env.Server(m))), d.cfg.Objects)
}

// mainWriter has the optional methods that the runner calls. They drop errors,
// which also reach the engine and end the boot.
type mainWriter struct {
	*lake.Writer
	check *checker
}

func (w mainWriter) SetFullPageWrites(on bool) { _ = w.Writer.SetFullPageWrites(on) }
func (w mainWriter) Checkpoint()               { _ = w.Materialize() }

func (w mainWriter) ReadPage(id page.ID, changedBy, at wal.LSN, p *page.Page) error {
	if c := w.check; c != nil {
		c.lastWritten[id] = c.env.Oracle.Latest(id)
		defer delete(c.lastWritten, id)
	}
	return w.Writer.ReadPage(id, changedBy, at, p)
}

func (w mainWriter) WaitDurable(lsn wal.LSN) error {
	if c := w.check; c != nil && !c.env.ClientsDone() {
		defer c.service.End(c.service.Begin(timing.Call{Caller: scenario.WriterName, What: "commit of", Object: lsn, NeedsWAL: true}))
	}
	return w.Writer.WaitDurable(lsn)
}

func (d *deployment) bootWriter(m host.Machine) {
	if d.check != nil {
		d.check.service.Watch(m.Name())
	}

	cfg := d.cfg
	cfg.Events.Committed = func(id lake.TimelineID, term uint64, from wal.LSN, records []byte) {
		d.committed = from + wal.LSN(len(records))
		d.env.Recorder.Durable(d.committed)
		if d.check != nil {
			d.check.committed(id, term, from, records)
		}
	}
	d.env.Writer(m, recoveredMark, func(m host.Machine, _ *compute.Engine) engine.Storage {
		w := mainWriter{lake.NewWriter(m, cfg, lake.Main), d.check}
		if d.prober == nil {
			return w
		}
		return &samplingWriter{w, d.prober, m.Rand("lake.probe", 0)}
	})
}

func (d *deployment) bootReplica(m host.Machine) {
	d.env.Server(m).Exit(d.env.Replica(m, lake.NewFollower(m, d.cfg, lake.Main)))
}

func (d *deployment) bootController(m host.Machine) {
	network := &partitionedMachine{Machine: m}
	if d.moveEvery > 0 {
		m.Go("operator", func() { d.keepMoving(network) })
	}
	lake.RunController(d.check.watchController(d.env.Server(network)), d.cfg)
}

// keepMoving is an operator who moves shards and safekeepers under load, until
// the faults of a checked run have ended.
func (d *deployment) keepMoving(m *partitionedMachine) {
	admin, r := lake.NewAdmin(m, d.cfg), m.Rand("lake.operator", 0)
	for m.Sleep(d.moveEvery); d.check == nil || !d.env.Quiet(); m.Sleep(d.moveEvery) {
		var err error
		if slots := d.cfg.Quorum.Members; len(d.cfg.Safekeepers) > slots && r.Chance(1, 2) {
			var members []string
			for slot := range slots {
				candidates := (len(d.cfg.Safekeepers) - slot + slots - 1) / slots
				members = append(members, d.cfg.Safekeepers[slot+slots*int(r.N(uint64(candidates)))])
			}
			err = admin.MoveSafekeepers(lake.Main, members...)
		} else {
			err = d.moveShard(m, admin, &r)
		}
		if err != nil {
			m.Logf("operator: %v", err)
		}
	}
}

// moveShard moves a random shard. With lake.zombie, the controller's heartbeats
// reach only the new owner for a while, so the old one keeps working on the shard.
func (d *deployment) moveShard(m *partitionedMachine, admin *lake.Admin, r *host.Rand) error {
	shard, owner := uint32(r.N(uint64(d.cfg.Shards))), pick(r, d.cfg.Pageservers)
	if d.check == nil || d.zombieTime == 0 {
		return admin.MoveShard(shard, owner)
	}
	for _, name := range d.cfg.Pageservers {
		if name != owner {
			m.unreachable = append(m.unreachable, m.Lookup(name))
		}
	}
	pause := time.Duration(r.N(uint64(d.zombieTime)))
	m.After(pause, func() { m.unreachable = nil })
	err := admin.MoveShard(shard, owner)
	m.Sleep(pause)
	return err
}

func pick[T any](r *host.Rand, from []T) T { return from[r.N(uint64(len(from)))] }
