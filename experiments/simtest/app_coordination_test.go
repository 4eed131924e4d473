package simtest_test

import (
	"context"
	"database/sql"
	"errors"
	"time"

	"tornpage/experiments/simtest"
)

var coordinatingApplications = []application{
	{"lease-under-skew", lease(false), lease(true), "wall clock", 30},
	{"leader-without-lock", leader(false), leader(true), "pg_advisory_lock", 60},
	{"write-skew", roster(sql.LevelRepeatableRead), roster(sql.LevelSerializable), "UPDATE doctors", 30},
}

const terms = `CREATE TABLE term (n bigint, until timestamptz); INSERT INTO term VALUES (0, '2000-01-01'); CREATE TABLE work (id bigserial, term bigint)`

// work records a piece of a leader's work. A fenced leader works only while its term is the latest.
func work(s *simtest.Session, term int64, fenced bool) error {
	query := `INSERT INTO work (term) VALUES ($1)`
	if fenced {
		query = `INSERT INTO work (term) SELECT n FROM term WHERE n = $1 FOR SHARE`
	}

	s.Sleep(time.Duration(s.Rand.IntN(50)) * time.Millisecond)
	_, err := s.DB.Exec(query, term)
	return err
}

func oneLeaderAtATime(db *sql.DB) error {
	return expectZero(db, `SELECT count(*) FROM work a JOIN work b ON a.id < b.id AND a.term > b.term`)
}

// lease trusts that its work takes less time than its lease lasts. Only a clock that jumps can prove it wrong.
func lease(fenced bool) simtest.Option {
	operation := func(s *simtest.Session) error {
		var term int64
		err := s.DB.QueryRow(`UPDATE term SET n = n + 1, until = now() + interval '50 seconds' WHERE until < now() RETURNING n`).Scan(&term)
		if errors.Is(err, sql.ErrNoRows) {
			s.Sleep(5 * time.Millisecond)
			return nil
		}
		for i := 0; i < 3 && err == nil; i++ {
			err = work(s, term, fenced)
		}
		if err != nil { // the last statement may still be on its way, so the lease has to expire
			return err
		}

		_, err = s.DB.Exec(`UPDATE term SET until = '2000-01-01' WHERE n = $1`, term)
		return err
	}
	return simtest.App(func() simtest.Application {
		return simtest.Application{Schema: terms, Operation: operation, Invariant: oneLeaderAtATime}
	})
}

// leader holds an advisory lock on one connection and works on others. The lock ends with its server, and nobody tells the leader.
func leader(fenced bool) simtest.Option {
	operation := func(s *simtest.Session) error {
		ctx := context.Background()
		holder, err := s.DB.Conn(ctx)
		if err != nil {
			return err
		}
		defer holder.Close()
		defer holder.ExecContext(ctx, `SELECT pg_advisory_unlock_all()`)

		var term int64
		const elect = `UPDATE term SET n = n + 1 WHERE (SELECT pg_advisory_lock(1)) IS NOT NULL RETURNING n`
		if err := holder.QueryRowContext(ctx, elect).Scan(&term); err != nil {
			return err
		}
		for range 2 {
			err = work(s, term, fenced) // it goes on after an error
		}
		return err
	}
	return simtest.App(func() simtest.Application {
		return simtest.Application{Schema: terms, Operation: operation, Invariant: oneLeaderAtATime}
	})
}

// roster lets a doctor go off call if another stays.
func roster(level sql.IsolationLevel) simtest.Option {
	return simtest.App(func() simtest.Application {
		var broken error
		operation := func(s *simtest.Session) error {
			tx, err := s.DB.BeginTx(context.Background(), &sql.TxOptions{Isolation: level})
			if err != nil {
				return err
			}
			defer tx.Rollback()

			var onCall int
			if err := tx.QueryRow(`SELECT count(*) FROM doctors WHERE on_call`).Scan(&onCall); err != nil {
				return err
			}
			if onCall == 0 {
				broken = errors.New("no doctor is on call")
			}
			if _, err := tx.Exec(`UPDATE doctors SET on_call = $1 WHERE id = $2`, onCall < 2, s.Rand.IntN(2)); err != nil {
				return err
			}
			return tx.Commit()
		}

		const schema = `CREATE TABLE doctors (id int PRIMARY KEY, on_call bool); INSERT INTO doctors VALUES (0, true), (1, true)`
		return simtest.Application{Schema: schema, Operation: operation, Invariant: func(*sql.DB) error { return broken }}
	})
}
