package scenario

import (
	"reflect"
	"time"

	"tornpage/checkers"
	"tornpage/engine"
	"tornpage/engine/compute"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/engine/policy"
	"tornpage/engine/wal"
	"tornpage/experiments/harness/run"
	"tornpage/faults"
	"tornpage/sim"
)

// Env is what the runner gives a design and a workload for one run.
type Env struct {
	Runner
	Mode     Mode
	Offers   Features // of the design
	Restores bool     // as Design.Restores
	BulkLoad bool     // the run only loads a Benchmark's data; runtime settings have their defaults
	Plan     faults.Plan
	Values   *Values // reads the plan's settings
	Settings *Settings
	Hardware Hardware
	Recorder *Recorder
	Metrics  *Metrics // nil outside measured runs; its methods accept nil
	// SetsAsyncCommit is set by a workload whose statements may turn synchronous_commit off.
	// Without it or Settings.AsyncCommit, a commit that is visible before it is durable fails the run.
	SetsAsyncCommit bool
	// LossyFailover is set by a design that promotes an asynchronous standby.
	// Recorder.Rollbacks then has the commits that a promotion lost.
	LossyFailover bool
	// AsyncStandby is set by a design that has a standby for which no commit waits.
	AsyncStandby bool
	// RemoteWrite and RemoteApply are set by a design whose commits wait until a standby
	// has written them, or shows them, instead of for its flush.
	RemoteWrite, RemoteApply bool
	// LikePostgres is set by a design whose writer and standby have the anomalies of PostgreSQL's
	// streaming replication. Package engine/standby lists them, and the checks excuse only those.
	LikePostgres bool
	// ExcuseLoss is set by a design whose synchronous standby can lack commits that the writer has shown.
	// It is called for each such commit that a failover loses, and adds it to loss if the design explains that.
	// recovered says that the commit was first shown after a restart of the writer.
	ExcuseLoss func(commit wal.LSN, recovered bool, loss *checkers.StandbyLoss) bool
	// Refusal is set by a workload that finds, during a simulated run, that it cannot run the
	// user's input. The run then ends with this InputError instead of verdicts.
	Refusal error
	// LoadedPages has the size of each relation after the bulk load. The runner sets it before the servers of a benchmark start.
	LoadedPages map[page.Rel]uint32
	// Oracle knows every version of every page, in Checked runs only.
	Oracle *checkers.Oracle
	// WrapWriter, if set, is called by Serve and returns the backend to serve. It may
	// start further listeners and must not block. Whoever sets it calls the previous value.
	WrapWriter func(host.Machine, db.Backend) db.Backend
	// StorageWrappers are those of WrapStorage, innermost first. The runner applies them.
	StorageWrappers []func(*Env, host.Machine, engine.Storage) engine.Storage
	// NewPolicies is set by WithPolicies. A design that has policies calls it at each start of a process.
	NewPolicies func(host.Machine) policy.Set
	// OnReplica, if set, is called with each replica that begins to serve. It may start
	// further listeners and must not block. Whoever sets it calls the previous value.
	OnReplica func(host.Machine, db.Backend)
	// Checkpoint is optionally set by a writer's process. A Served writer calls it at
	// shutdown, after its last transaction. It blocks.
	Checkpoint func()
	// Unprotected is set by the runner. A design calls it before it writes a page that can tear, and of which
	// the WAL has no image. The disk writes that hold the page then reach the mark io.unprotected.
	// They are recognized by the page's header, which finds them behind a network volume too.
	Unprotected func(server string, p *page.Page)
	// HandingOver is set by the runner. A design calls it when a writer gives up its role in a
	// planned switchover. The loss of that writer's asynchronous commits is then no longer excused.
	HandingOver func(process string)
	// Opened is set by the runner. A writer with OwnEngine calls it after Serve.
	Opened func(host.Machine, db.Backend)
	// WatchLeaks is set by the runner. A server with OwnEngine may call it at each start, with a function that describes
	// the locks and transactions that it holds. The check "leaks" fails if one of them outlasts the clients.
	WatchLeaks func(process string, inUse func() []string)

	// InitTime is optionally set by a Driver to how long the user's sql.init took. Clients
	// cannot commit meanwhile, so the check of their progress allows that much longer.
	InitTime time.Duration

	// AuditSteps is incremented by a final audit for each page or group of keys that it has read.
	// AuditTimeout counts from the last step, so a slow audit is not taken for a stuck one.
	AuditSteps int
	// WorkUntil is the latest time that NoteWork was given.
	WorkUntil time.Duration
	// AuditExtension is added to the timeout of a request of the final audit, so that the run decides when to give up.
	AuditExtension time.Duration

	// The remaining fields are set after Design.Build returns.
	Endpoints Endpoints
	Driver    Driver
	World     *sim.World                           // nil in Real and Served runs
	Health    *faults.Health                       // when each process was affected by a fault; nil in Real runs
	OnGauge   func(node, name string, value int64) // receives calls of Gauge; usually nil

	// SampleSessions is set by the runner if it samples wait events. See TrackSessions.
	SampleSessions func(host.Machine, db.Backend) db.Backend
	tracked        bool // the latest call of Serve has led to one of SampleSessions

	Forked *Fork // nil until the run has passed its fork.event

	clients *run.Clients // set by the first NewClient
	shared  map[reflect.Type]any
}

// Shared returns the run's one value of a type, which is zero at first. It lets the functions
// of a package find the state that its design has built.
func Shared[T any](e *Env) *T {
	if e.shared == nil {
		e.shared = map[reflect.Type]any{}
	}

	key := reflect.TypeFor[T]()
	if e.shared[key] == nil {
		e.shared[key] = new(T)
	}
	return e.shared[key].(*T)
}

// Gauge reports the current value of a figure that demos and the playground show,
// such as "chunks loaded". An empty node means the whole cluster. It changes
// nothing in the run.
func (e *Env) Gauge(node, name string, value int64) {
	if e.OnGauge != nil {
		e.OnGauge(node, name, value)
	}
}

// Runner boots compute nodes under the runner's checks. Only package experiments
// implements it.
type Runner interface {
	// Writer runs a writer on the given storage until its process exits. The
	// storage reaches recoveredMark once Durable returns the end of the log that
	// survived, before it appends anything. A storage with the methods Stats,
	// Checkpoint or SetFullPageWrites of local.Storage has them called.
	Writer(m host.Machine, recoveredMark string, newStorage func(host.Machine, *compute.Engine) engine.Storage)
	// Observe puts a writer's storage under the checks, for designs that open
	// the engine themselves or have overlapping writers. It sets the hooks of cfg.
	Observe(m host.Machine, cfg *compute.Config, st engine.Storage) ObservedStorage
	// Replica serves reads from a follower and returns the error that stops it.
	Replica(m host.Machine, f engine.Follower) error
	// Follow puts a follower under the checks of its pages and that it catches up, for designs
	// that do not call Replica.
	Follow(m host.Machine, f engine.Follower) engine.Follower
	// CheckPage compares a page that was read outside a follower with the page oracle. A nil
	// page means that storage reported it missing.
	CheckPage(id page.ID, at wal.LSN, p *page.Page)
	// Quiet reports whether the plan's faults have ended.
	Quiet() bool
	// ClientsDone reports whether the workload has ended.
	ClientsDone() bool
}

// LeasedStorage is the storage of a Runner.Writer that may overlap with other writers.
type LeasedStorage interface {
	// FencingEpoch is higher for each writer that takes the storage over.
	FencingEpoch() uint64
	// Guard returns the backend to serve for the opened engine. It may block.
	Guard(*compute.Engine) db.Backend
}

// ObservedStorage is one writer's storage under the runner's checks.
type ObservedStorage struct {
	engine.Storage
	// TookOver must be called when this writer has fenced all older ones, with
	// the end of the log that survived.
	TookOver func(epoch uint64, end wal.LSN)
	// Opened must be called when the engine has opened on this storage.
	Opened func(*compute.Engine)
}

// Serve accepts the clients of a writer that has opened. Runner.Writer calls it.
func (e *Env) Serve(m host.Machine, backend db.Backend) {
	e.tracked = false
	if e.WrapWriter != nil {
		backend = e.WrapWriter(m, backend)
	}
	db.Serve(m, Port, e.TrackSessions(m, backend))
}

// TrackSessions returns a backend whose sessions show in a run's wait events. Serve calls it after
// WrapWriter, so that hooks get the engine itself. A hook that starts a listener of its own calls
// it first, before it returns; later calls then return their argument.
func (e *Env) TrackSessions(m host.Machine, backend db.Backend) db.Backend {
	if e.tracked || e.SampleSessions == nil {
		return backend
	}
	e.tracked = true
	return e.SampleSessions(m, backend)
}

// OnServe calls f with each backend that begins to serve, after the wrappers set
// so far. f must not block.
func (e *Env) OnServe(f func(host.Machine, db.Backend)) {
	previous := e.WrapWriter
	e.WrapWriter = func(m host.Machine, backend db.Backend) db.Backend {
		if previous != nil {
			backend = previous(m, backend)
		}
		f(m, backend)
		return backend
	}
}

// OnReplicaServe is OnServe for replicas.
func (e *Env) OnReplicaServe(f func(host.Machine, db.Backend)) {
	previous := e.OnReplica
	e.OnReplica = func(m host.Machine, backend db.Backend) {
		if previous != nil {
			previous(m, backend)
		}
		f(m, backend)
	}
}

// ReplicaOpened returns the replica.Config.Opened of a replica on m.
func (e *Env) ReplicaOpened(m host.Machine) func(db.Backend) {
	return func(backend db.Backend) {
		if e.OnReplica != nil {
			e.OnReplica(m, backend)
		}
	}
}

// Server returns a machine whose exits are recorded in the history.
func (e *Env) Server(m host.Machine) host.Machine { return run.RecordExits(m, e.Recorder) }

// WithBoot returns a machine with another boot number. A process that changes
// roles without restarting uses it so that each role counts as a boot.
func WithBoot(m host.Machine, boot uint64) host.Machine { return renumberedMachine{m, boot} }

type renumberedMachine struct {
	host.Machine
	boot uint64
}

func (m renumberedMachine) Boot() uint64 { return m.boot }

// OnMark returns a machine that calls f at each mark, before a fault can strike there.
func OnMark(m host.Machine, f func(mark string)) host.Machine { return markedMachine{m, f} }

type markedMachine struct {
	host.Machine
	onMark func(string)
}

func (m markedMachine) Mark(name string) {
	m.onMark(name)
	m.Machine.Mark(name)
}

// ReplicaPatience returns how long a replica lets a query hold up replay, like max_standby_streaming_delay.
// Studies and servers have PostgreSQL's default. A test run under stress has the given short time.
func (e *Env) ReplicaPatience(underStress time.Duration) time.Duration {
	switch {
	case e.Mode == Served || e.Mode == Measured:
		return 30 * time.Second
	case e.Settings.Relaxed:
		return 2 * time.Second
	}
	return underStress
}

// NoteWork reports work that lasts until some time, and neither commits nor reads a page, such as a step
// of restoring a snapshot. The check "progress" then takes the server for slow, not stuck.
func (e *Env) NoteWork(until time.Duration) { e.WorkUntil = max(e.WorkUntil, until) }
