package lake

import (
	"maps"
	"slices"
	"time"

	"tornpage/engine/host"
	"tornpage/engine/lake"
	"tornpage/engine/lake/config"
	"tornpage/engine/quorum/hotlog"
	"tornpage/engine/wal"
	"tornpage/experiments/design/internal/watch"
)

// journalModel is what a safekeeper has synced, decoded from its writes.
type journalModel struct {
	disk    watch.Disk
	copies  map[uint64]*syncedCopy // by ID
	current map[lake.TimelineID]*syncedCopy
	replied config.SafekeeperState // in its last reply
	now     func() time.Duration

	newestFile string // with a synced write; the names sort by position
}

// syncedCopy has the highest values that the journal has held for a copy of a timeline.
type syncedCopy struct {
	term, generation uint64
	log              position // its term is that of the leader
	startLSN         wal.LSN
	stateFile        *watch.File
	walIn            map[*watch.File]position // the end of the WAL in each file

	isMember bool          // it is in the set of safekeepers, and not only in the one that is to come
	joinedAt time.Duration // 0 for the first set
}

func (c *checker) watchJournal(m host.Machine) host.Machine {
	node := m.Name()
	if c.journals[node] == nil {
		j := &journalModel{copies: map[uint64]*syncedCopy{}, current: map[lake.TimelineID]*syncedCopy{}, now: c.env.Recorder.Now}
		j.disk = watch.Disk{Writing: j.writing, Replaced: j.replaced, Removing: func(f *watch.File) { c.checkTrim(node, f) }}
		c.journals[node] = j
	}
	return c.journals[node].disk.Attach(c.env, m, dataDisk)
}

func (j *journalModel) replaced() {
	clear(j.current)
	j.newestFile = ""
}

func (j *journalModel) writing(f *watch.File, b []byte, offset int64) (durable func()) {
	var records []lake.JournalRecord
	hotlog.EachBody(b, func(body []byte) { records = append(records, lake.DecodeJournal(body)) })
	return func() {
		// Recovery writes a damaged file again. If later files exist, its old resets and deletions must not follow their records.
		if offset == 0 && f.Name < j.newestFile {
			return
		}

		j.newestFile = max(j.newestFile, f.Name)
		for _, r := range records {
			j.apply(r, f)
		}
	}
}

func (j *journalModel) apply(r lake.JournalRecord, f *watch.File) {
	switch s, cp := r.State, j.current[r.Timeline]; {
	case r.Reset:
		clear(j.current)
	case r.Deleted:
		delete(j.current, r.Timeline)
	case s != nil:
		if cp = j.copies[s.Member.Copy]; cp == nil {
			cp = &syncedCopy{walIn: map[*watch.File]position{}}
		}
		j.copies[s.Member.Copy], j.current[r.Timeline] = cp, cp
		cp.term, cp.generation = max(cp.term, s.Term), max(cp.generation, s.Membership.Generation)
		cp.startLSN, cp.stateFile = max(cp.startLSN, s.StartLSN), f
		cp.advance(position{s.History.Last().Term, s.FlushLSN})

		wasMember := cp.isMember
		cp.isMember = slices.Contains(s.Membership.Members, s.Member)
		if cp.isMember && !wasMember && s.Membership.Generation > 1 {
			cp.joinedAt = j.now()
		}
	case r.End > 0 && cp != nil:
		cp.walIn[f] = position{cp.log.term, r.End}
		cp.advance(cp.walIn[f])
	}
}

func (cp *syncedCopy) advance(to position) {
	if cp.log.before(to) {
		cp.log = to
	}
}

// requireSynced verifies that a reply reports only what the journal has synced, and no less than
// earlier replies (rule L1).
func (c *checker) requireSynced(s, was config.SafekeeperState) {
	log := position{s.LeaderTerm, s.FlushLSN}
	if cp := c.journals[s.Node].copies[s.Copy]; cp == nil || cp.term < s.Term || cp.generation < s.Generation || cp.log.before(log) {
		c.fail(checkElections, s.Timeline, "%s reported term %d, generation %d and WAL of term %d up to %v before it had synced that", s.Node, s.Term, s.Generation, s.LeaderTerm, s.FlushLSN)
	}
	if s.Term < was.Term || s.Generation < was.Generation || log.before(position{was.LeaderTerm, was.FlushLSN}) {
		c.fail(checkElections, s.Timeline, "%s went back from term %d, generation %d and WAL of term %d up to %v to term %d, generation %d and WAL of term %d up to %v",
			s.Node, was.Term, was.Generation, was.LeaderTerm, was.FlushLSN, s.Term, s.Generation, s.LeaderTerm, s.FlushLSN)
	}
}

// checkTrim verifies that a removed journal file has neither a copy's last state nor WAL that
// the copy still retains (rule L7). WAL of an earlier leader may have been truncated since.
func (c *checker) checkTrim(node string, f *watch.File) {
	j := c.journals[node]
	for _, id := range slices.Sorted(maps.Keys(j.current)) {
		cp := j.current[id]
		end := cp.walIn[f]
		delete(cp.walIn, f)
		if (cp.stateFile == f || end.term == cp.log.term && end.lsn > cp.startLSN) && !watch.Rotted(c.env, node, dataDisk) {
			c.fail(checkRetention, id, "%s removed %s, which has its last state or WAL up to %v, although it retains the WAL from %v", node, f.Name, end.lsn, cp.startLSN)
		}
	}
}
