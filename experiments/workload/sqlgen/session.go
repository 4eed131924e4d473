package sqlgen

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/experiments/workload/sqlmodel"
)

// transport carries the messages of one connection. *pgwire.Conn is one.
type transport interface {
	Send(pgproto3.Message)
	Flush()
	Read() (pgwire.Frame, error)
	Close()
}

// environment is what a session needs of its process.
type environment struct {
	dial  func() transport // returns nil if the server cannot be reached
	stamp func() int64
	sleep func(time.Duration)
	spawn func(func())
}

// session is a client of the PostgreSQL protocol that implements sqlmodel.Conn. Unlike
// pgwire.Client it has pipelines, COPY, the binary format, named portals and cancel requests.
type session struct {
	transport
	environment

	closed   bool
	timedOut bool // it was closed because a response took too long
	key      pgproto3.BackendKeyData
	prepared map[string]string // statement names by SQL text
	unnamed  string            // the text of the unnamed statement, if it is known to exist
	names    int
	portal   string   // of the last statement with BindOnly
	stale    []string // statements to close with the next extended query
}

// startSession returns nil if the server refuses the connection.
func startSession(e environment) *session {
	s := &session{transport: e.dial(), environment: e, prepared: map[string]string{}}
	if s.transport == nil {
		return nil
	}
	s.Send(&pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30,
		Parameters: map[string]string{"user": "postgres", "database": "postgres", "options": "-c application_name=sqlgen"}})
	if !s.receive(&response{}) {
		return nil
	}
	return s
}

// CancelAfter implements sqlmodel.Conn.
func (s *session) CancelAfter(d time.Duration) {
	s.spawn(func() {
		s.sleep(d)
		if t := s.dial(); t != nil {
			t.Send(&pgproto3.CancelRequest{ProcessID: s.key.ProcessID, SecretKey: s.key.SecretKey})
			t.Flush()
			_, _ = t.Read() // the server closes the connection without a response
			t.Close()
		}
	})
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
func (s *session) Exchange(steps []*sqlmodel.Step) bool { return s.complete(s.request(steps), steps) }

// Pipeline implements sqlmodel.Conn.
func (s *session) Pipeline(steps []*sqlmodel.Step) bool {
	var responses []*response
	for i := range steps {
		responses = append(responses, s.request(steps[i:i+1]))
	}
	for i, r := range responses {
		if !s.complete(r, steps[i:i+1]) {
			return false
		}
	}
	s.unnamed = ""
	return true
}

// request buffers the messages of one request.
func (s *session) request(steps []*sqlmodel.Step) *response {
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
		s.unnamed = ""
		s.Send(&pgproto3.Query{String: strings.Join(texts, "; ")})
	}
	return r
}

// complete waits for the response to a request and records it in the steps.
func (s *session) complete(r *response, steps []*sqlmodel.Step) bool {
	if !s.receive(r) {
		return false
	}
	if steps[0].BindOnly && len(r.results) == 0 {
		r.results = []sqlmodel.Step{{}}
	}
	for i, result := range r.results {
		step := steps[min(i, len(steps)-1)]
		step.Return, step.Rows, step.Tag, step.Code, step.Message = s.stamp(), result.Rows, result.Tag, result.Code, result.Message
		if step.Code != "" {
			s.unnamed = ""
		}
		if name := s.prepared[step.Parameterized]; name != "" && step.Code == "0A000" { // DDL has changed its columns
			s.stale = append(s.stale, name)
			delete(s.prepared, step.Parameterized)
		}
	}

	if r.extended && r.copyData != nil && steps[0].Code == sqlmodel.QueryCanceled {
		return s.resynchronize()
	}
	return true
}

// resynchronize discards a spare ReadyForQuery, by reading up to the response to an empty query.
// An extended COPY has two Sync messages, and PostgreSQL answers both if it is canceled before it reads the first.
func (s *session) resynchronize() bool {
	s.Send(&pgproto3.Query{})

	var r response
	for len(r.results) == 0 {
		if !s.receive(&r) {
			return false
		}
	}
	return true
}

// parse returns the name of a prepared statement, and prepares it if necessary.
func (s *session) parse(st *sqlmodel.Statement, r *response) (name string) {
	if name = s.prepared[st.Parameterized]; st.Named && name != "" {
		return name
	} else if !st.Named && s.unnamed == st.Parameterized {
		return ""
	}
	if name = ""; st.Named {
		name = s.newName()
	} else {
		s.unnamed = ""
	}
	r.parsing = append(r.parsing, pgproto3.Parse{Name: name, Query: st.Parameterized})
	s.Send(&r.parsing[len(r.parsing)-1])
	return name
}

func (s *session) newName() string {
	s.names++
	return "n" + strconv.Itoa(s.names)
}

func (s *session) sendExtended(st *sqlmodel.Statement, r *response) {
	for _, name := range s.stale {
		s.Send(&pgproto3.Close{ObjectType: 'S', Name: name})
	}
	s.stale = nil
	if st.Fetch {
		s.Send(&pgproto3.Describe{ObjectType: 'P', Name: s.portal})
		s.Send(&pgproto3.Execute{Portal: s.portal})
		return
	}
	bind := &pgproto3.Bind{PreparedStatement: s.parse(st, r), Parameters: st.Params}
	if st.Describe {
		s.Send(&pgproto3.Describe{ObjectType: 'S', Name: bind.PreparedStatement})
	}
	if st.Binary {
		bind.ParameterFormatCodes, bind.ResultFormatCodes = []int16{pgproto3.BinaryFormat}, []int16{pgproto3.BinaryFormat}
	}
	if st.Chunked || st.BindOnly {
		bind.DestinationPortal = s.newName()
	}
	if s.Send(bind); st.BindOnly {
		s.portal = bind.DestinationPortal
		return
	}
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
			s.timedOut = errors.Is(err, host.ErrTimeout)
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
		} else {
			s.unnamed = parsed.Query
		}
		r.parsing = r.parsing[1:]
	case 'K':
		err = s.key.Decode(slices.Clone(body))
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
