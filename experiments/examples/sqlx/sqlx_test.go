// Package sqlx tests a bank transfer that is written with sqlx, under failovers and lost acknowledgements.
package sqlx

import (
	"database/sql"
	"fmt"
	"testing"

	"github.com/jmoiron/sqlx"

	"tornpage/experiments/simtest"
)

const schema = `
CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL);
INSERT INTO accounts VALUES (0, 100), (1, 100), (2, 100);`

type account struct {
	ID      int   `db:"id"`
	Balance int64 `db:"balance"`
}

// transfer moves money to the next account. It loses updates unless lock is FOR UPDATE.
func transfer(db *sqlx.DB, from int, amount int64, lock string) error {
	tx, err := db.Beginx()
	if err != nil {
		return err
	}
	defer tx.Rollback()

	var accounts []account
	if err := tx.Select(&accounts, `SELECT * FROM accounts WHERE id IN ($1, $2) ORDER BY id `+lock, from, (from+1)%3); err != nil {
		return err
	}

	for _, a := range accounts {
		if a.ID == from {
			a.Balance -= amount
		} else {
			a.Balance += amount
		}
		if _, err := tx.NamedExec(`UPDATE accounts SET balance = :balance WHERE id = :id`, a); err != nil {
			return err
		}
	}
	return tx.Commit()
}

func checkTotal(db *sql.DB) error {
	var total int64
	if err := sqlx.NewDb(db, "pgx").Get(&total, `SELECT sum(balance) FROM accounts`); err != nil || total == 300 {
		return err
	}
	return fmt.Errorf("the accounts hold %d, and not 300", total)
}

func bank(lock string) simtest.Option {
	return simtest.App(func() simtest.Application {
		return simtest.Application{
			Schema: schema,
			Operation: func(s *simtest.Session) error {
				return transfer(sqlx.NewDb(s.DB, "pgx"), s.Rand.IntN(3), s.Rand.Int64N(10), lock)
			},
			Invariant: checkTotal,
		}
	})
}

func TestTransfer(t *testing.T) { simtest.Builtin(t, "failover/sql", bank("FOR UPDATE")) }

func TestTransferWithoutLocks(t *testing.T) {
	simtest.Builtin(t, "failover/sql", bank(""), simtest.Expect("invariant"))
}
