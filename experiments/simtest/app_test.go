package simtest_test

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"tornpage/experiments"
	"tornpage/experiments/simtest"
	"tornpage/internal/testtier"
)

const oneTable = `CREATE TABLE t (n bigint)`

func app(schema string, operation func(*simtest.Session) error) simtest.Option {
	return simtest.App(func() simtest.Application { return simtest.Application{Schema: schema, Operation: operation} })
}

func insert(s *simtest.Session) error {
	_, err := s.DB.Exec(`INSERT INTO t VALUES ($1)`, s.Rand.Int64())
	return err
}

func TestAppOnEveryDesign(t *testing.T) {
	for _, sc := range experiments.Scenarios() {
		if sc.Workload().Name == "sql" {
			t.Run(sc.Name, func(t *testing.T) {
				t.Chdir(t.TempDir())
				builtin(t, testtier.Pick("seeds=1 strategy=swarm", "seeds=4"), sc.Name, singleCharge).requirePass(t, "seeds 1 to")
				if testtier.Pick(false, true) {
					builtin(t, "", sc.Name, doubleCharge, simtest.Expect("invariant")).requirePass(t, "invariant")
				}
			})
		}
	}
}

func TestAppValuesAndErrors(t *testing.T) {
	const schema = `CREATE TABLE v (id bigserial PRIMARY KEY, i bigint CONSTRAINT positive CHECK (i > 0), s text, b bool,
		f float8, y bytea, at timestamptz, local timestamp, j jsonb, missing text)`
	at := time.Date(2020, 2, 29, 1, 2, 3, 456000, time.FixedZone("", 3600))
	ctx := context.Background()

	operation := func(s *simtest.Session) error {
		var id int64
		assert.NoError(t, s.DB.QueryRow(`INSERT INTO v VALUES (DEFAULT, $1, $2, $3, $4, $5, $6, $7, $8, $9) RETURNING id`,
			7, "", true, 0.1, []byte{0, 255}, at, at.UTC(), []byte(`{"a": 1}`), nil).Scan(&id))

		got := make([]any, 9)
		row := s.DB.QueryRow(`SELECT i, s, b, f, y, at, local, j, missing FROM v WHERE id = $1`, id)
		assert.NoError(t, row.Scan(&got[0], &got[1], &got[2], &got[3], &got[4], &got[5], &got[6], &got[7], &got[8]))
		assert.Equal(t, []any{int64(7), "", true, 0.1, []byte{0, 255}}, got[:5])
		assert.True(t, at.Equal(got[5].(time.Time)) && at.Equal(got[6].(time.Time)), got)
		assert.Equal(t, []any{[]byte(`{"a": 1}`), nil}, got[7:])

		update, err := s.DB.Prepare(`UPDATE v SET s = $1 WHERE id = ANY ($2)`)
		assert.NoError(t, err)
		result, err := update.Exec(sql.NullString{}, []int64{id, -1})
		if assert.NoError(t, errors.Join(err, update.Close())) {
			count, _ := result.RowsAffected()
			assert.EqualValues(t, 1, count)
		}
		assert.ErrorIs(t, s.Replica.QueryRow(`SELECT 1 FROM v WHERE id < 0`).Scan(&id), sql.ErrNoRows)
		_, err = s.DB.Exec(`CREATE TABLE v (n int)`)
		assert.ErrorContains(t, err, "SQLSTATE 42P07")

		_, err = s.DB.Exec(`INSERT INTO v (i) VALUES ($1)`, -1)
		if e, ok := errors.AsType[*pgconn.PgError](err); assert.True(t, ok, err) {
			assert.Equal(t, "23514 positive", e.SQLState()+" "+e.ConstraintName)
		}

		// A transaction keeps a connection of its own, and its commit closes its rows.
		reader, err := s.DB.Begin()
		assert.NoError(t, err)
		_, err = reader.Query(`SELECT id FROM v`)
		assert.NoError(t, errors.Join(err, insertInto(s.DB), reader.Commit()))

		tx, err := s.DB.BeginTx(ctx, &sql.TxOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true})
		assert.NoError(t, err)
		var level string
		assert.NoError(t, tx.QueryRow(`SHOW transaction_isolation`).Scan(&level))
		assert.Equal(t, "repeatable read", level)
		assert.ErrorContains(t, insertInto(tx), "SQLSTATE 25006")
		assert.ErrorIs(t, tx.Commit(), pgx.ErrTxCommitRollback)
		return nil
	}
	t.Chdir(t.TempDir())
	builtin(t, "seeds=1", "failover/sql", app(schema, operation), simtest.Faults(), simtest.Set("ops", "8")).requirePass(t, "seeds 1 to 1")
}

func insertInto(db interface {
	Exec(string, ...any) (sql.Result, error)
}) error {
	_, err := db.Exec(`INSERT INTO v (i) VALUES (1)`)
	return err
}

// database/sql must not repeat a statement whose outcome is unknown.
func TestAppLostAcknowledgement(t *testing.T) {
	for _, fault := range []string{"for 10ms kill db", "for 10ms power-off db-m", "for 200ms cut db -> c1"} {
		t.Chdir(t.TempDir())
		var lost atomic.Bool
		once := simtest.App(func() simtest.Application {
			operations := 0
			return simtest.Application{
				Schema: oneTable,
				Operation: func(s *simtest.Session) error {
					operations++
					err := insert(s)
					if operations == 2 && errors.Is(err, io.ErrUnexpectedEOF) && !pgconn.SafeToRetry(err) {
						lost.Store(true)
					}
					return err
				},
				Invariant: func(db *sql.DB) error { return expectZero(db, `SELECT count(*) - count(DISTINCT n) FROM t`) },
			}
		})

		steps := simtest.Faults("after 2 sql.committed " + fault)
		builtin(t, "seeds=2", "local/sql", once, steps, simtest.Set("clients", "1")).requirePass(t, "seeds 1 to 2")
		assert.True(t, lost.Load(), fault)

		retried := builtin(t, "seeds=1 shrink=0", "local/sql", doubleCharge, steps, simtest.Set("clients", "1"), simtest.Set("ops", "3"))
		retried.requireFailure(t, "COMMITTED, but the acknowledgement was lost")
	}
}

func TestAppClientIsKilledInATransaction(t *testing.T) {
	t.Chdir(t.TempDir())
	var steps []string
	for i := range 20 {
		steps = append(steps, fmt.Sprintf("at %dms for 1ms kill c1", 30+7*i))
	}
	builtin(t, "seeds=3", "local/sql", counter("FOR UPDATE"), simtest.Faults(steps...), simtest.Set("think", "0s")).requirePass(t, "kill")
}

func TestAppSeedsKeepTheGuarantees(t *testing.T) {
	t.Chdir(t.TempDir())
	noLosses := simtest.Check(func(r simtest.Result) error {
		if r.LostCommits > 0 {
			return fmt.Errorf("%d commits were lost", r.LostCommits)
		}
		return nil
	})
	builtin(t, testtier.Pick("seeds=2", "seeds=20"), "streaming/sql", app(oneTable, insert), noLosses).requirePass(t, "seeds 1 to")
}

func TestAppWithATransactionInOneCall(t *testing.T) {
	t.Chdir(t.TempDir())
	operation := func(s *simtest.Session) error {
		_, err := s.DB.Exec("BEGIN; INSERT INTO t VALUES (1); COMMIT")
		return err
	}
	builtin(t, "seeds=1", "local/sql", app(oneTable, operation)).requirePass(t, "seeds 1 to 1")
}

func TestSlowNetworkAloneBreaksNothing(t *testing.T) {
	testtier.FullOnly(t)
	t.Chdir(t.TempDir())
	for _, strategy := range []string{"swarm", "pct", "correlated"} {
		builtin(t, "seeds=3 strategy="+strategy, "mirrored/register", simtest.Set("net.cross", "40ms")).requirePass(t, "seeds 1 to 3")
	}
}

func TestAppMistakes(t *testing.T) {
	exec := func(query string) func(*simtest.Session) error {
		return func(s *simtest.Session) error {
			_, err := s.DB.Exec(query)
			return err
		}
	}

	sometimes := func(mistake func(*simtest.Session) error) func(*simtest.Session) error {
		return func(s *simtest.Session) error {
			if s.Rand.IntN(2) == 0 {
				return mistake(s)
			}
			return insert(s)
		}
	}

	// reads lets every operation succeed, whatever becomes of its statement.
	reads := func(mistake func(*simtest.Session) error) func(*simtest.Session) error {
		return func(s *simtest.Session) error {
			_ = mistake(s)
			return exec("SELECT * FROM t")(s)
		}
	}
	const noWrite = "inconclusive: no write took effect"

	for _, c := range []struct {
		want, schema string
		operation    func(*simtest.Session) error
	}{
		{"App needs an Operation", oneTable, nil},
		{"Schema:2: syntax error", oneTable + ";\nCREATE TABEL u (n int)", insert},
		{`SQL cannot run: relation "t" does not exist`, "", insert},
		{"SQLSTATE 0A000", oneTable, exec("SELECT 1 UNION SELECT 2")},
		{"last error was: ERROR: division by zero", oneTable, exec("SELECT 1 / 0")},
		{"inconclusive: no operation of the application", oneTable, func(*simtest.Session) error { return nil }},
		{"last error of a statement was: null value", "CREATE TABLE t (n bigint, m int NOT NULL)", reads(insert)},
		{noWrite, oneTable, reads(exec("UPDATE t SET n = 1"))},
		{noWrite, oneTable, reads(exec("INSERT INTO t VALUES (1 / 0)"))},
		{"22P02", oneTable, sometimes(reads(exec("INSERT INTO t VALUES ('one')")))},
		{"54000", "CREATE TABLE t (n bigint, s text)", sometimes(reads(exec("INSERT INTO t VALUES (1, repeat('a', 10000))")))},
		{noWrite, oneTable, reads(exec("BEGIN; INSERT INTO t VALUES (1); ROLLBACK"))},
		{noWrite, oneTable, reads(exec("BEGIN; SAVEPOINT s; INSERT INTO t VALUES (1); ROLLBACK TO s; COMMIT"))},
		{`in "DELETE FROM u"`, oneTable, sometimes(reads(exec("DELETE FROM u")))},
		{"unable to encode", oneTable, sometimes(reads(func(s *simtest.Session) error { return s.DB.QueryRow(`SELECT $1::int`, struct{}{}).Err() }))},
		{"panic broken", oneTable, func(s *simtest.Session) error {
			return inTransaction(s.DB, func(*sql.Tx) error { panic("out of stock") })
		}},
		{"two runs of seed 1 differ", oneTable, func(s *simtest.Session) error {
			_, err := s.DB.Exec(`INSERT INTO t VALUES ($1)`, time.Now().UnixNano())
			return err
		}},
		{"from another goroutine", oneTable, func(s *simtest.Session) (err error) {
			var running sync.WaitGroup
			running.Go(func() { err = insert(s) })
			running.Wait()
			return err
		}},
		{`column "m" does not exist`, oneTable, sometimes(func(s *simtest.Session) error { return fmt.Errorf("no such: %v", exec("SELECT m FROM t")(s)) })},
		{"08P01", oneTable, sometimes(func(s *simtest.Session) error { return s.DB.QueryRow(`SELECT $1::int, $2::int`, 1).Err() })},
		{"destination arguments", oneTable, sometimes(func(s *simtest.Session) error { return s.DB.QueryRow(`SELECT 1, 2`).Scan(new(int)) })},
		{"with its transaction open", oneTable, func(s *simtest.Session) error {
			_, err := s.DB.Begin()
			return err
		}},
		{"bad connection", oneTable, func(s *simtest.Session) error {
			return inTransaction(s.DB, func(tx *sql.Tx) error {
				rows, err := tx.Query(`SELECT 1`)
				if err != nil {
					return err
				}
				defer rows.Close()
				_, err = tx.Exec(`INSERT INTO t VALUES (1)`)
				return err
			})
		}},
		{"a context with a deadline", oneTable, func(s *simtest.Session) error {
			ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
			defer cancel()
			_, err := s.DB.ExecContext(ctx, `SELECT 1`)
			return err
		}},
		{"Use Session.Sleep instead of timers", oneTable, func(*simtest.Session) error {
			time.Sleep(time.Hour)
			return nil
		}},
	} {
		t.Run(strings.Fields(c.want)[0], func(t *testing.T) {
			t.Chdir(t.TempDir())
			builtin(t, "seeds=2 shrink=0", "local/sql", app(c.schema, c.operation)).requireFailure(t, c.want)
		})
	}

	t.Chdir(t.TempDir())
	blindInvariant := simtest.App(func() simtest.Application {
		return simtest.Application{Schema: oneTable, Operation: insert, Invariant: func(db *sql.DB) error {
			_ = expectZero(db, "SELECT count(m) FROM t")
			return nil
		}}
	})
	builtin(t, "seeds=1 shrink=0", "local/sql", blindInvariant).requireFailure(t, `column "m" does not exist`)

	t.Chdir(t.TempDir())
	sharesDB := simtest.App(func() simtest.Application {
		var first *simtest.Session
		return simtest.Application{Schema: oneTable, Operation: func(s *simtest.Session) error {
			first = cmp.Or(first, s)
			return insert(first)
		}}
	})
	builtin(t, "seeds=2 shrink=0", "local/sql", sharesDB).requireFailure(t, "between clients")

	require.Contains(t, builtin(t, "", "local/register", app(oneTable, insert)).log, "a scenario of the workload sql")
}
