package run

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/experiments/harness/narrative"
	"tornpage/experiments/harness/setting"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Run is one plan in one world. It has the steps that all kinds of run share: creating the world,
// injecting faults, restarting processes, the final crash and the result.
//
// A Scenario's Start calls New, and sets Settings, Hardware, System and Procedure. The caller
// then calls Execute, or CreateWorld and Complete.
type Run struct {
	Plan     faults.Plan
	Seed     uint64 // of the world: the plan's, less its seed.offset
	Options  Options
	Settings setting.Basics
	Hardware setting.Hardware
	Recorder *Recorder

	System      System
	Procedure   Procedure
	EndsByClock bool        // the last client to finish does not stop the world
	RealQuiet   func() bool // replaces QuietAt in a run on real processes

	// These are set by CreateWorld. World stays nil in a run on real processes.
	World   *sim.World
	Health  *faults.Health
	Clients []*Client

	QuietAt         time.Duration // when the faults end
	FaultsChangedAt time.Duration // when a step of the plan last began or ended
	Forked          *setting.Fork // nil until the run has passed its fork.event
	Audited         bool          // the final audit has finished
	Interrupted     bool          // Options.Context has stopped the world

	inj      *faults.Injector
	effects  *effectCounter
	service  *serviceChecker     // nil unless the run is Checked
	running  int                 // clients that have not finished
	protocol []sim.ProtocolEvent // with Options.RecordProtocol
	syncs    []sim.ProtocolEvent // with Options.RecordSyncs

	traced   bool // CreateWorld sets record
	narrates bool // it also sets Recorder.Narrative
	record   *narrative.Record

	clientState func() narrative.Clients // optional; it is asked when a step begins
	onStep      func(faults.Step)        // optional; likewise

	fork     setting.Fork
	forkedAt uint64 // the last event before the fork; 0: none has happened

	exitsBeforeQuiet int               // exits in the history when the faults had ended, or at the final crash
	writer           string            // the server that last opened as the writer
	finalEvent       uint64            // the last event before the final crash
	marksBeforeLoad  map[string]uint64 // with Options.RoundMark
	rounds           uint64
	backoff          *restartBackoff // nil while faults go on
}

// System is what a run tests: its servers, and the workload of its clients.
type System struct {
	// Processes adds the machines and processes to a world's configuration.
	// Trace hashes depend on their order.
	Processes func(sim.Config) sim.Config
	// Crash applies the final crash to one machine, or spares it.
	Crash func(machine string)
	// AuditSteps counts the audit's progress. Its time limit begins anew with each step.
	AuditSteps func() int
	// Evidence serves failure reports.
	Evidence Evidence

	// The remaining fields are optional.
	LoadData      func() error // fills the disks; it is skipped if the plan is only being checked
	Attach        func() error // is called with the new world, before the faults are scheduled
	OnFork        func()
	WorkloadEnded func()        // is called just before the final crash
	AddStats      func(*Result) // sets its Stats and Ledger
	Err           func() error  // is called after the world is closed; an error replaces the result

	Narrative narrative.System // what the system adds to the statements of a run

	Leader     string   // Health counts a fault on the link to it against a server
	Instances  []string // servers that can replace each other
	Switchover func(instance string)
	// IsSoleServer reports whether every client needs a server, and nothing else can repair its data or replace it.
	IsSoleServer func(process string) bool
	Operate      func(faults.Operator) (accepted bool)
	Cancel       func(faults.Cancel) (endedWait bool)

	SetCallFaults func(faults.Call)
	// UnmetDelays returns the faults.StatementDelay steps that have held no goroutine. If it is nil, such steps are refused.
	UnmetDelays func() []int
}

// Procedure is how a simulated run proceeds: Checked, or a measured or long run of package bench.
// Its methods are called in this order.
type Procedure interface {
	// Attach is called with the new world, and returns the faults to schedule at once.
	Attach() ([]faults.Step, error)
	// Drive runs the clients and the faults.
	Drive() sim.Why
	// Final crashes the servers, recovers and audits.
	Final() sim.Why
	// Report adds the verdicts.
	Report(r *Result, why sim.Why)
}

// LoadBound is how long after the faults, or after the last of the plan's
// operations that any client completed, the run waits for its clients.
const LoadBound = 30 * time.Second

// New returns a run of a plan whose settings v reads.
func New(p faults.Plan, v *setting.Values, opt Options) *Run {
	if opt.Checker == nil {
		opt.Checker = &checkers.Checker{}
	}
	return &Run{Plan: p, Seed: p.Seed - setting.ReadSeedOffset(v), Options: opt, Recorder: &Recorder{}, fork: setting.ReadFork(v)}
}

// Execute loads the data, and runs the plan to its end.
func (x *Run) Execute() (*Result, error) {
	if x.System.LoadData != nil {
		if err := x.System.LoadData(); err != nil {
			return nil, err
		}
	}
	if err := x.CreateWorld(); err != nil {
		return nil, err
	}

	result := x.Complete()
	if x.System.Err != nil {
		if err := x.System.Err(); err != nil {
			return nil, err
		}
	}
	return result, nil
}

// Config returns the configuration of the run's world, and creates its clients. It is called once per run.
func (x *Run) Config() sim.Config {
	return x.System.Processes(sim.Config{
		Seed: x.Seed, Schedule: x.Settings.Schedule, Log: x.Options.Log, MaxEvents: x.Options.MaxEvents, Reuse: x.Options.Reuse,
		Net: x.Hardware.Net, Costs: x.Hardware.Costs, Timeshare: x.Hardware.Timeshare,
	})
}

// CreateWorld makes the simulated world and schedules the plan's faults. After an error there is no world to close.
func (x *Run) CreateWorld() (err error) {
	if x.World, err = sim.New(x.Config()); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			x.World.Close()
		}
	}()

	x.running = len(x.Clients)
	x.Recorder.Stamp = func() int64 { return int64(x.World.Event()) }
	x.Recorder.Now = x.World.Now
	if x.Options.RecordSyncs {
		x.World.RecordProtocol()
	}
	if x.Options.RoundMark != "" {
		x.World.OnMark(sim.MarkOperation, "", 1, func() { x.marksBeforeLoad = x.World.Marks() })
	}
	if x.traced {
		x.attachRecord()
	} else if look := x.Options.Trace; look != nil {
		x.World.Trace().Full = func(e *trace.Event) { look(x.World, e) }
	}
	if x.Options.Context != nil {
		x.World.SetPoll(x.PollContext)
	}

	onSim := faults.OnSim{World: x.World}
	target := faults.World(onSim)
	if w := x.Options.Witness; w != nil && w.Faults != nil {
		target = w.Faults(target)
	}
	x.Health = faults.NewHealth(target, x.System.Leader, onSim.Under)
	x.Recorder.OnExit = func(process string) { x.noteExit(process) }

	if x.System.Attach != nil {
		if err := x.System.Attach(); err != nil {
			return err
		}
	}
	if err := x.checkSteps(); err != nil {
		return fmt.Errorf("plan for %s: %w", x.Plan.Scenario, err)
	}
	p := x.Plan
	if p.Steps, err = x.Procedure.Attach(); err != nil {
		return err
	}
	return x.Inject(p)
}

// Complete runs the world to its end and closes it.
func (x *Run) Complete() *Result {
	defer x.World.Close()

	why := x.Procedure.Drive()
	if CanContinue(why) && !x.Interrupted {
		why = x.Procedure.Final()
	}
	return x.result(why)
}

// CanContinue reports whether a world that has stopped for this reason can run on.
func CanContinue(why sim.Why) bool { return why == sim.TimeUp || why == sim.Stopped }

// PollContext stops the world if Options.Context has ended.
func (x *Run) PollContext() {
	x.Interrupted = x.Options.Context.Err() != nil
	if x.Interrupted {
		x.World.Stop()
	}
}

// Quiet reports whether the plan's faults have ended.
func (x *Run) Quiet() bool {
	if x.World == nil {
		return x.RealQuiet != nil && x.RealQuiet()
	}
	return x.World.Now() >= x.QuietAt
}

// ClientsDone reports whether the workload has ended.
func (x *Run) ClientsDone() bool { return x.running == 0 }

// ClientEnded is the function that a Client calls when it has finished. The last one stops the world.
func (x *Run) ClientEnded() {
	x.running--
	if x.running == 0 && !x.EndsByClock {
		x.World.Stop()
	}
}

// remainingOps returns how many of the plan's operations have not run yet.
func (x *Run) remainingOps() (n int) {
	for _, c := range x.Clients {
		if !c.Finished {
			n += max(0, c.Ops-c.Done)
		}
	}
	return n
}

// Revive switches on and boots all that is down, as an operator would: at the
// start, and once the faults are over.
func (x *Run) Revive() {
	for _, m := range x.World.Machines() {
		x.World.PowerOn(m)
	}
	for _, p := range x.World.Processes() {
		if p != AuditName && x.backoff.allows(p, x.World.Now()) {
			x.World.Boot(p)
		}
	}
}

// PowerCycle ends a run: it crashes the servers, restarts them, and gives the audit limit(lastStep) for each
// step. storageDown reports a server with disks that has exited since.
func (x *Run) PowerCycle(limit func(lastStep time.Duration) time.Duration, givesUp func() bool) (why sim.Why, storageDown bool) {
	if x.System.WorkloadEnded != nil {
		x.System.WorkloadEnded()
	}
	x.finalEvent = x.World.Event()
	x.record.FinalCrashBegins()
	if mark := x.Options.RoundMark; x.marksBeforeLoad != nil {
		x.rounds = x.World.Marks()[mark] - x.marksBeforeLoad[mark]
	}
	if x.Options.RecordSyncs {
		x.syncs = slices.DeleteFunc(x.World.ProtocolEvents(), func(e sim.ProtocolEvent) bool { return e.Disk == "" })
	}

	for _, machine := range x.World.Machines() {
		x.System.Crash(machine)
	}
	x.Revive()
	x.World.Boot(AuditName)
	x.exitsBeforeQuiet = len(x.Recorder.History.Exits)

	steps, lastStep := x.System.AuditSteps(), x.World.Now()
	for why = sim.TimeUp; !x.Audited && why == sim.TimeUp && x.World.Now() < lastStep+limit(lastStep) && !givesUp(); {
		why = x.World.Run(min(x.World.Now()+50*time.Millisecond, lastStep+limit(lastStep)))
		if now := x.System.AuditSteps(); now > steps {
			steps, lastStep = now, x.World.Now()
		}
		storageDown = x.storageDown()
		x.Revive()
	}
	return why, storageDown
}
