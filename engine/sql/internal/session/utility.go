package session

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
)

func (s *Session) runCatalogQuery(st *Statement, params []row.Value) (tag string, err error) {
	if err := s.refreshCatalog(); err != nil {
		return "", err
	}
	rows, err := st.psql.Run(s.ctx.Names, params, s.databaseNames)
	s.announce(st)
	for i := 0; i < len(rows) && err == nil; i++ {
		err = s.out.Row(rows[i])
	}
	return "SELECT " + strconv.Itoa(len(rows)), err
}

func (s *Session) requireNoBlock(command string) error {
	if s.tx.explicit || s.ctx.Conn.InBlock() {
		return pgerr.New(pgerr.ActiveTransaction, "%s cannot run inside a transaction block", command)
	}
	return nil
}

// vacuum runs VACUUM. ANALYZE has nothing to do, because the planner uses no statistics.
func (s *Session) vacuum(n *ast.VacuumStmt) (tag string, err error) {
	var u syntax.Usage
	u.Use(n, "Options", "Rels", "IsVacuumcmd")
	analyze, analyzes := u.Options(n.Options, "VACUUM", "analyze")["analyze"]
	u.Flag(analyze)
	if analyzes || !n.IsVacuumcmd {
		s.engine.noteCatalogChange("ANALYZE")
	}
	u.Check(s.refreshCatalog())
	if s.engine.replica {
		u.Check(pgerr.New(pgerr.ReadOnlyTransaction, "cannot execute VACUUM or ANALYZE during recovery"))
	}
	names := s.ctx.Names
	tables := names.Filter(func(o *catalog.Object) bool { return len(n.Rels) == 0 && o.Kind == catalog.Table && !o.Temporary() })
	for _, item := range n.Rels {
		name := item.GetVacuumRelation().Relation
		u.Use(item.GetVacuumRelation(), "Relation")
		u.Use(name, "Schemaname", "Relname", "Inh", "Relpersistence")
		table, err := names.Relation(name.Schemaname, name.Relname)
		u.Check(err)
		tables = append(tables, table)
	}
	if err := u.Finish(n); err != nil || !n.IsVacuumcmd {
		return "ANALYZE", err
	}
	u.Check(s.requireNoBlock("VACUUM"))
	for i := 0; i < len(tables) && u.Check(s.interrupt); i++ {
		if t := tables[i]; t.Kind != catalog.Table || names.RequireOwner(t) != nil {
			s.warn(pgerr.Warning, fmt.Sprintf("skipping %q, which is not a table of this role", t.Name))
		} else if err := s.ctx.Conn.Run(db.Stmt{Kind: db.Vacuum, Table: t.Storage}); !pgerr.Is(err, pgerr.UndefinedTable) {
			u.Check(err)
		}
	}
	return "VACUUM", u.Err
}

func (s *Session) deallocate(n *ast.DeallocateStmt) (tag string, err error) {
	if n.Isall {
		s.deallocateAll()
		return "DEALLOCATE ALL", nil
	}
	_, err = s.Statement(n.Name)
	s.Deallocate(n.Name)
	return "DEALLOCATE", err
}

func (s *Session) discard(n *ast.DiscardStmt) error {
	if n.Target != ast.DiscardMode_DISCARD_ALL {
		return pgerr.Unsupported("DISCARD %s", syntax.EnumName(n.Target))
	}
	if err := s.requireNoBlock("DISCARD ALL"); err != nil {
		return err
	}
	s.deallocateAll()
	s.ctx.ForgetSequences()
	s.tx.lasting, s.out = s.startup, nil // no notices about the tables
	return cmp.Or(s.ctx.ReleaseAdvisoryLocks(), s.commit(), s.dropTempTables())
}
