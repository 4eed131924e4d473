package sqlscript

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/experiments/harness/run"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/oltp"
	"tornpage/experiments/workload/internal/script"
	"tornpage/faults"
)

// CommitMark is reached by an application's writer between a commit and its reply.
const CommitMark = "sql.committed"

var (
	// invalidStates are the SQLSTATEs of unsupported SQL, of syntax errors and unknown names, of a wrong number of parameters,
	// and of the engine's limits, such as the size of a row.
	invalidStates = []string{notSupported, "42", "08P01", "54"}
	// duplicateStates say that a column, constraint, schema or table exists. That is the usual end of a race to create it.
	duplicateStates = []string{"42701", "42710", "42P06", "42P07"}
	// scanError matches the errors of sql.Rows.Scan, which have no type.
	scanError = regexp.MustCompile(`sql: (Scan error|expected \d+ destination)`)
)

// AppClient is one boot of a client whose Go code takes the place of sql.script and sql.check.
type AppClient struct {
	Operation func(seed uint64) error // the application sets these three
	Invariant func() error
	Close     func()

	*client     // whose own connection only waits for the writer between operations
	state       *appState
	interrupted bool // a fault may have failed a call to the writer in the current operation
	worked      bool // one of its statements, other than BEGIN and the like, has succeeded
	conns       []AppConn
}

// appState is what the clients of one run share.
type appState struct {
	setUp       func(*AppClient)
	connections int
	successes   int   // operations that worked and returned nil
	lastError   error // of an operation
	violation   error // of the invariant
	invalid     error // of the first statement that can never run
}

// AppWorkload returns the workload "sql" for an application. newApp is called for each run, and its result for each AppClient.
func AppWorkload(schema string, newApp func() func(*AppClient)) scenario.Workload {
	app := Workload()
	app.Settings, app.Params, app.Profile, app.InputWarnings = nil, oltp.Params("80", nil), faults.Profile{}, nil
	app.New = func(env *scenario.Env) (scenario.Driver, error) {
		none := &script.Script{}
		w := &workload{config: config{initFile: "Schema", schema: schema}, env: env, script: none, check: none, committed: map[string]bool{}}
		w.init, w.parseErrors = script.ParseAll("Schema", schema, script.Psql)

		env.OnReplicaServe(func(m host.Machine, b db.Backend) {
			pgwire.Serve(m, pgwire.ReplicaPort, b, pgwire.Config{OnWriteEnd: w.countWrite})
		})
		return w.newDriver(&appState{setUp: newApp()}), w.preflight()
	}
	return app
}

func (a *appState) newClient(c *client) *AppClient {
	app := &AppClient{client: c, state: a, Invariant: func() error { return nil }}
	a.setUp(app)
	return app
}

// operate is like client.run. An operation that the writer has served counts as committed, even if it fails:
// an application may do so for ever, as when its seats are sold out, and the check "progress" judges the database.
func (c *AppClient) operate(r *host.Rand) (checkers.Outcome, error) {
	c.interrupted, c.worked, c.interpreter.Slept = false, false, 0
	err := c.Operation(r.Uint64())
	c.m.Sleep(10 * time.Microsecond) // simulated time must advance

	if err != nil {
		c.state.lastError = err
	} else if c.worked {
		c.state.successes++
	}

	// Such mistakes would otherwise hide the rest of an operation in every run, behind others that succeed.
	if err != nil && (c.state.invalid != nil || hasState(err, invalidStates...) || scanError.MatchString(err.Error())) {
		return checkers.Aborted, fmt.Errorf("an operation's SQL cannot run: %w", cmp.Or(c.state.invalid, err))
	}

	// Its locks would stall the other clients, for which the database would be blamed.
	c.conns = slices.DeleteFunc(c.conns, func(conn AppConn) bool { return conn.Wire.Broken() != nil })
	if c.isInTransaction() {
		return checkers.Aborted, errors.New("an operation has returned with its transaction open; end it with Commit or Rollback")
	}

	if err != nil && c.interrupted {
		c.conn.Close() // so that the next operation waits for a writer
		return checkers.Unknown, nil
	}
	return checkers.Committed, nil
}

// Sleep pauses the client in simulated time.
func (c *AppClient) Sleep(d time.Duration) {
	if c.isInTransaction() { // others may have to wait for its locks
		c.env.NoteWork(c.m.Now() + d)
	}

	c.interpreter.Slept += d
	c.interpreter.Sleep(d)
}

func (c *AppClient) isInTransaction() bool {
	return slices.ContainsFunc(c.conns, func(conn AppConn) bool { return conn.Wire.Broken() == nil && conn.Wire.TxStatus() != 'I' })
}

// AppConn is a connection of an AppClient.
type AppConn struct {
	Wire *pgwire.Client // for its state; statements go through Exec
	*client
	owner *AppClient
}

// Connect tries for as long as the client's timeout. Without a replica, the writer takes its place.
func (c *AppClient) Connect(toReplica bool) (AppConn, error) {
	conn := c.newClient(c.m, c.router, c.worker)
	c.state.connections++
	conn.application, conn.nextProxy = fmt.Sprint("connection ", c.state.connections), c.state.connections
	conn.timeout, conn.toReplica = c.timeout, toReplica && c.env.Endpoints.Replica != ""

	// The name links a commit to its statement. The query fails on a replica that lacks the schema.
	greeting := "SET application_name = '" + conn.application + "'; SELECT * FROM tornpage_loaded"
	for start := c.m.Now(); c.m.Now()-start < c.timeout; c.m.Sleep(retryPause) {
		if conn.connect() {
			if _, err := conn.conn.Query(greeting); err == nil {
				opened := AppConn{conn.conn, conn, c}
				c.conns = append(c.conns, opened)
				return opened, nil
			}
			conn.conn.Close()
		}
	}
	c.interrupted = c.interrupted || !conn.toReplica
	return AppConn{}, fmt.Errorf("failed to connect: no server answered within %v", c.timeout)
}

// Exec runs a statement whose parameters encode returns, given their OIDs. If encode is nil, there can be several statements.
func (c AppConn) Exec(text string, encode func(types []uint32) ([][]byte, error)) (result *pgwire.Result, err error) {
	c.env.SetsAsyncCommit = c.env.SetsAsyncCommit || strings.Contains(strings.ToLower(text), "synchronous_commit")
	delete(c.committed, c.application) // the previous statement has been answered

	st, isInvalid := script.Statement{Text: text}, false
	if encode != nil {
		if _, err = c.conn.Describe(text); err == nil {
			st.Params, err = encode(c.conn.ParamTypes)
			isInvalid = err != nil
		}
	}
	if err == nil {
		result, err = c.exec(st)
	} else {
		c.record(st, nil, err)
	}

	// The application may drop this error, as a retry loop does.
	isInvalid = isInvalid || hasState(err, invalidStates...) && !hasState(err, duplicateStates...) || c.hasInvalidLiteral(err)
	if isInvalid && c.owner.state.invalid == nil {
		c.owner.state.invalid = fmt.Errorf("%w, in %q", err, text)
	}

	isTemporary := c.worker == 0 && hasState(err, serializationFailure) // NDB's, since the invariant has no rival
	c.owner.interrupted = c.owner.interrupted || !c.toReplica && (c.conn.Broken() != nil || causedByFault(err) || isTemporary)
	if err == nil {
		isControl := outsideTransaction.MatchString(result.Tag) || result.Tag == "ROLLBACK"
		hasSeveral := strings.Contains(strings.TrimRight(text, "; \t\r\n"), ";") // the tag is only that of the last
		c.owner.worked = c.owner.worked || !isControl || hasSeveral
	}
	return result, err
}

// hasInvalidLiteral reports whether an error is about a value in the statement's text, and not about a parameter or a row.
func (c AppConn) hasInvalidLiteral(err error) bool {
	const dataException = "22"
	return hasState(err, dataException) && c.conn.LastError != nil && c.conn.LastError.Position > 0
}

// checkInvariant calls the invariant again if it may have failed because the database is still recovering.
func (d *driver) checkInvariant(m host.Machine) {
	c := d.app.newClient(d.newClient(m, d.env.NewRouter(), 0))
	defer c.Close()
	c.timeout = scenario.AuditTimeout

	for d.app.violation = c.Invariant(); d.app.violation != nil && c.interrupted; d.app.violation = c.Invariant() {
		c.interrupted = false
		m.Sleep(retryPause)
	}
}

func (d *driver) invariantVerdict() checkers.Verdict {
	v := checkers.Verdict{Check: run.InvariantCheck, Result: checkers.Holds}
	if err := d.app.violation; err != nil {
		v.Result, v.What = checkers.Broken, err.Error()
		d.addStatements(&v)
	} else if d.app.successes == 0 {
		v.Details = []string{fmt.Sprintf("check Operation, whose last error was: %v", d.app.lastError)}
	}
	return v.WithCount(d.app.successes, "operation")
}
