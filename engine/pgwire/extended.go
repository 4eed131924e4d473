package pgwire

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/sql"
)

const (
	// maxRetained limits the parameters and unfetched rows of a session's portals.
	maxRetained = 256 << 20
	// maxParamBytes limits the decoded parameters of one Bind, which can be longer than their text.
	maxParamBytes = 64 << 20
	// portalOverhead and valueOverhead estimate the memory besides those bytes.
	portalOverhead, valueOverhead = 1024, 48
)

// formats holds format codes: none for text, one for all values, or one for each.
type formats []int16

func (f formats) binary(i int) bool {
	return len(f) > 0 && f[min(i, len(f)-1)] == pgproto3.BinaryFormat
}

func (f formats) check(values int, what string) error {
	if len(f) > 1 && len(f) != values {
		return errorf(codeProtocol, "bind message has %d formats for %d %s", len(f), values, what)
	}
	for _, code := range f {
		if code != pgproto3.TextFormat && code != pgproto3.BinaryFormat {
			return errorf(codeInvalidValue, "unsupported format code: %d", code)
		}
	}
	return nil
}

// portal is a statement with its parameters. It runs to completion at its first
// Execute, or earlier (see startBoundQuery). Rows are kept until they are fetched.
type portal struct {
	statement *sql.Statement
	params    []sql.Value
	formats   formats
	size      int    // its share of session.retained
	savepoint uint64 // the innermost one at Bind

	executed bool
	err      error // of running it before Execute
	rows     []Frame
	tag      string
}

func (s *session) parse(msg *pgproto3.Parse) error {
	types := make([]sql.Type, len(msg.ParameterOIDs))
	for i, oid := range msg.ParameterOIDs {
		types[i] = sql.Type(oid)
	}
	st, err := s.sql.Prepare(msg.Name, msg.Query, types)
	if err != nil {
		return err
	}
	if err := s.sql.FixSnapshot(st); err != nil {
		return err
	}
	s.conn.Send(&pgproto3.ParseComplete{})
	return nil
}

func (s *session) bind(msg *pgproto3.Bind) error {
	st, err := s.sql.Statement(msg.PreparedStatement)
	if err != nil {
		return err
	}
	if err := s.sql.Admit(st); err != nil {
		return err
	}
	name := msg.DestinationPortal
	if name != "" && s.portals[name] != nil {
		return errorf(codeDuplicatePortal, "portal %q already exists", name)
	}
	s.dropPortal(name)
	if err := s.sql.FixSnapshot(st); err != nil {
		return err
	}
	p := &portal{statement: st, formats: msg.ResultFormatCodes, savepoint: s.sql.Savepoint()}
	if p.params, err = s.decodeParams(msg, st.Params); err != nil {
		return err
	}
	if st.Columns != nil {
		if err := p.formats.check(len(st.Columns), "columns"); err != nil {
			return err
		}
	}
	size := portalOverhead + len(name) + 2*len(p.formats)
	for _, param := range p.params {
		size += valueOverhead + len(param.B)
	}
	if err := s.retain(p, size); err != nil {
		return err
	}
	s.sql.Pin(st)
	if s.portals[name] = p; st.Info.Command == "SELECT" && len(st.Info.Storage) > 0 && !st.Info.Locking && len(st.Info.Writes) == 0 {
		s.unstarted = p
	}
	s.conn.Send(&pgproto3.BindComplete{})
	return nil
}

// startBoundQuery gives a query the snapshot of its Bind, as in PostgreSQL. Usually its
// Execute comes next. Otherwise the query runs now, before the client can see BindComplete
// or run anything else.
func (s *session) startBoundQuery(next pgproto3.FrontendMessage) {
	p := s.unstarted
	if p == nil {
		return
	}
	var unneeded bool
	switch next := next.(type) {
	case *pgproto3.Describe:
		return
	case *pgproto3.Execute:
		unneeded = s.portals[next.Portal] == p
	case *pgproto3.Close:
		unneeded = next.ObjectType == 'P' && s.portals[next.Name] == p
	case *pgproto3.Sync:
		unneeded = s.sql.Status() == 'I' // the portal ends with the implicit transaction
	case *pgproto3.Terminate:
		unneeded = true
	}
	if s.unstarted = nil; !unneeded && !s.skipping {
		s.output = output{session: s, columns: p.statement.Columns, formats: p.formats, held: p}
		p.tag, p.err = s.sql.Prefetch(p.statement, p.params, &s.output)
		p.executed = true
	}
}

func (s *session) decodeParams(msg *pgproto3.Bind, types []sql.Type) ([]sql.Value, error) {
	if len(msg.Parameters) != len(types) {
		return nil, errorf(codeProtocol, "bind message supplies %d parameters, but prepared statement %q requires %d",
			len(msg.Parameters), msg.PreparedStatement, len(types))
	}
	format := formats(msg.ParameterFormatCodes)
	if err := format.check(len(types), "parameters"); err != nil {
		return nil, err
	}
	values := make([]sql.Value, len(types))
	size := 0
	for i, data := range msg.Parameters {
		if data == nil {
			continue
		}
		value, err := types[i].DecodeIn(s.sql.Zone(), data, format.binary(i))
		if err != nil {
			located := *sql.AsError(err)
			located.Where = fmt.Sprintf("parameter $%d", i+1)
			return nil, &located
		}
		if size += len(value.B); size > maxParamBytes {
			return nil, sqlError(codeLimit, "decoded parameters exceed the limit of %d MiB", maxParamBytes>>20)
		}
		value.B = bytes.Clone(value.B) // the next message overwrites the frame
		values[i] = value
	}
	return values, nil
}

func (s *session) describe(msg *pgproto3.Describe) error {
	switch msg.ObjectType {
	case 'S':
		st, err := s.sql.Statement(msg.Name)
		if err != nil {
			return err
		}
		if st.Columns != nil {
			if err := s.sql.Admit(st); err != nil {
				return err
			}
		}
		oids := make([]uint32, len(st.Params))
		for i, t := range st.Params {
			oids[i] = t.OID()
		}
		s.conn.Send(&pgproto3.ParameterDescription{ParameterOIDs: oids})
		s.conn.Send(rowDescription(st.Columns, nil))
	case 'P':
		p, err := s.portal(msg.Name)
		if err != nil {
			return err
		}
		if p.statement.Columns != nil {
			if err := s.sql.Admit(p.statement); err != nil {
				return err
			}
		}
		s.conn.Send(rowDescription(p.statement.Columns, p.formats))
	default:
		return errorf(codeProtocol, "invalid DESCRIBE message subtype %d", msg.ObjectType)
	}
	return nil
}

func (s *session) execute(msg *pgproto3.Execute) error {
	p, err := s.portal(msg.Portal)
	if err != nil {
		return err
	}
	st, limit := p.statement, int(int32(msg.MaxRows))
	switch {
	case p.executed && s.sql.Status() == 'E':
		return errorf(codeFailedTransaction, "current transaction is aborted, commands ignored until end of transaction block")
	case p.err != nil:
		s.dropPortal(msg.Portal)
		return p.err
	case p.executed && st.Columns == nil:
		return errorf(codeWrongState, "portal %q cannot be run again", msg.Portal)
	case p.executed:
		return s.fetch(p, limit)
	}
	s.output = output{session: s, columns: st.Columns, formats: p.formats}
	if limit > 0 && st.Columns != nil {
		s.output.held = p
	}
	if err := s.sql.Execute(st, p.params, &s.output); err != nil {
		s.dropPortal(msg.Portal)
		return err
	}
	p.executed, p.tag = true, s.output.tag
	if s.output.held != nil {
		return s.fetch(p, limit)
	}
	return nil
}

// fetch sends up to limit of the rows that a portal holds, or all if limit is not positive.
func (s *session) fetch(p *portal, limit int) error {
	sent := 0
	for len(p.rows) > 0 {
		s.conn.Write(p.rows[0])
		p.rows[0], p.rows = nil, p.rows[1:]
		if sent++; sent == limit {
			s.conn.Send(&pgproto3.PortalSuspended{})
			return nil
		}
		if err := s.flushIfFull(); err != nil {
			return err
		}
	}
	tag := p.tag
	if command := strings.TrimRight(tag, "0123456789"); command != tag {
		tag = command + strconv.Itoa(sent)
	}
	s.sendComplete(tag)
	return nil
}

func (s *session) close(msg *pgproto3.Close) error {
	switch msg.ObjectType {
	case 'S':
		s.sql.Deallocate(msg.Name)
	case 'P':
		s.dropPortal(msg.Name)
	default:
		return errorf(codeProtocol, "invalid CLOSE message subtype %d", msg.ObjectType)
	}
	s.conn.Send(&pgproto3.CloseComplete{})
	return nil
}

func (s *session) portal(name string) (*portal, error) {
	if p := s.portals[name]; p != nil {
		return p, nil
	}
	return nil, errorf(codeNoPortal, "portal %q does not exist", name)
}

// retain accounts for memory that a portal holds until it is dropped.
func (s *session) retain(p *portal, size int) error {
	if s.retained+size > maxRetained {
		return sqlError(codeLimit, "open portals exceed the limit of %d MiB; close some, or execute without a row limit", maxRetained>>20)
	}
	if err := s.sql.Hold(size); err != nil {
		return err
	}
	p.size += size
	s.retained += size
	return nil
}

func (s *session) dropPortal(name string) {
	if p := s.portals[name]; p != nil {
		s.retained -= p.size
		s.sql.Release(p.size)
		s.sql.Unpin(p.statement)
		p.params, p.rows = nil, nil // s.output may still refer to p
		delete(s.portals, name)
	}
}

// dropPortals drops the portals that were bound since a savepoint, or all for 0.
func (s *session) dropPortals(savepoint uint64) {
	//tornvet:ordered deletions commute
	for name, p := range s.portals {
		if p.savepoint >= savepoint {
			s.dropPortal(name)
		}
	}
}
