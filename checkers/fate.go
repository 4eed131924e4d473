package checkers

import (
	"math"
	"slices"

	"tornpage/engine/page"
)

// Fate says what a run's rollbacks have left of an operation.
type Fate uint8

// The fates, from best to worst.
const (
	Survived Fate = iota // the database has the commit, or all that the read saw
	InDoubt              // the record does not say; a check must accept both
	Lost                 // the database does not have it, or not yet
)

// UnknownToken is the Access.Token of an operation that did not learn its LSN.
const UnknownToken page.LSN = math.MaxUint64

// Access is a commit or a read, as Rollbacks.Fate needs to know it.
type Access struct {
	Token        page.LSN // of the commit, or of the read's snapshot
	Call, Return int64    // events between which it took effect
	Writes       bool
}

// Fate decides what has become of an operation by the end of the run. Every check and
// workload asks it or FateBefore, so that they agree on what a rollback excuses.
// A recovery reuses the lost LSNs, so it places an operation by its events too.
func (rs Rollbacks) Fate(a Access) Fate {
	fate := Survived
	for i := range rs {
		fate = max(fate, rs[i].fate(a))
	}
	return fate
}

// FateBefore is Fate in timeline n: the database just before rollback n, or at the end if n is
// their number. A check that is repeated for each timeline judges the lost operations too.
func (rs Rollbacks) FateBefore(n int, a Access) Fate {
	fate := rs[:n].Fate(a)
	switch {
	case n == len(rs):
	case rs[n].Event == 0: // only its epoch says when an operation ran
		if a.Token >= rs[n].Until {
			return Lost
		}
	case a.Call > rs[n].Event:
		return Lost
	case a.Return >= rs[n].Event:
		return max(fate, InDoubt)
	}
	return fate
}

func (r *Rollback) fate(a Access) Fate {
	reusesTokens := r.Event != 0
	switch {
	case reusesTokens && a.Call > r.Event:
		return Survived
	case a.Token == UnknownToken:
		return r.fateByTime(a)
	case a.Token == 0 || a.Token < r.From:
		return Survived
	case a.Token >= r.Until && (a.Writes || !reusesTokens):
		// It is none of the lost commits. A deposed writer can lose one after its successor has made others.
		return Survived
	case reusesTokens && a.Return >= r.Event:
		// It spans the recovery. Through a proxy, either writer may have answered with this token.
		return InDoubt
	}
	return Lost
}

// fateByTime is fate for an operation without a token. A write may be a lost commit only if
// one became visible while it ran. A read may have seen any that was visible when it returned.
func (r *Rollback) fateByTime(a Access) Fate {
	concerns := func(c Commit) bool { return c.Visible <= a.Return && (!a.Writes || c.Visible >= a.Call) }
	lostUnlisted := r.List == nil && r.Until > r.From && r.FirstShown <= a.Return
	if lostUnlisted || r.List != nil && slices.ContainsFunc(*r.List, concerns) {
		return InDoubt
	}
	return Survived
}

// commitsBefore returns the commits of timeline n, given those that survived the whole run.
func (rs Rollbacks) commitsBefore(n int, surviving []Commit) []Commit {
	if n == len(rs) {
		return surviving
	}

	commits := slices.Clone(surviving)
	for _, r := range rs[n:] {
		if r.List != nil {
			commits = append(commits, *r.List...)
		} else if r.FirstShown != 0 { // one commit stands for all
			commits = append(commits, Commit{LSN: r.From, Visible: r.FirstShown})
		}
	}
	return slices.DeleteFunc(commits, func(c Commit) bool { return c.LSN >= rs[n].From && c.Visible > rs[n].Event })
}

func (o *Op) access() Access {
	return Access{Token: o.Token, Call: o.Call, Return: o.Return, Writes: o.changesKeys()}
}
