package oracle

import (
	"cmp"
	"slices"

	"tornpage/checkers"
	"tornpage/engine/wal"
	"tornpage/internal/intern"
)

// shownLog is what writers have shown since the last loss, in a design with Observer.ExcuseLoss.
type shownLog struct {
	openedAt wal.LSN // the snapshot LSN with which the latest writer opened
	// recovered has the commits that a restarted writer found in its WAL. The value is true
	// for an asynchronous commit, which had been acknowledged before.
	recovered map[wal.LSN]bool
}

// noteOpened records what a writer shows when it opens: the log up to end, with the commits in o.Found.
func (o *Observer) noteOpened(end wal.LSN) {
	if o.ExcuseLoss == nil {
		return
	}
	if o.shownLog.recovered == nil {
		o.shownLog.recovered = map[wal.LSN]bool{}
	}

	o.shownLog.openedAt = end
	for _, lsn := range o.Found {
		_, acknowledged := o.shownEarly(lsn)
		o.shownLog.recovered[lsn] = acknowledged
	}
}

// recordStandbyLoss records a rollback if a recovery ends below what a writer has shown, and the
// design excuses every commit in between. Otherwise the checks of the history report the loss.
func (o *Observer) recordStandbyLoss(end wal.LSN) {
	if o.ExcuseLoss == nil {
		return
	}
	history, shown := &o.rec.History, &o.shownLog
	isLost := func(c checkers.Commit) bool { return c.LSN > end }

	r := checkers.Rollback{From: end + 1, Until: end + 1}
	for _, c := range history.Commits {
		if !isLost(c) {
			continue
		}
		wasAsync, recovered := shown.recovered[c.LSN]
		if !wasAsync && !o.ExcuseLoss(c.LSN, recovered, &r.Standby) {
			return
		}
		if wasAsync || !recovered {
			r.Commits++
		}
		r.Until = max(r.Until, c.LSN+1)
		o.listLost(&r, c)
		delete(shown.recovered, c.LSN)
	}

	// Even if no commit is lost, reads have carried LSNs that the next writer will reuse.
	if r.Until > r.From || shown.openedAt > end {
		r.Event = o.rec.Stamp()
		o.addRollback(r)
		history.Commits = slices.DeleteFunc(history.Commits, isLost)
		shown.openedAt = 0
	}
}

// addRollback records a rollback whose list is complete.
func (o *Observer) addRollback(r checkers.Rollback) {
	if r.List != nil {
		r.List = intern.Slice(*r.List)
	}
	o.rec.Rollbacks = append(o.rec.Rollbacks, r)
}

// listLost adds a commit to those that a rollback has lost.
func (o *Observer) listLost(r *checkers.Rollback, c checkers.Commit) {
	r.List = cmp.Or(r.List, new([]checkers.Commit))
	*r.List = append(*r.List, c)
	if o.VisibleOnWake && (r.FirstShown == 0 || c.Visible < r.FirstShown) {
		r.FirstShown = c.Visible
	}
}
