package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"

	"tornpage/checkers"
)

// books is a book with three accounts and a journal of two rows.
func books() *exact {
	e := &exact{all: 3}
	e.open([]checkers.Balance{{Account: 1, Amount: 100}, {Account: 2, Amount: 100}})
	e.post(10, 1, []checkers.Posting{{Account: 1, Amount: -5}, {Account: 2, Amount: 5}})
	e.post(20, 1, []checkers.Posting{{Account: 3, Amount: 7}})
	return e
}

func TestExact(t *testing.T) {
	right := func() *checkers.Audit {
		return &checkers.Audit{LSN: 25, Balances: []checkers.Balance{{Account: journalLines, Amount: 2}, {Account: 3, Amount: 7}, {Account: 1, Amount: 95}, {Account: 2, Amount: 105}}}
	}
	e := books()
	require.Equal(t, checkers.Undecided, e.verdict().Result)
	e.compare(right())
	require.Equal(t, checkers.Holds, e.verdict().Result, "%v", e.verdict())

	for what, damage := range map[string]func(a *checkers.Audit){
		"100 on account 1, want 95":         func(a *checkers.Audit) { a.Balances[2].Amount = 100 },
		"1 rows of the journal, want 2":     func(a *checkers.Audit) { a.Balances[0].Amount = 1 },
		"shows 2 accounts, want 3":          func(a *checkers.Audit) { a.Balances = a.Balances[:3] },
		"account 2 twice":                   func(a *checkers.Audit) { a.Balances[2] = a.Balances[3] },
		"9 on account 4, want 0":            func(a *checkers.Audit) { a.Balances[1] = checkers.Balance{Account: 4, Amount: 9} },
		"snapshot at 0/19 shows 4 accounts": func(a *checkers.Audit) { a.Balances = append(a.Balances, checkers.Balance{Account: 9}) },
	} {
		e, a := books(), right()
		damage(a)
		e.compare(a)
		require.Equal(t, checkers.Broken, e.verdict().Result, what)
		require.Contains(t, e.verdict().What, what)
	}
}

// TestExactKnowsTheSnapshot: what was acknowledged while an audit reads counts
// if its commit lies at or below the snapshot, and only then.
func TestExactKnowsTheSnapshot(t *testing.T) {
	e := books()
	e.watch()
	e.post(30, 1, []checkers.Posting{{Account: 1, Amount: 1}})
	e.post(40, -2, []checkers.Posting{{Account: 1, Amount: 10}})
	at30 := &checkers.Audit{LSN: 30, Balances: []checkers.Balance{{Account: journalLines, Amount: 3}, {Account: 1, Amount: 96}, {Account: 2, Amount: 105}, {Account: 3, Amount: 7}}}
	e.compare(at30)
	require.Equal(t, checkers.Holds, e.verdict().Result, "%v", e.verdict())
	at30.LSN = 29
	e.compare(at30)
	require.Equal(t, checkers.Broken, e.verdict().Result)
	e.unwatch()
	require.Empty(t, e.late)
	require.EqualValues(t, 1, e.lines())
}
