package sqlscript

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/script"
)

const (
	maxRecordedRuns = 200_000
	// extraRuns follow the recorded ones, for errors that depend on SQL's random() or on the time.
	extraRuns = 500
)

// scriptRun identifies one run of the script, whose seed decides its random numbers.
type scriptRun struct {
	worker int
	seed   uint64
}

// attribute decides whether an error of sql.script is a mistake in the user's files or a failure.
// A missing row, for example, can be either. So the clients' work is repeated on a scratch database,
// without faults or races, as a control. If the same line fails there, the run is refused and has no verdict. It returns err.
func (w *workload) attribute(err error) error {
	if err = w.refuseIfUnsupported(err); err != nil && !w.attributed && !hasState(err, "XX") {
		w.attributed = true
		// In a benchmark without faults, a control would only load a large data set again.
		w.refuseIfMistake(err, w.env.Mode != scenario.Measured || len(w.env.Plan.Steps) > 0)
	}
	return err
}

// suspect is attribute for an error that is normal unless it persists, such as a timeout. It returns
// nil unless the files are at fault, because the check "progress" judges the database.
func (w *workload) suspect(err error) error {
	w.refuseIfMistake(err, true)
	if w.env.Refusal == nil {
		return nil
	}
	return err
}

func (w *workload) refuseIfMistake(err error, needsControl bool) {
	if w.env.Refusal != nil || !w.hasOwnScript() {
		return
	}
	if !needsControl || samePlace(err, onScratchDatabase(w.repeatRuns)) {
		const format = "the SQL files have a mistake, which shows without faults, so the run says nothing about the database:\n  %w"
		w.env.Refusal = scenario.InputError{Err: fmt.Errorf(format, err)}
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

// repeatRuns repeats the runs of the script one at a time, each by its own client, and returns the first error.
func (w *workload) repeatRuns(m host.Machine, database db.Backend) (err error) {
	control := &workload{config: w.config, env: w.env, init: w.init, script: w.script, defined: w.defined, isControl: true}
	load := control.loadDurably
	if w.env.Mode == scenario.Measured {
		load = control.bulkLoad
	}
	if err := load(m, database); err != nil {
		return err
	}
	pgwire.Serve(m, pgwire.Port, database, pgwire.Config{})

	runs, r := slices.Clone(w.runs), m.Rand("control", 0)
	for i := range extraRuns {
		runs = append(runs, scriptRun{1 + i%w.env.Settings.Clients, r.Uint64()})
	}

	clients := map[int]*client{}
	for _, run := range runs {
		if clients[run.worker] == nil {
			clients[run.worker] = control.newClient(m, nil, run.worker)
			clients[run.worker].conn, err = pgwire.Connect(m, m.Name(), pgwire.Port, pgwire.ClientConfig{Timeout: time.Hour})
		}
		if err == nil {
			_, err = clients[run.worker].runWithSeed(run.seed)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
