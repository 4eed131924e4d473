package pgwire

import (
	"errors"
	"slices"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/sql"
	"tornpage/internal/embedded"
)

const (
	// maxOpenBranches limits the branches that have sessions, because each has a buffer pool.
	maxOpenBranches = 16
	// dropPatience is how long DROP DATABASE waits for sessions that may be ending, as in PostgreSQL.
	dropPatience = 5 * time.Second
)

// database is the original database or a branch, with the writer or replica that serves it.
type database struct {
	name    string
	backend db.Backend
	engine  *sql.Engine
	users   int    // sessions and statements that keep a branch open
	stop    func() // nil for the original
}

func (s *Server) newDatabase(name string, backend db.Backend) *database {
	cfg := s.sqlConfig
	cfg.Database, cfg.Connect = name, sql.Local(backend)
	cfg.WAL, _ = embedded.As[db.WALReporter](backend)
	cfg.Oversize, _ = embedded.As[db.OversizeReporter](backend)
	cfg.Checkpointer, _ = embedded.As[db.Checkpointer](backend)
	return &database{name: name, backend: backend, engine: sql.NewEngine(s.m, cfg)}
}

// acquire returns a database for a session, which must release it.
func (s *Server) acquire(name string) (*database, error) {
	switch {
	case name == databaseName:
		return s.main, nil
	case s.branches == nil:
		return nil, errorf(codeNoDatabase, "database %q does not exist; the only database on this port is %q", name, databaseName)
	}

	s.branches.latch.Lock()
	defer s.branches.latch.Unlock()
	return s.branches.acquire(name)
}

func (s *Server) release(d *database) {
	if d != s.main {
		s.branches.latch.Lock()
		defer s.branches.latch.Unlock()
		s.branches.release(d)
	}
}

// branches serves each branch as a database. A branch has a writer only while it has sessions.
type branches struct {
	server *Server
	store  db.Branches
	latch  *host.Latch // a second writer on a branch would fence the first
	open   map[string]*database
}

var _ sql.Databases = (*branches)(nil)

// acquire returns a database, and starts its writer if necessary. The caller holds the latch.
func (b *branches) acquire(name string) (*database, error) {
	if name == databaseName {
		return b.server.main, nil
	}
	if d := b.open[name]; d != nil && d.backend.Serving() {
		d.users++
		return d, nil
	}

	delete(b.open, name) // it has failed, and its last session will stop it
	if _, _, err := b.find(name); err != nil {
		return nil, err
	}
	if len(b.open) >= maxOpenBranches {
		return nil, sqlError(codeTooManyClients, "%d branches have sessions, which is the limit; disconnect from one", maxOpenBranches)
	}

	backend, stop, err := b.store.Open(name)
	if err != nil {
		return nil, sqlError(codeCannotConnect, "branch %q does not open: %v", name, err)
	}
	d := b.server.newDatabase(name, backend)
	d.users, d.stop = 1, stop
	b.open[name] = d
	return d, nil
}

// release stops a branch's writer after its last user. The caller holds the latch.
func (b *branches) release(d *database) {
	if d == b.server.main {
		return
	}
	if d.users--; d.users > 0 {
		return
	}

	d.stop()
	if b.open[d.name] == d {
		delete(b.open, d.name)
	}
}

// List implements sql.Databases.
func (b *branches) List() ([]db.Branch, error) {
	all, err := b.store.List()
	if err != nil {
		return nil, sqlError(codeSystem, "cannot list the branches: %v", err)
	}
	return all, nil
}

// find returns a database that must exist, and all of them.
func (b *branches) find(name string) (found db.Branch, all []db.Branch, err error) {
	if all, err = b.List(); err != nil {
		return found, nil, err
	}
	for _, branch := range all {
		if branch.Name == name {
			return branch, all, nil
		}
	}
	return found, nil, sqlError(codeNoDatabase, "database %q does not exist", name)
}

// Create implements sql.Databases.
func (b *branches) Create(name, parentName string, at *db.Token) error {
	b.latch.Lock()
	defer b.latch.Unlock()

	parent, all, err := b.find(parentName)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(all, func(other db.Branch) bool { return other.Name == name }) {
		return sqlError(codeDuplicateDatabase, "database %q already exists", name)
	}

	// Only its writer knows where the parent's WAL ends.
	d, err := b.acquire(parentName)
	if err != nil {
		return err
	}
	defer b.release(d)
	log, _ := embedded.As[db.WALReporter](d.backend)
	end := log.WAL().Inserted

	switch {
	case at == nil:
		at = &end
	case *at > end:
		return sqlError(codeInvalidValue, "LSN %v is in the future: the WAL of %q ends at %v", *at, parentName, end)
	case *at < parent.Start && parent.Parent != "":
		return sqlError(codeInvalidValue, "LSN %v is before the start of %q at %v; use its parent %q as the template",
			*at, parentName, parent.Start, parent.Parent)
	case *at < parent.Oldest:
		return sqlError(codeWrongState, "LSN %v has been garbage-collected: %q retains its history from %v on",
			*at, parentName, parent.Oldest)
	}
	return storeError(b.store.Create(name, parentName, *at))
}

// Drop implements sql.Databases.
func (b *branches) Drop(name string) error {
	m := b.server.m
	for end := m.Now() + dropPatience; b.open[name] != nil && m.Now() < end; {
		m.Sleep(20 * time.Millisecond)
	}

	b.latch.Lock()
	defer b.latch.Unlock()
	_, all, err := b.find(name)
	child := slices.IndexFunc(all, func(other db.Branch) bool { return other.Parent == name })
	switch {
	case err != nil:
		return err
	case name == databaseName:
		return sqlError(codeWrongState, "database %q is not a branch, and cannot be dropped", name)
	case child >= 0:
		return sqlError(codeDependentObjects, "database %q is the parent of %q; drop that branch first", name, all[child].Name)
	case b.open[name] != nil:
		return sqlError(codeObjectInUse, "database %q is being accessed by other users", name)
	}
	return storeError(b.store.Drop(name))
}

func storeError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, host.ErrTimeout):
		return sqlError(codeSystem, "the request may still take effect, as pg_branches will show: %v", err)
	}
	return sqlError(codeWrongState, "%v", err)
}
