package sql

import (
	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/session"
	"tornpage/engine/sql/internal/store"
	"tornpage/engine/sql/internal/syntax"
	"tornpage/engine/sql/internal/types"
)

type (
	// Engine holds what the sessions of one process share.
	Engine = session.Engine
	// Config says how an Engine reaches the database.
	Config = session.Config
	// Databases runs CREATE DATABASE and DROP DATABASE.
	Databases = session.Databases
	// Backend is one session of the database. A *db.Conn is one; see also Local.
	Backend = store.Backend
	// Session is one client's transaction, settings and prepared statements.
	Session = session.Session
	// Statement is a prepared statement.
	Statement = session.Statement
	// Info says what a statement reads and writes, for a query cache.
	Info = session.Info
	// Relation is a table or view that a statement names.
	Relation = session.Relation
	// Observer is called around each statement of a session.
	Observer = session.Observer
	// Output receives the results of statements.
	Output = session.Output
	// Column describes a result column.
	Column = types.Column
	// Type is a data type's OID. Its methods encode and decode values.
	Type = types.Type
	// Value is a value of some Type. The zero Value is NULL.
	Value = row.Value
	// Error is an error or a notice with its SQLSTATE.
	Error = pgerr.Error
)

// CatalogTable is the table of package db that every change of a definition or
// privilege writes, in the transaction that makes the change.
const CatalogTable = catalog.ObjectsTable

// NewEngine returns the Engine of a process. It does not block.
func NewEngine(m host.Machine, cfg Config) *Engine { return session.NewEngine(m, cfg) }

// Local returns a Config.Connect for a database in the same process.
func Local(sessions db.Backend) func() (Backend, error) {
	return func() (Backend, error) { return store.NewLocal(sessions.NewSession()), nil }
}

// CheckSetting returns the error that SET would for a parameter's value.
func CheckSetting(name, value string) error { return session.CheckSetting(name, value) }

// AsError returns the Error in err's chain, or else an internal error (XX000).
func AsError(err error) *Error { return pgerr.From(err) }

// Parse parses statements separated by semicolons. It rejects nesting that would
// exhaust the parser's time or stack, so the trees are safe to walk recursively.
func Parse(text string) ([]*ast.RawStmt, error) { return syntax.Parse(text) }
