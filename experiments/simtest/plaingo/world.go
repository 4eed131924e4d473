//go:build linux && (amd64 || arm64) && !tornpage_guest

package plaingo

import (
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/host"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/harness/setting"
	"tornpage/experiments/harness/userrun"
	"tornpage/experiments/simtest/plaingo/internal/contract"
	"tornpage/experiments/simtest/plaingo/internal/kernel"
	"tornpage/experiments/simtest/plaingo/internal/vfs"
	"tornpage/faults"
	"tornpage/internal/suggest"
	"tornpage/sim/simdisk"
)

// world is the state of one run. It implements userrun.Extension.
type world struct {
	*simulation
	run     contract.Run
	servers []*server

	options    setting.GoServers
	awaited    map[string]bool // the marks that the plan waits for
	servedAt   time.Duration   // when a client first got an answer
	answers    int             // successful calls of the scenario's functions
	heldAt     uint64          // the last event at which a goroutine, a sync or a message was held back
	leaders    leaderDetector
	values     []faults.KV        // of Scenario.Settings
	known      []checkers.Verdict // a known failure after which the run went on
	uncaused   []string           // errors that no fault explains
	inspection *kernel.Inspection // nil unless the run explains a stall

	plannedDelays            []plannedDelay // in order of time
	heldStatements           []*heldStatement
	longDelays, pendingReads eventSet // that prolong keeps up; calls in progress that write no value
	watchesDelays            bool     // to explain them

	variant   executables // that replace the servers' ordinary ones
	recording *recording  // nil unless the sweep learns from the run

	operated bool              // the plan has operator steps
	pending  []faults.Operator // that have fired and wait for the operator
	operator *client           // nil until the operator's process has started

	// The end of a run: the clients finish, the operator finishes, the servers are up,
	// the operator compares them, the final crash, the audit, the servers stay up.
	operatorDone, compared bool
	clientsDone            bool
	upBefore, upAfter      uptimeCheck // before and after the final crash
}

func (x *simulation) newWorld(env *userrun.Env) (userrun.Extension, error) {
	x.progress.startRun()
	options, err := readOptions(env.Plan)
	if err != nil {
		return nil, fmt.Errorf("plan for %s: %w", env.Plan.Scenario, err)
	}
	w := &world{simulation: x, options: options, values: x.settingValues(env.Plan), awaited: map[string]bool{}}
	w.leaders = leaderDetector{silence: x.RecoveryTime / 100, repeat: x.RecoveryTime / 4}
	for _, step := range env.Plan.Steps {
		if step.Trigger.Kind == faults.AfterMark {
			w.awaited[step.Trigger.Mark] = true
		}
	}
	if env.Settings.Keys > x.mostKeys() {
		return nil, fmt.Errorf("plan for %s: MaxKeySize allows at most keys=%d", env.Plan.Scenario, x.mostKeys())
	}
	w.run = contract.Run{
		Env: env, RecoveryTime: x.RecoveryTime, Durability: contract.Durability(x.Durability), Servers: w.runningServers,
		Damaged: w.isDamaged, RecentExits: w.recentExits, MaxValueSize: x.MaxValueSize, SkipsUnwritten: w.options.Short,
		SkewedClocks: slices.ContainsFunc(env.Plan.Steps, changesClock), Deletes: w.options.Deletes, Verifies: w.options.Verifies,
		Evicts: x.Evicts, ShowsUnsyncedWrites: x.ShowsUnsyncedWrites, IsLibrary: x.Open != nil, ValueSize: w.options.ValueSize,
	}
	for i, s := range x.Servers {
		w.servers = append(w.servers, &server{name: s.Name, index: i, program: s.Name, stopped: s.Start == StartByAction, marks: map[string]uint64{}})
	}
	if err := env.Plan.CheckOperators(w.expectStep); err != nil {
		return nil, fmt.Errorf("plan for %s: %w", env.Plan.Scenario, err)
	}
	for i, step := range env.Plan.Steps {
		if c, ok := step.Action.(faults.Call); ok && w.server(c.Host) == nil {
			return nil, fmt.Errorf("plan for %s: step %d (%v): %w", env.Plan.Scenario, i+1, c, suggest.Unknown("server", c.Host, w.names))
		}
	}
	if err := w.planDelays(env.Plan); err != nil {
		return nil, err
	}
	if w.countsCoverage {
		w.variant = w.covered
	} else if w.options.Delay > 0 || len(w.plannedDelays) > 0 {
		if w.variant, err = w.delayable(); err != nil {
			return nil, err
		}
	}
	w.operatorDone = !w.operated
	if adopt, ok := x.reruns.Load(faults.Print(env.Plan)); ok {
		adopt.(func(*world))(w)
	}
	return w, nil
}

// rerun runs a plan, and passes its world to adopt before anything happens in it.
func (x *simulation) rerun(sc run.Scenario, p faults.Plan, opt run.Options, adopt func(*world)) (*run.Traced, error) {
	p.Comment = []string{"rerun"} // another worker may be running the plan itself
	x.reruns.Store(planKey(p), adopt)
	defer x.reruns.Delete(planKey(p))
	return sc.Trace(p, opt)
}

// diskOf returns the state of a server's disk.
func (w *world) diskOf(s *server) *simdisk.Disk {
	d, _ := w.run.Env.World.Disk(machineOf(s.name), diskName) // every server has one
	return d
}

func changesClock(s faults.Step) bool {
	_, ok := s.Action.(faults.Clock)
	return ok
}

// server returns the server with a name, or nil.
func (w *world) server(name string) *server {
	if i := slices.Index(w.names, name); i >= 0 {
		return w.servers[i]
	}
	return nil
}

// isStopped reports whether the operator keeps a server from running.
func (w *world) isStopped(s *server) bool {
	if s.late && w.run.Env.Quiet() {
		s.stopped, s.late = false, false
	}
	return s.stopped
}

func (w *world) runningServers() (names []string) {
	for _, s := range w.servers {
		if !w.isStopped(s) {
			names = append(names, s.name)
		}
	}
	return names
}

// recentExits implements contract.Run.RecentExits. An exit from which a server has recovered must not excuse a later failure.
func (w *world) recentExits() (exits []string) {
	for _, s := range w.servers {
		if s.calmExits > 0 && !s.damaged && w.run.Env.World.Now()-s.calmExitAt < w.RecoveryTime {
			exits = append(exits, fmt.Sprintf("server %s has exited: %s", s.name, s.lastExit))
		}
	}
	return exits
}

// Client implements userrun.Extension.
func (w *world) Client(m host.Machine, s userrun.Session) func(*host.Rand) error {
	_, c := w.newClient(m, s, false)
	return func(r *host.Rand) error {
		w.awaitTurn(m, s.Completed(), r)
		s.NoteIdle()
		if w.options.Short && w.options.Period > 0 && w.run.Env.Quiet() {
			s.SkipRest()
		}

		if len(w.contracts) == 1 { // a draw would change the operations that shrunk plans select by their numbers
			return w.contracts[0].Step(c, r)
		}
		return w.contracts[r.N(uint64(len(w.contracts)))].Step(c, r)
	}
}

// Audit implements userrun.Extension.
func (w *world) Audit(m host.Machine, s userrun.Session) {
	_, c := w.newClient(m, s, true)
	w.run.SkipsProbes = !w.clientsDone // clients that are stuck have shown the failure already
	c.Audit(w.contracts)
}

// Settled implements userrun.Extension. It does not wait for servers that look healthy,
// because a pause would let them flush what they should have synced before acknowledging it.
func (w *world) Settled() bool {
	w.clientsDone = true
	if w.operatorHangs() {
		return true
	}
	return w.operatorDone && w.awaitUptime(&w.upBefore, "the faults", w.probation) && w.compared
}

// probation returns how long a server must stay up before the final crash.
func (w *world) probation(s *server) time.Duration {
	if s.calmExits > 0 {
		return w.RecoveryTime / 5
	}
	return 0
}

// Finished implements userrun.Extension.
func (w *world) Finished() bool {
	return w.awaitUptime(&w.upAfter, "the final reads", func(*server) time.Duration { return w.RecoveryTime })
}

const uptimeName = "uptime"

// uptimeCheck waits until every server is up and has stayed up for a while.
type uptimeCheck struct {
	deadline time.Duration // by when the servers must be up; 0 before the first poll
	done     bool
}

// awaitUptime polls a check, and reports whether it has ended. It fails the run if a server is
// down later than RecoveryTime after the first poll. A server that has ever listened is up only if it listens.
func (w *world) awaitUptime(check *uptimeCheck, since string, required func(*server) time.Duration) bool {
	now := w.run.Env.World.Now()
	if check.deadline == 0 {
		check.deadline = now + w.RecoveryTime
	}
	if check.done || w.run.Failed(uptimeName) {
		check.done = true
		return true
	}
	check.done = true
	for _, s := range w.servers {
		p := s.process
		up := p != nil && (p.listening || !s.listened)
		switch {
		case w.isStopped(s) || s.damaged || up && now-p.startedAt >= required(s):
		case now > check.deadline && (!up || p.startedAt > check.deadline):
			w.run.Fail(w.describeDowntime(s, since, check.deadline))
			check.done = true
			return true
		default:
			check.done = false
		}
	}
	return check.done
}

func (w *world) describeDowntime(s *server, since string, deadline time.Duration) checkers.Verdict {
	v := checkers.Verdict{Check: uptimeName}
	if p := s.process; p != nil && p.startedAt <= deadline-w.RecoveryTime/2 {
		v.What = fmt.Sprintf("server %s runs, but does not listen again within %v after %s", s.name, w.RecoveryTime, since)
		if w.Open != nil {
			v.What = fmt.Sprintf("Open does not return within %v after %s", w.RecoveryTime, since)
		}
		return v
	}
	v.What = fmt.Sprintf("server %s does not stay up after the faults: %s", s.name, s.lastExit)
	v.Details = []string{fmt.Sprintf("it has exited %d times since the faults ended", s.calmExits)}
	return v
}

// Verdicts implements userrun.Extension.
func (w *world) Verdicts() (all []checkers.Verdict) {
	for _, each := range w.contracts {
		all = append(all, each.Check(&w.run)...)
	}
	if w.Durability == DurabilityPrefix {
		w.coverage.addRestarts(&w.run)
	}
	w.errorTally.noteRun(w.run.Env.Plan, w.uncaused)
	return slices.Concat(all, w.run.Failures, w.known)
}

// Describe implements userrun.Extension.
func (w *world) Describe(op int64) (call, result string) { return w.run.Describe(op) }

// Picture implements userrun.Extension.
func (w *world) Picture(check string) string { return w.run.Picture(check) }

// FileName implements userrun.Extension.
func (*world) FileName(stored string) string { return vfs.DisplayName(stored) }
