package sqlite

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"testing"

	"tornpage/engine/host"
	"tornpage/experiments/crashtest"
)

// recordedDirectory is a directory on a crashtest.FS.
type recordedDirectory struct{ *crashtest.FS }

func (d recordedDirectory) Open(name string, _ host.FileClass, create bool) (host.File, error) {
	flags := os.O_RDWR
	if create {
		flags |= os.O_CREATE
	}
	f, err := d.OpenFile(name, flags, 0o644)
	return recordedFile{f}, err
}

func (d recordedDirectory) List() ([]string, error) { return fs.Glob(d.DirFS(), "*") }
func (d recordedDirectory) SyncDir() error          { return d.Sync(".") }

type recordedFile struct{ *crashtest.File }

func (f recordedFile) Size() (int64, error) { return f.Seek(0, io.SeekEnd) }

// Each transaction rewrites all rows and adds one, so after n commits there are
// n rows, all of version n.
const (
	schema      = `CREATE TABLE t (version INTEGER, body TEXT); CREATE INDEX by_version ON t (version)`
	transaction = `BEGIN; INSERT INTO t VALUES (0, ''); UPDATE t SET version = %[1]d, body = printf('%%.400c', %[1]d); COMMIT`
	countRows   = `SELECT iif(total(version = n AND body = printf('%.400c', n)) = count(*), count(*), 'partial transaction')
		FROM t, (SELECT count(*) AS n FROM t)`
)

func commits(journalMode, synchronous string, durable bool) crashtest.Test {
	connected := func(fsys *crashtest.FS, use func(*database) error) error {
		db := &database{dir: recordedDirectory{fsys}}
		defer db.release()
		if err := db.open(journalMode, synchronous); err != nil {
			return err
		}
		return use(db)
	}
	return crashtest.Test{
		AtomicOnly: !durable,
		MaxImages:  300,
		Setup: func(fsys *crashtest.FS) error {
			return connected(fsys, func(db *database) error { return db.conn.Exec(schema) })
		},
		Workload: func(fsys *crashtest.FS) error {
			return connected(fsys, func(db *database) error {
				for version := 1; version <= 5; version++ {
					if err := db.conn.Exec(fmt.Sprintf(transaction, version)); err != nil {
						return err
					}
					fsys.Ack(fmt.Sprint("commit ", version))
				}
				return nil
			})
		},
		Check: func(fsys *crashtest.FS, acked []string) error {
			var rows string
			err := connected(fsys, func(db *database) (err error) {
				if err = db.checkIntegrity(); err == nil {
					rows, err = db.query(countRows)
				}
				return err
			})
			switch recovered, notNumber := strconv.Atoi(rows); {
			case err != nil:
				return fmt.Errorf("corrupt: %w", err)
			case notNumber != nil:
				return fmt.Errorf("corrupt: %s", rows)
			case durable && recovered < len(acked):
				return fmt.Errorf("lost: recovered %d of %d commits", recovered, len(acked))
			}
			return nil
		},
	}
}

// TestMatrix checks the worst outcome of a crash for each journal mode and sync level.
func TestMatrix(t *testing.T) {
	const safe, lost, corrupt = "safe", "lost", "corrupt"
	levels := []string{"OFF", "NORMAL", "FULL", "EXTRA"}
	for _, row := range []struct {
		journalMode string
		outcomes    []string
	}{
		{"DELETE", []string{corrupt, corrupt, lost, safe}},
		{"TRUNCATE", []string{corrupt, corrupt, safe, safe}},
		{"PERSIST", []string{corrupt, corrupt, safe, safe}},
		{"WAL", []string{corrupt, lost, safe, safe}},
		{"MEMORY", []string{corrupt, corrupt, corrupt, corrupt}},
		{"OFF", []string{corrupt, corrupt, corrupt, corrupt}},
	} {
		for i, outcome := range row.outcomes {
			t.Run(row.journalMode+"/"+levels[i], func(t *testing.T) {
				t.Parallel()
				if outcome != safe {
					crashtest.ExpectFailure(t, commits(row.journalMode, levels[i], true), "^"+outcome)
				}
				if outcome != corrupt {
					crashtest.Run(t, commits(row.journalMode, levels[i], outcome == safe))
				}
			})
		}
	}
}
