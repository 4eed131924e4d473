package sqlscript

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/cluster"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/engine/sql"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/script"
	"tornpage/experiments/workload/pgrand"
)

const (
	retryPause = 5 * time.Millisecond
	// maxCheckedSleep keeps a script's pauses from looking like a database that makes no progress.
	maxCheckedSleep = 10 * time.Second
	// A script that fails this many times in a row may be unable to commit, which the check
	// "progress" would blame on the database.
	maxCheckedFailures  = 100
	maxMeasuredFailures = 1000

	failedTransaction = "25P02" // the SQLSTATE of every statement after the one that failed
)

var errCopyOutsideInit = errors.New("COPY data is supported only in sql.init")

// Prefixes of the SQLSTATEs that do not indicate a mistake in a script.
var (
	conflictStates = []string{"23", "40", "55P03"}
	outageStates   = []string{"0800", "25006", "53", "57"}
	storageStates  = []string{"58", "XX001", "XX002"}
)

func hasState(err error, prefixes ...string) bool {
	var code string
	var ofDriver interface{ SQLState() string }
	if e, ok := errors.AsType[*pgwire.Error](err); ok {
		code = e.Code
	} else if e, ok := errors.AsType[*sql.Error](err); ok {
		code = e.Code
	} else if errors.As(err, &ofDriver) {
		code = ofDriver.SQLState()
	}
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(code, prefix) })
}

// causedByFault reports whether an injected fault can explain an error.
func causedByFault(err error) bool {
	return hasState(err, outageStates...) || hasState(err, storageStates...)
}

// client runs the script during one boot of its process.
type client struct {
	*workload
	m           host.Machine
	router      *scenario.Router
	interpreter *script.Interpreter
	worker      int
	timeout     time.Duration // of the next connection
	nextProxy   int
	server      string
	conn        *pgwire.Client
	sent        bool // the current run has reached a statement
	toReplica   bool
	application string // application_name
}

func (w *workload) newClient(m host.Machine, router *scenario.Router, worker int) *client {
	c := &client{workload: w, m: m, router: router, worker: worker, timeout: w.env.Settings.Timeout, nextProxy: worker}
	c.interpreter = w.newInterpreter(m, worker-1, c.exec)
	c.interpreter.Parameters = w.prepared
	if w.env.Mode != scenario.Measured {
		c.interpreter.MaxSleep = maxCheckedSleep
		c.interpreter.Sleep = func(length time.Duration) {
			w.env.Recorder.Narrative.Sleeps(worker, length)
			if c.conn != nil && c.conn.TxStatus() != 'I' { // others may have to wait for its locks
				w.env.NoteWork(m.Now() + length)
			}
			m.Sleep(length)
		}
	}
	return c
}

// connect returns false, after a pause, if no server accepts the client.
func (c *client) connect() bool {
	if c.conn != nil && c.conn.Broken() == nil {
		return true
	}
	var err error
	port := pgwire.Port
	if c.toReplica {
		port = pgwire.ReplicaPort
		c.server, err = c.router.Find(c.m, c.env.Endpoints.Replica, cluster.Reads)
	} else if proxies := c.env.Endpoints.Proxies; len(proxies) > 0 {
		c.server = proxies[c.nextProxy%len(proxies)]
		c.nextProxy++
	} else {
		c.server, err = c.router.Find(c.m, scenario.WriterName, cluster.Writes)
	}
	if err == nil {
		c.conn, err = pgwire.Connect(c.m, c.server, port, pgwire.ClientConfig{Timeout: c.timeout})
	}
	if err != nil {
		c.m.Sleep(retryPause)
	}
	return err == nil
}

func (c *client) exec(st script.Statement) (result *pgwire.Result, err error) {
	c.sent = true
	defer func() { // also if the client is killed
		c.record(st, result, err)
		if err != nil && c.conn.Broken() == nil && !causedByFault(err) && !hasState(err, failedTransaction) {
			c.writes.LastError = err.Error()
		}
	}()

	switch {
	case st.CopyData != "":
		return nil, errCopyOutsideInit
	case c.prepared || len(st.Params) > 0:
		return c.conn.ExecParams(st.Text, st.Params)
	}
	return c.conn.Query(st.Text)
}

// run executes the script once. The error is a mistake in the script or a wrong result.
func (c *client) run(r *host.Rand) (checkers.Outcome, error) {
	seed := r.Uint64()
	if len(c.runs) < maxRecordedRuns && c.hasOwnScript() {
		c.runs = append(c.runs, scriptRun{c.worker, seed})
	}
	outcome, err := c.runWithSeed(seed)
	if _, stuck := errors.AsType[stuckError](err); stuck {
		return outcome, c.suspect(err)
	}
	return outcome, c.attribute(err)
}

func (c *client) runWithSeed(seed uint64) (checkers.Outcome, error) {
	c.started++
	c.interpreter.Random, c.sent = pgrand.New(seed), false
	err := c.interpreter.Run(c.script)
	if !c.sent {
		c.m.Sleep(10 * time.Microsecond) // simulated time must advance
	}
	if c.conn.Broken() != nil {
		return checkers.Unknown, nil
	}
	if c.conn.TxStatus() != 'I' {
		_, _ = c.conn.Query("ROLLBACK") // a broken connection rolls back too
		if err == nil {
			err = errors.New(c.scriptFile.Path() + " ends inside a transaction block; add COMMIT")
		}
	}
	switch {
	case err == nil:
		c.completed++
		c.failures = 0
		return checkers.Committed, nil
	case hasState(err, conflictStates...):
		return checkers.Aborted, c.countFailure(err)
	case causedByFault(err):
		return checkers.Unknown, c.countFailure(err)
	}
	return checkers.Unknown, err
}

// stuckError is an error that conflicts or faults could explain, but that every run of the script gets.
type stuckError struct{ error }

func (e stuckError) Unwrap() error { return e.error }

// countFailure returns a stuckError once the script seems unable to commit.
func (c *client) countFailure(err error) error {
	measured := c.env.Mode == scenario.Measured
	if !measured && !c.isControl && !c.env.Quiet() {
		return nil
	}
	limit := maxCheckedFailures
	if measured && c.completed > 0 { // under heavy contention, commits can be rare
		limit = maxMeasuredFailures
	}
	c.failures++
	if c.failures != limit {
		return nil
	}
	return stuckError{fmt.Errorf("%w; %d runs of the script in a row failed", err, limit)}
}

// measure is a scenario.SessionTransaction.
func (c *client) measure(r *host.Rand) (kind int, outcome checkers.Outcome, err error) {
	for !c.connect() {
	}
	outcome, err = c.run(r)
	return 0, outcome, err
}
