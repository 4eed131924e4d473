// Package session runs one client's statements: transactions, settings, prepared
// statements, and keeping plans current while other sessions change the catalog.
package session

import (
	"cmp"
	"slices"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/sql/internal/catalog"
	"tornpage/engine/sql/internal/memory"
	"tornpage/engine/sql/internal/pgerr"
	"tornpage/engine/sql/internal/store"
)

// Config says how an Engine reaches the database.
type Config struct {
	// Connect opens a backend session. A Session uses a second one for DDL and sequences.
	Connect func() (store.Backend, error)
	// SingleNode promises that no other Engine runs DDL or advances a sequence once this one has a session.
	// It saves a read of the catalog version in most statements.
	SingleNode bool
	// FillRandom generates the random bits of UUIDs. The default is the machine's seeded stream.
	FillRandom func([]byte)
	// AsyncCommit makes off the default of synchronous_commit.
	AsyncCommit bool
	// CommitLevel is the value of synchronous_commit that says what the storage makes commits wait for. "": on.
	// It is the default, and sessions can choose only between it and off.
	CommitLevel string
	// MemoryLimit bounds the statements, prepared statements and portals of all sessions, in bytes. 0: 1 GiB.
	MemoryLimit int

	// Database is the name of the database. The default is "postgres".
	Database string
	// WAL, if set, answers the LSN functions and pg_stat_wal. If it is a replica's, all transactions are read-only.
	WAL db.WALReporter
	// Checkpointer, if set, runs CHECKPOINT.
	Checkpointer db.Checkpointer
	// Databases, if set, runs CREATE DATABASE and DROP DATABASE.
	Databases Databases

	// WALDiffers, if set, is called for each statement for which PostgreSQL would write another
	// volume of WAL. The reason is a clause that can follow "because". It must not block.
	WALDiffers func(reason string)
	// Oversize, if set, finds the tables that need TOAST, for WALDiffers.
	Oversize db.OversizeReporter
	// OnCommit, if set, gets the application_name between a write's commit and its response. It must not block.
	OnCommit func(application string)
	// OnWriteEnd, if set, is called at the end of each transaction with an INSERT, UPDATE, DELETE or COPY FROM.
	// isEffective says that it has committed a change of some row. It must not block.
	OnWriteEnd func(isEffective bool)
}

// Engine holds what the sessions of one process share. A process has only one: it
// takes temporary tables of its process that it does not know for leftovers of a crash.
type Engine struct {
	m        host.Machine
	cfg      Config
	replica  bool
	sessions uint64
	memory   memory.Budget

	catalog     *catalog.Catalog // the last one loaded
	activeDDL   int              // transactions that hold or want the catalog lock
	epoch       uint64           // advances when one of them begins or ends
	loadedEpoch uint64           // in which the load of catalog began

	sequences   map[string]*sequence
	unsaved     []*sequence     // those whose stored counter lags behind
	tempSchemas map[string]bool // of open sessions
	builders    int             // sessions that may have a pending index
	recovering  bool
	garbage     []string // resources waiting for collect
}

// NewEngine returns the Engine of a process.
func NewEngine(m host.Machine, cfg Config) *Engine {
	replica := cfg.WAL != nil && cfg.WAL.WAL().Replica
	cfg.SingleNode = cfg.SingleNode && !replica // the writer runs DDL
	cfg.Database = cmp.Or(cfg.Database, catalog.Database)
	return &Engine{m: m, cfg: cfg, replica: replica, epoch: 1, sequences: map[string]*sequence{}, tempSchemas: map[string]bool{},
		memory: memory.Budget{Limit: cmp.Or(cfg.MemoryLimit, memory.DefaultLimit)}}
}

func (e *Engine) connect() (*store.Conn, error) {
	backend, err := e.cfg.Connect()
	if err != nil {
		return nil, pgerr.New(pgerr.ConnectionFailure, "cannot reach the database: %v", err).WithSeverity("FATAL")
	}
	return store.NewConn(backend), nil
}

// bootstrap creates the catalog of a new database. A replica waits a little for the writer to do that.
func (e *Engine) bootstrap(conn *store.Conn) error {
	if !e.replica {
		return catalog.Bootstrap(conn)
	}

	const patience = 3 * time.Second
	for end := e.m.Now() + patience; e.m.Now() < end; e.m.Sleep(20 * time.Millisecond) {
		if _, err := catalog.ReadStamp(conn, db.DefaultSnapshot); !pgerr.Is(err, pgerr.UndefinedTable) {
			return err
		}
	}
	return pgerr.New(pgerr.CannotConnectNow, "the database system is starting up: this replica has not received the catalog yet")
}

// catalogIsCurrent reports whether e.catalog is known to be the latest, with no DDL under way.
func (e *Engine) catalogIsCurrent() bool {
	return e.cfg.SingleNode && e.activeDDL == 0 && e.loadedEpoch == e.epoch
}

func (e *Engine) latestCatalog(conn *store.Conn) (*catalog.Catalog, error) {
	if e.catalogIsCurrent() {
		return e.catalog, conn.Drain()
	}
	epoch := e.epoch
	c, err := catalog.Load(e.m, conn, e.catalog)
	if err == nil {
		e.catalog, e.loadedEpoch = c, epoch
	}
	return c, err
}

// discard destroys resources in the background, since that waits for their last users.
func (e *Engine) discard(resources []string) {
	if len(e.garbage) == 0 && len(resources) > 0 {
		e.m.Go("sql garbage", e.collect)
	}
	for _, name := range resources {
		if !slices.Contains(e.garbage, name) {
			e.garbage = append(e.garbage, name)
		}
	}
}

func (e *Engine) collect() {
	conn, err := e.connect()
	for ; err == nil && len(e.garbage) > 0; e.garbage = e.garbage[1:] {
		delete(e.sequences, e.garbage[0])
		err = catalog.Destroy(conn, e.garbage[0])
	}
	if e.garbage = nil; err != nil {
		e.m.Logf("sql: unused tables remain until the next DDL: %v", err)
	}
	if conn != nil {
		conn.Close()
	}
}
