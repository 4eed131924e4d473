// Package tpcb is pgbench's default transaction as a ledger workload.
//
// This package is not supported API and may change in any release.
package tpcb

import (
	"fmt"
	"iter"

	"tornpage/checkers"
	"tornpage/engine/db"
	"tornpage/engine/host"
	"tornpage/engine/row"
	"tornpage/experiments/scenario"
	"tornpage/experiments/workload/ledger"
	"tornpage/experiments/workload/session"
)

// The tables of pgbench's TPC-B-like load, with a number for each row of
// history, so that it is a journal.
const (
	tpcbBranches = "pgbench_branches"
	tpcbTellers  = "pgbench_tellers"
	tpcbAccounts = "pgbench_accounts"
	tpcbHistory  = "pgbench_history"

	tellersPerBranch  = 10
	accountsPerBranch = 100_000
	// In the ledger accounts have their own numbers, tellers and branches come
	// behind them.
	ledgerTeller = 1 << 40
	ledgerBranch = 2 << 40
)

// tpcb is pgbench's default transaction: an account, its teller and its branch
// get the same amount, and history a row.
type tpcb struct {
	s           *scenario.Settings
	fullSize    bool
	heapHistory bool  // history has no index, as in pgbench
	branchCount int64 // 0: derived from the number of accounts
}

// Workload returns the workload.
func Workload() scenario.Workload {
	w := ledger.Workload("tpcb", "pgbench's TPC-B-like transaction, with snapshot audits",
		func(env *scenario.Env) (ledger.Schema, error) {
			measured := env.Mode == scenario.Measured
			return &tpcb{s: env.Settings, fullSize: measured || env.Mode == scenario.Long, branchCount: readBranches(env.Values),
				heapHistory: measured && !env.Offers.Has(scenario.OwnEngine)}, nil
		})
	w.Settings = append(w.Settings, scenario.Declare(readBranches)...)
	w.DivideData = divideData
	return w
}

func readBranches(v *scenario.Values) int64 {
	return v.Param("tpcb.branches", "number of branches; 0: one per 100,000 accounts, as in pgbench").Int(0, 0, 10_000)
}

// branches: a branch has 100,000 accounts, as in pgbench, or few where tables
// are small.
func (l *tpcb) branches() int64 {
	if l.branchCount > 0 {
		return l.branchCount
	}
	if l.fullSize {
		return max(1, l.s.Keys/accountsPerBranch)
	}
	return max(1, l.s.Keys/100)
}
func (l *tpcb) tellers() int64 { return l.branches() * tellersPerBranch }

func (l *tpcb) Tables() []*row.Table {
	int4 := func(name string) row.Column { return row.Column{Name: name, Type: row.Int4} }
	key := func(name string) row.Column { return row.Column{Name: name, Type: row.Int4, NotNull: true} }
	filler := func(n int) row.Column { return row.Column{Name: "filler", Type: row.Char, Len: n} }
	historyKey := []row.Index{session.PrimaryKey("pgbench_history_pkey", 0)}
	if l.heapHistory {
		historyKey = nil
	}
	return []*row.Table{
		{Name: tpcbHistory, Fill: l.s.Fill, Columns: []row.Column{session.Int8Column("id"), int4("tid"), int4("bid"), int4("aid"), int4("delta"),
			{Name: "mtime", Type: row.Timestamp}, filler(22)}, Indexes: historyKey},
		{Name: tpcbBranches, Fill: l.s.Fill, Columns: []row.Column{key("bid"), int4("bbalance"), filler(88)},
			Indexes: []row.Index{session.PrimaryKey("pgbench_branches_pkey", 0)}},
		{Name: tpcbTellers, Fill: l.s.Fill, Columns: []row.Column{key("tid"), int4("bid"), int4("tbalance"), filler(84)},
			Indexes: []row.Index{session.PrimaryKey("pgbench_tellers_pkey", 0)}},
		{Name: tpcbAccounts, Fill: l.s.Fill, Columns: []row.Column{key("aid"), int4("bid"), int4("abalance"), filler(84)},
			Indexes: []row.Index{session.PrimaryKey("pgbench_accounts_pkey", 0)}},
	}
}

func (l *tpcb) Index() *row.Index {
	return &row.Index{Name: "pgbench_history_aid", Columns: []row.IndexColumn{{Column: 3}}}
}

// Opening: all begin at 0.
func (l *tpcb) Opening() []checkers.Balance { return nil }

// Rows has the last account last.
func (l *tpcb) Rows() iter.Seq2[string, []row.Value] {
	zero, blank := row.NewInt4(0), row.NewChar("")
	num := func(n int64) row.Value { return row.NewInt4(int32(n)) }
	return func(yield func(string, []row.Value) bool) {
		for b := range l.branches() {
			if !yield(tpcbBranches, []row.Value{num(b + 1), zero, blank}) {
				return
			}
		}
		for t := range l.tellers() {
			if !yield(tpcbTellers, []row.Value{num(t + 1), num(t/tellersPerBranch + 1), zero, blank}) {
				return
			}
		}
		account, branches := []row.Value{zero, zero, zero, blank}, l.branches()
		for a := range l.s.Keys {
			if account[0].N, account[1].N = a+1, a%branches+1; !yield(tpcbAccounts, account) {
				return
			}
		}
	}
}

func (l *tpcb) Filled(conn *db.Conn) bool {
	last, err := conn.Get(tpcbAccounts, "", row.NewInt4(int32(l.s.Keys)))
	return err == nil && last != nil
}

func (l *tpcb) Transfer(r *host.Rand) []checkers.Posting {
	teller, delta := int64(r.N(uint64(l.tellers()))), int64(r.N(10_001))-5_000
	return []checkers.Posting{
		{Account: int64(r.N(uint64(l.s.Keys))) + 1, Amount: delta},
		{Account: ledgerTeller + teller + 1, Amount: delta},
		{Account: ledgerBranch + teller/tellersPerBranch + 1, Amount: delta},
	}
}

func (l *tpcb) Statements(_ *host.Rand, b *db.Batch, id int64, p []checkers.Posting) {
	aid := row.NewInt4(int32(p[0].Account))
	tid, bid := row.NewInt4(int32(p[1].Account-ledgerTeller)), row.NewInt4(int32(p[2].Account-ledgerBranch))
	delta := row.NewInt4(int32(p[0].Amount))
	session.AddTo(b, tpcbAccounts, aid, 2, delta)
	st := b.Add(db.Get)
	st.Table, st.Key = tpcbAccounts, append(st.Key, aid)
	session.AddTo(b, tpcbTellers, tid, 2, delta)
	session.AddTo(b, tpcbBranches, bid, 1, delta)
	st = b.Add(db.Insert)
	st.Table = tpcbHistory
	st.Row = append(st.Row, row.NewInt8(id), tid, bid, aid, delta, row.NewTimestamp(id), row.Null())
}

func (l *tpcb) OpeningBalance() int64 { return 0 }

func (l *tpcb) Balances(r *host.Rand, conn *db.Conn, a *checkers.Audit) error {
	return l.ScanBalances(r, conn, a, func(b checkers.Balance) { a.Balances = append(a.Balances, b) })
}

func (l *tpcb) ScanBalances(r *host.Rand, conn *db.Conn, a *checkers.Audit, visit func(checkers.Balance)) error {
	for _, t := range []struct {
		name   string
		column int
		base   int64
	}{{tpcbAccounts, 2, 0}, {tpcbTellers, 2, ledgerTeller}, {tpcbBranches, 1, ledgerBranch}} {
		st := db.Stmt{Kind: db.Scan, Table: t.name, Desc: r.Chance(1, 2)}
		if err := session.ScanAll(conn, st, &a.LSN, func(v []row.Value) {
			visit(checkers.Balance{Account: t.base + v[0].N, Amount: v[t.column].N})
		}); err != nil {
			return err
		}
	}
	return nil
}

// divideData fixes the number of branches first. By default they would shrink with the accounts, and contention would grow.
// Those that remain have ten tellers each, whose pages must stay a small part of the data.
func divideData(s scenario.Sizes, factor float64) float64 {
	const branchesPerClient, fewestAccountsPerBranch = 10, 75
	if s.Value("tpcb.branches") == "0" {
		s.Set("tpcb.branches", fmt.Sprint(max(int64(s.Number("keys"))/accountsPerBranch, 1)))
	}

	s.Divide("tpcb.branches", factor, branchesPerClient*s.Number("clients"))
	return s.Divide("keys", factor, max(scenario.FewestKeys(s), fewestAccountsPerBranch*s.Number("tpcb.branches")))
}
