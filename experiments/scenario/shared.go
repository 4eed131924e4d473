package scenario

import (
	"tornpage/checkers"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
)

// The parts of the contract that tests of other servers use too. "go doc -all" on
// tornpage/experiments/harness/setting and tornpage/experiments/harness/run has their fields and methods.
type (
	Values       = setting.Values       // reads the settings of a plan
	Field        = setting.Field        // a setting that is being declared
	Setting      = setting.Setting      // describes one key of a plan
	Line         = setting.Line         // the line of a plan that holds a setting
	File         = setting.File         // the value of a setting that names a file
	Selection    = setting.Selection    // which operations clients run: the setting "only"
	Hardware     = setting.Hardware     // the simulated processors and network
	RoleHardware = setting.RoleHardware // the hardware that a role gets in a measured run
	Window       = setting.Window       // whether and when a run is measured
	Fork         = setting.Fork         // the point at which a run leaves its plan
	Mode         = setting.Mode         // a kind of run
	Features     = setting.Features     // what a design offers and a workload requires
	Node         = run.Node             // a server process on a machine of its own
	Client       = run.Client           // one client's share of the workload
	Recorder     = run.Recorder         // collects the history of a run
	Check        = run.Check            // describes a check in a failure report
)

// The modes.
const (
	Checked  = setting.Checked  // simulated, with a full history and every check
	Long     = setting.Long     // simulated, paced, without faults or history (soak=on)
	Measured = setting.Measured // simulated, with realistic sizes and costs (measure=on)
	Real     = setting.Real     // one operating system process per node
	Served   = setting.Served   // like Real, for outside clients
)

// The features.
const (
	Keys            = setting.Keys            // the key-value interface, db.Client
	Tables          = setting.Tables          // tables with indexes, db.Conn
	RepeatableRead  = setting.RepeatableRead  // transactions on one snapshot
	OwnEngine       = setting.OwnEngine       // the design implements db.Backend without package compute
	EpochCommits    = setting.EpochCommits    // commits become durable later, a whole epoch at a time
	ComputeFeatures = setting.ComputeFeatures // offered by every design that runs package compute
)

const (
	ScenarioLine    = setting.ScenarioLine // has the settings of the workload
	ConfigLine      = setting.ConfigLine   // has the settings of the servers
	BuiltinFile     = setting.BuiltinFile  // the default of a File
	MaxClients      = setting.MaxClients   // of a plan
	ClientsPerBound = run.ClientsPerBound  // for which the base time limit of the check "progress" is enough
	FindingNote     = run.FindingNote      // the kind of Recorder.Note that reports damage or a wrong result
)

// NewValues returns a reader of a plan. In a measured run, overrides replace the declared defaults.
func NewValues(p faults.Plan, overrides []faults.KV) *Values { return setting.NewValues(p, overrides) }

// Declare lists the settings that read asks for, in order. It must ask for the same ones whatever their values.
func Declare[T any](read func(*Values) T) []Setting { return setting.Declare(read) }

// Dims returns the values that seeds draw for those of the settings that have some.
func Dims(settings ...[]Setting) []faults.Dim { return setting.Dims(settings...) }

// ReadHardware reads the cost model and the network settings.
func ReadHardware(v *Values) Hardware { return setting.ReadHardware(v) }

// ReadRole returns the hardware of a role in a plan with measure=on, for analytic models.
func ReadRole(v *Values, name string) RoleHardware { return setting.ReadRole(v, name) }

// ReadWindow reads the settings of measured runs.
func ReadWindow(v *Values) Window { return setting.ReadWindow(v) }

// readSeedOffset returns what a run subtracts from its plan's seed.
func readSeedOffset(v *Values) uint64 { return setting.ReadSeedOffset(v) }

// readFork reads the settings fork.event, fork.seed and fork.steps.
func readFork(v *Values) Fork { return setting.ReadFork(v) }

// MachineOf returns the name of a node's machine.
func MachineOf(node string) string { return run.MachineOf(node) }

// TargetedClients returns the clients that exist in every drawn plan.
func TargetedClients() []string { return run.TargetedClients() }

// ConnectionFaults returns the kinds of fault that can affect a design that uses only connections.
func ConnectionFaults() []faults.Kind { return run.ConnectionFaults() }

// NewClient returns a client that calls onFinish when it has done its share.
func NewClient(env *Env, worker int, name string, onFinish func()) *Client {
	if env.clients == nil {
		s := env.Settings
		env.clients = &run.Clients{
			Settings: setting.Basics{Clients: s.Clients, Ops: s.Ops, Only: s.Only, After: s.After, Think: s.Think},
			Mode:     env.Mode, Seed: env.Plan.Seed, Recorder: env.Recorder,
			Quiet:  func() bool { return env.Quiet() },
			Forked: func() *Fork { return env.Forked },
		}
		if driver, ok := env.Driver.(interface{ Writes(*checkers.Op) bool }); ok {
			env.clients.Writes = driver.Writes
		}
	}
	return env.clients.New(worker, name, onFinish)
}
