package dbrun

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/heap"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/row"
	"tornpage/engine/wal"
	"tornpage/experiments/dbrun/internal/activity"
	"tornpage/experiments/dbrun/oracle"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// Spec is a storage design with a workload.
type Spec struct {
	Name     string
	Design   scenario.Design
	Workload scenario.Workload
	// Settings lists those that affect it, and ReadSettings reads and validates those of a plan.
	Settings     func() []scenario.Setting
	ReadSettings func(faults.Plan) (scenario.Settings, *scenario.Values, error)

	Relational bool   // the workload has tables with indexes
	ClientName string // optional, of the only client
	// Serve optionally starts further services in a writer that has opened.
	Serve func(host.Machine, engine.Storage)
}

// OwnEngine reports whether the design runs without package compute.
func (s *Spec) OwnEngine() bool { return s.Design.Offers.Has(scenario.OwnEngine) }

// hasKeyedHistory reports whether the checks of keys and values judge the workload, on either kind of table.
func (s *Spec) hasKeyedHistory() bool { return !s.Relational || s.Workload.Requires.Has(scenario.Keys) }

// Patience is how long after the faults an operation may take. With tables and a pool of a
// few pages a transaction waits for some hundred reads, and eight clients for one disk.
func (s *Spec) Patience() time.Duration {
	if s.Relational {
		return 5 * run.QuietTail
	}
	return run.QuietTail
}

// Options of one run. They change nothing in it.
type Options struct {
	run.Options
	// Oracle, if set, takes the place of the callbacks for the WAL in run.Witness.
	Oracle *oracle.Witness
	// Load, if not 0, samples what the writer waits for so often, in virtual time.
	Load time.Duration
}

// LoadSeed is the seed of every bulk load. It must differ from the seed of the run,
// whose servers would otherwise draw the identities that the loaders left on disk.
const LoadSeed = 0x9e3779b97f4a7c15

// Run is a run of the database. It implements scenario.Runner.
//
// The caller of New may set Mode, then calls Build, and then sets the Procedure, as Check does.
type Run struct {
	*run.Run
	Spec     *Spec
	Settings scenario.Settings
	Window   scenario.Window
	Env      *scenario.Env
	Observer *oracle.Observer
	Mode     Mode
	Demanded scenario.Guarantees // by the plan

	// These are set by Build.
	Topology  scenario.Topology
	Driver    scenario.Driver
	Clientele Clientele

	Engine   *compute.Engine              // of the writer's present boot
	Storage  LocalStats                   // likewise; nil if it has no such counters
	Replicas map[string]*TrackedFollower  // by process
	Sessions map[string]*activity.Backend // by process, after TrackSessions

	draining map[string]*drainingStorage // by process: of its last boot as a writer

	cancels      []int64 // the events at which waits for a standby were cancelled
	mostApplied  wal.LSN // by any boot of any replica
	replay       replayResults
	reread       rereadResults
	leaks        leakChecker
	witness      *oracle.Witness
	loadInterval time.Duration
	sampler      *Sampler
	total        Stats
}

// Clientele says where the clients run. Mode.NewDriver may change it.
type Clientele struct {
	Zone      string
	Processes int  // 0: one for each client
	Cores     int  // of each machine; 0: the default
	OnWriter  bool // they have no machines of their own
}

// New reads the settings of a plan. mode applies unless the plan asks for a long or measured run.
func New(s *Spec, p faults.Plan, opt Options, mode scenario.Mode) (*Run, error) {
	set, v, err := s.ReadSettings(p)
	if err != nil {
		return nil, err
	}

	x := &Run{Run: run.New(p, v, opt.Options), Spec: s, Settings: set, Window: scenario.ReadWindow(v), loadInterval: opt.Load}
	x.draining = map[string]*drainingStorage{}
	x.Demanded = scenario.ReadDemand(v)
	if set.AsyncCommit && s.hasKeyedHistory() && !v.Given("wal.writer-delay") {
		// By default storage flushes at once, and a crash would then rarely find a commit to lose. Plans
		// with tables keep that default, because saved ones depend on it.
		const postgresDelay = 200 * time.Millisecond
		x.Settings.Local.WriterDelay = postgresDelay
	}
	x.Settings.Compute.Relational, x.Settings.Compute.AsyncCommit = s.Relational, set.AsyncCommit
	x.Window.Measure = x.Window.Measure && mode != scenario.Served
	x.Mode, x.leaks.servers = BaseMode{x}, map[string]watchedServer{}
	x.witness = cmp.Or(opt.Oracle, witnessOf(opt.Witness))
	x.Observer = oracle.New(x.Recorder, x.Options.Checker, x.witness)

	p.Seed = x.Seed
	x.Env = &scenario.Env{
		Runner: x, Mode: ModeOf(&set, x.Window, mode), Plan: p, Values: v, Settings: &x.Settings, Hardware: scenario.ReadHardware(v),
		Recorder: x.Recorder, Oracle: x.Observer.Oracle, Offers: s.Design.Offers, Opened: x.ownWriterOpened, Unprotected: x.Observer.NoteUnprotected,
		HandingOver: x.Observer.HandingOver,
		WatchLeaks:  x.watchLeaks, Restores: s.Design.Restores, BulkLoad: x.Plan.Seed == LoadSeed,
	}
	if x.Env.Mode != scenario.Checked { // the setting has no effect, and the caller warns of that
		x.Demanded = 0
	}
	return x, nil
}

// Build builds the design and the workload, but no world.
func (x *Run) Build() (err error) {
	if err := (wal.Layout{SegSize: x.Settings.Local.SegmentSize}).Validate(); err != nil {
		return scenario.InputError{Err: fmt.Errorf("wal.segment: %w", err)}
	}
	if x.Options.Pages != nil || x.Options.Trace != nil && !x.Options.SkipStatements && x.Env.Mode == scenario.Checked {
		x.Settings.Local.Replayed = func(process string, id page.ID, end wal.LSN, p *page.Page, applied bool) {
			x.Recorder.Narrative.Pages().Replayed(process, id, end, p, applied)
		}
	}
	if _, err := heap.NewGeometry(1, x.Settings.Compute.RowsPerPage, x.Settings.Compute.ValueBytes); err != nil && !x.Spec.OwnEngine() && x.Spec.hasKeyedHistory() {
		return scenario.InputError{Err: fmt.Errorf("lower rows.per-page or value.bytes: %w", err)}
	}
	if fill := x.Settings.Fill; fill > 0 && fill < row.MinFill && x.Spec.Relational {
		return scenario.InputError{Err: fmt.Errorf("fill=%d: want %d to 100, or 0 for the default", fill, row.MinFill)}
	}
	if x.Topology, err = x.Spec.Design.Build(x.Env); err != nil {
		return err
	}
	if w := x.witness; w != nil && w.Built != nil {
		if err := w.Built(x.Env, &x.Topology); err != nil {
			return err
		}
	}
	if x.Env.Hardware.Encrypted {
		x.encryptDisks()
	}

	if err := x.checkDemand(); err != nil {
		return err
	}
	if err := x.Plan.CheckOperators(x.checkOperator); err != nil {
		return scenario.InputError{Err: err}
	}
	x.Observer.LossyFailover, x.Observer.ExcuseLoss = x.Env.LossyFailover, x.Env.ExcuseLoss
	x.Observer.VisibleOnWake = x.Env.LikePostgres

	x.Env.Endpoints = x.Topology.Endpoints
	x.Clientele.Zone = cmp.Or(x.Env.Endpoints.ClientZone, run.ClientZone)
	if x.Driver, err = x.Mode.NewDriver(); err != nil {
		return err
	}
	x.Env.Driver = x.Driver

	// These are copied last, because a design or a workload may have changed them.
	s := &x.Settings
	x.Run.Settings = setting.Basics{
		Clients: s.Clients, Ops: s.Ops, Only: s.Only, After: s.After, Keys: s.Keys, Writes: s.Writes,
		Think: s.Think, Horizon: s.Horizon, Timeout: s.Timeout, Schedule: s.Schedule, Cores: s.Cores, Disk: s.Disk,
	}
	x.Seed, x.Hardware, x.QuietAt = x.Env.Plan.Seed, x.Env.Hardware, s.Horizon
	x.Recorder.OnFirstOp = x.noteLoading

	x.System = run.System{
		Processes: x.processes, Crash: x.crash, Attach: x.attach, AddStats: x.addStats, Evidence: Evidence{},
		AuditSteps: func() int { return x.Env.AuditSteps },
		OnFork:     func() { x.Env.Forked = x.Forked },
		Err:        func() error { return x.Env.Refusal },
		Leader:     scenario.WriterName, Instances: x.Topology.Instances, Switchover: x.Topology.Switchover,
		Operate: x.requestShutdown, WorkloadEnded: x.Topology.WorkloadEnded, Narrative: x.narrativeSystem(),
	}
	if t := &x.Topology; x.Env.Mode == scenario.Checked && len(t.Instances) == 0 && t.Endpoints.Replica == "" && x.Settings.Local.Observe != nil {
		x.System.IsSoleServer = func(process string) bool { return process == scenario.WriterName }
	}
	if x.Topology.Cancel != nil {
		x.System.Cancel = x.cancel
	}
	return nil
}

// processes adds the servers, the clients, the audit process and the auxiliary nodes, in that order.
func (x *Run) processes(cfg sim.Config) sim.Config {
	cfg = run.WithNodes(cfg, x.Topology.Nodes)

	where := x.Clientele
	for worker := 1; worker <= cmp.Or(where.Processes, x.Settings.Clients); worker++ {
		c := scenario.NewClient(x.Env, worker, cmp.Or(x.Spec.ClientName, run.ClientName(worker)), x.ClientEnded)
		boot := x.Driver.Client(c)
		x.Clients = append(x.Clients, c)
		if where.OnWriter {
			cfg.Hosts = append(cfg.Hosts, sim.Host{Name: c.Name, Machine: scenario.MachineOf(scenario.WriterName), Boot: boot})
		} else {
			cfg = run.WithNodes(cfg, []run.Node{{Name: c.Name, Zone: where.Zone, Cores: where.Cores, Boot: boot}})
		}
	}

	audit := x.AuditNode(func(m host.Machine) {
		x.Driver.Audit(m)
		if x.Topology.Audit != nil {
			x.Topology.Audit(m)
		}
	})
	return run.WithNodes(cfg, append([]run.Node{audit}, x.Topology.Auxiliary...))
}

// attach connects the observers to the new world.
func (x *Run) attach() error {
	x.Env.World, x.Env.Health = x.World, x.Health
	x.World.OnExit(x.recordExit)

	var synced *scenario.WALCopies
	if x.Env.Mode == scenario.Checked {
		synced = x.Topology.WAL
	}
	if x.checksRows() {
		x.Observer.CheckRows()
	}
	x.Observer.ObserveDisks(x.World, synced)

	if x.Recorder.Narrative != nil && x.Env.Mode == scenario.Checked {
		x.TrackSessions()
		x.sampleWaits()
	}
	if x.loadInterval > 0 {
		return x.sampleLoad()
	}
	return nil
}

// checksRows reports whether the run has row versions that the engine must keep. Two settings give them up by design.
func (x *Run) checksRows() bool {
	storage := &x.Settings.Local
	return x.Env.Mode == scenario.Checked && !x.Spec.OwnEngine() && !storage.ZeroDamaged && !storage.TrustCache
}

// crash cuts the power of the writer's machine, and of every one that holds data.
func (x *Run) crash(machine string) {
	isProxy := slices.Contains(x.Topology.Endpoints.Proxies, strings.TrimSuffix(machine, "-m")) // its cache could answer the audit
	isServer := slices.ContainsFunc(x.Topology.Nodes, func(n run.Node) bool { return run.MachineOf(n.Name) == machine })
	holdsData := len(x.World.Disks(machine)) > 0 || isProxy || isServer && x.Spec.OwnEngine()
	if holdsData || machine == run.MachineOf(scenario.WriterName) {
		x.World.PowerOff(machine)
	}
}
