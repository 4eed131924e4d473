package checkers

import (
	"cmp"
	"fmt"
	"slices"

	"tornpage/engine/page"
)

const ledgerCheck = "ledger"

// Posting changes the balance of one account.
type Posting struct {
	Account int64
	Amount  int64
}

// Transfer is a transaction that posts amounts to accounts and writes its
// number into a journal.
type Transfer struct {
	ID       int64 // unique; what the journal holds
	Postings []Posting
	Outcome  Outcome
	Token    page.LSN // of the commit; 0: not known
	Call     int64    // events, as in Op
	Return   int64    // Open: none
}

// Balance is what an account was read to hold.
type Balance struct {
	Account int64
	Amount  int64
}

// Audit is what one snapshot showed.
type Audit struct {
	ID       int64
	LSN      page.LSN  // of the last commit in the snapshot
	Journal  []int64   // the transfers in the journal, in any order
	Whole    bool      // Journal is the whole journal; otherwise it was not read
	Balances []Balance // accounts that were read
	All      bool      // Balances holds every account: its sum counts
	Call     int64     // events
	Return   int64
}

// Ledger is what was recorded of a load that moves amounts between accounts.
type Ledger struct {
	Opening   []Balance // what accounts held before the first transfer; others 0
	Transfers []Transfer
	Audits    []Audit
	Boots     []int64 // events at which a boot of the writer opened
	// VisibleOnWake is as in Contract: an audit may lack commits that the writer had not shown yet.
	VisibleOnWake bool `json:",omitempty"`
	// Commits is as in History. With VisibleOnWake, it says which commits those are.
	Commits []Commit `json:",omitempty"`
}

// Check holds every audit against the transfers:
//
//   - the journal has each transfer once, none that nobody began, none that was
//     aborted, each that was acknowledged at or below the snapshot's LSN (it
//     was lost otherwise), and none with a commit above it;
//   - each balance is its opening plus what the journal's transfers posted (an
//     update was lost otherwise, or half a transaction seen);
//   - no account is read twice, and none is missing where all were read;
//   - a transfer that returned before the audit was called is there, and one
//     called after the audit returned is not;
//   - what one snapshot shows, no snapshot at or above its LSN lacks;
//   - where only balances were read, all of them, their sum is that of the
//     openings, if no transfer of the ledger changes the sum.
//
// It is linear in what was recorded, but for a sort, and needs no search: the
// journal says which unknown transfers took effect.
func (l *Ledger) Check() Verdict {
	c := ledgerWork{l: l, byID: make(map[int64]int, len(l.Transfers)), shownBy: make([]*Audit, len(l.Transfers))}
	for i := range l.Transfers {
		t := &l.Transfers[i]
		if j, twice := c.byID[t.ID]; twice {
			return broken(ledgerCheck, []int64{t.ID}, "transfer %d was recorded twice, called at events %d and %d",
				t.ID, l.Transfers[j].Call, t.Call)
		}
		c.byID[t.ID] = i
		c.drifts = c.drifts || !balanced(t)
	}

	var order commitOrder
	if l.VisibleOnWake {
		order.reset(l.Commits, true)
	}

	// A server's snapshots grow with their LSNs, so each audit is compared with those before it in that order.
	audits := slices.Clone(l.Audits)
	slices.SortStableFunc(audits, func(a, b Audit) int { return cmp.Compare(a.LSN, b.LSN) })
	for i := range audits {
		a := &audits[i]
		if v := c.audit(a, order.snapshot(a.LSN, a.Call, a.Return)); v.Result != Holds {
			return v.WithCount(len(audits), "audit")
		}
	}
	return holds(ledgerCheck).WithCount(len(audits), "audit")
}

// balanced reports a transfer that leaves the sum of all accounts as it was.
func balanced(t *Transfer) bool {
	sum := int64(0)
	for _, p := range t.Postings {
		sum += p.Amount
	}
	return sum == 0
}

// ledgerWork is one check in progress.
type ledgerWork struct {
	l       *Ledger
	byID    map[int64]int
	shownBy []*Audit // by transfer: the first audit on the writer that showed it, or else the first on a replica
	drifts  bool     // some transfer changes the sum of all accounts
}

// onWriter reports whether an audit must respect real time. One on a replica may lag, and so has no Call.
func (a *Audit) onWriter() bool { return a.Call != 0 }

// audit checks the journal of one audit against the transfers, and then its balances against that journal.
func (c *ledgerWork) audit(a *Audit, s snapshot) Verdict {
	if !a.Whole {
		return c.sum(a)
	}

	present := make([]bool, len(c.l.Transfers))
	for _, id := range a.Journal {
		k, known := c.byID[id]
		if !known {
			return a.broken([]int64{id}, "shows transfer %d, which no client started", id)
		}
		if present[k] {
			return a.broken([]int64{id}, "shows %s twice", c.describe(k))
		}
		present[k] = true
	}

	gaps := s.gaps
	for k := range c.l.Transfers {
		t, earlier := &c.l.Transfers[k], c.shownBy[k]
		if present[k] {
			if why := t.whyInvisible(a, &s); why != "" {
				return a.broken([]int64{t.ID}, "shows %s, which %s", c.describe(k), why)
			}
			if earlier == nil || s.order.onWake && !earlier.onWriter() && a.onWriter() {
				c.shownBy[k] = a
			}
			continue
		}

		isInPrefix := t.hasLSN() && t.Token <= s.newest
		switch {
		case isInPrefix && (gaps == 0 || s.sees(t.Token, t.Return) == mustSee):
			return c.missing(a, k, t.Return, "")
		case t.Outcome == Committed && t.Return < a.Call:
			return c.missing(a, k, t.Return, ", which was already acknowledged")
		case earlier != nil && (gaps == 0 || earlier.onWriter()): // only a replica can show a commit before the writer does
			return c.missing(a, k, earlier.Call, ", which "+describeAudit(earlier)+" shows")
		case isInPrefix, earlier != nil: // a later commit has overtaken it
			gaps--
		}
	}
	return c.balances(a, present)
}

func (t *Transfer) hasLSN() bool { return t.Outcome == Committed && t.Token != 0 }

// whyInvisible returns the reason for which an audit must not show a transfer, or "".
func (t *Transfer) whyInvisible(a *Audit, s *snapshot) string {
	switch {
	case t.Outcome == Aborted:
		return "was aborted"
	case t.hasLSN() && s.sees(t.Token, t.Return) == mustNotSee:
		return "committed after the snapshot"
	case t.Call > a.Return:
		return "began later"
	}
	return ""
}

// missing reports that an audit lacks transfer k, which the database has had since an event.
func (c *ledgerWork) missing(a *Audit, k int, since int64, proof string) Verdict {
	v := a.broken([]int64{c.l.Transfers[k].ID}, "is missing %s%s", c.describe(k), proof)
	v.Details = c.boots(since, a.Return)
	return v
}

// balances holds the accounts against the journal of the same snapshot.
func (c *ledgerWork) balances(a *Audit, present []bool) Verdict {
	want := make(map[int64]int64, len(a.Balances))
	for _, b := range c.l.Opening {
		want[b.Account] = b.Amount
	}
	for k, is := range present {
		if !is {
			continue
		}
		for _, p := range c.l.Transfers[k].Postings {
			want[p.Account] += p.Amount
		}
	}
	if v := c.each(a); v.Result != Holds {
		return v
	}
	for _, b := range a.Balances {
		if b.Amount == want[b.Account] {
			continue
		}
		v := a.broken(nil, "shows balance %d on account %d, but its journal adds up to %d", b.Amount, b.Account, want[b.Account])
		v.Ops, v.Details = c.posted(b.Account, present)
		return v
	}
	return holds(ledgerCheck)
}

// each holds that an audit read no account twice and, if it read all of them,
// each that the ledger opened with.
func (c *ledgerWork) each(a *Audit) Verdict {
	seen := make(map[int64]bool, len(a.Balances))
	for _, b := range a.Balances {
		if seen[b.Account] {
			return a.broken(nil, "shows account %d twice", b.Account)
		}
		seen[b.Account] = true
	}
	for _, b := range c.l.Opening {
		if a.All && !seen[b.Account] {
			return a.broken(nil, "is missing account %d", b.Account)
		}
	}
	return holds(ledgerCheck)
}

// posted are the last few transfers that an audit shows for an account.
func (c *ledgerWork) posted(account int64, present []bool) (ops []int64, lines []string) {
	const few = 5
	for k := len(present) - 1; k >= 0 && len(lines) < few; k-- {
		if !present[k] {
			continue
		}
		for _, p := range c.l.Transfers[k].Postings {
			if p.Account == account {
				ops = append(ops, c.l.Transfers[k].ID)
				lines = append(lines, fmt.Sprintf("%s posted %+d to it", c.describe(k), p.Amount))
			}
		}
	}
	return ops, lines
}

// sum checks an audit of balances alone.
func (c *ledgerWork) sum(a *Audit) Verdict {
	if v := c.each(a); v.Result != Holds {
		return v
	}
	if !a.All || c.drifts {
		return holds(ledgerCheck)
	}
	got, want := int64(0), int64(0)
	for _, b := range a.Balances {
		got += b.Amount
	}
	for _, b := range c.l.Opening {
		want += b.Amount
	}
	if got == want {
		return holds(ledgerCheck)
	}
	return a.broken(nil, "totals %d over %d accounts, want %d: transfers must preserve the total", got, len(a.Balances), want)
}

// boots names the writer's boots that opened between two events.
func (c *ledgerWork) boots(from, to int64) (lines []string) {
	for _, e := range c.l.Boots {
		if e >= from && e <= to {
			lines = append(lines, fmt.Sprintf("the writer recovered in between, at event %d", e))
		}
	}
	return lines
}

func (c *ledgerWork) describe(k int) string {
	t := &c.l.Transfers[k]
	text := fmt.Sprintf("transfer %d (%v, events %d..%s", t.ID, t.Outcome, t.Call, eventName(t.Return))
	if t.Token != 0 {
		text += ", commit LSN " + t.Token.String()
	}
	return text + ")"
}

// broken returns the verdict for an audit that found what the format describes.
func (a *Audit) broken(ops []int64, format string, args ...any) Verdict {
	finding := fmt.Sprintf(format, args...)
	v := broken(ledgerCheck, ops, "%s %s", describeAudit(a), finding).atLSN(a.LSN)
	if v.Evidence.Finding = finding; a.Return != Open {
		v.Evidence.Event = a.Return
	}
	return v
}

func describeAudit(a *Audit) string {
	return fmt.Sprintf("audit %d (events %d..%s, snapshot %v)", a.ID, a.Call, eventName(a.Return), a.LSN)
}

func eventName(e int64) string {
	if e == Open {
		return "open"
	}
	return fmt.Sprint(e)
}
