package simtest_test

import (
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"tornpage/internal/testtier"

	"tornpage/experiments/simtest"
)

func shop() simtest.Application {
	return simtest.Application{
		Schema: `CREATE TABLE charges (order_id bigint, idempotency_key bigint UNIQUE)`,
		Operation: func(s *simtest.Session) error {
			order := s.Rand.Int64()
			_, err := s.DB.Exec(`INSERT INTO charges (order_id) VALUES ($1)`, order)
			if err != nil {
				s.Sleep(50 * time.Millisecond)
				_, err = s.DB.Exec(`INSERT INTO charges (order_id) VALUES ($1)`, order)
			}
			return err
		},
		Invariant: noDuplicates, // a func(*sql.DB) error
	}
}

func fixedShop() simtest.Application {
	const charge = `INSERT INTO charges VALUES ($1, $1) ON CONFLICT DO NOTHING`
	app := shop()
	app.Operation = func(s *simtest.Session) error {
		order := s.Rand.Int64()
		_, err := s.DB.Exec(charge, order)
		if err != nil {
			s.Sleep(50 * time.Millisecond)
			_, err = s.DB.Exec(charge, order)
		}
		return err
	}
	return app
}

func noDuplicates(db *sql.DB) error {
	return expectZero(db, `SELECT count(*) - count(DISTINCT order_id) FROM charges`)
}

func expectZero(db *sql.DB, query string) error {
	var n int
	if err := db.QueryRow(query).Scan(&n); err != nil || n == 0 {
		return err
	}
	return fmt.Errorf("found %d, expected 0", n)
}

// inTransaction commits if f succeeds.
func inTransaction(db *sql.DB, f func(*sql.Tx) error) error {
	tx, err := db.Begin()
	if err != nil {
		return err
	}
	defer tx.Rollback()

	if err := f(tx); err != nil {
		return err
	}
	return tx.Commit()
}

// queue runs out of jobs, after which every operation returns sql.ErrNoRows.
func queue(lock string) simtest.Option {
	takeJob := func(tx *sql.Tx) error {
		var job int64
		if err := tx.QueryRow(`SELECT id FROM jobs ORDER BY id LIMIT 1 ` + lock).Scan(&job); err != nil {
			return err
		}
		if _, err := tx.Exec(`DELETE FROM jobs WHERE id = $1`, job); err != nil {
			return err
		}
		_, err := tx.Exec(`INSERT INTO done VALUES ($1)`, job)
		return err
	}

	return simtest.App(func() simtest.Application {
		return simtest.Application{
			Schema: `CREATE TABLE jobs (id bigint PRIMARY KEY);
				CREATE TABLE done (job bigint);
				INSERT INTO jobs SELECT id FROM generate_series(1, 30) AS id;`,
			Operation: func(s *simtest.Session) error { return inTransaction(s.DB, takeJob) },
			Invariant: func(db *sql.DB) error { return expectZero(db, `SELECT count(*) - count(DISTINCT job) FROM done`) },
		}
	})
}

func counter(lock string) simtest.Option {
	increment := func(tx *sql.Tx) error {
		var n int64
		if err := tx.QueryRow(`SELECT n FROM counter ` + lock).Scan(&n); err != nil {
			return err
		}
		if _, err := tx.Exec(`UPDATE counter SET n = $1`, n+1); err != nil {
			return err
		}
		_, err := tx.Exec(`INSERT INTO increments VALUES (1)`)
		return err
	}

	return simtest.App(func() simtest.Application {
		return simtest.Application{
			Schema:    `CREATE TABLE counter (n bigint); INSERT INTO counter VALUES (0); CREATE TABLE increments (n int)`,
			Operation: func(s *simtest.Session) error { return inTransaction(s.DB, increment) },
			Invariant: func(db *sql.DB) error {
				return expectZero(db, `SELECT (SELECT count(*) FROM increments) - n FROM counter`)
			},
		}
	})
}

// blog reads a new post on the replica. Only the fixed version asks the writer if it is not there.
func blog(asksWriter bool) simtest.Option {
	return simtest.App(func() simtest.Application {
		var stale error
		return simtest.Application{
			Schema: `CREATE TABLE posts (id bigint PRIMARY KEY)`,
			Operation: func(s *simtest.Session) error {
				const find = `SELECT id FROM posts WHERE id = $1`
				id := s.Rand.Int64()
				if _, err := s.DB.Exec(`INSERT INTO posts VALUES ($1)`, id); err != nil {
					return err
				}

				err := s.Replica.QueryRow(find, id).Scan(&id)
				if errors.Is(err, sql.ErrNoRows) && asksWriter {
					err = s.DB.QueryRow(find, id).Scan(&id)
				}
				if errors.Is(err, sql.ErrNoRows) {
					stale = fmt.Errorf("the author of post %d did not find it", id)
				}
				return err
			},
			Invariant: func(*sql.DB) error { return stale },
		}
	})
}

var doubleCharge, singleCharge = simtest.App(shop), simtest.App(fixedShop)

var fixSeeds = flag.Int("app.seeds", 20, "seeds that each fixed application must pass in the full tier")

type application struct {
	name       string
	bug, fixed simtest.Option
	report     string
	statements int // the report has fewer
}

var applications = append([]application{
	{"double-charge", doubleCharge, singleCharge, "acknowledgement was lost", 30},
	{"job-taken-twice", queue(""), queue("FOR UPDATE"), "-> DELETE 0", 30},
	{"lost-update", counter(""), counter("FOR UPDATE"), "UPDATE counter SET n = $1 with", 30},
	{"stale-read", blog(false), blog(true), "-> SELECT 0", 30},
}, testtier.Pick(nil, coordinatingApplications)...)

func TestAppBugs(t *testing.T) {
	for _, app := range applications {
		t.Run(app.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			if !testtier.Pick(false, true) { // shrinking takes seconds
				builtin(t, "shrink=0", "failover/sql", app.bug).requireFailure(t, "invariant broken")
				return
			}

			failure := builtin(t, "", "failover/sql", app.bug)
			failure.requireFailure(t, "invariant broken")
			assert.Contains(t, failure.log, app.report)
			assert.Less(t, strings.Count(failure.log, " -> "), app.statements, failure.log)

			file, _ := savedPlan(t)
			builtin(t, "plan="+file+" shrink=0", "failover/sql", app.bug).requireFailure(t, "invariant broken")
			builtin(t, "plan="+file+" nearby=0", "failover/sql", app.fixed).requirePass(t, "passes")
		})
	}
}

func TestAppFixes(t *testing.T) {
	for _, app := range applications {
		t.Run(app.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			builtin(t, testtier.Pick("seeds=2", fmt.Sprint("seeds=", *fixSeeds)), "failover/sql", app.fixed).requirePass(t, "seeds 1 to")
		})
	}
}
