package runner

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/compute"
	"tornpage/engine/host"
	"tornpage/experiments/internal/activity"
	"tornpage/experiments/internal/oracle"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
	"tornpage/sim/trace"
)

// Options of one run that change nothing in it.
type Options struct {
	Log       func(at time.Duration, process, line string)
	MaxEvents uint64                             // 0: 20,000 per operation and at least 20 million; no limit in long and measured runs
	Trace     func(w *sim.World, e *trace.Event) // called for every event
	Checker   *checkers.Checker                  // used again from run to run
	Witness   *Witness                           // hears more than the trace says
	// Load, if not 0, samples what the writer waits for so often, in virtual time.
	Load time.Duration
	// Reuse is used again from run to run, by one run at a time.
	Reuse *sim.Reuse
	// Tick is called from time to time in a long run, Row after each interval.
	Tick func(now time.Duration)
	Row  func(*LongRow)
	// Context, if set, stops the run when it is cancelled; see Result.Interrupted.
	// A bulk load that is cancelled returns the context's error instead.
	Context context.Context
	// Datasets, if set, shares bulk loads between measured runs.
	Datasets *DatasetCache
	// RecordProtocol fills Result.Protocol.
	RecordProtocol bool
	// RecordSyncs fills Result.Syncs.
	RecordSyncs bool
	// DiskMemory is how many bytes of a benchmark's simulated disks stay in memory; the
	// rest goes to a temporary file. 0: DefaultDiskMemory.
	DiskMemory int64
}

// Witness has callbacks for what the trace does not show.
type Witness = oracle.Witness

// run is a run in progress.
type run struct {
	plan       faults.Plan
	s          Settings
	sc         Scenario
	opt        Options
	env        *scenario.Env
	topology   scenario.Topology
	work       scenario.Driver
	mode       mode
	w          *sim.World // nil unless the mode is simulated
	rec        *Recorder
	obs        *oracle.Observer
	inj        *faults.Injector
	effects    *effectCounter
	sampler    *sampler
	sessions   map[string]*activity.Backend // by process, if wait events are sampled
	spill      *spiller
	clients    []*scenario.Client
	clientZone string
	left       int
	quietAt    time.Duration
	audited    bool
	eng        *compute.Engine // of the writer's present boot
	loc        localStats
	total      engineStats

	protocol []sim.ProtocolEvent // with Options.RecordProtocol
	syncs    []sim.ProtocolEvent // with Options.RecordSyncs

	fork     scenario.Fork
	forkedAt uint64 // the last event before the fork; 0: none has happened

	interrupted      bool
	exitsBeforeQuiet int                         // exits in the history when faults had ended
	finalEvent       uint64                      // the last event before the final power cut
	backoff          *restartBackoff             // nil while faults go on
	replicas         map[string]*trackedFollower // by process
}

// LoadBound is how long after the faults, or after the last of the plan's
// operations that any client completed, the run waits for its clients.
const LoadBound = 30 * time.Second

// Run carries out a plan of this scenario, which need not be one of Scenarios.
func (s Scenario) Run(p faults.Plan, opt Options) (*Result, error) {
	x, err := s.newSimulatedRun(p, opt)
	if err == nil {
		err = x.simulated().loadData()
	}
	if err == nil {
		err = x.createWorld()
	}
	if err != nil {
		return nil, err
	}
	result := x.complete()
	if err := x.spill.end(); err != nil {
		return nil, err
	}
	if x.env.Refusal != nil {
		return nil, x.env.Refusal
	}
	return result, nil
}

func (x *run) simulated() simulatedMode { return x.mode.(simulatedMode) }

// complete runs the world to its end and closes it.
func (x *run) complete() *Result {
	defer x.w.Close()
	why := x.simulated().drive()
	if (why == sim.TimeUp || why == sim.Stopped) && !x.interrupted {
		why = x.simulated().final()
		x.collect()
	}
	return x.result(why)
}

func (s Scenario) prepare(p faults.Plan, opt Options) (*run, error) {
	x, err := s.newSimulatedRun(p, opt)
	if err != nil {
		return nil, err
	}
	return x, x.createWorld()
}

func (s Scenario) newSimulatedRun(p faults.Plan, opt Options) (*run, error) {
	if p.Scenario != s.Name && p.Scenario != s.design.Name+"/"+s.workload.Name {
		return nil, fmt.Errorf("a plan of %q cannot run as %q", p.Scenario, s.Name)
	}
	x, err := s.newRun(p, opt, scenario.Checked)
	if err != nil {
		return nil, err
	}
	x.quietAt = x.s.Horizon
	return x, x.simulated().prepare()
}

// createWorld makes the simulated world and schedules the plan's faults.
func (x *run) createWorld() (err error) {
	if x.w, err = sim.New(x.world()); err != nil {
		return err
	}
	if x.opt.Load > 0 && !slices.Contains(x.w.Processes(), writerName) {
		return fmt.Errorf("database load is sampled in the process %q, which scenario %s does not have", writerName, x.sc.Name)
	} else if x.opt.Load > 0 {
		x.sampler = newSampler(x.w, writerName, x.s.Cores, x.opt.Load)
		x.sampler.load.labels = x.sc.design.WaitLabels
		x.sampler.sampleStatements()
		x.trackSessions()
	}
	x.rec.Stamp = func() int64 { return int64(x.w.Event()) }
	x.rec.Now = x.w.Now
	if x.opt.RecordSyncs {
		x.w.RecordProtocol()
	}
	x.left = len(x.clients)
	if x.opt.Trace != nil || x.sampler != nil {
		x.w.Trace().Full = x.look
	}
	if x.opt.Context != nil {
		x.w.SetPoll(x.pollContext)
	}
	onSim := faults.OnSim{World: x.w}
	target := faults.World(onSim)
	if w := x.opt.Witness; w != nil && w.Faults != nil {
		target = w.Faults(target)
	}
	x.env.World, x.env.Health = x.w, faults.NewHealth(target, writerName, onSim.Under)
	x.rec.OnExit = x.env.Health.Fell
	x.w.OnExit(x.recordExit)
	p := x.plan
	if err := p.CheckSwitchovers(x.topology.Instances); err != nil {
		return fmt.Errorf("plan for %s: %w", p.Scenario, err)
	}
	if err := p.CheckOperators(nil); err != nil && x.extension() == nil {
		return fmt.Errorf("plan for %s: %w", p.Scenario, err)
	}
	if err := refuseAuditCrashes(p); err != nil {
		return fmt.Errorf("plan for %s: %w", p.Scenario, err)
	}
	if p.Steps, err = x.simulated().attach(); err != nil {
		return err
	}
	return x.inject(p)
}

// refuseAuditCrashes rejects steps that would stop the final audit, or start it early.
func refuseAuditCrashes(p faults.Plan) error {
	const machine = auditName + "-m"
	refused := []faults.Action{
		faults.Kill{Host: auditName}, faults.PowerOff{Machine: machine}, faults.Zone{Zone: auditZone},
		faults.Boot{Name: auditName}, faults.Boot{Name: machine},
	}
	for i, step := range p.Steps {
		if slices.Contains(refused, step.Action) {
			return fmt.Errorf("step %d (%v): the audit runs the final checks, so a plan cannot stop or start it; choose a server",
				i+1, step.Action)
		}
	}
	return nil
}

// CheckPlan says what would keep a plan from running, without running it.
func (s Scenario) CheckPlan(p faults.Plan) error {
	x, err := s.prepare(p, Options{})
	if x != nil && x.w != nil {
		x.w.Close()
	}
	return err
}

func (x *run) pollContext() {
	if x.interrupted = x.opt.Context.Err() != nil; x.interrupted {
		x.w.Stop()
	}
}

// look is called for every event, if anybody wants to see them.
func (x *run) look(e *trace.Event) {
	if x.sampler != nil {
		x.sampler.look()
	}
	if x.opt.Trace != nil {
		x.opt.Trace(x.w, e)
	}
}

// ClientsDone implements scenario.Runner.
func (x *run) ClientsDone() bool { return x.left == 0 }

// Quiet implements scenario.Runner.
func (x *run) Quiet() bool { return x.mode.quiet() }

func (x *run) clientEnded() {
	x.left--
	if x.left == 0 {
		x.mode.clientsEnded()
	}
}

// remainingOps returns how many of the plan's operations have not run yet.
func (x *run) remainingOps() (n int) {
	for _, c := range x.clients {
		if !c.Finished {
			n += max(0, c.Ops-c.Done)
		}
	}
	return n
}

// revive switches on and boots all that is down, as an operator would: at the
// start, and once the faults are over.
func (x *run) revive() {
	for _, m := range x.w.Machines() {
		x.w.PowerOn(m)
	}
	for _, p := range x.w.Processes() {
		if p != auditName && x.backoff.allows(p, x.w.Now()) {
			x.w.Boot(p)
		}
	}
}

// powerCycle is rule X4: power-off of the writer's machine and of every one that has
// disks, recovery, and a read of every key within bound. storageDown reports a storage
// server that has exited since.
func (x *run) powerCycle(bound time.Duration, givesUp func() bool) (why sim.Why, storageDown bool) {
	if x.topology.WorkloadEnded != nil {
		x.topology.WorkloadEnded()
	}
	x.finalEvent = x.w.Event()
	if x.opt.RecordSyncs {
		x.syncs = slices.DeleteFunc(x.w.ProtocolEvents(), func(e sim.ProtocolEvent) bool { return e.Disk == "" })
	}
	for _, m := range x.w.Machines() {
		caches := slices.Contains(x.topology.Endpoints.Proxies, strings.TrimSuffix(m, "-m")) // it could answer the audit by itself
		if len(x.w.Disks(m)) > 0 || m == writerName+"-m" || caches || x.sc.ownEngine() && x.isServer(m) {
			x.crashFinally(m)
		}
	}
	x.revive()
	x.w.Boot(auditName)
	end := x.w.Now() + bound
	why = sim.TimeUp
	x.exitsBeforeQuiet = len(x.rec.History.Exits)
	for steps := x.env.AuditSteps; !x.audited && why == sim.TimeUp && x.w.Now() < end && !givesUp(); {
		why = x.w.Run(min(x.w.Now()+50*time.Millisecond, end))
		if x.env.AuditSteps > steps {
			steps, end = x.env.AuditSteps, x.w.Now()+bound
		}
		storageDown = x.storageDown()
		x.revive()
	}
	return why, storageDown
}

// audit is the process that reads everything at the end.
func (x *run) audit(m host.Machine) {
	x.work.Audit(m)
	if x.topology.Audit != nil {
		x.topology.Audit(m)
	}
	x.audited = true
	x.mode.auditEnded()
}

// collect adds the counters of the writer's last boot: when the next one begins,
// however that one ended, and at the end of the run.
func (x *run) collect() {
	if x.eng == nil {
		return
	}
	addStats(&x.total.Compute, x.eng.Stats())
	if x.loc != nil {
		addLocal(&x.total.Local, x.loc.Stats())
	}
	x.eng, x.loc = nil, nil
}
