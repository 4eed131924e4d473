package session

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/syntax"
)

func (s *Session) showStatement(st *Statement, n *ast.VariableShowStmt) error {
	value, err := s.show(n.Name)
	if err != nil {
		return err
	}
	s.announce(st)
	return s.out.Row([]row.Value{row.NewText(value)})
}

func (s *Session) setStatement(n *ast.VariableSetStmt) error {
	if (n.IsLocal || n.Name == "TRANSACTION") && s.standalone {
		s.warn(pgerr.NoActiveTransaction, "SET LOCAL and SET TRANSACTION have no effect outside a transaction block")
	}
	switch multiple := n.Kind == ast.VariableSetKind_VAR_SET_MULTI; {
	case multiple && n.Name == "TRANSACTION":
		return s.setTransaction(n.Args, "")
	case multiple && n.Name == "SESSION CHARACTERISTICS" && !n.IsLocal:
		return s.setTransaction(n.Args, "default_")
	case multiple || n.Kind == ast.VariableSetKind_VAR_SET_CURRENT:
		return pgerr.Unsupported("this form of SET %s", n.Name)
	case n.Kind == ast.VariableSetKind_VAR_RESET_ALL:
		s.tx.lasting = s.startup.with(sessionUser, s.current[sessionUser]).with("role", s.Setting("role"))
		s.useSettings(s.tx.lasting)
		return nil
	}
	var u syntax.Usage
	u.Use(n, "Kind", "Name", "Args", "IsLocal", "JumbleArgs")
	p, err := findParameter(n.Name)
	if err = cmp.Or(err, u.Finish(n)); err != nil {
		return err
	}
	if n.Kind != ast.VariableSetKind_VAR_SET_VALUE {
		return s.set(p.name, p.valueIn(s.startup), n.IsLocal)
	}
	if len(n.Args) > 1 && !p.list {
		return pgerr.New(pgerr.InvalidParameter, "SET %s takes only one argument", p.name)
	}
	values := make([]string, len(n.Args))
	for i, arg := range n.Args {
		if values[i] = syntax.Literal(arg); p.name == "search_path" {
			values[i] = syntax.Quote(values[i])
		}
	}
	return s.set(p.name, strings.Join(values, ", "), n.IsLocal)
}

// SetConfig implements set_config. A NULL value resets the setting.
func (s services) SetConfig(name string, value row.Value, local bool) (string, error) {
	text := string(value.B)
	if p, err := findParameter(name); err == nil && value.IsNull() {
		text = p.valueIn(s.startup)
	}
	if err := s.set(name, text, local); err != nil {
		return "", err
	}
	return s.show(name)
}

// setTransaction applies transaction modes, or with the prefix "default_" their defaults.
func (s *Session) setTransaction(modes []*ast.Node, prefix string) error {
	var u syntax.Usage
	options := u.Options(modes, "transaction", isolation, readOnly)
	for _, name := range slices.Sorted(maps.Keys(options)) {
		u.Check(s.set(prefix+name, options[name], false))
	}
	return u.Err
}

// set changes a setting in the active transaction. A local change ends with it.
func (s *Session) set(name, value string, local bool) error {
	p, err := findParameter(name)
	if err == nil && len(value) > maxSettingBytes {
		err = pgerr.New(pgerr.LimitExceeded, "the value of %s has %d bytes, the limit is %d", p.name, len(value), maxSettingBytes)
	}
	if err == nil {
		name = p.name // like the copy of the value, this does not keep the query's text in memory
		value, err = p.normalize(strings.Clone(value))
	}
	if err != nil {
		return err
	}
	switch name = strings.ToLower(name); name {
	case isolation:
		if value != s.tx.isolation && s.ctx.Conn.InBlock() {
			return pgerr.New(pgerr.ActiveTransaction, "SET TRANSACTION ISOLATION LEVEL must be called before any query")
		}
		s.tx.isolation, s.ctx.Level = value, levelOf(value)
		return nil
	case readOnly:
		if s.engine.replica && value == "off" {
			return pgerr.New(pgerr.FeatureNotSupported, "cannot set transaction read-write mode during recovery")
		}
		if s.tx.readOnly && value == "off" && s.ctx.Conn.InBlock() {
			return pgerr.New(pgerr.ActiveTransaction, "transaction read-write mode must be set before any query")
		}
		s.tx.readOnly = value == "on"
		return nil
	case sessionUser:
		err = s.mayBecome(s.login, value)
	case "role":
		if value != "none" {
			err = s.mayBecome(s.current[sessionUser], value)
		}
	case synchronousCommit:
		err = s.engine.checkCommitLevel(value)
	}
	if err != nil {
		return err
	}
	if s.tx.lasting == nil {
		s.tx.lasting = s.committed
	}
	if !local {
		s.tx.lasting = s.tx.lasting.with(name, value)
	}
	s.useSettings(s.current.with(name, value))
	return nil
}

func (s *Session) mayBecome(user, role string) error {
	err := s.refreshCatalog()
	switch names := (catalog.Resolver{Catalog: s.ctx.Names.Catalog, User: user}); {
	case err != nil:
	case names.Find(catalog.Role, "", role) == nil:
		err = pgerr.New(pgerr.InvalidParameter, "role %q does not exist", role)
	case role != user && !names.IsSuperuser():
		err = pgerr.New(pgerr.InsufficientPrivilege, "permission denied to set role %q", role)
	}
	return err
}
