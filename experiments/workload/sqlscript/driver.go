package sqlscript

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/experiments/scenario"
)

const auditedNote, refusalNote, writeNote = "audited", "refusal", "write"

// driver runs the workload under faults.
type driver struct {
	*workload
	findings []string
	audited  bool
	app      *appState // nil for a script

	writesInDoubt bool // a run of the user's script has failed after the faults, and no write is known to have committed since
	probing       bool // a client is in probeWrites
}

func newDriver(env *scenario.Env) (scenario.Driver, error) {
	w, err := newWorkload(env)
	if err != nil {
		return nil, err
	}
	return w.newDriver(nil), nil
}

func (w *workload) newDriver(app *appState) *driver {
	d := &driver{workload: w, app: app}
	w.env.Recorder.Writes = &w.writes
	w.env.OnServe(func(m host.Machine, backend db.Backend) {
		backend = w.env.TrackSessions(m, backend)
		m.Go("sql.init", func() { d.loadAndListen(m, backend) })
	})
	return d
}

func (d *driver) report(err error) {
	if err != nil {
		d.findings = append(d.findings, err.Error())
		d.env.Recorder.Note(scenario.FindingNote, err.Error)
	}
	if err != nil && d.env.Refusal != nil {
		d.env.Recorder.Note(refusalNote, d.env.Refusal.Error)
	}
}

func (d *driver) loadAndListen(m host.Machine, backend db.Backend) {
	if d.env.Endpoints.Bypasses(m.Name()) {
		return
	}
	for ; backend.Serving(); m.Sleep(retryPause) {
		start := m.Now()
		if err := d.loadDurably(m, backend); backend.Serving() && !causedByFault(err) && !hasState(err, "40", "55P03") {
			if d.initFile != scenario.BuiltinFile {
				d.env.InitTime = max(d.env.InitTime, m.Now()-start)
			}
			d.report(d.refuseIfUnsupported(err, limitExceeded)) // the preflight does not know the design's limits
			if d.callsSleep() {
				m = sleepingMachine{m, d.env}
			}
			d.listen(m, backend)
			return
		}
	}
}

// sleepingMachine reports pg_sleep, which sleeps in short steps, as work.
type sleepingMachine struct {
	host.Machine
	env *scenario.Env
}

func (m sleepingMachine) Sleep(d time.Duration) {
	m.env.NoteWork(m.Now() + d)
	m.Machine.Sleep(d)
}

// Client implements scenario.Driver. All clients stop at the first finding.
func (d *driver) Client(share *scenario.Client) func(host.Machine) {
	const none = -1
	recorder, pending := d.env.Recorder, none
	return func(m host.Machine) {
		if pending != none { // the process died during it
			recorder.End(pending, checkers.Unknown, 0)
			pending = none
		}
		c, id := d.newClient(m, d.env.NewRouter(), share.Worker), recorder.NewClientID()
		operate := c.run
		if d.app != nil {
			app := d.app.newClient(c)
			defer app.Close()
			operate = app.operate
		}
		for r := new(host.Rand); len(d.findings) == 0 && share.Next(m, r); {
			c.timeout = share.Backoff(d.env.Settings.Timeout)
			if !c.connect() {
				share.NoteWriterUnreachable()
				continue
			}
			pending = recorder.Begin(checkers.Op{Kind: checkers.Other, Client: id, Worker: share.Worker, Host: c.server})
			afterFaults := d.env.Mode == scenario.Checked && d.env.Settings.After > 0 && d.env.Quiet()
			outcome, err := operate(r)
			if outcome == checkers.Aborted { // only a conflict has this outcome
				share.NoteExpectedAbort()
			}
			recorder.End(pending, outcome, 0)
			pending = none
			d.report(err)
			// The bound of the check "progress" must allow for the run in progress when the faults end, and for the next.
			d.env.InitTime = max(d.env.InitTime, 2*c.interpreter.Slept)

			if outcome == checkers.Unknown && afterFaults && d.hasOwnScript() {
				d.writesInDoubt = true
			} else if outcome == checkers.Committed && d.writesInDoubt && !d.probing {
				d.probing = true
				d.probeWrites(m, c.router, share)
				d.probing, d.writesInDoubt = false, false
			}

			share.Count(outcome == checkers.Committed)
			if outcome == checkers.Unknown {
				id = recorder.NewClientID()
			}
		}
		share.Finish()
	}
}

// probeWrites returns once the server has committed a write. A completed run is no proof of that,
// because it may have only read, and the script may never write again.
func (d *driver) probeWrites(m host.Machine, router *scenario.Router, share *scenario.Client) {
	for start := m.Now(); len(d.findings) == 0; m.Sleep(retryPause) {
		c := d.newClient(m, router, share.Worker) // without the script's session settings
		c.timeout = max(share.Backoff(d.env.Settings.Timeout), m.Now()-start)
		if !c.connect() {
			continue
		}

		// Each attempt has its own name, or it would wait for the locks of those that have timed out.
		name := fmt.Sprintf("tornpage_probe_%d_%d", share.Worker, m.Now())
		_, err := c.conn.Query("CREATE VIEW " + name + " AS SELECT 1; DROP VIEW " + name)
		c.conn.Close()
		if err == nil {
			return
		}
	}
}

// Writes takes every run of the script for a write, so that the clients do not finish while all runs fail.
func (d *driver) Writes(*checkers.Op) bool { return true }

// Audit implements scenario.Driver.
func (d *driver) Audit(m host.Machine) {
	d.isAuditing = true
	d.report(cmp.Or(d.audit(m)))
	if d.app != nil && len(d.findings) == 0 {
		d.checkInvariant(m)
	}
	d.audited = true
	d.env.Recorder.Note(auditedNote, m.Name)
}

// Verdicts implements scenario.Driver.
func (d *driver) Verdicts() []checkers.Verdict {
	findings := slices.Concat(d.findings, d.env.Recorder.BackgroundErrors)
	if d.app != nil && d.app.invalid != nil {
		findings = append(findings, "the application's SQL cannot run: "+d.app.invalid.Error())
	}

	v := checkers.Verdict{Check: "consistency", Result: checkers.Holds}
	if len(findings) > 0 {
		v.Result, v.What = checkers.Broken, findings[0]
		d.addStatements(&v)
	} else if !d.audited {
		v.Result, v.What = checkers.Undecided, "the final audit did not finish"
	}

	audits := 0
	if d.audited {
		audits = 1
	}
	if d.app != nil {
		return []checkers.Verdict{v.WithCount(audits, "audit"), d.invariantVerdict()}
	}
	return []checkers.Verdict{v.WithCount(audits, "audit")}
}

// Merge implements scenario.Merger.
func (d *driver) Merge(logs []scenario.ProcessLog) ([]checkers.Verdict, error) {
	for _, log := range logs {
		if refusals := log.Notes[refusalNote]; len(refusals) > 0 {
			return nil, scenario.InputError{Err: errors.New(refusals[0])}
		}
		d.findings = append(d.findings, log.Notes[scenario.FindingNote]...)
		d.audited = d.audited || len(log.Notes[auditedNote]) > 0
		for _, isEffective := range log.Notes[writeNote] {
			d.writes.Add(isEffective == "true")
		}
	}
	return d.Verdicts(), nil
}
