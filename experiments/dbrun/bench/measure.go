package bench

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	hdrhistogram "github.com/HdrHistogram/hdrhistogram-go"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/engine/page"
	"tornpage/experiments/dbrun"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/faults"
	"tornpage/sim"
)

// meter conducts a measured run: it opens the database, warms it up, measures the
// window and times the recovery from a power cut at its end.
type meter struct {
	Measurement
	baseMode
	metrics scenario.Metrics // Active during the window
	stopped sim.Why          // why the world last stopped

	// setup runs in the first writer that opens, before any client starts.
	setup    func(host.Machine, dbrun.OpenedWriter) error
	setupErr error
	// setupMarks counts the marks of the checkpoint that ends a prewarm. A plan's triggers skip them.
	setupMarks map[string]uint64
	ready      bool
	start      time.Duration // of the window
	began      bool          // the window has opened; a workload may still turn metrics off for a part of it
	ended      bool          // the whole window was measured

	waits    *dbrun.Sampler
	cycles   cycleTracker
	settle   settleTracker
	backlogs backlogTracker
	lag      lagTracker
	copies   copyTimer
	stalls   stallTimer
	visible  visibleImages
	interval *hdrhistogram.Histogram // transaction latency in the current step of the series
	sizes    map[page.Rel]uint32     // blocks per relation, during a bulk load
	loading  *loadProgress           // during a bulk load
	writers  []*meteredStorage       // one for each boot
	spill    *spiller                // nil without a bulk load
	probe    *Probe                  // nil in an ordinary measured run

	sizesAfterLoad map[page.Rel]uint32 // nil without a bulk load
}

const (
	// seriesSteps is the number of intervals in a measurement's time series.
	seriesSteps = 100
	// setupTimeout bounds the first boot with its bulk load or prewarm.
	setupTimeout = time.Hour
)

// Measure builds x as a measured run.
func Measure(x *dbrun.Run, opt Instruments) error {
	if x.Settings.Soak {
		return errors.New("scenario: soak and measure exclude each other; set duration for a long benchmark run")
	}
	if x.Window.WholeCycles && len(x.Plan.Steps) > 0 {
		return errors.New("scenario: window=cycles cannot have faults, because its end is not known in advance; use window=fixed")
	}
	if x.Window.Settle > 0 && len(x.Plan.Steps) > 0 {
		return errors.New("scenario: window.settle cannot have faults, because the end of the window is not known in advance; set it to 0")
	}

	if x.Window.BacklogLimit > 0 && len(x.Plan.Steps) > 0 {
		return errors.New("scenario: window.backlog cannot have faults, because the end of the window is not known in advance; set it to 0")
	}

	m := &meter{baseMode: baseMode{dbrun.BaseMode{Run: x}, opt}, interval: scenario.NewHistogram(), stopped: sim.TimeUp}
	m.TransactionLatency, m.CommitLatency, m.PageReadLatency = scenario.NewHistogram(), scenario.NewHistogram(), scenario.NewHistogram()
	m.ByType, m.Counters, m.Histograms = map[string]uint64{}, map[string]uint64{}, map[string]*hdrhistogram.Histogram{}
	m.RootWaits = map[string]time.Duration{}
	x.Settings.Compute.Auto.Policy.SkipInsertOnly = x.Window.SpreadVacuum
	m.visible.byPage = map[page.ID]int{}
	m.metrics = scenario.Metrics{Counters: m.Counters, Histograms: m.Histograms, Committed: m.committed, Logged: m.logged, WALDiffers: m.walDiffers}
	x.Env.Metrics, x.EndsByClock = &m.metrics, true
	x.Recorder.OnBegin = m.beginTransaction
	x.Recorder.OnEnd = func(op *checkers.Op) { m.record(op.Kind.String(), op.Outcome, op.End-op.Start) }

	if err := m.build(m, m); err != nil {
		return err
	}
	x.System.LoadData = m.loadData
	x.System.Err = func() error { return cmp.Or(m.spill.end(), x.Env.Refusal) }
	return nil
}

// NewDriver also leaves out what only the design's own audit needs.
func (m *meter) NewDriver() (scenario.Driver, error) {
	m.Topology.Auxiliary, m.Topology.Audit = nil, nil
	m.Clientele = dbrun.Clientele{Zone: m.Window.ClientZone, OnWriter: m.Window.ClientsOnWriter}
	isWriter := func(n scenario.Node) bool { return n.Name == scenario.WriterName }
	if m.Window.ClientsOnWriter && !slices.ContainsFunc(m.Topology.Nodes, isWriter) {
		return nil, fmt.Errorf("client.machine=writer needs a server named %s, which %s does not have", scenario.WriterName, m.Spec.Name)
	}
	if m.Spec.Workload.Benchmark == nil {
		return m.baseMode.NewDriver()
	}
	b, err := m.Spec.Workload.Benchmark(m.Env)
	if err != nil {
		return nil, err
	}
	m.limitPool(b)
	d := &benchmarkDriver{Benchmark: b, env: m.Env, meter: m}
	m.Clientele.Processes, m.Clientele.Cores = d.machines()
	return d, nil
}

// Attach only checks the plan's faults. They are scheduled when the window opens.
func (m *meter) Attach() ([]faults.Step, error) {
	m.startSpilling()
	m.World.SetPoll(m.poll)
	m.watchCheckpoints()
	m.TrackSessions()
	if err := cmp.Or(m.Plan.Check(), faults.OnSim{World: m.World}.Names().Check(m.Plan)); err != nil {
		return nil, fmt.Errorf("plan for %s: %w", m.Plan.Scenario, err)
	}
	return nil, nil
}

func (m *meter) Report(r *run.Result, _ sim.Why) {
	if !m.Interrupted {
		stats := r.Stats.(*dbrun.Stats)
		m.Rollbacks = stats.Rollbacks
		m.findLostHints(r.Marks, stats.Local)
		r.Stats, r.Verdicts = Stats{Stats: stats, Measurement: &m.Measurement}, m.verdicts()
		if check := m.Topology.MeasuredVerdict; check != nil && !check().Green() {
			r.Verdicts = slices.Insert(r.Verdicts, 0, check())
		}
	}
}

// record counts a transaction that ends now.
func (m *meter) record(kind string, outcome checkers.Outcome, latency time.Duration) {
	m.cycles.transactions++
	m.endTransaction(outcome)
	if outcome == checkers.Committed {
		m.cycles.completedAt = m.World.Now()
	}
	switch {
	case !m.metrics.Active:
	case outcome == checkers.Committed:
		m.Commits++
		m.ByType[kind]++
		scenario.Record(m.TransactionLatency, int64(latency))
		scenario.Record(m.interval, int64(latency))
	case outcome == checkers.Aborted:
		m.Aborts++
	default:
		m.Errors++
	}
}

// WriterOpened times the recovery, or calls setup in the first writer if the run has a setup step.
func (m *meter) WriterOpened(machine host.Machine, w dbrun.OpenedWriter) {
	if m.waits == nil || m.waits.Process() != machine.Name() {
		m.waits = dbrun.NewSampler(m.World, machine.Name(), m.Settings.Cores, 0)
		m.sampleWaits()
	}
	m.backlogs.engine = cmp.Or(w.Engine, m.backlogs.engine)
	switch {
	case m.ended && !m.Recovered:
		m.Recovered, m.Recovery = true, m.World.Now()-m.QuietAt
	case !m.ready:
		if m.Window.SpreadVacuum && w.Engine != nil && m.Settings.Compute.Auto.Naptime > 0 {
			machine.Go("vacuum", func() { m.vacuumEachCycle(machine, w.Engine) })
		}
		machine.Go("setup", func() {
			for m.Topology.Ready != nil && !m.Topology.Ready() {
				machine.Sleep(10 * time.Millisecond)
			}
			if m.setup != nil {
				m.setupErr = m.setup(machine, w)
			}
			m.ready = true
		})
	}
}

// runUntil advances the world and reports whether it can continue.
func (m *meter) runUntil(t time.Duration) bool {
	m.stopped = m.World.Run(t)
	if m.stopped == sim.Stopped && m.cycles.reached && !m.Interrupted {
		m.stopped = sim.TimeUp
	}
	return m.stopped == sim.TimeUp
}

// openDatabase boots the servers and runs until setup has returned.
func (m *meter) openDatabase() bool {
	x := m.Run
	x.QuietAt = faults.Never
	for !m.ready && x.World.Now() < m.scaled(setupTimeout) && x.CrashLoop() == nil {
		for _, n := range x.Topology.Nodes {
			x.World.Boot(n.Name)
		}
		if !m.runUntil(x.World.Now() + 10*time.Millisecond) {
			return false
		}
	}
	return m.ready && m.setupErr == nil
}

// ageTables runs the transactions of the warm-up. It gives up on a database that has stalled.
func (m *meter) ageTables() bool {
	const step, longestStall = 10 * time.Millisecond, 10 * time.Minute
	m.beginSpan()
	if m.Window.WarmupTransactions > 0 {
		m.Revive()
	}

	vacuums := firstVacuums{}
	for began := m.World.Now(); m.awaitsFirstVacuum(vacuums) || m.cycles.transactions < m.Window.WarmupTransactions; {
		if m.World.Now() > max(began, m.cycles.completedAt)+longestStall {
			break
		}
		if !m.runUntil(m.World.Now() + step) {
			return false
		}
	}
	return true
}

// Drive runs to the end of the window.
func (m *meter) Drive() sim.Why {
	x := m.Run
	if !m.openDatabase() || !m.ageTables() || !m.awaitSustainableSpeed() {
		return m.stopped
	}
	m.start = x.World.Now() + m.Window.Warmup
	x.QuietAt = m.start + m.Window.Duration
	measure := func() bool { return m.measureWindow(m.measureDuration) }
	if m.Window.WholeCycles {
		x.QuietAt, measure = faults.Never, m.measureCycles
	} else if m.Window.Settle > 0 || m.Window.BacklogLimit > 0 {
		x.QuietAt, measure = faults.Never, func() bool { return m.measureWindow(m.measureSlices) }
	}
	x.Revive()
	if !m.runUntil(m.start) || !m.injectFaults() || !measure() {
		return m.stopped
	}
	if !m.runUntil(x.QuietAt + 1) { // the step that ends all faults
		return m.stopped
	}
	for _, c := range x.Clients { // so that the audit sees a database at rest
		x.World.Kill(c.Name)
	}
	m.metrics.Ended = true
	m.recoverAsPostgres()
	for _, n := range x.Topology.Nodes { // whichever of them is the writer by now
		x.World.PowerOff(scenario.MachineOf(n.Name))
	}
	return m.stopped
}

// recoverAsPostgres lets the timed recovery trust what it reads, unless the plan says otherwise.
// The engine normally rewrites the WAL and the pages that it replays, in case a failed fsync left
// them only in the page cache. PostgreSQL does not, and the power cut empties that cache anyway.
func (m *meter) recoverAsPostgres() {
	if _, chosen := faults.Lookup(m.Plan.Config, "trust-cache"); !chosen {
		m.Settings.Local.TrustCache = true
	}
}

// measureWindow counts everything that happens while advance runs the world.
func (m *meter) measureWindow(advance func() bool) bool {
	m.sampleWaits()
	before, busy, log := m.totals(), m.deviceTimes(), m.snapshotLog()
	m.metrics.Active, m.began = true, true
	m.sampleLag()
	m.beginSpan()
	m.endPart()
	if !advance() {
		return false
	}
	m.timeStall()
	m.metrics.Active, m.ended = false, true
	m.countSince(before)
	m.Unsteady = m.unsteadyBacklogs()
	if writes := m.Recorder.Writes; writes != nil {
		m.Writes = *writes
	}
	m.countStorageWAL(log)
	m.checkVisibleImages()
	m.Writer, m.Devices = m.waits.Process(), m.utilizationSince(busy)
	return true
}

// measureDuration runs for exactly the plan's duration.
func (m *meter) measureDuration() bool {
	for step := time.Duration(1); step <= seriesSteps; step++ {
		if !m.measureStep(m.start + m.Window.Duration*step/seriesSteps) {
			return false
		}
	}
	return true
}

// injectFaults schedules the plan's steps, whose times count from the start of the window.
func (m *meter) injectFaults() bool {
	steps := slices.Clone(m.Plan.Steps)
	for i := range steps {
		if steps[i].Trigger.Kind == faults.AtTime {
			steps[i].Trigger.Time += m.start
		}
		if t := &steps[i].Trigger; t.Kind == faults.AfterMark && (t.Host == "" || t.Host == scenario.WriterName) {
			t.Count += m.setupMarks[t.Mark]
		}
	}
	if len(steps) > 0 { // faults end with the window
		steps = append(steps, faults.Step{Trigger: faults.At(m.QuietAt), Action: faults.Quiet{}})
	}
	m.setupErr = m.Inject(m.Plan.WithSteps(steps))
	return m.setupErr == nil
}

// measureStep adds one interval to the time series. It ends earlier at a checkpoint that is awaited.
func (m *meter) measureStep(until time.Duration) bool {
	x, commits, walBytes := m.Run, m.Commits, m.WALBytes
	exits := len(x.Recorder.History.Exits)
	m.interval.Reset()
	if !m.runUntil(until) {
		return false
	}
	to := m.World.Now() - m.start
	m.sampleRootWaits(to - m.Duration)
	m.Series = append(m.Series, Interval{From: m.Duration, To: to, Commits: m.Commits - commits, WALBytes: m.WALBytes - walBytes,
		P50: time.Duration(m.interval.ValueAtQuantile(50)), P99: time.Duration(m.interval.ValueAtQuantile(99))})
	if m.Window.Settle > 0 {
		m.settle.backlog += m.redoBacklog() * (to - m.Duration).Seconds()
	}
	m.Duration = to
	m.sampleLag()
	for ev, waited := range m.sampleWaits() {
		m.Waits[ev] += waited
	}
	for _, e := range x.Recorder.History.Exits[exits:] { // as a service manager would
		if x.World.On(x.World.MachineOf(e.Host)) {
			x.World.Boot(e.Host)
		}
	}
	if m.opt.Tick != nil {
		m.opt.Tick(to)
	}
	return true
}

// sampleWaits returns what the writer's tasks waited for since the last call.
func (m *meter) sampleWaits() (waited [host.AllWaitEvents]time.Duration) {
	load := m.waits.End()
	if len(load.Samples) > 0 {
		waited, load.Samples = load.Samples[0].Waits(), load.Samples[:0]
	}
	return waited
}

// verdicts returns the workload's checks and "recovery". A run whose window was
// not measured has only a broken "progress".
func (m *meter) verdicts() []checkers.Verdict {
	x := m.Run
	if !m.ended {
		return []checkers.Verdict{{Check: "progress", Result: checkers.Broken, What: "the window was not measured: " + m.failure().Error()}}
	}
	v := checkers.Verdict{Check: "recovery", Result: checkers.Holds}
	if !x.Audited {
		v.Result, v.What = checkers.Broken, "the database could not be read after the final power cut: "+m.failure().Error()
		return []checkers.Verdict{v}
	}
	return append(x.Driver.Verdicts(), v.WithCount(1, "restart"))
}

// failure says why the run could not continue.
func (m *meter) failure() error {
	if f := m.World.Failure(); f != nil {
		return fmt.Errorf("%s panicked: %v", f.Process, f.Value)
	}
	if exits := m.RecentExits(); m.setupErr != nil && len(exits) > 0 { // the setup then ran again, and met its own tables
		return fmt.Errorf("%w, after %s had exited: %s", m.setupErr, exits[0].Host, exits[0].Reason)
	}
	return cmp.Or(m.setupErr, m.CrashLoop(), fmt.Errorf("the simulation stopped at %v: %v", m.World.Now(), m.stopped))
}

func (m *meter) committed(latency time.Duration) {
	m.timeCopies(true)
	if m.metrics.Active {
		scenario.Record(m.CommitLatency, int64(latency))
	}
}

func (m *meter) logged(bytes int) {
	if m.metrics.Active {
		m.WALRecords++
		m.WALBytes += uint64(bytes)
	}
}

func (m *meter) walDiffers(reason string) {
	// Temporary tables can have a new name in every transaction.
	const maxReasons = 10
	if at, known := slices.BinarySearch(m.WALDiffers, reason); !known && len(m.WALDiffers) < maxReasons {
		m.WALDiffers = slices.Insert(m.WALDiffers, at, reason)
	}
}
