package session

import (
	"cmp"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/query"
	"tornpage/engine/sql/internal/store"
	"tornpage/engine/sql/internal/types"
)

// Output receives the results of statements. Its methods may block.
type Output interface {
	// Columns precedes the rows of a statement. Only Query calls it.
	Columns(columns []types.Column)
	// Row receives values that are valid until it returns. An error fails the statement.
	Row(values []row.Value) error
	// Complete ends a successful statement. The tag of an empty query is "".
	Complete(tag string)
	// Notice receives a warning or notice.
	Notice(notice *pgerr.Error)
	// CopyIn starts COPY FROM STDIN and returns the client's data, which ends with io.EOF.
	CopyIn(binary bool, columns int) io.Reader
}

// Session is used by one task at a time, except for Cancel.
type Session struct {
	engine     *Engine
	ctx        query.Context
	side       *store.Conn // for what must commit apart from the client's transaction
	login      string      // the authenticated role
	observer   Observer
	statements map[string]*Statement
	tx         transaction
	ignored    map[string]int // see Ignored

	startup, committed, current settings
	reported                    settings
	reportDue                   bool
	timeout                     time.Duration
	savepointCount              uint64

	// The running statement.
	out        Output
	serial     uint64 // counts statements
	ended      uint64 // counts transactions
	interrupt  error
	standalone bool // it is a whole simple query, outside a transaction
	guarded    []*catalog.Object
}

// NewSession blocks for a session. Parameters are those of the startup message
// other than user, database and options.
func (e *Engine) NewSession(user string, parameters map[string]string) (*Session, error) {
	conn, err := e.connect()
	if err != nil {
		return nil, err
	}
	e.sessions++
	s := &Session{engine: e, login: user, reported: settings{}, statements: map[string]*Statement{}}
	s.ctx = query.Context{Session: services{s}, Machine: e.m, Conn: conn, Database: e.cfg.Database, Rand: e.m.Rand("sql.random", e.sessions)}
	s.ctx.Memory.Budget = &e.memory
	if err := s.open(user, parameters); err != nil {
		s.Close()
		return nil, pgerr.From(err).WithSeverity("FATAL")
	}
	return s, nil
}

func (s *Session) open(user string, parameters map[string]string) error {
	s.startup = settings{sessionUser: user, synchronousCommit: s.engine.commitLevel()}
	if s.engine.cfg.AsyncCommit {
		s.startup[synchronousCommit] = "off"
	}
	if s.engine.replica {
		s.startup["in_hot_standby"] = "on"
	}
	s.committed = s.startup
	s.useSettings(s.startup)
	if s.engine.catalog == nil {
		if err := s.engine.bootstrap(s.ctx.Conn); err != nil {
			return err
		}
	}
	if err := s.refreshCatalog(); err != nil {
		return err
	}
	if role := s.ctx.Names.Find(catalog.Role, "", user); role == nil {
		return pgerr.New(pgerr.InvalidAuthorization, "role %q does not exist", user).WithHint("Connect as user postgres.")
	} else if !role.Login {
		return pgerr.New(pgerr.InvalidAuthorization, "role %q is not permitted to log in", user)
	}
	if err := s.removeLeftovers(); err != nil {
		s.engine.m.Logf("sql: leftovers of a crash remain until the next connection: %v", err)
	}
	s.begin()
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		if lower := strings.ToLower(name); lower == isolation || lower == readOnly {
			return pgerr.Unsupported("%s as a startup parameter", lower).WithHint("Use default_" + lower + ".")
		}
		if err := s.set(name, parameters[name], false); err != nil {
			return err
		}
	}
	s.startup = s.current
	return s.commit()
}

// Close rolls back and drops temporary tables. It blocks.
func (s *Session) Close() {
	s.rollback()
	if err := s.saveSequences(); err != nil { // a clean shutdown repeats no value
		s.engine.m.Logf("sql: uncommitted values of sequences may repeat: %v", err)
	}
	if err := s.dropTempTables(); err != nil {
		s.engine.m.Logf("sql: temporary tables remain until the next connection: %v", err)
	}
	s.ctx.Memory.Close()
	s.ctx.Conn.Close()
	if s.side != nil {
		s.side.Close()
	}
}

func (s *Session) openSide() (err error) {
	if s.side == nil {
		s.side, err = s.engine.connect()
	}
	return err
}

// Query runs a simple query of any number of statements, and then Sync.
func (s *Session) Query(text string, out Output) error {
	defer s.ctx.Memory.ShrinkTo(0)
	trees, err := s.parse(text)
	if err != nil {
		return s.fail(err)
	}
	var tag string
	for i, tree := range trees {
		if i > 0 {
			out.Complete(tag)
		}
		s.standalone = len(trees) == 1 && !s.tx.active
		st := s.newStatement(tree, text)
		if tag, err = s.execute(st, nil, out); err != nil {
			return err
		}
	}

	if err = s.SyncWithNotices(out); err == nil {
		out.Complete(tag)
	}
	return err
}

// Execute runs a statement. Outside a transaction block its changes commit at Sync.
func (s *Session) Execute(st *Statement, params []row.Value, out Output) error {
	if len(params) != len(st.Params) {
		return s.fail(pgerr.New(pgerr.ProtocolViolation, "got %d parameters, but the statement requires %d", len(params), len(st.Params)))
	}
	s.standalone = false
	tag, err := s.execute(st, params, out)
	if err == nil {
		out.Complete(tag)
	}
	return err
}

// Prefetch runs a query before the client asks for its rows. An error does not fail the
// transaction yet: the caller must call Abort when it reports the error.
func (s *Session) Prefetch(st *Statement, params []row.Value, out Output) (tag string, err error) {
	s.standalone = false
	tag, err = s.run(st, params, out, func() {})
	if err != nil && !s.tx.failed {
		s.tx.unreported = err
	}
	return tag, err
}

func (s *Session) execute(st *Statement, params []row.Value, out Output) (tag string, err error) {
	return s.run(st, params, out, s.Abort)
}

func (s *Session) run(st *Statement, params []row.Value, out Output, onError func()) (tag string, err error) {
	if s.observer != nil {
		s.observer.Before(st)
	}
	s.engine.m.Charge(host.WorkStatement, 1)
	defer s.ctx.Memory.ShrinkTo(s.ctx.Memory.Statement())
	s.out, s.guarded = out, s.guarded[:0]
	if serial := s.serial; s.timeout > 0 {
		s.engine.m.After(s.timeout, func() { s.stop(serial, pgerr.New(pgerr.QueryCanceled, "canceling statement due to statement timeout")) })
	}
	if err = s.Admit(st); err == nil {
		s.begin()
		s.ctx.Conn.Track(st)
		tag, err = s.dispatch(st, params)
		s.ctx.Conn.Track(nil)
	}
	err = s.cause(err)
	if pgerr.Is(err, pgerr.QueryCanceled) {
		err = cmp.Or(s.interrupt, err)
	}
	s.out, s.interrupt = nil, nil
	s.serial++
	if err != nil {
		onError()
	}
	if s.observer != nil {
		s.observer.After(st, err)
	}
	return tag, err
}

// cause replaces the backend's complaint about a failed transaction with the error of the Prefetch that failed it.
func (s *Session) cause(err error) error {
	if pgerr.Is(err, pgerr.FailedTransaction) && !s.tx.failed {
		return cmp.Or(s.tx.unreported, err)
	}
	return err
}

func (s *Session) fail(err error) error {
	err = s.cause(err)
	s.Abort()
	return err
}

// Cancel fails the running statement, if any. It never blocks.
func (s *Session) Cancel() {
	if s.out != nil && s.interrupt == nil {
		s.stop(s.serial, store.Canceled())
	}
}

// Running reports whether a statement or its commit is in progress.
func (s *Session) Running() bool { return s.out != nil }

// CancelCommitWait ends a commit's wait for a standby, and reports whether there was one. A timeout or a lost connection must not call it.
func (s *Session) CancelCommitWait() bool {
	return s.ctx.Conn.CancelCommitWait() || s.side != nil && s.side.CancelCommitWait()
}

// EndedTransactions returns how many transactions the session has committed or rolled back.
func (s *Session) EndedTransactions() uint64 { return s.ended }

// stop interrupts a statement until it ends, since it may not have begun to wait yet.
func (s *Session) stop(serial uint64, reason error) {
	if serial == s.serial {
		s.interrupt = reason
		s.ctx.Conn.Interrupt()
		s.engine.m.After(50*time.Millisecond, func() { s.stop(serial, reason) })
	}
}

// services implements query.Session without adding to the methods of Session.
type services struct{ *Session }

func (s services) Guard(tables []*catalog.Object) error { return s.guard(tables) }
func (s services) Show(name string) (string, error)     { return s.show(name) }
func (s services) Interrupted() error                   { return s.interrupt }

func (s services) IsPrivate(table *catalog.Object) bool {
	if s.tx.catalog == nil || len(s.tx.savepoints) > 0 {
		return false
	}
	old := s.tx.baseCatalog.ByID(table.ID)
	return old == nil || old.Storage != table.Storage
}

func (s services) Notice(notice *pgerr.Error) {
	least := s.Setting("client_min_messages")
	if s.out != nil && least != "error" && (least != "warning" || notice.Severity == "WARNING") {
		s.out.Notice(notice)
	}
}

func (s *Session) warn(code, message string) {
	s.ctx.Notice(pgerr.New(code, "%s", message).WithSeverity("WARNING"))
}
