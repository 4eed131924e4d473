package pgwire

import (
	"cmp"
	"errors"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/host"
	"tornpage/engine/sql"
)

// session is the server's side of one connection.
type session struct {
	server   *Server
	id       uint32
	secret   [4]byte // of cancel requests
	answered uint64  // requests so far
	conn     *Conn
	decoder  *Decoder
	database *database    // nil during startup
	sql      *sql.Session // likewise
	observer Observer     // may be nil

	output    output
	portals   map[string]*portal
	unstarted *portal // the last query that was bound, until it has taken its snapshot
	retained  int     // bytes held by portals
	received  int     // bytes held for the last message
	skipping  bool    // an extended query failed, and Sync has not arrived
}

func (s *session) run() {
	err := s.serve()
	if s.conn.err == nil && !errors.Is(err, host.ErrClosed) {
		s.conn.Send(errorResponse(err, "FATAL"))
		_ = s.flush() // the connection ends either way
	}
	if s.sql != nil && s.conn.refused > 0 {
		s.sql.Abort() // other sessions need not wait for its locks meanwhile
		s.conn.Linger()
	}
	s.conn.Close()
	if s.sql != nil {
		s.sql.Close()
	}
	if s.database != nil {
		s.server.release(s.database)
	}
}

// serve returns the error that ends the connection.
func (s *session) serve() error {
	params, err := s.handshake()
	switch {
	case err != nil:
		return err
	case !s.server.serving():
		return errorf(codeCannotConnect, "the database system is not accepting connections")
	case s.server.sessions >= s.server.cfg.MaxConnections:
		return errorf(codeTooManyClients, "too many clients: the limit is %d connections", s.server.cfg.MaxConnections)
	}
	s.server.sessions++
	defer func() { s.server.sessions-- }()
	for err = s.open(params); err == nil; {
		var msg pgproto3.FrontendMessage
		if msg, err = s.receive(); err == nil {
			err = s.handle(msg)
		}
	}
	return err
}

func (s *session) receive() (pgproto3.FrontendMessage, error) {
	if s.received > 0 {
		s.sql.Release(s.received)
		s.received, s.decoder = 0, new(Decoder) // the old one refers to the message
	}
	frame, err := s.conn.Read()
	if refusal, ok := err.(*refusedMessage); ok {
		return refusal, s.conn.skipRefused()
	}
	if err != nil {
		return nil, err
	}
	if !s.server.serving() || !s.database.backend.Serving() {
		return nil, errorf(codeShutdown, "terminating connection because this server has stopped serving")
	}
	return s.decoder.Decode(frame)
}

// refusedMessage stands for a message that was skipped because there was no memory for it.
type refusedMessage struct {
	pgproto3.FrontendMessage
	error
	kind byte
}

// endsWithReady reports whether the message is a Query or a FunctionCall.
func (r *refusedMessage) endsWithReady() bool { return r.kind == 'Q' || r.kind == 'F' }

// admit holds memory for a long message: its buffer, which grows, and its decoded copy.
func (s *session) admit(kind byte, size int) error {
	if err := s.sql.Hold(copiesInTransit * size); err != nil {
		return &refusedMessage{error: err, kind: kind}
	}
	s.received = copiesInTransit * size
	return nil
}

// handle responds to one message. An error ends the connection.
func (s *session) handle(msg pgproto3.FrontendMessage) error {
	s.startBoundQuery(msg)
	switch msg := msg.(type) {
	case *pgproto3.Terminate:
		return host.ErrClosed
	case *pgproto3.Sync:
		s.skipping = false
		return s.finish(s.sql.SyncWithNotices(&output{session: s}))
	case *pgproto3.Query, *pgproto3.FunctionCall:
		if s.skipping {
			s.skip()
		}
	case *refusedMessage:
		if s.skipping && msg.endsWithReady() {
			s.skip()
		}
	}
	if s.skipping {
		return nil
	}
	var err error
	switch msg := msg.(type) { // COPY messages are left over from a failed COPY, and ignored
	case *pgproto3.Query:
		return s.finish(s.query(msg.String))
	case *pgproto3.FunctionCall:
		s.sql.Abort()
		return s.finish(errorf(codeNotSupported, "fast-path function calls are not supported"))
	case *refusedMessage:
		if msg.endsWithReady() {
			s.sql.Abort()
			return s.finish(msg.error)
		} else if msg.kind != 'd' {
			err = msg.error
		}
	case *pgproto3.Flush:
		return s.flush()
	case *pgproto3.Parse:
		err = s.parse(msg)
	case *pgproto3.Bind:
		err = s.bind(msg)
	case *pgproto3.Describe:
		err = s.describe(msg)
	case *pgproto3.Execute:
		err = s.execute(msg)
	case *pgproto3.Close:
		err = s.close(msg)
	}
	if err == nil {
		return s.flushIfFull()
	}
	if err := s.report(err); err != nil {
		return err
	}
	s.sql.Abort()
	s.skipping = true
	return s.flush()
}

// skip notifies the observer of a request that will get no ReadyForQuery.
func (s *session) skip() {
	if observer, ok := s.observer.(SkipObserver); ok {
		s.conn.Write(observer.Skipped())
	}
}

func (s *session) query(text string) error {
	s.sql.Deallocate("")
	s.dropPortal("")
	s.output = output{session: s}
	return s.sql.Query(text, &s.output)
}

// finish ends a simple query or a series of extended ones, whose error may be nil.
func (s *session) finish(queryErr error) error {
	if queryErr != nil {
		if err := s.report(queryErr); err != nil {
			return err
		}
	}
	return s.ready()
}

// report sends an error to the client, or returns it if it is fatal.
func (s *session) report(err error) error {
	if s.output.fatal != nil || sql.AsError(err).Severity == "FATAL" {
		return cmp.Or(s.output.fatal, err)
	}
	s.conn.Send(errorResponse(err, "ERROR"))
	return nil
}

func (s *session) ready() error {
	s.answered++
	status := s.sql.Status()
	if status == 'I' {
		s.dropPortals(0)
	}
	s.reportSettings()
	if s.observer != nil {
		s.conn.Write(s.observer.Ready())
	}
	s.conn.Write([]byte{'Z', 0, 0, 0, 5, status})
	return s.flush()
}

func (s *session) reportSettings() {
	s.sql.ReportSettings(func(name, value string) { s.conn.Send(&pgproto3.ParameterStatus{Name: name, Value: value}) })
}

// flush sends the buffered responses, unless another server may have taken over
// before they were computed.
func (s *session) flush() error {
	if s.sql != nil && !s.server.backend.Vouch() {
		s.conn.Close()
	}
	s.conn.Flush()
	return s.conn.err
}

func (s *session) flushIfFull() error {
	if len(s.conn.out) < chunkSize {
		return nil
	}
	s.server.m.Pay() // lets other sessions and cancel requests run
	return s.flush()
}

// terminate disconnects the client from another task. It never blocks.
func (s *session) terminate() {
	farewell, _ := errorf(codeShutdown, "terminating connection due to administrator command").Response("FATAL").Encode(nil)
	s.conn.conn.Send(farewell)
	s.conn.Close()
	if s.sql != nil {
		s.sql.Cancel()
	}
}
