package pgwire

import (
	"cmp"
	"crypto/subtle"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/sql"
)

// MaxConnections is the highest limit on concurrent sessions.
const MaxConnections = 8192

// spareConnections are accepted beyond the limit on sessions, so that a full server
// still receives cancel requests and can say that it is full.
const spareConnections = 256

// Config configures a Server. The zero value trusts every client.
type Config struct {
	MaxConnections int // concurrent sessions; 0: MaxConnections
	// SharedCatalog must be set if other processes run SQL on the same database.
	SharedCatalog bool
	// AsyncCommit makes off the default of synchronous_commit.
	AsyncCommit bool
	// CommitLevel is as in sql.Config.
	CommitLevel string
	// SessionDefaults are run-time parameters, by lower-case name, for clients that do not set them.
	SessionDefaults map[string]string
	// MemoryLimit bounds the messages, statements and portals of all sessions, in bytes. 0: 1 GiB.
	MemoryLimit int
	// Authenticate, if set, starts the SCRAM-SHA-256 exchange that a user must pass.
	Authenticate func(user string) Conversation
	// FillSecret generates cancel keys and UUIDs. The default is the machine's seeded stream.
	FillSecret func([]byte)
	// Branches, if set, are served as further databases. The backend must then be a db.WALReporter.
	Branches db.Branches
	// WALDiffers, OnCommit and OnWriteEnd are as in sql.Config.
	WALDiffers func(reason string)
	OnCommit   func(application string)
	OnWriteEnd func(isEffective bool)
}

// Observable is a backend that follows the SQL sessions that use it, as the query
// cache does.
type Observable interface {
	// Observe is called with the startup parameters of each session. It may return nil.
	Observe(params map[string]string, s *sql.Session) Observer
}

// Observer adds messages to the responses of one session.
type Observer interface {
	// Ready returns encoded messages to send before ReadyForQuery. It may block.
	Ready() []byte
}

// SkipObserver is an Observer that counts the requests that ReadyForQuery will answer.
type SkipObserver interface {
	// Skipped is called for one that the server ignores: a Sync during COPY, or a Query or
	// FunctionCall after a failed extended query. It returns encoded messages to send.
	Skipped() []byte
}

// Server runs a SQL session for each connection to a port.
type Server struct {
	m       host.Machine
	cfg     Config
	backend db.Backend

	sqlConfig sql.Config // what all databases have in common
	main      *database
	branches  *branches // nil without Config.Branches

	conns    map[uint32]*session // by the process ID that the client is given
	lastID   uint32
	sessions int // connections that have authenticated
	stopping bool
	ended    *host.Cond
}

// Serve accepts PostgreSQL clients from now on.
// If the backend is a replica, every transaction is read-only.
func Serve(m host.Machine, port host.Port, backend db.Backend, cfg Config) *Server {
	cfg.MaxConnections = cmp.Or(cfg.MaxConnections, MaxConnections)
	sqlConfig := sql.Config{SingleNode: !cfg.SharedCatalog, FillRandom: cfg.FillSecret, OnCommit: cfg.OnCommit, OnWriteEnd: cfg.OnWriteEnd,
		AsyncCommit: cfg.AsyncCommit, CommitLevel: cfg.CommitLevel, MemoryLimit: cfg.MemoryLimit, WALDiffers: cfg.WALDiffers}
	if cfg.FillSecret == nil {
		r := m.Rand("pgwire.secret", 0)
		cfg.FillSecret = func(key []byte) {
			for i := range key {
				key[i] = byte(r.Uint64())
			}
		}
	}
	s := &Server{m: m, cfg: cfg, backend: backend, sqlConfig: sqlConfig, conns: map[uint32]*session{}, ended: m.NewCond(host.WaitWork)}
	if cfg.Branches != nil {
		s.branches = &branches{server: s, store: cfg.Branches, latch: host.NewLatch(m, host.WaitWork), open: map[string]*database{}}
		s.sqlConfig.Databases = s.branches
	}
	s.main = s.newDatabase(databaseName, backend)
	m.Listen(port, s.accept)
	return s
}

// accept is a handler.
func (s *Server) accept(c host.Conn) {
	if s.stopping || len(s.conns) >= s.cfg.MaxConnections+spareConnections {
		c.Close()
		return
	}
	s.lastID++
	conn := &session{server: s, id: s.lastID, conn: NewConn(s.m, c), decoder: new(Decoder), portals: map[string]*portal{}}
	conn.conn.KeepAlive()
	s.conns[conn.id] = conn
	s.m.Go("SQL session "+strconv.Itoa(int(conn.id)), func() {
		conn.run()
		delete(s.conns, conn.id)
		s.ended.Broadcast()
	})
}

func (s *Server) cancel(request *pgproto3.CancelRequest) {
	target := s.conns[request.ProcessID]
	if target != nil && target.sql != nil && subtle.ConstantTimeCompare(target.secret[:], request.SecretKey) == 1 {
		endedWait := target.sql.CancelCommitWait()
		if !endedWait {
			target.sql.Cancel()
		}
		if endedWait || target.sql.Running() {
			s.cancelLaterWaits(target, target.answered, target.sql.EndedTransactions())
		}
	}
}

// cancelLaterWaits keeps a cancel pending until the SQL transaction ends or its request is answered, as
// SyncRepWaitForLSN sees one that arrived during the local flush. With DDL or sequences, one
// transaction takes several commits here, where PostgreSQL waits once. The next transaction waits again.
func (s *Server) cancelLaterWaits(target *session, answered, transactions uint64) {
	if s.conns[target.id] == target && target.answered == answered && target.sql.EndedTransactions() == transactions {
		target.sql.CancelCommitWait()
		s.m.After(5*time.Millisecond, func() { s.cancelLaterWaits(target, answered, transactions) })
	}
}

// Shutdown disconnects all clients and blocks until their transactions have ended,
// like PostgreSQL's fast shutdown.
func (s *Server) Shutdown() {
	s.stopping = true
	for _, id := range slices.Sorted(maps.Keys(s.conns)) {
		s.conns[id].terminate()
	}
	for len(s.conns) > 0 {
		s.ended.Wait()
	}
}

// serving reports whether statements may start.
func (s *Server) serving() bool { return !s.stopping && s.backend.Serving() }
