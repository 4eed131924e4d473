package txn

import (
	"fmt"
	"slices"
	"time"

	"tornpage/engine/errkind"
	"tornpage/engine/host"
	"tornpage/engine/wal"
)

// This file is a Manager on a replica (rule T11): nothing begins there, and the
// log of the writer says what runs and how it ended.

// Follow makes the Manager of a replica that begins at LSN at, when the XIDs in
// running ran, of all below next. What ended before has its status on the status
// pages.
func Follow(m host.Machine, st *Status, running []uint32, next uint32, at wal.LSN) *Manager {
	next = max(next, FirstXID)
	first := next
	if len(running) > 0 {
		first = min(first, running[0])
	}
	t := NewManager(m, st, first, at, 0, nil)
	for xid := first; xid < next; xid++ {
		t.begun(xid)
		if _, runs := slices.BinarySearch(running, xid); !runs {
			t.window.leave(xid, endOld)
			t.open--
		}
	}
	t.newest.next = t.next
	return t
}

// begun takes all XIDs up to xid for running: a later one has a record.
func (t *Manager) begun(xid uint32) {
	for t.next <= xid {
		t.window.add(t.next, nil)
		t.next++
		t.open++
	}
}

// Logged says that the log has a record of xid: from then on it runs. It may be
// older than the replica's beginning and have had no record before.
func (t *Manager) Logged(xid uint32) {
	t.begun(xid)
	if t.window.end(xid) == endOld {
		t.window.reopen(xid)
		t.open++
	}
}

// Committed says that the log has the commit record of xid, which ends at lsn,
// with its live subtransactions. It is visible once Show has come to lsn.
func (t *Manager) Committed(lsn wal.LSN, xid uint32, subs wal.XIDList) error {
	err := t.finish(lsn, xid)
	for i := 0; i < subs.Len() && err == nil; i++ {
		err = t.finish(lsn, subs.At(i))
	}
	return err
}

// RolledBack is Committed for an abort record.
func (t *Manager) RolledBack(xid uint32, subs wal.XIDList) error {
	return t.Committed(endAborted, xid, subs)
}

// ErrDiverged means that a replica has received the WAL of two histories. It takes quorums that do not overlap, or a bug.
var ErrDiverged = errkind.New("the WAL contradicts what this replica has replayed")

func (t *Manager) finish(end wal.LSN, xid uint32) error {
	t.Logged(xid) // all its records may be of its subtransactions
	if !t.Running(xid) {
		return fmt.Errorf("%w: XID %d ends a second time", ErrDiverged, xid)
	}
	t.leave(xid, end)
	return nil
}

// Restarted says that a new writer has begun: what ran has aborted (S7), and no
// XID below next will be used again.
func (t *Manager) Restarted(next uint32) {
	t.begun(max(next, 1) - 1)
	for _, xid := range t.RunningXIDs() {
		t.leave(xid, endAborted)
	}
	t.wake()
}

// Show makes the state at lsn the one that new snapshots get. Everything up to
// there has been told.
func (t *Manager) Show(lsn wal.LSN) { t.publish(lsn) }

// LastCommit is the LSN of the last commit among the XIDs up to xid, as far as a
// snapshot may not see it; else 0 or an LSN that all see. Snapshots below it may
// need row versions that died with one of those.
func (t *Manager) LastCommit(xid uint32) (last wal.LSN) {
	for _, c := range t.window.chunks[t.window.gone:] {
		switch {
		case c == nil:
		case c.number < xid/chunkXIDs:
			last = max(last, c.last)
		case c.number == xid/chunkXIDs:
			for _, end := range c.end[:xid%chunkXIDs+1] {
				if end < endAborted {
					last = max(last, end)
				}
			}
		}
	}
	return last
}

// Needed reports whether a snapshot below lsn is in use that was not cancelled.
func (t *Manager) Needed(lsn wal.LSN) bool {
	for s := t.oldest; s != nil && s.LSN < lsn; s = s.newer {
		if s.refs > 0 && !s.Cancelled() {
			return true
		}
	}
	return false
}

// WaitNeeded blocks until Needed(lsn) is false, for d at most, and reports
// whether it is.
func (t *Manager) WaitNeeded(lsn wal.LSN, d time.Duration) bool {
	until := t.m.Now() + d
	for t.failed == nil && t.Needed(lsn) {
		left := until - t.m.Now()
		if left <= 0 {
			return false
		}
		// Nobody is woken while an older one is in use, which may be cancelled.
		t.moved.WaitFor(int64(min(left, lookAgain)))
	}
	return true
}

// lookAgain is how often WaitNeeded looks for itself.
const lookAgain = time.Millisecond

// Cancel cancels all snapshots below lsn: what they still read may lack rows.
func (t *Manager) Cancel(lsn wal.LSN) { t.lost = max(t.lost, lsn) }

// Cancelled reports that a replica could not keep what the snapshot needs: what
// was read in it since the last time that this was false may be wrong.
func (s *Snapshot) Cancelled() bool { return s.LSN < s.t.lost }

// OldestRead is the oldest LSN as of which anything is read, or will be, and was not
// cancelled.
func (t *Manager) OldestRead() wal.LSN { return max(t.oldest.LSN, t.lost) }

// OldestXID is an XID such that all smaller ones have ended for every snapshot
// in use and to come: no version that died before it is needed.
func (t *Manager) OldestXID() uint32 { return t.firstSince(t.oldest.LSN) }

// firstSince is the smallest XID that has committed above at, or runs.
func (t *Manager) firstSince(at wal.LSN) uint32 {
	for _, c := range t.window.chunks[t.window.gone:] {
		if c == nil || c.open == 0 && c.last <= at {
			continue
		}
		for i, end := range c.end {
			if end == endRunning || end != endAborted && end > at {
				return min(c.number*chunkXIDs+uint32(i), t.next)
			}
		}
	}
	return t.next
}
