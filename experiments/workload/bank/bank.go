// Package bank is a ledger workload of transfers between two accounts.
package bank

import (
	"errors"
	"iter"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/ledger"
	"tornpage/experiments/workload/session"
)

// The tables of the bank.
const (
	bankAccounts = "accounts"
	bankJournal  = "journal"
	bankByBranch = "accounts_branch"
	bankByOwner  = "journal_account"
	bankOpening  = 1000 // of each account
	bankBranches = 4
)

// bank moves amounts between two of its accounts, so that their sum stays.
type bank struct {
	s *scenario.Settings
	// uniqueIndex makes the index that is built under load unique, on designs that
	// cannot run the workload "mixed", which otherwise tests unique indexes.
	uniqueIndex bool
}

// Workload returns the workload.
func Workload() scenario.Workload {
	w := ledger.Workload("bank", "transfers between accounts, with snapshot audits, savepoints, deadlocks and a concurrent index build",
		func(env *scenario.Env) (ledger.Schema, error) {
			if env.Settings.Keys < 2 {
				return nil, errors.New("scenario: keys: a transfer needs two accounts; set keys to 2 or more")
			}
			return &bank{env.Settings, !env.Offers.Has(scenario.RepeatableRead)}, nil
		})
	w.Settings = append(w.Settings, scenario.Common("value.bytes")...)
	w.SearchWeight = 10
	return w
}

func (l *bank) Tables() []*row.Table {
	return []*row.Table{{
		Name: bankJournal, Fill: l.s.Fill,
		Columns: []row.Column{session.Int8Column("id"), session.Int8Column("account"), session.Int8Column("amount"), {Name: "note", Type: row.Text}},
		Indexes: []row.Index{session.PrimaryKey("journal_pkey", 0)},
	}, {
		Name: bankAccounts, Fill: l.s.Fill,
		Columns: []row.Column{session.Int8Column("id"), {Name: "branch", Type: row.Int4}, session.Int8Column("balance"), {Name: "pad", Type: row.Text}},
		Indexes: []row.Index{session.PrimaryKey("accounts_pkey", 0), {Name: bankByBranch, Columns: []row.IndexColumn{{Column: 1}}}},
	}}
}

func (l *bank) Index() *row.Index {
	return &row.Index{Name: bankByOwner, Unique: l.uniqueIndex, Columns: []row.IndexColumn{{Column: 1}, {Column: 0, Desc: true}}}
}

func (l *bank) Opening() (b []checkers.Balance) {
	for a := range l.s.Keys {
		b = append(b, checkers.Balance{Account: a, Amount: bankOpening})
	}
	return b
}

func (l *bank) Rows() iter.Seq2[string, []row.Value] {
	return func(yield func(string, []row.Value) bool) {
		for a := range l.s.Keys {
			if !yield(bankAccounts, []row.Value{row.NewInt8(a), row.NewInt4(int32(a % bankBranches)), row.NewInt8(bankOpening), row.NewText(session.Padding(a, l.s.Value))}) {
				return
			}
		}
	}
}

func (l *bank) Filled(conn *db.Conn) bool {
	last, err := conn.Get(bankAccounts, "", row.NewInt8(l.s.Keys-1))
	return err == nil && last != nil
}

func (l *bank) Transfer(r *host.Rand) []checkers.Posting {
	n := uint64(l.s.Keys)
	from, amount := r.N(n), 1+int64(r.N(100))
	to := (from + 1 + r.N(n-1)) % n
	return []checkers.Posting{{Account: int64(from), Amount: -amount}, {Account: int64(to), Amount: amount}}
}

// Statements post in either order, so that two transfers can wait for each
// other.
func (l *bank) Statements(r *host.Rand, b *db.Batch, id int64, p []checkers.Posting) {
	post := func(account, amount int64) {
		session.AddTo(b, bankAccounts, row.NewInt8(account), 2, row.NewInt8(amount))
	}
	if r.Chance(1, 8) { // what is undone leaves no trace
		b.Add(db.Savepoint).Name = "oops"
		post(p[1].Account, 1_000_000)
		b.Add(db.RollbackTo).Name = "oops"
	}
	first := r.N(2)
	post(p[first].Account, p[first].Amount)
	post(p[1-first].Account, p[1-first].Amount)
	if r.Chance(1, 8) { // moves the account's entry in the second index
		st := b.Add(db.Update)
		st.Table, st.Key = bankAccounts, append(st.Key, row.NewInt8(p[0].Account))
		st.Sets = append(st.Sets, db.Set{Column: 1, Value: row.NewInt4(int32(r.N(bankBranches)))},
			db.Set{Column: 3, Value: row.NewText(session.Padding(id, l.s.Value))})
	}
	if r.Chance(1, 16) { // closes an account and opens it again: the row is another
		l.replace(r, b, p[1].Account)
	}
	st := b.Add(db.Insert)
	st.Table = bankJournal
	st.Row = append(st.Row, row.NewInt8(id), row.NewInt8(p[0].Account), row.NewInt8(p[1].Amount), row.NewText(session.Padding(id, l.s.Value)))
}

// replace deletes a row that the transaction has locked, and inserts nothing in
// its place but what a rollback to a savepoint brings back.
func (l *bank) replace(_ *host.Rand, b *db.Batch, account int64) {
	b.Add(db.Savepoint).Name = "closed"
	st := b.Add(db.Delete)
	st.Table, st.Key = bankAccounts, append(st.Key, row.NewInt8(account))
	st = b.Add(db.Insert)
	st.Table = bankAccounts
	st.Row = append(st.Row, row.NewInt8(account), row.NewInt4(0), row.NewInt8(0), row.NewText("reopened"))
	b.Add(db.RollbackTo).Name = "closed"
	b.Add(db.Release).Name = "closed"
}

func (l *bank) OpeningBalance() int64 { return bankOpening }

func (l *bank) Balances(r *host.Rand, conn *db.Conn, a *checkers.Audit) error {
	return l.ScanBalances(r, conn, a, func(b checkers.Balance) { a.Balances = append(a.Balances, b) })
}

func (l *bank) ScanBalances(r *host.Rand, conn *db.Conn, a *checkers.Audit, visit func(checkers.Balance)) error {
	st := db.Stmt{Kind: db.Scan, Table: bankAccounts, Desc: r.Chance(1, 2)}
	if r.Chance(1, 2) {
		st.Index = bankByBranch
	}
	return session.ScanAll(conn, st, &a.LSN, func(v []row.Value) {
		visit(checkers.Balance{Account: v[0].N, Amount: v[2].N})
	})
}
