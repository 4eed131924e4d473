package sqlscript

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/engine/sql"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/script"
)

const (
	maxRecordedRuns   = 200_000
	maxControlClients = 64
	// extraRuns follow the recorded ones, for errors that depend on SQL's random() or on the time.
	extraRuns = 500
)

// scriptRun identifies one run of the script, whose seed decides its random numbers.
type scriptRun struct {
	worker int
	seed   uint64
}

// controlKind is one way to repeat a failed run without storage faults.
type controlKind struct {
	concurrent, disconnects bool
	conclusion              string // what it means if the error occurs again
}

var controlKinds = []controlKind{
	{false, false, "It also fails on a database without faults, with one client at a time."},
	{true, false, "It also fails on a database without faults when clients run concurrently.\n" +
		"Look for a race in the script, such as a read and a write without FOR UPDATE."},
	{false, true, "It also fails on a database without faults when clients disconnect during\n" +
		"the script. Make it one transaction, and allow for :started in sql.check."},
}

// attribute decides whether an error of sql.script or sql.check is a mistake in the user's
// files or a failure of the database. A missing row, for example, can be either. So the
// clients' work is repeated on a scratch database without faults, as a control. If the same
// line fails there, the run is refused and has no verdict. It returns err.
func (w *workload) attribute(err error, inCheck bool) error {
	err = w.refuseIfUnsupported(err)
	if err == nil || w.attributed || !w.mayBeMistake(inCheck) || hasState(err, "XX") {
		return err
	}
	w.attributed = true
	if !inCheck && w.env.Mode == scenario.Measured && len(w.env.Plan.Steps) == 0 {
		w.refuse(err, "") // no fault has occurred, and a control would have to load a large data set again
	} else {
		w.runControls(err, inCheck)
	}
	return err
}

// suspect is attribute for an error that is normal unless it persists, such as a timeout. It returns
// nil unless the files are at fault, because the check "progress" judges the database.
func (w *workload) suspect(err error, inCheck bool) error {
	if !w.suspected && w.mayBeMistake(inCheck) {
		w.suspected = true
		w.runControls(err, inCheck)
	}
	if w.env.Refusal == nil {
		return nil
	}
	return err
}

func (w *workload) mayBeMistake(inCheck bool) bool {
	return w.env.Refusal == nil && (w.hasOwnScript() || inCheck && w.checkFile != scenario.BuiltinFile)
}

func (w *workload) refuse(err error, conclusion string) {
	const format = "the SQL files have a mistake, so the run says nothing about the database:\n  %w%s"
	w.env.Refusal = scenario.InputError{Err: fmt.Errorf(format, err, conclusion)}
}

// runControls refuses the run if some control reproduces err.
func (w *workload) runControls(err error, inCheck bool) {
	for _, kind := range controlKinds {
		if kind.disconnects && w.started == w.finished && w.env.Mode != scenario.Real {
			continue
		}
		c := &control{controlKind: kind, original: w, inCheck: inCheck}
		if again := onScratchDatabase(c.run); samePlace(err, again) {
			w.refuse(err, "\n"+kind.conclusion)
			return
		}
	}
}

func samePlace(err, other error) bool {
	a, located := errors.AsType[*script.LineError](err)
	b, otherLocated := errors.AsType[*script.LineError](other)
	if located && otherLocated {
		return a.File == b.File && a.Line == b.Line
	}
	return other != nil && other.Error() == err.Error()
}

// control repeats the script runs of a failed run.
type control struct {
	controlKind
	original *workload
	inCheck  bool // the error to reproduce is one of sql.check
	copy     *workload
	clients  []*client
	err      error // the first error of the script
}

func (c *control) run(m host.Machine, database db.Backend) error {
	w := c.original
	c.copy = &workload{config: w.config, env: w.env, init: w.init, script: w.script, check: w.check, defined: w.defined, isControl: true}
	load := c.copy.loadDurably
	if w.env.Mode == scenario.Measured {
		load = c.copy.bulkLoad
	}
	if err := load(m, database); err != nil {
		return err
	}
	pgwire.Serve(m, pgwire.Port, database, pgwire.Config{})
	for worker := range min(w.env.Settings.Clients, maxControlClients) {
		c.clients = append(c.clients, c.newClient(m, worker+1))
	}
	c.runScripts(m)
	if c.err != nil || !c.inCheck {
		return c.err
	}
	s, err := openDirect(m, sql.Local(database), func(*db.Stmt) error { return nil })
	if err != nil {
		return err
	}
	defer s.Close()
	return c.copy.runCheckFile(m, s, c.copy.completed)
}

// newClient returns a client that pauses after each statement, so that transactions interleave.
func (c *control) newClient(m host.Machine, worker int) *client {
	client := c.copy.newClient(m, nil, worker)
	r := m.Rand("control", uint64(worker))
	client.interpreter.Exec = func(st script.Statement) (*pgwire.Result, error) {
		result, err := client.exec(st)
		m.Sleep(time.Duration(r.N(uint64(time.Millisecond))))
		if c.disconnects && r.Chance(1, 8) {
			client.conn.Close()
			client.conn = nil
			return nil, errDisconnected
		}
		return result, err
	}
	return client
}

var errDisconnected = errors.New("the client disconnected")

// runScripts gives each run to the client that had it originally.
func (c *control) runScripts(m host.Machine) {
	runs := slices.Clone(c.original.runs)
	if !c.inCheck || len(runs) == 0 && c.original.env.Mode == scenario.Real { // real clients ran in other processes
		r := m.Rand("control", 0)
		for i := range extraRuns {
			runs = append(runs, scriptRun{1 + i%len(c.clients), r.Uint64()})
		}
	}
	queues := make([][]scriptRun, len(c.clients))
	for _, run := range runs {
		queue := 0
		if c.concurrent {
			queue = (run.worker - 1) % len(queues)
		}
		queues[queue] = append(queues[queue], run)
	}
	running := len(queues)
	for _, queue := range queues {
		m.Go("control", func() {
			for i := 0; i < len(queue) && c.err == nil; i++ {
				err := c.runScript(m, queue[i])
				c.err = cmp.Or(c.err, err)
			}
			running--
		})
	}
	for running > 0 {
		m.Sleep(100 * time.Millisecond)
	}
}

func (c *control) runScript(m host.Machine, run scriptRun) (err error) {
	client := c.clients[(run.worker-1)%len(c.clients)]
	if client.conn == nil {
		if client.conn, err = pgwire.Connect(m, m.Name(), pgwire.Port, pgwire.ClientConfig{Timeout: time.Hour}); err != nil {
			return err
		}
	}
	client.interpreter.Set("client_id", int64(run.worker-1))
	_, err = client.runWithSeed(run.seed)
	return err
}
