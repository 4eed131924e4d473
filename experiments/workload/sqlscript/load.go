package sqlscript

import (
	"errors"
	"regexp"
	"time"

	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/pgwire"
	"tornpage/engine/sql"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/internal/script"
	"tornpage/internal/sysmem"
)

const (
	rowOverhead = 64 // bytes of a row's header and index entry
	// memoryPerByte allows for every copy of the data and its WAL on simulated disks.
	memoryPerByte = 24
	// maxCheckedLoad is small because a checked run keeps every version of every page.
	maxCheckedLoad = 512 << 10
	// maxCheckedTables lets a checked run finish loading in time. Each key or index that is
	// added to an existing table counts too, because it copies the table.
	maxCheckedTables = 256
	loadTooLarge     = "sql.init loads more than"
)

// dayEarlier dates the load before the run. A study loads in a simulation of its own, and
// both clocks start at the same date; the run's uuidv7 keys would fall among the loaded ones.
type dayEarlier struct{ host.Machine }

func (m dayEarlier) Wall() time.Time { return m.Machine.Wall().Add(-24 * time.Hour) }

// tooLargeError marks the error of a statement at which sql.init exceeded the loader's limit.
type tooLargeError struct{ error }

func (e tooLargeError) Unwrap() error { return e.error }

func isTooLarge(err error) bool {
	_, ok := errors.AsType[tooLargeError](err)
	return ok
}

// loader is a session that refuses to insert more than a limit.
type loader struct {
	directSession
	exceeded bool
}

// exec restores the type of the loader's own error, of which the SQL layer keeps only the text.
func (l *loader) exec(st script.Statement) (*pgwire.Result, error) {
	result, err := l.directSession.exec(st)
	if err != nil && l.exceeded {
		err = tooLargeError{err}
	}
	return result, err
}

// openLoader returns a loader with a limit of about limit bytes.
func openLoader(m host.Machine, sessions db.Backend, limit int64, kind string) (l *loader, err error) {
	var loaded, tables int64
	l = &loader{}
	l.directSession, err = openDirect(dayEarlier{m}, sql.Local(sessions), func(st *db.Stmt) error {
		if st.Kind == db.CreateTable && limit == maxCheckedLoad {
			if tables++; tables > maxCheckedTables {
				l.exceeded = true
				return db.Errorf(db.CodeLimit, "dump fewer tables", "%s the %d tables and indexes that fit %s", loadTooLarge, maxCheckedTables, kind)
			}
		}
		if st.Kind != db.Insert {
			return nil
		}
		if loaded += rowOverhead; st.Table == sql.CatalogTable { // each statement of a dump rewrites a whole definition
			return nil
		}
		for _, v := range st.Row {
			loaded += 8 + int64(len(v.B))
		}
		if loaded > limit {
			l.exceeded = true
			return db.Errorf(db.CodeLimit, "load fewer rows", "%s the %d KiB that fit %s", loadTooLarge, limit>>10, kind)
		}
		return nil
	})
	return l, err
}

// bulkLoad runs sql.init before a measured run.
func (w *workload) bulkLoad(m host.Machine, sessions db.Backend) error {
	err := w.loadUpTo(m, sessions, sysmem.Available()/memoryPerByte)
	if _, inFile := errors.AsType[*script.LineError](err); inFile && !causedByFault(err) {
		return scenario.InputError{Err: err} // in data beyond what the preflight loads
	}
	return err
}

func (w *workload) loadUpTo(m host.Machine, sessions db.Backend, limit int64) error {
	s, err := openLoader(m, sessions, limit, "this machine's memory")
	if err != nil {
		return err
	}
	defer s.Close()
	if err = w.newInterpreter(m, 0, s.exec).Run(w.init); err == nil && s.Status() != 'I' {
		err = errors.New(w.initFile.Path() + " ends inside a transaction block; add COMMIT")
	}
	return err
}

var outsideTransaction = regexp.MustCompile(`(?is)^(/\*.*?\*/\s*)*(begin|start|commit|end|vacuum)\b`)

// loadDurably prepares a checked run, at each boot of a writer.
func (w *workload) loadDurably(m host.Machine, sessions db.Backend) error {
	s, err := openLoader(m, sessions, maxCheckedLoad, "a checked run; a study can load more")
	if err != nil {
		return err
	}
	defer s.Close()
	if err := w.loadOnce(m, s); err != nil || !w.env.Offers.Has(scenario.EpochCommits) {
		return err
	}
	return s.query("VACUUM") // waits until the load's epoch is durable
}

// loadOnce runs sql.init unless an earlier boot has. A crash can interrupt it, so it
// is one transaction, without the file's own BEGIN, COMMIT and VACUUM.
func (w *workload) loadOnce(m host.Machine, s *loader) error {
	if err := s.query("SELECT * FROM tornpage_loaded"); !hasState(err, undefinedTable) {
		return err
	}
	if err := s.query("BEGIN; CREATE VIEW tornpage_loaded AS SELECT 1"); hasState(err, duplicateTable) {
		return s.query("ROLLBACK") // another writer has loaded meanwhile
	} else if err != nil {
		return err
	}
	err := w.newInterpreter(m, 0, func(st script.Statement) (*pgwire.Result, error) {
		if outsideTransaction.MatchString(st.Text) {
			return &pgwire.Result{}, nil
		}
		result, err := s.exec(st)
		if err == nil && s.Status() == 'I' {
			err = errors.New("a checked run loads in one transaction, which this statement ends")
		}
		return result, err
	}).Run(w.init)
	if err != nil {
		return err
	}
	return s.query("COMMIT")
}
