package ledger

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/wal"
)

// journalLines stands among the accounts for the number of the journal's rows.
const journalLines = -1

// exact knows what every account must hold, since without faults every outcome
// is known. It keeps nothing of what has been, but for the time of an audit.
type exact struct {
	want     map[int64]int64
	all      int // accounts
	ids      int64
	commits  uint64
	aborted  uint64
	deleted  uint64 // rows of the journal
	audits   uint64
	watchers int
	late     []posted // acknowledged while somebody audits
	problems []string
}

// posted is a transaction that was acknowledged.
type posted struct {
	lsn      wal.LSN
	lines    int64
	postings []checkers.Posting
}

func (e *exact) open(opening []checkers.Balance) {
	e.want = map[int64]int64{journalLines: 0}
	for _, b := range opening {
		e.want[b.Account] = b.Amount
	}
}

// lines is how many rows the journal has.
func (e *exact) lines() int64 { return e.want[journalLines] }

// post takes in an acknowledged transaction that has added so many rows to the
// journal.
func (e *exact) post(lsn wal.LSN, lines int64, postings []checkers.Posting) {
	e.want[journalLines] += lines
	for _, p := range postings {
		e.want[p.Account] += p.Amount
	}
	if e.watchers > 0 {
		e.late = append(e.late, posted{lsn, lines, postings})
	}
}

// watch begins an audit: from now on what is posted is kept, with its LSN.
func (e *exact) watch() { e.watchers++ }

func (e *exact) unwatch() {
	if e.watchers--; e.watchers == 0 {
		e.late = e.late[:0]
	}
}

// maxProblems is how many findings are kept.
const maxProblems = 8

func (e *exact) found(format string, args ...any) {
	if len(e.problems) < maxProblems {
		e.problems = append(e.problems, fmt.Sprintf(format, args...))
	}
}

// compare holds an audit against what was acknowledged at or below the LSN of
// its snapshot. Everything that was under way when the snapshot was taken must
// have been posted by now.
func (e *exact) compare(a *checkers.Audit) {
	e.audits++
	above := map[int64]int64{} // posted by transactions that the snapshot does not show
	for _, t := range e.late {
		if t.lsn <= a.LSN {
			continue
		}
		above[journalLines] += t.lines
		for _, p := range t.postings {
			above[p.Account] += p.Amount
		}
	}
	if len(a.Balances) != e.all+1 {
		e.found("the snapshot at %v shows %d accounts, want %d", a.LSN, len(a.Balances)-1, e.all)
	}
	slices.SortFunc(a.Balances, func(x, y checkers.Balance) int { return cmp.Compare(x.Account, y.Account) })
	for i, b := range a.Balances {
		if i > 0 && b.Account == a.Balances[i-1].Account {
			e.found("the snapshot at %v shows account %d twice", a.LSN, b.Account)
		}
		if want := e.want[b.Account] - above[b.Account]; b.Amount != want {
			e.found("the snapshot at %v shows %s, want %d", a.LSN, named(b), want)
		}
	}
}

func named(b checkers.Balance) string {
	if b.Account == journalLines {
		return fmt.Sprintf("%d rows of the journal", b.Amount)
	}
	return fmt.Sprintf("%d on account %d", b.Amount, b.Account)
}

func (e *exact) verdict() checkers.Verdict {
	v := checkers.Verdict{Check: "balances", Result: checkers.Holds}
	switch {
	case len(e.problems) > 0:
		v.Result, v.What, v.Details = checkers.Broken, e.problems[0], e.problems[1:]
	case e.audits == 0:
		v.Result, v.What = checkers.Undecided, "no audit was made"
	}
	return v.WithCount(int(e.audits), "audit")
}
