package session

import (
	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/query"
)

// Info says what a statement read and wrote when it last ran.
type Info struct {
	Command       string // the command tag without counts, such as SELECT or DROP TABLE
	Tree          *ast.Node
	Reads, Writes []Relation // named in the statement's text
	Storage       []string   // tables of package db that it uses, with views expanded
	Volatile      bool       // the result depends on more than parameters and Storage
	Locking       bool       // FOR UPDATE
}

// Relation is a table or view that a statement names.
type Relation struct {
	ID                        int64
	Schema, Name              string
	View, Temporary, Unlogged bool
}

// Observer is called around each statement. Info is complete in After.
type Observer interface {
	Before(st *Statement)
	After(st *Statement, err error)
}

// Observe sets the session's observer.
func (s *Session) Observe(o Observer) { s.observer = o }

// Context encodes the session state on which a query's result depends, besides the time zone.
func (s *Session) Context() string {
	names := &s.ctx.Names
	return names.User + "\x00" + names.SearchPath + "\x00" + names.TempSchema + s.current["intervalstyle"]
}

func relations(objects ...*catalog.Object) (list []Relation) {
	for _, o := range objects {
		if o != nil {
			list = append(list, Relation{o.ID, o.Schema, o.Name, o.Kind == catalog.View, o.Temporary(), o.Unlogged})
		}
	}
	return list
}

func (i *Info) describe(p *query.Plan) {
	*i = Info{Command: i.Command, Tree: i.Tree, Reads: relations(p.Reads...), Writes: relations(p.Writes...), Volatile: p.Volatile, Locking: p.Locking}
	for _, table := range p.Tables {
		i.Storage = append(i.Storage, table.Storage)
	}
}
