package oracle

import (
	"slices"
	"sort"
	"time"

	"tornpage/checkers"
	"tornpage/engine/wal"
)

// asyncLog holds one writer's asynchronous commits that are visible but not known to be
// durable. Only those beyond the end of the log that its successor finds count as lost.
// Workloads expect every other commit to survive, so a loss must be a suffix of the log.
type asyncLog struct {
	writer    Writer
	unflushed []asyncCommit
	durable   wal.LSN // every recovery must find the log up to here
	promised  wal.LSN // the writer has handed over on request, and so owes its successor the commits up to here
	used      bool    // the writer has published a commit early
	replaced  bool    // another writer has recovered since
	survived  wal.LSN // the end of the shortest log that a recovery has found
	// final says that another writer has opened, which makes its log durable. Until then a
	// later recovery can find less, as a standby does after its primary restarted in vain.
	final bool
}

type asyncCommit struct {
	lsn   wal.LSN
	at    time.Duration
	event int64 // at which it became visible
}

func (o *Observer) asyncLogOf(w Writer) *asyncLog {
	for _, log := range slices.Backward(o.asyncLogs) {
		if log.writer == w {
			return log
		}
	}
	return &asyncLog{}
}

// Opened is called when w's engine has opened it, before its first commit.
func (o *Observer) Opened(w Writer) {
	opened := &asyncLog{writer: w, durable: o.logEnd}
	if o.LossyFailover { // the standby may still lack commits of earlier writers
		opened.durable, opened.used = 0, true
	}
	for _, log := range o.asyncLogs {
		log.final = log.replaced
		if o.LossyFailover {
			opened.unflushed, log.unflushed = append(opened.unflushed, log.unflushed...), nil
		}
	}

	const kept = 8 // a writer that was replaced this many times ago has no clients
	o.asyncLogs = append(o.asyncLogs[max(0, len(o.asyncLogs)-kept):], opened)
}

// HandingOver is called when a process gives up the writer's role in a planned switchover.
// Nothing has failed, so nothing excuses the loss of the commits that it has shown.
func (o *Observer) HandingOver(process string) {
	if process != o.lastWriter || len(o.asyncLogs) == 0 {
		return
	}

	log := o.asyncLogs[len(o.asyncLogs)-1]
	if n := len(log.unflushed); n > 0 && !log.replaced {
		log.promised = log.unflushed[n-1].lsn
	}
}

// noteWriter marks the losses since the last writer opened as those of a failover, if the new one is another process.
func (o *Observer) noteWriter(process string) {
	for i := o.oldRollbacks; i < len(o.rec.Rollbacks); i++ {
		r := &o.rec.Rollbacks[i]
		r.Failover = r.Failover || process != o.lastWriter
	}
	o.lastWriter, o.oldRollbacks = process, len(o.rec.Rollbacks)
}

// recordCommit adds a durable commit to the history, with the event at which it first became visible.
func (o *Observer) recordCommit(lsn wal.LSN) {
	if event, early := o.shownEarly(lsn); early {
		o.rec.VisibleSince(lsn, event)
		return
	}
	o.rec.Visible(lsn)
}

// shownEarly returns the event at which a commit became visible, if that was before it was durable.
func (o *Observer) shownEarly(lsn wal.LSN) (event int64, early bool) {
	for _, log := range o.asyncLogs {
		if i := log.upTo(lsn) - 1; i >= 0 && log.unflushed[i].lsn == lsn {
			return log.unflushed[i].event, true
		}
	}
	return 0, false
}

// PollDurable records how far the logs of the latest writers are durable. A writer whose commits are
// asynchronous rarely asks its storage, so a replica can learn of a durable LSN before the history does.
func (o *Observer) PollDurable() {
	for _, log := range o.asyncLogs {
		if w, ok := log.writer.(*watched); ok && len(log.unflushed) > 0 && !log.replaced {
			o.rec.Durable(w.Storage.Durable())
		}
	}
}

// upTo returns the number of unflushed commits at or below an LSN.
func (log *asyncLog) upTo(lsn wal.LSN) int {
	return sort.Search(len(log.unflushed), func(i int) bool { return log.unflushed[i].lsn > lsn })
}

// PublishedEarly is called for each asynchronous commit of w that readers can see before it is durable.
func (o *Observer) PublishedEarly(w Writer, xid uint32, lsn wal.LSN) {
	o.needs.committed(xid, lsn)
	log := o.asyncLogOf(w)
	log.unflushed, log.used = slices.Insert(log.unflushed, log.upTo(lsn), asyncCommit{lsn, o.rec.Now(), o.rec.Stamp()}), true
	if log.replaced {
		o.recordLoss(log)
	}
}

// publishedUnreplicated tracks a commit that is durable on the writer alone, and that a failover can therefore lose.
func (o *Observer) publishedUnreplicated(w Writer, xid uint32, lsn wal.LSN) {
	log := o.asyncLogOf(w)
	if n := log.upTo(lsn); n == 0 || log.unflushed[n-1].lsn < lsn {
		o.PublishedEarly(w, xid, lsn)
	}
}

// flushed reports whether a commit that has become durable was published early.
func (log *asyncLog) flushed(lsn wal.LSN) bool {
	log.durable = max(log.durable, lsn)
	if len(log.unflushed) == 0 || log.unflushed[0].lsn != lsn {
		return false
	}
	log.unflushed = log.unflushed[1:]
	return true
}

// LogEnded records which asynchronous commits of earlier writers a recovery has lost.
func (o *Observer) LogEnded(end wal.LSN) {
	o.logEnd = end
	for _, log := range o.asyncLogs {
		if log.final || log.replaced && end >= log.survived {
			continue
		}
		if log.replaced, log.survived = true, end; log.used {
			o.recordLoss(log)
		}
	}

	if o.LossyFailover { // the next writer reuses these LSNs
		history := &o.rec.History
		history.Commits = slices.DeleteFunc(history.Commits, func(c checkers.Commit) bool { return c.LSN > end })
	}
	o.recordStandbyLoss(end)
}

func (o *Observer) recordLoss(log *asyncLog) {
	kept := log.upTo(log.survived)

	// A commit that was reported durable is never excused, wherever the log ends.
	owed := max(log.promised, o.rec.StandbySynced)
	from := max(log.survived, log.durable, owed) + 1
	lost := log.unflushed[max(kept, log.upTo(owed)):]
	r := checkers.Rollback{From: from, Until: from, Commits: len(lost), Event: o.rec.Stamp()}
	r.Failover = log.final // the writer still commits although another one has opened
	if last := len(lost) - 1; last >= 0 {
		r.Until, r.Span = lost[last].lsn+1, (lost[last].at - lost[0].at).Abs()
	}
	for _, c := range lost {
		o.listLost(&r, checkers.Commit{LSN: c.lsn, Visible: c.event})
	}
	for _, c := range o.rec.History.Commits {
		if !o.LossyFailover || log.final || c.LSN < from {
			continue
		}
		if _, acknowledged := o.shownEarly(c.LSN); !acknowledged { // a restarted writer found it, and showed it
			o.listLost(&r, c)
		}
	}
	o.addRollback(r)
	log.unflushed = log.unflushed[:kept]
}
