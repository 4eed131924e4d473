package checkers

import (
	"cmp"
	"slices"
	"sort"

	"tornpage/engine/page"
)

// commitOrder is the order in which a writer showed its commits, as the history recorded it. It is
// the one model of a snapshot: the checks of views, sessions, linearizability and ledgers all ask it.
//
// Most writers show commits in LSN order, and every replica does. Under Contract.VisibleOnWake, a
// commit can overtake earlier ones on the writer, so that a snapshot there has gaps.
type commitOrder struct {
	onWake  bool
	commits []Commit // by LSN
	// prefixes[n] lasts from the event at which the first n commits were all visible until the one
	// at which another was. It is empty if a later commit overtook one of them. Only onWake needs it.
	prefixes []during
}

func (o *commitOrder) reset(commits []Commit, onWake bool) {
	o.onWake, o.commits = onWake, append(o.commits[:0], commits...)
	slices.SortStableFunc(o.commits, func(a, b Commit) int { return cmp.Compare(a.LSN, b.LSN) })
	if !onWake {
		return
	}

	n := len(o.commits)
	o.prefixes = slices.Grow(o.prefixes[:0], n+1)[:n+1]
	o.prefixes[0].begin, o.prefixes[n].end = before, Open
	for i, c := range o.commits {
		o.prefixes[i+1].begin = max(o.prefixes[i].begin, c.Visible)
	}
	for i, c := range slices.Backward(o.commits) {
		o.prefixes[i].end = min(o.prefixes[i+1].end, c.Visible)
	}
}

// countUpTo returns the number of commits at or below an LSN.
func (o *commitOrder) countUpTo(lsn page.LSN) int {
	return sort.Search(len(o.commits), func(i int) bool { return o.commits[i].LSN > lsn })
}

// visibleAt returns the event at which the writer showed a commit, if that was recorded.
func (o *commitOrder) visibleAt(lsn page.LSN) (event int64, recorded bool) {
	if n := o.countUpTo(lsn); n > 0 && o.commits[n-1].LSN == lsn {
		return o.commits[n-1].Visible, true
	}
	return 0, false
}

// snapshot says which commits one read must, may and must not see.
type snapshot struct {
	order  *commitOrder
	newest page.LSN // it has no commit above this one
	// gaps is how many earlier commits the server says that it lacks. That claim limits what the
	// read may miss. It excuses nothing: only the recorded events decide which commits those can be.
	gaps  int
	taken during // when the writer took it, if it has gaps
}

// snapshot returns the model of a read that ran between two events, and answered with a token.
func (o *commitOrder) snapshot(token page.LSN, call, returned int64) snapshot {
	s := snapshot{order: o, newest: token, taken: during{call, returned}}
	if o.onWake {
		s.newest, s.gaps = token.SplitSnapshot()
	}
	if s.gaps == 0 {
		return s
	}

	// It was taken after its newest commit became visible, and before any later one did.
	visible, _ := o.visibleAt(s.newest)
	s.taken.begin = max(call, visible)
	s.taken.end = min(returned, o.prefixes[o.countUpTo(s.newest)].end)
	return s
}

func (x *index) snapshot(o *Op) snapshot { return x.shown.snapshot(o.Token, o.Call, o.Return) }

// visibility is what a snapshot requires of one commit.
type visibility uint8

const (
	mustSee visibility = iota
	maySee
	mustNotSee
)

// sees returns the visibility of the commit at an LSN, which was acknowledged at an event, or never if that is Open.
func (s *snapshot) sees(lsn page.LSN, acknowledged int64) visibility {
	switch {
	case lsn > s.newest:
		return mustNotSee
	case s.gaps == 0, lsn == s.newest, acknowledged < s.taken.begin:
		return mustSee
	}

	switch visible, recorded := s.order.visibleAt(lsn); {
	case recorded && visible < s.taken.begin:
		return mustSee
	case recorded && visible > s.taken.end:
		return mustNotSee
	}
	return maySee // it became visible while the read ran
}

// current returns the interval in which the writer had the snapshot's state (rule C6). It reports
// false if the writer never had it, which leaves a replica's read to the check "views".
func (s *snapshot) current() (begin, end int64, existed bool) {
	o := s.order
	n := o.countUpTo(s.newest)
	if o.onWake {
		prefix := o.prefixes[n]
		return prefix.begin, prefix.end, prefix.begin <= prefix.end
	}

	begin, end = before, Open
	if n > 0 {
		begin = o.commits[n-1].Visible
	}
	if n < len(o.commits) {
		end = o.commits[n].Visible
	}
	return begin, max(begin, end), true // the check "watermarks" reports commits that were shown out of order
}

// rank returns a number by which commits and snapshots sort as the writer showed them, or 0 if that is not known.
func (o *commitOrder) rank(token page.LSN, isCommit bool) page.LSN {
	const offset = 1 - before // keeps the initial state above 0
	if !o.onWake || token == 0 {
		return token
	}

	if visible, recorded := o.visibleAt(token); isCommit && recorded {
		return page.LSN(visible + offset)
	}
	if _, gaps := token.SplitSnapshot(); !isCommit && gaps == 0 {
		return page.LSN(o.prefixes[o.countUpTo(token)].begin + offset)
	}
	return 0
}

// visibility returns what a snapshot requires of a write whose commit LSN is known.
func (x *index) visibility(s *snapshot, write int32) visibility {
	if o := &x.h.Ops[write]; o.Outcome == Committed {
		return s.sees(x.lsnOf[write], o.Return)
	}
	return s.sees(x.lsnOf[write], Open)
}
