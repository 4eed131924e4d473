package session

import (
	"github.com/sqlc-dev/oliphant/ast"

	"tornpage/engine/sql/internal/syntax"
)

const (
	statementBytes  = 1024    // estimated size of a Statement without its tree and plan
	paramBytes      = 16      // of each of its parameters
	maxSettingBytes = 8 << 10 // every savepoint keeps the settings that it found
)

// parse parses a query within the running statement's memory limit. It returns one
// empty statement for an empty query.
func (s *Session) parse(text string) ([]*ast.RawStmt, error) {
	size, err := syntax.TreeBytes(text)
	if err == nil {
		err = s.ctx.Memory.Grow(size + syntax.ParserBytes(text))
	}
	if err != nil {
		return nil, err
	}
	defer s.ctx.Memory.ShrinkTo(s.ctx.Memory.Statement() - syntax.ParserBytes(text))
	trees, err := syntax.Parse(text)
	if err == nil {
		err = syntax.CheckNumbers(text)
	}
	if len(trees) == 0 {
		trees = []*ast.RawStmt{{}}
	}
	return trees, err
}

// Hold counts memory that the caller keeps for the session against the limits of the
// session and the Engine. It fails with SQLSTATE 53200.
func (s *Session) Hold(bytes int) error { return s.ctx.Memory.Hold(bytes) }

// Release undoes Hold.
func (s *Session) Release(bytes int) { s.ctx.Memory.Release(bytes) }

// Pin keeps counting the memory of a prepared statement until Unpin, even if it is
// deallocated meanwhile. A portal pins its statement.
func (s *Session) Pin(st *Statement) { st.pins++ }

// Unpin undoes Pin.
func (s *Session) Unpin(st *Statement) {
	if st.pins--; st.pins == 0 {
		s.Release(st.held)
		st.held = 0
	}
}

// holdStatement moves the memory that was reserved since mark to a prepared statement.
// Replaced is the part of the statement's memory that this makes unnecessary.
func (s *Session) holdStatement(st *Statement, mark, replaced int) error {
	growth := max(s.ctx.Memory.Statement()-mark-replaced, 0)
	s.ctx.Memory.ShrinkTo(mark)
	err := s.Hold(growth)
	if err == nil {
		st.held += growth
	}
	return err
}

func (s *Session) deallocateAll() {
	//tornvet:ordered deletions commute
	for name := range s.statements {
		s.Deallocate(name)
	}
}
