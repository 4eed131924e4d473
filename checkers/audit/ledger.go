package audit

import (
	"math/rand/v2"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/page"
)

// bank moves amounts between accounts, for clients that overlap, and has its
// books read now and then.
type bank struct {
	l       *checkers.Ledger
	now     []int64
	journal []int64 // numbers of the transfers that took effect
	event   int64
	lsn     page.LSN
	lost    checkers.Rollbacks
}

// books makes a good ledger.
func books(r *rand.Rand) *bank {
	b := &bank{l: &checkers.Ledger{}, now: make([]int64, 2+r.IntN(5)), lsn: 8}
	for a := range b.now {
		b.now[a] = int64(100 * a)
		b.l.Opening = append(b.l.Opening, checkers.Balance{Account: int64(a), Amount: b.now[a]})
	}
	var open []int
	for len(b.l.Transfers) < 20+r.IntN(60) {
		b.event++
		switch n := len(open); {
		case r.IntN(8) == 0:
			b.audit(r.IntN(4) > 0)
		case r.IntN(40) == 0: // a crash: nobody under way learns anything
			open = open[:0]
			b.l.Boots = append(b.l.Boots, b.event)
		case n < 4 && r.IntN(2) == 0:
			from := r.IntN(len(b.now))
			to := (from + 1 + r.IntN(len(b.now)-1)) % len(b.now)
			amount := 1 + r.Int64N(50)
			open = append(open, len(b.l.Transfers))
			b.l.Transfers = append(b.l.Transfers, checkers.Transfer{ID: int64(1000 + len(b.l.Transfers)), Outcome: checkers.Unknown,
				Postings: []checkers.Posting{{Account: int64(from), Amount: -amount}, {Account: int64(to), Amount: amount}}, Call: b.event, Return: checkers.Open})
		case n > 0:
			i := r.IntN(n)
			b.finish(r, &b.l.Transfers[open[i]])
			open = slices.Delete(open, i, i+1)
		}
	}
	b.event++
	b.audit(true)
	b.event++
	b.audit(false)
	return b
}

// finish ends a transfer: most commit and say so.
func (b *bank) finish(r *rand.Rand, t *checkers.Transfer) {
	how := r.IntN(10)
	if how == 0 {
		t.Outcome, t.Return = checkers.Aborted, b.event
		return
	}
	if how == 1 {
		return // it never arrived
	}
	for _, p := range t.Postings {
		b.now[p.Account] += p.Amount
	}
	b.lsn += 8
	b.journal = append(b.journal, t.ID)
	if how > 2 {
		t.Outcome, t.Token, t.Return = checkers.Committed, b.lsn, b.event
	}
}

// audit reads all accounts, and the journal if whole, in one snapshot.
func (b *bank) audit(whole bool) {
	a := checkers.Audit{ID: int64(len(b.l.Audits)), LSN: b.lsn, Whole: whole, All: true, Call: b.event, Return: b.event}
	if whole {
		a.Journal = slices.Clone(b.journal)
	}
	for k, v := range b.now {
		a.Balances = append(a.Balances, checkers.Balance{Account: int64(k), Amount: v})
	}
	b.l.Audits = append(b.l.Audits, a)
}

// spoil changes an audit that shows a transfer with a given outcome, at place n
// of its journal.
func (b *bank) spoil(r *rand.Rand, out checkers.Outcome, change func(a *checkers.Audit, t *checkers.Transfer, n int)) bool {
	places := make([]int, len(b.l.Audits))
	for i := range places {
		places[i] = i
	}
	return pick(r, places, func(i int) bool {
		a := &b.l.Audits[i]
		if len(a.Journal) == 0 {
			return false
		}
		n := r.IntN(len(a.Journal))
		t := &b.l.Transfers[a.Journal[n]-1000]
		if t.Outcome != out {
			return false
		}
		change(a, t, n)
		return true
	})
}

// unpost takes what a transfer did to some accounts out of an audit.
func unpost(a *checkers.Audit, postings []checkers.Posting) {
	for _, p := range postings {
		a.Balances[p.Account].Amount -= p.Amount
	}
}

func ledger() []Subject {
	type audit = checkers.Audit
	type transfer = checkers.Transfer
	return underBothContracts("ledger", books, func(b *bank) checkers.Verdict { return b.l.CheckAcross(b.lost) },
		Way[*bank]{Name: "update lost", Break: func(b *bank, r *rand.Rand) bool {
			return b.spoil(r, checkers.Committed, func(a *audit, t *transfer, _ int) { unpost(a, t.Postings) })
		}},
		Way[*bank]{Name: "half a transaction", Break: func(b *bank, r *rand.Rand) bool {
			return b.spoil(r, checkers.Committed, func(a *audit, t *transfer, _ int) { unpost(a, t.Postings[:1]) })
		}},
		Way[*bank]{Name: "journal entry missing", Break: func(b *bank, r *rand.Rand) bool {
			return b.spoil(r, checkers.Committed, func(a *audit, _ *transfer, n int) { a.Journal = slices.Delete(a.Journal, n, n+1) })
		}},
		Way[*bank]{Name: "acknowledged transaction lost", Break: func(b *bank, r *rand.Rand) bool {
			return b.spoil(r, checkers.Committed, func(a *audit, t *transfer, n int) {
				unpost(a, t.Postings)
				a.Journal = slices.Delete(a.Journal, n, n+1)
			})
		}},
		Way[*bank]{Name: "aborted transaction there", Break: func(b *bank, r *rand.Rand) bool {
			return b.spoil(r, checkers.Unknown, func(_ *audit, t *transfer, _ int) { t.Outcome, t.Return = checkers.Aborted, t.Call+1 })
		}},
		Way[*bank]{Name: "transaction done twice", Break: func(b *bank, r *rand.Rand) bool {
			return b.spoil(r, checkers.Committed, func(a *audit, t *transfer, _ int) {
				a.Journal = append(a.Journal, t.ID)
				unpost(a, []checkers.Posting{{Account: t.Postings[0].Account, Amount: -t.Postings[0].Amount}, {Account: t.Postings[1].Account, Amount: -t.Postings[1].Amount}})
			})
		}},
		Way[*bank]{Name: "unknown transaction came and went", Break: func(b *bank, r *rand.Rand) bool {
			last := &b.l.Audits[len(b.l.Audits)-2]
			gone := false
			return b.spoil(r, checkers.Unknown, func(a *audit, t *transfer, _ int) {
				if gone = a != last; gone {
					unpost(last, t.Postings)
					last.Journal = slices.DeleteFunc(last.Journal, func(id int64) bool { return id == t.ID })
				}
			}) && gone
		}},
		Way[*bank]{Name: "sum of balances off", Break: func(b *bank, r *rand.Rand) bool {
			a := &b.l.Audits[len(b.l.Audits)-1] // without a journal
			a.Balances[r.IntN(len(a.Balances))].Amount++
			return true
		}},
	)
}
