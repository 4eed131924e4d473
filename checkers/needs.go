package checkers

import (
	"slices"
	"time"

	"tornpage/engine/page"
)

const needsCheck = "needs"

// Word is what a replica has told a writer of its reads, as it arrived.
type Word struct {
	Replica string
	At      time.Duration // by the writer's clock
	Oldest  page.LSN      // of the replica's snapshots
	// The writer's state then.
	Next      uint32 // XID to be given out next
	Running   uint32 // the smallest XID that ran; none: Next
	Published page.LSN
}

// Needs checks one boot of a writer, and its replicas.
//
// It removes no row version that a replica's oldest snapshot may need, nor calls a
// page all-visible that is not so there, while it has heard of that replica within the
// expiry. Then none of its log has to wait for reads there, unless they began before
// the writer knew their replica. And nothing is kept for a replica that has been silent
// for much longer.
type Needs struct {
	expiry  time.Duration
	words   []spoken
	commits []ended // in the order of their LSNs
	removed []removal
	wrong   time.Duration // since when too much is kept; 0: it is not
	verdict Verdict
	judged  int // records that removed row versions while some feedback was current
}

// spoken is what one replica has said.
type spoken struct {
	Word
	first   uint32   // Next at the first word: what could go before may go still
	settled page.LSN // from here on snapshots see how all below first ended; 0: not yet
	// released is the newest snapshot that the writer had published when it was reported.
	// A late report does not move it, although the writer may have caught up by then.
	released page.LSN
}

type ended struct {
	xid uint32
	lsn page.LSN
}

// removal is a record that takes something from reads.
type removal struct {
	lsn   page.LSN
	knew  []string   // replicas whose needs the writer knew
	since []page.LSN // of each: snapshots from here on lose nothing
}

// maxNeeds bounds commits and records that are remembered: replicas are not further
// behind.
const maxNeeds = 20_000

// NewNeeds begins with a writer's boot, which believes a replica for so long.
func NewNeeds(expiry time.Duration) *Needs {
	return &Needs{expiry: expiry, verdict: holds(needsCheck)}
}

// Verdict is the first breach.
func (n *Needs) Verdict() Verdict { return n.verdict.WithCount(n.judged, "cleanup record") }

func (n *Needs) broken(format string, args ...any) {
	if n.verdict.Green() {
		n.verdict = broken(needsCheck, nil, format, args...)
	}
}

// Told is a word that has arrived.
func (n *Needs) Told(w Word) {
	i := slices.IndexFunc(n.words, func(s spoken) bool { return s.Replica == w.Replica })
	if i < 0 {
		i = len(n.words)
		n.words = append(n.words, spoken{})
	}
	s := &n.words[i]
	if s.first == 0 || w.At-s.At >= n.expiry { // nothing was kept for it
		*s = spoken{first: w.Next}
	}
	s.released = max(s.released, min(w.Oldest, w.Published))
	w.Oldest = max(w.Oldest, s.Oldest)
	s.Word = w
	if s.settled == 0 && w.Running >= s.first {
		s.settled = w.Published
	}
}

// Committed is a commit that the writer's snapshots see from now on.
func (n *Needs) Committed(xid uint32, lsn page.LSN) {
	n.commits = recent(n.commits, ended{xid, lsn})
	for i := len(n.commits) - 1; i > 0 && n.commits[i-1].lsn > lsn; i-- { // it was overtaken
		n.commits[i-1], n.commits[i] = n.commits[i], n.commits[i-1]
	}
}

func recent[T any](list []T, one T) []T {
	if len(list) >= maxNeeds {
		list = append(list[:0], list[maxNeeds/2:]...)
	}
	return append(list, one)
}

// Removed is a record of the writer's that takes from reads what rests on XIDs up to
// one; 0: an index page that is used again.
func (n *Needs) Removed(lsn page.LSN, at time.Duration, xid uint32) {
	if slices.ContainsFunc(n.words, func(s spoken) bool { return at-s.At < n.expiry }) {
		n.judged++
	}

	r := removal{lsn: lsn}
	for _, s := range n.words {
		if at-s.At >= n.expiry {
			continue
		}
		for i := len(n.commits) - 1; i >= 0 && n.commits[i].lsn > s.Oldest; i-- {
			if c := n.commits[i]; c.xid <= xid && c.xid >= s.first {
				n.broken("the WAL record ending at %v removes row versions up to XID %d, and XID %d committed at %v; %v earlier, %s reported a snapshot at %v",
					lsn, xid, c.xid, c.lsn, at-s.At, s.Replica, s.Oldest)
			}
		}
		if s.settled != 0 {
			r.knew, r.since = append(r.knew, s.Replica), append(r.since, s.settled)
		}
	}
	n.removed = recent(n.removed, r)
}

// Waited is a record that had to wait for reads of a replica, none of them older than
// an LSN.
func (n *Needs) Waited(replica string, lsn, oldest page.LSN) {
	for _, r := range n.removed {
		i := slices.Index(r.knew, replica)
		if r.lsn == lsn && i >= 0 && oldest >= r.since[i] {
			n.broken("the WAL record ending at %v removes row versions that %s needs for a snapshot at %v or later, although feedback covered its "+
				"snapshots from %v on",
				lsn, replica, oldest, r.since[i])
		}
	}
}

// Keeps is the oldest snapshot that the writer keeps anything for, at some moment; 0:
// it keeps nothing for replicas.
func (n *Needs) Keeps(at time.Duration, oldest page.LSN) {
	var need *spoken
	for i := range n.words {
		if s := &n.words[i]; at-s.At < 2*n.expiry && (need == nil || s.released < need.released) {
			need = s
		}
	}
	switch {
	case oldest == 0 || need != nil && need.released <= oldest:
		n.wrong = 0
	case n.wrong == 0:
		n.wrong = at
	case at-n.wrong <= n.expiry: // it may just have woken up
	case need == nil:
		n.broken("at %v the writer still keeps row versions for snapshot %v, although no replica has sent feedback for %v", at, oldest, 2*n.expiry)
	default:
		n.broken("at %v the writer still keeps row versions for snapshot %v, although the oldest reported in the last %v is %s's at %v",
			at, oldest, 2*n.expiry, need.Replica, need.Oldest)
	}
}
