package session

import (
	"cmp"
	"io"
	"slices"
	"strconv"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/ddl"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/psql"
	"tornpage/engine/sql/internal/query"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
	"tornpage/engine/sql/internal/zone"
)

const maxStatements = 10_000 // prepared in one session

// Statement is a prepared statement.
type Statement struct {
	Params  []types.Type
	Columns []types.Column // nil if it returns no rows
	Info    Info
	// Zone is the time zone in which its literals are read, even after the session's has changed.
	Zone *zone.Zone

	node     syntax.Message
	text     string
	prepared bool // by Prepare, which fixes Params and Columns
	checked  bool // a transaction statement has no unsupported clause
	plan     *query.Plan
	names    catalog.Resolver // for which plan is valid
	psql     *psql.Query

	held      int // bytes in the session's memory
	planBytes int // of the largest plan so far
	pins      int // its name and its portals
}

func (s *Session) newStatement(raw *ast.RawStmt, text string) *Statement {
	tree, own := raw.Stmt, text[raw.StmtLocation:]
	if raw.StmtLen > 0 {
		own = own[:raw.StmtLen]
	}
	st := &Statement{Zone: s.ctx.Zone, node: syntax.Unwrap(tree), text: text, Info: Info{Tree: tree, Volatile: true}}
	switch n := st.node.(type) {
	case nil:
	case *ast.SelectStmt:
		if st.Info.Command = "SELECT"; psql.MayRecognize(own) {
			st.psql = psql.Recognize(tree)
		}
	case *ast.TransactionStmt:
		st.Info.Command = transactionTags[n.Kind]
	case *ast.VariableShowStmt:
		st.Info.Command, st.Columns = "SHOW", []types.Column{{Name: displayName(n.Name), Type: types.Text}}
	case *ast.VariableSetStmt:
		if st.Info.Command = "SET"; n.Kind >= ast.VariableSetKind_VAR_RESET {
			st.Info.Command = "RESET"
		}
	default:
		st.Info.Command = cmp.Or(ddl.Command(tree), syntax.Feature(n))
	}
	if st.psql != nil {
		st.Columns = st.psql.Columns
	}
	return st
}

// Describe implements db.Query.
func (st *Statement) Describe() (text string, plan []string) {
	if st.plan == nil {
		return st.Info.Command, nil
	}
	return cmp.Or(syntax.Normalize(st.Info.Tree), st.Info.Command), st.plan.Explain()
}

func (st *Statement) needsPlan() bool {
	switch st.node.(type) {
	case *ast.SelectStmt, *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt, *ast.CopyStmt, *ast.ExplainStmt:
		return st.psql == nil
	}
	return false
}

// isWrite reports whether the statement asks to change rows.
func (st *Statement) isWrite() bool {
	switch n := st.node.(type) {
	case *ast.InsertStmt, *ast.UpdateStmt, *ast.DeleteStmt:
		return true
	case *ast.CopyStmt:
		return n.IsFrom
	}
	return false
}

// Prepare prepares one statement under a name. Missing and zero parameter types are inferred.
func (s *Session) Prepare(name, text string, params []types.Type) (*Statement, error) {
	if name == "" {
		s.Deallocate("")
	}
	defer s.ctx.Memory.ShrinkTo(0)
	st, err := s.prepare(text, params)
	switch {
	case err != nil:
	case s.statements[name] != nil:
		err = pgerr.New(pgerr.DuplicateStatement, "prepared statement %q already exists", name)
	case len(s.statements) >= maxStatements && name != "":
		err = pgerr.New(pgerr.LimitExceeded, "a session can have at most %d prepared statements", maxStatements)
	default:
		if err = s.ctx.Memory.Grow(statementBytes + len(name) + paramBytes*len(st.Params)); err != nil {
			break
		}
		if err = s.holdStatement(st, 0, 0); err != nil {
			break
		}
		st.prepared, st.pins, s.statements[name] = true, 1, st
		return st, nil
	}
	return nil, s.fail(err)
}

func (s *Session) prepare(text string, params []types.Type) (*Statement, error) {
	trees, err := s.parse(text)
	if err != nil {
		return nil, err
	}
	if len(trees) > 1 {
		return nil, pgerr.New(pgerr.SyntaxError, "cannot insert multiple commands into a prepared statement")
	}
	st := s.newStatement(trees[0], text)
	for _, t := range params {
		if t = cmp.Or(t, types.Unknown); t != types.Unknown && types.Storage(t) == 0 {
			return nil, pgerr.Unsupported("the parameter type with OID %d", uint32(t))
		}
		st.Params = append(st.Params, t)
	}
	if st.psql != nil {
		st.Params = st.psql.Params
	}
	if err := s.Admit(st); err != nil || !st.needsPlan() {
		return st, err
	}
	s.tx.triesToWrite = s.tx.triesToWrite || st.isWrite()
	if err := s.refreshCatalog(); err != nil {
		return nil, err
	}
	return st, s.bind(st, true)
}

// Statement finds a prepared statement.
func (s *Session) Statement(name string) (*Statement, error) {
	if st := s.statements[name]; st != nil {
		return st, nil
	}
	return nil, pgerr.New(pgerr.UndefinedStatement, "prepared statement %q does not exist", name)
}

// Deallocate forgets a prepared statement, if it exists.
func (s *Session) Deallocate(name string) {
	if st := s.statements[name]; st != nil {
		delete(s.statements, name)
		s.Unpin(st)
	}
}

func (s *Session) bind(st *Statement, inferParams bool) (err error) {
	defer func(current *zone.Zone) { s.ctx.Zone = current }(s.ctx.Zone)
	s.ctx.Zone = st.Zone

	var plan *query.Plan
	mark := s.ctx.Memory.Statement()
	switch n := st.node.(type) {
	case *ast.CopyStmt:
		plan, err = s.ctx.BindCopy(n, func(binary bool, columns int) io.Reader { return s.out.CopyIn(binary, columns) })
	case *ast.ExplainStmt:
		plan, err = s.ctx.BindExplain(n, st.text, st.Params, inferParams)
	default:
		plan, err = s.ctx.Bind(st.Info.Tree, st.text, st.Params, inferParams)
	}
	if err != nil {
		return err
	}
	if st.prepared && !slices.Equal(st.Columns, plan.Columns) {
		return pgerr.New(pgerr.FeatureNotSupported, "cached plan must not change result type")
	}
	planBytes := s.ctx.Memory.Statement() - mark
	if st.pins > 0 {
		if err := s.holdStatement(st, mark, st.planBytes); err != nil {
			return err
		}
	}
	st.planBytes = max(st.planBytes, planBytes)
	st.plan, st.names, st.Params, st.Columns = plan, s.ctx.Names, plan.Params, plan.Columns
	st.Info.describe(plan)
	return nil
}

func (s *Session) dispatch(st *Statement, params []row.Value) (tag string, err error) {
	switch n := st.node.(type) {
	case nil:
		return "", nil
	case *ast.TransactionStmt:
		return s.control(st, n)
	case *ast.VariableSetStmt:
		return st.Info.Command, s.setStatement(n)
	case *ast.VariableShowStmt:
		return "SHOW", s.showStatement(st, n)
	case *ast.VacuumStmt:
		return s.vacuum(n)
	case *ast.CheckPointStmt:
		return "CHECKPOINT", s.checkpoint(n)
	case *ast.CreatedbStmt:
		if s.engine.cfg.Databases != nil { // otherwise only a dump may have it, as DDL without effect
			return st.Info.Command, s.createDatabase(n)
		}
	case *ast.DropdbStmt:
		if s.engine.cfg.Databases != nil {
			return st.Info.Command, s.dropDatabase(n)
		}
	case *ast.DeallocateStmt:
		return s.deallocate(n)
	case *ast.DiscardStmt:
		return "DISCARD ALL", s.discard(n)
	case *ast.UnlistenStmt: // connection pools send this and CLOSE ALL to reset a session
		return "UNLISTEN", nil
	case *ast.ClosePortalStmt:
		if n.Portalname == "" {
			return "CLOSE CURSOR ALL", nil
		}
	}
	switch {
	case st.needsPlan():
		return s.runPlan(st, params)
	case st.psql != nil:
		return s.runCatalogQuery(st, params)
	case ddl.Command(st.Info.Tree) != "":
		return st.Info.Command, s.runDDL(st)
	}
	return "", pgerr.Unsupported("%s", st.Info.Command)
}

// announce describes the rows of a simple query. A client that prepared the statement asks itself.
func (s *Session) announce(st *Statement) {
	if !st.prepared && st.Columns != nil {
		s.out.Columns(st.Columns)
	}
}

func (s *Session) runPlan(st *Statement, params []row.Value) (tag string, err error) {
	s.tx.triesToWrite = s.tx.triesToWrite || st.isWrite()
	if err := s.takeSnapshot(); err != nil {
		return "", err
	}
	if err := s.validatePlan(st); err != nil {
		return "", err
	}
	p, epoch := st.plan, s.engine.epoch
	s.ctx.ReadOnly = s.tx.readOnly
	s.tx.hasWritten = s.tx.hasWritten || p.Writes != nil
	s.tx.triesToWrite = s.tx.triesToWrite || p.Writes != nil
	s.ctx.ChangedInWith = false
	s.announce(st)
	count, err := p.Run(params, s.out.Row)
	err = cmp.Or(err, s.interrupt) // a plan looks for a cancel only now and then
	switch {
	case epoch == s.engine.epoch && !s.engine.replica: // a replica's locks do not hold back the writer's DDL
	case err == nil: // DDL began meanwhile, and may have changed a table before the plan locked it
		err = s.verify(s.guarded)
	case pgerr.Is(err, pgerr.UndefinedTable):
		err = pgerr.New(pgerr.SerializationFailure, "could not serialize access due to concurrent DDL: %s", pgerr.From(err).Message)
	}
	s.tx.changedRows = s.tx.changedRows || st.isWrite() && count > 0 || s.ctx.ChangedInWith // after an error, the rollback resets it
	switch st.Info.Command {
	case "EXPLAIN":
		return "EXPLAIN", err
	case "INSERT":
		return "INSERT 0 " + strconv.FormatInt(count, 10), err
	}
	return st.Info.Command + " " + strconv.FormatInt(count, 10), err
}
