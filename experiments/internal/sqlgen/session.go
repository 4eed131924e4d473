package sqlgen

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/pgwire"
	"tornpage/experiments/internal/sqlmodel"
)

// transport carries the messages of one connection. *pgwire.Conn is one.
type transport interface {
	Send(pgproto3.Message)
	Flush()
	Read() (pgwire.Frame, error)
	Close()
}

// session is a client of the PostgreSQL protocol that implements sqlmodel.Conn. Unlike
// pgwire.Client it has pipelines, COPY, the binary format and named portals.
type session struct {
	transport
	stamp func() int64
	sleep func(time.Duration)

	closed   bool
	prepared map[string]string // statement names by SQL text
	names    int
	stale    []string // statements to close with the next extended query
}

// startSession returns nil if the server refuses the connection.
func startSession(t transport, stamp func() int64, sleep func(time.Duration)) *session {
	s := &session{transport: t, stamp: stamp, sleep: sleep, prepared: map[string]string{}}
	s.Send(&pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30,
		Parameters: map[string]string{"user": "postgres", "database": "postgres", "options": "-c application_name=sqlgen"}})
	if !s.receive(&response{}) {
		return nil
	}
	return s
}

// Sleep implements sqlmodel.Conn.
func (s *session) Sleep(d time.Duration) {
	if d > 0 {
		s.sleep(d)
	}
}

// Close implements sqlmodel.Conn.
func (s *session) Close() {
	s.closed = true
	s.transport.Close()
}

// response collects the server's messages up to ReadyForQuery.
type response struct {
	extended  bool
	copyData  []byte
	parsing   []pgproto3.Parse // not confirmed yet
	columns   []pgproto3.FieldDescription
	chunked   []bool // for each statement, whether it has two Execute messages
	suspended bool   // the first of those has not completed the statement
	skipTag   bool   // it has, so the second repeats the command tag
	current   sqlmodel.Step
	results   []sqlmodel.Step // one for each statement, and one more after a failed commit
}

// Exchange implements sqlmodel.Conn.
func (s *session) Exchange(steps []*sqlmodel.Step) bool {
	r := &response{extended: steps[0].Extended, copyData: steps[0].CopyData}
	var texts []string
	for _, step := range steps {
		if step.Call, texts = s.stamp(), append(texts, step.Text); r.extended {
			s.sendExtended(step.Statement, r)
		}
	}
	if r.extended {
		s.Send(&pgproto3.Sync{})
	} else {
		s.Send(&pgproto3.Query{String: strings.Join(texts, "; ")})
	}
	if !s.receive(r) {
		return false
	}
	for i, result := range r.results {
		step := steps[min(i, len(steps)-1)]
		step.Return, step.Rows, step.Tag, step.Code, step.Message = s.stamp(), result.Rows, result.Tag, result.Code, result.Message
		if name := s.prepared[step.Parameterized]; name != "" && step.Code == "0A000" { // DDL has changed its columns
			s.stale = append(s.stale, name)
			delete(s.prepared, step.Parameterized)
		}
	}
	return true
}

func (s *session) sendExtended(st *sqlmodel.Statement, r *response) {
	for _, name := range s.stale {
		s.Send(&pgproto3.Close{ObjectType: 'S', Name: name})
	}
	s.stale = nil
	bind := &pgproto3.Bind{Parameters: st.Params}
	if st.Named {
		bind.PreparedStatement = s.prepared[st.Parameterized]
	}
	if bind.PreparedStatement == "" {
		if s.names++; st.Named {
			bind.PreparedStatement = "s" + strconv.Itoa(s.names)
		}
		r.parsing = append(r.parsing, pgproto3.Parse{Name: bind.PreparedStatement, Query: st.Parameterized})
		s.Send(&r.parsing[len(r.parsing)-1])
	}
	if st.Describe {
		s.Send(&pgproto3.Describe{ObjectType: 'S', Name: bind.PreparedStatement})
	}
	if st.Binary {
		bind.ParameterFormatCodes, bind.ResultFormatCodes = []int16{pgproto3.BinaryFormat}, []int16{pgproto3.BinaryFormat}
	}
	if s.names++; st.Chunked {
		bind.DestinationPortal = "p" + strconv.Itoa(s.names)
	}
	s.Send(bind)
	s.Send(&pgproto3.Describe{ObjectType: 'P', Name: bind.DestinationPortal})
	if st.Chunked { // the second Execute has an empty result if the first has returned everything
		s.Send(&pgproto3.Flush{})
		s.Send(&pgproto3.Execute{Portal: bind.DestinationPortal, MaxRows: 2})
	}
	if s.Send(&pgproto3.Execute{Portal: bind.DestinationPortal}); st.Chunked {
		s.Send(&pgproto3.Close{ObjectType: 'P', Name: bind.DestinationPortal})
	}
	r.chunked = append(r.chunked, st.Chunked)
}

// receive reads up to ReadyForQuery, or closes the session and returns false.
func (s *session) receive(r *response) bool {
	for s.Flush(); !s.closed; {
		frame, err := s.Read()
		if err == nil && frame.Type() == 'Z' {
			return true
		}
		if err != nil || s.handle(frame, r) != nil {
			s.Close()
		}
	}
	return false
}

func (s *session) handle(frame pgwire.Frame, r *response) (err error) {
	switch body := frame.Body(); frame.Type() {
	case '1':
		if parsed := r.parsing[0]; parsed.Name != "" {
			s.prepared[parsed.Query] = parsed.Name
		}
		r.parsing = r.parsing[1:]
	case 'T':
		var msg pgproto3.RowDescription
		err = msg.Decode(body)
		r.columns = msg.Fields
	case 'D':
		var msg pgproto3.DataRow
		err = msg.Decode(body)
		r.current.Rows = append(r.current.Rows, r.decode(msg.Values))
	case 'C', 'I':
		if r.skipTag {
			r.skipTag = false
			break
		}
		r.skipTag = len(r.results) < len(r.chunked) && r.chunked[len(r.results)] && !r.suspended
		r.current.Tag = strings.TrimSuffix(string(body), "\x00")
		r.results, r.current, r.suspended = append(r.results, r.current), sqlmodel.Step{}, false
	case 's':
		r.suspended = true
	case 'G':
		s.sendCopyData(r)
	case 'E':
		var msg pgproto3.ErrorResponse
		if err = msg.Decode(body); cmp.Or(msg.SeverityUnlocalized, msg.Severity) == "FATAL" {
			s.Close()
		}
		r.results = append(r.results, sqlmodel.Step{Code: msg.Code, Message: msg.Message})
	}
	return err
}

func (r *response) decode(values [][]byte) []string {
	fields := make([]string, len(values))
	for i, data := range values {
		switch {
		case data == nil:
			fields[i] = sqlmodel.Null
		case i < len(r.columns) && r.columns[i].Format == pgproto3.BinaryFormat:
			fields[i] = sqlmodel.DecodeBinary(r.columns[i].DataTypeOID, data)
		default:
			fields[i] = string(data)
		}
	}
	return fields
}

// sendCopyData splits the data in the middle of rows. The server has ignored the first Sync of an extended query.
func (s *session) sendCopyData(r *response) {
	for chunk := range slices.Chunk(r.copyData, 13) {
		s.Send(&pgproto3.CopyData{Data: chunk})
	}
	if s.Send(&pgproto3.CopyDone{}); r.extended {
		s.Send(&pgproto3.Sync{})
	}
	s.Flush()
}
